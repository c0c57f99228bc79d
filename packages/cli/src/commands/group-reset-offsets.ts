import { type Command, Option } from 'commander'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { parseTopicChoices } from '../groups/topic-choice.ts'
import {
  addConnectionOptions,
  type ConnectionOptions,
  type ForceOption,
  forceOption,
  integerParser,
  parsePartitionList,
} from '../options/options.ts'
import { parseStartPosition, type StartPosition } from '../records/start-position.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends ConnectionOptions, ForceOption {
  readonly topic?: readonly string[]
  readonly partition?: readonly number[]
  readonly to?: StartPosition
  readonly shiftBy?: number
  readonly type?: 'consumer' | 'share'
  readonly execute?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace group reset-offsets billing --to earliest',
    'millrace group reset-offsets billing --topic flights --to 2026-11-23T08:00Z --execute',
    'millrace group reset-offsets billing --shift-by -100 --execute',
    'millrace group reset-offsets billing --topic orders:1 --shift-by 1 --execute',
  ],

  configure,

  async run({ args: [group = ''], options, output }) {
    const { to, shiftBy, type, execute } = options
    const topics = parseTopicChoices(options.topic ?? [], options.partition)
    if ((to === undefined) === (shiftBy === undefined))
      throw usageError('the new position is missing or given twice', 'Give either --to or --shift-by.')
    const [
      { withAdmin },
      { maybeWarnOfRedelivery, planReset },
      { guardApplications },
      { resetGroupOffsets },
    ] = await Promise.all([
      import('../connection/client-session.ts'),
      import('../groups/reset-plan.ts'),
      import('../groups/application-guard.ts'),
      import('@millrace/client/group-state'),
    ])
    const changes = await withAdmin(options, async (admin) => {
      const { changes: plan, offsets } = await planReset(admin, group, { topics, to, shiftBy, type })
      if (plan.length === 0)
        throw usageError(`group ${group} has no offsets to shift in these partitions`, 'Set them with --to.')
      await maybeWarnOfRedelivery(admin, group, plan, output)
      const move = { action: 'move-offsets', group, moves: plan } as const
      await guardApplications(admin, [move], { ...options, dryRun: execute !== true }, output)
      if (execute === true) await resetGroupOffsets(admin, group, offsets, type)
      return plan
    })
    output.printResult({ group, changes, executed: execute === true }, () =>
      formatTable(
        [
          { title: 'TOPIC' },
          { title: 'PARTITION', align: 'right' },
          { title: 'FROM', align: 'right' },
          { title: 'TO', align: 'right' },
        ],
        changes.map((change) => [change.topic, change.partition, change.from ?? '-', change.to]),
      ),
    )
    output.info(
      execute === true ? `group ${group} continues from these offsets` : 'nothing was changed: add --execute',
    )
  },
})

function configure(command: Command): void {
  command
    .argument('<group>', 'name of the group, which must have no members')
    .option(
      '--topic <name...>',
      'only these topics, or NAME:0,2 for some partitions (default: all that the group has offsets for)',
    )
    .option('--partition <list>', 'only these partitions of the topics, such as 0,2-5', parsePartitionList)
    .option(
      '--to <position>',
      'earliest, latest, an offset, a time (2026-11-23T08:00Z), or how long ago (-15m)',
      parseStartPosition,
    )
    .option(
      '--shift-by <records>',
      'move forward by this many records, or back if negative',
      integerParser(-(2 ** 53) + 1),
    )
    .addOption(
      new Option('--type <type>', 'type of the group, if it does not exist yet (default: consumer)').choices([
        'consumer',
        'share',
      ]),
    )
    .option('--execute', 'change the offsets; without this option, only show the plan')
    .addOption(forceOption())
  addConnectionOptions(command)
}
