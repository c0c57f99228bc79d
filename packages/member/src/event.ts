/** The input events of the member state machine. They report ranges of messages, never single messages. */
import type { LeaderEpoch, TopicPartition, Uuid } from '@millrace/base'
import type { CommitMetadata } from '@millrace/protocol'
import type { OwnershipEnd } from './effect.ts'

export type MemberEvent =
  /** The application wants messages. A second `subscribe` changes nothing. */
  | { readonly kind: 'subscribe' }
  /** The result of a `send`, `commit` or `assign` effect. A response with an error code arrives this way too. */
  | { readonly kind: 'answer'; readonly requestId: number; readonly response: unknown }
  /** The response to a `look-up`. */
  | {
      readonly kind: 'metadata'
      readonly requestId: number
      readonly clusterId: string | null
      readonly topics: ReadonlyMap<string, TopicState>
    }
  /** A `send`, a `commit` or a `look-up` got no response, or an `assign` has thrown. */
  | {
      readonly kind: 'failure'
      readonly requestId: number
      readonly isRetriable: boolean
      readonly error: unknown
    }
  /**
   * The timer set by the latest `timer` effect has fired. Sending this event early is harmless. `report` names partitions whose
   * progress the member should take in, or is null for all.
   */
  | { readonly kind: 'timer'; readonly report?: readonly TopicPartition[] | null }
  /** The heartbeat thread has sent heartbeats of the consumer protocol. `memberEpoch` is the highest in their responses, or 0. */
  | { readonly kind: 'thread-heartbeat-sent'; readonly memberEpoch: number }
  /** A fetch found that a topic has a new id. */
  | { readonly kind: 'metadata-changed' }
  /**
   * Reports the application's progress. The driver sends it before any other event, for `Member.partitionsToReport`, and after a
   * `stop` effect. It also sends it when a loop finishes a message of a stopped partition.
   */
  | {
      readonly kind: 'progress'
      readonly partitions: readonly ReadProgress[]
      /** How long the application has been busy with one message; 0 while it waits for more. */
      readonly busyMs: number
      /** Whether no progress is expected. Automatic commits then need no timer, and wait for the next event, such as a heartbeat. */
      readonly isIdle?: boolean
    }
  /** The application asks for a commit. `upTo` is null for all partitions. */
  | { readonly kind: 'commit'; readonly commitId: number; readonly upTo: CommitPoint | null }
  /** The application commits explicit offsets. Requires manual commit mode, and is never mixed with `commit` events. */
  | { readonly kind: 'commit-given'; readonly commitId: number; readonly offsets: readonly ExplicitOffset[] }
  /** The member drops these partitions as if they were lost, and starts them again at the group's offsets. */
  | { readonly kind: 'reread'; readonly partitions: readonly TopicPartition[] }
  /** A rebalance callback has finished. `thrown` is null if it returned normally. */
  | {
      readonly kind: 'returned'
      readonly callId: number
      readonly thrown: { readonly error: unknown } | null
    }
  /** Close the member. The application gets `waitMs` to finish its current messages; a later event may shorten that. */
  | { readonly kind: 'close'; readonly waitMs: number }

export interface TopicState {
  /** Zero if brokers report no topic ids, or the topic does not exist. */
  readonly topicId: Uuid
  /** 0: the topic does not exist, or can't be seen. */
  readonly partitionCount: number
  readonly errorCode: number
}

export interface ReadProgress extends TopicPartition {
  /** Committed as `CommitMetadata.since`. */
  readonly sinceOffset?: number | undefined
  /** The offset of the next message to hand out; −1 while it is being looked up. */
  readonly position: number
  /** The offset at which reading began if the start was `latest`; −1 for any other start. */
  readonly startOffset: number
  /** The first offset of each range that was handed out and is not finished, in any order. */
  readonly unfinished: readonly number[]
  /**
   * The latest range without messages that directly follows a delivered message, such as a transaction's marker. A commit of that
   * message includes the range. Otherwise the next owner would find a gap once retention has deleted it.
   */
  readonly skipped?: { readonly offset: number; readonly endOffset: number } | undefined
  /** Whether the application is processing a message of this partition. */
  readonly isInHand: boolean
  /** Rises with every seek, reset and truncation. */
  readonly seekCount: number
  /** The leader epochs of the latest messages, oldest first. */
  readonly epochs: readonly EpochStart[]
  /** The metadata of the next commit, without `topic`. Changed metadata is committed even if the offset is the same. */
  readonly metadata?: CommitMetadata | undefined
}

/** Marks a change of leader epoch: commits of `offset` or higher are sent with `leaderEpoch`. */
export interface EpochStart {
  readonly offset: number
  readonly leaderEpoch: LeaderEpoch
}

export interface ExplicitOffset extends TopicPartition {
  readonly offset: number
  /** The commit metadata. If null, the member stores a tag that identifies the cluster and the topic. */
  readonly metadata: string | null
  /** The topic id to commit with if the member does not own the partition. */
  readonly topicId: Uuid
  /** The id of the topic from which the offset was read, if known. The offset is then never stored for another topic. */
  readonly readTopicId?: Uuid | undefined
}

export interface CommitPoint extends TopicPartition {
  readonly endOffset: number
  /** How the member's ownership of the partition ended after this message was delivered; null if it has not ended. */
  readonly ending: OwnershipEnd | null
}
