/**
 * Measures how late timers run on this thread, which is the extra delay of every request. It starts on the first query, and
 * stops when there has been none for a while.
 */
import { type Clock, DurationHistogram, type TimerId, type Timers } from '@millrace/base'

const INTERVAL_MS = 20
/** Measuring stops after this long without a query. Metrics are usually scraped at least once a minute. */
const IDLE_TIMEOUT_MS = 300_000

export class EventLoopMonitor {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #delays = new DurationHistogram()
  #timer: TimerId | null = null
  #lastQueryMs = 0

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock
    this.#timers = timers
  }

  /** Returns the delays measured so far, and starts measuring if necessary. The first result is empty. */
  pollDelays(): DurationHistogram {
    this.#lastQueryMs = this.#clock.monoMs()
    if (this.#timer === null) this.#scheduleSample()
    return this.#delays
  }

  close(): void {
    if (this.#timer !== null) this.#timers.cancel(this.#timer)
    this.#timer = null
  }

  #scheduleSample(): void {
    const beganAtMs = this.#clock.monoMs()
    this.#timer = this.#timers.after(INTERVAL_MS, () => {
      const nowMs = this.#clock.monoMs()
      this.#delays.add(Math.max(0, nowMs - beganAtMs - INTERVAL_MS))
      this.#timer = null
      if (nowMs - this.#lastQueryMs < IDLE_TIMEOUT_MS) this.#scheduleSample()
    })
  }
}
