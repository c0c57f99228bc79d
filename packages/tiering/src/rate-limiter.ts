import type { Clock } from '@millrace/base'

/** Limits transfers to an average rate. Each transfer waits until the earlier ones would have finished at that rate. */
export class RateLimiter {
  readonly #clock: Pick<Clock, 'monoMs'>
  bytesPerSecond: number
  #nextFreeAtMs = -Infinity

  constructor(clock: Pick<Clock, 'monoMs'>, bytesPerSecond: number) {
    this.#clock = clock
    this.bytesPerSecond = bytesPerSecond
  }

  /** Reserves bandwidth for a transfer. @returns how long the transfer must wait, in whole milliseconds */
  reserve(bytes: number): number {
    const nowMs = this.#clock.monoMs()
    const beginMs = Math.max(nowMs, this.#nextFreeAtMs)
    this.#nextFreeAtMs = beginMs + (1000 * bytes) / this.bytesPerSecond
    return Math.floor(beginMs - nowMs)
  }
}
