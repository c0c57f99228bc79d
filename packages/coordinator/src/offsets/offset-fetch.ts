/**
 * OffsetFetch v1–10: the newest committed offsets in the log. It doesn't wait for their records to be replicated, for
 * two reasons: the consumer has already processed everything below a committed offset, and a new leader's high
 * watermark may still be below acknowledged commits. After a failover, a consumer may read records again, but never
 * skips any.
 *
 * A group or partition without an offset gets −1 and no error. Requests name one group up to v7, and a list from v8 on.
 * If the request repeats a whole group, or an offset that has metadata, the response has it only once.
 *
 * Offsets of open transactions are never returned. With `requireStable`, their partitions get UNSTABLE_OFFSET_COMMIT,
 * so that a new owner waits for the transaction of the former owner (KIP-447).
 *
 * With `includeExpired`, a partition without an offset gets its expired offset. With `includeUncommitted`, it gets that, or else 0
 * if it was created after the group began to read the topic.
 */
import { NO_LEADER_EPOCH, NO_OFFSET, type Offset, type Uuid, ZERO_UUID } from '@millrace/base'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { validateMemberEpoch } from '../consumer/offset-fencing.ts'
import type { GroupStore } from '../group-store.ts'
import type { LiveGroups } from '../live-groups.ts'
import type { GroupCluster, TopicsView, TopicView } from '../message.ts'
import type { CommittedOffset } from '../stored-group.ts'
import { requestedTopic } from './requested-topic.ts'

type Request = RequestOf<'OffsetFetch'>
type GroupTopics = Request['groups'][number]['topics']
type FetchedTopic = ReturnType<typeof fetchTopicOffsets>

interface OffsetFetchContext {
  readonly store: GroupStore
  readonly cluster: GroupCluster
  readonly topics: TopicsView
  readonly version: number
  readonly requireStable: boolean
  readonly includeUncommitted: boolean
  readonly includeExpired: boolean
  /** The offsets with commit metadata that are already in the response, so that each is returned only once. */
  readonly answered: Set<object>
}

export function handleOffsetFetch(
  { store, cluster }: LiveGroups,
  topics: TopicsView,
  version: number,
  request: Request,
): ResponseInputOf<'OffsetFetch'> {
  const fetch: OffsetFetchContext = {
    store,
    cluster,
    topics,
    version,
    requireStable: request.requireStable,
    includeUncommitted: request.includeUncommitted,
    includeExpired: request.includeExpired || request.includeUncommitted,
    answered: new Set(),
  }
  const offsetsOf = (groupId: string, requested: GroupTopics) =>
    requested === null
      ? fetchAllOffsets(fetch, groupId)
      : requested.map((topic) => fetchTopicOffsets(fetch, groupId, topic))
  if (version < 8) {
    const requested = request.topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null
    return { topics: offsetsOf(request.groupId, requested) }
  }
  const fullyFetchedGroups = new Set<string>()
  const groups = request.groups.filter(
    ({ groupId, topics: requested }) =>
      requested !== null || (!fullyFetchedGroups.has(groupId) && fullyFetchedGroups.add(groupId).size > 0),
  )
  return {
    groups: groups.map((group) => {
      const { groupId } = group
      const errorCode = validateFetchingMember(fetch, group)
      return {
        groupId,
        errorCode,
        topics: errorCode === ErrorCode.NONE ? offsetsOf(groupId, group.topics) : [],
      }
    }),
  }
}

/** Checks the member id and epoch that consumer-protocol members send from v9 on. Admin tools send neither. */
function validateFetchingMember(
  { store, topics, version }: OffsetFetchContext,
  { groupId, memberId, memberEpoch, topics: requested }: Request['groups'][number],
): ErrorCode {
  const group = store.get(groupId)?.consumer
  if (!group) return ErrorCode.NONE
  // Some classic members give their id without an epoch.
  const hasNoEpoch = memberId === null || Boolean(group.members.get(memberId)?.classicMemberMetadata)
  if (hasNoEpoch && memberEpoch < 0) return ErrorCode.NONE
  const getPartitions = () =>
    requested?.map((topic) => ({
      topicId: requestedTopic(topics, topic, version)?.id,
      partitions: topic.partitionIndexes,
    })) ?? null
  return validateMemberEpoch(group, memberId ?? '', memberEpoch, getPartitions)
}

function fetchTopicOffsets(
  fetch: OffsetFetchContext,
  groupId: string,
  { name: requestedName, topicId, partitionIndexes }: NonNullable<GroupTopics>[number],
) {
  const { store, topics, version, answered } = fetch
  const view = requestedTopic(topics, { name: requestedName, topicId }, version)
  const name = view?.name ?? requestedName
  const isUnknownId = view === undefined && version >= 10 && (topicId !== ZERO_UUID || requestedName === '')
  // Without these, a member that joins right after a topic's restore would find no offsets, and might skip to the end.
  const restored = fetch.cluster.restoredOffsets?.(groupId).find((one) => one.topicId === view?.id)
  const partitions = partitionIndexes.flatMap((partitionIndex) => {
    if (isUnknownId) return partitionErrorResponse(partitionIndex, ErrorCode.UNKNOWN_TOPIC_ID)
    if (isUnstable(fetch, groupId, name, partitionIndex))
      return partitionErrorResponse(partitionIndex, ErrorCode.UNSTABLE_OFFSET_COMMIT)
    const committed = store.committedOffset(groupId, name, partitionIndex)
    const isCurrent = committed !== undefined && matchesTopicId(committed, view?.id)
    const mayResume = fetch.includeExpired && !isCurrent && view !== undefined && restored === undefined
    const uncommitted = mayResume ? findUncommittedOffset(fetch, groupId, view, partitionIndex) : undefined
    const found = uncommitted ?? committed
    if (found !== undefined && found.metadata !== '') {
      if (answered.has(found)) return []
      answered.add(found)
    }
    if (isCurrent) return partitionResponse(partitionIndex, committed)
    if (uncommitted !== undefined)
      return { ...partitionResponse(partitionIndex, uncommitted), isUncommitted: true }
    return partitionResponse(
      partitionIndex,
      restored?.offsets.find(({ partition }) => partition === partitionIndex),
    )
  })
  return { name, topicId, partitions }
}

function findUncommittedOffset(
  { store, includeUncommitted }: OffsetFetchContext,
  groupId: string,
  topic: TopicView,
  partition: number,
): Pick<CommittedOffset, 'offset' | 'metadata'> | undefined {
  const former = store.former.ofGroup(groupId)?.get(topic.name)?.get(partition)
  if (former?.topicId === topic.id) return former
  const isNew = includeUncommitted && partition >= (store.firstPartitionCount(groupId, topic) ?? Infinity)
  return isNew ? { offset: 0 as Offset, metadata: '' } : undefined
}

/** As in Kafka, this leaves out a partition that has only a pending offset. */
function fetchAllOffsets(fetch: OffsetFetchContext, groupId: string) {
  const { store, topics, version, cluster } = fetch
  const restored = (cluster.restoredOffsets?.(groupId) ?? []).flatMap(({ topicId }) => {
    const topic = topics.byId(topicId)
    if (topic === undefined) return []
    const partitionIndexes = Array.from({ length: topic.partitions.length }, (_, index) => index)
    const all = fetchTopicOffsets(fetch, groupId, { name: topic.name, topicId, partitionIndexes })
    return [
      {
        ...all,
        partitions: all.partitions.filter(
          (one) => one.committedOffset >= 0 || one.errorCode !== ErrorCode.NONE,
        ),
      },
    ]
  })
  const stored = [...(store.get(groupId)?.offsets ?? [])].flatMap(([name, partitions]) => {
    const topicId = topics.byName(name)?.id
    if (restored.some((one) => one.name === name)) return []
    if (topicId === undefined && version >= 10) return []
    const known = [...partitions].filter(([, committed]) => matchesTopicId(committed, topicId))
    if (known.length === 0) return []
    const fetchedPartitions = known.map(([partitionIndex, committed]) =>
      isUnstable(fetch, groupId, name, partitionIndex)
        ? partitionErrorResponse(partitionIndex, ErrorCode.UNSTABLE_OFFSET_COMMIT)
        : partitionResponse(partitionIndex, committed),
    )
    return [{ name, topicId: topicId ?? ZERO_UUID, partitions: fetchedPartitions }]
  })
  return addFormerOffsets(fetch, groupId, [...stored, ...restored])
}

function addFormerOffsets(fetch: OffsetFetchContext, groupId: string, found: readonly FetchedTopic[]) {
  const { store, topics } = fetch
  const former = store.former.ofGroup(groupId)
  // A share group may have taken the id of an expired group.
  if (!fetch.includeExpired || former === undefined || store.get(groupId)?.share) return found
  const byName = new Map(found.map((topic) => [topic.name, topic]))
  for (const [name, partitions] of former) {
    const topicId = topics.byName(name)?.id
    if (topicId === undefined) continue
    const known = byName.get(name)?.partitions ?? []
    const listed = new Set(known.map(({ partitionIndex }) => partitionIndex))
    const partitionIndexes = [...partitions.keys()].filter((index) => !listed.has(index))
    const added = fetchTopicOffsets(fetch, groupId, { name, topicId, partitionIndexes }).partitions.filter(
      (one) => 'isUncommitted' in one || one.errorCode !== ErrorCode.NONE,
    )
    if (added.length > 0) byName.set(name, { name, topicId, partitions: [...known, ...added] })
  }
  return [...byName.values()]
}

function isUnstable(
  { store, requireStable }: OffsetFetchContext,
  group: string,
  topic: string,
  partition: number,
): boolean {
  return requireStable && store.pending.forPartition({ group, topic, partition }).length > 0
}

function partitionErrorResponse(partitionIndex: number, errorCode: ErrorCode) {
  return { ...partitionResponse(partitionIndex, undefined), errorCode }
}

/** False if the offset was committed for a deleted topic of the same name. */
export function matchesTopicId({ topicId }: CommittedOffset, currentId: Uuid | undefined): boolean {
  return topicId === ZERO_UUID || currentId === undefined || topicId === currentId
}

function partitionResponse(partitionIndex: number, committed: Partial<CommittedOffset> | undefined) {
  return {
    partitionIndex,
    committedOffset: committed?.offset ?? NO_OFFSET,
    committedLeaderEpoch: committed?.leaderEpoch ?? NO_LEADER_EPOCH,
    // Send an empty string instead of null, because kafkajs and other clients rely on that.
    metadata: committed?.metadata ?? '',
    errorCode: ErrorCode.NONE as ErrorCode,
  }
}
