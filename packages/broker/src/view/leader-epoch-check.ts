/** Checks a client's leader epoch against this replica's (KIP-320). */
import { NO_LEADER_EPOCH } from '@millrace/base'
import type { LeaderEpoch } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'

/** @param claimed the client's leader epoch; −1 if it sent none */
export function leaderEpochError(claimed: LeaderEpoch, actual: LeaderEpoch): number {
  if (claimed === NO_LEADER_EPOCH || claimed === actual) return ErrorCode.NONE
  return claimed < actual ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH
}
