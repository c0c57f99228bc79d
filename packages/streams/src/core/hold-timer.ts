/** Measures for how long a watermark has stayed behind a time that other records had reached, although its partition was read. */

/** How far a partition has been read. */
export interface ReadProgress {
  readonly monoMs: number
  readonly readOffset: number
  /** Negative if unknown. */
  readonly endOffset: number
  readonly isCaughtUp: boolean
}

/** A longer gap between two observations is an outage, in which no watermark can advance. */
const GAP_MS_MAX = 2000

export class HoldTimer {
  heldMs = 0
  #target = { timeMs: -Infinity, endOffset: 0 }
  #observedAtMs = 0

  /**
   * @param leadMs the time that the watermark must reach next, once it has reached the current target
   * @returns for how long the watermark was held, if it has now reached its target; otherwise null
   */
  observe(
    { monoMs, readOffset, endOffset }: ReadProgress,
    watermarkMs: number,
    leadMs: number,
  ): number | null {
    const { heldMs } = this
    const gapMs = Math.min(GAP_MS_MAX, monoMs - this.#observedAtMs)
    this.#observedAtMs = monoMs
    if (watermarkMs < this.#target.timeMs) {
      if (readOffset >= this.#target.endOffset) this.heldMs += gapMs
      return null
    }
    this.heldMs = 0
    if (endOffset >= 0) this.#target = { timeMs: leadMs, endOffset }
    return heldMs
  }
}
