import type { Clock } from '@millrace/base'

const US_PER_MS = 1000

/** Limits transfers to an average rate. Each transfer waits until the earlier ones would have finished at that rate. */
export class RateLimiter {
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #bytesPerSecond: number
  readonly #nextFreeAtUs: BigInt64Array

  /** @param memory eight bytes. The limiters of several threads that share them limit their transfers together. */
  constructor(
    clock: Pick<Clock, 'monoMs'>,
    bytesPerSecond: number,
    memory: ArrayBufferLike = new ArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT),
  ) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
    this.#nextFreeAtUs = new BigInt64Array(memory)
  }

  /** Reserves bandwidth for a transfer. @returns how long the transfer must wait, in whole milliseconds */
  reserve(bytes: number): number {
    const nowUs = Math.floor(this.#clock.monoMs() * US_PER_MS)
    const costUs = Math.round((1000 * US_PER_MS * bytes) / this.#bytesPerSecond)
    for (;;) {
      const before = Atomics.load(this.#nextFreeAtUs, 0)
      const beginUs = Math.max(nowUs, Number(before))
      if (Atomics.compareExchange(this.#nextFreeAtUs, 0, before, BigInt(beginUs + costUs)) === before)
        return Math.floor((beginUs - nowUs) / US_PER_MS)
    }
  }
}
