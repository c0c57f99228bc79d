/**
 * Decides which records must be in the log: those that were acknowledged, and those with an unknown outcome that an ok
 * poll has read. Under read_committed, reading one record of a transaction commits all of it.
 */
import type { Mode } from '../history/history-line.ts'
import type { Operation, TrackedRecord } from '../history/history.ts'

export class Commitment {
  readonly #atomic: boolean

  constructor(isolation: Mode['isolation']) {
    this.#atomic = isolation === 'read_committed'
  }

  isCommitted(record: TrackedRecord): boolean {
    const { writer } = record
    if (writer === null) return record.reader !== null
    if (writer.type === 'ok') return true
    if (writer.type === 'fail') return false
    if (record.reader !== null) return true
    return this.#atomic && writer.f === 'txn' && writer.sends.some(({ reader }) => reader !== null)
  }
}

/** True unless the operation definitely failed. */
export function mayBeApplied(operation: Operation): boolean {
  return operation.type !== 'fail'
}
