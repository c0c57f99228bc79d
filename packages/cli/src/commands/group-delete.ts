import type { DeletionOptions } from '../groups/group-deletion.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import { addConnectionOptions, forceOption } from '../options/options.ts'

export default defineCommand<DeletionOptions>({
  examples: [
    'millrace group delete billing',
    'millrace group delete billing audit --yes',
    'millrace group delete mailer --delete-retry-topics --yes',
  ],

  configure(command) {
    command
      .argument('<group...>', 'groups to delete with their configs; they must have no members')
      .option('--yes', 'do not ask for confirmation (it is only asked for in a terminal)')
      .option('--keep-config', "keep the groups' configs, for groups that will be used again")
      .option('--delete-retry-topics', 'also delete their retry topics, but not their dead letters')
      .addOption(forceOption())
    addConnectionOptions(command)
  },

  async run({ args, options, output, signal }) {
    const groups = [...new Set(args)]
    const [{ withAdmin, PartialFailureError }, { guardApplications }, steps] = await Promise.all([
      import('../connection/client-session.ts'),
      import('../groups/application-guard.ts'),
      import('../groups/group-deletion.ts'),
    ])
    await withAdmin(options, async (admin) => {
      const deletion = { admin, options, output, signal }
      const withRetryTopics = options.deleteRetryTopics === true
      const changes = groups.map(
        (group) => ({ action: 'delete-offsets', group, topics: null, withRetryTopics }) as const,
      )
      await guardApplications(admin, changes, options, output)
      if (options.yes !== true && isInteractive()) {
        const question = `Delete ${groups.join(', ')} with all committed offsets${options.keepConfig === true ? '' : ' and configs'}?`
        await confirm(question, usageError('nothing was deleted'), signal)
      }
      const choices = []
      for (const group of groups) choices.push({ group, ...(await steps.chooseRetryTopics(deletion, group)) })
      const chosen = choices.flatMap(({ topics, isChosen }) => (isChosen ? topics : []))
      // Check before the groups are deleted, because only their offsets tell which retries are finished.
      const deletions = chosen.map((topic) => ({ action: 'delete', topic }) as const)
      await guardApplications(admin, deletions, options, output)
      const failures = await steps.deleteGroupsAndConfigs(deletion, groups)
      const left = choices.filter(({ group, topics }) => !failures.has(group) && topics.length > 0)
      const deletedTopics = left.flatMap(({ topics, isChosen }) => (isChosen ? topics : []))
      if (deletedTopics.length > 0) await admin.deleteTopics(deletedTopics)
      if (failures.size > 0)
        throw groups.length === 1
          ? failures.get(groups[0]!)!
          : new PartialFailureError('delete groups', failures, groups.length)
      output.printResult({ deleted: groups, ...(deletedTopics.length > 0 && { deletedTopics }) }, () =>
        [
          ...groups.map((name) => `deleted group ${name}`),
          ...deletedTopics.map((name) => `deleted topic ${name}`),
        ].join('\n'),
      )
      for (const { group, topics } of left.filter(({ isChosen }) => !isChosen))
        output.info(
          `group ${group} leaves its retry topics. To delete them with any unfinished messages, run \`millrace topic delete ${topics.join(' ')} --force\``,
        )
    })
  },
})
