/**
 * OffsetCommit v0–10. Each partition gets its own error code; the accepted offsets are written as one batch.
 *
 * An offset that is committed again unchanged is written only once a minute, because many clients commit on a timer,
 * whether they have consumed anything or not.
 */
import { NO_LEADER_EPOCH, NO_TIMESTAMP, type Offset, type TimestampMs, ZERO_UUID } from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecord, ErrorCode, type RequestOf } from '@millrace/protocol'
import type { LiveGroups } from '../live-groups.ts'
import { validateMember } from '../classic/validate-member.ts'
import type { ConsumerGroup } from '../consumer/consumer-group.ts'
import { validateMemberEpoch } from '../consumer/offset-fencing.ts'
import type { TopicsView, TopicView } from '../message.ts'
import { partitionKey } from '../pending-offsets.ts'
import { toCoordinatorError, groupErrorResponse } from '../error-responses.ts'
import type { CommittedOffset } from '../stored-group.ts'
import { NO_COMMIT_WAIT, type CoordinatorStep } from '../coordinator-step.ts'
import { CommitMemory } from './commit-memory.ts'
import { toCommittedOffset, validateCommitPartition, failAcceptedPartitions } from './commit-rules.ts'
import { requestedTopic } from './requested-topic.ts'

/** An unchanged offset is written again after this time, or after a thousandth of the retention, which counts from that write. */
const REWRITE_INTERVAL_MS = 60_000

type Request = RequestOf<'OffsetCommit'>
type Partition = Request['topics'][number]['partitions'][number]

export interface CommitContext<Body = Request> {
  readonly live: LiveGroups
  readonly topics: TopicsView
  readonly turn: CoordinatorStep
  readonly requestId: number
  readonly version: number
  readonly request: Body
}

export function handleOffsetCommit(commit: CommitContext): void {
  const { live, turn, requestId, version, request } = commit
  const errorCode = validateAndRenewSession(commit)
  if (errorCode !== ErrorCode.NONE) {
    return turn.respond(
      requestId,
      groupErrorResponse({ api: 'OffsetCommit', version, body: request }, errorCode),
    )
  }
  // Write one record per partition, even if the request lists a partition several times. Otherwise the coordinator would have to
  // read the duplicates whenever it loads the log.
  const records = new Map<string, CoordinatorRecord>()
  const memory = new CommitMemory(commit, false, (topic) => requestedTopic(commit.topics, topic, version))
  const topics = request.topics.map((topic) => {
    const view = requestedTopic(commit.topics, topic, version)
    const isUnknownId = view === undefined && version >= 10 && topic.name === ''
    const partitions = topic.partitions.map((partition) => ({
      partitionIndex: partition.partitionIndex,
      errorCode: isUnknownId
        ? ErrorCode.UNKNOWN_TOPIC_ID
        : commitPartition(commit, view, partition, records, memory),
    }))
    return { name: topic.name, topicId: topic.topicId, partitions }
  })
  const respond = (nextTurn: CoordinatorStep, committedOffset: Offset) =>
    nextTurn.respond(requestId, { topics }, committedOffset)
  if (records.size === 0) return respond(turn, live.store.get(request.groupId)?.endOffset ?? NO_COMMIT_WAIT)
  turn.write({
    records: [...records.values()],
    isAtomic: true,
    onAppended: respond,
    onRefused: (nextTurn, error) =>
      nextTurn.respond(requestId, failAcceptedPartitions(topics, toCoordinatorError('OffsetCommit', error))),
  })
}

/**
 * Checks that the sender may commit offsets, and renews its session if it is a classic member. A commit without a member id and
 * generation is accepted only if the group is empty.
 */
function validateAndRenewSession(commit: CommitContext): ErrorCode {
  const { live, turn, version, request } = commit
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = request
  if (live.store.get(groupId)?.share) return ErrorCode.GROUP_ID_NOT_FOUND
  const consumerGroup = live.consumerGroups.get(groupId)
  if (consumerGroup !== undefined) return validateConsumerGroupCommit(commit, consumerGroup)
  const group = live.getClassic(groupId)
  const isEmpty = group === undefined || group.state === 'Empty'
  if (isEmpty && generationId < 0) return ErrorCode.NONE
  if (group === undefined && live.store.get(groupId) === undefined) {
    return version >= 9 ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION
  }
  const member = validateMember(group, memberId, groupInstanceId)
  if (typeof member === 'number') return member
  if (generationId !== group!.generationId) return ErrorCode.ILLEGAL_GENERATION
  // The member has joined this generation but has no assignment yet, so it can't have consumed anything in
  // this generation.
  if (group!.state === 'CompletingRebalance') return ErrorCode.REBALANCE_IN_PROGRESS
  live.renewSession(member, turn.now.monoMs)
  return ErrorCode.NONE
}

function validateConsumerGroupCommit(
  { topics, turn, version, request }: CommitContext,
  group: ConsumerGroup,
): ErrorCode {
  const { memberId, generationIdOrMemberEpoch: epoch } = request
  // Fence a static member that a new instance has replaced. Kafka returns UNKNOWN_MEMBER_ID, which makes the old instance rejoin
  // and displace the new one.
  const isDisplaced =
    !group.members.has(memberId) && group.stored.staticMembers.has(request.groupInstanceId ?? '')
  if (isDisplaced) return ErrorCode.FENCED_INSTANCE_ID
  const classic = group.stored.members.get(memberId)?.classicMemberMetadata
  if (classic === null && version < 9) return ErrorCode.UNSUPPORTED_VERSION
  const errorCode = validateMemberEpoch(group.stored, memberId, epoch, () =>
    request.topics.map((topic) => ({
      topicId: requestedTopic(topics, topic, version)?.id,
      partitions: topic.partitions.map(({ partitionIndex }) => partitionIndex),
    })),
  )
  if (classic && errorCode === ErrorCode.NONE)
    group.renewSession(group.members.get(memberId)!, turn.now.monoMs)
  return errorCode
}

/** @returns the partition's error code. On success a record is added, unless the same offset is stored already. */
function commitPartition(
  { live, turn, request }: CommitContext,
  topic: TopicView | undefined,
  partition: Partition,
  records: Map<string, CoordinatorRecord>,
  memory: CommitMemory,
): ErrorCode {
  const errorCode = validateCommitPartition(live, topic, partition)
  if (topic === undefined || errorCode !== ErrorCode.NONE) return errorCode
  const key = { group: request.groupId, topic: topic.name, partition: partition.partitionIndex }
  const before = live.store.committedOffset(key.group, key.topic, key.partition)
  if (!memory.admitsOffset(before, partition)) return ErrorCode.INVALID_COMMIT_OFFSET_SIZE
  const value = withRetention(
    toCommittedOffset(partition, topic, { live, turn, request }),
    request.retentionTimeMs,
  )
  // Write even an unchanged offset if a transaction has one pending, because this commit must supersede it.
  const isNeedless =
    before !== undefined &&
    isRedundantCommit(before, value, live.config.offsetsRetentionMs) &&
    live.store.pending.forPartition(key).length === 0
  if (isNeedless) records.delete(partitionKey(key))
  else records.set(partitionKey(key), coordinatorRecord('OffsetCommit', key, value))
  return ErrorCode.NONE
}

function withRetention(value: CommittedOffset, retentionTimeMs: number): CommittedOffset {
  if (retentionTimeMs < 0) return value
  // Drop the fields that the record version with an expiry time can't store, or the state would differ after a reload.
  const expireTimestamp = Math.min(
    value.commitTimestamp + retentionTimeMs,
    Number.MAX_SAFE_INTEGER,
  ) as TimestampMs
  return {
    ...value,
    expireTimestamp,
    leaderEpoch: NO_LEADER_EPOCH,
    topicId: ZERO_UUID,
    firstPartitionCount: 0,
  }
}

function isRedundantCommit(before: CommittedOffset, value: CommittedOffset, retentionMs: number): boolean {
  return (
    before.offset === value.offset &&
    before.leaderEpoch === value.leaderEpoch &&
    before.metadata === value.metadata &&
    before.topicId === value.topicId &&
    before.expireTimestamp === NO_TIMESTAMP &&
    value.expireTimestamp === NO_TIMESTAMP &&
    Math.abs(value.commitTimestamp - before.commitTimestamp) <
      Math.min(REWRITE_INTERVAL_MS, retentionMs / 1000)
  )
}
