import type { ObjectStoreError } from '@millrace/base'

/** A backup or a restore failed. The message is meant for users. */
export class BackupError extends Error {
  override readonly name = 'BackupError'
  /** True if retrying is futile until an operator intervenes. */
  readonly needsOperator: boolean

  constructor(message: string, needsOperator = false) {
    super(message)
    this.needsOperator = needsOperator
  }
}

export function isPermanentError(error: BackupError | ObjectStoreError): boolean {
  return error instanceof BackupError ? error.needsOperator : error.failure !== 'unavailable'
}

/** Limits each problem that the metadata stores. */
export const PROBLEM_LENGTH_MAX = 1000
