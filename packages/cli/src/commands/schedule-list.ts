import { formatInterval, formatScheduleOwner, plural } from '@millrace/base'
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
import { toPrincipal } from '../security/acl-options.ts'
import { toEscapedJson } from '../terminal/escaped-json.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends RecordSchemaOptions {
  readonly id?: string
  readonly owner?: string
  readonly recurring?: true
  readonly max: number
}

interface Listed {
  readonly topic: string
  readonly message: ScheduledMessage
  readonly decoded: DecodedRecord
}

const MESSAGES_MAX = 10_000
const KEY_CHARACTERS_MAX = 24
const VALUE_CHARACTERS_MAX = 60

export default defineCommand<Options>({
  examples: [
    'millrace schedule list mails',
    'millrace schedule list mails --id reminder-42 --output json',
    'millrace schedule list --owner shop',
  ],

  configure(command) {
    command
      .argument('[topic]', 'topic to which the messages will be sent (default: all topics)')
      .option('--owner <user>', 'only the messages that this user has scheduled')
      .option('--recurring', 'only recurring schedules')
      .option('--id <id>', 'only the message with this id')
      .option(
        '--max <count>',
        'list this many, earliest first; in JSON, one on each line',
        integerParser(1, MESSAGES_MAX),
        50,
      )
    addRegistryOptions(addDecodingOptions(command))
  },

  async run({ args: [topic], options, output, signal }) {
    const { id, max } = options
    const owner = options.owner === undefined ? undefined : toPrincipal(options.owner)
    const [{ visitSchedules }, { overdueMsOf }, { warnIfOverdue }] = await Promise.all([
      import('../schedules/owned-schedules.ts'),
      import('@millrace/operations/queues'),
      import('../groups/queue-text.ts'),
    ])
    const { results, rethrow } = await visitSchedules(
      { options, output, signal },
      topic,
      async (scheduled, call) => {
        const [messages, status] = await Promise.all([
          scheduled.list({ ...call, id, owner, recurring: options.recurring, limit: max }),
          scheduled.status(call),
        ])
        return [{ topic: scheduled.topic, messages, overdueMs: status.overdueMs }]
      },
    )
    if (results.length === 0) rethrow()
    using decoding = new RecordDecoding(options, output)
    const all: Listed[] = []
    for (const { topic: name, messages } of results) {
      const decode = await decoding.prepareDecoder(name, messages)
      for (const message of messages) all.push({ topic: name, message, decoded: decode(message) })
    }
    const listed = all.sort((one, other) => one.message.dueAt - other.message.dueAt).slice(0, max)
    const firstColumn = topic === undefined ? 0 : 1
    if (output.format === 'json') for (const each of listed) await output.write(`${toJson(each)}\n`)
    else if (listed.length > 0)
      output.printResult(null, () =>
        formatTable(
          ['TOPIC', 'ID', 'DUE', 'CRON', 'KEY', 'VALUE', 'OWNER']
            .slice(firstColumn)
            .map((title) => ({ title })),
          listed.map((each) => toRow(each).slice(firstColumn)),
        ),
      )
    const filters =
      (id === undefined ? '' : ` with the id ${id}`) + (owner === undefined ? '' : ` of ${owner}`)
    const kind = options.recurring ? 'recurring message' : 'message'
    if (listed.length === 0) output.info(`no ${kind}${filters} is scheduled for ${topic ?? 'any topic'}`)
    else if (listed.length === max && id === undefined)
      output.info(`these are the first ${plural(max, 'message')}: \`millrace queue list\` counts all`)
    for (const each of results) warnIfOverdue(each.topic, overdueMsOf(each.overdueMs), output)
    rethrow()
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

function toJson({ topic, message, decoded }: Listed): string {
  const { id, dueAt, cron, timeZone, everyMs, owner, heldBy } = message
  const { key, value, headers } = printedRecordOf(message)
  return appendDecodedField(
    toEscapedJson({ id, dueAt, cron, timeZone, everyMs, key, value, headers, topic, owner, heldBy }),
    decoded,
  )
}

function toRow({ topic, message, decoded }: Listed): string[] {
  const { id, dueAt, cron, timeZone, everyMs } = message
  const interval = everyMs === null ? '-' : `every ${formatInterval(everyMs)}`
  const { key, value } = toReadableRecord(printedRecordOf(message), decoded)
  return [
    topic,
    id,
    formatTimestamp(dueAt).replace(/\.\d+Z$/, 'Z'),
    cron === null ? interval : `${cron} (${timeZone ?? 'UTC'})`,
    truncateText(toPrintableText(key), KEY_CHARACTERS_MAX),
    truncateText(toPrintableText(value), VALUE_CHARACTERS_MAX),
    formatScheduleOwner(message) ?? '-',
  ]
}
