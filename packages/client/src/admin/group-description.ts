/** Converts the responses of DescribeGroups, ConsumerGroupDescribe and ShareGroupDescribe to one description. */
import {
  decodeConsumerAssignment,
  encodeConsumerAssignment,
  encodeConsumerSubscription,
} from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import { groupByTopic, partitionName } from '../cluster/topic-partition.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import type { GroupListing } from './group-operations.ts'

/**
 * A member of a group, with its assignment. The fields from `protocol` on exist in groups of type `consumer`. Of these, a share
 * group has `memberEpoch` and `topics`.
 */
export interface GroupMemberDescription {
  readonly memberId: string
  /** Null if the member is not static. */
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly host: string
  /** The partitions that the member owns now, including `revoking`. In a share group, other members may read them too. */
  readonly partitions: readonly TopicPartition[]
  /** The undecoded member fields of DescribeGroups, for protocols with their own encoding. Set only with `includeRaw`. */
  readonly raw?: { readonly host: string; readonly metadata: Uint8Array; readonly assignment: Uint8Array }
  /** The protocol that this member speaks. Null on Apache Kafka before 4.0. */
  readonly protocol?: 'classic' | 'consumer' | null
  /** The assignment epoch that the member has reached; −2 for a static member that has left and may come back. */
  readonly memberEpoch?: number
  /** The topics that the member subscribes to by name. */
  readonly topics?: readonly string[]
  /** The pattern that the broker matches topics against. */
  readonly pattern?: string | null
  /** The partitions that the member will own after the rebalance. */
  readonly targetPartitions?: readonly TopicPartition[]
  /** The partitions that the member still has to revoke. Reported only over Millrace's native protocol. */
  readonly revoking?: readonly TopicPartition[]
  /**
   * How long the rebalance has been waiting for this member. Null if the rebalance is not waiting for it, or if the broker does
   * not report `revoking`.
   */
  readonly waitedForMs?: number | null
}

/** A group's state and members. */
export interface GroupDescription extends GroupListing {
  /** The assignment strategy, such as `range`. A classic group has one only while it is stable. */
  readonly assignor: string
  readonly members: readonly GroupMemberDescription[]
  /** Says which members a rebalance is waiting for, or is null. Apache Kafka does not report this for classic groups. */
  readonly waitingFor: string | null
  /** Not for classic groups. It increases whenever members, subscriptions or topics change. */
  readonly groupEpoch?: number
  /** Not for classic groups: the group epoch for which the members' target partitions were computed. */
  readonly assignmentEpoch?: number
}

type ClassicGroup = ResponseOf<'DescribeGroups'>['groups'][number]
type ConsumerGroup = ResponseOf<'ConsumerGroupDescribe'>['groups'][number]
type ShareGroup = ResponseOf<'ShareGroupDescribe'>['groups'][number]
type ConsumerMember = Required<Omit<GroupMemberDescription, 'raw'>>

const MEMBER_TYPES = ['classic', 'consumer'] as const
const STATIC_LEAVE_EPOCH = -2
/** `describeRebalanceWait` lists at most this many members, and this many partitions per member. */
const LISTED_ITEMS_MAX = 3

export function describeClassicGroup(found: ClassicGroup, includeRaw: boolean): GroupDescription {
  const { groupId: group, groupState: state, protocolType, protocolData: assignor, members } = found
  return {
    group,
    type: 'classic',
    state,
    protocolType,
    assignor,
    waitingFor: found.errorMessage || null,
    members: members.map(
      ({ memberId, groupInstanceId, clientId, clientHost, memberMetadata, memberAssignment }) => ({
        memberId,
        groupInstanceId,
        clientId,
        host: stripLeadingSlash(clientHost),
        partitions: protocolType === 'consumer' ? decodePartitions(memberAssignment) : [],
        ...(includeRaw && {
          raw: { host: clientHost, metadata: memberMetadata, assignment: memberAssignment },
        }),
      }),
    ),
  }
}

export function describeConsumerGroup(found: ConsumerGroup, includeRaw: boolean): GroupDescription {
  const { groupId: group, groupState: state, groupEpoch, assignmentEpoch } = found
  const members = found.members.map((each) => {
    const member = toConsumerMember(each)
    return includeRaw ? { ...member, raw: encodeRawMember(member, each.clientHost) } : member
  })
  return {
    group,
    type: 'consumer',
    state,
    protocolType: 'consumer',
    assignor: found.assignorName,
    waitingFor: state === 'Stable' ? null : describeRebalanceWait(members, assignmentEpoch),
    groupEpoch,
    assignmentEpoch,
    members,
  }
}

export function describeShareGroup(found: ShareGroup, includeRaw: boolean): GroupDescription {
  const { groupId: group, groupState: state, assignorName: assignor, groupEpoch, assignmentEpoch } = found
  const members = found.members.map(({ memberId, memberEpoch, clientId, clientHost, ...subscription }) => {
    const member = {
      memberId,
      groupInstanceId: null,
      clientId,
      host: stripLeadingSlash(clientHost),
      partitions: assignedPartitionsOf(subscription.assignment),
      memberEpoch,
      topics: subscription.subscribedTopicNames,
    }
    return includeRaw ? { ...member, raw: encodeRawMember(member, clientHost) } : member
  })
  return {
    group,
    type: 'share',
    state,
    protocolType: 'share',
    assignor,
    waitingFor: null,
    groupEpoch,
    assignmentEpoch,
    members,
  }
}

function assignedPartitionsOf({
  topicPartitions,
}: ShareGroup['members'][number]['assignment']): TopicPartition[] {
  return topicPartitions.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  )
}

function toConsumerMember(found: ConsumerGroup['members'][number]): ConsumerMember {
  const [assigned, targetPartitions, revoking] = [
    found.assignment,
    found.targetAssignment,
    found.revoking,
  ].map((assignment) => assignedPartitionsOf(assignment))
  return {
    memberId: found.memberId,
    groupInstanceId: found.instanceId,
    clientId: found.clientId,
    host: stripLeadingSlash(found.clientHost),
    partitions: [...assigned!, ...revoking!],
    protocol: MEMBER_TYPES[found.memberType] ?? null,
    memberEpoch: found.memberEpoch,
    topics: found.subscribedTopicNames,
    pattern: found.subscribedTopicRegex || null,
    targetPartitions: targetPartitions!,
    revoking: revoking!,
    waitedForMs: found.waitedForMs < 0 ? null : found.waitedForMs,
  }
}

function encodeRawMember(
  { topics, partitions }: Pick<ConsumerMember, 'topics' | 'partitions'>,
  host: string,
): NonNullable<GroupMemberDescription['raw']> {
  const assignedPartitions = groupByTopic(partitions).map(([topic, inTopic]) => ({
    topic,
    partitions: inTopic.map(({ partition }) => partition),
  }))
  return {
    host,
    metadata: encodeConsumerSubscription({ topics: [...topics] }),
    assignment: encodeConsumerAssignment({ assignedPartitions }),
  }
}

/**
 * Lists the members that block a rebalance. Apache Kafka does not report them, so they are recognized by their member epoch: it
 * stays below `assignmentEpoch` until the member has revoked its partitions. Members that are only waiting to receive partitions
 * are not listed.
 */
function describeRebalanceWait(members: readonly ConsumerMember[], assignmentEpoch: number): string | null {
  const late = members
    .filter(({ waitedForMs, memberEpoch }) => waitedForMs !== null || memberEpoch < assignmentEpoch)
    .sort((one, other) => (other.waitedForMs ?? -1) - (one.waitedForMs ?? -1))
  if (late.length === 0) return null
  const named = late.slice(0, LISTED_ITEMS_MAX).map((member) => {
    const { groupInstanceId, clientId, host, waitedForMs } = member
    const time = waitedForMs === null ? '' : ` (${Math.floor(waitedForMs / 1000)} s so far)`
    return `${groupInstanceId ?? clientId} at ${host} to ${describePendingAction(member)}${time}`
  })
  if (late.length > LISTED_ITEMS_MAX) named.push(`${late.length - LISTED_ITEMS_MAX} more`)
  return `waiting for ${named.join('; for ')}`
}

function describePendingAction({
  memberEpoch,
  partitions,
  targetPartitions,
  revoking,
}: ConsumerMember): string {
  if (memberEpoch === STATIC_LEAVE_EPOCH) return 'come back'
  const kept = new Set(targetPartitions.map((topicPartition) => partitionName(topicPartition)))
  const toRevoke =
    revoking.length > 0
      ? revoking
      : partitions.filter((topicPartition) => !kept.has(partitionName(topicPartition)))
  if (toRevoke.length === 0) return 'confirm its new assignment'
  const named = toRevoke.slice(0, LISTED_ITEMS_MAX).map((topicPartition) => partitionName(topicPartition))
  return `give up ${named.join(', ')}${toRevoke.length > LISTED_ITEMS_MAX ? ` and ${toRevoke.length - LISTED_ITEMS_MAX} more` : ''}`
}

function stripLeadingSlash(clientHost: string): string {
  return clientHost.replace(/^\//, '')
}

function decodePartitions(assignment: Uint8Array): TopicPartition[] {
  const { assignedPartitions } = decodeConsumerAssignment(assignment)
  return assignedPartitions.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  )
}
