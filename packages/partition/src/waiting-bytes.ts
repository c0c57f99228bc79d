/**
 * Limits the bytes of batches that wait for an election, validation or verification, over all partitions of a shard. Each batch is a
 * copy, and one client may send to every partition at once.
 */
const BYTES_MAX = 128 * 1024 * 1024

export class WaitingBytes {
  readonly #bytesMax: number
  #bytes = 0

  constructor(bytesMax = BYTES_MAX) {
    this.#bytesMax = bytesMax
  }

  /** @returns whether there is room; if so, call `give` later */
  take(bytes: number): boolean {
    if (this.#bytes + bytes > this.#bytesMax) return false
    this.#bytes += bytes
    return true
  }

  give(bytes: number): void {
    this.#bytes -= bytes
  }
}
