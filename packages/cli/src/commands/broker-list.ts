import { formatEndpoint } from '@millrace/client'
import { describeAllTopics, countPartitions } from '@millrace/operations'
import { fetchCordonStates } from '@millrace/operations/reassignment'
import { formatBrokerTable, stateWithCordon } from '../cluster/broker-state.ts'
import { defineCommand } from '../program/command.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'

export default defineCommand<ConnectionOptions>({
  examples: [
    'millrace broker list',
    "millrace broker list --output json | jq '.brokers[] | select(.isFenced)'",
  ],

  configure: addConnectionOptions,

  async run({ options, output }) {
    const { withAdmin } = await import('../connection/client-session.ts')
    const [listed, topics] = await withAdmin(options, (admin) =>
      Promise.all([
        admin.listBrokers().then((all) => fetchCordonStates(admin, all)),
        describeAllTopics(admin),
      ]),
    )
    const { byBroker } = countPartitions(topics)
    const brokers = listed.map((broker) => ({
      ...broker,
      demotion: broker.demotion ?? null,
      leads: byBroker.get(broker.nodeId)?.leads ?? 0,
      replicas: byBroker.get(broker.nodeId)?.replicas ?? 0,
    }))
    output.printResult({ brokers }, () =>
      formatBrokerTable(
        [
          { title: 'BROKER', align: 'right' },
          { title: 'STATE' },
          { title: 'ADDRESS' },
          { title: 'RACK' },
          { title: 'LEADS', align: 'right' },
          { title: 'REPLICAS', align: 'right' },
        ],
        listed,
        (broker) => [
          broker.nodeId,
          stateWithCordon(broker),
          formatEndpoint(broker),
          broker.rack ?? '',
          byBroker.get(broker.nodeId)?.leads ?? 0,
          byBroker.get(broker.nodeId)?.replicas ?? 0,
        ],
      ),
    )
  },
})
