import { escapeControls, belongsToWorkers } from '@millrace/base'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { toPrincipal } from '../security/acl-options.ts'

interface Options extends ConnectionOptions {
  readonly owner?: string
  readonly includeSingle?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace schedule cancel mails reminder-42',
    'millrace schedule cancel --owner shop',
    'millrace schedule cancel mails --owner shop --include-single',
  ],

  configure(command) {
    command
      .argument(
        '[topic]',
        'topic to which the messages would be sent; with --owner, the default is all topics',
      )
      .argument('[id...]', 'ids of the messages; an id that is not scheduled causes no error')
      .option(
        '--owner <user>',
        'cancel all recurring schedules that this user has registered, instead of ids',
      )
      .option('--include-single', "with a topic and --owner, also cancel the user's single messages")
    addConnectionOptions(command)
  },

  async run({ args: [topic, ...ids], options, output, signal }) {
    const { includeSingle } = options
    if (includeSingle && (topic === undefined || belongsToWorkers(topic) || options.owner === undefined))
      throw usageError(
        '--include-single needs --owner, and a topic that is no retry topic',
        "A user's single messages for a retry topic are other people's jobs. See `millrace schedule list --owner USER`.",
      )
    if (options.owner !== undefined && ids.length === 0) {
      const { cancelSchedulesOf, formatCancelled } = await import('../schedules/owned-schedules.ts')
      const owner = toPrincipal(options.owner)
      const { results, rethrow } = await cancelSchedulesOf({ options, output, signal }, [owner], {
        topic,
        includeSingle,
      })
      if (results.length === 0) rethrow()
      output.printResult({ cancelledSchedules: results }, () =>
        results.length > 0
          ? formatCancelled(results).join('\n')
          : `found no ${includeSingle ? 'scheduled message' : 'recurring schedule'} of ${escapeControls(owner)}`,
      )
      return rethrow()
    }
    if (topic === undefined || ids.length === 0 || options.owner !== undefined)
      throw usageError('give either a topic and ids, or --owner', 'See `millrace schedule list`.')
    const cancelled = [...new Set(ids)]
    const { DURABLE_SENDS, withProducer } = await import('../connection/producer-session.ts')
    // Creating a misspelled topic would report success, and leave the message scheduled.
    await withProducer({ ...options, ...DURABLE_SENDS, allowAutoTopicCreation: false }, 0, (producer) =>
      Promise.all(cancelled.map((id) => producer.cancelScheduled(topic, id, { signal }))),
    )
    output.printResult({ topic, cancelled }, () =>
      cancelled
        .map((id) => `cancelled ${escapeControls(id)} for ${topic}, if it was scheduled and not due yet`)
        .join('\n'),
    )
  },
})
