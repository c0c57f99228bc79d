/** The interfaces between replicas and the code that carries followers' fetches from broker to broker. */
import type { BufferPool, FileRange, LeaderEpoch, NodeId, Offset, Uuid } from '@millrace/base'
import type { FetchResult, FetchReply, FlushReport, FollowerFetch } from '@millrace/replication'
import type { MetadataImage } from '@millrace/metadata'
import type { Log } from '@millrace/storage'
import type { ReadRange } from './shared-reads.ts'

export interface FetchingReplica {
  readonly topicId: Uuid
  readonly index: number
  /** Whether `follower.replication.throttled.replicas` lists this replica. */
  readonly isThrottledAsFollower: boolean
  /** Whether the replica is in the ISR, according to the metadata. */
  readonly isInSync: boolean
  /** Whether consumers have recently fetched from this follower. */
  readonly hasReaders?: boolean
  /**
   * Never throws. `result.records.data` is a `Buffer` of validated batches that may be used only during the call.
   * @param result null if the leader did not respond
   */
  onFetchResult(fetchId: number, result: FetchResult | null, isLeaderTiered?: boolean): void
}

/** Carries the fetches of this shard's followers to their leaders. */
export interface ReplicaFetchSender {
  /** Replaces this replica's earlier fetch. */
  fetch(replica: FetchingReplica, leaderId: NodeId, fetch: FollowerFetch): void
  /** Reports flush progress. @param fetch the latest fetch, pending or completed, with `fetchOffset` advanced by the flush */
  reportFlush(replica: FetchingReplica, leaderId: NodeId, fetch: FollowerFetch): void
  cancel(replica: FetchingReplica): void
  /** Call when the metadata changes: brokers may have joined, left or changed their address. */
  onImage(image: MetadataImage): void
  close(): void
}

export type ReplicaRead =
  | {
      readonly kind: 'ok'
      readonly records: Buffer | FileRange
      /** The value of `LogCompaction.droppedTombstonesEnd` when the records were read. */
      readonly droppedTombstonesEnd: Offset
      /** `LogCompaction.deletedKeysEnd`, if it is lower. */
      readonly tombstonesStartOffset?: Offset
      /** See `Log.arrivedMs`. */
      readonly arrivedMs: number
      release(): void
    }
  | { readonly kind: 'failed'; readonly errorCode: number }

export interface ServingReplica {
  readonly topicId: Uuid
  readonly index: number
  /** Whether `leader.replication.throttled.replicas` lists this replica. */
  readonly isThrottledAsLeader: boolean
  readonly isTiered?: boolean
  readonly log: Pick<Log, 'ranges' | 'producerTransfer'>
  /** The fetch gets at most one `waiter.respond`, perhaps during this call. A later fetch of the same follower replaces it. */
  onReplicaFetch(fetch: FollowerFetch, waiter: ReplicaFetchWaiter): void
  onFlushReport(report: FlushReport): void
  onReplicaFetchDropped(replicaId: NodeId, fetchId: number): void
  /**
   * Reads whole batches of `range`. The first batch is returned even if it exceeds `maxBytes`.
   * @param leaderEpoch the read fails unless this replica still leads in this epoch
   */
  readForReplica(leaderEpoch: LeaderEpoch, range: ReadRange, pool: BufferPool): ReplicaRead
}

export interface ReplicaFetchWaiter {
  respond(replica: ServingReplica, fetchId: number, reply: FetchReply): void
}
