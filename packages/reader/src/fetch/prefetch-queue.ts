/**
 * What has been fetched and not delivered: chunks of whole batches, in the order of arrival, with each error or reset
 * queued after the records that precede it. Counts their bytes.
 *
 * Invariants: `bytes` is the sum over the chunks in the queue; a chunk that leaves it gives its memory back.
 */
import type { Position } from '../position.ts'
import type { AbortedTransactions } from '@millrace/record'
import type { ResponseMemory } from './response-memory.ts'
import type { PartitionCursor } from './partition-cursor.ts'

/** Records of one partition from one response. */
export interface FetchedChunk {
  readonly kind: 'chunk'
  readonly cursor: PartitionCursor
  readonly generation: number
  /** Whole batches from `at` to `end`. To use them after the chunk is dequeued, copy them or call `memory.keep`. */
  readonly records: Buffer
  /** The reference-counted buffer behind `records`. This chunk owns one reference. */
  readonly memory: ResponseMemory
  /** Where the next batch starts. `Delivery` advances it. */
  at: number
  readonly end: number
  /** The chunk's share of the queue's `bytes`. */
  readonly bytes: number
  /** Aborted transactions, for skipping their records; null if there are none. */
  readonly aborted: AbortedTransactions | null
}

/** An error that stops the reading of a partition. */
interface FetchFailure {
  readonly kind: 'failure'
  readonly cursor: PartitionCursor
  readonly generation: number
  readonly error: Error
}

/** Reading this partition continues at `to`, once the earlier entries have been delivered. */
interface FetchReset {
  readonly kind: 'reset'
  readonly cursor: PartitionCursor
  readonly generation: number
  readonly to: Position
}

/** The offsets up to `endOffset` were deleted, but held no message. */
interface FetchSkip {
  readonly kind: 'skip'
  readonly cursor: PartitionCursor
  readonly generation: number
  readonly endOffset: number
}

type PrefetchEntry = FetchedChunk | FetchFailure | FetchReset | FetchSkip

export class PrefetchQueue {
  /** Slots below `#head` are cleared at once. With a fast broker the queue never empties, and would retain old chunks. */
  #entries: (PrefetchEntry | undefined)[] = []
  /** Each partition's newest entry. */
  readonly #lastEntries = new Map<PartitionCursor, PrefetchEntry>()
  #head = 0
  #bytes = 0

  get bytes(): number {
    return this.#bytes
  }

  push(entry: PrefetchEntry): void {
    this.#entries.push(entry)
    this.#lastEntries.set(entry.cursor, entry)
    if (entry.kind === 'chunk') this.#bytes += entry.bytes
  }

  /** Returns the first entry, after dropping any that a seek or pause has made obsolete. */
  peek(): PrefetchEntry | null {
    for (;;) {
      const entry = this.#entries[this.#head]
      if (entry === undefined) return null
      if (entry.generation === entry.cursor.generation) return entry
      this.shift()
    }
  }

  hasEntriesFor(cursor: PartitionCursor): boolean {
    return this.#lastEntries.get(cursor)?.generation === cursor.generation
  }

  shift(): void {
    const entry = this.#entries[this.#head]
    if (entry === undefined) return
    this.#release(entry)
    const { cursor } = entry
    if (cursor.isSparing && entry.generation === cursor.generation) {
      cursor.isSparing = false
      cursor.markChanged()
    }
    this.#entries[this.#head++] = undefined
    // Compact once half of the slots are free, which costs one move per entry on average.
    if (this.#head * 2 < this.#entries.length) return
    this.#entries.splice(0, this.#head)
    this.#head = 0
  }

  moveToBack(cursor: PartitionCursor): void {
    const entries = this.#entries.filter((entry) => entry !== undefined)
    this.#entries = entries.sort(
      (one, other) => Number(one.cursor === cursor) - Number(other.cursor === cursor),
    )
    this.#head = 0
  }

  /** Drops the entries that seeks and pauses have made obsolete. */
  prune(): void {
    this.#entries = this.#entries.filter((entry) => {
      if (entry === undefined) return false
      const isWanted = entry.generation === entry.cursor.generation
      if (!isWanted) this.#release(entry)
      return isWanted
    })
    this.#head = 0
  }

  clear(): void {
    for (const entry of this.#entries) if (entry !== undefined) this.#release(entry)
    this.#entries = []
    this.#head = 0
  }

  #release(entry: PrefetchEntry): void {
    if (this.#lastEntries.get(entry.cursor) === entry) this.#lastEntries.delete(entry.cursor)
    if (entry.kind !== 'chunk') return
    this.#bytes -= entry.bytes
    entry.memory.release()
  }
}
