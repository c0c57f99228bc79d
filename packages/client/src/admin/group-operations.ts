/** Consumer groups: listing, describing and deleting them, and reading and changing their offsets. */
import { NO_LEADER_EPOCH, ZERO_UUID } from '@millrace/base'
import type { Offset, Uuid } from '@millrace/base'
import { decodeConsumerAssignment, ErrorCode } from '@millrace/protocol'
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import { requireBetween } from '../client-options.ts'
import { byTopic, partitionName } from '../cluster/topic-partition.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { findCoordinator } from '../cluster/find-coordinator.ts'
import { requestParts } from '../cluster/request-parts.ts'
import { outcomeOf, settle } from '../cluster/settle.ts'
import { BrokerError } from '../errors.ts'
import type { Needs } from '../missing-acl.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { requireList } from './require-list.ts'

/** One group in the result of `listGroups`. */
export interface GroupListing {
  readonly group: string
  /** Kafka's name: `Stable`, `Empty`, `PreparingRebalance`, `CompletingRebalance`, …; empty on brokers before 2.6. */
  readonly state: string
  /** `consumer` for groups that share partitions. */
  readonly protocolType: string
}

/** A member of a group, with its assignment. */
export interface GroupMemberDescription {
  readonly memberId: string
  /** Null: the member is not static. */
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly host: string
  readonly partitions: readonly TopicPartition[]
  /** Only with `includeRaw`: the fields as the coordinator sent them, for protocols with their own encoding. */
  readonly raw?: { readonly host: string; readonly metadata: Uint8Array; readonly assignment: Uint8Array }
}

/** A group's state and members. */
export interface GroupDescription extends GroupListing {
  /** The assignment strategy, such as `range`; empty unless the group is stable. */
  readonly assignor: string
  readonly members: readonly GroupMemberDescription[]
  /** The members that a rebalance waits for, if the broker reports them, as Millrace does; else null. */
  readonly waitingFor: string | null
}

export interface CommittedOffset extends TopicPartition {
  /** Offset of the next message that the group will read. */
  readonly offset: number
  readonly metadata: string
}

/** Lists the groups of all brokers, or of broker `only`, sorted by name. */
export async function listGroups(cluster: Cluster, scope: CallScope, only?: number): Promise<GroupListing[]> {
  return await cluster.retrying('list groups', scope, async (signal) => {
    await cluster.refresh()
    const asked = cluster.metadata.brokers.filter(({ nodeId }) => only === undefined || nodeId === only)
    if (asked.length === 0 && only !== undefined)
      throw new BrokerError(ErrorCode.COORDINATOR_NOT_AVAILABLE, `list groups of broker ${only}`)
    const answers = await Promise.all(
      asked.map((broker) => cluster.request(broker, 'ListGroups', {}, { signal })),
    )
    const found = new Map<string, GroupListing>()
    for (const { errorCode, groups } of answers) {
      if (errorCode !== ErrorCode.NONE) throw new BrokerError(errorCode, 'list groups')
      for (const { groupId: group, groupState: state, protocolType } of groups)
        found.set(group, { group, state, protocolType })
    }
    return [...found.values()].sort((one, other) => (one.group < other.group ? -1 : 1))
  })
}

export async function describeGroups(
  cluster: Cluster,
  groups: readonly string[],
  includeRaw: boolean,
  scope: CallScope,
): Promise<GroupDescription[]> {
  requireList('describeGroups', groups, 'billing')
  const batch = { what: 'describe groups', keys: groups }
  return await settle(cluster, batch, scope, async (pending, signal) => {
    const answers = await Promise.all(
      pending.map((group) => askCoordinator(cluster, group, 'DescribeGroups', { groups: [group] }, signal)),
    )
    return new Map(
      answers.flatMap((answer) =>
        answer.groups.map((found) => {
          // Older brokers describe an unknown group as dead.
          const isMissing = found.errorCode === ErrorCode.NONE && found.groupState === 'Dead'
          const errorCode = isMissing ? ErrorCode.GROUP_ID_NOT_FOUND : found.errorCode
          const what = `describe group ${found.groupId}`
          return [
            found.groupId,
            outcomeOf(
              errorCode,
              what,
              null,
              () => descriptionOf(found, includeRaw),
              cluster.needs('describe', { group: found.groupId }),
            ),
          ] as const
        }),
      ),
    )
  })
}

function descriptionOf(
  found: ResponseOf<'DescribeGroups'>['groups'][number],
  includeRaw: boolean,
): GroupDescription {
  const { groupId: group, groupState: state, protocolType, protocolData: assignor, members } = found
  return {
    group,
    state,
    protocolType,
    assignor,
    waitingFor: found.errorMessage || null,
    members: members.map(
      ({ memberId, groupInstanceId, clientId, clientHost, memberMetadata, memberAssignment }) => ({
        memberId,
        groupInstanceId,
        clientId,
        host: clientHost.replace(/^\//, ''),
        partitions: protocolType === 'consumer' ? partitionsOf(memberAssignment) : [],
        ...(includeRaw && {
          raw: { host: clientHost, metadata: memberMetadata, assignment: memberAssignment },
        }),
      }),
    ),
  }
}

function partitionsOf(assignment: Uint8Array): TopicPartition[] {
  const { assignedPartitions } = decodeConsumerAssignment(assignment)
  return assignedPartitions.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  )
}

/** The group's committed offsets, sorted by topic and partition; empty if the group doesn't exist. */
export async function listGroupOffsets(
  cluster: Cluster,
  group: string,
  includeNegative: boolean,
  scope: CallScope,
): Promise<CommittedOffset[]> {
  const what = `list the offsets of group ${group}`
  return await cluster.retrying(what, scope, async (signal) => {
    const request = { groupId: group, topics: null, groups: [{ groupId: group, topics: null }] }
    const response = await askCoordinator(cluster, group, 'OffsetFetch', request, signal)
    // From version 8 on, the answer is a list of groups.
    const answer = response.groups[0] ?? response
    requireNone(answer.errorCode, what, cluster.needs('describe', { group }))
    const names = await topicNames(cluster, answer.topics, signal)
    const found = answer.topics.flatMap(({ partitions, ...topic }) =>
      partitions.map(({ partitionIndex: partition, committedOffset: offset, metadata, errorCode }) => {
        requireNone(errorCode, what)
        return { topic: names(topic), partition, offset, metadata: metadata ?? '' }
      }),
    )
    return found
      .filter(({ offset }) => includeNegative || offset >= 0)
      .sort((one, other) =>
        one.topic === other.topic ? one.partition - other.partition : one.topic < other.topic ? -1 : 1,
      )
  })
}

/** An answer with one of these has no pending offset. The topic may have been deleted since the caller saw it. */
const NOT_PENDING: ReadonlySet<number> = new Set([
  ErrorCode.NONE,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
])

/** The partitions must be named, because a request for all offsets leaves out those that were never committed. */
export async function findPendingOffsets(
  cluster: Cluster,
  group: string,
  partitions: readonly TopicPartition[],
  scope: CallScope,
): Promise<TopicPartition[]> {
  requireList('findPendingOffsets', partitions, { topic: 'orders', partition: 0 })
  const what = `find the pending offsets of group ${group}`
  const ask = async (places: readonly TopicPartition[], signal: AbortSignal): Promise<TopicPartition[]> => {
    const asked = byTopic(places)
    await cluster.refresh(asked.map(([name]) => name))
    const topics = asked.map(([name, inTopic]) => ({
      name,
      topicId: cluster.metadata.topic(name)?.topicId ?? ZERO_UUID,
      partitionIndexes: inTopic.map(({ partition }) => partition),
    }))
    const request = { groupId: group, topics, groups: [{ groupId: group, topics }], requireStable: true }
    const response = await askCoordinator(cluster, group, 'OffsetFetch', request, signal)
    const answer = response.groups[0] ?? response
    requireNone(answer.errorCode, what, cluster.needs('describe', { group }))
    return answer.topics.flatMap(({ partitions: answers, ...answered }) =>
      answers.flatMap(({ partitionIndex: partition, errorCode }) => {
        if (NOT_PENDING.has(errorCode)) return []
        const topic = nameIn(topics, answered)
        if (errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT) return [{ topic, partition }]
        throw new BrokerError(errorCode, what, null, cluster.needs('describe', { topic }))
      }),
    )
  }
  const found: TopicPartition[] = []
  for (const places of requestParts(partitions))
    found.push(...(await cluster.retrying(what, scope, (signal) => ask(places, signal))))
  return found
}

/** The group must have no members: they would not notice the new offsets, and would overwrite them. */
export async function alterGroupOffsets(
  cluster: Cluster,
  group: string,
  offsets: readonly (TopicPartition & { readonly offset: number })[],
  { allowNegative, metadata }: { readonly allowNegative: boolean; readonly metadata: string },
  scope: CallScope,
): Promise<void> {
  requireList('alterGroupOffsets', offsets, { topic: 'orders', partition: 0, offset: 42 })
  for (const { offset } of offsets) requireBetween('offset', offset, -2, Number.MAX_SAFE_INTEGER)
  if (!allowNegative) warnOfNegative(cluster, group, offsets)
  const keys = offsets.map((place) => partitionName(place))
  const batch = { what: `alter offsets of group ${group}`, keys }
  await settle(cluster, batch, scope, async (pending, signal) => {
    const open = new Set(pending)
    const asked = byTopic(offsets.filter((place) => open.has(partitionName(place))))
    await cluster.refresh(asked.map(([name]) => name))
    const topics = asked.map(([name, partitions]) => ({
      name,
      topicId: cluster.metadata.topic(name)?.topicId ?? ZERO_UUID,
      partitions: partitions.map(({ partition, offset }) => ({
        partitionIndex: partition,
        committedOffset: offset as Offset,
        committedLeaderEpoch: NO_LEADER_EPOCH,
        committedMetadata: metadata,
      })),
    }))
    const response = await askCoordinator(cluster, group, 'OffsetCommit', { groupId: group, topics }, signal)
    return new Map(
      response.topics.flatMap(({ partitions, ...answered }) => {
        const topic = nameIn(topics, answered)
        return partitions.map(({ partitionIndex: partition, errorCode }) => {
          const key = partitionName({ topic, partition })
          const what = `set the offset of ${key} in group ${group}`
          return [
            key,
            outcomeOf(errorCode, what, hint(errorCode), () => null, cluster.needs('read', { group, topic })),
          ] as const
        })
      }),
    )
  })
}

/**
 * Brokers store −1 and −2, with which kafkajs resets a group, and consumers treat both as no offset. Programs may mean
 * that, so they only get a warning.
 */
function warnOfNegative(
  cluster: Cluster,
  group: string,
  offsets: readonly (TopicPartition & { readonly offset: number })[],
): void {
  for (const place of offsets) {
    if (place.offset >= 0) continue
    const problem =
      `the offset ${place.offset} for ${partitionName(place)} leaves group ${group} without an offset there. ` +
      "listOffsets gives -1 for a time after the last record: use the offset at 'end' then. " +
      'To remove an offset, call deleteGroupOffsets or pass allowNegative: true'
    cluster.warnings.warn(`negative-offset:${group}`, problem, { group })
  }
}

/** @throws BrokerError GROUP_SUBSCRIBED_TO_TOPIC while a member reads the topic */
export async function deleteGroupOffsets(
  cluster: Cluster,
  group: string,
  partitions: readonly TopicPartition[],
  scope: CallScope,
): Promise<void> {
  const batch = {
    what: `delete offsets of group ${group}`,
    keys: partitions.map((place) => partitionName(place)),
  }
  await settle(cluster, batch, scope, async (pending, signal) => {
    const open = new Set(pending)
    const asked = byTopic(partitions.filter((place) => open.has(partitionName(place))))
    const topics = asked.map(([name, places]) => ({
      name,
      partitions: places.map(({ partition }) => ({ partitionIndex: partition })),
    }))
    const response = await askCoordinator(cluster, group, 'OffsetDelete', { groupId: group, topics }, signal)
    requireNone(response.errorCode, batch.what, cluster.needs('delete', { group }))
    return new Map(
      response.topics.flatMap(({ name: topic, partitions: answers }) =>
        answers.map(({ partitionIndex: partition, errorCode }) => {
          const key = partitionName({ topic, partition })
          return [
            key,
            outcomeOf(
              errorCode,
              `delete the offset of ${key}`,
              null,
              () => null,
              cluster.needs('read', { topic }),
            ),
          ] as const
        }),
      ),
    )
  })
}

/** Deletes groups with their offsets. @throws BrokerError NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND */
export async function deleteGroups(
  cluster: Cluster,
  groups: readonly string[],
  scope: CallScope,
): Promise<void> {
  requireList('deleteGroups', groups, 'billing')
  await settle(cluster, { what: 'delete groups', keys: groups }, scope, async (pending, signal) => {
    const answers = await Promise.all(
      pending.map((group) =>
        askCoordinator(cluster, group, 'DeleteGroups', { groupsNames: [group] }, signal),
      ),
    )
    return new Map(
      answers.flatMap(({ results }) =>
        results.map(({ groupId, errorCode }) => {
          const what = `delete group ${groupId}`
          return [
            groupId,
            outcomeOf(
              errorCode,
              what,
              hint(errorCode),
              () => null,
              cluster.needs('delete', { group: groupId }),
            ),
          ] as const
        }),
      ),
    )
  })
}

async function askCoordinator<Name extends ApiName>(
  cluster: Cluster,
  group: string,
  api: Name,
  request: RequestInputOf<Name>,
  signal: AbortSignal,
): Promise<ResponseOf<Name>> {
  const coordinator = await findCoordinator(cluster, group, signal)
  return await cluster.request(coordinator, api, request, { signal })
}

function requireNone(errorCode: number, what: string, needs?: Needs): void {
  if (errorCode !== ErrorCode.NONE) throw new BrokerError(errorCode, what, null, needs)
}

/** Explains an error code to the group's operator. */
function hint(errorCode: number): string | null {
  const isBusy =
    errorCode === ErrorCode.UNKNOWN_MEMBER_ID ||
    errorCode === ErrorCode.NON_EMPTY_GROUP ||
    errorCode === ErrorCode.REBALANCE_IN_PROGRESS
  return isBusy ? 'the group has members: stop them first' : null
}

interface TopicName {
  readonly name: string
  readonly topicId?: Uuid | undefined
}

function nameIn(topics: readonly TopicName[], { name, topicId }: TopicName): string {
  return name === '' ? (topics.find((topic) => topic.topicId === topicId)?.name ?? `${topicId}`) : name
}

/** From version 10 on, OffsetFetch identifies topics only by id. */
async function topicNames(
  cluster: Cluster,
  answered: readonly TopicName[],
  signal: AbortSignal,
): Promise<(topic: TopicName) => string> {
  if (answered.every(({ name }) => name !== '')) return ({ name }) => name
  const { topics } = await cluster.requestAny('Metadata', { topics: null }, { signal })
  const known = topics.map(({ name, topicId }) => ({ name: name ?? '', topicId }))
  return (topic) => nameIn(known, topic)
}
