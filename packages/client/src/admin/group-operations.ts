/** Consumer groups: listing and deleting them, removing members, and reading and changing their offsets. */
import { NO_LEADER_EPOCH, ZERO_UUID } from '@millrace/base'
import type { LeaderEpoch, Offset, Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import { requireBetween } from '../client-options.ts'
import { groupByTopic, partitionName } from '../cluster/topic-partition.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { findCoordinator } from '../cluster/find-coordinator.ts'
import { splitIntoRequests } from '../cluster/request-chunks.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import { BrokerError, ConfigError } from '../errors.ts'
import type { RequiredAcls } from '../missing-acl.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { findOffsetEpochs } from './offset-epochs.ts'
import { type OffsetTarget, requireSameTopics } from './offset-target.ts'
import { requireList } from './require-list.ts'

/** One group in the result of `listGroups`. */
export interface GroupListing {
  readonly group: string
  /**
   * `classic`; `consumer` if the broker assigns the partitions (KIP-848); or `share` for a queue (KIP-932). Apache Kafka also
   * lists `streams`.
   */
  readonly type: string
  /**
   * Kafka's name, such as `Stable` or `Empty`; empty on brokers before 2.6. A rebalance is `PreparingRebalance` and
   * `CompletingRebalance` in a classic group, and `Assigning` and `Reconciling` in one of type `consumer`. With
   * `includeExpired`, a group that has only expired offsets is `Expired`.
   */
  readonly state: string
  /** `consumer` for consumer groups, and `share` for share groups. */
  readonly protocolType: string
}

export interface CommittedOffset extends TopicPartition {
  /** Offset of the next message that the group will read. In a share group, the start offset: all earlier records are finished. */
  readonly offset: number
  readonly metadata: string
  /** Only with `includeExpired`: the offset has expired. Millrace's consumers continue there, but other clients don't. */
  readonly isExpired?: true
  /** Only in a share group. A count is null if the broker does not report it. */
  readonly share?: {
    /** The records from the start offset on that are not finished. Apache Kafka reports this from 4.2 on. */
    readonly lag: number | null
    /** The records of the lag that members have acquired. Only Millrace reports this. */
    readonly acquiredCount: number | null
    /** The records that were rejected or reached the delivery limit, and got no dead letter, since the last reset. Only Millrace reports this. */
    readonly discardedCount: number | null
    /** The records of the lag that wait for the broker to write their dead letters; absent if none does. Only Millrace reports this. */
    readonly archivingCount?: number
  }
}

interface ListGroupsOptions {
  readonly broker?: number | undefined
  readonly includeExpired?: boolean | undefined
}

export async function listGroups(
  cluster: Cluster,
  scope: CallScope,
  { broker: brokerId, includeExpired = false }: ListGroupsOptions,
): Promise<GroupListing[]> {
  return await cluster.retrying('list groups', scope, async (signal) => {
    await cluster.refresh()
    const asked = cluster.metadata.brokers.filter(
      ({ nodeId }) => brokerId === undefined || nodeId === brokerId,
    )
    if (asked.length === 0 && brokerId !== undefined)
      throw new BrokerError(ErrorCode.COORDINATOR_NOT_AVAILABLE, `list groups of broker ${brokerId}`)
    const responses = await Promise.all(
      asked.map((broker) => cluster.request(broker, 'ListGroups', { includeExpired }, { signal })),
    )
    const found = new Map<string, GroupListing>()
    for (const { errorCode, groups } of responses) {
      if (errorCode !== ErrorCode.NONE) throw new BrokerError(errorCode, 'list groups')
      for (const { groupId: group, groupState: state, protocolType, groupType } of groups)
        found.set(group, { group, state, protocolType, type: groupType.toLowerCase() || 'classic' })
    }
    return [...found.values()].sort((one, other) => (one.group < other.group ? -1 : 1))
  })
}

/** The group's committed and expired offsets, sorted by topic and partition; empty if the group doesn't exist. */
export async function listGroupOffsets(
  cluster: Cluster,
  group: string,
  includeNegative: boolean,
  scope: CallScope,
): Promise<CommittedOffset[]> {
  const what = `list the offsets of group ${group}`
  return await cluster.retrying(what, scope, async (signal) => {
    const request = {
      groupId: group,
      topics: null,
      groups: [{ groupId: group, topics: null }],
      includeExpired: true,
    }
    const response = await sendToCoordinator(cluster, group, 'OffsetFetch', request, signal)
    // From version 8 on, the response is a list of groups.
    const groupResponse = response.groups[0] ?? response
    requireNoError(groupResponse.errorCode, what, cluster.needs('describe', { group }))
    const names = await createTopicNameResolver(cluster, groupResponse.topics, signal)
    const found = groupResponse.topics.flatMap(({ partitions, ...topic }) =>
      partitions.map(
        ({ partitionIndex: partition, committedOffset: offset, metadata, errorCode, ...rest }) => {
          requireNoError(errorCode, what)
          const isExpired = 'isUncommitted' in rest && rest.isUncommitted === true
          return {
            topic: names(topic),
            partition,
            offset,
            metadata: metadata ?? '',
            ...(isExpired && { isExpired }),
          }
        },
      ),
    )
    return found.filter(({ offset }) => includeNegative || offset >= 0).sort(compareTopicPartitions)
  })
}

export function compareTopicPartitions(one: TopicPartition, other: TopicPartition): number {
  return one.topic === other.topic ? one.partition - other.partition : one.topic < other.topic ? -1 : 1
}

/** A partition with one of these error codes has no pending offset. Its topic may have been deleted meanwhile. */
const NO_PENDING_OFFSET_CODES: ReadonlySet<number> = new Set([
  ErrorCode.NONE,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
])

/**
 * Returns those of `partitions` for which an open transaction has a pending offset commit. The caller must list the partitions,
 * because an OffsetFetch for all partitions omits those that have no committed offset yet.
 */
export async function findPendingOffsets(
  cluster: Cluster,
  group: string,
  partitions: readonly TopicPartition[],
  scope: CallScope,
): Promise<TopicPartition[]> {
  requireList('findPendingOffsets', partitions, { topic: 'orders', partition: 0 })
  const what = `find the pending offsets of group ${group}`
  const fetchPending = async (
    targets: readonly TopicPartition[],
    signal: AbortSignal,
  ): Promise<TopicPartition[]> => {
    const asked = groupByTopic(targets)
    await cluster.refresh(asked.map(([name]) => name))
    const topics = asked.map(([name, inTopic]) => ({
      name,
      topicId: cluster.metadata.topic(name)?.topicId ?? ZERO_UUID,
      partitionIndexes: inTopic.map(({ partition }) => partition),
    }))
    const request = { groupId: group, topics, groups: [{ groupId: group, topics }], requireStable: true }
    const response = await sendToCoordinator(cluster, group, 'OffsetFetch', request, signal)
    const groupResponse = response.groups[0] ?? response
    requireNoError(groupResponse.errorCode, what, cluster.needs('describe', { group }))
    return groupResponse.topics.flatMap(({ partitions: responses, ...returned }) =>
      responses.flatMap(({ partitionIndex: partition, errorCode }) => {
        if (NO_PENDING_OFFSET_CODES.has(errorCode)) return []
        const topic = resolveTopicName(topics, returned)
        if (errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT) return [{ topic, partition }]
        throw new BrokerError(errorCode, what, null, cluster.needs('describe', { topic }))
      }),
    )
  }
  const found: TopicPartition[] = []
  for (const targets of splitIntoRequests(partitions))
    found.push(...(await cluster.retrying(what, scope, (signal) => fetchPending(targets, signal))))
  return found
}

/** The group must have no members: they would not notice the new offsets, and would overwrite them. */
export async function alterGroupOffsets(
  cluster: Cluster,
  group: string,
  offsets: readonly OffsetTarget[],
  { allowNegative, metadata }: { readonly allowNegative: boolean; readonly metadata: string },
  scope: CallScope,
): Promise<void> {
  requireList('alterGroupOffsets', offsets, { topic: 'orders', partition: 0, offset: 42 })
  for (const { offset } of offsets) requireBetween('offset', offset, -2, Number.MAX_SAFE_INTEGER)
  if (!allowNegative) rejectNegativeOffsets(group, offsets)
  const keys = offsets.map((target) => partitionName(target))
  const batch = { what: `alter offsets of group ${group}`, keys }
  let epochs: ReadonlyMap<string, LeaderEpoch> | undefined
  await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const open = new Set(pending)
    const asked = groupByTopic(offsets.filter((target) => open.has(partitionName(target))))
    await cluster.refresh(asked.map(([name]) => name))
    epochs ??= await findOffsetEpochs(cluster, offsets, { ...scope, signal })
    requireSameTopics(
      cluster,
      group,
      asked.flatMap(([, targets]) => targets),
    )
    const topics = asked.map(([name, partitions]) => ({
      name,
      topicId: cluster.metadata.topic(name)?.topicId ?? ZERO_UUID,
      partitions: partitions.map(({ partition, offset }) => ({
        partitionIndex: partition,
        committedOffset: offset as Offset,
        committedLeaderEpoch: epochs?.get(partitionName({ topic: name, partition })) ?? NO_LEADER_EPOCH,
        committedMetadata: metadata,
      })),
    }))
    const response = await sendToCoordinator(
      cluster,
      group,
      'OffsetCommit',
      { groupId: group, topics },
      signal,
    )
    return new Map(
      response.topics.flatMap(({ partitions, ...returned }) => {
        const topic = resolveTopicName(topics, returned)
        return partitions.map(({ partitionIndex: partition, errorCode }) => {
          const key = partitionName({ topic, partition })
          const what = `set the offset of ${key} in group ${group}`
          return [
            key,
            resultOrError(
              errorCode,
              what,
              hintForError(errorCode),
              () => null,
              cluster.needs('read', { group, topic }),
            ),
          ] as const
        })
      }),
    )
  })
}

/** Consumers treat −1 and −2, which kafkajs commits to reset a group, as no offset. */
function rejectNegativeOffsets(group: string, offsets: readonly OffsetTarget[]): void {
  const target = offsets.find(({ offset }) => offset < 0)
  if (target === undefined) return
  throw new ConfigError(
    `the offset ${target.offset} for ${partitionName(target)} would leave group ${group} without an offset there. ` +
      "listOffsets gives -1 for a time after the last record: use the offset at 'latest' then. " +
      'To remove an offset, call deleteGroupOffsets or pass allowNegative: true',
  )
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
    keys: partitions.map((target) => partitionName(target)),
  }
  await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const open = new Set(pending)
    const asked = groupByTopic(partitions.filter((target) => open.has(partitionName(target))))
    const topics = asked.map(([name, targets]) => ({
      name,
      partitions: targets.map(({ partition }) => ({ partitionIndex: partition })),
    }))
    const response = await sendToCoordinator(
      cluster,
      group,
      'OffsetDelete',
      { groupId: group, topics },
      signal,
    )
    requireNoError(response.errorCode, batch.what, cluster.needs('delete', { group }))
    return new Map(
      response.topics.flatMap(({ name: topic, partitions: responses }) =>
        responses.map(({ partitionIndex: partition, errorCode }) => {
          const key = partitionName({ topic, partition })
          return [
            key,
            resultOrError(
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

export async function deleteGroups(
  cluster: Cluster,
  groups: readonly string[],
  scope: CallScope,
): Promise<void> {
  requireList('deleteGroups', groups, 'billing')
  await runBatchOperation(
    cluster,
    { what: 'delete groups', keys: groups },
    scope,
    async (pending, signal) => {
      const responses = await Promise.all(
        pending.map((group) =>
          sendToCoordinator(cluster, group, 'DeleteGroups', { groupsNames: [group] }, signal),
        ),
      )
      return new Map(
        responses.flatMap(({ results }) =>
          results.map(({ groupId, errorCode }) => {
            const what = `delete group ${groupId}`
            return [
              groupId,
              resultOrError(
                errorCode,
                what,
                hintForError(errorCode),
                () => null,
                cluster.needs('delete', { group: groupId }),
              ),
            ] as const
          }),
        ),
      )
    },
  )
}

export async function removeGroupMembers(
  cluster: Cluster,
  group: string,
  groupInstanceIds: readonly string[],
  scope: CallScope,
): Promise<void> {
  requireList('removeGroupMembers', groupInstanceIds, 'billing-0')
  const batch = { what: `remove members of group ${group}`, keys: [...new Set(groupInstanceIds)] }
  await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const reason = 'removed by an administrator'
    const members = pending.map((groupInstanceId) => ({ memberId: '', groupInstanceId, reason }))
    const response = await sendToCoordinator(
      cluster,
      group,
      'LeaveGroup',
      { groupId: group, members },
      signal,
    )
    requireNoError(response.errorCode, batch.what, cluster.needs('read', { group }))
    return new Map(
      response.members.map(({ groupInstanceId, errorCode }) => {
        const what = `remove ${groupInstanceId} from group ${group}`
        const message =
          errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? 'it has no static member of this name' : null
        return [groupInstanceId ?? '', resultOrError(errorCode, what, message, () => null)]
      }),
    )
  })
}

export async function sendToCoordinator<Name extends ApiName>(
  cluster: Cluster,
  group: string,
  api: Name,
  request: RequestInputOf<Name>,
  signal: AbortSignal,
): Promise<ResponseOf<Name>> {
  const coordinator = await findCoordinator(cluster, group, signal)
  return await cluster.request(coordinator, api, request, { signal })
}

function requireNoError(errorCode: number, what: string, needs?: RequiredAcls): void {
  if (errorCode !== ErrorCode.NONE) throw new BrokerError(errorCode, what, null, needs)
}

export function hintForError(errorCode: number): string | null {
  const isBusy =
    errorCode === ErrorCode.UNKNOWN_MEMBER_ID ||
    errorCode === ErrorCode.NON_EMPTY_GROUP ||
    errorCode === ErrorCode.REBALANCE_IN_PROGRESS
  return isBusy ? 'the group has members: stop them first' : null
}

interface TopicNameOrId {
  readonly name: string
  readonly topicId?: Uuid | undefined
}

function resolveTopicName(topics: readonly TopicNameOrId[], { name, topicId }: TopicNameOrId): string {
  return name === '' ? (topics.find((topic) => topic.topicId === topicId)?.name ?? `${topicId}`) : name
}

/** OffsetFetch v10+ identifies topics only by id, so their names may have to be fetched. */
async function createTopicNameResolver(
  cluster: Cluster,
  returned: readonly TopicNameOrId[],
  signal: AbortSignal,
): Promise<(topic: TopicNameOrId) => string> {
  if (returned.every(({ name }) => name !== '')) return ({ name }) => name
  const { topics } = await cluster.requestAny('Metadata', { topics: null }, { signal })
  const known = topics.map(({ name, topicId }) => ({ name: name ?? '', topicId }))
  return (topic) => resolveTopicName(known, topic)
}
