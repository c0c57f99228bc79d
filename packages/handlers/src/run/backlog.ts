/**
 * The fetched messages of one partition that have not entered the scheduler yet, in their batches.
 *
 * Invariant: `firstOffset` is at or below every message that is still in here.
 */
import type { OpenBatch } from '@millrace/reader'
import type { AnyMessage } from './route.ts'

type AnyBatch = OpenBatch<unknown, unknown>

interface Entry {
  readonly open: () => AnyBatch
  readonly firstOffset: number
  readonly bytes: number
  readonly count: number
}

/** The objects around a batch's bytes take about this much. */
const BATCH_OVERHEAD_BYTES = 600
/** Beyond this, batches are kept compressed. A fetch of 1 MB may unpack to a hundred times that. */
const UNPACKED_BYTES_MAX = 2 * 1024 * 1024

export class Backlog {
  /** The size of its batches after decompression, including the one that is being read. */
  bytes = 0
  /** The average size of a message in the batch that is being read. */
  messageBytes = 0
  /** The leader epoch of the batch that is being read. */
  leaderEpoch = -1
  /** The latest batch's stored size divided by its size after decompression; null before the first batch. */
  packedShare: number | null = null
  readonly #onBatchRead: () => void
  /** The batches that wait: new ones are pushed onto `#newer`, and `#older` is popped, oldest first. */
  #older: Entry[] = []
  #newer: Entry[] = []
  #current: AnyBatch | null = null
  #currentBytes = 0
  #waitingCount = 0

  /** @param onBatchRead called when `bytes` has fallen */
  constructor(onBatchRead: () => void) {
    this.#onBatchRead = onBatchRead
  }

  /** Infinity if it is empty. After a truncation, a later batch may have a lower offset. */
  get firstOffset(): number {
    let offset = this.#current?.nextOffset ?? Infinity
    for (const entries of [this.#older, this.#newer])
      for (const { firstOffset } of entries) offset = Math.min(offset, firstOffset)
    return offset
  }

  /** Counts offsets, so in a compacted topic there may be fewer messages. */
  get count(): number {
    const current = this.#current
    return this.#waitingCount + (current === null ? 0 : current.endOffset - current.nextOffset)
  }

  push(batch: AnyBatch): void {
    const { nextOffset: firstOffset, endOffset, sizeInBytes, unpackedBytes } = batch
    const isPacked = this.bytes >= UNPACKED_BYTES_MAX && unpackedBytes > sizeInBytes && !batch.isBegun
    const entry = {
      open: isPacked ? batch.packed() : holding(batch),
      firstOffset,
      bytes: unpackedBytes + BATCH_OVERHEAD_BYTES,
      count: endOffset - firstOffset,
    }
    this.#newer.push(entry)
    this.packedShare = sizeInBytes / Math.max(1, unpackedBytes)
    this.bytes += entry.bytes
    this.#waitingCount += entry.count
  }

  /** @returns null if it is empty @throws CorruptBatchError */
  shift(): AnyMessage | null {
    for (;;) {
      const batch = this.#current ?? this.#open()
      if (batch === null) return null
      const message = batch.next()
      if (batch.nextOffset >= batch.endOffset) {
        this.#current = null
        this.bytes -= this.#currentBytes
        this.#onBatchRead()
      }
      if (message !== null) return message
    }
  }

  #open(): AnyBatch | null {
    if (this.#older.length === 0) {
      if (this.#newer.length === 0) return null
      this.#older = this.#newer.toReversed()
      this.#newer = []
    }
    const { open, bytes, count } = this.#older.pop()!
    const batch = (this.#current = open())
    this.#currentBytes = bytes
    this.leaderEpoch = batch.leaderEpoch
    this.#waitingCount -= count
    this.messageBytes = Math.ceil(batch.unpackedBytes / Math.max(1, batch.recordCount))
    return batch
  }
}

function holding(batch: AnyBatch): () => AnyBatch {
  return () => batch
}
