/** Everything that can happen to a replica. This file and `effect.ts` are the core's whole interface. */
import type { LeaderEpoch, NodeId, Offset } from '@millrace/base'
import type { AckWait, AlterPartitionResult, FetchResult, FlushReport, FollowerFetch } from './message.ts'
import type { PartitionState } from './partition-state.ts'
import type { ReplicationConfig } from './replica-options.ts'

export type ReplicationEvent =
  /** The partition's state in the metadata log. Stale states are ignored. Staged appends must be written first. */
  | {
      readonly kind: 'metadata'
      readonly partition: PartitionState
      /** Set if the config changed in the same update, so the new ISR is never checked against an old `min.insync.replicas`. */
      readonly config?: ReplicationConfig
    }
  | { readonly kind: 'config'; readonly config: ReplicationConfig }
  /** Sent periodically while `wantsTick`, to measure lag and retry failures. */
  | { readonly kind: 'tick' }
  /** The replica is no longer on this broker, or the broker stops: nothing happens afterwards. */
  | { readonly kind: 'stop' }

  // Events from the log

  /** The leader of `leaderEpoch` wrote batches up to `endOffset`. `waits` are the appends with acks=all. */
  | {
      readonly kind: 'appended'
      readonly leaderEpoch: LeaderEpoch
      readonly endOffset: Offset
      /** By ascending end offset, none above `endOffset`. */
      readonly waits: readonly AckWait[]
    }
  /** The log is on disk up to `endOffset`, epoch entries included. Ignored if the generation is not the current one. */
  | { readonly kind: 'flushed'; readonly generation: number; readonly endOffset: Offset }
  /** A `truncate` or `restart-log` is on disk. The log may end before the wanted offset, at a batch boundary. */
  | {
      readonly kind: 'truncated'
      readonly generation: number
      readonly logStartOffset: Offset
      readonly logEndOffset: Offset
    }
  /** Retention or DeleteRecords moved the log start, at most to the high watermark. `log-start-flushed` follows. */
  | {
      readonly kind: 'log-start-advanced'
      readonly logStartOffset: Offset
      /** DeleteRecords requests. Each is released when every in-sync replica's log start has reached its `endOffset`. */
      readonly waits?: readonly AckWait[]
    }
  /** The log start offset set by `log-start-advanced` or `advance-log-start`, or a higher one, is now durable. */
  | { readonly kind: 'log-start-flushed'; readonly logStartOffset: Offset }
  /** A read found corruption at `offset`. The replica must not serve records from there on, and must not lead. */
  | { readonly kind: 'damaged'; readonly offset: Offset }
  /** A write or a sync failed: the log takes no more appends. */
  | { readonly kind: 'log-failed' }

  // Requests that a leader receives from its followers

  /** A follower's fetch, which replaces its previous one. It gets at most one `respond-fetch`, now or later. */
  | { readonly kind: 'fetch'; readonly fetch: FollowerFetch }
  | { readonly kind: 'flush-report'; readonly report: FlushReport }
  /** The follower is gone, so its waiting fetch needs no response. */
  | { readonly kind: 'fetch-dropped'; readonly replicaId: NodeId; readonly fetchId: number }
  /**
   * Complete the waiting fetches of followers that have an old high watermark. The driver chooses when to send this
   * event. Sending it at once costs a quiet partition one more round trip per append. If it is never sent, followers
   * learn the high watermark only with the next records. A fetch with `hasReaders` does not wait for this event.
   */
  | { readonly kind: 'tell-high-watermark' }

  // Responses to this replica's own requests

  /** The response to a `fetch` effect; null if the leader did not respond. Late or repeated responses are ignored. */
  | {
      readonly kind: 'fetch-answer'
      readonly fetchId: number
      readonly answer: FetchResult | null
      /** The driver knows that all of this log is committed, although the high watermark may not show it. */
      readonly isLogCommitted?: boolean
    }
  /** The response to an `alter-partition`. Null if none came: the proposal may have been applied, or may still be. */
  | {
      readonly kind: 'alter-partition-answer'
      readonly requestId: number
      readonly answer: AlterPartitionResult | null
    }
