/**
 * ConsumerGroupHeartbeat v0–1 (KIP-848): the one request with which a member joins, stays, hands partitions over and
 * leaves. A field that is null has not changed since the member's last request.
 */
import type { Offset } from '@millrace/base'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import type { Requester } from '../message.ts'
import { upgradeToConsumerGroup } from '../mixed/upgrade.ts'
import { PatternError } from '../pattern/pattern-parser.ts'
import { toCoordinatorError } from '../error-responses.ts'
import type { CoordinatorStep, PendingWrite } from '../coordinator-step.ts'
import type { ConsumerGroup } from './consumer-group.ts'
import {
  STATIC_LEAVE_EPOCH,
  JOIN_EPOCH,
  LEAVE_EPOCH,
  MemberState,
  BLANK_MEMBER_METADATA,
  sortedUniqueNames,
} from './consumer-member.ts'
import { type GroupContext, GroupChange } from './group-change.ts'
import { type PatternMatchResult, matchPattern } from './match-pattern.ts'
import { listOwnedPartitions, NO_PARTITIONS } from './partitions.ts'
import { removeMembers } from './remove-members.ts'
import {
  FENCED_INSTANCE,
  validateMemberAndEpoch,
  type Rejection,
  validateRequest,
  UNKNOWN_MEMBER,
} from './validate-heartbeat.ts'

type Request = RequestOf<'ConsumerGroupHeartbeat'>

const TOO_LARGE_MESSAGE =
  "The group's records are too large. Subscribe to fewer topics, or raise max.message.bytes of __consumer_offsets."

interface HeartbeatContext extends GroupContext {
  readonly requestId: number
  readonly version: number
  readonly request: Request
  readonly requester: Requester
  readonly memberUuid: string
}

export function handleConsumerGroupHeartbeat(heartbeat: HeartbeatContext): void {
  const { live, turn, requestId, version, request } = heartbeat
  const rejection =
    validateRequest(request, version, live.config) ??
    (request.memberEpoch === JOIN_EPOCH ? handleJoin : handleExistingMember)(heartbeat)
  if (rejection !== null) turn.respond(requestId, errorResponse(rejection))
}

function errorResponse(error: Pick<Rejection, 'errorCode'>) {
  return { ...error, memberEpoch: 0, heartbeatIntervalMs: 0 }
}

function createWriteErrorHandler({ requestId }: HeartbeatContext): PendingWrite['onRefused'] {
  return (turn, error) =>
    turn.respond(
      requestId,
      errorResponse({
        errorCode: toCoordinatorError('ConsumerGroupHeartbeat', error),
        ...(error === ErrorCode.MESSAGE_TOO_LARGE && { errorMessage: TOO_LARGE_MESSAGE }),
      }),
    )
}

function handleJoin(heartbeat: HeartbeatContext): Rejection | null {
  const { live, request } = heartbeat
  const stored = live.store.get(request.groupId)?.consumer
  const change = stored
    ? new GroupChange(heartbeat, stored)
    : upgradeToConsumerGroup(heartbeat, request.groupId)
  if (typeof change === 'string') return { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage: change }
  const memberId = request.memberId || heartbeat.memberUuid
  const formerId = request.instanceId === null ? undefined : change.base.staticMembers.get(request.instanceId)
  if (formerId !== undefined && formerId !== memberId) {
    if (!canReplaceStaticMember(heartbeat, change, formerId)) {
      const errorMessage =
        'Another member has this group.instance.id. It must leave first, or its session must end.'
      return { errorCode: ErrorCode.UNRELEASED_INSTANCE_ID, errorMessage }
    }
    change.replaceStaticMember(formerId, memberId)
  }
  return updateMemberAndRespond(heartbeat, change, memberId)
}

/** Unlike in Kafka, a crashed static member can be replaced as soon as its connections have closed. */
function canReplaceStaticMember({ live }: GroupContext, { base }: GroupChange, formerId: string): boolean {
  return (
    base.currentAssignment(formerId).memberEpoch === STATIC_LEAVE_EPOCH ||
    base.members.get(formerId)!.classicMemberMetadata !== null ||
    live.consumerGroups.get(base.groupId)!.members.get(formerId)!.isDisconnected
  )
}

function handleExistingMember(heartbeat: HeartbeatContext): Rejection | null {
  const { live, turn, request, requester } = heartbeat
  const group = live.consumerGroups.get(request.groupId)
  if (group === undefined) {
    const hasSuccessor =
      live.getClassic(request.groupId)?.staticMembers.has(request.instanceId ?? '') === true
    if (hasSuccessor && request.memberEpoch > 0) return FENCED_INSTANCE
    // The group may have been downgraded to classic when this member expired. UNKNOWN_MEMBER_ID makes the member rejoin, whereas
    // GROUP_ID_NOT_FOUND would be fatal for it.
    const stored = live.store.get(request.groupId)
    if (stored?.consumer || (stored?.metadata && request.memberEpoch > 0)) return UNKNOWN_MEMBER
    return { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage: 'There is no such consumer group.' }
  }
  const rejection = validateMemberAndEpoch(
    group.stored,
    request,
    group.hasReconnected(request.memberId, requester),
  )
  if (rejection !== null) return rejection
  if (request.memberEpoch > 0) {
    const problem = updateMemberAndRespond(
      heartbeat,
      new GroupChange(heartbeat, group.stored),
      request.memberId,
    )
    // Return without renewing the session. A member that gets only errors can't be told to revoke partitions, so it must expire.
    if (problem !== null) return problem
  } else handleLeave(heartbeat, group)
  // Renew the session now, because the heartbeat shows that the member is alive even if the write fails.
  group.onMemberRequest(request.memberId, requester, turn.now.monoMs)
  return null
}

function handleLeave(heartbeat: HeartbeatContext, group: ConsumerGroup): void {
  const { memberId, memberEpoch } = heartbeat.request
  const outcome = {
    onAppended: (turn: CoordinatorStep, endOffset: Offset) =>
      turn.respond(
        heartbeat.requestId,
        { errorCode: ErrorCode.NONE, memberId, memberEpoch, heartbeatIntervalMs: 0 },
        endOffset,
      ),
    onRefused: createWriteErrorHandler(heartbeat),
  }
  if (memberEpoch === LEAVE_EPOCH) return removeMembers(heartbeat, group, [memberId], outcome)
  const change = new GroupChange(heartbeat, group.stored)
  change.setCurrentAssignment(memberId, {
    ...change.currentAssignment(memberId),
    memberEpoch,
    state: MemberState.STABLE,
    revoking: NO_PARTITIONS,
  })
  change.write(outcome)
}

function updateMemberAndRespond(
  heartbeat: HeartbeatContext,
  change: GroupChange,
  memberId: string,
): Rejection | null {
  const { live, requestId, request, requester } = heartbeat
  let matched: PatternMatchResult | null
  try {
    matched = updateMemberMetadata(heartbeat, change, memberId)
  } catch (error) {
    if (!(error instanceof PatternError)) throw error
    return {
      errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION,
      errorMessage: `The pattern can't be used: ${error.message}.`,
    }
  }
  const before = change.currentAssignment(memberId)
  change.reconcileMember(memberId, { memberEpoch: request.memberEpoch, owned: request.topicPartitions })
  const errorMessage = change.checkCapacity()
  if (errorMessage !== null) return { errorCode: ErrorCode.GROUP_MAX_SIZE_REACHED, errorMessage }
  const { memberEpoch, assigned, state } = change.currentAssignment(memberId)
  const sendsAssignment =
    assigned !== before.assigned || request.memberEpoch !== before.memberEpoch || isFullRequest(request)
  change.write({
    onAppended: (turn, endOffset) => {
      const group = live.consumerGroups.get(request.groupId)!
      const session = group.onMemberRequest(memberId, requester, turn.now.monoMs)
      const hasReconnected = group.hasReconnected(memberId, requester)
      if (hasReconnected) group.onReconnected(session, requester, turn.now.monoMs)
      matched?.cacheIn(group)
      const isWaiting =
        state === MemberState.UNRELEASED ||
        group.stored.assignmentEpoch < group.stored.epoch ||
        matched?.isComplete === false
      const response = {
        errorCode: ErrorCode.NONE,
        memberId,
        memberEpoch,
        heartbeatIntervalMs: group.scheduleHeartbeat(session, isWaiting, turn.now.monoMs),
        sessionTimeoutMs: group.sessionTimeoutMs,
        assignment:
          sendsAssignment || hasReconnected ? { topicPartitions: listOwnedPartitions(assigned) } : null,
      }
      turn.respond(requestId, response, endOffset)
    },
    onRefused: createWriteErrorHandler(heartbeat),
  })
  return null
}

/** A member sends all fields when it joins, and after an error or a lost response. */
function isFullRequest({
  rebalanceTimeoutMs,
  subscribedTopicNames,
  subscribedTopicRegex,
  topicPartitions,
}: Request): boolean {
  return (
    rebalanceTimeoutMs !== -1 &&
    (subscribedTopicNames ?? subscribedTopicRegex) !== null &&
    topicPartitions !== null
  )
}

/** @returns the matches of the member's subscription regex; null if it has none @throws PatternError */
function updateMemberMetadata(
  heartbeat: HeartbeatContext,
  change: GroupChange,
  memberId: string,
): PatternMatchResult | null {
  const { request, requester } = heartbeat
  // A join starts from blank metadata, so that a restarted static member does not inherit its old regex or assignor.
  const before = request.memberEpoch === JOIN_EPOCH ? BLANK_MEMBER_METADATA : change.member(memberId)!
  const source = request.subscribedTopicRegex ?? before.subscribedTopicRegex
  const joinsWithNames =
    change.member(memberId) === undefined && Boolean(request.subscribedTopicNames?.length)
  const matched = source
    ? matchPattern(heartbeat, change, { memberId, source, access: requester.topicAccess, joinsWithNames })
    : null
  change.setMember(memberId, {
    instanceId: request.instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    clientId: requester.clientId ?? '',
    clientHost: requester.clientHost,
    subscribedTopicNames: request.subscribedTopicNames
      ? sortedUniqueNames(request.subscribedTopicNames)
      : before.subscribedTopicNames,
    subscribedTopicRegex: source,
    rebalanceTimeoutMs:
      request.rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? before.serverAssignor,
    classicMemberMetadata: null,
    permittedMatches: matched?.permittedMatches ?? null,
  })
  return matched
}
