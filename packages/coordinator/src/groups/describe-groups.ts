/**
 * DescribeGroups v0–6. An unknown group, or one of another type, is reported as Dead up to v5 and as GROUP_ID_NOT_FOUND
 * from v6 on (KIP-1043). Member metadata is returned only for stable groups. During a rebalance, v6 uses the error message to
 * list the members that the group waits for.
 */
import type { Offset } from '@millrace/base'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { ClassicGroup } from '../classic/classic-group.ts'
import { protocolMetadataOf } from '../classic/classic-member.ts'
import { IS_SHARE_GROUP } from '../group.ts'
import type { LiveGroups } from '../live-groups.ts'
import type { CoordinatorStep } from '../coordinator-step.ts'

type DescribedGroup = ResponseInputOf<'DescribeGroups'>['groups'][number]

/** Maximum member ids in the "waiting for … to join" message, which must fit into a 32,767-byte protocol string. */
const LISTED_MEMBERS_MAX = 10

const NO_BYTES = new Uint8Array(0)

export function handleDescribeGroups(
  live: LiveGroups,
  turn: CoordinatorStep,
  requestId: number,
  version: number,
  request: RequestOf<'DescribeGroups'>,
): void {
  const groupIds = [...new Set(request.groups)]
  const groups = groupIds.map((groupId) => describeGroup(live, groupId, version))
  const endOffset = groupIds.reduce(
    (last, groupId) => Math.max(last, live.store.get(groupId)?.endOffset ?? 0),
    0,
  )
  turn.respond(requestId, { groups }, endOffset as Offset)
}

function describeGroup(live: LiveGroups, groupId: string, version: number): DescribedGroup {
  const group = live.getClassic(groupId)
  const stored = live.store.get(groupId)
  if (group !== undefined && group.members.size > 0) return describeNonEmptyGroup(group, version)
  const emptyGroup = { errorCode: ErrorCode.NONE, groupId, protocolData: '', members: [] }
  if (stored?.consumer === null && stored.share === null) {
    return { ...emptyGroup, groupState: 'Empty', protocolType: stored.metadata?.protocolType ?? '' }
  }
  if (version < 6) return { ...emptyGroup, groupState: 'Dead', protocolType: '' }
  const otherType = stored?.share ? IS_SHARE_GROUP : 'The group uses the consumer protocol.'
  const errorMessage = stored ? otherType : 'There is no such group.'
  const missing = { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage }
  return { ...emptyGroup, ...missing, groupState: 'Dead', protocolType: '' }
}

function describeNonEmptyGroup(group: ClassicGroup, version: number): DescribedGroup {
  const { groupId, state, protocolType, protocolName, members } = group
  const isStable = state === 'Stable'
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: version >= 6 ? describeRebalanceWait(group) : null,
    groupId,
    groupState: state,
    protocolType: protocolType ?? '',
    protocolData: isStable ? (protocolName ?? '') : '',
    members: [...members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: isStable ? protocolMetadataOf(member, protocolName ?? '') : NO_BYTES,
      memberAssignment: member.assignment,
    })),
  }
}

function describeRebalanceWait({ state, members, pendingMembers, leaderId }: ClassicGroup): string | null {
  if (state === 'CompletingRebalance') return `waiting for the assignment by ${leaderId}`
  if (state !== 'PreparingRebalance') return null
  const missing = [...members.values()].filter(({ parkedJoin }) => parkedJoin === null)
  const memberIds = [...missing.map(({ memberId }) => memberId), ...pendingMembers.keys()]
  if (memberIds.length === 0) return null
  const others = memberIds.length - LISTED_MEMBERS_MAX
  const named = memberIds.slice(0, LISTED_MEMBERS_MAX).join(', ')
  return `waiting for ${named}${others > 0 ? ` and ${others} others` : ''} to join`
}
