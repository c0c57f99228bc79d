import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'

export default defineCommand<ConnectionOptions>({
  examples: ['millrace queue list', 'millrace queue list mailer --output json'],

  configure(command) {
    command.argument('[group...]', 'only these share groups, and the scheduled messages of their topics')
    addConnectionOptions(command)
  },

  async run({ args, options, output, signal }) {
    const [{ clientOptions, withAdmin }, { Consumer }, { fetchQueues }, { formatQueues, warnOfQueues }] =
      await Promise.all([
        import('../connection/client-session.ts'),
        import('@millrace/consumer-client'),
        import('@millrace/operations/queues'),
        import('../groups/queue-text.ts'),
      ])
    const { warnOfUnwrittenDeadLetters } = await import('../dead-letters/unwritten-dead-letters.ts')
    await withAdmin(options, async (admin) => {
      const groups = args.length === 0 ? undefined : await admin.describeGroups([...new Set(args)])
      const other = groups?.find(({ type }) => type !== 'share')
      if (other !== undefined)
        throw new CliError(
          'GROUP_ID_NOT_FOUND',
          `group ${other.group} is not a share group`,
          '`millrace group describe` shows its lag.',
        )
      await using consumer = new Consumer(clientOptions(options))
      const query = { groups, omitOtherSchedules: groups !== undefined, timeoutMs: options.timeout, signal }
      const report = await fetchQueues({ admin, consumer }, query)
      const isEmpty = report.queues.length + report.schedules.length === 0
      if (!isEmpty || output.format === 'json') output.printResult(report, () => formatQueues(report))
      else if (report.problems.length === 0) output.info('no share groups and no scheduled messages yet')
      warnOfQueues(report, output)
      const names = report.queues.map(({ group }) => group)
      await warnOfUnwrittenDeadLetters(admin, { options, output, signal }, names)
    })
  },
})
