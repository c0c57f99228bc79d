import { plural, shellWord } from '@millrace/base'
import {
  addConnectionOptions,
  type ConnectionOptions,
  type ForceOption,
  forceOption,
} from '../options/options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'

interface Options extends ConnectionOptions, ForceOption {
  readonly topic: readonly string[]
  readonly yes?: true
}

export default defineCommand<Options>({
  examples: ['millrace group delete-offsets billing --topic old-orders'],

  configure(command) {
    command
      .argument('<group>', 'name of the group; only a share group must have no members')
      .requiredOption('--topic <name...>', 'topics to which no member subscribes')
      .option('--yes', 'do not ask for confirmation (it is only asked for in a terminal)')
      .addOption(forceOption())
    addConnectionOptions(command)
  },

  async run({ args: [group = ''], options, output, signal }) {
    const topics = [...new Set(options.topic)]
    const [{ withAdmin }, { guardApplications }] = await Promise.all([
      import('../connection/client-session.ts'),
      import('../groups/application-guard.ts'),
    ])
    await withAdmin(options, async (admin) => {
      const deleted = (await admin.listGroupOffsets(group, { includeExpired: true }))
        .filter(({ topic }) => topics.includes(topic))
        .map(({ topic, partition, offset }) => ({ topic, partition, offset }))
      const unknown = topics.find((name) => !deleted.some(({ topic }) => topic === name))
      if (unknown !== undefined)
        throw usageError(
          `group ${group} has no offsets for ${unknown}, so nothing was deleted`,
          `See its offsets with \`millrace group describe ${shellWord(group)}\`.`,
        )
      await guardApplications(admin, [{ action: 'delete-offsets', group, topics }], options, output)
      const what = `${plural(deleted.length, 'offset')} of group ${group} in ${topics.join(', ')}`
      if (options.yes !== true && isInteractive())
        await confirm(`Delete ${what}?`, usageError('nothing was deleted'), signal)
      await admin.deleteGroupOffsets(group, deleted)
      output.printResult({ group, deleted }, () => `deleted ${what}`)
    })
  },
})
