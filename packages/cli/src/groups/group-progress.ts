/** A group's offset and lag in each partition, and the member that reads it. */
import type { Admin, GroupDescription, GroupMemberDescription, TopicPartition } from '@millrace/client'
import { partitionName } from '@millrace/client'
import { partitionRanges, type PlacedPartition } from '../partitions/partition-ranges.ts'

interface PartitionProgress extends TopicPartition {
  /** Null: the group has committed nothing here. */
  readonly offset: number | null
  /** Null if the partition no longer exists, has no leader, or its leader doesn't know the end offset yet. */
  readonly endOffset: number | null
  /** Records that the group has not read and that are not deleted; null where that is not known. */
  readonly lag: number | null
  /** Offsets after the group's offset that hold markers or aborted records. They are no part of the lag. */
  readonly skipped: number
  /** Offsets after `endOffset` that wait for an open transaction. They are no part of the lag. */
  readonly held: number
  /** An open transaction has an offset of the group here. A member that starts to read waits for it. */
  readonly isPending: boolean
  /** Null: no member reads it at the moment. */
  readonly member: Pick<GroupMemberDescription, 'memberId' | 'groupInstanceId' | 'clientId' | 'host'> | null
}

export interface GroupProgress extends Pick<GroupDescription, 'group' | 'state' | 'assignor' | 'waitingFor'> {
  readonly members: number
  readonly partitions: readonly PartitionProgress[]
}

/** @throws BrokerError GROUP_ID_NOT_FOUND */
export async function groupProgress(admin: Admin, group: string, timeoutMs: number): Promise<GroupProgress> {
  const [described] = await admin.describeGroups([group])
  const { state, assignor, waitingFor, members } = described!
  const committed = await admin.listGroupOffsets(group)
  const owners = new Map(
    members.flatMap((member) => member.partitions.map((place) => [partitionName(place), { place, member }])),
  )
  const places = new Map<string, TopicPartition>(committed.map((place) => [partitionName(place), place]))
  for (const [name, { place }] of owners) places.set(name, place)
  const offsets = new Map(committed.map((place) => [partitionName(place), place.offset]))
  const existing = await placed(admin, places)
  const found = existing.length === 0 ? [] : await admin.findPendingOffsets(group, existing)
  const pending = new Map(found.map((place) => [partitionName(place), place]))
  for (const [name, place] of pending) places.set(name, place)
  const read = existing
    .filter((place) => places.has(partitionName(place)))
    .map((place) => ({
      ...place,
      readOffset: offsets.get(partitionName(place)),
    }))
  const ranges = await partitionRanges(admin, read, timeoutMs)
  const partitions = [...places].map(([name, { topic, partition }]) => {
    const offset = offsets.get(name) ?? null
    const { startOffset = 0, endOffset = null, skipped = 0, held = 0 } = ranges.get(name) ?? {}
    const lag =
      offset === null || endOffset === null
        ? null
        : Math.max(0, endOffset - Math.max(offset, startOffset) - skipped)
    return {
      topic,
      partition,
      offset,
      endOffset,
      lag,
      skipped,
      held,
      isPending: pending.has(name),
      member: memberOf(owners.get(name)?.member),
    }
  })
  partitions.sort((one, other) =>
    one.topic === other.topic ? one.partition - other.partition : one.topic < other.topic ? -1 : 1,
  )
  return { group, state, assignor, waitingFor, members: members.length, partitions }
}

function memberOf(member: GroupMemberDescription | undefined): PartitionProgress['member'] {
  if (member === undefined) return null
  const { memberId, groupInstanceId, clientId, host } = member
  return { memberId, groupInstanceId, clientId, host }
}

/**
 * All partitions of those topics that still exist. Without `places`, it takes all topics, because the group's first
 * offsets may be in an open transaction.
 */
async function placed(admin: Admin, places: ReadonlyMap<string, TopicPartition>): Promise<PlacedPartition[]> {
  const read = new Set([...places.values()].map(({ topic }) => topic))
  const names = (await admin.listTopics())
    .map(({ name }) => name)
    .filter((name) => read.size === 0 || read.has(name))
  const topics = names.length === 0 ? [] : await admin.describeTopics(names)
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ ...partition, topic: name })),
  )
}
