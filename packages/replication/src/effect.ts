/**
 * Everything that a replica can ask its driver to do. The driver carries out effects strictly in order, and decides
 * nothing.
 *
 * An effect that must become durable carries a generation number. The core continues only when it gets the completion
 * event with that number. In this way an epoch's start is on disk before its first ack, fetched records are on disk
 * before the fetch or report that acknowledges them, and a truncation is on disk before the next fetch.
 */
import type { LeaderEpoch, NodeId, Offset } from '@millrace/base'
import type {
  AckError,
  AckWait,
  EpochEnd,
  FetchedRecords,
  FetchError,
  FollowerFetch,
  IsrMember,
} from './message.ts'

/** After a `refuse-leadership` or `fault` effect, a replica may be `offline` until the next leader epoch. */
export type ReplicaRole = 'leader' | 'follower' | 'offline' | 'stopped'

/**
 * - `divergence`: the leader's log differs.
 * - `empty-epoch`: this replica began an epoch at the log's end and wrote nothing in it. No record is removed.
 * - `damage`: the records are damaged and will be fetched again.
 * - `unclean`: committed records are removed, because an operator chose a leader without them. This must be logged and
 *   counted.
 */
export type TruncationReason = 'divergence' | 'empty-epoch' | 'damage' | 'unclean'

/**
 * - `records-deleted`: the leader's log starts after the end of this one, or can't be compared with it any more.
 * - `deletions-missed`: this log may have keys that the leader has deleted, and their tombstones are compacted away.
 * - `unclean`: committed records are removed, as in `TruncationReason`.
 */
export type RestartReason = 'records-deleted' | 'deletions-missed' | 'unclean'

/**
 * Why a replica must not lead:
 *
 * - `damaged`: its log has damaged records.
 * - `incomplete`: it is known to lack committed records.
 * - `behind`: a follower has more records, which may be committed (see `RestoreGuard`).
 * - `epoch-of-another-process`: another process began this leader epoch (see `resumesEpochs`).
 * - `log-failed`: its log takes no more appends.
 * - `disk-full`: this is only a request. The replica is intact, and leads until the metadata names another leader.
 */
export type DeclineReason =
  | 'damaged'
  | 'incomplete'
  | 'behind'
  | 'epoch-of-another-process'
  | 'log-failed'
  | 'disk-full'

/** The leader's reply to a fetch. The driver reads the records. */
export type FetchReply =
  /** Whole batches from `offset` up to `endOffset`; at least one if the range is not empty. */
  | {
      readonly kind: 'records'
      readonly offset: Offset
      readonly endOffset: Offset
      readonly highWatermark: Offset
      readonly logStartOffset: Offset
      /** See `FetchResult.hasComparedDeleted`. */
      readonly hasComparedDeleted?: boolean | undefined
      /** Whether to add `FetchResult.producers`. */
      readonly sendsProducers?: boolean | undefined
    }
  | { readonly kind: 'diverging'; readonly end: EpochEnd; readonly logStartOffset: Offset }
  | { readonly kind: 'error'; readonly error: FetchError; readonly logStartOffset: Offset }

export type ReplicationEffect =
  /** Role, leader or leader epoch changed. A leader takes appends after its `assign-epoch-start`. */
  | {
      readonly kind: 'role'
      readonly role: ReplicaRole
      readonly leaderEpoch: LeaderEpoch
      readonly leaderId: NodeId
    }
  /** This replica must not lead, although it was elected: the controller has to elect another. */
  | {
      readonly kind: 'refuse-leadership'
      readonly leaderEpoch: LeaderEpoch
      readonly reason: DeclineReason
    }
  /** An invariant was violated. The replica goes offline rather than serve wrong data. */
  | { readonly kind: 'fault'; readonly why: string }

  // Effects on the log

  /** The new leader epoch begins here, before its first record. Later flushes carry the new generation. */
  | {
      readonly kind: 'assign-epoch-start'
      readonly generation: number
      readonly leaderEpoch: LeaderEpoch
      readonly startOffset: Offset
    }
  /** Flush the log, then report `flushed` with this generation. */
  | { readonly kind: 'flush'; readonly generation: number }
  /** Append and write the fetched records, keeping their offsets and epochs. */
  | { readonly kind: 'append-fetched'; readonly records: FetchedRecords }
  /** Add the leader's producer state to the empty log, so that it recognizes retries of batches that it never had. */
  | { readonly kind: 'adopt-producers'; readonly producers: unknown }
  /**
   * Remove everything from `offset` on, including epoch entries that begin there. Make that durable, then report
   * `truncated`. For `damage`, save `owedEndOffset` first, so that a restarted replica can't lead without the removed
   * records.
   */
  | {
      readonly kind: 'truncate'
      readonly generation: number
      readonly offset: Offset
      readonly reason: TruncationReason
    }
  /** Drop the whole log and begin an empty one at `offset`. Make that durable, then report `truncated`. */
  | {
      readonly kind: 'restart-log'
      readonly generation: number
      readonly offset: Offset
      readonly reason: RestartReason
    }
  /** Move the log start to the leader's. Make that durable, then report `log-start-flushed`. */
  | { readonly kind: 'advance-log-start'; readonly offset: Offset }

  // Effects that clients can observe

  /** The log is readable up to here. This never falls within a leader epoch, unless committed records are removed. */
  | { readonly kind: 'high-watermark'; readonly offset: Offset }
  /** Every in-sync replica has these appends: acknowledge them. */
  | { readonly kind: 'release'; readonly waits: readonly AckWait[] }
  /** Fail these appends. Their outcome is unknown. */
  | { readonly kind: 'fail'; readonly waits: readonly AckWait[]; readonly error: AckError }

  // Messages to other brokers and the controller

  /** Send this fetch. It replaces this replica's earlier one. */
  | { readonly kind: 'fetch'; readonly leaderId: NodeId; readonly fetch: FollowerFetch }
  /**
   * Send a `FlushReport` that tells the leader the updated `fetchOffset` of the latest fetch. Send it at once, but never before
   * the fetch itself has been sent. If the report is lost while the fetch is pending, complete the fetch with a null result.
   */
  | { readonly kind: 'report-flush'; readonly leaderId: NodeId; readonly fetch: FollowerFetch }
  /** The pending fetch is obsolete. */
  | { readonly kind: 'cancel-fetch' }
  | {
      readonly kind: 'respond-fetch'
      readonly replicaId: NodeId
      readonly fetchId: number
      readonly reply: FetchReply
    }
  /** Propose an ISR to the controller. Only one proposal is in flight at a time. */
  | {
      readonly kind: 'alter-partition'
      readonly requestId: number
      readonly leaderEpoch: LeaderEpoch
      readonly partitionEpoch: number
      readonly newIsr: readonly IsrMember[]
      readonly leaderRecoveryState: number
    }
