/**
 * Bytes of the Produce requests that are read and not yet answered. They are in the log already and wait for the followers, so
 * without a bound a producer that pipelines runs ahead of replication until its requests time out and are stored twice.
 *
 * Invariant: a connection with nothing unanswered is never held up, so followers and other producers always get their turn.
 */

/** So many connections can use their whole window at once. */
const FULL_WINDOWS = 4
/** Beyond that, each connection keeps this share of its window. */
const CROWDED_SHARE = 1 / 16

/** The sum over all connections of one server. */
export interface UnansweredProduce {
  bytes: number
}

export class ProduceWindow {
  readonly #bytesMax: number
  readonly #all: UnansweredProduce
  #bytes = 0

  constructor(bytesMax: number, all: UnansweredProduce) {
    this.#bytesMax = bytesMax
    this.#all = all
  }

  /** Whether the connection may be read further. */
  get isOpen(): boolean {
    const isCrowded = this.#all.bytes >= FULL_WINDOWS * this.#bytesMax
    return this.#bytes < (isCrowded ? CROWDED_SHARE * this.#bytesMax : this.#bytesMax)
  }

  take(bytes: number): void {
    this.#bytes += bytes
    this.#all.bytes += bytes
  }

  give(bytes: number): void {
    this.take(-bytes)
  }

  /** The connection is gone, and none of its requests will be answered. */
  close(): void {
    this.give(this.#bytes)
  }
}
