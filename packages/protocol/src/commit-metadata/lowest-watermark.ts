/** Finds the partition that holds a group's watermark back, for `group describe`, the dashboard and the metrics. */
import type { TopicPartition } from '@millrace/base'
import { ANY_TOPIC, topicHash } from './watermark-field.ts'
import type { CommittedWatermark, WatermarkReason } from './watermark-field.ts'

export interface PartitionWatermark extends TopicPartition {
  /** Undefined if the partition has no commit, or one without a watermark. */
  readonly watermark: CommittedWatermark | undefined
}

export interface LowestWatermark extends TopicPartition {
  /** Milliseconds since 1970, before any grace period; null while the partition has no watermark. */
  readonly time: number | null
  /** `unassigned`: no member reads the partition. `uncommitted`: its member has not committed a watermark yet. */
  readonly reason: WatermarkReason | 'unassigned' | 'uncommitted'
  /** The writer's group if the reason is `writer`. Null otherwise, and if the name was too long for the commit metadata. */
  readonly writer: string | null
}

/** The largest timestamp that `Date` supports. Commit metadata may contain a larger value. */
export const TIME_MAX_MS = 8.64e15

/** Among equal watermarks, the reason that is least likely to end by itself comes first. */
const REASON_RANKS: Record<LowestWatermark['reason'], number> = {
  unassigned: 0,
  writer: 1,
  transaction: 2,
  uncommitted: 3,
  backlog: 4,
  producers: 5,
  idle: 6,
}

/**
 * @param partitions the group's partitions. If one is listed twice, its last entry counts.
 * @returns null if the group commits no watermarks
 */
export function findLowestWatermark(
  group: string,
  partitions: readonly PartitionWatermark[],
  isAssigned: (partition: TopicPartition) => boolean,
): LowestWatermark | null {
  const current = withoutRemovedTopics(partitions)
  const inputs = new Set(current.flatMap(({ watermark }) => watermark?.inputs ?? []))
  let lowest: LowestWatermark | null = null
  for (const [topic, ofTopic] of Map.groupBy(current, (each) => each.topic)) {
    if (!inputs.has(topicHash(topic)) && ofTopic.every(({ watermark }) => watermark === undefined)) continue
    for (const [partition, watermark] of withFirstMissing(ofTopic)) {
      const { inputMs = -Infinity, writers = [] } = watermark ?? {}
      const reason = isAssigned({ topic, partition }) ? (watermark?.reason ?? 'uncommitted') : 'unassigned'
      const time = Math.abs(inputMs) <= TIME_MAX_MS ? inputMs : null
      const writer = reason === 'writer' ? (writers[0] ?? null) : null
      // A repartition or retry topic only passes on the watermark of the group's other partitions, so one of those is the cause.
      if (writer === group) continue
      const found = { topic, partition, time, reason, writer } as const
      if (lowest === null || isLower(found, lowest)) lowest = found
    }
  }
  return lowest
}

/**
 * Leaves out the topics that a deploy has removed from their run. Their commits remain, and still name the run's other topics, but
 * those no longer name them.
 */
export function withoutRemovedTopics(partitions: readonly PartitionWatermark[]): PartitionWatermark[] {
  const byHash = Map.groupBy(partitions, ({ topic }) => topicHash(topic))
  const named = new Map<string, ReadonlySet<string>>()
  for (const [hash, ofTopic] of byHash) {
    const hashes = ofTopic.flatMap(
      ({ watermark }) => watermark?.inputs.concat(watermark.siblings ?? []) ?? [],
    )
    if (hashes.length > 0 && !hashes.includes(ANY_TOPIC)) named.set(hash, new Set(hashes).add(hash))
  }
  // The runs of a group share its retry topics, whose commits name the topics of only one of them.
  const isOmittedBy = (other: string, hash: string): boolean =>
    named.get(other)?.has(hash) === false && !byHash.get(other)![0]!.topic.startsWith('retry.')
  return [...byHash].flatMap(([hash, ofTopic]) =>
    [...(named.get(hash) ?? [])].some((other) => isOmittedBy(other, hash)) ? [] : ofTopic,
  )
}

/** Adds only the first partition without a commit, because any client can commit a huge `partitionCount`. */
function withFirstMissing(
  ofTopic: readonly PartitionWatermark[],
): Map<number, CommittedWatermark | undefined> {
  const byPartition = new Map(ofTopic.map(({ partition, watermark }) => [partition, watermark]))
  let missing = 0
  while (byPartition.has(missing)) missing++
  if (ofTopic.some(({ watermark }) => missing < (watermark?.partitionCount ?? 0)))
    byPartition.set(missing, undefined)
  return byPartition
}

function isLower(one: LowestWatermark, other: LowestWatermark): boolean {
  if (one.time !== other.time) return (one.time ?? -Infinity) < (other.time ?? -Infinity)
  if (one.reason !== other.reason) return REASON_RANKS[one.reason] < REASON_RANKS[other.reason]
  return one.topic === other.topic ? one.partition < other.partition : one.topic < other.topic
}
