import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'

interface Options extends ConnectionOptions {
  readonly yes?: true
}

export default defineCommand<Options>({
  examples: ['millrace group delete billing', 'millrace group delete billing audit --yes'],

  configure(command) {
    command
      .argument('<group...>', 'groups to delete, which must have no members')
      .option('-y, --yes', 'do not ask for confirmation (it is only asked for in a terminal)')
    addConnectionOptions(command)
  },

  async run({ args, options, output, signal }) {
    const groups = [...new Set(args)]
    const [{ withAdmin }, { guardApplications }, { describeKeptConfigs }] = await Promise.all([
      import('../connection/client-session.ts'),
      import('../groups/application-guard.ts'),
      import('../groups/group-configs.ts'),
    ])
    const notes = await withAdmin(options, async (admin) => {
      const changes = groups.map((group) => ({ action: 'delete-offsets', group, topics: null }) as const)
      await guardApplications(admin, changes, options, output)
      if (options.yes !== true && isInteractive()) {
        const question = `Delete ${groups.join(', ')} with all committed offsets?`
        await confirm(question, usageError('nothing was deleted'), signal)
      }
      await admin.deleteGroups(groups)
      return await describeKeptConfigs(admin, groups)
    })
    output.printResult({ deleted: groups }, () => groups.map((name) => `deleted group ${name}`).join('\n'))
    for (const note of notes) output.info(note)
  },
})
