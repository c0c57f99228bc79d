import type { Value } from './history/history-line.ts'

/** One copy of a record in a log. */
export interface StoredRecord {
  readonly key: string
  readonly value: Value
  /** −1 if unknown. */
  readonly offset: number
}

/** Losses and repeats that a run allows, for reasons that its history does not show. */
export interface Excuses {
  /** The record may have expired or been deleted, so readers need not find it. */
  mayBeGone(record: StoredRecord): boolean
  /**
   * Whether the log may have forgotten the producer that wrote this copy. A retry may then store the record a second
   * time.
   */
  mayBeRepeated(record: StoredRecord): boolean
}

export const NO_EXCUSES: Excuses = { mayBeGone: () => false, mayBeRepeated: () => false }
