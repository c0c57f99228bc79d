/**
 * The first member that speaks the consumer protocol turns a classic group into a consumer-protocol group. The classic
 * members keep their partitions, and their generation becomes their epoch.
 */
import { coordinatorRecord, ErrorCode, NEW_PARTITIONS_TAG } from '@millrace/protocol'
import type { ClassicGroup } from '../classic/classic-group.ts'
import type { ClassicMember } from '../classic/classic-member.ts'
import { MemberState } from '../consumer/consumer-member.ts'
import { type GroupContext, GroupChange } from '../consumer/group-change.ts'
import {
  ownedPartitionsOf,
  hasPartition,
  listOwnedPartitions,
  toMemberTarget,
} from '../consumer/partitions.ts'
import {
  type ConsumerGroupRecord,
  currentAssignmentRecord,
  memberRecord,
  targetAssignmentRecord,
} from '../consumer/records.ts'
import { StoredConsumerGroup } from '../consumer/stored-consumer-group.ts'
import { CONSUMER_PROTOCOL_TYPE, IS_SHARE_GROUP } from '../group.ts'
import type { LiveGroups } from '../live-groups.ts'
import type { TopicsView } from '../message.ts'
import type { CoordinatorStep } from '../coordinator-step.ts'
import { tryDecodeAssignment, translateClassicMember, withTopicIds } from './classic-payloads.ts'

/** Assignors whose assignment `userData` can safely be dropped when the group is upgraded. */
const STICKY_ASSIGNORS: ReadonlySet<string | null> = new Set(['sticky', 'cooperative-sticky'])

/** Starts the change that converts a classic, new or offsets-only group. Returns an error message if that is impossible. */
export function upgradeToConsumerGroup(context: GroupContext, groupId: string): GroupChange | string {
  const { live, topics } = context
  if (live.store.get(groupId)?.share) return IS_SHARE_GROUP
  const classic = live.getClassic(groupId)
  const base = new StoredConsumerGroup(groupId)
  if (classic === undefined && !live.store.get(groupId)?.metadata) return new GroupChange(context, base)
  if (classic !== undefined && classic.members.size > 0) {
    const problem = checkUpgradeAllowed(live, classic) ?? copyMembers(classic, base, topics)
    if (problem !== null)
      // Keep the word "classic" in this message: released clients look for it.
      return `The group's members use the classic protocol, and it can't change: ${problem}.`
  }
  return new GroupChange(context, base, {
    records: [coordinatorRecord('GroupMetadata', { group: groupId }, null), ...base.records()],
    onAppended: (turn) => classic && moveSessions(live, turn, classic),
  })
}

function checkUpgradeAllowed({ config }: LiveGroups, { protocolType }: ClassicGroup): string | null {
  const policy = config.consumerMigrationPolicy
  if (policy === 'downgrade' || policy === 'disabled') return `group.consumer.migration.policy is ${policy}`
  return protocolType === CONSUMER_PROTOCOL_TYPE ? null : 'they are not consumers'
}

/** @returns an error message if the members can't be converted, otherwise null */
function copyMembers(classic: ClassicGroup, into: StoredConsumerGroup, topics: TopicsView): string | null {
  const { groupId, generationId: epoch } = classic
  into.replay(coordinatorRecord('ConsumerGroupMetadata', { groupId }, { epoch }))
  into.replay(
    coordinatorRecord('ConsumerGroupTargetAssignmentMetadata', { groupId }, { assignmentEpoch: epoch }),
  )
  for (const member of classic.members.values()) {
    // Skip a member that is still in its first join. It owns nothing and may not know its id, so it has to rejoin.
    if (member.isNew) continue
    const records = buildMemberRecords(classic, member, topics)
    if (records === null)
      return 'they use an assignor with data of its own. Switch them to a standard assignor first'
    for (const record of records) into.replay(record)
  }
  return null
}

function buildMemberRecords(
  { groupId, generationId: epoch, protocolName }: ClassicGroup,
  member: ClassicMember,
  topics: TopicsView,
): ConsumerGroupRecord[] | null {
  const translated = translateClassicMember(member, topics)
  const assignment = tryDecodeAssignment(member.assignment)
  if (translated === null || assignment === null) return null
  if (needsUserData(assignment.userData, protocolName)) return null
  const assigned = ownedPartitionsOf(withTopicIds(assignment.assignedPartitions, topics), epoch)
  // During a cooperative rebalance, a member may still own partitions outside its assignment. It must revoke them.
  const surplus = translated.owned.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.filter((partition) => !hasPartition(assigned, topicId, partition)),
  }))
  const revoking = ownedPartitionsOf(surplus, epoch)
  const state = revoking.size > 0 ? MemberState.UNREVOKED : MemberState.STABLE
  return [
    memberRecord(groupId, member.memberId, translated.metadata),
    targetAssignmentRecord(groupId, member.memberId, toMemberTarget(listOwnedPartitions(assigned))),
    currentAssignmentRecord(groupId, member.memberId, {
      memberEpoch: epoch,
      previousMemberEpoch: epoch,
      state,
      assigned,
      revoking,
    }),
  ]
}

function needsUserData(userData: Uint8Array | null, protocolName: string | null): boolean {
  if (userData === null || userData.length === 0 || STICKY_ASSIGNORS.has(protocolName)) return false
  return !NEW_PARTITIONS_TAG.every((byte, i) => userData[i] === byte)
}

function moveSessions(live: LiveGroups, turn: CoordinatorStep, classic: ClassicGroup): void {
  const { monoMs } = turn.now
  const members = [...classic.members.values()]
  for (const member of members) {
    // Fail a pending JoinGroup with NOT_COORDINATOR. Kafka sends REBALANCE_IN_PROGRESS, but librdkafka passes that error to the
    // application, which makes kcat exit.
    live.rejectParkedRequests(
      turn,
      member,
      member.parkedJoin ? ErrorCode.NOT_COORDINATOR : ErrorCode.REBALANCE_IN_PROGRESS,
    )
    live.removeMember(classic, member)
  }
  for (const memberId of classic.pendingMembers.keys()) live.removePendingMember(classic, memberId)
  classic.retryWriteMonoMs = Infinity
  live.unloadIfEmpty(classic)
  const group = live.refreshConsumerGroup(classic.groupId, monoMs)!
  live.transferSessions(members, group.members)
}
