/** Reads, sets and deletes the start offsets of a share group (KIP-932). They take the place of committed offsets. */
import type { Offset } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { requireBetween } from '../client-options.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { withVersionFallback } from '../cluster/older-brokers.ts'
import { groupByTopic, partitionName, type TopicPartition } from '../cluster/topic-partition.ts'
import { BrokerError, ConfigError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { OTHER_GROUP_TYPE_ERRORS, requireFirstGroup } from './describe-groups.ts'
import { compareTopicPartitions, hintForError, sendToCoordinator } from './group-operations.ts'
import type { CommittedOffset } from './group-operations.ts'
import { type OffsetTarget, requireSameTopics } from './offset-target.ts'
import { requireList } from './require-list.ts'

const DELETED_TOPIC_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
])
const UNREADABLE = { startOffset: -1, lag: -1, acquiredCount: -1, discardedCount: -1 }

export interface ShareOffsetFilter {
  /**
   * Lists a partition with the offset −1 if it has no start offset yet, or if the broker can't describe it now. Otherwise the former
   * is left out, and the latter fails the call.
   */
  readonly includeNegative?: boolean | undefined
  /** Leaves out the partitions whose state no leader has loaded since the last reset. A leader loads it only for a fetch. Kafka does not tell. */
  readonly isFetchedOnly?: boolean
}

/** @returns the offsets, sorted by topic and partition; empty if there is no such share group */
export async function listShareOffsets(
  cluster: Cluster,
  group: string,
  { includeNegative = false, isFetchedOnly = false }: ShareOffsetFilter,
  scope: CallScope,
): Promise<CommittedOffset[]> {
  const what = `list the offsets of group ${group}`
  const list = async (signal: AbortSignal): Promise<CommittedOffset[]> => {
    const request = { groups: [{ groupId: group, topics: null }] }
    const response = await sendToCoordinator(cluster, group, 'DescribeShareGroupOffsets', request, signal)
    const { errorCode, errorMessage, topics } = requireFirstGroup(what, response)
    if (OTHER_GROUP_TYPE_ERRORS.has(errorCode)) return []
    if (errorCode !== ErrorCode.NONE)
      throw new BrokerError(errorCode, what, errorMessage, cluster.needs('describe', { group }))
    return topics.flatMap(({ topicName: topic, partitions }) =>
      partitions.flatMap((found) => {
        if (DELETED_TOPIC_ERRORS.has(found.errorCode)) return []
        const isReadable = found.errorCode === ErrorCode.NONE
        if (!isReadable && !includeNegative) throw new BrokerError(found.errorCode, what, found.errorMessage)
        const { startOffset: offset, lag, acquiredCount, discardedCount } = isReadable ? found : UNREADABLE
        const isUnfetched = found.isUnfetched || found.leaderEpoch < 0
        if ((offset < 0 && !includeNegative) || (isUnfetched && isFetchedOnly)) return []
        const share = {
          lag: knownCount(lag),
          acquiredCount: knownCount(acquiredCount),
          discardedCount: knownCount(discardedCount),
          ...(isReadable && found.archivingCount > 0 && { archivingCount: found.archivingCount }),
        }
        return { topic, partition: found.partitionIndex, offset, metadata: '', share }
      }),
    )
  }
  const offsets = await cluster.retrying(what, scope, (signal) =>
    withVersionFallback(
      () => list(signal),
      () => Promise.resolve([]),
    ),
  )
  return offsets.sort(compareTopicPartitions)
}

/** Creates the share group if it does not exist. @throws BrokerError NON_EMPTY_GROUP */
export async function alterShareOffsets(
  cluster: Cluster,
  group: string,
  offsets: readonly OffsetTarget[],
  scope: CallScope,
): Promise<void> {
  requireList('alterGroupOffsets', offsets, { topic: 'orders', partition: 0, offset: 42 })
  for (const { offset } of offsets) requireBetween('offset', offset, 0, Number.MAX_SAFE_INTEGER)
  const batch = { what: `alter offsets of group ${group}`, keys: offsets.map((each) => partitionName(each)) }
  await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const open = new Set(pending)
    const asked = offsets.filter((each) => open.has(partitionName(each)))
    // The request has no field for topic ids, so each attempt checks them first.
    const withIds = asked.filter(({ topicId }) => topicId !== undefined)
    if (withIds.length > 0) await cluster.refresh(withIds.map(({ topic }) => topic))
    requireSameTopics(cluster, group, withIds)
    const topics = groupByTopic(asked).map(([topicName, targets]) => ({
      topicName,
      partitions: targets.map(({ partition, offset }) => ({
        partitionIndex: partition,
        startOffset: offset as Offset,
      })),
    }))
    const request = { groupId: group, topics }
    const response = await sendToCoordinator(cluster, group, 'AlterShareGroupOffsets', request, signal)
    requireGroupSuccess(response, batch.what, cluster.needs('read', { group }))
    return new Map(
      response.responses.flatMap(({ topicName: topic, partitions }) =>
        partitions.map(({ partitionIndex: partition, errorCode, errorMessage }) => {
          const key = partitionName({ topic, partition })
          const what = `set the offset of ${key} in group ${group}`
          const needs = cluster.needs('read', { topic })
          return [key, resultOrError(errorCode, what, errorMessage, () => null, needs)] as const
        }),
      ),
    )
  })
}

/**
 * @throws ConfigError if `partitions` omits a partition for which the group has a start offset, because the API deletes the
 *   offsets of whole topics
 * @throws BrokerError NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND
 */
export async function deleteShareOffsets(
  cluster: Cluster,
  group: string,
  partitions: readonly TopicPartition[],
  scope: CallScope,
): Promise<void> {
  const topics = new Set(partitions.map(({ topic }) => topic))
  const named = new Set(partitions.map((each) => partitionName(each)))
  const omitted = (await listShareOffsets(cluster, group, {}, scope)).find(
    (each) => topics.has(each.topic) && !named.has(partitionName(each)),
  )
  if (omitted !== undefined)
    throw new ConfigError(
      `the offsets of share group ${group} can only be deleted for whole topics, and the list lacks ${partitionName(omitted)}`,
    )
  const batch = { what: `delete offsets of group ${group}`, keys: [...topics] }
  await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const request = { groupId: group, topics: pending.map((topicName) => ({ topicName })) }
    const response = await sendToCoordinator(cluster, group, 'DeleteShareGroupOffsets', request, signal)
    requireGroupSuccess(response, batch.what, cluster.needs('delete', { group }))
    return new Map(
      response.responses.map(({ topicName: topic, errorCode, errorMessage }) => {
        const what = `delete the offsets of ${topic}`
        const needs = cluster.needs('read', { topic })
        return [topic, resultOrError(errorCode, what, errorMessage, () => null, needs)]
      }),
    )
  })
}

function requireGroupSuccess(
  { errorCode, errorMessage }: { readonly errorCode: number; readonly errorMessage: string | null },
  what: string,
  needs: ReturnType<Cluster['needs']>,
): void {
  if (errorCode !== ErrorCode.NONE)
    throw new BrokerError(errorCode, what, hintForError(errorCode) ?? errorMessage, needs)
}

function knownCount(count: number): number | null {
  return count < 0 ? null : count
}
