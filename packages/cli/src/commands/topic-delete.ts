import { belongsToScheduler } from '@millrace/base'
import { usageError } from '../program/cli-error.ts'
import { maybeWarnOfDeletion } from '../schemas/loss-warning.ts'
import { defineCommand } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'

interface Options extends ConnectionOptions {
  readonly yes?: true
}

export default defineCommand<Options>({
  examples: ['millrace topic delete flights', 'millrace topic delete flights audit --yes'],

  configure(command) {
    command
      .argument('<name...>', 'topics to delete')
      .option('-y, --yes', 'do not ask for confirmation (it is only asked for in a terminal)')
    addConnectionOptions(command)
  },

  async run({ args, options, output, signal }) {
    const names = [...new Set(args)]
    maybeWarnOfDeletion(names, output)
    for (const name of names.filter(belongsToScheduler))
      output.warn(
        `${name} holds the only copy of scheduled messages, or state that they can't be sent without.`,
      )
    if (options.yes !== true && isInteractive()) {
      await confirm(`Delete ${names.join(', ')} with all records?`, usageError('nothing was deleted'), signal)
    }
    const [{ withAdmin }, { PartialFailureError }] = await Promise.all([
      import('../connection/client-session.ts'),
      import('@millrace/client'),
    ])
    const show = (deleted: readonly string[]): void =>
      output.printResult({ deleted }, () => deleted.map((name) => `deleted topic ${name}`).join('\n'))
    await withAdmin(options, async (admin) => {
      try {
        await admin.deleteTopics(names)
      } catch (error) {
        const isPartial = error instanceof PartialFailureError && error.failures.size < names.length
        if (isPartial) show(names.filter((name) => !error.failures.has(name)))
        throw error
      }
    })
    show(names)
  },
})
