/** Measures how long something has had work without making progress, from samples. Must not know: the clock. */
export class StallTimer {
  #progress = 0
  #sinceMs: number | null = null

  /**
   * @param progress any number that changes with each step; null if there is no work
   * @returns the time since the first of the latest samples that had work and the same progress
   */
  sample(progress: number | null, nowMs: number): number {
    if (progress === null) this.#sinceMs = null
    else if (this.#sinceMs === null || progress !== this.#progress)
      [this.#progress, this.#sinceMs] = [progress, nowMs]
    return nowMs - (this.#sinceMs ?? nowMs)
  }
}
