/**
 * ShareGroupHeartbeat v1 (KIP-932): the request with which a member joins a share group, stays in it and leaves. A field that is
 * null has not changed since the member's last request.
 */
import { isSameList } from '@millrace/base'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import { JOIN_EPOCH, LEAVE_EPOCH, sortedUniqueNames } from '../consumer/consumer-member.ts'
import type { GroupContext } from '../consumer/group-change.ts'
import type { Rejection } from '../consumer/validate-heartbeat.ts'
import type { Requester } from '../message.ts'
import { removeShareMembers } from './remove-share-members.ts'
import { ShareGroupChange } from './share-group-change.ts'
import { checkGroupId, checkWriteSize, NO_MEMORY, notShareGroup, writeRejection } from './share-rejections.ts'
import { type ShareMember, StoredShareGroup } from './stored-share-group.ts'

type Request = RequestOf<'ShareGroupHeartbeat'>

interface HeartbeatContext extends GroupContext {
  readonly requestId: number
  readonly request: Request
  readonly requester: Requester
}

/** ShareFetch has the same limit. It is the length of a UUID. */
const MEMBER_ID_CHARS_MAX = 36
const RACK_ID_CHARS_MAX = 10_000

export function handleShareGroupHeartbeat(heartbeat: HeartbeatContext): void {
  const { turn, requestId, request } = heartbeat
  const rejection =
    validateRequest(request) ??
    (request.memberEpoch === JOIN_EPOCH ? handleJoin : handleExistingMember)(heartbeat)
  if (rejection !== null) turn.respond(requestId, rejection)
}

function validateRequest(request: Request): Rejection | null {
  const errorMessage =
    checkGroupId(request.groupId.trim() && request.groupId)?.errorMessage ?? validateFields(request)
  return errorMessage === null
    ? checkWriteSize(request.groupId, request.subscribedTopicNames?.length ?? 0, 'topics')
    : { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
}

function validateFields({ memberId, memberEpoch, rackId, subscribedTopicNames }: Request): string | null {
  if (memberId.trim() === '' || memberId.length > MEMBER_ID_CHARS_MAX)
    return `memberId must have 1 to ${MEMBER_ID_CHARS_MAX} characters.`
  if (rackId !== null && (rackId.trim() === '' || rackId.length > RACK_ID_CHARS_MAX))
    return `rackId must have 1 to ${RACK_ID_CHARS_MAX} characters.`
  if (memberEpoch < LEAVE_EPOCH) return `${memberEpoch} is not a valid member epoch.`
  return memberEpoch === JOIN_EPOCH && !subscribedTopicNames?.length
    ? 'A joining member must give topic names.'
    : null
}

function handleJoin(heartbeat: HeartbeatContext): Rejection | null {
  const { live, request } = heartbeat
  const { groupId, memberId } = request
  if (live.hasOtherTypeThanShare(groupId)) return notShareGroup(live, groupId)
  const stored = live.store.get(groupId)?.share ?? new StoredShareGroup(groupId)
  const { maxSize } = live.config.share
  if (stored.members.size < maxSize || stored.members.has(memberId)) return updateMember(heartbeat, stored)
  const errorMessage = `The group has its maximum of ${maxSize} members (group.share.max.size).`
  return { errorCode: ErrorCode.GROUP_MAX_SIZE_REACHED, errorMessage }
}

function handleExistingMember(heartbeat: HeartbeatContext): Rejection | null {
  const { live, turn, requestId, request, requester } = heartbeat
  const { groupId, memberId, memberEpoch } = request
  const stored = live.store.get(groupId)?.share
  if (!stored) return notShareGroup(live, groupId)
  const group = live.shareGroups.get(groupId)
  if (group?.members.has(memberId) !== true) {
    const errorMessage = 'The group has no such member. It must join again.'
    return { errorCode: ErrorCode.UNKNOWN_MEMBER_ID, errorMessage }
  }
  if (memberEpoch === LEAVE_EPOCH) {
    removeShareMembers(heartbeat, group, [memberId], {
      onAppended: (nextTurn, endOffset) => nextTurn.respond(requestId, { memberId, memberEpoch }, endOffset),
      onRefused: (nextTurn, error) =>
        nextTurn.respond(requestId, writeRejection('ShareGroupHeartbeat', error)),
    })
    return null
  }
  const current = stored.assignment(memberId)
  if (memberEpoch !== current.memberEpoch && memberEpoch !== current.previousMemberEpoch) {
    const errorMessage = `The member's epoch is ${current.memberEpoch}, not ${memberEpoch}. It must join again.`
    return { errorCode: ErrorCode.FENCED_MEMBER_EPOCH, errorMessage }
  }
  // Renew the session now, because the heartbeat shows that the member is alive even if the write fails.
  group.onMemberRequest(memberId, requester, turn.now.monoMs)
  return updateMember(heartbeat, stored)
}

function updateMember(heartbeat: HeartbeatContext, stored: StoredShareGroup): Rejection | null {
  const { live, requestId, request, requester } = heartbeat
  const { groupId, memberId } = request
  const member = nextMetadata(heartbeat, stored.members.get(memberId))
  const change = new ShareGroupChange(heartbeat, stored, memberId, member)
  if (!change.admit()) return NO_MEMORY
  const { memberEpoch, assignedPartitions } = change.assignment
  // A member that sends its subscription has just joined, changed it, or had an error. One with its previous epoch
  // has missed a response.
  const sendsAssignment =
    request.subscribedTopicNames !== null ||
    change.changesPartitions ||
    request.memberEpoch !== stored.assignment(memberId).memberEpoch
  change.write({
    onAppended: (turn, endOffset) => {
      const { monoMs } = turn.now
      const group = live.shareGroups.get(groupId)!
      const session = group.onMemberRequest(memberId, requester, monoMs)
      const hasReconnected = group.hasReconnected(memberId, requester)
      if (hasReconnected) group.onReconnected(session, requester, monoMs)
      const heartbeatIntervalMs = group.scheduleHeartbeat(session, change.isWaiting, monoMs)
      const assignment = sendsAssignment || hasReconnected ? { topicPartitions: assignedPartitions } : null
      turn.respond(requestId, { memberId, memberEpoch, heartbeatIntervalMs, assignment }, endOffset)
    },
    onRefused: (turn, error) => turn.respond(requestId, writeRejection('ShareGroupHeartbeat', error)),
  })
  return null
}

/** Keeps the objects of `before` if they have not changed. */
function nextMetadata(
  { request, requester }: HeartbeatContext,
  before: ShareMember | undefined,
): ShareMember {
  const names = request.subscribedTopicNames && sortedUniqueNames(request.subscribedTopicNames)
  const keepsNames =
    before !== undefined && (names === null || isSameList(names, before.subscribedTopicNames))
  const member = {
    rackId: request.rackId ?? before?.rackId ?? null,
    clientId: requester.clientId ?? '',
    clientHost: requester.clientHost,
    subscribedTopicNames: keepsNames ? before.subscribedTopicNames : names!,
  }
  const isSame =
    keepsNames &&
    member.rackId === before.rackId &&
    member.clientId === before.clientId &&
    member.clientHost === before.clientHost
  return isSame ? before : member
}
