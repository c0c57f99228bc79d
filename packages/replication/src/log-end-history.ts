/**
 * Keeps samples of the leader's log end offset over time, until one follower has reached them. The samples give the follower's
 * lag in time, even if it is many fetches behind.
 *
 * Invariants: the samples rise in offset and in time. Dropping samples to save memory can only overestimate the lag.
 */
import type { Offset } from '@millrace/base'

const SAMPLE_INTERVAL_MS = 100
const SAMPLES_MAX = 256

export class LogEndHistory {
  #samples: { readonly endOffset: Offset; readonly atMs: number }[] = []

  add(endOffset: Offset, atMs: number): void {
    const last = this.#samples.at(-1)
    if (last !== undefined && atMs - last.atMs < SAMPLE_INTERVAL_MS) return
    if (this.#samples.length === SAMPLES_MAX)
      this.#samples = this.#samples.filter((_, index) => index % 2 === 0)
    this.#samples.push({ endOffset, atMs })
  }

  /** Removes the samples at or below `offset`. @returns the time of the last one removed; −Infinity if none was */
  takeReached(offset: Offset): number {
    let atMs = -Infinity
    while (this.#samples.length > 0 && this.#samples[0]!.endOffset <= offset)
      atMs = this.#samples.shift()!.atMs
    return atMs
  }
}
