/**
 * Measures the time that the disk takes for a sync. Node shows only when a sync was submitted and when its callback ran. That span
 * includes the wait for a pool thread before the sync, and the wait for the event loop after it.
 *
 * - The pool starts its tasks in order. So an empty task just before the sync ends when the sync starts.
 * - The event loop polls between two ticks of a timer. So a sync that is pending at one tick was still running at the one before.
 *
 * Both cost CPU time, so they are used only for a while after a sync has seemed slow.
 */
import { randomFill } from 'node:crypto'
import type { Clock, Timers } from '../env.ts'

const SLOW_MS = 50
const EXACT_FOR_MS = 10_000
const TICK_MS = 20

export class SyncStopwatch {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #runEmptyTask: (done: () => void) => void
  #exactUntilMs = -Infinity
  /** The pending syncs that are measured exactly. */
  #pendingCount = 0
  #isTicking = false
  #lastTickMs = 0
  #tickBeforeMs = 0

  constructor(clock: Clock, timers: Timers, runEmptyTask = runEmptyPoolTask) {
    this.#clock = clock
    this.#timers = timers
    this.#runEmptyTask = runEmptyTask
  }

  /** Call just before a sync is submitted. @returns a function for its callback, which returns the disk's time */
  start(): () => number {
    const submittedMs = this.#clock.monoMs()
    const stopExactly = submittedMs < this.#exactUntilMs ? this.#startExactly() : null
    return () => {
      const nowMs = this.#clock.monoMs()
      if (nowMs - submittedMs >= SLOW_MS) this.#exactUntilMs = nowMs + EXACT_FOR_MS
      return stopExactly?.(nowMs) ?? nowMs - submittedMs
    }
  }

  #startExactly(): (nowMs: number) => number {
    let startedMs = Infinity
    this.#runEmptyTask(() => (startedMs = this.#clock.monoMs()))
    this.#pendingCount++
    if (!this.#isTicking) this.#tick()
    return (nowMs) => {
      this.#pendingCount--
      const endedMs = Math.min(nowMs, Math.max(startedMs, this.#tickBeforeMs) + 2 * TICK_MS)
      return Math.max(0, endedMs - startedMs)
    }
  }

  readonly #tick = (): void => {
    this.#tickBeforeMs = this.#lastTickMs
    this.#lastTickMs = this.#clock.monoMs()
    this.#isTicking = this.#pendingCount > 0
    if (this.#isTicking) this.#timers.after(TICK_MS, this.#tick)
  }
}

/** One random byte is the cheapest task for the pool that touches no file. */
function runEmptyPoolTask(done: () => void): void {
  randomFill(new Uint8Array(1), done)
}
