/**
 * Tumbling, hopping and calendar windows. An open window is stored under the key `START:KEY`, and is due at its end. With an
 * allowed lateness, it then moves to `cSTART:KEY`. A window that emits updates keeps the highest time of its records in
 * `tSTART:KEY`. That entry is due with the window, and is then deleted like one.
 */
import { assert } from '@millrace/base'
import { CLOSED, prefixOfEntry, writeSum } from './windows.ts'
import type { StoredWindow, WindowAttempt, WindowQuery, Windows, WindowSettings } from './windows.ts'

export interface WindowAssigner {
  /** The start of the earliest window that contains this time. */
  firstStart(timeMs: number): number
  nextStart(startMs: number): number
  endOf(startMs: number): number
}

const LATEST = 't'

export function alignedWindows(sizeMs: number, advanceMs: number): WindowAssigner {
  return {
    firstStart: (timeMs) => (Math.floor((timeMs - sizeMs) / advanceMs) + 1) * advanceMs,
    nextStart: (startMs) => startMs + advanceMs,
    endOf: (startMs) => startMs + sizeMs,
  }
}

export class FixedWindows implements Windows {
  readonly #assigner: WindowAssigner
  readonly #settings: WindowSettings
  /** Caches the key prefix of the last window start, because converting a large number to a string is slow. */
  #startMs = NaN
  #prefix = ''

  constructor(assigner: WindowAssigner, settings: WindowSettings) {
    this.#assigner = assigner
    this.#settings = settings
  }

  add(attempt: WindowAttempt, timeMs: number, watermarkMs: number, floorMs: number): boolean {
    const { draft, table, key } = attempt
    const assigner = this.#assigner
    const goneMs = Math.max(floorMs, watermarkMs - this.#settings.latenessMs)
    let isCounted = true
    for (
      let startMs = assigner.firstStart(timeMs);
      startMs <= timeMs;
      startMs = assigner.nextStart(startMs)
    ) {
      const endMs = assigner.endOf(startMs)
      assert(timeMs < endMs, 'a record was assigned to a window that does not contain it')
      if (endMs <= goneMs) {
        isCounted = false
        continue
      }
      if (startMs !== this.#startMs) this.#prefix = `${(this.#startMs = startMs)}:`
      const entryKey = this.#prefix + key
      const { head, tail, key: storedKey = entryKey } = draft.get(table, entryKey)
      const earlier = tail ?? head
      if (earlier === null && correctIfClosed(attempt, CLOSED + entryKey, startMs, endMs)) continue
      const sum = attempt.add(earlier)
      writeSum(attempt, storedKey, '', sum, endMs)
      if (this.#settings.emitsUpdates)
        attempt.emit({
          startMs,
          endMs,
          sum,
          latestMs: raiseLatest(attempt, LATEST + entryKey, timeMs, endMs),
        })
    }
    return isCounted
  }

  close(attempt: WindowAttempt, entryKey: string): number {
    const { draft, table } = attempt
    const { emitsUpdates, latenessMs } = this.#settings
    const { value: sum, dueMs: endMs } = draft.get(table, entryKey)
    const prefix = prefixOfEntry(entryKey)
    assert(sum !== null, 'a window that does not exist is due')
    draft.delete(table, entryKey)
    if (prefix.startsWith(CLOSED)) return this.#assigner.endOf(Number(prefix.slice(CLOSED.length)))
    if (!emitsUpdates) attempt.emit({ startMs: Number(prefix), endMs, sum })
    if (latenessMs === 0) return endMs
    draft.set(table, CLOSED + entryKey, sum, endMs + latenessMs)
    return -Infinity
  }

  find(query: WindowQuery, timeMs: number): StoredWindow[] {
    const assigner = this.#assigner
    const found: StoredWindow[] = []
    for (
      let startMs = assigner.firstStart(timeMs);
      startMs <= timeMs;
      startMs = assigner.nextStart(startMs)
    ) {
      const entryKey = `${startMs}:${query.key}`
      const sum = query.read(entryKey) ?? query.read(CLOSED + entryKey)
      if (sum !== null) found.push({ startMs, endMs: assigner.endOf(startMs), sum })
    }
    return found
  }
}

/** @returns the highest time of the window's records */
function raiseLatest(
  { draft, table }: WindowAttempt,
  entryKey: string,
  timeMs: number,
  endMs: number,
): number {
  const latestMs = Number(draft.get(table, entryKey).value ?? -Infinity)
  if (timeMs > latestMs) draft.set(table, entryKey, String(timeMs), endMs)
  return Math.max(timeMs, latestMs)
}

/** Also runs without an allowed lateness, because an earlier deployment may have had one. @returns whether the window was closed */
function correctIfClosed(attempt: WindowAttempt, entryKey: string, startMs: number, endMs: number): boolean {
  const { draft, table } = attempt
  const { value: earlier, dueMs } = draft.get(table, entryKey)
  if (earlier === null) return false
  const sum = attempt.add(earlier)
  writeSum(attempt, entryKey, '', sum, dueMs)
  attempt.emit({ startMs, endMs, sum }, [{ startMs, endMs, sum: earlier }])
  return true
}
