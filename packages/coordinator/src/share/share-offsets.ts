/** DescribeShareGroupOffsets v0–1, and AlterShareGroupOffsets and DeleteShareGroupOffsets v0, which need an empty group. */
import { getOrInsert, type LeaderEpoch, type Offset, type Uuid, ZERO_UUID } from '@millrace/base'
import { type CoordinatorRecord, ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { selectInFlight } from '@millrace/protocol'
import type { GroupContext } from '../consumer/group-change.ts'
import type { Rejection } from '../consumer/validate-heartbeat.ts'
import { NO_COMMIT_WAIT } from '../coordinator-step.ts'
import type { LiveGroups } from '../live-groups.ts'
import type { GroupResponse, TopicView } from '../message.ts'
import { Tombstones } from '../offsets/tombstones.ts'
import { groupBytes } from '../state-bytes.ts'
import { planDropWarnings } from './dropped-dead-letters.ts'
import { newGroupRecord, newStateRecord } from './new-partitions.ts'
import { checkGroupId, checkWriteSize, NO_MEMORY, notShareGroup, writeRejection } from './share-rejections.ts'
import { countRecords, listUnfinished, type PartitionState } from './state-batches.ts'
import { addedBytes, type ShareGroupRecord, topicRecord } from './stored-share-group.ts'

type DescribedGroup = ResponseInputOf<'DescribeShareGroupOffsets'>['groups'][number]
type ChangingApi = 'AlterShareGroupOffsets' | 'DeleteShareGroupOffsets'

const NON_EMPTY: Rejection = {
  errorCode: ErrorCode.NON_EMPTY_GROUP,
  errorMessage: 'The group has members. Stop them first.',
}
const UNKNOWN_PARTITION: Rejection = {
  errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorMessage: 'There is no such topic or partition.',
}
const AT_BEGINNING = {
  startOffset: 0 as Offset,
  isUnfetched: true,
  deliveryCompleteCount: 0,
  discardedCount: 0,
}

/**
 * A group or partition without state gets the start offset −1 and no error, as with OffsetFetch, but a recreated topic gets 0.
 * If the request repeats a whole group, or a partition that has state, the response has it only once.
 * The lag and the locks are left to the caller.
 */
export function handleDescribeShareGroupOffsets(
  context: GroupContext,
  requestId: number,
  request: RequestOf<'DescribeShareGroupOffsets'>,
): void {
  const { live, topics, turn } = context
  const describedStates = new Set<PartitionState>()
  const describedGroups = new Set<string>()
  const recreatedByGroup = new Map<string, ReadonlyMap<Uuid, TopicView>>()
  let endOffset = 0
  const groups = request.groups.flatMap(({ groupId, topics: requested, ...query }): DescribedGroup[] => {
    if (requested === null && describedGroups.has(groupId)) return []
    if (requested === null) describedGroups.add(groupId)
    const group = live.store.get(groupId)
    if (group?.share) endOffset = Math.max(endOffset, group.endOffset)
    const recreated = getOrInsert(recreatedByGroup, groupId, () => findRecreatedTopics(context, groupId))
    const described = (requested ?? listTopics(context, groupId, recreated)).map(
      ({ topicName, partitions }) => {
        const topicId = topics.byName(topicName)?.id ?? ZERO_UUID
        const results = partitions.flatMap((partitionIndex) => {
          const state = group?.share?.state(topicId, partitionIndex)
          const leaderEpoch = Math.max(0, state?.leaderEpoch ?? 0) as LeaderEpoch
          if (state === undefined) {
            const isRecreated =
              partitionIndex >= 0 && partitionIndex < (recreated.get(topicId)?.partitions.length ?? 0)
            return {
              partitionIndex,
              leaderEpoch,
              ...(isRecreated && AT_BEGINNING),
              ...describeInFlight(state, query),
            }
          }
          if (describedStates.has(state)) return []
          describedStates.add(state)
          const { startOffset, discardedCount } = state
          return {
            partitionIndex,
            startOffset,
            leaderEpoch,
            isUnfetched: state.leaderEpoch < 0,
            ...countRecords(state),
            discardedCount,
            ...describeInFlight(state, query),
          }
        })
        return { topicName, topicId, partitions: results }
      },
    )
    return [{ groupId, topics: described }]
  })
  turn.respond(requestId, { groups }, endOffset as Offset)
}

function describeInFlight(state: PartitionState | undefined, query: Parameters<typeof selectInFlight>[1]) {
  if (query.rangesMax < 0) return {}
  if (state === undefined) return { inFlightEndOffset: 0 as Offset }
  const { endOffset, unfinished } = listUnfinished(state)
  return { inFlightEndOffset: endOffset, ...selectInFlight(unfinished, query) }
}

/** The topics that have the name of one that the group has read, and no record of their own yet. */
function findRecreatedTopics({ live, topics }: GroupContext, groupId: string): Map<Uuid, TopicView> {
  const stored = live.store.get(groupId)?.share
  const named = [...(stored?.topicNames() ?? [])].flatMap((name) => topics.byName(name) ?? [])
  return new Map(named.filter(({ id }) => !stored!.topics.has(id)).map((topic) => [topic.id, topic]))
}

function listTopics(
  { live, topics }: GroupContext,
  groupId: string,
  recreated: ReadonlyMap<Uuid, TopicView>,
) {
  const unread = [...recreated.values()].map(({ name, partitions }) => ({
    topicName: name,
    partitions: Array.from({ length: partitions.length }, (_, partition) => partition),
  }))
  const read = [...(live.store.get(groupId)?.share?.topics ?? [])].flatMap(([topicId, { states }]) => {
    const topicName = topics.byId(topicId)?.name
    if (topicName === undefined || states.size === 0) return []
    return { topicName, partitions: [...states.keys()].sort((a, b) => a - b) }
  })
  return [...read, ...unread]
}

/** Creates the group if it doesn't exist. The start offset −1 leaves the choice to `share.auto.offset.reset`. */
export function handleAlterShareGroupOffsets(
  context: GroupContext,
  requestId: number,
  request: RequestOf<'AlterShareGroupOffsets'>,
): void {
  const { live, topics, turn } = context
  const { groupId } = request
  const partitionCount = request.topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
  const rejection =
    checkEmptyShareGroup(live, groupId) ?? checkWriteSize(groupId, partitionCount, 'partitions')
  if (rejection !== null) return turn.respond(requestId, rejection)
  const stored = live.store.get(groupId)?.share
  const records = new Map<string, ShareGroupRecord>()
  const recreated = findRecreatedTopics(context, groupId)
  let grows = false
  const responses = request.topics.map(({ topicName, partitions }) => {
    const topic = topics.byName(topicName)
    const results = partitions.map(({ partitionIndex: partition, startOffset }) => {
      if (topic === undefined || partition < 0 || partition >= topic.partitions.length)
        return { partitionIndex: partition, ...UNKNOWN_PARTITION }
      if (startOffset < -1) {
        const errorMessage = `${startOffset} is not a valid start offset.`
        return { partitionIndex: partition, errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
      }
      const { id: topicId } = topic
      if (stored?.topics.has(topicId) !== true)
        records.set(
          topicId,
          topicRecord(groupId, topic, recreated.has(topicId) ? 0 : topic.partitions.length),
        )
      grows ||= stored?.state(topicId, partition) === undefined
      const leaderEpoch = topic.partitions[partition]?.leaderEpoch
      const record = newStateRecord(live, { groupId, topicId, partition }, startOffset, leaderEpoch)
      records.set(topicId + partition, record)
      return { partitionIndex: partition }
    })
    return { topicName, topicId: topic?.id ?? ZERO_UUID, partitions: results }
  })
  if (
    grows &&
    !live.memory.admit(
      turn.principal,
      groupId,
      'newState',
      groupBytes(groupId) + addedBytes(records.values()),
    )
  )
    return turn.respond(requestId, NO_MEMORY)
  const created = stored || records.size === 0 ? [] : [newGroupRecord(groupId)]
  write(context, requestId, 'AlterShareGroupOffsets', [...created, ...records.values()], { responses })
}

/**
 * Also forgets the deleted topics of these names. If the tombstones don't all fit into one write, the client gets a retriable error,
 * and its retry deletes more.
 */
export function handleDeleteShareGroupOffsets(
  context: GroupContext,
  requestId: number,
  request: RequestOf<'DeleteShareGroupOffsets'>,
): void {
  const { live, topics, turn } = context
  const { groupId } = request
  const stored = live.store.get(groupId)?.share
  const rejection = checkEmptyShareGroup(live, groupId)
  if (rejection !== null || !stored) return turn.respond(requestId, rejection ?? notShareGroup(live, groupId))
  const readNames = stored.topicNames()
  const responses = request.topics.map(({ topicName }) => {
    const topicId = topics.byName(topicName)?.id
    if (readNames.has(topicName)) return { topicName, topicId: topicId ?? ZERO_UUID }
    if (topicId === undefined) return { topicName, topicId: ZERO_UUID, ...UNKNOWN_PARTITION }
    if (!stored.topics.has(topicId))
      return {
        topicName,
        topicId: ZERO_UUID,
        ...UNKNOWN_PARTITION,
        errorMessage: 'The group has no offsets in this topic.',
      }
    return { topicName, topicId }
  })
  const tombstones = new Tombstones()
  const names = new Set(request.topics.map(({ topicName }) => topicName))
  const isFinished = [...stored.topics].every(([topicId, { name }]) => {
    const topicName = name || topics.byId(topicId)?.name
    return (
      topicName === undefined ||
      !names.has(topicName) ||
      tombstones.addShareRecords(stored.topicRecords(topicId))
    )
  })
  const response = isFinished ? { responses } : { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }
  write(context, requestId, 'DeleteShareGroupOffsets', tombstones.records, response)
}

function checkEmptyShareGroup(live: LiveGroups, groupId: string): Rejection | null {
  const rejection = checkGroupId(groupId)
  if (rejection !== null) return rejection
  if (live.hasOtherTypeThanShare(groupId)) return notShareGroup(live, groupId)
  return live.shareGroups.has(groupId) ? NON_EMPTY : null
}

function write(
  { live, turn }: GroupContext,
  requestId: number,
  api: ChangingApi,
  records: readonly CoordinatorRecord[],
  response: GroupResponse,
): void {
  if (records.length === 0) return turn.respond(requestId, response, NO_COMMIT_WAIT)
  const dropWarnings = planDropWarnings(live, records)
  turn.write({
    records,
    onAppended: (nextTurn, endOffset) => {
      nextTurn.effects.push(...dropWarnings(endOffset))
      nextTurn.respond(requestId, response, endOffset)
    },
    onRefused: (nextTurn, error) => nextTurn.respond(requestId, writeRejection(api, error)),
  })
}
