/**
 * OffsetCommit v0–10. Each partition gets its own error code; the accepted offsets are written as one batch.
 *
 * An offset that is committed again unchanged is written only once a minute, because many clients commit on a timer,
 * whether they have consumed anything or not.
 */
import {
  NO_LEADER_EPOCH,
  NO_TIMESTAMP,
  type Offset,
  type TimestampMs,
  type Uuid,
  ZERO_UUID,
} from '@millrace/base'
import {
  coordinatorRecord,
  type CoordinatorRecord,
  ErrorCode,
  type RequestOf,
  type ResponseInputOf,
} from '@millrace/protocol'
import type { LiveGroups } from '../classic/live-groups.ts'
import { memberOf } from '../classic/validate-member.ts'
import type { TopicsView, TopicView } from '../message.ts'
import { coordinatorError, refusal } from '../refusal.ts'
import type { CommittedOffset } from '../stored-group.ts'
import { AT_ONCE, type Turn } from '../turn.ts'
import { requestedTopic } from './requested-topic.ts'

const UNCHANGED_MS = 60_000
/** The metadata of a known offset may always grow to this length, also when memory is short. */
const SHORT_METADATA_CHARS = 64

type Request = RequestOf<'OffsetCommit'>
type Partition = Request['topics'][number]['partitions'][number]

export interface Commit {
  readonly live: LiveGroups
  readonly topics: TopicsView
  readonly turn: Turn
  readonly requestId: number
  readonly version: number
  readonly request: Request
}

export function handleOffsetCommit(commit: Commit): void {
  const { live, turn, requestId, version, request } = commit
  const errorCode = validate(live, turn, version, request)
  if (errorCode !== ErrorCode.NONE) {
    return turn.respond(requestId, refusal({ api: 'OffsetCommit', version, body: request }, errorCode))
  }
  // One record per partition, even if the request repeats it. Every later load would have to read the duplicates.
  const records = new Map<string, CoordinatorRecord>()
  const hasRoom = live.hasRoomForState()
  const topics = request.topics.map((topic) => {
    const view = requestedTopic(commit.topics, topic, version)
    const isUnknownId = view === undefined && version >= 10 && topic.name === ''
    const partitions = topic.partitions.map((partition) => ({
      partitionIndex: partition.partitionIndex,
      errorCode: isUnknownId
        ? ErrorCode.UNKNOWN_TOPIC_ID
        : commitPartition(commit, view, partition, records, hasRoom),
    }))
    return { name: topic.name, topicId: topic.topicId, partitions }
  })
  const answer = (to: Turn, committedOffset: Offset) => {
    // Track activity only for stored groups, so that a refused commit leaves nothing in memory.
    if (!hasMembers(live, request.groupId) && live.store.get(request.groupId) !== undefined)
      live.quiet.disturb(request.groupId, to.now.monoMs)
    to.respond(requestId, { topics }, committedOffset)
  }
  if (records.size === 0) return answer(turn, live.store.get(request.groupId)?.endOffset ?? AT_ONCE)
  turn.write({
    records: [...records.values()],
    isAtomic: true,
    onAppended: answer,
    onRefused: (to, error) =>
      to.respond(requestId, withError(topics, coordinatorError('OffsetCommit', error))),
  })
}

function hasMembers(live: LiveGroups, groupId: string): boolean {
  return (live.get(groupId)?.members.size ?? 0) > 0
}

/**
 * A member's commit renews its session. A commit without member and generation is allowed only for an empty group.
 */
function validate(live: LiveGroups, turn: Turn, version: number, request: Request): ErrorCode {
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = request
  const group = live.get(groupId)
  const isEmpty = group === undefined || group.state === 'Empty'
  if (isEmpty && generationId < 0) return ErrorCode.NONE
  if (group === undefined && live.store.get(groupId) === undefined) {
    return version >= 9 ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION
  }
  const member = memberOf(group, memberId, groupInstanceId)
  if (typeof member === 'number') return member
  if (generationId !== group!.generationId) return ErrorCode.ILLEGAL_GENERATION
  // The member has joined this generation but has no assignment yet, so it can't have consumed anything in
  // this generation.
  if (group!.state === 'CompletingRebalance') return ErrorCode.REBALANCE_IN_PROGRESS
  live.renewSession(member, turn.now.monoMs)
  return ErrorCode.NONE
}

/** @returns the partition's error code. On success a record is added, unless the same offset is stored already. */
function commitPartition(
  { live, turn, request }: Commit,
  topic: TopicView | undefined,
  partition: Partition,
  records: Map<string, CoordinatorRecord>,
  hasRoom: boolean,
): ErrorCode {
  const { partitionIndex, committedMetadata } = partition
  if (topic === undefined || partitionIndex < 0 || partitionIndex >= topic.partitions.length) {
    return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  }
  const { offsetMetadataMaxBytes } = live.config
  if (committedMetadata !== null && committedMetadata.length > offsetMetadataMaxBytes) {
    return ErrorCode.OFFSET_METADATA_TOO_LARGE
  }
  const before = live.store.committedOffset(request.groupId, topic.name, partitionIndex)
  const grows =
    before === undefined ||
    (committedMetadata?.length ?? 0) > Math.max(before.metadata.length, SHORT_METADATA_CHARS)
  if (grows && !hasRoom) {
    return ErrorCode.INVALID_COMMIT_OFFSET_SIZE
  }
  const value = valueOf(partition, topic.id, request.retentionTimeMs, turn.now.wallMs)
  const place = `${partitionIndex} ${topic.name}`
  if (before !== undefined && isSame(before, value)) records.delete(place)
  else {
    const key = { group: request.groupId, topic: topic.name, partition: partitionIndex }
    records.set(place, coordinatorRecord('OffsetCommit', key, value))
  }
  return ErrorCode.NONE
}

function valueOf(
  { committedOffset, committedLeaderEpoch, committedMetadata }: Partition,
  topicId: Uuid,
  retentionTimeMs: number,
  nowMs: number,
): CommittedOffset {
  const value = {
    offset: committedOffset,
    leaderEpoch: committedLeaderEpoch,
    metadata: committedMetadata ?? '',
    commitTimestamp: nowMs as TimestampMs,
    expireTimestamp: NO_TIMESTAMP,
    topicId,
  }
  if (retentionTimeMs < 0) return value
  // Drop the leader epoch and topic id: the record version with an expiry time can't store them, so the state
  // would differ after a reload.
  const expireTimestamp = Math.min(nowMs + retentionTimeMs, Number.MAX_SAFE_INTEGER) as TimestampMs
  return { ...value, expireTimestamp, leaderEpoch: NO_LEADER_EPOCH, topicId: ZERO_UUID }
}

function isSame(before: CommittedOffset, value: CommittedOffset): boolean {
  return (
    before.offset === value.offset &&
    before.leaderEpoch === value.leaderEpoch &&
    before.metadata === value.metadata &&
    before.topicId === value.topicId &&
    before.expireTimestamp === NO_TIMESTAMP &&
    value.expireTimestamp === NO_TIMESTAMP &&
    Math.abs(value.commitTimestamp - before.commitTimestamp) < UNCHANGED_MS
  )
}

type Topics = ResponseInputOf<'OffsetCommit'>['topics']

/** Partitions that had an error of their own keep it. */
function withError(topics: Topics, errorCode: ErrorCode): ResponseInputOf<'OffsetCommit'> {
  return {
    topics: topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) =>
        partition.errorCode === ErrorCode.NONE ? { ...partition, errorCode } : partition,
      ),
    })),
  }
}
