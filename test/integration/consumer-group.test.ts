/** Our consumer in groups on a Millrace process. */
import { BrokerProcess } from '../rig/broker-process.ts'
import { QUICK_CONSUMER_GROUPS, QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { consumerGroupCases } from './consumer-group-cases.ts'

consumerGroupCases(async (running) => {
  const broker = await BrokerProcess.start({
    config: { shards: 2, ...QUICK_COORDINATORS, ...QUICK_CONSUMER_GROUPS },
  })
  return running.use(broker).bootstrap
})
