/** The interface between a member and a run, which works on the member's messages in place of a loop. */
import type { Commit, Generation, MemberIdentity, Progress } from '@millrace/member'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'

export interface WorkStart {
  /** The note in the metadata of the group's offset; empty if there is none. */
  readonly note: string
  /** The group's offset; −1 if it has none. */
  readonly storedOffset: number
  /** Whether the partition starts at its end, which the reader has yet to look up. */
  readonly startsAtEnd: boolean
  /** Aborts when the member no longer has the partition. */
  readonly lost: AbortSignal
}

export type WorkProgress = Pick<Progress, 'unfinished' | 'isInHand' | 'note'>

/** Where a member's commits go. */
export interface CommitSink {
  /** Tries once. @returns an error code for each offset, in their order */
  commit(commit: Commit): Promise<readonly number[]>
}

export interface GroupWork {
  /** Default: the group's coordinator, by OffsetCommit. */
  readonly commitSink?: CommitSink | null
  /** How long a close may take, apart from a few seconds for the last commit. */
  readonly drainMs: number
  /** Whether no message of this topic may be passed over, whatever `from` and `offsetReset` say. */
  readsFromBeginning(topic: string): boolean
  onStart(cursor: PartitionCursor, start: WorkStart): void
  /** Called after each step of the member. A cursor that is stopped while `mayDeliver` is true is being handed over. */
  onStep(mayDeliver: boolean): void
  onDrop(cursor: PartitionCursor): void
  progress(cursor: PartitionCursor): WorkProgress
  /** How long the oldest running attempt has taken so far. */
  busyMs(): number
  onRebalance?(): void
  onJoined?(generation: Generation): void
  /** The coordinator has confirmed a heartbeat. */
  onHeartbeat?(identity: MemberIdentity): void
}
