/** What Millrace's consumers store with a committed offset. docs/internals/record-layouts.md has the text format. */
import type { CommittedWatermark } from './watermark-field.ts'

/** Why a consumer is throttled, the most serious reason first. These strings are stored in commits. */
export const THROTTLE_REASONS = ['breaker', 'retry-after', 'rate-limit'] as const

export type ThrottleReason = (typeof THROTTLE_REASONS)[number]

export interface StoreStatistics {
  /** The names of internal stores begin with an underscore: `_windows`, `_join`, `_timers` and `_clock-timers`. */
  readonly name: string
  readonly keys: number
  /** The total size of the keys and values. */
  readonly bytes: number
}

/**
 * Statistics about a consumer's state stores. If several partitions share the same stores, only one of them includes the
 * statistics in its commit. So a sum over all partitions counts nothing twice.
 */
export interface StateStatistics {
  readonly stores: readonly StoreStatistics[]
  /**
   * The current event time, in milliseconds since 1970. Null if the consumer has no event time yet, or does not
   * use event time.
   */
  readonly eventTime: number | null
  /** The number of late records since the application's start or reset. */
  readonly late: number
  /** The progress of a state restore, from 0 to 99; null if none is running. */
  readonly restorePercent: number | null
}

export type OffsetCounts = readonly (readonly [offset: number, count: number])[]

export interface CommitMetadata {
  /** The `topicTag` of the topic that the offset belongs to. */
  readonly topic?: string | undefined
  /** How many times in a row a consumer has started processing the partition without making any progress. */
  readonly tries?: number | undefined
  /** Messages below `endOffset` are processed one at a time. `crashes` counts process crashes at the committed offset. */
  readonly alone?: { readonly endOffset: number; readonly crashes: number } | undefined
  /** The crash counts of messages other than the one at the committed offset, and of state entries. */
  readonly suspects?: OffsetCounts | undefined
  /** Like `tries`, for each store whose entries become due, such as timers and buffered records. */
  readonly entryTries?: OffsetCounts | undefined
  readonly throttle?: ThrottleReason | undefined
  /** The offset of the failed message that stopped the consumer. It is stale unless it equals the committed offset. */
  readonly stopped?: number | undefined
  /** The offset of a failed message that an operator has skipped. It replaces `stopped`. */
  readonly skipped?: number | undefined
  /** The log position that the offsets in `done` and `failed` are relative to. */
  readonly at?:
    | { readonly offset: number; readonly leaderEpoch: number; readonly topicIdPrefix: string }
    | undefined
  /** The finished offsets, as `encodeOffsetRanges` encodes them. */
  readonly done?: string | undefined
  /** How many times processing has failed for each message that is not finished yet. */
  readonly failed?: OffsetCounts | undefined
  /** Never stored. A transform changes this value to force the commit of an unchanged offset. */
  readonly step?: string | undefined
  readonly watermark?: CommittedWatermark | undefined
  /** The sequence number of the state checkpoint that was committed with the offset. */
  readonly checkpoint?: number | undefined
  /** For a repartition topic with packs: the committed offset, and how many records of the pack there are finished. */
  readonly parts?: OffsetCounts | undefined
  readonly statistics?: StateStatistics | undefined
  /** In a scheduler, the earliest due time of the partition's messages, in milliseconds since 1970. It is for metrics only. */
  readonly due?: number | undefined
  /** The topics that a member with `from: 'latest'` found when it started. `member/src/known-topics.ts` has the format. */
  readonly known?: string | undefined
  /** In a compacted topic: the log's end when the group began to read it. The group needs every tombstone from there on. */
  readonly since?: number | undefined
  /** Unknown, malformed and repeated fields, kept verbatim so that rewriting the metadata preserves a newer release's fields. */
  readonly unknown?: readonly string[] | undefined
}
