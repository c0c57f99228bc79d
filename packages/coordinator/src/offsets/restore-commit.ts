/**
 * OffsetCommit with `isRestore`: stores the offsets that a topic's restore has put into the cluster's metadata. It succeeds
 * without a change once the metadata no longer has them.
 *
 * Kafka's consumers keep their position when a topic is recreated, and commit it by the topic's name. That position may come from
 * another log. So the members are removed, which makes them fetch the stored offsets, and their commits are overwritten.
 * A share group's members have no position, so they stay.
 */
import { NO_LEADER_EPOCH, NO_TIMESTAMP, type TimestampMs } from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecord, ErrorCode } from '@millrace/protocol'
import { handleLeaveGroup } from '../classic/leave-group.ts'
import { removeMembers } from '../consumer/remove-members.ts'
import { type CoordinatorStep, NO_COMMIT_WAIT } from '../coordinator-step.ts'
import { groupErrorResponse, toCoordinatorError } from '../error-responses.ts'
import { restoredShareRecords } from '../share/new-partitions.ts'
import type { CommitContext } from './offset-commit.ts'

const LEAVE_GROUP_VERSION = 3

export function handleRestoreCommit(commit: CommitContext): void {
  const { live, topics, turn, requestId, version, request } = commit
  const { groupId } = request
  const responseWith = (errorCode: ErrorCode) =>
    groupErrorResponse({ api: 'OffsetCommit', version, body: request }, errorCode)
  // The topic and its offsets appear in the same change of the metadata, which this broker may not have yet.
  const topic = request.topics.length === 1 ? topics.byId(request.topics[0]!.topicId) : undefined
  if (topic === undefined) return turn.respond(requestId, responseWith(ErrorCode.UNKNOWN_TOPIC_ID))
  // The id may have gone to a share group since the backup.
  const restored = live.store.get(groupId)?.share
    ? undefined
    : live.cluster.restoredOffsets?.(groupId).find(({ topicId }) => topicId === topic.id)
  const { removesMembers = false, offsets = [] } = restored ?? {}
  const records = offsets.flatMap(({ partition, offset, metadata }): CoordinatorRecord[] => {
    const isCommitted = live.store.committedOffset(groupId, topic.name, partition)?.topicId === topic.id
    if (isCommitted && !removesMembers) return []
    const times = { commitTimestamp: turn.now.wallMs as TimestampMs, expireTimestamp: NO_TIMESTAMP }
    const ofTopic = { topicId: topic.id, firstPartitionCount: topic.partitions.length }
    const value = { offset, metadata, leaderEpoch: NO_LEADER_EPOCH, ...ofTopic, ...times }
    return [coordinatorRecord('OffsetCommit', { group: groupId, topic: topic.name, partition }, value)]
  })
  for (const record of restoredShareRecords(live, groupId, topic)) records.push(record)
  if (records.length === 0)
    return turn.respond(
      requestId,
      responseWith(ErrorCode.NONE),
      live.store.get(groupId)?.endOffset ?? NO_COMMIT_WAIT,
    )
  // One step's writes are appended together, so no member can commit between its removal and these records.
  if (removesMembers) removeAllMembers(commit)
  turn.write({
    records,
    isAtomic: true,
    onAppended: (nextTurn: CoordinatorStep, endOffset) =>
      nextTurn.respond(requestId, responseWith(ErrorCode.NONE), endOffset),
    onRefused: (nextTurn, error) =>
      nextTurn.respond(requestId, responseWith(toCoordinatorError('OffsetCommit', error))),
  })
}

function removeAllMembers({ live, topics, turn, request: { groupId } }: CommitContext): void {
  const consumerGroup = live.consumerGroups.get(groupId)
  if (consumerGroup !== undefined) {
    // A member that rejoins must get a higher epoch, so that its stale commits are fenced.
    consumerGroup.debouncer.skipDelay()
    const outcome = { onAppended: () => {}, onRefused: () => {} }
    return removeMembers({ live, topics, turn }, consumerGroup, [...consumerGroup.members.keys()], outcome)
  }
  const members = [...(live.getClassic(groupId)?.members.values() ?? [])].map(
    ({ memberId, groupInstanceId }) => ({
      memberId,
      groupInstanceId,
      reason: null,
    }),
  )
  handleLeaveGroup(live, turn, LEAVE_GROUP_VERSION, { groupId, memberId: '', members })
}
