/**
 * Implements `keyBy`, and the `by` option of an aggregate: moves records to the partition of their new key through a repartition
 * topic. A forwarded record gains one header with its origin, its event time and its source partition's watermark. So a source
 * that is ahead does not make the records of other sources late. A pipeline may instead pack small records (`repartition-pack.ts`).
 *
 * `by` keeps the record's own key, for the aggregate's callbacks, and puts the new one into the header.
 */
import { MillraceError, partitionName } from '@millrace/client'
import type { AnyMessage } from '@millrace/handlers'
import { hashPartition } from '@millrace/producer-client'
import { Message } from '@millrace/reader'
import type { Envelope } from './envelope.ts'
import type { KeyEncoder } from './key-encoder.ts'
import { andThen } from './maybe-async.ts'
import { requireFunction, requireSync } from './option-checks.ts'
import { packRecord } from './packed-record.ts'
import { FORWARDED_HEADER } from './repartition-pack.ts'
import { Step } from './step.ts'
import type { StepContext } from './step.ts'
import { toStored } from './stored-form.ts'
import { fieldsOf, restoreRecord, valueBytesOf } from './stored-record.ts'
import type { ForwardedRecord, RecordFields } from './stored-record.ts'

/** Null stands for −Infinity. `group` is the stage's committed watermark, relative to the record's time. */
type ByHeader = [
  partition: number,
  watermarkMs: number | null,
  writtenMs: number | null,
  offset: number,
  timestamp: number,
  timeMs: number,
  key: string,
  group?: number | null,
]
type KeyByHeader = [fields: RecordFields, group: number | null]

/** The length of the header of the empty records with which earlier releases broadcast event time. */
const BROADCAST_LENGTH = 4

export class RepartitionStep extends Step {
  readonly topic: string
  readonly #keyOf: (item: never) => unknown
  readonly #encoder: KeyEncoder | undefined

  /** @throws ConfigError */
  constructor(name: string, topic: string, keyOf: (item: never) => unknown, encoder?: KeyEncoder) {
    super(name)
    requireFunction(name === '' ? 'by' : 'the second argument of keyBy', keyOf, '({ value }) => value.origin')
    this.topic = topic
    this.#keyOf = keyOf
    this.#encoder = encoder
  }

  onRecord(context: StepContext, record: Envelope): unknown {
    const option = this.name === '' ? 'by' : 'keyBy'
    const key = requireSync(option, this.#keyOf(this.itemOf(record)))
    if (this.#encoder === undefined && typeof key === 'string') return this.#write(context, record, key)
    return andThen(this.#encoder?.encode(context, key) ?? null, (encoded) => {
      if (encoded !== null) return this.#write(context, record, encoded)
      const { message } = record
      const remedy = this.#encoder
        ? 'a key'
        : option === 'by'
          ? 'a string'
          : 'a string, or give keyBy a serde'
      const text = `${option} has returned ${key === null ? 'null' : typeof key} for the message at offset ${message.offset} of ${partitionName(message)}: return ${remedy}`
      throw new MillraceError('MISSING_KEY', text)
    })
  }

  #write(context: StepContext, record: Envelope, newKey: string | Buffer): void {
    const { message, time, watermarkMs } = record
    const { task } = context
    const groupWatermarkMs = context.groupWatermarkOf(this.topic)
    const isBy = this.name === ''
    const partition = hashPartition(newKey, task.partitionCountOf(this.topic))
    const value = valueBytesOf(record, this.name)
    const kept = record.headersFor(isBy, record.isUnchanged)
    const packed = task.packsRecords ? packRecord(record, toStored(newKey), value, kept) : null
    if (packed !== null) return context.writePart({ topic: this.topic, partition, packed, groupWatermarkMs })
    const { offset, timestamp } = message
    const group = groupWatermarkMs - time
    const header: ByHeader | KeyByHeader = isBy
      ? [message.partition, watermarkMs, timestamp, offset, timestamp, time, newKey as string, group]
      : [fieldsOf(record), group]
    const key = isBy ? message.raw.key : newKey
    const headers = [...kept, { key: FORWARDED_HEADER, value: JSON.stringify(header) }]
    const bytes = headers.reduce(
      (sum, each) => sum + (each.value?.length ?? 0),
      (key?.length ?? 0) + (value?.length ?? 0),
    )
    context.write(this.topic, { key, value, headers, partition }, bytes)
  }
}

/** The first step after `keyBy`. It turns the repartition topic's record back into the one that was forwarded. */
export class ForwardedStep extends Step {
  onRecord(context: StepContext, record: Envelope): unknown {
    return this.forward(context, record)
  }

  onForwarded(context: StepContext, forwarded: ForwardedRecord, fields: RecordFields): unknown {
    const contents = forwarded.contents ?? new ForwardedContents(forwarded.stateKey ?? '', forwarded.message)
    return andThen(restoreRecord(context, this, fields, contents), (record) => this.onRecord(context, record))
  }
}

/** A class, because V8 creates an object literal with a getter very slowly. */
class ForwardedContents {
  readonly key: string
  readonly value: Buffer | null
  readonly #message: AnyMessage

  constructor(key: string, message: AnyMessage) {
    this.key = key
    this.value = Message.valueBytes(message)
    this.#message = message
  }

  get headers(): AnyMessage['headers'] {
    return this.#message.headers.filter(({ key }) => key !== FORWARDED_HEADER)
  }
}

/**
 * @param source the input topic of an aggregate with `by`
 * @returns null for a broadcast, which carries no record
 * @throws MillraceError `STATE_MISMATCH`
 */
export function readForwarded(message: AnyMessage, source: string): ForwardedRecord | null {
  const text = Message.lastHeader(message, FORWARDED_HEADER)
  if (text === null) {
    const problem = `the record at offset ${message.offset} of ${partitionName(message)} is not from this run: let nothing else write to that topic, and skip the record`
    throw new MillraceError('STATE_MISMATCH', problem)
  }
  const header = JSON.parse(text) as ByHeader | KeyByHeader
  if ((header as unknown[]).length === BROADCAST_LENGTH) return null
  if (header.length === 2) {
    const [fields, group] = header
    const [, , , , timeMs, watermark] = fields
    const [watermarkMs, groupWatermarkMs] = [timeMs + (watermark ?? -Infinity), timeMs + (group ?? -Infinity)]
    return { message, stateKey: Message.keyBytes(message), timeMs, watermarkMs, groupWatermarkMs, fields }
  }
  const [partition, watermarkMs, , offset, timestamp, timeMs, key, group] = header
  return {
    message: Message.forwarded(message, { topic: source, partition, offset }, timestamp, FORWARDED_HEADER),
    stateKey: toStored(key),
    timeMs,
    watermarkMs: watermarkMs ?? -Infinity,
    groupWatermarkMs: timeMs + (group ?? -Infinity),
    fields: null,
  }
}
