/**
 * The ids of the latest deleted topics, so that a broker that was down can tell a deletion from lost metadata.
 *
 * Every node derives them from `RemoveTopicRecord`. Snapshots hold them as configs of a resource type that clients can't query,
 * which earlier releases keep without reading it. So nodes of different releases can know different ids.
 * Invariant: an id is here only if a record of this cluster's log has deleted it. A missing id proves nothing.
 */
import type { Uuid } from '@millrace/base'
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import type { MetadataImage } from './metadata-image.ts'

/** Beyond this number, the oldest ids are forgotten. Each takes about 50 bytes of a snapshot. */
export const DELETED_TOPICS_MAX = 10_000
/** Kafka has no such resource type. */
export const DELETED_TOPICS_RESOURCE = 121

export function deletedTopicRecord(topicId: Uuid): MetadataRecord {
  const resource = { resourceType: DELETED_TOPICS_RESOURCE, resourceName: '' }
  return metadataRecord('ConfigRecord', { ...resource, name: topicId, value: '' })
}

/** Whether the metadata log proves the topic's deletion. An earlier release may have kept the id of a topic that exists again. */
export function isTopicDeleted({ topics, deletedTopicIds }: MetadataImage, topicId: Uuid): boolean {
  return deletedTopicIds.has(topicId) && topics.byId(topicId) === undefined
}
