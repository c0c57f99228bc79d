/** The effects that the member state machine returns. Its driver performs them in the order in which they are emitted. */
import type { LeaderEpoch, TopicPartition, Uuid } from '@millrace/base'
import type { CommitMetadata, RequestInputOf } from '@millrace/protocol'
import type { AssignorInput } from './assignor/custom-assignors.ts'

export type GroupApi =
  | 'ConsumerGroupDescribe'
  | 'ConsumerGroupHeartbeat'
  | 'DescribeConfigs'
  | 'DescribeGroups'
  | 'JoinGroup'
  | 'SyncGroup'
  | 'Heartbeat'
  | 'LeaveGroup'
  | 'OffsetCommit'
  | 'OffsetFetch'

/** A request to the group's coordinator. The driver sends it once, without retries. */
export interface MemberRequest<Api extends GroupApi = GroupApi> {
  readonly api: Api
  readonly body: RequestInputOf<Api>
  readonly timeoutMs: number
  /** Whether the coordinator delays its response until others have joined. Other requests must not queue behind it. */
  readonly isHeld: boolean
}

/** The identity that commits carry. */
export interface MemberIdentity {
  readonly memberId: string
  /** The generation, or the member epoch in the consumer protocol; −1 if the member has none. */
  readonly generationId: number
  readonly groupInstanceId: string | null
}

export interface StoredOffset extends TopicPartition {
  readonly topicId: Uuid
  readonly offset: number
  readonly leaderEpoch: LeaderEpoch
  readonly metadata: string
}

export interface CommitRequest extends MemberIdentity {
  readonly group: string
  readonly offsets: readonly StoredOffset[]
}

export interface PartitionsOfTopicId {
  readonly topicId: Uuid
  readonly partitions: number[]
}

/** What the heartbeat thread needs in the consumer protocol. */
export interface ConsumerHeartbeatFields {
  /** The partitions that the member reports as owned. The array is replaced only when they change. */
  readonly topicPartitions: PartitionsOfTopicId[]
  readonly intervalMs: number
}

export type RebalanceCallbackName = 'onAssigned' | 'onRevoked' | 'onLost'

export type MemberEffect =
  | { readonly kind: 'send'; readonly requestId: number; readonly request: MemberRequest }
  /** Commit the offsets, by OffsetCommit or in a transaction. The `answer` event returns one error code per offset. */
  | { readonly kind: 'commit'; readonly requestId: number; readonly commit: CommitRequest }
  /** Fetch fresh metadata for these topics. With `withPattern`, include all topics that match the subscription's pattern. */
  | {
      readonly kind: 'look-up'
      readonly requestId: number
      readonly topics: readonly string[]
      readonly withPattern: boolean
    }
  /** Run the application's custom assignor. The `answer` event returns a list of `MemberAssignment`. */
  | ({ readonly kind: 'assign'; readonly requestId: number } & AssignorInput)
  /** Find the coordinator again before the next request. With `distrust`, ask a different broker than last time. */
  | { readonly kind: 'forget-coordinator'; readonly distrust: boolean }
  /** The pending JoinGroup or SyncGroup is no longer needed: close its connection. */
  | { readonly kind: 'hang-up' }
  /** Replaces the previous timer; Infinity cancels it. */
  | { readonly kind: 'timer'; readonly atMs: number }
  /** Add the partition to the reader. Delivery begins only with a later `go` effect. */
  | {
      readonly kind: 'start'
      readonly partition: TopicPartition
      readonly topicId: Uuid
      /**
       * Where reading starts. `default`: at the subscription's `from`. `earliest`: for a partition created after subscribing.
       * `beginning`: at offset 0, for a partition that is certainly new. `agoMs`: that long ago, for a partition that may be new.
       */
      readonly at:
        | 'default'
        | 'earliest'
        | 'beginning'
        | { readonly agoMs: number }
        | { readonly offset: number; readonly leaderEpoch: LeaderEpoch }
      /** The metadata that was committed with the offset; empty if there is none. */
      readonly metadata: CommitMetadata
    }
  | { readonly kind: 'go' | 'stop'; readonly partition: TopicPartition }
  /** The reader forgets the partition, and aborts its signal. */
  | { readonly kind: 'drop'; readonly partition: TopicPartition; readonly ending: OwnershipEnd }
  | {
      readonly kind: 'call'
      readonly callId: number
      readonly callback: RebalanceCallbackName
      readonly partitions: readonly TopicPartition[]
    }
  /** Settle the application's `commit` call: resolve it if `problem` is null, otherwise reject it. */
  | { readonly kind: 'settle'; readonly commitId: number; readonly problem: MemberFailure | null }
  /** The member is ready to read its first assignment. */
  | { readonly kind: 'ready' }
  /** The identity for the heartbeat thread, which sends heartbeats while this thread is busy; null stops it. */
  | {
      readonly kind: 'heartbeat-thread'
      readonly identity: MemberIdentity | null
      readonly consumer?: ConsumerHeartbeatFields
    }
  /** The application's loops throw this problem. Unless `isFinal` is set, a new loop can continue reading. */
  | { readonly kind: 'throw'; readonly problem: MemberFailure; readonly isFinal: boolean }
  /** The member has closed; only `settle` effects can follow. `thrown` is what a callback threw during the close. */
  | { readonly kind: 'closed'; readonly thrown: MemberFailure | null }
  /** `cause` identifies the warning. Each is reported once until it is cleared. */
  | {
      readonly kind: 'warn'
      readonly cause: string
      readonly message: string
      readonly problem: MemberFailure | null
    }
  | { readonly kind: 'clear'; readonly cause: string }
  | { readonly kind: 'notice'; readonly notice: MemberNotice }
  /** A classic member has its assignment for a generation. None of the new partitions is started yet. */
  | { readonly kind: 'joined'; readonly generation: Generation }

export interface Generation {
  readonly identity: MemberIdentity
  readonly leaderId: string
  /** The assignor that the group has chosen. */
  readonly protocolName: string
  readonly partitions: readonly TopicPartition[]
  /** Partitions that the leader gave this member although it does not subscribe to their topics. It does not read them. */
  readonly unsubscribed: readonly TopicPartition[]
}

/** How a member's ownership of a partition ended. It decides whether a later commit of its messages is accepted. */
export interface OwnershipEnd {
  readonly topicId: Uuid
  /** The group's committed offset; −1 if none, or unknown. */
  readonly storedOffset: number
  /** The first offset that was delivered but not fully processed; Infinity if there is none. */
  readonly unfinishedOffset: number
}

/** Why something failed. The driver turns it into an error. */
export type MemberFailure =
  | {
      readonly kind: 'refused'
      readonly errorCode: number
      readonly what: string
      readonly advice?: string
      /** The request's group and topic, so that an authorization error can name the missing ACL. */
      readonly reads?: { readonly group?: string; readonly topic?: string | undefined }
    }
  /** An error of the driver or the application, passed on as it is. */
  | { readonly kind: 'thrown'; readonly error: unknown }
  /** `cause` is set if the commit had failed for good before the partition was lost. */
  | { readonly kind: 'partition-lost'; readonly partition: TopicPartition; readonly cause?: MemberFailure }
  | {
      readonly kind: 'timeout'
      readonly what: string
      readonly afterMs: number
      readonly last: MemberFailure | null
    }
  /** A closing member has given up its last commit, because no broker responds. */
  | { readonly kind: 'unreachable'; readonly last: MemberFailure }
  | { readonly kind: 'bad-answer'; readonly message: string }

/** The payloads of the client's group events. */
export type MemberNotice =
  | { readonly name: 'rebalance' }
  | { readonly name: 'join'; readonly memberId: string; readonly generationId: number }
  | { readonly name: 'assign' | 'revoke' | 'lose'; readonly partitions: readonly TopicPartition[] }
  | { readonly name: 'commit'; readonly offsets: readonly (TopicPartition & { readonly offset: number })[] }
  | { readonly name: 'commit-error'; readonly problem: MemberFailure }
  | { readonly name: 'leave'; readonly reason: string }
  | {
      readonly name: 'retry'
      readonly operation: string
      readonly attempts: number
      readonly delayMs: number
      readonly problem: MemberFailure
    }
