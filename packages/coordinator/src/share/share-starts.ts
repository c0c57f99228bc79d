/** Finds the first record of a partition that one of this coordinator's share groups has not finished. The default retention stops there. */
import { NO_OFFSET, type Offset, type Uuid } from '@millrace/base'
import type { ResponseInputOf } from '@millrace/protocol'
import type { LiveGroups } from '../live-groups.ts'

type ShareStart = NonNullable<ResponseInputOf<'ListGroups'>['shareStarts']>[number]

/** Leaves out the partitions that no group reads. */
export function findShareStarts(
  live: LiveGroups,
  topics: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[],
): ShareStart[] {
  const asked = new Map(
    topics.map(({ topicId, partitions }) => [topicId, { partitions, lowest: new Map<number, ShareStart>() }]),
  )
  for (const { groupId, topics: subscribed } of live.store.shareGroups()) {
    for (const [topicId, { states, initialPartitionCount }] of subscribed) {
      const topic = asked.get(topicId)
      if (topic === undefined) continue
      const isLatest = live.cluster.shareSettings(groupId).offsetReset.kind === 'latest'
      for (const partition of topic.partitions) {
        // A partition that was added after the group subscribed starts at its beginning, even if no member has seen it yet.
        const isAdded = partition >= (initialPartitionCount ?? 0)
        const stored = states.get(partition)?.startOffset ?? (isAdded ? 0 : NO_OFFSET)
        if (stored === NO_OFFSET && isLatest) continue
        const offset = Math.max(0, stored) as Offset
        if (offset < (topic.lowest.get(partition)?.offset ?? Infinity))
          topic.lowest.set(partition, { topicId, partition, groupId, offset })
      }
    }
  }
  return [...asked.values()].flatMap(({ lowest }) => [...lowest.values()])
}
