/** The public types of produced records and their results. */
import type { Offset, TimestampMs } from '@millrace/base'
import type { RawIfNamed, RawInput } from '@millrace/client'
import type { JobRetryOptions } from './job-retry.ts'

/** An object, a `Map`, fetch's `Headers`, or a consumed message's headers. Pass a list to repeat a header name. */
export type HeadersInput = Readonly<Record<string, HeaderValue>> | Iterable<HeaderEntry>

/** One header: a `[name, value]` pair, or a `{ key, value }` object as in a consumed message. */
export type HeaderEntry =
  | readonly [name: string, value: HeaderValue]
  | { readonly key: string; readonly value: HeaderValue }

/** Strings become UTF-8. */
export type HeaderValue = string | Uint8Array | null

interface RecordFields<Value> {
  readonly value: Value
  readonly headers?: HeadersInput | undefined
  /** The partition to write to. Overrides the partitioner. */
  readonly partition?: number | undefined
  /**
   * Milliseconds since 1970 or a `Date`. Topics may store the broker's time instead. Default: now.
   *
   * Records that are sent in quick succession can share one reading of the clock. `sendMany` uses one reading for up to 17
   * records of a synchronous iterable. `send` uses one reading for up to 16 records, but only after it was called more than 128
   * times in a millisecond. So after slow synchronous work, a few records can carry a time from before that work. The clock is
   * always read again after an `await`.
   */
  readonly timestamp?: number | Date | undefined
  /** Overrides the `retry` options of `consumer.work` for this job. Stored in the header `millrace.retry`, which other readers ignore. */
  readonly retry?: JobRetryOptions | undefined
}

/** One record to send. The key is optional if the topic accepts null keys. */
export type ProducerRecord<Key, Value> = RecordFields<Value> &
  (null extends Key ? { readonly key?: Key | undefined } : { readonly key: Key })

/** Records for `sendMany`: an array, a generator, an async stream. */
export type BulkRecords<Key, Value> =
  | Iterable<ProducerRecord<Key, Value>>
  | AsyncIterable<ProducerRecord<Key, Value>>

/** The record that a call takes: of raw input for a topic's name, and of `Key` and `Value` for a typed topic. */
export type RecordFor<Named, Key, Value> = NoInfer<
  ProducerRecord<RawIfNamed<Named, RawInput, Key>, RawIfNamed<Named, RawInput, Value>>
>

/** Like `RecordFor`, for `sendMany`. */
export type RecordsFor<Named, Key, Value> = NoInfer<
  BulkRecords<RawIfNamed<Named, RawInput, Key>, RawIfNamed<Named, RawInput, Value>>
>

/** Where a record was stored. */
export interface RecordResult {
  readonly topic: string
  readonly partition: number
  /** The record's offset; −1 with `acks: 0`, because the broker sends no response. */
  readonly offset: Offset
  /** The broker's time if the topic stores append times, else the record's own. */
  readonly timestamp: TimestampMs
}

/** Records of one call that were stored next to each other. */
export interface StoredRange {
  readonly partition: number
  /** Offset of the first record; −1 with `acks: 0`. */
  readonly baseOffset: Offset
  readonly recordCount: number
}

/** What `sendMany` has stored. */
export interface SendManyResult {
  readonly topic: string
  readonly recordCount: number
  /** The stored offset ranges, in the order of acknowledgement; adjacent ranges are merged. */
  readonly ranges: readonly StoredRange[]
}
