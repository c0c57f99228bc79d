/**
 * How a member gets and keeps its place in a group. The classic protocol is one way, and KIP-848 can be another: partitions,
 * callbacks and commits know only this interface.
 */
import type { Problem } from './effect.ts'
import type { TopicPartition } from './partitions-by-topic.ts'

/** What commits are sent with. */
export interface MemberIdentity {
  readonly memberId: string
  /** −1: the member is in no generation. */
  readonly generationId: number
  readonly groupInstanceId: string | null
}

export interface JoinProtocol {
  readonly identity: MemberIdentity
  /** Whether the coordinator may take a commit with `identity` now. */
  readonly canCommit: boolean
  /** The member's session lasts for at least `sessionTimeoutMs` from this time. */
  readonly renewedAtMs: number
  /** Since when the member has been waiting for an assignment; null: it has one, or wants none. */
  readonly rebalancingSinceMs: number | null
  /** Whether `leave` has come to its end. */
  readonly hasLeft: boolean
  /** Sends what is due. It is called at the end of every step. */
  advance(): void
  /** The member takes part from now on, also after it has left. */
  enter(): void
  /** The member begins no more joins. It stays in the group while it gives its partitions up. */
  windDown(): void
  /** The member has no partitions any more, and tells the group. With `isUnreachable` it does not try. */
  leave(reason: string, isUnreachable: boolean): void
  /** The member has taken its partitions for lost, and needs a new assignment. */
  onExpired(): void
  /** @returns whether the error is about the membership, which means that the commit waits or its partition is lost */
  onCommitRefused(errorCode: number, sentAs: MemberIdentity): boolean
}

/** The rest of the member, as a join protocol sees it. */
export interface JoinHost {
  /** The partitions that the member has, in any state. */
  owned(): readonly TopicPartition[]
  /** Whether it still has some that are not in its assignment. */
  isReleasing(): boolean
  /** The group has decided what the member reads. */
  onAssignment(partitions: readonly TopicPartition[]): void
  /** The member must hand over all partitions before it can join again. */
  releaseAll(): void
  /** All partitions may be other members' already. */
  onLost(): void
  /** Trying again would not help. */
  onFatal(problem: Problem): void
}
