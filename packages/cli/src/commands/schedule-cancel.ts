import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'
import { escapeControls } from '../terminal/plain-text.ts'

export default defineCommand<ConnectionOptions>({
  examples: ['millrace schedule cancel mails reminder-42'],

  configure(command) {
    command
      .argument('<topic>', 'topic to which the messages would be sent')
      .argument('<id...>', 'ids of the messages; an id that is not scheduled causes no error')
    addConnectionOptions(command)
  },

  async run({ args: [topic = '', ...ids], options, output, signal }) {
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
