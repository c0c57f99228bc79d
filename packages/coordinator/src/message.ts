/** The requests that a group coordinator serves, and what the driver knows about their senders. */
import type { LeaderEpoch, Offset, ProducerEpoch, ProducerId, Uuid } from '@millrace/base'
import type { ApiNameOn, ErrorCode, RequestOf, ResponseInputOf } from '@millrace/protocol'

export type GroupApiName = ApiNameOn<'broker', 'group-coordinator'>

/** Discriminated by `api`. A request for several groups contains only this partition's groups. */
export type GroupRequest = {
  readonly [N in GroupApiName]: {
    readonly api: N
    readonly version: number
    /** Byte fields may be views of the network frame, so the coordinator must copy any that it keeps. */
    readonly body: RequestOf<N>
  }
}[GroupApiName]

export type GroupResponse =
  | { readonly [N in GroupApiName]: ResponseInputOf<N> }[GroupApiName]
  | MarkerResponse

export interface TransactionalProducer {
  readonly producerId: ProducerId
  readonly producerEpoch: ProducerEpoch
}

/** Ends a producer's transaction in one partition. */
export interface TransactionMarker extends TransactionalProducer {
  readonly type: 'abort' | 'commit'
  readonly coordinatorEpoch: number
  /** From transaction version 2 on, the marker's producer epoch is higher than that of the records (KIP-890). */
  readonly transactionVersion: number
}

/** The part of a WriteTxnMarkers request that is for this partition of `__consumer_offsets`. */
export interface MarkerRequest {
  readonly api: 'WriteTxnMarkers'
  readonly version: number
  readonly body: TransactionMarker
}

export interface MarkerResponse {
  readonly errorCode: ErrorCode
}

export interface Requester {
  /** Absent if a broker makes the request for itself. */
  readonly principal?: string
  /** Null if the client sent none. */
  readonly clientId: string | null
  /** The client's address in Kafka's format, such as `/10.0.0.1`. */
  readonly clientHost: string
  /** Unique across all shards for the life of the broker. */
  readonly connectionId: number
  /** Whether the client library is known to heartbeat while the application is busy, and to reconnect by itself. */
  readonly heartbeatsInBackground?: boolean
  /** True if the client's library waits only one heartbeat interval for the response to a consumer-protocol or share heartbeat. */
  readonly intervalIsTimeout?: boolean
  /** Whether the client library is known to drop its partitions when JoinGroup returns UNKNOWN_MEMBER_ID. */
  readonly dropsPartitionsIfUnknown?: boolean
  /** Whether the client reads `revoking` of ConsumerGroupDescribe. It then adds those partitions to the assignment itself. */
  readonly readsRevoking?: boolean
  /** The client's topic ACLs, which limit what its subscription regex can match. Absent if all topics are allowed. */
  readonly topicAccess?: TopicAccess
}

export interface TopicAccess {
  /** A cache key that changes whenever the principal, its host or the ACLs change. */
  readonly key: string
  /** Whether the current ACLs allow the client to describe the topic. */
  mayDescribe(topic: string): boolean
}

/** The cluster metadata that concerns groups. It is queried at every heartbeat. */
export interface GroupCluster {
  /** The group's own overrides of the broker's defaults. */
  groupConfig(groupId: string): {
    readonly sessionTimeoutMs?: number
    readonly heartbeatIntervalMs?: number
    readonly assignmentIntervalMs?: number
  }
  /** The group's offsets in restored topics, until the restore has had them stored. Default: none. */
  restoredOffsets?(groupId: string, type?: 'share'): readonly RestoredTopicOffsets[]
  /** The share group's own configs, or else the broker's defaults. */
  shareSettings(groupId: string): {
    readonly sessionTimeoutMs: number
    readonly heartbeatIntervalMs: number
    readonly assignmentIntervalMs: number
    readonly offsetReset: { readonly kind: 'earliest' | 'latest' | 'by-duration' }
  }
  /** A state epoch that no coordinator has used. A counter in the log would not do, because the log may be truncated or restored. */
  newStateEpoch(): number
  /** Whether the metadata proves the topic's deletion. Default: false. */
  isTopicDeleted?(topicId: Uuid): boolean
}

export interface RestoredTopicOffsets {
  readonly topicId: Uuid
  /** Whether the members may hold positions in an earlier topic of the same name. */
  readonly removesMembers: boolean
  readonly offsets: readonly {
    readonly partition: number
    readonly offset: Offset
    readonly metadata: string
  }[]
}

/** The existing topics. A metadata image's topics satisfy this interface. */
export interface TopicsView {
  byName(name: string): TopicView | undefined
  byId(id: Uuid): TopicView | undefined
  values(): Iterable<TopicView>
  /**
   * Returns every topic that is in this view but not in `other`. The result may also include some topics that are in both. Fast
   * if the two views are similar.
   */
  valuesNotIn(other: this): Iterable<TopicView>
}

export interface TopicView {
  readonly name: string
  readonly id: Uuid
  readonly partitions: ArrayLike<PartitionView>
}

interface PartitionView {
  /** −1 if the partition has no leader. */
  readonly leader?: number
  readonly leaderEpoch?: LeaderEpoch
  /** `staleEndOffset` is the end of a partition that a partial backup had in an earlier state than the groups; otherwise −1. */
  readonly head?: { readonly staleEndOffset: Offset } | undefined
}
