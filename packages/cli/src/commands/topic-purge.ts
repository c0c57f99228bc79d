import { plural, shellWord } from '@millrace/base'
import type { PurgePlan } from '../cluster/purge-plan.ts'
import {
  addConnectionOptions,
  type ConnectionOptions,
  type ForceOption,
  forceOption,
} from '../options/options.ts'
import { CliError, ExitCode, usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import { joinLines } from '../terminal/output.ts'

interface Options extends ConnectionOptions, ForceOption {
  readonly yes?: true
  readonly dryRun?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace topic purge flights',
    'millrace topic purge flights --dry-run',
    'millrace topic purge flights --yes',
  ],

  configure(command) {
    command
      .argument('<topic>', 'topic to empty; its configuration, its partitions and the offsets of groups stay')
      .option(
        '--dry-run',
        'only show how many records would be deleted, and which of the groups that you may describe have not read them',
      )
      .option('--yes', 'do not ask for confirmation (required without a terminal)')
      .addOption(forceOption())
    addConnectionOptions(command)
  },

  async run({ args: [topic = ''], options, output, signal }) {
    const [{ withAdmin }, { guardApplications }, { planPurge }] = await Promise.all([
      import('../connection/client-session.ts'),
      import('../groups/application-guard.ts'),
      import('../cluster/purge-plan.ts'),
    ])
    await withAdmin(options, async (admin) => {
      await guardApplications(admin, [{ action: 'purge', topic }], options, output)
      const plan = await planPurge(admin, topic, options.timeout, (problem) => output.warn(problem))
      const what = `${plan.isExact ? '' : 'up to '}${plural(plan.records, 'record')} of topic ${topic}`
      const notes = describeConsequences(plan)
      const show = (purged: boolean, lines: readonly string[]): void =>
        output.printResult({ ...plan, purged }, () => joinLines(lines))
      if (plan.partitions.length === 0)
        return show(false, [`topic ${topic} has no records to delete`, ...notes])
      if (options.dryRun === true) return show(false, [`would delete ${what}`, ...notes])
      if (options.yes !== true) {
        if (!isInteractive()) {
          const hint = joinLines([...notes, 'Nothing was deleted. Add --yes to confirm.'])
          throw new CliError('CONFIRMATION_REQUIRED', `this would delete ${what}`, hint, ExitCode.usage)
        }
        await confirm([...notes, `Delete ${what}?`], usageError('nothing was deleted'), signal)
      }
      // Records that have arrived since the plan were not confirmed, so they stay.
      await admin.deleteRecords(
        plan.partitions.map(({ partition, endOffset }) => ({
          topic,
          partition,
          before: endOffset,
          topicId: plan.topicId,
        })),
      )
      show(true, [`deleted ${what}`, ...(options.yes === true ? notes : [])])
    })
  },
})

function describeConsequences({ topic, groups, hasOpenTransaction }: PurgePlan): string[] {
  const notes = groups.map(({ group, unread, stops }) => {
    const reset = `millrace group reset-offsets ${shellWord(group)} --topic ${topic} --to earliest --execute`
    const effect = stops ? `. It may stop at the gap until you run \`${reset}\`` : ''
    return `group ${group} has not read ${unread === 0 ? 'up to the end' : plural(unread, 'record')}${effect}`
  })
  if (hasOpenTransaction)
    notes.push('a transaction is open, so its records and all later ones in its partitions stay')
  return notes
}
