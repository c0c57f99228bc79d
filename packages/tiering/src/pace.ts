import type { Clock } from '@millrace/base'

/** Keeps transfers to an average rate. Each transfer waits for the debt of those before it. */
export class Pace {
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #bytesPerSecond: number
  #paidAtMs = -Infinity

  constructor(clock: Pick<Clock, 'monoMs'>, bytesPerSecond: number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Counts a transfer. @returns how long it must wait, in whole milliseconds */
  delayMs(bytes: number): number {
    const nowMs = this.#clock.monoMs()
    const beginMs = Math.max(nowMs, this.#paidAtMs)
    this.#paidAtMs = beginMs + (1000 * bytes) / this.#bytesPerSecond
    return Math.floor(beginMs - nowMs)
  }
}
