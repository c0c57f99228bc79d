import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'

export default defineCommand<ConnectionOptions>({
  examples: ['millrace queue resume mailer mails'],

  configure(command) {
    command.argument('<group>', "the workers' share group").argument('<topic>', 'topic of the jobs')
    addConnectionOptions(command)
  },

  async run({ args: [group = '', topic = ''], options, output, signal }) {
    const { setPaused } = await import('../groups/named-queue.ts')
    await setPaused(options, { group, topic, isPaused: false }, output, signal)
  },
})
