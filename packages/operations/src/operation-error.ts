import type { MillraceErrorCode } from '@millrace/client'

type OperationErrorCode =
  | MillraceErrorCode
  | 'BREAKS_APPLICATION'
  | 'BROKERS_DOWN'
  | 'COPY_INCOMPLETE'
  | 'NO_BUCKET'
  | 'PARTITIONS_WITHOUT_LEADER'
  | 'REASSIGNMENT_CANCELLED'
  | 'TOO_FEW_BROKERS'

/** An expected failure of an operation. Its `hint` tells the operator what to do next. */
export class OperationError extends Error {
  override readonly name = 'OperationError'
  readonly code: OperationErrorCode
  readonly hint: string | null

  constructor(code: OperationErrorCode, message: string, hint: string | null = null) {
    super(message)
    this.code = code
    this.hint = hint
  }
}
