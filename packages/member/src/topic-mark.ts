/**
 * Most brokers take commits by a topic's name. One that is on its way while the topic is deleted and created again would make the
 * group skip the new topic's first records. So each commit's metadata names the topic's id, and an offset of another id is not used.
 *
 * The mark also names the cluster: offsets that were mirrored to another cluster, where ids differ, stay valid.
 */
import { ZERO_UUID } from '@millrace/base'
import type { Uuid } from '@millrace/base'

const CLUSTER_CHARACTERS = 8

function prefixOf(clusterId: string | null): string {
  return `topic:${(clusterId ?? '').slice(0, CLUSTER_CHARACTERS)}:`
}

export function topicMark(clusterId: string | null, topicId: Uuid): string {
  return topicId === ZERO_UUID ? '' : prefixOf(clusterId) + topicId
}

/** False for metadata that other clients and tools have written. */
export function marksOtherTopic(metadata: string | null, clusterId: string | null, topicId: Uuid): boolean {
  if (metadata === null || topicId === ZERO_UUID || !metadata.startsWith(prefixOf(clusterId))) return false
  return !metadata.startsWith(topicMark(clusterId, topicId))
}

/** Finds the topic that an answer speaks of: by name, or from version 10 on by id alone. */
export function answeredName(
  asked: readonly { readonly name: string; readonly topicId: Uuid }[],
  { name, topicId }: { readonly name: string; readonly topicId?: Uuid | undefined },
): string {
  return name === '' ? (asked.find((topic) => topic.topicId === topicId)?.name ?? '') : name
}
