/** How far a group has got in each partition, and who reads it. */
import type { Admin, GroupDescription, GroupMemberDescription, TopicPartition } from '@millrace/client'
import { partitionName } from '@millrace/client'

interface PartitionProgress extends TopicPartition {
  /** Null: the group has committed nothing here. */
  readonly offset: number | null
  /** Null: the partition doesn't exist any more, or has no leader. */
  readonly endOffset: number | null
  /** Records that the group has not read and that are not deleted; null where that is not known. */
  readonly lag: number | null
  /** Null: no member reads it at the moment. */
  readonly member: Pick<GroupMemberDescription, 'memberId' | 'groupInstanceId' | 'clientId' | 'host'> | null
}

export interface GroupProgress extends Pick<GroupDescription, 'group' | 'state' | 'assignor' | 'waitingFor'> {
  readonly members: number
  readonly partitions: readonly PartitionProgress[]
}

/** @throws BrokerError GROUP_ID_NOT_FOUND */
export async function groupProgress(admin: Admin, group: string): Promise<GroupProgress> {
  const [described] = await admin.describeGroups([group])
  const { state, assignor, waitingFor, members } = described!
  const committed = await admin.listGroupOffsets(group)
  const owners = new Map(
    members.flatMap((member) => member.partitions.map((place) => [partitionName(place), { place, member }])),
  )
  const places = new Map<string, TopicPartition>(committed.map((place) => [partitionName(place), place]))
  for (const [name, { place }] of owners) places.set(name, place)
  const offsets = new Map(committed.map((place) => [partitionName(place), place.offset]))
  const ranges = await rangesOf(admin, [...places.values()])
  const partitions = [...places].map(([name, { topic, partition }]) => {
    const offset = offsets.get(name) ?? null
    const { startOffset = 0, endOffset = null } = ranges.get(name) ?? {}
    const lag =
      offset === null || endOffset === null ? null : Math.max(0, endOffset - Math.max(offset, startOffset))
    return { topic, partition, offset, endOffset, lag, member: memberOf(owners.get(name)?.member) }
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

/** By `partitionName`; what is missing does not exist, or can't be asked for. */
async function rangesOf(
  admin: Admin,
  places: readonly TopicPartition[],
): Promise<Map<string, { readonly startOffset: number; readonly endOffset: number }>> {
  const topics = await admin.listTopics()
  const counts = new Map(topics.map(({ name, partitions }) => [name, partitions]))
  const existing = places.filter(({ topic, partition }) => partition < (counts.get(topic) ?? 0))
  const [starts, ends] = await Promise.all([
    admin.listOffsets(existing.map((place) => ({ ...place, at: 'beginning' as const }))),
    admin.listOffsets(existing.map((place) => ({ ...place, at: 'end' as const }))),
  ])
  return new Map(
    existing.map((place, index) => [
      partitionName(place),
      { startOffset: starts[index]!.offset, endOffset: ends[index]!.offset },
    ]),
  )
}
