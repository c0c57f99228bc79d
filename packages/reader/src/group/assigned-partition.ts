/**
 * An assigned partition, with a buffer of the fetched batches that wait to be processed. Some `GroupWork` implementations move
 * every batch from the reader into these buffers, so that one partition's backlog never blocks another partition. The size of the
 * buffered backlog then limits how much more of the partition is fetched, so no batch has to be discarded and fetched again.
 *
 * Invariants: only this class writes the cursor's `fetchBytesMax`. `lowestOffset` is at or below every buffered message.
 */
import type { Clock } from '@millrace/base'
import type { OwnershipEnd } from '@millrace/member'
import type { CommitMetadata } from '@millrace/protocol'
import type { OpenBatch } from '../delivery/open-batch.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import type { Message } from '../message.ts'

export type AnyBatch = OpenBatch<unknown, unknown>

export interface AssignedPartitionInit {
  readonly cursor: PartitionCursor
  /** The metadata stored with the group's committed offset; empty if there is none. */
  readonly metadata: CommitMetadata
  readonly storedOffset: number
  readonly startsAtEnd: boolean
  readonly lost: AbortController
  readonly all: AssignedPartitions
  readonly clock: Clock
  readonly fetchMore: () => void
}

interface BufferedBatch {
  /** The batch, or a function that reopens it if it is kept compressed. */
  readonly batch: AnyBatch | (() => AnyBatch)
  readonly firstOffset: number
  readonly count: number
  readonly bytes: number
  readonly storedBytes: number
  /** The cursor's `seekCount` when the batch was buffered. It reveals a seek or reset between two batches. */
  readonly seekCount: number
}

/** The approximate memory overhead of the objects that wrap a batch. */
const BATCH_OVERHEAD_BYTES = 600
const FULL_MARGIN_BYTES_PER_PARTITION = 256

/** A member's partitions by name, and the memory that they share. */
export class AssignedPartitions<Held extends AssignedPartition = AssignedPartition> extends Map<
  string,
  Held
> {
  /** The sum of the partitions' `bytes`. */
  bytes = 0
  /** Becomes true when `bytes` reaches `bytesMax`, and false when it has fallen below by a margin. */
  isFull = false
  readonly bytesMax: number

  constructor(bytesMax: number) {
    super()
    this.bytesMax = bytesMax
  }

  /** Adds to `bytes`. @returns whether `isFull` has changed */
  addBytes(bytes: number): boolean {
    const wasFull = this.isFull
    this.bytes += bytes
    // Each change of `isFull` updates the fetch limits of all partitions. With many partitions, the margin makes that rare.
    const marginBytes = wasFull
      ? Math.min(this.bytesMax / 4, (this.size - 1) * FULL_MARGIN_BYTES_PER_PARTITION)
      : 0
    this.isFull = this.bytes >= this.bytesMax - Math.max(0, marginBytes)
    return this.isFull !== wasFull
  }

  add(held: Held): Held {
    this.set(held.cursor.name, held)
    held.updateFetchLimit()
    return held
  }
}

export class AssignedPartition {
  readonly topic: string
  readonly partition: number
  readonly cursor: PartitionCursor
  /** The group's committed offset when the partition was assigned; −1 if there was none. */
  readonly storedOffset: number
  /** Whether the partition starts at its end, which the reader has to look up. */
  readonly startsAtEnd: boolean
  /** Aborts when the member no longer has the partition. */
  readonly lost: AbortSignal
  /** How the member gave up or lost the partition; null while it still owns the partition. */
  ending: OwnershipEnd | null = null
  /** The decompressed size of the buffered batches, including the one that is being read. */
  bytes = 0
  /** The size of the buffered batches as the broker stores them. */
  storedBytes = 0
  /** The average size of a message in the batch that is being read. */
  messageBytes = 0
  /** The leader epoch of the batch that is being read. */
  leaderEpoch = -1
  /** The latest batch's stored size divided by its size after decompression; null before the first batch. */
  packedShare: number | null = null
  protected readonly all: AssignedPartitions
  readonly #init: AssignedPartitionInit
  /** The buffered batches, as a queue of two stacks: batches are pushed onto `#newer` and popped from `#older`. */
  #older: BufferedBatch[] = []
  #newer: BufferedBatch[] = []
  #waitingCount = 0
  /** The batch that `nextMessage` reads. */
  #current: AnyBatch | null = null
  #currentEntry: BufferedBatch | null = null

  constructor(start: AssignedPartitionInit) {
    this.topic = start.cursor.topic
    this.partition = start.cursor.partition
    this.cursor = start.cursor
    this.storedOffset = start.storedOffset
    this.startsAtEnd = start.startsAtEnd
    this.lost = start.lost.signal
    this.all = start.all
    this.#init = start
  }

  get isEmpty(): boolean {
    return this.bytes === 0
  }

  /** The lowest buffered offset; Infinity if there is none. After a truncation, a later batch may have a lower offset. */
  get lowestOffset(): number {
    let offset = this.#current?.nextOffset ?? Infinity
    for (const batches of [this.#older, this.#newer])
      for (const { firstOffset } of batches) offset = Math.min(offset, firstOffset)
    return offset
  }

  /** The number of buffered messages. It counts offsets, so a compacted topic may have fewer messages. */
  get messageCount(): number {
    const current = this.#current
    return this.#waitingCount + (current === null ? 0 : current.endOffset - current.nextOffset)
  }

  /** @param keepCompressed whether to keep only the compressed bytes, and decompress them again later */
  push(batch: AnyBatch, keepCompressed = false): void {
    const { nextOffset: firstOffset, endOffset, sizeInBytes: storedBytes, decompressedBytes } = batch
    const isKeptCompressed = keepCompressed && decompressedBytes > storedBytes && !batch.hasStarted
    const [count, bytes] = [endOffset - firstOffset, decompressedBytes + BATCH_OVERHEAD_BYTES]
    const { seekCount } = this.cursor
    this.#newer.push({
      batch: isKeptCompressed ? batch.createReopener() : batch,
      firstOffset,
      count,
      bytes,
      storedBytes,
      seekCount,
    })
    this.packedShare = storedBytes / Math.max(1, decompressedBytes)
    this.#waitingCount += count
    this.adjustBufferedBytes(bytes, storedBytes)
  }

  /** Sets the cursor's fetch size to `fetchLimit()`. Called automatically whenever the buffered batches change. */
  updateFetchLimit(): void {
    const { cursor } = this
    const before = cursor.fetchBytesMax
    cursor.fetchBytesMax = this.fetchLimit()
    if (cursor.fetchBytesMax === before) return
    cursor.markChanged()
    if (before === 0) this.#init.fetchMore()
    else if (cursor.fetchBytesMax === 0) cursor.blockedSinceMs = this.#init.clock.monoMs()
  }

  /** Discards the buffered batches and aborts `lost`. Called when the member no longer owns the partition. */
  release(): void {
    this.clear()
    this.#init.lost.abort()
  }

  /** How many stored bytes the next fetch may bring. With 0, the partition is not fetched. */
  protected fetchLimit(): number {
    return Infinity
  }

  /** The oldest batch that has not been opened. */
  protected get oldestBatch(): BufferedBatch | undefined {
    return this.#older.at(-1) ?? this.#newer[0]
  }

  /** @returns null if no message is buffered @throws CorruptBatchError */
  protected nextMessage(): Message<unknown, unknown> | null {
    for (;;) {
      const batch = this.#current ?? this.#openNextBatch()
      if (batch === null) return null
      const message = batch.next()
      if (batch.nextOffset >= batch.endOffset) {
        const { bytes, storedBytes } = this.#currentEntry!
        this.#current = this.#currentEntry = null
        this.adjustBufferedBytes(-bytes, -storedBytes)
      }
      if (message !== null) return message
    }
  }

  /** Dequeues batches up to `storedBytesMax` in total, but at least one. Stops where a seek or reset occurred. */
  protected takeBatches(storedBytesMax: number): AnyBatch[] {
    const { seekCount } = this.oldestBatch!
    const batches = []
    let [bytes, storedBytes] = [0, 0]
    for (let next = this.oldestBatch; next?.seekCount === seekCount; next = this.oldestBatch) {
      if (batches.length > 0 && storedBytes + next.storedBytes > storedBytesMax) break
      batches.push(this.#dequeueBatch())
      bytes += next.bytes
      storedBytes += next.storedBytes
    }
    this.adjustBufferedBytes(-bytes, -storedBytes)
    return batches
  }

  protected clear(): void {
    this.#older = []
    this.#newer = []
    this.#current = this.#currentEntry = null
    this.#waitingCount = 0
    this.adjustBufferedBytes(-this.bytes, -this.storedBytes)
  }

  protected adjustBufferedBytes(bytes: number, storedBytes: number): void {
    const { all } = this
    this.bytes += bytes
    this.storedBytes += storedBytes
    if (!all.addBytes(bytes)) this.updateFetchLimit()
    else for (const held of all.values()) held.updateFetchLimit()
  }

  #openNextBatch(): AnyBatch | null {
    this.#currentEntry = this.oldestBatch ?? null
    if (this.#currentEntry === null) return null
    const batch = (this.#current = this.#dequeueBatch())
    this.leaderEpoch = batch.leaderEpoch
    this.messageBytes = Math.ceil(batch.decompressedBytes / Math.max(1, batch.recordCount))
    return batch
  }

  #dequeueBatch(): AnyBatch {
    if (this.#older.length === 0) this.#older = this.#newer.splice(0).toReversed()
    const { batch, count } = this.#older.pop()!
    this.#waitingCount -= count
    return typeof batch === 'function' ? batch() : batch
  }
}
