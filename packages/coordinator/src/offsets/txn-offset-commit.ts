/**
 * Handles TxnOffsetCommit v0–6, and the markers that end transactions. The accepted offsets are written as one transactional
 * batch, and stay pending until the transaction's marker arrives. The broker has already verified the transaction with the
 * transaction coordinator.
 *
 * An offset is written even if it equals the committed offset, because it must override every earlier commit.
 */
import { coordinatorRecord, type CoordinatorRecord, ErrorCode, type RequestOf } from '@millrace/protocol'
import { validateMember } from '../classic/validate-member.ts'
import { validateMemberEpoch } from '../consumer/offset-fencing.ts'
import type { TopicView, TransactionMarker } from '../message.ts'
import { partitionKey } from '../pending-offsets.ts'
import { toCoordinatorError, groupErrorResponse } from '../error-responses.ts'
import type { CoordinatorStep } from '../coordinator-step.ts'
import { CommitMemory, type TopicLookup } from './commit-memory.ts'
import {
  type CommitPartition,
  failAcceptedPartitions,
  toCommittedOffset,
  validateCommitPartition,
} from './commit-rules.ts'
import type { CommitContext } from './offset-commit.ts'
import { requestedTopic } from './requested-topic.ts'

type Request = RequestOf<'TxnOffsetCommit'>

/**
 * Near the memory limit, an offset commit is rejected if more than this many other open transactions have committed an offset for
 * the same group and partition.
 */
const OTHER_PENDING_MAX = 2

/** From this version on, topics have ids, and producers handle the errors that earlier ones get as ILLEGAL_GENERATION (KIP-1319). */
const TOPIC_ID_VERSION = 6

export function handleTxnOffsetCommit(commit: CommitContext<Request>): void {
  const { turn, requestId, version, request } = commit
  const errorCode = validateTxnCommit(commit)
  if (errorCode !== ErrorCode.NONE) {
    return turn.respond(
      requestId,
      groupErrorResponse({ api: 'TxnOffsetCommit', version, body: request }, errorCode),
    )
  }
  const records = new Map<string, CoordinatorRecord>()
  const lookUp: TopicLookup = (topic) => requestedTopic(commit.topics, topic, version, TOPIC_ID_VERSION)
  const memory = new CommitMemory(commit, true, lookUp)
  const topics = request.topics.map((topic) => {
    const view = lookUp(topic)
    const isUnknownId = view === undefined && version >= TOPIC_ID_VERSION && topic.name === ''
    const partitions = topic.partitions.map((partition) => ({
      partitionIndex: partition.partitionIndex,
      errorCode: isUnknownId
        ? ErrorCode.UNKNOWN_TOPIC_ID
        : commitPartition(commit, view, partition, records, memory),
    }))
    return { name: topic.name, topicId: topic.topicId, partitions }
  })
  if (records.size === 0) return turn.respond(requestId, { topics })
  turn.write({
    records: [...records.values()],
    isAtomic: true,
    producer: { producerId: request.producerId, producerEpoch: request.producerEpoch },
    onAppended: (nextTurn, endOffset) => nextTurn.respond(requestId, { topics }, endOffset),
    onRefused: (nextTurn, error) =>
      nextTurn.respond(
        requestId,
        failAcceptedPartitions(topics, toCoordinatorError('TxnOffsetCommit', error)),
      ),
  })
}

/**
 * Fences a producer whose consumer is no longer a current member of the group (KIP-447). A commit without a member id always
 * passes, because versions before 3 can't send one.
 */
function validateTxnCommit({ live, topics, version, request }: CommitContext<Request>): ErrorCode {
  const { groupId, memberId, groupInstanceId, generationId } = request
  if (groupId === '') return ErrorCode.INVALID_GROUP_ID
  if (live.store.get(groupId)?.share) return ErrorCode.GROUP_ID_NOT_FOUND
  const forVersion = (errorCode: ErrorCode): ErrorCode =>
    version >= TOPIC_ID_VERSION ? errorCode : ErrorCode.ILLEGAL_GENERATION
  const group = live.getClassic(groupId)
  const isEmpty = live.getNonEmptyGroup(groupId) === undefined
  if (generationId < 0 && (isEmpty || (memberId === '' && groupInstanceId === null))) return ErrorCode.NONE
  const consumerGroup = live.consumerGroups.get(groupId)
  if (consumerGroup !== undefined) {
    const errorCode = validateMemberEpoch(consumerGroup.stored, memberId, generationId, () =>
      request.topics.map((topic) => ({
        topicId: requestedTopic(topics, topic, version, TOPIC_ID_VERSION)?.id,
        partitions: topic.partitions.map(({ partitionIndex }) => partitionIndex),
      })),
    )
    return errorCode === ErrorCode.STALE_MEMBER_EPOCH ? forVersion(errorCode) : errorCode
  }
  if (group === undefined && live.store.get(groupId) === undefined)
    return forVersion(ErrorCode.GROUP_ID_NOT_FOUND)
  const member = validateMember(group, memberId, groupInstanceId)
  if (typeof member === 'number') return member
  return generationId === group!.generationId ? ErrorCode.NONE : ErrorCode.ILLEGAL_GENERATION
}

/** @returns the partition's error code. On success a record is added. */
function commitPartition(
  { live, turn, request }: CommitContext<Request>,
  topic: TopicView | undefined,
  partition: CommitPartition,
  records: Map<string, CoordinatorRecord>,
  memory: CommitMemory,
): ErrorCode {
  const errorCode = validateCommitPartition(live, topic, partition)
  if (topic === undefined || errorCode !== ErrorCode.NONE) return errorCode
  const key = { group: request.groupId, topic: topic.name, partition: partition.partitionIndex }
  const before = live.store.committedOffset(key.group, key.topic, key.partition)
  const others = live.store.pending
    .forPartition(key)
    .filter(({ producerId }) => producerId !== request.producerId)
  const isPilingUp = others.length > OTHER_PENDING_MAX
  if (!memory.admitsOffset(before, partition) || (isPilingUp && !memory.admits('largeGroupOffsets')))
    return ErrorCode.INVALID_COMMIT_OFFSET_SIZE
  const value = toCommittedOffset(partition, topic, { live, turn, request })
  records.set(partitionKey(key), coordinatorRecord('OffsetCommit', key, value))
  return ErrorCode.NONE
}

/**
 * Writes the marker even if the producer has no pending offsets. The partition must learn the producer's new epoch, to
 * reject late commits. The response has the partition's own error codes, as for a marker of any other topic.
 */
export function handleMarker(turn: CoordinatorStep, requestId: number, marker: TransactionMarker): void {
  turn.write({
    records: [],
    marker,
    onAppended: (nextTurn, endOffset) =>
      nextTurn.respond(requestId, { errorCode: ErrorCode.NONE }, endOffset),
    onRefused: (nextTurn, errorCode) => nextTurn.respond(requestId, { errorCode }),
  })
}
