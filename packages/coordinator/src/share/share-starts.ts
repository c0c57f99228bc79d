/** Finds the first record of a partition that one of this coordinator's share groups has not finished. The default retention stops there. */
import { NO_OFFSET, type Offset } from '@millrace/base'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { LiveGroups } from '../live-groups.ts'

type ShareStart = NonNullable<ResponseInputOf<'ListGroups'>['shareStarts']>[number]
type AskedTopics = NonNullable<RequestOf<'ListGroups'>['shareQuery']>['topics']

/** Leaves out the partitions that no group reads. The request names its topics, because this broker may not know them yet. */
export function findShareStarts(live: LiveGroups, topics: AskedTopics): ShareStart[] {
  const asked = topics.map((topic) => ({ ...topic, lowest: new Map<number, ShareStart>() }))
  const byId = new Map(asked.map((topic) => [topic.topicId, topic]))
  const byName = new Map(asked.map((topic) => [topic.name, topic]))
  for (const { groupId, topics: subscribed } of live.store.shareGroups()) {
    for (const [readId, { name }] of subscribed) {
      const topic = byId.get(readId) ?? byName.get(name)
      if (topic === undefined) continue
      const { topicId } = topic
      const known = subscribed.get(topicId)
      const isLatest = live.cluster.shareSettings(groupId).offsetReset.kind === 'latest'
      for (const partition of topic.partitions) {
        // A partition that was added or recreated after the group subscribed starts at its beginning, even if no member has seen it yet.
        const isAdded = partition >= (known?.initialPartitionCount ?? 0)
        const stored = known?.states.get(partition)?.startOffset ?? (isAdded ? 0 : NO_OFFSET)
        if (stored === NO_OFFSET && isLatest) continue
        const offset = Math.max(0, stored) as Offset
        if (offset < (topic.lowest.get(partition)?.offset ?? Infinity))
          topic.lowest.set(partition, { topicId, partition, groupId, offset })
      }
    }
  }
  return asked.flatMap(({ lowest }) => [...lowest.values()])
}
