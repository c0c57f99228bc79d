/** A message as a row of the outbox table, and back. Other programs may write rows, so the format must stay. */
import { ConfigError } from '@millrace/client'
import type { HeaderValue, ProducerRecord } from '@millrace/producer-client'
import type { ScheduledRecord } from '@millrace/producer-client/scheduling'
import { targetOfScheduleTopic } from '@millrace/base'

/** The columns that an `INSERT` into the outbox table must set. The others have defaults. */
export interface OutboxRow {
  /** The topic's name. */
  readonly topic: string
  /** Null lets the key choose the partition. */
  readonly partition: number | null
  /** The serialized key. */
  readonly key: Buffer<ArrayBuffer> | null
  /** The serialized value; null for a tombstone. */
  readonly value: Buffer<ArrayBuffer> | null
  /** A JSON list of `[name, value]` pairs, in which a value is a string, null or `{ "base64": "…" }`. */
  readonly headers: string | null
  /** The record's timestamp in milliseconds since 1970. Null means the time of its publication. */
  readonly timestamp: number | null
}

/** A row as the relay reads it. */
export interface StoredRow extends Omit<OutboxRow, 'key' | 'value'> {
  readonly seq: number
  readonly id: string
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
}

type StoredHeader = readonly [name: string, value: string | null | { readonly base64: string }]

const ID_HEADER = 'millrace.outbox.id'

/**
 * The id of the outbox row that a consumed message comes from. Use it in the key of `once`: it stays the same if a restored database
 * sends the row again.
 *
 * @throws ConfigError if the message has no header `millrace.outbox.id`
 */
export function outboxIdOf(message: {
  readonly headers: Iterable<{ readonly key: string; readonly value: Uint8Array | null }>
}): string {
  const id = [...message.headers].findLast(({ key }) => key === ID_HEADER)?.value
  if (id) return Buffer.from(id).toString()
  throw new ConfigError(
    `the message has no header ${ID_HEADER}, because it does not come from outbox.send: take its idempotency key from its value, or use attempt.id`,
  )
}

export function toRow(
  topic: string,
  { key, value, headers, partition, timestamp }: ScheduledRecord,
): OutboxRow {
  // A handler that passes its message's headers on must not pass that message's id on.
  const pairs = headers
    .filter((header) => header.key !== ID_HEADER)
    .map(({ key: name, value: data }): StoredHeader => {
      return [
        name,
        typeof data === 'string' ? data : data && { base64: Buffer.from(data).toString('base64') },
      ]
    })
  return {
    topic,
    partition: partition ?? null,
    key: toBytes(key),
    value: toBytes(value),
    headers: pairs.length === 0 ? null : JSON.stringify(pairs),
    timestamp: timestamp ?? null,
  }
}

/** @throws Error if another program has written invalid headers */
export function toRecord(row: StoredRow): ProducerRecord<Uint8Array | null, Uint8Array | null> {
  const headers = row.headers === null ? [] : (JSON.parse(row.headers) as StoredHeader[]).map(toHeader)
  // All occurrences of a recurring schedule would have this id, and look like duplicates.
  if (targetOfScheduleTopic(row.topic) === null) headers.push({ key: ID_HEADER, value: row.id })
  const { key, value, partition, timestamp } = row
  return { key, value, headers, partition: partition ?? undefined, timestamp: timestamp ?? undefined }
}

function toHeader(pair: StoredHeader): { readonly key: string; readonly value: HeaderValue } {
  if (!Array.isArray(pair))
    throw new ConfigError('the column headers must hold a list of [name, value] pairs')
  const [key, value] = pair as StoredHeader
  return {
    key,
    value: typeof value === 'object' && value !== null ? Buffer.from(value.base64, 'base64') : value,
  }
}

function toBytes(data: string | Uint8Array | null): Buffer<ArrayBuffer> | null {
  return data === null ? null : Buffer.from(data)
}
