/** Drives one store as a stream task does, without a broker. */
import { seededRng } from '@millrace/base'
import { StateTable } from '../../src/core/state-table.ts'
import { recordKeyOfEntry } from '../../src/core/windows.ts'
import { WriteBuffer } from '../../src/core/write-buffer.ts'

export function forEachSeed(count, check) {
  for (let seed = 1; seed <= count; seed++) {
    try {
      check(seededRng(seed))
    } catch (cause) {
      throw new Error(`seed ${seed} fails`, { cause })
    }
  }
}

export class TestStore {
  table = new StateTable('test')
  /** The value and due time of each entry. */
  entries = {}
  floorMs = -Infinity
  #onDue

  /** @param onDue handles an entry that is due, and returns a floor */
  constructor(onDue) {
    this.#onDue = onDue
  }

  attempt(key, work) {
    const draft = new WriteBuffer(() => undefined)
    const result = work({ draft, table: this.table, key })
    for (const write of draft.writes) this.put(write.key, write.value, write.dueMs)
    return result
  }

  put(entryKey, value, dueMs) {
    this.table.replay(entryKey, value, dueMs)
    if (value === null) delete this.entries[entryKey]
    else this.entries[entryKey] = [value, dueMs]
  }

  advanceTo(watermarkMs) {
    for (let slot = this.table.firstDue(watermarkMs); slot; slot = this.table.firstDue(watermarkMs)) {
      const floorMs = this.attempt(recordKeyOfEntry(slot.key), (view) => this.#onDue(view, slot.key))
      this.floorMs = Math.max(this.floorMs, floorMs)
    }
  }
}

const merge = (earlier, later) => `${earlier},${later}`

/** A store of windows whose aggregate lists the values of their records. */
export class WindowStore extends TestStore {
  results = []

  constructor(windows) {
    super((view, entryKey) => this.windows.close(this.#attemptOf(view), entryKey))
    this.windows = windows
  }

  add(timeMs, watermarkMs = -Infinity, key = 'k', value = String(timeMs)) {
    return this.attempt(key, (view) =>
      this.windows.add(this.#attemptOf(view, value), timeMs, watermarkMs, this.floorMs),
    )
  }

  find(timeMs, watermarkMs = -Infinity, key = 'k') {
    const read = (entryKey) => this.entries[entryKey]?.[0] ?? null
    return this.windows.find({ key, merge, read }, timeMs, watermarkMs).map(showWindow)
  }

  /** The results since the last call, as text. */
  take() {
    return this.results
      .splice(0)
      .map((result) => [result, ...(result.replaces ?? [])].map(showWindow).join(' replaces '))
  }

  #attemptOf(view, value) {
    return {
      ...view,
      merge,
      add: (sum) => (sum === null ? value : merge(sum, value)),
      emit: (window, replaces) => this.results.push({ ...window, key: view.key, replaces }),
    }
  }
}

export function showWindow({ startMs, endMs, sum }) {
  return `${startMs}..${endMs}=${sum}`
}
