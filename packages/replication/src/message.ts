/** What leader, follower and controller say to each other about one partition. Errors have Kafka's names. */
import type { LeaderEpoch, NodeId, Offset } from '@millrace/base'

export interface EpochStart {
  readonly epoch: LeaderEpoch
  readonly startOffset: Offset
}

/** The log's greatest epoch at or below a requested one, and the first offset after that epoch. */
export interface EpochEnd {
  /** −1 if the log has no such epoch. */
  readonly epoch: LeaderEpoch
  readonly endOffset: Offset
}

/** One partition's part of a follower's Fetch request. */
export interface FollowerFetch {
  readonly replicaId: NodeId
  /** The follower's broker epoch (KIP-903). */
  readonly brokerEpoch: number
  /**
   * Rises with each fetch that the follower's process sends. It lets the leader ignore an old fetch that arrives after a newer
   * one was received on another connection.
   */
  readonly fetchId: number
  readonly leaderEpoch: LeaderEpoch
  /**
   * The follower acknowledges all records below this offset. Under flush policy `commit`, it has flushed them. Under the other
   * policies, it has written them but may not have flushed them.
   */
  readonly fetchOffset: Offset
  /** The follower's log end, if it has unflushed records. The response continues from here. */
  readonly writtenEndOffset?: Offset | undefined
  /** Epoch of the follower's last record; −1 if there is none. */
  readonly lastFetchedEpoch: LeaderEpoch
  /** `logStartOffset` and `highWatermark` are −1 if the follower must get a fetch response before it may join the ISR. */
  readonly logStartOffset: Offset
  /** The follower's high watermark (KIP-1166). */
  readonly highWatermark: Offset
  /** The follower can store no records. It still follows the leader's log start, because deleting records frees space. */
  readonly isDiskFull?: boolean | undefined
  /** Set by the driver if consumers read from the follower. The leader then sends a new high watermark even without records. */
  readonly hasReaders?: boolean
}

/**
 * Tells the leader that a flush has raised the `fetchOffset` of the follower's latest fetch, whether that fetch is pending or
 * completed. A report gets no response.
 */
export type FlushReport = Pick<
  FollowerFetch,
  'replicaId' | 'brokerEpoch' | 'fetchId' | 'leaderEpoch' | 'fetchOffset'
>

export interface FetchedRecords {
  /** The validated batches. They are opaque to the state machine, and only its driver reads them. */
  readonly data: unknown
  readonly sizeBytes: number
  readonly baseOffset: Offset
  readonly endOffset: Offset
  /** The start of each run of batches with one epoch. The first is at `baseOffset`. */
  readonly epochs: readonly EpochStart[]
  /** When the leader got the records, unless that was just now. Only the driver reads it. */
  readonly arrivedMs?: number
}

export type FetchError =
  | 'NOT_LEADER_OR_FOLLOWER'
  | 'FENCED_LEADER_EPOCH'
  | 'UNKNOWN_LEADER_EPOCH'
  | 'OFFSET_OUT_OF_RANGE'
  | 'KAFKA_STORAGE_ERROR'

/** A reply as it arrives at the follower. The leader's side is `respond-fetch`. */
export type FetchResult =
  | {
      readonly kind: 'records'
      /** Null if only the high watermark or the log start is new. */
      readonly records: FetchedRecords | null
      /** NO_OFFSET if the leader was restarted within its epoch, and doesn't know the high watermark yet. */
      readonly highWatermark: Offset
      readonly logStartOffset: Offset
      /** Every tombstone that compaction has removed from the leader's log was below this offset. Default 0. */
      readonly droppedTombstonesEnd?: Offset
      /** The same without transaction markers, if that is lower. */
      readonly deletedKeysEnd?: Offset
      /** Whether the partition is tiered, according to the leader. The follower's own metadata may be stale. */
      readonly isTiered?: boolean
      /** The follower's log ends at the leader's log start, and its last record matches the leader's last deleted one. */
      readonly hasComparedDeleted?: boolean | undefined
      /** The leader's producer state below the fetch offset, if the fetch had no `logStartOffset`. Only drivers read it. */
      readonly producers?: unknown
    }
  /** The logs diverge at or before the end of this epoch in the leader's log. */
  | { readonly kind: 'diverging'; readonly end: EpochEnd; readonly logStartOffset: Offset }
  /**
   * The leader has compacted away tombstones that this follower never fetched, so the follower may still have the deleted keys.
   * The follower must empty its log, and fetch again from the leader's log start offset.
   */
  | { readonly kind: 'deletions-missed'; readonly logStartOffset: Offset }
  /** With OFFSET_OUT_OF_RANGE, `logStartOffset` is the leader's log start. With other errors it is −1. */
  | { readonly kind: 'error'; readonly error: FetchError; readonly logStartOffset: Offset }

/** A member of a proposed ISR. `brokerEpoch` (KIP-903) is −1 if it has not fetched in this leader epoch. */
export interface IsrMember {
  readonly id: NodeId
  readonly brokerEpoch: number
}

/** INELIGIBLE_REPLICA: a member is fenced, stopping or restarted. INVALID_UPDATE_VERSION: the partition epoch is stale. */
export type AlterPartitionError =
  | 'INELIGIBLE_REPLICA'
  | 'INVALID_UPDATE_VERSION'
  | 'FENCED_LEADER_EPOCH'
  | 'NEW_LEADER_ELECTED'
  | 'UNKNOWN_TOPIC_OR_PARTITION'
  /** Any transient error: no controller, a timeout, a stale broker epoch. */
  | 'RETRIABLE'

export type AlterPartitionResult =
  | {
      readonly error: 'NONE'
      readonly leaderEpoch: LeaderEpoch
      readonly partitionEpoch: number
      readonly isr: readonly NodeId[]
      readonly leaderRecoveryState: number
    }
  | { readonly error: AlterPartitionError }

/**
 * An append that waits for all in-sync replicas. The driver creates this object, and gets it back exactly once in
 * `release` or `fail`, even if the producer has disconnected or timed out.
 */
export interface AckWait {
  /** The wait is released when the high watermark reaches this offset. */
  readonly endOffset: Offset
}

/** Errors after the append. With each of them, even NOT_LEADER_OR_FOLLOWER, the records may or may not be committed. */
export type AckError = 'NOT_LEADER_OR_FOLLOWER' | 'NOT_ENOUGH_REPLICAS_AFTER_APPEND' | 'KAFKA_STORAGE_ERROR'

/** Errors before the append: nothing was written. */
export type AppendRejection = 'NOT_LEADER_OR_FOLLOWER' | 'NOT_ENOUGH_REPLICAS'
