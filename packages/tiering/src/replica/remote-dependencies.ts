import type { BufferPool, Clock, Entropy, Logger, Offset, Semaphore, Timers, Uuid } from '@millrace/base'
import type { RequestOf } from '@millrace/protocol'
import type { Log } from '@millrace/storage'
import type { BlockCache } from '../block-cache.ts'
import type { Catalog } from '../catalog.ts'
import type { PartitionView, ReplicaView, ShardView } from '../core/partition-view.ts'
import type { RateLimiter } from '../rate-limiter.ts'

/** The shard's timers. They never fire once the shard has stopped. */
interface Deadlines {
  after(delayMs: number, onDue: () => void): unknown
}

/** What all partitions of a shard share. */
export interface RemoteDependencies extends ShardView {
  readonly clock: Clock
  readonly timers: Timers
  readonly entropy: Entropy
  readonly deadlines: Deadlines
  readonly logger: Logger
  readonly catalog: Catalog
  readonly cache: BlockCache
  /** Memory for uploads. */
  readonly pool: BufferPool
  readonly copyRateLimiter: RateLimiter
  readonly fetchRateLimiter: RateLimiter
  /** Limits how many logs are recovered from remote storage at a time. */
  readonly recoveries: Semaphore
  /**
   * Asks the controller, in a single AlterRemoteState request, to change a partition's remote log metadata. Then waits until this
   * broker's metadata shows the result.
   * @returns an error code; REQUEST_TIMED_OUT if the outcome is unknown
   */
  alterHead(change: NonNullable<RequestOf<'AlterRemoteState'>['log']>): Promise<number>
  /** @throws ObjectStoreError if this broker's bucket is not the cluster's */
  checkBucket(): Promise<void>
  /**
   * Whether this broker's bucket contains the cluster's checkpoints, which shows that it is the bucket that the cluster uses.
   * False until the first checkpoint is written.
   * @throws ObjectStoreError
   */
  readonly isBucketShared: () => Promise<boolean>
  /** Logs a failure, with rate limiting. */
  report(fields: object, error: Error, message: string): void
}

interface RemoteReplica extends ReplicaView {
  readonly isLeader: boolean
  readonly mayDropAsFollower: boolean
  /** Restarts replication on the same log. */
  reopen(): void
}

/** The parts of `Partition` that the code in this directory uses. */
export interface RemotePartition extends PartitionView {
  readonly topicId: Uuid
  readonly index: number
  readonly log: Log
  readonly replica: RemoteReplica
  readonly isLed: boolean
  /** The first offset that clients see. */
  readonly logStartOffset: Offset
  /** @returns an error code */
  deleteRecords(before: Offset, timeoutMs: number): Promise<number>
  writeStaged(): void
  wakeFetches(): void
  deleteExpiredSegments(endOffset: Offset): void
  /** Drops the local records below `offset`, which is at most the high watermark. */
  advanceLocalStart(offset: Offset): void
}

export function logFieldsOf({ topic, index }: RemotePartition): { topic: string; partition: number } {
  return { topic, partition: index }
}

/** Sleeps for `ms`. Never resolves once the shard has stopped. */
export function pause({ deadlines }: Pick<RemoteDependencies, 'deadlines'>, ms: number): Promise<void> {
  return new Promise((resolve) => void deadlines.after(ms, resolve))
}
