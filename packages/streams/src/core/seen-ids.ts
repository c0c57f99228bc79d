/** Deduplicates records. The entry `ID:KEY` lists the ascending times at which a record with that id was let through. */
import { assert } from '@millrace/base'
import type { KeyView } from './windows.ts'

export class SeenIds {
  readonly #withinMs: number

  constructor(withinMs: number) {
    this.#withinMs = withinMs
  }

  /**
   * @param id contains no colon
   * @param forgottenMs the highest value that `expire` has returned
   * @returns `late` if the record's original may have been forgotten
   */
  add(
    view: KeyView,
    id: string,
    timeMs: number,
    watermarkMs: number,
    forgottenMs: number,
  ): 'new' | 'duplicate' | 'late' {
    const entryKey = `${id}:${view.key}`
    if (timeMs + this.#withinMs < watermarkMs) return 'late'
    const times = readTimes(view, entryKey)
    if (times.some((each) => Math.abs(each - timeMs) <= this.#withinMs)) return 'duplicate'
    if (timeMs - this.#withinMs <= forgottenMs) return 'late'
    this.#write(
      view,
      entryKey,
      times.length === 0 ? [timeMs] : [...times, timeMs].sort((one, other) => one - other),
    )
    return 'new'
  }

  /** Forgets the entry's earliest time, and returns it. */
  expire(view: KeyView, entryKey: string): number {
    const [earliestMs, ...later] = readTimes(view, entryKey)
    assert(earliestMs !== undefined, 'an id that was never seen is due')
    this.#write(view, entryKey, later)
    return earliestMs
  }

  /** A duplicate may be `withinMs` after its original, and is accepted for another `withinMs`. */
  #write({ draft, table }: KeyView, entryKey: string, times: readonly number[]): void {
    if (times.length === 0) draft.delete(table, entryKey)
    else draft.set(table, entryKey, times.join(), times[0]! + 2 * this.#withinMs + 1)
  }
}

function readTimes({ draft, table }: KeyView, entryKey: string): number[] {
  return draft.get(table, entryKey).value?.split(',').map(Number) ?? []
}
