import { existsSync } from 'node:fs'
import { plural } from '@millrace/base'
import type { MillraceErrorCode } from '@millrace/client'
import { defineCommand } from '../program/command.ts'
import {
  addConnectionOptions,
  type ConnectionOptions,
  integerParser,
  collectKeyValue,
} from '../options/options.ts'

interface Options extends ConnectionOptions {
  readonly partitions?: number
  readonly replicationFactor?: number
  readonly config?: ReadonlyMap<string, string>
  readonly ifNotExists?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace topic create flights --partitions 6',
    'millrace topic create audit --partitions 3 --replication-factor 3 --config retention.ms=-1',
  ],

  configure(command) {
    // `--config` takes a topic config as KEY=VALUE or, as in other commands, a file of connection settings.
    const collectConfigOption: typeof collectKeyValue = (text, before) => {
      if (text.includes('=') || !existsSync(text)) return collectKeyValue(text, before)
      command.setOptionValueWithSource('commandConfig', text, 'cli')
      return new Map(before)
    }
    command
      .argument('<topic>', 'name of the topic')
      .option(
        '--partitions <count>',
        "number of partitions (default: the cluster's num.partitions)",
        integerParser(1, 100_000),
      )
      .option(
        '--replication-factor <n>',
        "replicas of each partition (default: the cluster's default.replication.factor)",
        integerParser(1, 32_767),
      )
      .option('--config <key=value>', 'configuration of the topic; repeatable', collectConfigOption)
      .option('--if-not-exists', 'succeed when the topic is there already')
    addConnectionOptions(command)
  },

  async run({ args: [name = ''], options, output }) {
    const { partitions, replicationFactor, config = new Map<string, string>() } = options
    const { withAdmin } = await import('../connection/client-session.ts')
    await withAdmin(options, async (admin) => {
      try {
        const configs = Object.fromEntries(config)
        const [created] = await admin.createTopics([{ name, partitions, replicationFactor, configs }])
        output.printResult({ ...created!, created: true }, () => {
          const replicas = plural(created!.replicationFactor, 'replica')
          return `created topic ${name} with ${plural(created!.partitions, 'partition')}, ${replicas} each`
        })
      } catch (error) {
        if (options.ifNotExists !== true || errorCodeOf(error) !== 'TOPIC_ALREADY_EXISTS') throw error
        output.printResult({ name, created: false }, () => `topic ${name} exists already`)
      }
    })
  },
})

function errorCodeOf(error: unknown): MillraceErrorCode | undefined {
  return error instanceof Error && 'code' in error ? (error.code as MillraceErrorCode) : undefined
}
