/** Removes members from a share group when they leave, or their sessions end. The next heartbeat reassigns their partitions. */
import { coordinatorRecord } from '@millrace/protocol'
import type { GroupContext } from '../consumer/group-change.ts'
import type { PendingWrite } from '../coordinator-step.ts'
import type { ShareGroup } from './share-group.ts'

const RETRY_WRITE_MS = 1000

export function removeShareMembers(
  { live, turn }: GroupContext,
  group: ShareGroup,
  memberIds: readonly string[],
  { onAppended, onRefused }: Pick<PendingWrite, 'onAppended' | 'onRefused'>,
): void {
  const { groupId, epoch, metadataHash } = group.stored
  turn.write({
    records: [
      coordinatorRecord('ShareGroupMetadata', { groupId }, { epoch: epoch + 1, metadataHash }),
      ...memberIds.flatMap((memberId) => [
        coordinatorRecord('ShareGroupCurrentMemberAssignment', { groupId, memberId }, null),
        coordinatorRecord('ShareGroupMemberMetadata', { groupId, memberId }, null),
      ]),
    ],
    onAppended: (nextTurn, endOffset) => {
      const { monoMs } = nextTurn.now
      for (const memberId of memberIds) {
        group.syncSession(memberId, monoMs)
        group.targets.delete(memberId)
      }
      group.stateSinceMonoMs = monoMs
      // The removed members may have been the last subscribers of a topic.
      group.checkedTopics = null
      live.refreshShareGroup(groupId, monoMs)
      onAppended(nextTurn, endOffset)
    },
    onRefused,
  })
}

export function expireShareMembers(context: GroupContext, group: ShareGroup): void {
  const { live, turn } = context
  const { monoMs } = turn.now
  const expired: string[] = []
  for (const { memberId, sessionDeadlineMonoMs } of group.members.values()) {
    if (sessionDeadlineMonoMs <= monoMs) expired.push(memberId)
    else live.deadlines.add(group.groupId, sessionDeadlineMonoMs)
  }
  if (expired.length === 0) return
  removeShareMembers(context, group, expired, {
    onAppended: () => {},
    onRefused: () => live.deadlines.add(group.groupId, monoMs + RETRY_WRITE_MS),
  })
}
