/**
 * Handles a classic member's JoinGroup in a consumer-protocol group. Like a ConsumerGroupHeartbeat, the request reports the
 * member's partitions and does not wait for other members. No member is made leader.
 */
import type { TimestampMs } from '@millrace/base'
import { coordinatorRecord, ErrorCode } from '@millrace/protocol'
import { selectProtocol } from '../classic/classic-group.ts'
import { newMember } from '../classic/classic-member.ts'
import {
  handleJoinGroup,
  type JoinContext,
  validateJoin,
  emptyGroupMetadata,
  newMemberId,
  rejectJoin,
} from '../classic/join-group.ts'
import { validateMember } from '../classic/validate-member.ts'
import { type GroupContext, GroupChange } from '../consumer/group-change.ts'
import type { StoredConsumerGroup } from '../consumer/stored-consumer-group.ts'
import { CONSUMER_PROTOCOL_TYPE } from '../group.ts'
import { toCoordinatorError } from '../error-responses.ts'
import type { PendingWrite } from '../coordinator-step.ts'
import { translateClassicMember } from './classic-payloads.ts'

export function handleMixedJoin(join: JoinContext & GroupContext, stored: StoredConsumerGroup): void {
  const { topics, request, requester, version } = join
  const errorCode = validateJoin(join)
  if (errorCode !== ErrorCode.NONE) return rejectJoin(join, errorCode)
  if (stored.members.size === 0) return convertEmptyGroupAndJoin(join, stored)
  const { groupInstanceId } = request
  const memberId = request.memberId || newMemberId(join)
  const formerId = groupInstanceId === null ? undefined : stored.staticMembers.get(groupInstanceId)
  const translated = translateClassicMember(newMember(memberId, request, requester, true), topics)
  if (translated === null || !hasCommonProtocol(stored, request, formerId ?? memberId))
    return rejectJoin(join, ErrorCode.INCONSISTENT_GROUP_PROTOCOL)

  const change = new GroupChange(join, stored)
  if (request.memberId !== '') {
    const known = validateMember(stored, memberId, groupInstanceId)
    // Ids handed out with MEMBER_ID_REQUIRED are not tracked, so an unknown id joins as a new member, as in Kafka. A member that
    // also claims partitions was removed from the group. It gets an error only if that is sure to make it drop them.
    const mustDropPartitions = translated.owned.length > 0 && requester.dropsPartitionsIfUnknown === true
    if (typeof known === 'number' && (groupInstanceId !== null || mustDropPartitions))
      return rejectJoin(join, known)
  } else if (formerId !== undefined) change.replaceStaticMember(formerId, memberId)
  else if (stored.members.size >= join.live.config.consumerMaxSize)
    return rejectJoin(join, ErrorCode.GROUP_MAX_SIZE_REACHED)
  else if (groupInstanceId === null && version >= 4)
    return rejectJoin(join, ErrorCode.MEMBER_ID_REQUIRED, memberId)

  change.setMember(memberId, translated.metadata)
  const owned = request.memberId === '' ? [] : translated.owned
  change.reconcileMember(memberId, { memberEpoch: change.currentAssignment(memberId).memberEpoch, owned })
  if (change.checkCapacity() !== null) return rejectJoin(join, ErrorCode.GROUP_MAX_SIZE_REACHED)
  change.write({ onAppended: createJoinResponder(join, memberId), onRefused: createWriteErrorHandler(join) })
}

/** The classic members need a protocol in common, because the group may be downgraded. */
function hasCommonProtocol(
  stored: StoredConsumerGroup,
  request: JoinContext['request'],
  memberId: string,
): boolean {
  const others = [...stored.members].flatMap(([id, { classicMemberMetadata: classic }]) =>
    id === memberId || classic === null ? [] : { protocols: classic.supportedProtocols },
  )
  return request.protocolType === CONSUMER_PROTOCOL_TYPE && selectProtocol([request, ...others]) !== null
}

function createJoinResponder(
  { live, requestId, request, requester }: JoinContext,
  memberId: string,
): PendingWrite['onAppended'] {
  return (turn, endOffset) => {
    const { monoMs } = turn.now
    const group = live.consumerGroups.get(request.groupId)!
    const session = group.onMemberRequest(memberId, requester, monoMs)
    session.awaitedSinceMonoMs = null
    group.startRebalanceTimeout(session, monoMs)
    const response = {
      errorCode: ErrorCode.NONE,
      generationId: group.stored.currentAssignment(memberId).memberEpoch,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocolName: request.protocols[0]!.name,
      leader: '',
      memberId,
      members: [],
    }
    turn.respond(requestId, response, endOffset)
  }
}

function createWriteErrorHandler(join: JoinContext): PendingWrite['onRefused'] {
  return (turn, errorCode) => rejectJoin({ ...join, turn }, toCoordinatorError('JoinGroup', errorCode))
}

/** Converts an empty consumer-protocol group to classic, then handles the join. Offset retention is not restarted. */
function convertEmptyGroupAndJoin(join: JoinContext, stored: StoredConsumerGroup): void {
  const { turn, request } = join
  if (request.memberId !== '') return rejectJoin(join, ErrorCode.UNKNOWN_MEMBER_ID)
  const empty = {
    ...emptyGroupMetadata(stored.assignedAtMs as TimestampMs),
    protocolType: CONSUMER_PROTOCOL_TYPE,
  }
  const records = [
    ...stored.tombstones(),
    coordinatorRecord('GroupMetadata', { group: stored.groupId }, empty),
  ]
  if (request.groupInstanceId === null) {
    const onAppended: PendingWrite['onAppended'] = (nextTurn) => handleJoinGroup({ ...join, turn: nextTurn })
    return turn.write({ records, isAtomic: true, onAppended, onRefused: createWriteErrorHandler(join) })
  }
  // For a static member, `handleJoinGroup` writes a record too. Both writes go into one atomic append.
  handleJoinGroup(join)
  turn.write({ records, isAtomic: true, onAppended: () => {}, onRefused: () => {} })
}
