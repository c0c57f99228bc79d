/**
 * Error-only responses. The core uses them, and so does the driver if there is no core or if a response's records were
 * not committed.
 */
import { ErrorCode, refuse, type ResponseInputOf } from '@millrace/protocol'
import type { GroupApiName, GroupRequest, GroupResponse } from './message.ts'

const NO_BYTES = new Uint8Array(0)

/** @returns the response to a request that failed as a whole */
export function refusal({ api, body }: GroupRequest, errorCode: ErrorCode): GroupResponse {
  // The compiler can't see that `body` belongs to `api`.
  return refuse(api, body as never, { errorCode }) as GroupResponse
}

/** The error response to a parked JoinGroup. It takes a version, because the request itself is not kept. */
export function refusedJoin(
  version: number,
  memberId: string,
  errorCode: ErrorCode,
): ResponseInputOf<'JoinGroup'> {
  return { errorCode, protocolName: version >= 7 ? null : '', leader: '', memberId, members: [] }
}

export function refusedSync(errorCode: ErrorCode): ResponseInputOf<'SyncGroup'> {
  return { errorCode, assignment: NO_BYTES }
}

/**
 * Maps the error of a failed append or commit wait to the coordinator's error code, as Kafka does. Unlike in Kafka,
 * OffsetFetch gets NOT_COORDINATOR instead of COORDINATOR_NOT_AVAILABLE, which consumers before 3.9 don't retry.
 */
export function coordinatorError(api: GroupApiName, appendError: ErrorCode): ErrorCode {
  switch (appendError) {
    case ErrorCode.NOT_ENOUGH_REPLICAS:
    case ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode.REQUEST_TIMED_OUT:
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return api === 'OffsetFetch' ? ErrorCode.NOT_COORDINATOR : ErrorCode.COORDINATOR_NOT_AVAILABLE
    case ErrorCode.NOT_LEADER_OR_FOLLOWER:
    case ErrorCode.KAFKA_STORAGE_ERROR:
      return ErrorCode.NOT_COORDINATOR
    case ErrorCode.MESSAGE_TOO_LARGE:
    case ErrorCode.RECORD_LIST_TOO_LARGE:
      return api === 'OffsetCommit' ? ErrorCode.INVALID_COMMIT_OFFSET_SIZE : ErrorCode.UNKNOWN_SERVER_ERROR
    default:
      return appendError
  }
}
