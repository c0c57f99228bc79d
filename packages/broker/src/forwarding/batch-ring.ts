/**
 * A ring buffer in shared memory, in which one shard lends record batches to the others. The borrower releases a region with a flag
 * in its header, so that takes no message. Nobody ever waits for the ring.
 *
 * Transferred buffers would be simpler, but V8 counts each one that arrives as a new allocation, even a recycled one. It then runs
 * one full garbage collection after another.
 *
 * Owns: the memory, and which regions are in use. Must not know: what a region holds, who has borrowed it.
 * Invariant: a region is not overwritten before it is released.
 */

/** A region's header has two 32-bit words: its state, and the position of the next region. */
const HEADER_BYTES = 8
const LENT = 0
const RELEASED = 1
const RING_BYTES_MAX = 2 ** 30

/** V8 copies from shared memory byte by byte, unless the start is aligned. */
export function alignedBytes(bytes: number): number {
  return Math.ceil(bytes / HEADER_BYTES) * HEADER_BYTES
}

/** One thread's view of a ring's memory. A region is named by the position of its first byte after the header. */
export class RingMemory {
  readonly shared: SharedArrayBuffer
  readonly bytes: Buffer
  readonly #words: Int32Array

  constructor(shared: SharedArrayBuffer) {
    this.shared = shared
    this.bytes = Buffer.from(shared)
    this.#words = new Int32Array(shared)
  }

  markLent(region: number): void {
    Atomics.store(this.#words, stateIndex(region), LENT)
  }

  /** The borrower must not touch the region afterwards. */
  release(region: number): void {
    Atomics.store(this.#words, stateIndex(region), RELEASED)
  }

  isReleased(region: number): boolean {
    return Atomics.load(this.#words, stateIndex(region)) === RELEASED
  }

  link(region: number, next: number): void {
    this.#words[stateIndex(region) + 1] = next
  }

  nextAfter(region: number): number {
    return this.#words[stateIndex(region) + 1]!
  }
}

export class BatchRing {
  readonly #capacity: number
  #memory: RingMemory | null = null
  /** The number of regions from `#oldest` to `#newest`. Those behind a lent one count even if they are released. */
  #regions = 0
  #oldest = 0
  #newest = 0
  #newestEnd = 0

  constructor(bytes: number) {
    this.#capacity = alignedBytes(Math.min(bytes, RING_BYTES_MAX))
  }

  /** Allocated at the first use. The system provides a page only once it is written. */
  get memory(): RingMemory {
    return (this.#memory ??= new RingMemory(new SharedArrayBuffer(this.#capacity)))
  }

  /** @returns a region of `memory`; null if the ring has no room */
  tryReserve(bytes: number): number | null {
    const { memory } = this
    this.#reclaim()
    const size = alignedBytes(bytes)
    const region = this.#findRoom(size)
    if (region === null) return null
    memory.markLent(region)
    if (this.#regions++ === 0) this.#oldest = region
    else memory.link(this.#newest, region)
    this.#newest = region
    this.#newestEnd = region + size
    return region
  }

  /**
   * Call this when a borrower is gone. Its regions may never be released, but it may also still be writing them to disk. So if any
   * region is lent, the ring moves to new memory.
   */
  onBorrowerLost(): void {
    this.#reclaim()
    if (this.#regions === 0) return
    this.#memory = null
    this.#regions = 0
  }

  #reclaim(): void {
    for (; this.#regions > 0 && this.memory.isReleased(this.#oldest); this.#regions--)
      this.#oldest = this.memory.nextAfter(this.#oldest)
  }

  #findRoom(size: number): number | null {
    // An empty ring starts over, so that a light load uses only its first pages.
    if (this.#regions === 0) return HEADER_BYTES + size <= this.#capacity ? HEADER_BYTES : null
    const next = this.#newestEnd + HEADER_BYTES
    const oldestStart = this.#oldest - HEADER_BYTES
    const hasWrapped = this.#newest < this.#oldest
    if (next + size <= (hasWrapped ? oldestStart : this.#capacity)) return next
    return !hasWrapped && HEADER_BYTES + size <= oldestStart ? HEADER_BYTES : null
  }
}

function stateIndex(region: number): number {
  return (region - HEADER_BYTES) / Int32Array.BYTES_PER_ELEMENT
}
