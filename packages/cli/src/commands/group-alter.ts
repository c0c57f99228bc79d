import { BrokerError } from '@millrace/client'
import { describeGroupConfigs } from '../groups/group-configs.ts'
import {
  addConnectionOptions,
  collectValues,
  type ConnectionOptions,
  collectKeyValue,
} from '../options/options.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'

interface Options extends ConnectionOptions {
  readonly set?: ReadonlyMap<string, string>
  readonly unset?: readonly string[]
}

export default defineCommand<Options>({
  examples: [
    'millrace group alter billing --set consumer.session.timeout.ms=60000',
    'millrace group alter billing --unset consumer.heartbeat.interval.ms',
    'millrace group alter mailer --set share.record.lock.duration.ms=60000',
  ],

  configure(command) {
    command
      .argument('<group>', 'name of the group, which need not exist yet')
      .option('--set <key=value>', 'set a configuration; repeatable', collectKeyValue)
      .option('--unset <key>', 'return a configuration to its default; repeatable', collectValues)
    addConnectionOptions(command)
  },

  async run({ args: [group = ''], options, output }) {
    const { set = new Map<string, string>(), unset = [] } = options
    if (set.size === 0 && unset.length === 0) throw usageError('nothing to change', 'Give --set or --unset.')
    const { withAdmin } = await import('../connection/client-session.ts')
    await withAdmin(options, async (admin) => {
      // Brokers silently accept unsetting an unknown key, so a misspelt one would seem to work.
      const known = (await describeGroupConfigs(admin, group)).map(({ name }) => name)
      const unknown = [...set.keys(), ...unset].find((key) => !known.includes(key))
      if (unknown !== undefined)
        throw new CliError(
          'INVALID_CONFIG',
          `groups have no configuration ${unknown}`,
          `They have ${known.join(', ')}.`,
        )
      await admin
        .alterConfigs([{ type: 'group', name: group, set: Object.fromEntries(set), remove: unset }])
        .catch((error: unknown) => {
          // Rethrow INVALID_CONFIG without a hint, because its default hint refers to topic configs.
          if (!(error instanceof BrokerError) || error.code !== 'INVALID_CONFIG') throw error
          throw new CliError(error.code, error.message)
        })
    })
    output.printResult({ group, set: Object.fromEntries(set), unset }, () =>
      [
        `altered group ${group}:`,
        ...[...set].map(([key, value]) => `  ${key} = ${value}`),
        ...unset.map((key) => `  ${key} at its default`),
      ].join('\n'),
    )
  },
})
