/** The view of a group that offset handling and ListGroups need, for any type of group. */
export interface Group {
  readonly groupId: string
  readonly type: 'classic' | 'consumer' | 'share'
  /** The group's state, as Kafka names it. `Empty` and `Stable` exist in both group protocols. */
  readonly state: string
  readonly protocolType: string | null
  readonly members: { readonly size: number }
  /** When the group last changed state. Its subscriptions have been the same since then. */
  readonly stateSinceMonoMs: number
  /** All topics that any member subscribes to; null if they are not known. */
  subscribedTopics(): ReadonlySet<string> | null
}

/** The only protocol type whose member metadata the coordinator can decode. */
export const CONSUMER_PROTOCOL_TYPE = 'consumer'

/** The message for a consumer group's request that names a share group. */
export const IS_SHARE_GROUP = 'The group is a share group. Use another group id, or delete the group.'
