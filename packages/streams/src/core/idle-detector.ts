/** Detects idle partitions: those for which fetch responses have continuously shown no new records for `idleMs`. */

export class IdleDetector {
  readonly #idleMs: number
  readonly #gapMsMax: number
  /** The monotonic times of the first and the last of the consecutive fetch responses that had no new records. */
  #firstMs = Infinity
  #lastMs = -Infinity

  /** @param gapMsMax a longer gap between fetch responses counts as an outage, and restarts the idle period */
  constructor(idleMs: number, gapMsMax: number) {
    this.#idleMs = idleMs
    this.#gapMsMax = gapMsMax
  }

  /** Restarts the idle period. Called when the partition has a new record, a backlog or an open transaction. */
  onBusy(): void {
    this.#firstMs = Infinity
  }

  /**
   * @param atMs when a broker last said that nothing is left to read
   * @returns the time before which all records count as read; null if the partition is not idle
   */
  onCaughtUp(atMs: number): number | null {
    if (atMs - this.#lastMs > this.#gapMsMax) this.#firstMs = Infinity
    this.#firstMs = Math.min(this.#firstMs, atMs)
    this.#lastMs = atMs
    return atMs - this.#firstMs >= this.#idleMs ? atMs - this.#idleMs : null
  }
}
