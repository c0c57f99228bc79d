/** One timer for all idle runs of a process, because waking the process costs more than what such a run does in a tick. */
import { getOrInsert } from '@millrace/base'
import type { TimerId, Timers } from '@millrace/base'

export const TICK_MS = 100

const tickers = new WeakMap<Timers, SharedTicker>()

export class SharedTicker {
  readonly #timers: Timers
  readonly #listeners = new Set<() => void>()
  #timer: TimerId | null = null

  static of(timers: Timers): SharedTicker {
    return getOrInsert(tickers, timers, () => new SharedTicker(timers))
  }

  private constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Calls `listener` every `TICK_MS`. Adding it twice has no effect. */
  add(listener: () => void): void {
    this.#listeners.add(listener)
    this.#timer ??= this.#timers.after(TICK_MS, this.#onTimer)
  }

  delete(listener: () => void): void {
    this.#listeners.delete(listener)
    if (this.#listeners.size > 0 || this.#timer === null) return
    this.#timers.cancel(this.#timer)
    this.#timer = null
  }

  readonly #onTimer = (): void => {
    this.#timer = this.#timers.after(TICK_MS, this.#onTimer)
    for (const listener of this.#listeners) listener()
  }
}
