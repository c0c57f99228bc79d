/** ShareGroupDescribe v1. A member's assignment is the one that it got in its last heartbeat. */
import type { Offset } from '@millrace/base'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { GroupContext } from '../consumer/group-change.ts'
import { notShareGroup } from './share-rejections.ts'

type DescribedGroup = ResponseInputOf<'ShareGroupDescribe'>['groups'][number]

export function handleShareGroupDescribe(
  context: GroupContext,
  requestId: number,
  request: RequestOf<'ShareGroupDescribe'>,
): void {
  const { live, turn } = context
  let endOffset = 0
  const groups = [...new Set(request.groupIds)].map((groupId) => {
    endOffset = Math.max(endOffset, live.store.get(groupId)?.share?.endOffset ?? 0)
    return describeGroup(context, groupId)
  })
  turn.respond(requestId, { groups }, endOffset as Offset)
}

function describeGroup({ live, topics }: GroupContext, groupId: string): DescribedGroup {
  if (groupId === '') return { groupId, errorCode: ErrorCode.INVALID_GROUP_ID }
  const stored = live.store.get(groupId)?.share
  if (!stored) return { groupId, ...notShareGroup(live, groupId) }
  const group = live.shareGroups.get(groupId)
  const members = [...stored.members].map(([memberId, member]) => {
    const { memberEpoch, assignedPartitions } = stored.assignment(memberId)
    const topicPartitions = assignedPartitions.flatMap(({ topicId, partitions }) => {
      const topicName = topics.byId(topicId)?.name
      return topicName === undefined ? [] : { topicId, topicName, partitions }
    })
    return { ...member, memberId, memberEpoch, assignment: { topicPartitions } }
  })
  return {
    errorCode: ErrorCode.NONE,
    groupId,
    groupState: group?.state ?? 'Empty',
    groupEpoch: stored.epoch,
    assignmentEpoch: group?.assignmentEpoch || stored.epoch,
    assignorName: 'simple',
    members,
  }
}
