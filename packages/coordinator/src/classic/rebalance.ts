/**
 * How a classic group gets from one generation to the next: all members join, their leader assigns, all get their
 * assignment. A record is written when a generation gets its assignment, and when the group becomes empty.
 */
import { type TimestampMs } from '@millrace/base'
import { coordinatorRecord, ErrorCode, type ResponseInputOf } from '@millrace/protocol'
import type { StoredGroup } from '../stored-group.ts'
import type { CoordinatorStep } from '../coordinator-step.ts'
import { type ClassicGroup, type ClassicGroupState, selectProtocol } from './classic-group.ts'
import { type ClassicMember, protocolMetadataOf, NO_ASSIGNMENT } from './classic-member.ts'
import type { LiveGroups } from '../live-groups.ts'

/** The first rebalance of an empty group completes once no new member has joined for this long. */
const JOIN_QUIET_PERIOD_MS = 500
/** Pause before retrying the write that marks a group as empty. */
const RETRY_WRITE_MS = 1000

/** Restores a group from its record. A record without a leader comes from the downgrade of a consumer-protocol group. */
export function restoreGroup(live: LiveGroups, stored: StoredGroup, turn: CoordinatorStep): void {
  live.loadClassicGroup(stored, turn.now.monoMs)
  const group = live.getClassic(stored.groupId)
  if (group?.leaderId === null) prepareRebalance(live, group, turn)
}

/** Members joined, left or changed their protocols: starts a rebalance, or tries to complete the running one. */
export function onMembersChanged(live: LiveGroups, group: ClassicGroup, turn: CoordinatorStep): void {
  if (group.state === 'PreparingRebalance') maybeCompleteJoin(live, group, turn)
  else prepareRebalance(live, group, turn)
}

/** Makes all members rejoin. Members with a parked SyncGroup are told at once, the others at their next heartbeat. */
export function prepareRebalance(live: LiveGroups, group: ClassicGroup, turn: CoordinatorStep): void {
  const { monoMs } = turn.now
  const isInitial = group.state === 'Empty'
  for (const member of group.members.values()) {
    if (group.state === 'CompletingRebalance') member.assignment = NO_ASSIGNMENT
    if (member.parkedSync === null) continue
    live.rejectParkedRequests(turn, member, ErrorCode.REBALANCE_IN_PROGRESS)
    live.renewSession(member, monoMs)
  }
  transitionTo(group, 'PreparingRebalance', monoMs)
  group.syncDeadlineMonoMs = Infinity
  group.retryWriteMonoMs = Infinity
  if (isInitial) {
    group.initialRebalanceEndMonoMs = monoMs + live.config.initialRebalanceDelayMs
    extendInitialDelay(live, group, monoMs)
  } else {
    setJoinDeadline(live, group, monoMs + group.rebalanceTimeoutMs)
  }
  maybeCompleteJoin(live, group, turn)
}

/** Extends an empty group's first rebalance after a join, because more members may be starting. */
export function extendInitialDelay(live: LiveGroups, group: ClassicGroup, nowMonoMs: number): void {
  if (group.initialRebalanceEndMonoMs === null) return
  setJoinDeadline(live, group, Math.min(group.initialRebalanceEndMonoMs, nowMonoMs + JOIN_QUIET_PERIOD_MS))
}

function setJoinDeadline(live: LiveGroups, group: ClassicGroup, atMonoMs: number): void {
  group.joinDeadlineMonoMs = atMonoMs
  live.deadlines.add(group.groupId, atMonoMs)
}

/** Completes the join phase once all members have joined or the deadline has passed. */
export function maybeCompleteJoin(live: LiveGroups, group: ClassicGroup, turn: CoordinatorStep): void {
  if (group.state !== 'PreparingRebalance') return
  const isOver = turn.now.monoMs >= group.joinDeadlineMonoMs
  const isComplete = group.initialRebalanceEndMonoMs === null && group.hasAllJoined
  if (isOver || isComplete || group.members.size === 0) completeJoin(live, group, turn)
}

function completeJoin(live: LiveGroups, group: ClassicGroup, turn: CoordinatorStep): void {
  const { monoMs } = turn.now
  group.initialRebalanceEndMonoMs = null
  for (const member of [...group.members.values()]) {
    // Remove the dynamic members that did not rejoin. Static members stay until their session expires (KIP-345).
    if (member.parkedJoin === null && member.groupInstanceId === null) live.removeMember(group, member)
  }
  if (group.members.size === 0) return becomeEmpty(live, group, turn)
  const leader = chooseGroupLeader(group)
  if (leader === null) return setJoinDeadline(live, group, monoMs + group.rebalanceTimeoutMs)
  group.leaderId = leader.memberId
  group.joinDeadlineMonoMs = Infinity
  group.generationId++
  group.protocolName = selectProtocol(group.members.values())
  transitionTo(group, 'CompletingRebalance', monoMs)
  group.syncDeadlineMonoMs = monoMs + group.rebalanceTimeoutMs
  live.deadlines.add(group.groupId, group.syncDeadlineMonoMs)
  for (const member of group.members.values()) {
    member.hasSynced = false
    member.lastHeartbeatMonoMs = null
    if (member.parkedJoin !== null) respondToJoin(live, group, member, turn)
  }
}

/** The group's leader if it has rejoined. Otherwise the first member that has rejoined, or null. */
function chooseGroupLeader({ members, leaderId }: ClassicGroup): ClassicMember | null {
  const leader = members.get(leaderId ?? '')
  if (leader !== undefined && leader.parkedJoin !== null) return leader
  for (const member of members.values()) if (member.parkedJoin !== null) return member
  return null
}

function respondToJoin(
  live: LiveGroups,
  group: ClassicGroup,
  member: ClassicMember,
  turn: CoordinatorStep,
): void {
  const { requestId, committedOffset } = member.parkedJoin!
  turn.respond(requestId, joinResponse(group, member), committedOffset)
  member.parkedJoin = null
  member.isNew = false
  live.renewSession(member, turn.now.monoMs)
}

export function joinResponse(group: ClassicGroup, member: ClassicMember): ResponseInputOf<'JoinGroup'> {
  return {
    errorCode: ErrorCode.NONE,
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    leader: group.leaderId ?? '',
    memberId: member.memberId,
    members: group.leaderId === member.memberId ? membersForLeader(group) : [],
  }
}

export function membersForLeader({
  members,
  protocolName,
}: ClassicGroup): ResponseInputOf<'JoinGroup'>['members'] {
  return [...members.values()].map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    metadata: protocolMetadataOf(member, protocolName ?? ''),
  }))
}

/** Called when the last member is gone. The empty state is written to the log, because offset retention starts now. */
function becomeEmpty(live: LiveGroups, group: ClassicGroup, turn: CoordinatorStep): void {
  group.generationId++
  group.protocolName = null
  group.leaderId = null
  group.joinDeadlineMonoMs = Infinity
  group.syncDeadlineMonoMs = Infinity
  transitionTo(group, 'Empty', turn.now.monoMs)
  writeEmptyGroup(live, group, turn)
}

/** Retries if the write is rejected. Without this record, a failover would restore the old members and wait for them. */
export function writeEmptyGroup(live: LiveGroups, group: ClassicGroup, turn: CoordinatorStep): void {
  const metadata = group.toMetadataValue(turn.now.wallMs as TimestampMs, ({ assignment }) => assignment)
  group.retryWriteMonoMs = turn.now.monoMs + RETRY_WRITE_MS
  turn.write({
    records: [coordinatorRecord('GroupMetadata', { group: group.groupId }, metadata)],
    onAppended: () => {
      group.retryWriteMonoMs = Infinity
      live.unloadIfEmpty(group)
    },
    onRefused: () => live.deadlines.add(group.groupId, group.retryWriteMonoMs),
  })
}

export function transitionTo(group: ClassicGroup, state: ClassicGroupState, nowMonoMs: number): void {
  group.state = state
  group.stateSinceMonoMs = nowMonoMs
}
