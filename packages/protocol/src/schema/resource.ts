/** The resources that a request touches and what it does to each, in the terms of Kafka's ACLs. */
import { type Uuid, ZERO_UUID } from '@millrace/base'

export type Operation =
  | 'Read'
  | 'Write'
  | 'Create'
  | 'Delete'
  | 'Alter'
  | 'Describe'
  | 'ClusterAction'
  | 'DescribeConfigs'
  | 'AlterConfigs'
  | 'IdempotentWrite'

export interface ResourceUse {
  readonly operation: Operation
  readonly type: 'cluster' | 'topic' | 'group' | 'transactional-id'
  /** Null for a listing of all resources of the type. The permission then applies to each entry of the answer. */
  readonly name: string | null
  /** Set if the request gives a topic's id. The native wire can carry both a name and an id: check both. */
  readonly topicId?: Uuid
}

/** A topic as requests name it. Older APIs call the name `topic`. */
type NamedTopic = ({ readonly name: string | null } | { readonly topic: string }) & {
  readonly topicId?: Uuid
}

export function onCluster(operation: Operation): ResourceUse[] {
  return [{ operation, type: 'cluster', name: 'kafka-cluster' }]
}

/** @param topics null stands for all topics */
export function onTopics(operation: Operation, topics: readonly NamedTopic[] | null): ResourceUse[] {
  if (topics === null) return [{ operation, type: 'topic', name: null }]
  return topics.map((entry) => {
    const { topicId = ZERO_UUID } = entry
    const name = ('topic' in entry ? entry.topic : entry.name) ?? ''
    return { operation, type: 'topic', name, ...(topicId !== ZERO_UUID && { topicId }) }
  })
}

/** @param groupIds null stands for all groups */
export function onGroups(operation: Operation, groupIds: readonly string[] | null): ResourceUse[] {
  return (groupIds ?? [null]).map((name) => ({ operation, type: 'group', name }))
}

/** @param transactionalIds null stands for all transactional ids */
export function onTransactions(
  operation: Operation,
  transactionalIds: readonly string[] | null,
): ResourceUse[] {
  return (transactionalIds ?? [null]).map((name) => ({ operation, type: 'transactional-id', name }))
}

const TOPIC_CONFIG = 2
const GROUP_CONFIG = 32

/** The configuration of anything but a topic or a group belongs to the cluster. */
export function onConfigs(
  operation: Operation,
  resources: readonly { readonly resourceType: number; readonly resourceName: string }[],
): ResourceUse[] {
  return resources.flatMap(({ resourceType, resourceName: name }) => {
    if (resourceType === TOPIC_CONFIG) return onTopics(operation, [{ name }])
    return resourceType === GROUP_CONFIG ? onGroups(operation, [name]) : onCluster(operation)
  })
}
