import { ErrorCode } from '@millrace/protocol'
import type { ClassicGroup } from './classic-group.ts'
import type { ClassicMember } from './classic-member.ts'

/** @returns the member that a request names, or an error if it is unknown or another member took its instance id */
export function memberOf(
  group: ClassicGroup | undefined,
  memberId: string,
  groupInstanceId: string | null,
): ClassicMember | ErrorCode {
  if (group === undefined) return ErrorCode.UNKNOWN_MEMBER_ID
  if (groupInstanceId !== null) {
    const current = group.staticMembers.get(groupInstanceId)
    if (current === undefined) return ErrorCode.UNKNOWN_MEMBER_ID
    if (current !== memberId) return ErrorCode.FENCED_INSTANCE_ID
  }
  return group.members.get(memberId) ?? ErrorCode.UNKNOWN_MEMBER_ID
}
