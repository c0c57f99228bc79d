/** What clients ask of a group's coordinator, and what the driver knows about them. */
import type { Uuid } from '@millrace/base'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'

export type GroupApiName =
  | 'JoinGroup'
  | 'SyncGroup'
  | 'Heartbeat'
  | 'LeaveGroup'
  | 'OffsetCommit'
  | 'OffsetFetch'
  | 'OffsetDelete'
  | 'ListGroups'
  | 'DescribeGroups'
  | 'DeleteGroups'

/** Discriminated by `api`. Of requests for several groups it has those of this partition only. */
export type GroupRequest = {
  readonly [N in GroupApiName]: {
    readonly api: N
    readonly version: number
    /** Its bytes may be views of the frame: the core copies what it keeps. */
    readonly body: RequestOf<N>
  }
}[GroupApiName]

export type GroupResponse = { readonly [N in GroupApiName]: ResponseInputOf<N> }[GroupApiName]

/** Who sent a request. */
export interface Requester {
  /** Null: the client said none. */
  readonly clientId: string | null
  /** As Kafka writes it: `/10.0.0.1`. */
  readonly clientHost: string
  /** No two connections of a broker's life have the same, whichever shard they belong to. */
  readonly connectionId: number
  /** True if the client's library is known to send heartbeats whatever its application does, and to reconnect by itself. */
  readonly heartbeatsInBackground?: boolean
}

/** The topics that exist. Those of a metadata image fit. */
export interface TopicsView {
  byName(name: string): TopicView | undefined
  byId(id: Uuid): TopicView | undefined
}

export interface TopicView {
  readonly name: string
  readonly id: Uuid
  readonly partitions: { readonly length: number }
}
