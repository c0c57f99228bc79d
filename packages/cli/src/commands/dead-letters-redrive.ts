import { Option } from 'commander'
import { plural, shellWord } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type {
  DeadLetters,
  HeldLetters,
  HeldLettersError,
  RedriveOptions,
  RedrivePlan,
} from '@millrace/consumer-client'
import {
  addDeadLetterOptions,
  hasFilterOption,
  formatLocation,
  buildSelection,
} from '../dead-letters/dead-letter-options.ts'
import type { DeadLetterFilterOptions } from '../dead-letters/dead-letter-options.ts'
import { formatRedrivePlan } from '../dead-letters/dead-letter-text.ts'
import { addConnectionOptions } from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import type { Output } from '../terminal/output.ts'

interface Options extends DeadLetterFilterOptions {
  readonly to: 'group' | 'source'
  readonly execute?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace dead-letters redrive billing',
    "millrace dead-letters redrive billing --error 'card declined' --execute",
    'millrace dead-letters redrive billing --at 0:17 --to source --execute',
    'millrace dead-letters redrive billing --topic store.billing._late --execute',
  ],

  interruptible: true,

  configure(command) {
    const to =
      "group: only this group's `run` gets them; source: every group of the original topic does, if this group reads it or --source names it"
    command
      .argument('<group>', 'name of the group, which may be running')
      .addOption(new Option('--to <target>', to).choices(['group', 'source']).default('group'))
      .option('--execute', 'send the dead letters; without this option, only show the plan')
    addDeadLetterOptions(
      command,
      'also send dead letters that were redriven before, so that they are handled again',
    )
    addConnectionOptions(command)
  },

  async run({ args: [group = ''], options, output, signal }) {
    const allowSources = options.to === 'source' && options.source !== undefined ? [options.source] : []
    const selection = { ...buildSelection(options), to: options.to, allowSources, signal }
    const executed = options.execute === true
    const { withDeadLetters } = await import('../dead-letters/dead-letter-session.ts')
    await withDeadLetters(group, options, output, async (deadLetters) => {
      const plan = await deadLetters.plan(selection)
      if (output.format === 'text') showPlan(plan, options, output)
      const { sent, held } =
        executed && plan.letters > 0
          ? await runRedrive(deadLetters, { ...selection, until: plan.until }, output)
          : { sent: 0, held: plan.held }
      if (output.format === 'json') output.printResult({ ...plan, held, executed, sent }, String)
      if (plan.letters > 0)
        output.info(executed ? `sent ${plural(sent, 'dead letter')}` : 'nothing was sent: add --execute')
      if (held === undefined) return
      if (executed) throw new CliError('LETTERS_HELD', held.text, formatSourceHint(group, held))
      output.info(`warning: ${held.text}. ${formatSourceHint(group, held)}`)
    })
  },
})

function showPlan(plan: RedrivePlan, options: Options, output: Output): void {
  const { letters, unreadable, group, topic } = plan
  if (letters > 0) output.printResult(plan, () => formatRedrivePlan(plan))
  else if (plan.held === undefined) {
    const none = hasFilterOption(options)
      ? 'matches'
      : options.at === undefined
        ? 'waits'
        : 'waits at this place'
    const again =
      options.includeRedriven === true ? '' : '; --include-redriven sends redriven dead letters again'
    output.info(`nothing to send: no dead letter of group ${group} in ${topic} ${none}${again}`)
  }
  // Mention unreadable records only if no redrive will run, because a redrive prints its own warning.
  if (unreadable > 0 && (letters === 0 || options.execute !== true))
    output.info(
      `${plural(unreadable, 'record')} in ${topic} can't be sent, for lack of a dead letter's headers or its message; \`millrace consume ${topic} --from earliest --format full\` shows all records`,
    )
}

function formatSourceHint(group: string, { first }: HeldLetters): string {
  const show = `millrace dead-letters show ${shellWord(group)} ${formatLocation(first)}`
  return `\`${show}\` shows the dead letter. If it is genuine, name its topic with --source TOPIC.`
}

async function runRedrive(
  deadLetters: DeadLetters,
  options: RedriveOptions,
  output: Output,
): Promise<{ readonly sent: number; readonly held?: HeldLetters }> {
  try {
    return await deadLetters.redrive(options)
  } catch (error) {
    if (error instanceof MillraceError && error.code === 'LETTERS_HELD') return error as HeldLettersError
    const next =
      options.includeRedriven === true
        ? 'with --include-redriven, the same command sends them again'
        : 'the same command sends the rest'
    output.info(`the redrive has stopped, and some dead letters may have been sent: ${next}`)
    throw error
  }
}
