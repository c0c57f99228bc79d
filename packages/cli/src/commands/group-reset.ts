import { targetOfScheduleTopic } from '@millrace/base'
import type { ResetPlan } from '@millrace/operations/groups'
import {
  addConnectionOptions,
  type ConnectionOptions,
  type ForceOption,
  forceOption,
} from '../options/options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { formatTable } from '../terminal/table.ts'
import { formatBytes } from '../terminal/units.ts'

interface Options extends ConnectionOptions, ForceOption {
  readonly execute?: true
}

const RESET_EFFECT_LINES = [
  "The application then starts without state, and reads its input again from the run's `from`.",
  'Its output topics stay, and get the results again.',
]

export default defineCommand<Options>({
  examples: ['millrace group reset balances', 'millrace group reset balances --execute'],

  configure(command) {
    command
      .argument('<group>', 'name of the group, which must have no members')
      .option('--execute', 'delete the stores and the offsets; without this option, only show the plan')
      .addOption(forceOption())
    addConnectionOptions(command)
  },

  async run({ args: [group = ''], options, output, signal }) {
    if (group === '') throw usageError("the group's name is empty")
    const executed = options.execute === true
    const [{ withAdmin }, { hasCheckpoints, nonEmptyGroupError, planApplicationReset, resetApplication }] =
      await Promise.all([import('../connection/client-session.ts'), import('@millrace/operations/groups')])
    const { guardApplications } = await import('../groups/application-guard.ts')
    await withAdmin(options, async (admin) => {
      const plan = await planApplicationReset(admin, group)
      const { exists, ...shown } = plan
      for (const topic of plan.namesakes)
        output.warn(`${topic} stays, because it is only named like a store of group ${group}`)
      if (!exists && plan.topics.length + plan.transactions.length === 0) {
        if (output.format === 'json') output.printResult({ ...shown, executed }, String)
        return output.info(`nothing to reset: there is no group ${group}, and no store of it`)
      }
      if (plan.members > 0) throw nonEmptyGroupError(group, plan.members)
      if (output.format === 'text') output.printResult(plan, () => formatResetPlan(plan))
      if (plan.topics.length > 0 && !hasCheckpoints(plan))
        output.warn(
          `group ${group} has no checkpoint topic. Unless an earlier reset was interrupted, these topics may only be named like its stores`,
        )
      // Other state is computed again from the input, but a scheduler's is the only copy of its messages.
      const lost = targetOfScheduleTopic(group) === null ? [] : plan.topics
      const changes = lost.map(({ topic }) => ({ action: 'delete', topic }) as const)
      await guardApplications(admin, changes, { ...options, dryRun: !executed }, output)
      if (executed)
        await resetApplication(admin, plan, signal).catch((error: unknown) => {
          output.info('the reset is not complete: the same command does the rest')
          throw error
        })
      if (output.format === 'json') output.printResult({ ...shown, executed }, String)
      output.info(executed ? `group ${group} was reset` : 'nothing was changed: add --execute')
    })
  },
})

function formatResetPlan({ transactions, topics, keptTopics, offsets }: ResetPlan): string {
  const rightAlignedColumn = (title: string) => ({ title, align: 'right' }) as const
  const stores = formatTable(
    [{ title: 'TOPIC' }, rightAlignedColumn('PARTITIONS'), rightAlignedColumn('SIZE')],
    topics.map(({ topic, partitions, sizeBytes }) => [
      topic,
      partitions,
      sizeBytes === null ? '?' : formatBytes(sizeBytes),
    ]),
  )
  const commits = formatTable(
    [{ title: 'TOPIC' }, rightAlignedColumn('PARTITION'), rightAlignedColumn('OFFSET')],
    offsets.map(({ topic, partition, offset }) => [topic, partition, offset]),
  )
  return [
    ...(transactions.length === 0
      ? []
      : [`The reset ends the open transactions of former members:\n${transactions.join('\n')}`]),
    topics.length === 0
      ? 'The group has no store that you may see.'
      : `The reset deletes these topics:\n${stores}`,
    offsets.length === 0 ? 'The group has no offsets.' : `The reset removes these offsets:\n${commits}`,
    ...keptTopics.map(
      (topic) =>
        `The late records in ${topic} stay, and the replay may count or report them again.\nTo delete them: millrace topic delete ${topic} --force`,
    ),
    RESET_EFFECT_LINES.join('\n'),
  ].join('\n\n')
}
