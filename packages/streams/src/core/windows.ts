/** What all window types have in common. */
import type { StateTable, ValueTail } from './state-table.ts'
import type { StoredEntry, WriteBuffer } from './write-buffer.ts'

/** One key's part of a store, as one attempt sees it. */
export interface KeyView {
  readonly draft: WriteBuffer
  readonly table: StateTable
  readonly key: string
}

/** A serialized aggregate, or one that is serialized on demand. */
export type Sum = string | ValueTail

/** A window with its aggregate. */
export interface StoredWindow {
  readonly startMs: number
  readonly endMs: number
  readonly sum: Sum
  /** How often a closed session has been corrected. */
  readonly revision?: number
  /** The highest time of its records. Set for an update of a fixed window. */
  readonly latestMs?: number
}

/** The context for aggregating one record or closing one window. */
export interface WindowAttempt extends KeyView {
  /** Returns the aggregate with the current record added. @param sum null for an empty window */
  add(sum: Sum | null): Sum
  merge(earlier: Sum, later: Sum): string
  /** @param replaces the results that a correction replaces */
  emit(window: StoredWindow, replaces?: readonly StoredWindow[]): void
}

export interface WindowQuery extends Pick<WindowAttempt, 'key' | 'merge'> {
  read(entryKey: string): StoredEntry['value']
}

export interface WindowSettings {
  readonly emitsUpdates: boolean
  /** How long a closed window is kept for corrections. */
  readonly latenessMs: number
}

export interface Windows {
  /**
   * @param watermarkMs the watermark of the record's source, minus the grace period
   * @param floorMs the highest value that `close` has returned
   * @returns false if the record is too late for one of its windows
   */
  add(attempt: WindowAttempt, timeMs: number, watermarkMs: number, floorMs: number): boolean
  /** Handles an entry that is due. @returns the time up to which windows may now be gone from the store */
  close(attempt: WindowAttempt, entryKey: string): number
  /** The open windows that contain `timeMs`. */
  find(query: WindowQuery, timeMs: number, watermarkMs: number): StoredWindow[]
}

/** Begins the prefix of an entry that holds closed windows. */
export const CLOSED = 'c'

export function serializeSum(sum: Sum): string {
  return typeof sum === 'string' ? sum : sum.serialize()
}

/** Writes the value `PREFIXSUM`. */
export function writeSum(
  { draft, table }: KeyView,
  entryKey: string,
  prefix: string,
  sum: Sum,
  dueMs: number,
): void {
  if (typeof sum === 'string') draft.set(table, entryKey, prefix + sum, dueMs)
  else draft.set(table, entryKey, prefix, dueMs, sum)
}

/** Extracts KEY from an entry's `PREFIX:KEY`. The prefix contains no colon. */
export function recordKeyOfEntry(entryKey: string): string {
  return entryKey.slice(entryKey.indexOf(':') + 1)
}

export function prefixOfEntry(entryKey: string): string {
  return entryKey.slice(0, entryKey.indexOf(':'))
}
