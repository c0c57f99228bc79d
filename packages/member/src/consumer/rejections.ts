/** What the coordinator's errors mean for a member of the consumer protocol. */
import { ErrorCode, hasErrorCause } from '@millrace/protocol'
import { OPTION_PHRASES } from '@millrace/base'
import type { MemberFailure } from '../effect.ts'

interface Rejection {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/** Errors for an unknown member id or a stale epoch. In a transaction, a stale epoch gives ILLEGAL_GENERATION. */
export const MEMBERSHIP_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.GROUP_ID_NOT_FOUND,
])

const REMEDIES: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.UNSUPPORTED_VERSION,
    `Turn the consumer protocol on in the cluster, or use ${OPTION_PHRASES.classicProtocol}`,
  ],
  [
    ErrorCode.UNSUPPORTED_ASSIGNOR,
    "Set serverAssignor to one of the brokers' group.consumer.assignors, or leave it out",
  ],
  [ErrorCode.GROUP_ID_NOT_FOUND, `Stop the group's other members, or use ${OPTION_PHRASES.classicProtocol}`],
  [
    ErrorCode.UNRELEASED_INSTANCE_ID,
    'This member joins when the other one has closed, or its session has ended. Give each running member its own groupInstanceId',
  ],
])

/** Whether a rejected join can succeed once the group has changed. */
export function isJoinRetriable({ errorCode, errorMessage }: Rejection): boolean {
  // GROUP_ID_NOT_FOUND can mean a classic group that can't be converted yet, which is worth a retry, or a share group, which is
  // not.
  if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return hasErrorCause(errorMessage, 'classicGroup')
  // Kafka 4.2 returns this error if it tries to convert a classic group to the consumer protocol before the group has finished
  // its first rebalance.
  if (errorCode === ErrorCode.UNKNOWN_SERVER_ERROR) return true
  return errorCode === ErrorCode.UNRELEASED_INSTANCE_ID || MEMBERSHIP_ERRORS.has(errorCode)
}

/** Adds the coordinator's error message and a suggested fix to the problem. */
export function withAdvice(problem: MemberFailure, { errorCode, errorMessage }: Rejection): MemberFailure {
  const advice = [errorMessage?.replace(/\.$/, ''), REMEDIES.get(errorCode)].filter(Boolean).join('. ')
  return problem.kind === 'refused' && advice !== '' ? { ...problem, advice } : problem
}
