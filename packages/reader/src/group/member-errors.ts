/** Converts the `MemberFailure` values that a group member reports into the errors that applications see. */
import { messageOf } from '@millrace/base'
import { BrokerError, type Cluster, MillraceError, partitionName, TimeoutError } from '@millrace/client'
import type { MemberFailure } from '@millrace/member'

/** @param cluster if given, an authorization error names the missing ACL, and a timeout names a silent broker */
export function memberFailureToError(problem: MemberFailure, cluster?: Cluster): Error {
  switch (problem.kind) {
    case 'refused':
      return new BrokerError(
        problem.errorCode,
        problem.what,
        problem.advice,
        cluster?.needs('read', problem.reads ?? {}),
      )
    case 'thrown':
      return problem.error as Error
    case 'partition-lost': {
      const gone = `this member no longer has ${partitionName(problem.partition)}`
      if (problem.cause !== undefined) {
        const text = appendCause(`${gone}, and its last commit failed`, problem.cause)
        return new MillraceError('PARTITION_LOST', text, false, memberFailureToError(problem.cause))
      }
      const text = `the commit was not stored: ${gone}, and its next owner gets the uncommitted messages again. To commit before a handover or a close, do so in onRevoked`
      return new MillraceError('PARTITION_LOST', text)
    }
    case 'timeout': {
      const last = problem.last && memberFailureToError(problem.last)
      const cause = last ?? cluster?.waits.findCause()
      const reason = cause === undefined ? 'No response has arrived' : `Last: ${messageOf(cause)}`
      return new TimeoutError(
        `${problem.what} did not succeed in ${problem.afterMs} ms. ${reason}`,
        last ?? undefined,
      )
    }
    case 'unreachable':
      return new MillraceError(
        'CONNECTION',
        appendCause('commit offsets', problem.last),
        false,
        memberFailureToError(problem.last),
      )
    case 'bad-answer':
      return new MillraceError('BAD_ANSWER', problem.message)
  }
}

export function appendCause(message: string, problem: MemberFailure | null | undefined): string {
  return problem === null || problem === undefined
    ? message
    : `${message}: ${messageOf(memberFailureToError(problem))}`
}
