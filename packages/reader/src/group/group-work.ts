/** Connects a group member to what processes its messages: `for await` loops, `consumer.run` or kafkajs handlers. */
import type { CommitRequest, Generation, MemberIdentity, ReadProgress } from '@millrace/member'
import type { AssignedPartition, AssignedPartitions, AssignedPartitionInit } from './assigned-partition.ts'

export type WorkProgress = Pick<ReadProgress, 'unfinished' | 'isInHand' | 'metadata' | 'skipped'>

export interface CommitSink {
  /** Commits the offsets, without retrying. @returns an error code for each offset, in the same order */
  commit(commit: CommitRequest): Promise<readonly number[]>
}

export interface GroupWork<Held extends AssignedPartition = AssignedPartition> {
  readonly held: AssignedPartitions<Held>
  /** Where offsets are committed. By default, they go to the group coordinator in an OffsetCommit request. */
  readonly commitSink?: CommitSink | null
  /** How long a close may take, apart from a few seconds for the last commit. */
  readonly drainMs?: number
  /** Whether this topic must be read from its beginning, even if `from` or `offsetReset` is `latest`. */
  readsFromBeginning?(topic: string): boolean
  /** Called for a newly assigned partition. The implementation must add it to `held`. */
  onPartitionAdded(start: AssignedPartitionInit): void
  /**
   * Called after the member has handled an event. `mayDeliver` is false while the session may have expired, which stops delivery
   * from all partitions. If it is true, the only reason for a partition to be stopped is that it is being revoked. `isSteady` means that
   * all partitions were delivering before and after the event.
   */
  onStep?(mayDeliver: boolean, isSteady: boolean): void
  /** Called after a partition is removed from `held`, and before its buffered batches are discarded. */
  onPartitionRemoved(held: Held): void
  progress(held: Held): WorkProgress
  /** Partitions for which `progress` must be called before every event, and not only before their commits. */
  watchedPartitions?(): Iterable<Held>
  /** How long the application has been busy with one message. */
  busyMs(): number
  /** Whether no progress is expected. The work calls the member's `onProgress` when that changes. */
  isIdle?(): boolean
  /** Called when a loop's caller asks for messages before it has processed the earlier ones. */
  onReadAhead?(): void
  /** Whether all of the application's loops have exited, so that a later subscription supersedes this one. */
  isLeft?(): boolean
  onRebalance?(): void
  onJoined?(generation: Generation): void
  /** The coordinator has confirmed a heartbeat. */
  onHeartbeat?(identity: MemberIdentity): void
}
