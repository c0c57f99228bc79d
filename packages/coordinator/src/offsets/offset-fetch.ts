/**
 * OffsetFetch v1–10: the newest committed offsets in the log. It doesn't wait for their records to be replicated, for
 * two reasons: the consumer has already processed everything below a committed offset, and a new leader's high
 * watermark may still be below acknowledged commits. After a failover, a consumer may read records again, but never
 * skips any.
 *
 * A group or partition without an offset gets −1 and no error. Requests name one group up to v7, and a list from v8 on.
 * If the request repeats a whole group, or an offset that has metadata, the answer has it only once.
 */
import { NO_LEADER_EPOCH, NO_OFFSET, type Uuid, ZERO_UUID } from '@millrace/base'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { GroupStore } from '../group-store.ts'
import type { TopicsView } from '../message.ts'
import type { CommittedOffset } from '../stored-group.ts'
import { requestedTopic } from './requested-topic.ts'

type Request = RequestOf<'OffsetFetch'>
type GroupTopics = Request['groups'][number]['topics']

export function handleOffsetFetch(
  store: GroupStore,
  topics: TopicsView,
  version: number,
  request: Request,
): ResponseInputOf<'OffsetFetch'> {
  const answered = new Set<CommittedOffset>()
  const fetch = (groupId: string, asked: GroupTopics) =>
    asked === null
      ? allOffsets(store, topics, groupId, version)
      : asked.map((topic) => askedOffsets(store, topics, groupId, topic, version, answered))
  if (version < 8) {
    const asked = request.topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null
    return { topics: fetch(request.groupId, asked) }
  }
  const whole = new Set<string>()
  const groups = request.groups.filter(
    ({ groupId, topics: asked }) => asked !== null || (!whole.has(groupId) && whole.add(groupId).size > 0),
  )
  return {
    groups: groups.map(({ groupId, topics: asked }) => ({ groupId, topics: fetch(groupId, asked) })),
  }
}

function askedOffsets(
  store: GroupStore,
  topics: TopicsView,
  groupId: string,
  { name: askedName, topicId, partitionIndexes }: NonNullable<GroupTopics>[number],
  version: number,
  answered: Set<CommittedOffset>,
) {
  const view = requestedTopic(topics, { name: askedName, topicId }, version)
  const name = view?.name ?? askedName
  const isUnknownId = view === undefined && version >= 10 && (topicId !== ZERO_UUID || askedName === '')
  const partitions = partitionIndexes.flatMap((partitionIndex) => {
    if (isUnknownId) return { ...fetched(partitionIndex, undefined), errorCode: ErrorCode.UNKNOWN_TOPIC_ID }
    const committed = store.committedOffset(groupId, name, partitionIndex)
    if (committed !== undefined && committed.metadata !== '') {
      if (answered.has(committed)) return []
      answered.add(committed)
    }
    return fetched(partitionIndex, committed && isOfTopic(committed, view?.id) ? committed : undefined)
  })
  return { name, topicId, partitions }
}

function allOffsets(store: GroupStore, topics: TopicsView, groupId: string, version: number) {
  return [...(store.get(groupId)?.offsets ?? [])].flatMap(([name, partitions]) => {
    const topicId = topics.byName(name)?.id
    if (topicId === undefined && version >= 10) return []
    const known = [...partitions].filter(([, committed]) => isOfTopic(committed, topicId))
    if (known.length === 0) return []
    const fetchedPartitions = known.map(([partitionIndex, committed]) => fetched(partitionIndex, committed))
    return [{ name, topicId: topicId ?? ZERO_UUID, partitions: fetchedPartitions }]
  })
}

/** False if the offset was committed for a deleted topic of the same name. */
export function isOfTopic({ topicId }: CommittedOffset, currentId: Uuid | undefined): boolean {
  return topicId === ZERO_UUID || currentId === undefined || topicId === currentId
}

function fetched(partitionIndex: number, committed: CommittedOffset | undefined) {
  return {
    partitionIndex,
    committedOffset: committed?.offset ?? NO_OFFSET,
    committedLeaderEpoch: committed?.leaderEpoch ?? NO_LEADER_EPOCH,
    // Never null: kafkajs and others count on it.
    metadata: committed?.metadata ?? '',
    errorCode: ErrorCode.NONE,
  }
}
