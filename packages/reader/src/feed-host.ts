/**
 * The interface between a consumer and `@millrace/feed`. Each published package has its own copy of this file, and their
 * versions may differ, so changes must be additive.
 */
import type { ClientEnv } from '@millrace/base'
import type { Warnings } from '@millrace/client'
import type { Reader } from './reader.ts'
import type { ConsumedTopic } from './topic-types.ts'

/** The key of the `Consumer` method that returns its `FeedHost`. */
export const FEED_HOST: unique symbol = Symbol.for('millrace.feedHost')

/** The offsets that a `read_committed` reader can read, by partition. */
export interface TopicOffsets {
  /** All zeros if the brokers give no topic ids. */
  readonly topicId: string
  readonly startOffsets: readonly number[]
  readonly endOffsets: readonly number[]
}

/** Its readers get only committed records, and throw instead of resetting an offset, whatever the consumer's options are. */
export interface FeedHost {
  readonly env: Pick<ClientEnv, 'clock' | 'timers' | 'rng'>
  readonly warnings: Pick<Warnings, 'warn' | 'clear'>
  /** Aborts when the consumer is closed. */
  readonly closing: AbortSignal
  /** Asks the brokers, without using cached metadata. */
  lookUp(topic: string, timeoutMs: number, signal: AbortSignal): Promise<TopicOffsets>
  /** The topic's id in the cached metadata; undefined while the topic is unknown. */
  topicIdOf(topic: string): string | undefined
  /** Reads all partitions from these offsets without end, and waits out outages. */
  follow<Key, Value>(topic: ConsumedTopic<Key, Value>, offsets: readonly number[]): Reader<Key, Value>
  /** Reads from `offsets` up to `endOffsets`, and waits out outages. It leaves out the partitions whose range is empty. */
  readRanges<Key, Value>(
    topic: ConsumedTopic<Key, Value>,
    offsets: readonly number[],
    endOffsets: readonly number[],
  ): Reader<Key, Value>
}
