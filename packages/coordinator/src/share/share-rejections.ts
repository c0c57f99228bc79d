/** The errors that several requests of share groups have in common. */
import { type ApiName, ErrorCode } from '@millrace/protocol'
import type { Rejection } from '../consumer/validate-heartbeat.ts'
import { toCoordinatorError } from '../error-responses.ts'
import type { LiveGroups } from '../live-groups.ts'

/** Record keys limit a string to 32,767 bytes. */
const GROUP_ID_CHARS_MAX = 10_000
/** Limits the records that one request writes. Each repeats the group id, so they can be far larger than the request. */
const WRITE_BYTES_MAX = 4 * 1024 * 1024
const RECORD_BYTES = 200

export const NO_MEMORY: Rejection = {
  errorCode: ErrorCode.GROUP_MAX_SIZE_REACHED,
  errorMessage:
    'The coordinator has no memory left for groups. Delete unused groups, or give the broker more memory.',
}

export function checkGroupId(groupId: string): Rejection | null {
  if (groupId !== '' && groupId.length <= GROUP_ID_CHARS_MAX) return null
  const errorMessage = `groupId must have 1 to ${GROUP_ID_CHARS_MAX} characters.`
  return { errorCode: ErrorCode.INVALID_GROUP_ID, errorMessage }
}

/** @param count how many topics or partitions the request names */
export function checkWriteSize(groupId: string, count: number, what: string): Rejection | null {
  const countMax = Math.floor(WRITE_BYTES_MAX / (RECORD_BYTES + groupId.length))
  if (count <= countMax) return null
  const errorMessage = `A request for this group can name ${countMax} ${what} at most.`
  return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
}

export function notShareGroup(live: LiveGroups, groupId: string): Rejection {
  const errorMessage = live.hasOtherTypeThanShare(groupId)
    ? 'The group is not a share group. Use another group id, or delete the group.'
    : 'There is no such share group.'
  return { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage }
}

export function writeRejection(
  api: ApiName,
  appendError: ErrorCode,
): { errorCode: ErrorCode; errorMessage: string | null } {
  const errorMessage =
    appendError === ErrorCode.MESSAGE_TOO_LARGE
      ? "The group's records are too large. Subscribe to fewer topics, or raise max.message.bytes of __consumer_offsets."
      : null
  return { errorCode: toCoordinatorError(api, appendError), errorMessage }
}
