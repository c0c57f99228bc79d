/** Decides how a transform recovers from a failed transaction. Pure. */
import {
  BrokerError,
  ConfigError,
  isRetriable,
  MillraceError,
  type MillraceErrorCode,
} from '@millrace/client'

export type CommitRecovery =
  /** The coordinator rejected the offsets. The member rejoins if needed, and commits the partitions that it still owns. */
  | { readonly kind: 'refused'; readonly errorCode: number }
  /** Nothing was committed, so the same output is written again. */
  | { readonly kind: 'again' }
  /** The producer was fenced. Retry with a new producer, which is safe as no other instance uses its transactional id. */
  | { readonly kind: 'renew' }
  /** The transaction's outcome is unknown, so restart the partitions from the group's committed offsets. */
  | { readonly kind: 'reread' }
  | { readonly kind: 'stop' }

const GROUP_REJECTIONS: ReadonlySet<MillraceErrorCode> = new Set([
  'ILLEGAL_GENERATION',
  'UNKNOWN_MEMBER_ID',
  'FENCED_INSTANCE_ID',
  'REBALANCE_IN_PROGRESS',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

const RECORD_REJECTIONS: ReadonlySet<MillraceErrorCode> = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
  'INVALID_TOPIC_EXCEPTION',
])

/**
 * Whether the error is specific to one record (its content, partition or partitioner call). Other errors, such as a missing ACL,
 * would affect every message, so they must not cause a skip or a dead letter.
 */
export function isRecordError(error: unknown): boolean {
  return (
    !(error instanceof MillraceError) || error instanceof ConfigError || RECORD_REJECTIONS.has(error.code)
  )
}

/** Whether a transaction has timed out although no request was failing. */
export function isSlowTransactionError(error: unknown): boolean {
  return error instanceof MillraceError && error.code === 'TRANSACTION_TIMED_OUT' && !isRetriable(error.cause)
}

export function isMetadataTooLong(error: unknown): boolean {
  if (!(error instanceof MillraceError)) return false
  return error.code === 'TRANSACTION_ABORTED'
    ? isMetadataTooLong(error.cause)
    : error.code === 'OFFSET_METADATA_TOO_LARGE'
}

/** @param isOutputError whether sending a record caused the error */
export function chooseCommitRecovery(error: unknown, isOutputError: boolean): CommitRecovery {
  if (!(error instanceof MillraceError)) return { kind: 'stop' }
  if (error.code === 'TRANSACTION_UNKNOWN') return { kind: 'reread' }
  if (error.code === 'PRODUCER_FENCED') return { kind: 'renew' }
  const rejection = error.code === 'TRANSACTION_ABORTED' ? error.cause : error
  if (!isOutputError && rejection instanceof BrokerError && GROUP_REJECTIONS.has(rejection.code))
    return { kind: 'refused', errorCode: rejection.errorCode }
  return { kind: isRetriable(error) || error.code === 'PARTITION_LOST' ? 'again' : 'stop' }
}
