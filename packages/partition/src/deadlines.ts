/**
 * The deadlines of everything that waits on a shard, behind one timer.
 *
 * Owns: a binary heap by due time, and at most one armed timer. A cancelled deadline leaves the heap at once, but the
 * timer stays armed. Each consumer may cancel a long poll in every turn, and re-arming the timer each time would cost
 * more than one needless wake-up.
 * Must not know: what waits.
 */
import { type Clock, DueHeap, type TimerId, type Timers } from '@millrace/base'

export class Deadline {
  readonly dueMs: number
  readonly onDue: () => void
  /** Its index in the heap; −1 once it was cancelled or has run. */
  position = -1

  constructor(dueMs: number, onDue: () => void) {
    this.dueMs = dueMs
    this.onDue = onDue
  }
}

export class Deadlines {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #heap = new DueHeap<Deadline>()
  #timer: TimerId | null = null
  #timerDueMs = Infinity
  #isClosed = false

  constructor(clock: Clock, timers: Timers) {
    this.#clock = clock
    this.#timers = timers
  }

  get size(): number {
    return this.#heap.size
  }

  after(delayMs: number, onDue: () => void): Deadline {
    const deadline = new Deadline(this.#clock.monoMs() + delayMs, onDue)
    if (this.#isClosed) return deadline
    this.#heap.add(deadline)
    if (deadline.dueMs < this.#timerDueMs) this.#armTimer(delayMs, deadline.dueMs)
    return deadline
  }

  /** Does nothing if the deadline has run or was cancelled. */
  cancel(deadline: Deadline): void {
    this.#heap.remove(deadline)
  }

  /** Drops all deadlines without running them. Work in flight may still set new deadlines, and those are ignored too. */
  close(): void {
    this.#isClosed = true
    if (this.#timer !== null) this.#timers.cancel(this.#timer)
    this.#timer = null
    this.#timerDueMs = Infinity
    this.#heap.clear()
  }

  #armTimer(delayMs: number, dueMs: number): void {
    if (this.#timer !== null) this.#timers.cancel(this.#timer)
    this.#timerDueMs = dueMs
    this.#timer = this.#timers.after(delayMs, () => this.#onTimer())
  }

  #onTimer(): void {
    this.#timer = null
    this.#timerDueMs = Infinity
    const nowMs = this.#clock.monoMs()
    for (;;) {
      const { first } = this.#heap
      if (first === undefined) return
      if (first.dueMs > nowMs) {
        if (first.dueMs < this.#timerDueMs) this.#armTimer(first.dueMs - nowMs, first.dueMs)
        return
      }
      this.cancel(first)
      first.onDue()
    }
  }
}
