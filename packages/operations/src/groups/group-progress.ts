/** A group's offset and lag in each partition, and the member that reads it. */
import { changelogTopicOf } from '@millrace/base'
import { MillraceError, partitionName } from '@millrace/client'
import type { Admin, GroupDescription, GroupMemberDescription, TopicPartition } from '@millrace/client'
import { lowestWatermarkOf, stateTotals, type StateTotals } from '@millrace/client/group-state'
import { type LowestWatermark, parseCommitMetadata, type ThrottleReason } from '@millrace/protocol'
import { describeGroup } from '../describe-group.ts'
import { fetchOffsetRanges, type PartitionQuery } from '../partition-ranges.ts'
import { partitionLag, retriedTopicOf, retryDelayMs } from '../lag.ts'
import { fetchSharePartitions } from './share-partitions.ts'

export type MemberIdentity = Pick<
  GroupMemberDescription,
  'memberId' | 'groupInstanceId' | 'clientId' | 'host'
>

interface PartitionProgress extends TopicPartition {
  /** The committed offset, or null if the group has none for this partition. */
  readonly offset: number | null
  /** Set if `offset` has expired. Only Millrace's consumers continue there. */
  readonly isExpired?: true
  /** Null if the partition no longer exists, has no leader, or its leader doesn't know the end offset yet. */
  readonly endOffset: number | null
  /** The consumer lag in records, as defined in lag.ts. Null if unknown. */
  readonly lag: number | null
  /** Retries that are not due yet. They are not part of the lag. */
  readonly delayed: number
  /** Offsets after the group's offset that hold markers or aborted records. They are not part of the lag. */
  readonly skipped: number
  /** Offsets from `endOffset` to the high watermark, hidden by an open transaction. They are not part of the lag. */
  readonly held: number
  /** Whether an open transaction has a pending offset commit here. A newly assigned member waits for its outcome. */
  readonly isPending: boolean
  readonly isRetry: boolean
  /** The member that owns the partition, or null if it is unassigned. Always null in a share group. */
  readonly member: MemberIdentity | null
  /** The partition's owner in the target assignment, or null. Set only for groups of type `consumer` (KIP-848). */
  readonly target?: MemberIdentity | null
  /** Only in a share group, as in `SharePartition`. */
  readonly active?: number | null
  readonly discarded?: number | null
}

export interface KeyedStateStats extends StateTotals {
  /** How far the event time is behind this machine's clock; negative if it is ahead. */
  readonly eventTimeBehindMs: number | null
  /** The topic that keeps the late records; null if there is none that the caller may see. */
  readonly lateTopic: string | null
}

interface WatermarkProgress extends LowestWatermark {
  /** The member count of `writer`; null if there is no writer, or its group can't be described. */
  readonly writerMembers: number | null
}

export interface GroupProgress extends Omit<GroupDescription, 'members'> {
  readonly members: number
  readonly memberList: readonly GroupMemberDescription[]
  /** Why members are paused or rate limited, according to their commit metadata. */
  readonly brakes: readonly ThrottleReason[]
  /** State store statistics from the group's commit metadata. Null if the application is stateless. */
  readonly keyedState: KeyedStateStats | null
  /** The partition that holds the group's watermark back. Null if the group commits no watermarks. */
  readonly watermark: WatermarkProgress | null
  readonly partitions: readonly PartitionProgress[]
}

/** @throws BrokerError GROUP_ID_NOT_FOUND */
export async function fetchGroupProgress(
  admin: Admin,
  group: string,
  timeoutMs: number,
): Promise<GroupProgress> {
  const described = await describeGroup(admin, group)
  return await (described.type === 'share' ? fetchShareProgress : fetchConsumerProgress)(
    admin,
    described,
    timeoutMs,
  )
}

async function fetchShareProgress(
  admin: Admin,
  described: GroupDescription,
  timeoutMs: number,
): Promise<GroupProgress> {
  const { members } = described
  const topics = new Set((await admin.listTopics()).map(({ name }) => name))
  const found = await fetchSharePartitions(admin, described, topics, timeoutMs)
  const unused = { delayed: 0, skipped: 0, held: 0, isPending: false, member: null }
  const partitions = found.map((each) => ({
    ...each,
    ...unused,
    isRetry: retriedTopicOf(described.group, each.topic) !== null,
  }))
  const summary = {
    members: members.length,
    memberList: members,
    brakes: [],
    keyedState: null,
    watermark: null,
  }
  return { ...described, ...summary, partitions }
}

async function fetchConsumerProgress(
  admin: Admin,
  described: GroupDescription,
  timeoutMs: number,
): Promise<GroupProgress> {
  const { group, type, members } = described
  const committed = await admin.listGroupOffsets(group, { type, includeExpired: true })
  const owners = ownersByPartition(members, 'partitions')
  const targets = ownersByPartition(members, 'targetPartitions')
  const groupPartitions = new Map<string, TopicPartition>(
    committed.map((place) => [partitionName(place), place]),
  )
  for (const [name, { place }] of [...owners, ...targets]) groupPartitions.set(name, place)
  const offsets = new Map(committed.map((place) => [partitionName(place), place]))
  const topics = (await admin.listTopics()).map(({ name }) => name)
  const existing = await describeGroupPartitions(admin, group, topics, groupPartitions)
  const found = existing.length === 0 ? [] : await admin.findPendingOffsets(group, existing)
  const pending = new Map(found.map((place) => [partitionName(place), place]))
  for (const [name, place] of pending) groupPartitions.set(name, place)
  // Consumers read retry topics from the beginning, so these count towards the lag even without a committed offset.
  const unread = new Map(
    existing
      .filter((place) => isRetryTopic(group, place.topic) && !groupPartitions.has(partitionName(place)))
      .map((place) => [partitionName(place), place]),
  )
  const readOffsetOf = (place: TopicPartition): number | undefined =>
    offsets.get(partitionName(place))?.offset ?? (isRetryTopic(group, place.topic) ? 0 : undefined)
  const read = existing
    .filter((place) => groupPartitions.has(partitionName(place)) || unread.has(partitionName(place)))
    .map((place) => ({
      ...place,
      readOffset: readOffsetOf(place),
      delayMs: retryDelayMs(group, place.topic),
    }))
  const ranges = await fetchOffsetRanges(admin, read, timeoutMs)
  const partitions = [...groupPartitions, ...unread].flatMap(([name, { topic, partition }]) => {
    const readOffset = readOffsetOf({ topic, partition })
    const { startOffset = 0, endOffset = null, skipped = 0, held = 0, dueEnd } = ranges.get(name) ?? {}
    const { lag, delayed } =
      readOffset === undefined || endOffset === null
        ? { lag: null, delayed: 0 }
        : partitionLag(readOffset, startOffset, { offset: endOffset, skipped }, dueEnd)
    if (unread.has(name) && (lag ?? 0) + delayed === 0) return []
    return {
      topic,
      partition,
      offset: offsets.get(name)?.offset ?? null,
      ...(offsets.get(name)?.isExpired && { isExpired: true as const }),
      endOffset,
      lag,
      delayed,
      skipped,
      held,
      isPending: pending.has(name),
      isRetry: isRetryTopic(group, topic),
      member: memberIdentityOf(owners.get(name)?.member),
      ...(type === 'consumer' && { target: memberIdentityOf(targets.get(name)?.member) }),
    }
  })
  partitions.sort((one, other) =>
    one.topic === other.topic ? one.partition - other.partition : one.topic < other.topic ? -1 : 1,
  )
  // Ignore unassigned partitions, because commit metadata outlives the member that wrote it.
  const owned = committed.filter((place) => owners.has(partitionName(place)))
  const brakes = [...new Set(owned.flatMap(({ metadata }) => parseCommitMetadata(metadata).throttle ?? []))]
  const totals = stateTotals(committed, (place) => owners.has(partitionName(place)))
  const keyedState = totals && {
    ...totals,
    eventTimeBehindMs: totals.eventTime === null ? null : Date.now() - totals.eventTime,
    lateTopic: topics.find((name) => name === changelogTopicOf(group, '_late')) ?? null,
  }
  const lowest = lowestWatermarkOf(described, committed)
  const watermark = lowest && { ...lowest, writerMembers: await countWriterMembers(admin, lowest) }
  const summary = { members: members.length, memberList: members, brakes, keyedState, watermark }
  return { ...described, ...summary, partitions }
}

async function countWriterMembers(admin: Admin, { writer }: LowestWatermark): Promise<number | null> {
  if (writer === null) return null
  try {
    return (await admin.describeGroups([writer]))[0]!.members.length
  } catch (error) {
    // The writer's group may be deleted, hidden by ACLs or without a coordinator. The reader's progress is still worth showing.
    if (error instanceof MillraceError) return null
    throw error
  }
}

function ownersByPartition(
  members: readonly GroupMemberDescription[],
  share: 'partitions' | 'targetPartitions',
): Map<string, { readonly place: TopicPartition; readonly member: GroupMemberDescription }> {
  return new Map(
    members.flatMap((member) =>
      (member[share] ?? []).map((place) => [partitionName(place), { place, member }]),
    ),
  )
}

function isRetryTopic(group: string, topic: string): boolean {
  return retryDelayMs(group, topic) !== null
}

function memberIdentityOf(member: GroupMemberDescription | undefined): MemberIdentity | null {
  if (member === undefined) return null
  const { memberId, groupInstanceId, clientId, host } = member
  return { memberId, groupInstanceId, clientId, host }
}

/**
 * Describes all partitions of the topics in `groupPartitions` and of the group's retry topics. If `groupPartitions` is empty,
 * this describes all topics, because the group's first offset commit, for any topic, may still be pending in an open transaction.
 */
async function describeGroupPartitions(
  admin: Admin,
  group: string,
  allTopics: readonly string[],
  groupPartitions: ReadonlyMap<string, TopicPartition>,
): Promise<PartitionQuery[]> {
  const read = new Set([...groupPartitions.values()].map(({ topic }) => topic))
  const names = allTopics.filter((name) => read.size === 0 || read.has(name) || isRetryTopic(group, name))
  const topics = names.length === 0 ? [] : await admin.describeTopics(names)
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ ...partition, topic: name })),
  )
}
