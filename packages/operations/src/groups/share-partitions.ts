/** A share group's progress in each partition of its topics. */
import { jobRetryTopic } from '@millrace/base'
import { type Admin, type GroupMemberDescription, partitionName, type TopicPartition } from '@millrace/client'
import { partitionLag, retriedTopicOf, sharePartitionLag } from '../lag.ts'
import { fetchOffsetRanges } from '../partition-ranges.ts'

/** A number is null if it is unknown. */
export interface SharePartition extends TopicPartition {
  /** The group's start offset; null until it first fetches from the partition. */
  readonly offset: number | null
  readonly logStartOffset: number | null
  /** The last stable offset. */
  readonly endOffset: number | null
  /** The unfinished records, as lag.ts defines them. */
  readonly lag: number | null
  /** The records of the lag that members have acquired. */
  readonly active: number | null
  /** The records that were rejected, or reached the delivery limit, since the last reset. */
  readonly discarded: number | null
}

/**
 * @param existingTopics the topics that the caller may see
 * @returns all partitions of the topics that the group has offsets for or subscribes to, and of their job retry topics, sorted
 */
export async function fetchSharePartitions(
  admin: Admin,
  { group, members }: { readonly group: string; readonly members: readonly GroupMemberDescription[] },
  existingTopics: ReadonlySet<string>,
  timeoutMs: number,
): Promise<SharePartition[]> {
  const listed = await admin.listGroupOffsets(group, { type: 'share', includeNegative: true, timeoutMs })
  const offsets = new Map(listed.flatMap((each) => (each.offset < 0 ? [] : [[partitionName(each), each]])))
  const read = new Set([...listed.map(({ topic }) => topic), ...members.flatMap(({ topics = [] }) => topics)])
  for (const topic of [...read]) read.add(jobRetryTopic(group, topic))
  const names = [...read].filter((name) => existingTopics.has(name)).toSorted()
  const topics = names.length === 0 ? [] : await admin.describeTopics(names, { timeoutMs })
  // Workers read a retry topic from its beginning, so its lag is known without a start offset.
  const readOffsetOf = (place: TopicPartition): number | undefined =>
    offsets.get(partitionName(place))?.offset ?? (retriedTopicOf(group, place.topic) === null ? undefined : 0)
  const queries = topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((described) => {
      const readOffset = readOffsetOf({ topic, partition: described.partition })
      return { ...described, topic, readOffset }
    }),
  )
  const ranges = await fetchOffsetRanges(admin, queries, timeoutMs)
  return queries.map(({ topic, partition, readOffset }) => {
    const name = partitionName({ topic, partition })
    const { offset = null, share } = offsets.get(name) ?? {}
    const { startOffset = null, endOffset = null, skipped = 0 } = ranges.get(name) ?? {}
    const unread =
      readOffset === undefined || endOffset === null
        ? null
        : partitionLag(readOffset, startOffset!, { offset: endOffset, skipped }).lag
    // Whichever offset the group will start from, an empty partition has nothing for it.
    const isEmpty = offset === null && endOffset !== null && startOffset === endOffset
    const lag = isEmpty ? 0 : sharePartitionLag(share?.lag ?? null, unread)
    const acquired = share?.acquiredCount ?? null
    const active = acquired === null ? null : Math.min(acquired, lag ?? acquired)
    const discarded = share?.discardedCount ?? null
    return { topic, partition, offset, logStartOffset: startOffset, endOffset, lag, active, discarded }
  })
}
