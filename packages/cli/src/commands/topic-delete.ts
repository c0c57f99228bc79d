import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import {
  addConnectionOptions,
  type ConnectionOptions,
  type ForceOption,
  forceOption,
} from '../options/options.ts'

interface Options extends ConnectionOptions, ForceOption {
  readonly yes?: true
}

export default defineCommand<Options>({
  examples: ['millrace topic delete flights', 'millrace topic delete flights audit --yes'],

  configure(command) {
    command
      .argument('<topic...>', 'topics to delete')
      .option('--yes', 'do not ask for confirmation (it is only asked for in a terminal)')
      .addOption(forceOption())
    addConnectionOptions(command)
  },

  async run({ args, options, output, signal }) {
    const names = [...new Set(args)]
    const [{ withAdmin, PartialFailureError }, { guardApplications }] = await Promise.all([
      import('../connection/client-session.ts'),
      import('../groups/application-guard.ts'),
    ])
    const show = (deleted: readonly string[]): void =>
      output.printResult({ deleted }, () => deleted.map((name) => `deleted topic ${name}`).join('\n'))
    await withAdmin(options, async (admin) => {
      const changes = names.map((topic) => ({ action: 'delete', topic }) as const)
      await guardApplications(admin, changes, options, output)
      if (options.yes !== true && isInteractive()) {
        const question = `Delete ${names.join(', ')} with all records?`
        await confirm(question, usageError('nothing was deleted'), signal)
      }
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
