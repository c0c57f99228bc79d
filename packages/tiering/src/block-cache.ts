/**
 * The downloaded blocks of one shard, within a limit of memory.
 *
 * Invariant: a block that a reader is about to use is not dropped for another. Otherwise a consumer of many partitions
 * would download each block again and again. If such blocks fill the cache, further downloads must wait.
 * The exception is a principal with a smaller part of the cache, which displaces blocks of the one with the largest.
 */
import { BufferPool, type Clock, PrincipalUsage } from '@millrace/base'
import type { Block } from './catalog.ts'

export interface CachedBlock {
  readonly block: Block
  /** Whose read began the download. */
  readonly principal: string
  /** Null while the block is being downloaded. */
  bytes: Buffer | null
  usedAtMs: number
  state: 'unread' | 'begun' | 'read'
  onDropped(): void
}

/** A block that is unused for this long may be evicted, because its reader may be gone. */
const EVICTABLE_AFTER_MS = 5000
/** Limits the number of blocks, because look-ups scan the cache linearly. */
const BLOCKS_MAX = 1024
/** Blocks of at least this size use pooled memory. Allocating each one would cause many full garbage collections. */
const POOLED_BYTES_MIN = 64 * 1024
const FREE_BYTES_MAX = 4 * 2 ** 20

export class BlockCache {
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #bytesMax: number
  /** The oldest comes first. */
  readonly #blocks = new Set<CachedBlock>()
  readonly #pool = new BufferPool({ maxPooledBytes: FREE_BYTES_MAX })
  readonly #pooled = new Map<CachedBlock, Buffer>()
  #bytes = 0

  constructor(clock: Pick<Clock, 'monoMs'>, bytesMax: number) {
    this.#clock = clock
    this.#bytesMax = bytesMax
  }

  /** @param isReadAhead read-ahead blocks are admitted only up to half of the cache's size @returns false if there is no room */
  tryAdd(added: CachedBlock, isReadAhead: boolean): boolean {
    const nowMs = this.#clock.monoMs()
    const bytes = allocatedBytes(added)
    const evictable: CachedBlock[] = []
    const needed = new PrincipalUsage()
    for (const cached of this.#blocks) {
      const isUnused = cached.state === 'read' || nowMs - cached.usedAtMs > EVICTABLE_AFTER_MS
      if (cached.bytes !== null && isUnused) evictable.push(cached)
      else needed.add(cached.principal, allocatedBytes(cached))
    }
    while (needed.total > 0 && needed.total + bytes > (isReadAhead ? this.#bytesMax / 2 : this.#bytesMax)) {
      const displaced = isReadAhead ? undefined : this.#findDisplaceable(added, needed, evictable)
      if (displaced === undefined) return false
      needed.add(displaced.principal, -allocatedBytes(displaced))
      evictable.push(displaced)
    }
    for (const cached of evictable) {
      if (this.#bytes + bytes <= this.#bytesMax && this.#blocks.size < BLOCKS_MAX) break
      this.drop(cached)
    }
    this.#blocks.add(added)
    this.#bytes += bytes
    if (bytes >= POOLED_BYTES_MIN) this.#pooled.set(added, this.#pool.take(bytes))
    return true
  }

  /**
   * Returns the pooled buffer to download the block into, or undefined if the block is too small to use the pool. Don't use the
   * buffer after the block is dropped, because the pool may reuse it.
   */
  downloadBufferFor(cached: CachedBlock): Buffer | undefined {
    return this.#pooled.get(cached)?.subarray(0, cached.block.bytes)
  }

  drop(cached: CachedBlock): void {
    if (!this.#blocks.delete(cached)) return
    this.#bytes -= allocatedBytes(cached)
    const memory = this.#pooled.get(cached)
    this.#pooled.delete(cached)
    // Don't reuse the memory of a block that is still downloading.
    if (memory !== undefined && cached.bytes !== null) this.#pool.give(memory)
    cached.onDropped()
  }

  /** The newest downloaded block of the largest holder, if that would still hold no less than the principal of `added`. */
  #findDisplaceable(
    added: CachedBlock,
    needed: PrincipalUsage,
    chosen: readonly CachedBlock[],
  ): CachedBlock | undefined {
    const { principal, held } = needed.largest()!
    const surplusBytes = held - needed.heldBy(added.principal) - allocatedBytes(added)
    if (surplusBytes <= 0) return undefined
    return [...this.#blocks].findLast(
      (cached) =>
        cached.principal === principal &&
        cached.bytes !== null &&
        allocatedBytes(cached) <= surplusBytes &&
        !chosen.includes(cached),
    )
  }
}

/** Pooled memory comes in powers of two. */
function allocatedBytes({ block: { bytes } }: CachedBlock): number {
  return bytes < POOLED_BYTES_MIN ? bytes : 2 ** (32 - Math.clz32(bytes - 1))
}
