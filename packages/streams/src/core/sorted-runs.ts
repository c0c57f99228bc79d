/**
 * Appends packed records to a buffer's sorted runs, as an external merge sort forms them. A run is one entry, which is due at the
 * time of its first record. So the store's order of due entries merges the runs, and the changelog gets one record for many.
 *
 * A run holds the records of one source partition. Its key is `SOURCE~SEQUENCE`, and has no colon.
 *
 * Invariant: a record goes to the oldest open run that does not end later than it, and no run opens again. A later record with the
 * same time therefore never gets into an older run, and ties leave in the order of arrival.
 */
import type { KeyView } from './windows.ts'

interface OpenRun {
  readonly entryKey: string
  /** No record of the run is later. A failed attempt may have raised it. */
  lastMs: number
}

/** Records that are more out of order than this many runs can take make the runs shorter. */
const OPEN_RUNS_MAX = 16

export function isRun(entryKey: string): boolean {
  return !entryKey.includes(':')
}

export class SortedRuns {
  readonly #bytesMax: number
  readonly #createKey: () => string
  #open: OpenRun[] = []

  /** @param createKey returns ascending entry keys */
  constructor(bytesMax: number, createKey: () => string) {
    this.#bytesMax = bytesMax
    this.#createKey = createKey
  }

  /** Makes the next record begin a new run. */
  close(): void {
    this.#open = []
  }

  add({ draft, table }: Omit<KeyView, 'key'>, timeMs: number, packed: string): void {
    for (const run of this.#open) {
      if (run.lastMs > timeMs) continue
      const { value, dueMs } = draft.get(table, run.entryKey)
      // A committed run stays as it is, or a slow stream would write it again for each record.
      const isCommitted = typeof table.find(run.entryKey)?.stored === 'string'
      if (value !== null && !isCommitted && value.length + packed.length <= this.#bytesMax) {
        run.lastMs = timeMs
        return draft.set(table, run.entryKey, value + packed, dueMs)
      }
      this.#open = this.#open.filter((other) => other !== run)
    }
    const entryKey = this.#createKey()
    this.#open = [...this.#open, { entryKey, lastMs: timeMs }].slice(-OPEN_RUNS_MAX)
    draft.set(table, entryKey, packed, timeMs + 1)
  }
}
