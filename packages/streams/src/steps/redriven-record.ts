/** The headers that make a late record a dead letter, and from which its step restores it after a redrive. */
import { crc32c } from '@millrace/base'
import { failureHeaders, REPORTED_HEADER } from '@millrace/handlers'
import { Message } from '@millrace/reader'
import type { MessageHeader } from '@millrace/reader'
import type { Envelope } from './envelope.ts'
import { andThen } from './maybe-async.ts'
import type { Stage } from './stage.ts'
import type { Step, StepContext } from './step.ts'
import { toEntryPrefix } from './stored-form.ts'
import { fieldsOf, restoreRecord } from './stored-record.ts'
import type { RecordFields } from './stored-record.ts'

export interface RedrivenRecord {
  readonly step: string
  /** The partition of the task that has reported the record. */
  readonly partition: number
  /** All copies of one late record have the same id. A record that is reported again gets another. */
  readonly id: string
  readonly fields: RecordFields
  readonly contents: {
    readonly key: string | null
    readonly value: Buffer | null
    readonly headers: MessageHeader[]
  }
}

interface Report extends Pick<RedrivenRecord, 'step' | 'partition'> {
  readonly group: string
  readonly reason: string
  readonly error: string | undefined
  /** The late record's headers begin with this many of the record's own. */
  readonly ownCount: number
}

type RedriveHeader = [step: string, partition: number, ownCount: number, fields: RecordFields]

const REDRIVE_HEADER = 'millrace.redrive'

export function redriveHeaders(
  record: Envelope,
  { group, step, partition, reason, error, ownCount }: Report,
): MessageHeader[] {
  const { message, time } = record
  // Without the watermark, a replay reports the same bytes, which a redrive sends only once.
  const header: RedriveHeader = [step, partition, ownCount, withWatermark(fieldsOf(record), null)]
  const failure = {
    // The result of a window or join has no offset.
    origin: { topic: message.topic, partition: message.partition, offset: Math.max(0, message.offset) },
    timestamp: time,
    group,
    deliveryCount: 1,
    delayCount: 0,
    message: error ?? `the step ${step} has no row for the key`,
    exception: reason,
    stacktrace: '',
  }
  return [{ key: REDRIVE_HEADER, value: Buffer.from(JSON.stringify(header)) }, ...failureHeaders(failure)]
}

/** @returns null if the message is not a redriven late record */
export function readRedriven(message: Message<Buffer | null, Buffer | null>): RedrivenRecord | null {
  const [key, reportedAt] = [Message.keyBytes(message), Message.lastHeader(message, REPORTED_HEADER)]
  const header = parseHeader(Message.lastHeader(message, REDRIVE_HEADER))
  if (reportedAt === null || header === null) return null
  const [step, partition, ownCount, fields] = header
  const { value, headers } = message
  const id = [reportedAt, ...fields.slice(0, 5), value && crc32c(value)].join('/')
  return { step, partition, id, fields, contents: { key, value, headers: headers.slice(0, ownCount) } }
}

export function findRedriveStep({ stores }: Stage, name: string): Step | undefined {
  return stores.find(({ step }) => step.onRedriven !== undefined && step.name === name)?.step
}

/**
 * Gives a record back to the step that has reported it, unless the store shows that this was done before.
 * @param failure why the steps keep failing on the record; null if they have not
 */
export function takeRedriven(
  context: StepContext,
  step: Step,
  { id, fields, contents }: RedrivenRecord,
  failure: { readonly error: unknown } | null,
): unknown {
  const table = context.task.tables[step.firstTable + step.stores.length - 1]!
  const entryKey = `r${toEntryPrefix(id)}:${contents.key ?? ''}`
  if (context.draft.get(table, entryKey).value !== null) return undefined
  context.draft.set(table, entryKey, '1', Infinity)
  const [, , , , timeMs] = fields
  // With the step's present watermark, the record is late for the windows that have closed since it was reported.
  const watermark = context.taskWatermarkMs - step.lagMs - timeMs
  return andThen(restoreRecord(context, step, withWatermark(fields, watermark), contents), (record) =>
    failure === null
      ? step.onRedriven!(context, record)
      : context.reportLate(record, step.name, 'failed', failure.error),
  )
}

function withWatermark(fields: RecordFields, watermark: number | null): RecordFields {
  return fields.with(5, watermark) as RecordFields
}

function parseHeader(text: string | null): RedriveHeader | null {
  try {
    const header = JSON.parse(text ?? '') as RedriveHeader
    const [, partition, , [topic, , , , timeMs, , isChanged]] = header
    return typeof topic === 'string' && [partition, timeMs, isChanged].every(Number.isFinite) ? header : null
  } catch {
    // Another producer has written the record.
    return null
  }
}
