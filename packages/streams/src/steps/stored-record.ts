/**
 * Stores records in buffers and repartition topics. A value that no step has replaced keeps its original bytes, and is decoded
 * when it is used. So it follows a change of its topic's schema.
 */
import type { Offset, TimestampMs } from '@millrace/base'
import { raw, SerdeError } from '@millrace/client'
import type { AnyMessage } from '@millrace/handlers'
import { Message } from '@millrace/reader'
import type { MessageHeader } from '@millrace/reader'
import { Envelope } from './envelope.ts'
import { andThen } from './maybe-async.ts'
import type { MaybeAsync } from './maybe-async.ts'
import { formatStateJson, parseStateJson } from './state-json.ts'
import type { Step, StepContext } from './step.ts'
import { toStored, toText } from './stored-form.ts'

/** `watermark` is relative to `time`, and null if unknown. `isChanged` is 1 if a step has replaced the value. */
export type RecordFields = [
  topic: string,
  partition: number,
  offset: number,
  id: string | null,
  time: number,
  watermark: number | null,
  isChanged: 0 | 1,
  series?: string,
]

export type StoredHeader = [key: string, value: string | null]

/** A record that was read from a repartition topic. */
export interface ForwardedRecord {
  readonly message: AnyMessage
  readonly stateKey: string | null
  readonly timeMs: number
  readonly watermarkMs: number
  readonly groupWatermarkMs: number
  /** Null for a record of `by`. */
  readonly fields: RecordFields | null
  /** Set for a part of a pack. */
  readonly contents?: RecordContents
}

export function fieldsOf({ message, ownId, time, watermarkMs, isUnchanged, series }: Envelope): RecordFields {
  const fields: RecordFields = [
    message.topic,
    message.partition,
    message.offset,
    ownId,
    time,
    watermarkMs - time,
    isUnchanged ? 0 : 1,
  ]
  if (series !== null) fields.push(series)
  return fields
}

/** @throws SerdeError */
export function valueBytesOf(record: Envelope, step: string): Buffer | string | null {
  if (record.isUnchanged) return Message.valueBytes(record.message)
  if (typeof record.value === 'string') return JSON.stringify(record.value)
  try {
    return formatStateJson(record.value)
  } catch (error) {
    throw new SerdeError('encode', `value that reaches the step ${step}`, error)
  }
}

/** One line of JSON, followed by the value's bytes unless they are null. */
export function serializeRecord(record: Envelope, step: string): string {
  const head = toStored(JSON.stringify([fieldsOf(record), toStoredHeaders(record.message.headers)]))
  const value = valueBytesOf(record, step)
  return value === null ? head : `${head}\n${toStored(value)}`
}

export function toStoredHeaders(headers: readonly MessageHeader[]): StoredHeader[] {
  return headers.map(({ key, value }) => [key, value && toStored(value)])
}

export function fromStoredHeaders(headers: readonly StoredHeader[]): MessageHeader[] {
  return headers.map(([key, value]) => ({ key, value: toBuffer(value) }))
}

export function isSerializedRecord(stored: string): boolean {
  return stored.startsWith('[')
}

/** The record's watermark is moved back by the step's grace period. */
export function deserializeRecord(
  context: StepContext,
  step: Step,
  key: string | null,
  stored: string,
): MaybeAsync<Envelope> {
  return restoreRecord(context, step, ...parseRecord(key, stored))
}

export function parseRecord(key: string | null, stored: string): [RecordFields, RecordContents] {
  const end = stored.indexOf('\n')
  const [fields, storedHeaders] = JSON.parse(toText(end < 0 ? stored : stored.slice(0, end))) as [
    RecordFields,
    StoredHeader[],
  ]
  const value = end < 0 ? null : stored.slice(end + 1)
  return [fields, { key, value, headers: fromStoredHeaders(storedHeaders) }]
}

export function restoreRecord(
  context: StepContext,
  { keySerde, graceMs }: Step,
  [topic, partition, offset, id, time, watermark, isChanged, series]: RecordFields,
  contents: RecordContents,
): MaybeAsync<Envelope> {
  const source = {
    topic,
    partition,
    key: keySerde,
    value: isChanged ? raw() : context.task.serdesOf(topic).value,
  }
  return andThen(context.restore(source, new StoredRecord(offset, time, contents)), (message) => {
    const record = new Envelope(message, contents.key, time, time + (watermark ?? -Infinity) - graceMs)
    record.ownId = id
    record.series = series ?? null
    record.isValid = contents.isValid === true
    if (!isChanged) return record
    const { value } = contents
    return record.withValue(parseStateJson(typeof value === 'string' ? toText(value) : value!.toString()))
  })
}

/** A message with only a key, for the results of windows and joins. */
export function keyMessage(
  context: StepContext,
  { keySerde, name }: Step,
  key: string,
): MaybeAsync<AnyMessage> {
  const source = { topic: name, partition: context.task.partition, key: keySerde, value: raw() }
  return context.restore(source, new StoredRecord(-1, -1, { key, value: null, headers: [] }))
}

/** Strings are in the stored form. */
export interface RecordContents {
  readonly key: string | null
  readonly value: Buffer | string | null
  readonly headers: MessageHeader[]
  readonly isValid?: boolean
}

class StoredRecord {
  readonly offset: Offset
  readonly timestamp: TimestampMs
  readonly #contents: RecordContents

  constructor(offset: number, timestamp: number, contents: RecordContents) {
    this.offset = offset as Offset
    this.timestamp = timestamp as TimestampMs
    this.#contents = contents
  }

  get headers(): MessageHeader[] {
    return this.#contents.headers
  }

  keyBuffer(): Buffer | null {
    return toBuffer(this.#contents.key)
  }

  keyLatin1(): string | null {
    return this.#contents.key
  }

  valueBuffer(): Buffer | null {
    return toBuffer(this.#contents.value)
  }
}

export function toBuffer(stored: Buffer | string | null): Buffer | null {
  return typeof stored === 'string' ? Buffer.from(stored, 'latin1') : stored
}
