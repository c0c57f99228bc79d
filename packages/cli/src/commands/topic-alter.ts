import { plural } from '@millrace/base'
import { KEYLESS_RECORDS_NOTE, requireKnownConfigs } from '../cluster/topic-configs.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import {
  addConnectionOptions,
  collectValues,
  integerParser,
  collectKeyValue,
  forceOption,
} from '../options/options.ts'
import type { ConnectionOptions, ForceOption } from '../options/options.ts'

interface Options extends ConnectionOptions, ForceOption {
  readonly partitions?: number
  readonly set?: ReadonlyMap<string, string>
  readonly unset?: readonly string[]
}

export default defineCommand<Options>({
  examples: [
    'millrace topic alter flights --set retention.ms=86400000 --unset segment.bytes',
    'millrace topic alter flights --partitions 12',
  ],

  configure(command) {
    command
      .argument('<topic>', 'name of the topic')
      .option(
        '--partitions <total>',
        'grow to this many partitions; keys may then move to another partition',
        integerParser(1, 100_000),
      )
      .option('--set <key=value>', 'set a configuration; repeatable', collectKeyValue)
      .option('--unset <key>', 'return a configuration to its default; repeatable', collectValues)
      .addOption(forceOption())
    addConnectionOptions(command)
  },

  async run({ args: [name = ''], options, output }) {
    const { partitions, set = new Map<string, string>(), unset = [] } = options
    if (partitions === undefined && set.size === 0 && unset.length === 0) {
      throw usageError('nothing to change', 'Give --partitions, --set or --unset.')
    }
    const [{ withAdmin }, { guardApplications }] = await Promise.all([
      import('../connection/client-session.ts'),
      import('../groups/application-guard.ts'),
    ])
    const changes = await withAdmin(options, async (admin) => {
      const done: string[] = []
      const growth = partitions === undefined ? [] : [{ name, totalPartitions: partitions }]
      // Validate both changes first, so that neither is made if the other is invalid, and --force is asked only for valid ones.
      if (growth.length > 0) await admin.createPartitions(growth, { validateOnly: true, force: true })
      if (unset.length > 0) await requireKnownConfigs(admin, name, unset)
      const configs = { set: Object.fromEntries(set), remove: unset }
      const alterations = set.size + unset.length === 0 ? [] : [{ type: 'topic', name, ...configs } as const]
      if (alterations.length > 0) await admin.alterConfigs(alterations, { validateOnly: true })
      const added = growth.map(
        ({ totalPartitions: count }) => ({ action: 'add-partitions', topic: name, count }) as const,
      )
      await guardApplications(
        admin,
        [{ action: 'configure', topic: name, ...configs }, ...added],
        options,
        output,
      )
      if (alterations.length > 0) {
        await admin.alterConfigs(alterations)
        for (const [key, value] of set) done.push(`${key} = ${value}`)
        for (const key of unset) done.push(`${key} at its default`)
      }
      if (partitions !== undefined) {
        await admin.createPartitions(growth, { force: true })
        done.push(plural(partitions, 'partition'))
      }
      return done
    })
    if (set.get('cleanup.policy')?.includes('compact') === true) output.info(KEYLESS_RECORDS_NOTE)
    output.printResult({ name, partitions: partitions ?? null, set: Object.fromEntries(set), unset }, () =>
      [`altered topic ${name}:`, ...changes.map((change) => `  ${change}`)].join('\n'),
    )
  },
})
