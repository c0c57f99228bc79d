import { Option } from 'commander'
import type { Admin } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends ConnectionOptions {
  readonly from?: string
  readonly fromConfig?: string
  readonly acceptOffsets?: true
  readonly execute?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace group migrate billing --from kafka:9092',
    'millrace group migrate billing --from-config kafka.properties --execute',
  ],

  configure(command) {
    const accept =
      "without the old cluster: declare that the group's offsets here are those that its state belongs to"
    command
      .argument('<group>', 'name of the group, which must have no members in either cluster')
      .option('--from <host:port,…>', 'bootstrap brokers of the old cluster')
      .option('--from-config <file>', "the old cluster's address, TLS and authentication, as for --config")
      .addOption(new Option('--accept-offsets', accept).conflicts(['from', 'fromConfig']))
      .option('--execute', 'set the offsets; without this option, only show the plan')
    addConnectionOptions(command)
  },

  async run({ args: [group = ''], options, output }) {
    if (group === '') throw usageError("the group's name is empty")
    const executed = options.execute === true
    const source = options.acceptOffsets === true ? null : await resolveSource(options)
    const { migrateGroup, planGroupMigration } = await import('@millrace/operations/groups')
    const plan = await withClients(options, async (target) => {
      const planned = await (source === null
        ? planGroupMigration(null, target, group)
        : withClients(source, (old) => planGroupMigration(old, target, group)))
      if (executed) await migrateGroup(target.admin, group, planned)
      return planned
    })
    const changes = plan.map(({ topic, partition, from, to }) => ({ topic, partition, from, to }))
    output.printResult({ group, changes, executed }, () =>
      formatTable(
        [
          { title: 'TOPIC' },
          ...['PARTITION', 'OLD', 'NEW'].map((title) => ({ title, align: 'right' }) as const),
        ],
        changes.map(({ topic, partition, from, to }) => [topic, partition, from, to]),
      ),
    )
    output.info(
      executed ? `group ${group} continues from the new offsets` : 'nothing was changed: add --execute',
    )
  },
})

/** The old cluster gets none of the new one's credentials. */
async function resolveSource({ from, fromConfig, timeout }: Options): Promise<ConnectionOptions> {
  const { readConnectionSettings } = await import('../connection/connection-settings.ts')
  const settings = readConnectionSettings(fromConfig, [])
  const bootstrap = from ?? settings.bootstrap
  if (bootstrap === undefined)
    throw usageError(
      "the old cluster's address is missing",
      'Give --from, or bootstrap.servers in --from-config.',
    )
  return { ...settings, bootstrap, wire: 'auto', timeout }
}

async function withClients<Result>(
  options: ConnectionOptions,
  work: (clients: { readonly admin: Admin; readonly consumer: Consumer }) => Promise<Result>,
): Promise<Result> {
  const [{ withAdmin }, { withConsumer }] = await Promise.all([
    import('../connection/client-session.ts'),
    import('../connection/consumer-session.ts'),
  ])
  return await withAdmin(options, (admin) =>
    withConsumer(options, (consumer) => work({ admin, consumer }), { isolationLevel: 'read_committed' }),
  )
}
