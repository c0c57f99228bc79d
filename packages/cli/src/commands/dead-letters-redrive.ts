import type { DeadLetters, RedriveOptions, RedrivePlan } from '@millrace/consumer-client'
import { Option } from 'commander'
import {
  addLetterOptions,
  isFiltered,
  type LetterOptions,
  selectionOf,
} from '../dead-letters/letter-options.ts'
import { planText } from '../dead-letters/letter-text.ts'
import { addConnectionOptions } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'
import type { Output } from '../terminal/output.ts'
import { plural } from '../terminal/units.ts'

interface Options extends LetterOptions {
  readonly to: 'group' | 'source'
  readonly execute?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace dead-letters redrive billing',
    "millrace dead-letters redrive billing --error 'card declined' --execute",
    'millrace dead-letters redrive billing --at 0:17 --to source --execute',
  ],

  interruptible: true,

  configure(command) {
    const to = "group: only this group's `run` gets them; source: every group of the original topic does"
    command
      .argument('<group>', 'name of the group, which may be running')
      .addOption(new Option('--to <target>', to).choices(['group', 'source']).default('group'))
      .option('--execute', 'send the letters; without this option, only show the plan')
    addLetterOptions(command, 'also send letters that were redriven before, so that they are handled again')
    addConnectionOptions(command)
  },

  async run({ args: [group = ''], options, output, signal }) {
    const selection = { ...selectionOf(options), to: options.to, signal }
    const executed = options.execute === true
    const { withDeadLetters } = await import('../dead-letters/letter-session.ts')
    await withDeadLetters(group, options, output, async (letters) => {
      const plan = await letters.plan(selection)
      if (output.format === 'text') showPlan(plan, options, output)
      const sent =
        executed && plan.letters > 0 ? await send(letters, { ...selection, until: plan.until }, output) : 0
      if (output.format === 'json') output.result({ ...plan, executed, sent }, String)
      if (plan.letters > 0)
        output.note(executed ? `sent ${plural(sent, 'dead letter')}` : 'nothing was sent: add --execute')
    })
  },
})

function showPlan(plan: RedrivePlan, options: Options, output: Output): void {
  const { letters, unreadable, group, topic } = plan
  if (letters > 0) output.result(plan, () => planText(plan))
  else {
    const none = isFiltered(options) ? 'matches' : options.at === undefined ? 'waits' : 'waits at this place'
    const again = options.includeRedriven === true ? '' : '; --include-redriven sends redriven letters again'
    output.note(`nothing to send: no dead letter of group ${group} in ${topic} ${none}${again}`)
  }
  // A redrive warns of them itself.
  if (unreadable > 0 && (letters === 0 || options.execute !== true))
    output.note(
      `${plural(unreadable, 'record')} in ${topic} can't be sent, for lack of a dead letter's headers or its message; \`millrace consume ${topic} --from beginning --format full\` shows all records`,
    )
}

async function send(letters: DeadLetters, options: RedriveOptions, output: Output): Promise<number> {
  try {
    return (await letters.redrive(options)).sent
  } catch (error) {
    const next =
      options.includeRedriven === true
        ? 'with --include-redriven, the same command sends them again'
        : 'the same command sends the rest'
    output.note(`the redrive has stopped, and some letters may have been sent: ${next}`)
    throw error
  }
}
