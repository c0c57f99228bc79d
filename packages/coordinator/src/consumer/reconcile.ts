/**
 * Moves one member a step toward its target assignment. First the member revokes the partitions that are not in its target. Then
 * it advances to the target assignment's epoch, and gets each new partition as soon as no other member owns it. So a partition
 * never has two owners, and the member goes on consuming the partitions that it keeps.
 *
 * A member finishes one revocation before it is told the next. The exception is a topic that it has unsubscribed from.
 */
import { assert, type Uuid } from '@millrace/base'
import { type CurrentAssignment, MemberState } from './consumer-member.ts'
import {
  type OwnedPartitions,
  hasPartition,
  NO_PARTITIONS,
  addPartition,
  somePartition,
  type MemberTarget,
  type TopicPartitions,
} from './partitions.ts'
import type { StoredConsumerGroup } from './stored-consumer-group.ts'

export interface ReportedMemberState {
  readonly memberEpoch: number
  /** The partitions that the member says it owns; null if unchanged since its last heartbeat. */
  readonly owned: readonly TopicPartitions[] | null
}

interface TargetWithEpoch {
  readonly target: MemberTarget
  readonly assignmentEpoch: number
}

/** @returns `current` itself if nothing changes. Likewise, `assigned` is the same object unless it changes. */
export function reconcile(
  group: StoredConsumerGroup,
  current: CurrentAssignment,
  { target, assignmentEpoch }: TargetWithEpoch,
  { memberEpoch: previousMemberEpoch, owned }: ReportedMemberState,
): CurrentAssignment {
  if (current.state === MemberState.STABLE && current.memberEpoch === assignmentEpoch) return current
  if (isRevocationPending(owned, current.revoking)) return current
  const { kept, revoking } = splitKeptAndRevoking(current.assigned, target)
  if (isRevocationPending(owned, revoking))
    return { ...current, previousMemberEpoch, state: MemberState.UNREVOKED, assigned: kept, revoking }

  let state: number = MemberState.STABLE
  let isChanged = revoking.size > 0
  for (const [topicId, partitions] of target) {
    for (const partition of partitions) {
      if (hasPartition(kept, topicId, partition)) continue
      const selfCount = hasPartition(current.revoking, topicId, partition) ? 1 : 0
      if (group.countOwners(topicId, partition) > selfCount) state = MemberState.UNRELEASED
      else {
        addPartition(kept, topicId, partition, assignmentEpoch)
        isChanged = true
      }
    }
  }
  if (!isChanged && state === current.state && current.memberEpoch === assignmentEpoch) return current
  const assigned = isChanged ? kept : current.assigned
  return { memberEpoch: assignmentEpoch, previousMemberEpoch, state, assigned, revoking: NO_PARTITIONS }
}

/**
 * Adds the partitions of unsubscribed topics to the member's pending revocation (KAFKA-19431). Java's classic consumer ignores an
 * assignment that has such a topic, so it would never finish the revocation.
 */
export function revokeUnsubscribed(
  current: CurrentAssignment,
  isSubscribed: (topicId: Uuid) => boolean,
): CurrentAssignment {
  assert(current.state === MemberState.UNREVOKED, 'the member has no pending revocation')
  const dropped = [...current.assigned].filter(([topicId]) => !isSubscribed(topicId))
  if (dropped.length === 0) return current
  const [assigned, revoking] = [new Map(current.assigned), new Map(current.revoking)]
  for (const [topicId, partitions] of dropped) {
    assigned.delete(topicId)
    revoking.set(topicId, new Map([...(revoking.get(topicId) ?? []), ...partitions]))
  }
  return { ...current, assigned, revoking }
}

function isRevocationPending(owned: ReportedMemberState['owned'], revoking: OwnedPartitions): boolean {
  if (revoking.size === 0) return false
  return (
    owned === null || somePartition(owned, (topicId, partition) => hasPartition(revoking, topicId, partition))
  )
}

function splitKeptAndRevoking(
  assigned: OwnedPartitions,
  target: MemberTarget,
): Record<'kept' | 'revoking', Map<Uuid, Map<number, number>>> {
  const kept = new Map<Uuid, Map<number, number>>()
  const revoking = new Map<Uuid, Map<number, number>>()
  for (const [topicId, partitions] of assigned) {
    const wanted = new Set(target.get(topicId))
    for (const [partition, epoch] of partitions)
      addPartition(wanted.has(partition) ? kept : revoking, topicId, partition, epoch)
  }
  return { kept, revoking }
}
