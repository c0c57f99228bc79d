import { formatInterval, plural } from '@millrace/base'
import type { ScheduledMessage } from '@millrace/consumer-client'
import { truncateText } from '../dead-letters/dead-letter-text.ts'
import { integerParser } from '../options/options.ts'
import {
  addDecodingOptions,
  addRegistryOptions,
  type RecordSchemaOptions,
} from '../options/registry-options.ts'
import { defineCommand } from '../program/command.ts'
import { type DecodedRecord, RecordDecoding } from '../records/record-decoding.ts'
import {
  appendDecodedField,
  formatTimestamp,
  toPrintableText,
  toPrintedRecord,
  toReadableRecord,
} from '../records/record-format.ts'
import { toEscapedJson } from '../terminal/plain-text.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends RecordSchemaOptions {
  readonly id?: string
  readonly max: number
}

const MESSAGES_MAX = 10_000
const KEY_CHARACTERS_MAX = 24
const VALUE_CHARACTERS_MAX = 60

export default defineCommand<Options>({
  examples: ['millrace schedule list mails', 'millrace schedule list mails --id reminder-42 --output json'],

  configure(command) {
    command
      .argument('<topic>', 'topic to which the messages will be sent')
      .option('--id <id>', 'only the message with this id')
      .option(
        '--max <count>',
        'list this many, earliest first; in JSON, one on each line',
        integerParser(1, MESSAGES_MAX),
        50,
      )
    addRegistryOptions(addDecodingOptions(command))
  },

  async run({ args: [topic = ''], options, output, signal }) {
    const { id, max } = options
    const [{ withConsumer }, { overdueMsOf }, { warnIfOverdue }] = await Promise.all([
      import('../connection/consumer-session.ts'),
      import('@millrace/operations/queues'),
      import('../groups/queue-text.ts'),
    ])
    const call = { signal, timeoutMs: options.timeout }
    const [messages, { overdueMs }] = await withConsumer(options, (consumer) => {
      const scheduled = consumer.scheduled(topic)
      return Promise.all([scheduled.list({ ...call, id, limit: max }), scheduled.status(call)])
    })
    using decoding = new RecordDecoding(options, output)
    const decode = await decoding.prepareDecoder(topic, messages)
    if (output.format === 'json')
      for (const message of messages) await output.write(`${toJson(message, decode(message))}\n`)
    else if (messages.length > 0)
      output.printResult(null, () =>
        formatTable(
          ['ID', 'DUE', 'CRON', 'KEY', 'VALUE'].map((title) => ({ title })),
          messages.map((message) => toRow(message, decode(message))),
        ),
      )
    if (messages.length === 0)
      output.info(`no message${id === undefined ? '' : ` with the id ${id}`} is scheduled for ${topic}`)
    else if (messages.length === max && id === undefined)
      output.info(`these are the first ${plural(max, 'message')}: \`millrace queue list\` counts all`)
    warnIfOverdue(topic, overdueMsOf(overdueMs), output)
  },
})

function printedRecordOf({
  key,
  value,
  headers,
  dueAt,
}: ScheduledMessage): ReturnType<typeof toPrintedRecord> {
  return toPrintedRecord({ key, value, headers, offset: -1, timestamp: dueAt })
}

function toJson(message: ScheduledMessage, decoded: DecodedRecord): string {
  const { id, dueAt, cron, timeZone, everyMs } = message
  const { key, value, headers } = printedRecordOf(message)
  return appendDecodedField(
    toEscapedJson({ id, dueAt, cron, timeZone, everyMs, key, value, headers }),
    decoded,
  )
}

function toRow(message: ScheduledMessage, decoded: DecodedRecord): string[] {
  const { id, dueAt, cron, timeZone, everyMs } = message
  const interval = everyMs === null ? '-' : `every ${formatInterval(everyMs)}`
  const { key, value } = toReadableRecord(printedRecordOf(message), decoded)
  return [
    id,
    formatTimestamp(dueAt).replace(/\.\d+Z$/, 'Z'),
    cron === null ? interval : `${cron} (${timeZone ?? 'UTC'})`,
    truncateText(toPrintableText(key), KEY_CHARACTERS_MAX),
    truncateText(toPrintableText(value), VALUE_CHARACTERS_MAX),
  ]
}
