/**
 * Remembers an event time for each of a task's recent keys, in memory only, so that a step can warn of a result that has turned out
 * wrong. No result may depend on it: a key is forgotten when another key takes its slot, and when the task ends.
 */
import { rowHash } from '../core/row-hash.ts'
import type { TaskView } from './step.ts'

/** A power of two. Each slot takes 16 bytes. */
const SLOT_COUNT = 4096

export class RecentTimes {
  /** A slot is a key's hash followed by its time. Holding the key could keep a whole pack of records in memory. */
  readonly #slots = new WeakMap<TaskView, Float64Array>()
  /** The highest time of all keys and tasks. Most lookups end at this comparison. */
  #newestMs = -Infinity

  /** Keeps the higher of this time and the key's earlier one. */
  add(task: TaskView, key: string, timeMs: number): void {
    let slots = this.#slots.get(task)
    if (slots === undefined) this.#slots.set(task, (slots = new Float64Array(2 * SLOT_COUNT).fill(NaN)))
    const hash = rowHash(key, '', Infinity)
    const at = indexOf(hash)
    slots[at + 1] = slots[at] === hash ? Math.max(slots[at + 1]!, timeMs) : timeMs
    slots[at] = hash
    this.#newestMs = Math.max(this.#newestMs, timeMs)
  }

  /** @returns the key's time if it is at least `fromMs`; otherwise null */
  find(task: TaskView, key: string, fromMs: number): number | null {
    const slots = this.#newestMs >= fromMs ? this.#slots.get(task) : undefined
    if (slots === undefined) return null
    const hash = rowHash(key, '', Infinity)
    const at = indexOf(hash)
    return slots[at] === hash && slots[at + 1]! >= fromMs ? slots[at + 1]! : null
  }
}

function indexOf(hash: number): number {
  return 2 * (hash & (SLOT_COUNT - 1))
}
