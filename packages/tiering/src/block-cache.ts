/**
 * The downloaded blocks of one shard, within a limit of memory.
 *
 * Invariant: a block that a reader is about to use is not dropped for another. Otherwise a consumer of many partitions
 * would download each block again and again. If such blocks fill the cache, further downloads must wait.
 */
import type { Clock } from '@millrace/base'
import type { Block } from './catalog.ts'

export interface CachedBlock {
  readonly block: Block
  /** Null while it is being downloaded. */
  bytes: Buffer | null
  usedAtMs: number
  state: 'unread' | 'begun' | 'read'
  onDropped(): void
}

/** A reader that leaves a block alone for this long may be gone. */
const ABANDONED_MS = 5000
/** Small blocks would otherwise make each search long. */
const BLOCKS_MAX = 1024

export class BlockCache {
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #bytesMax: number
  /** The oldest comes first. */
  readonly #blocks = new Set<CachedBlock>()
  #bytes = 0

  constructor(clock: Pick<Clock, 'monoMs'>, bytesMax: number) {
    this.#clock = clock
    this.#bytesMax = bytesMax
  }

  /**
   * @param isAhead no reader waits for the block yet. Such blocks leave half of the cache to the others
   * @returns false if there is no room
   */
  add(added: CachedBlock, isAhead: boolean): boolean {
    const nowMs = this.#clock.monoMs()
    const { bytes } = added.block
    const spare: CachedBlock[] = []
    let neededBytes = 0
    for (const cached of this.#blocks) {
      const isSpare = cached.state === 'read' || nowMs - cached.usedAtMs > ABANDONED_MS
      if (cached.bytes !== null && isSpare) spare.push(cached)
      else neededBytes += cached.block.bytes
    }
    if (neededBytes > 0 && neededBytes + bytes > (isAhead ? this.#bytesMax / 2 : this.#bytesMax)) return false
    for (const cached of spare) {
      if (this.#bytes + bytes <= this.#bytesMax && this.#blocks.size < BLOCKS_MAX) break
      this.drop(cached)
    }
    this.#blocks.add(added)
    this.#bytes += bytes
    return true
  }

  drop(cached: CachedBlock): void {
    if (!this.#blocks.delete(cached)) return
    this.#bytes -= cached.block.bytes
    cached.onDropped()
  }
}
