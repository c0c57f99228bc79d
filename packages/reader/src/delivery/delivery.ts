/**
 * Turns fetched data into batches for the application, in the order of arrival. After one partition has been delivered for
 * `PARTITION_SLICE_MS`, the others get their turn. Callers wait if nothing has arrived. All iterators of a reader share one
 * instance: if a `for await` loop exits partway through a batch, the next loop continues from that point.
 *
 * Invariants: `poll` never waits. Delivery yields to the event loop every few milliseconds, however much has been prefetched.
 */
import type { ClientEnv } from '@millrace/base'
import { LoopTurn } from '@millrace/client'
import { batchSizeAt, checkBatch, isLegacyMessage, RecordBatchView } from '@millrace/record'
import { CorruptBatchError } from '../errors.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import type { FetchedChunk, PrefetchQueue } from '../fetch/prefetch-queue.ts'
import type { MessageSource } from '../message.ts'
import { openBatch, openLegacyMessages } from './open-batch.ts'
import type { OpenBatch, OpenBatchOptions } from './open-batch.ts'
import type { SchemaWaits } from './schema-waits.ts'
import { needsValidation } from './validated-messages.ts'

/** After this time, the partition being delivered yields to the others, at the end of its current batch. */
const PARTITION_SLICE_MS = 1000

export interface DeliveryOptions<Key, Value> extends OpenBatchOptions {
  readonly env: Pick<ClientEnv, 'clock' | 'timers'>
  readonly queue: PrefetchQueue
  readonly schemas: SchemaWaits<Key, Value>
  readonly sourceOf: (cursor: PartitionCursor) => MessageSource<Key, Value>
  /** Called when the prefetch queue has freed memory. */
  readonly onDelivered: () => void
  /** Called when a partition's time slice ends, so that partitions that lacked prefetch memory can be fetched. */
  readonly onSliceEnd: () => void
  /** Called for a corrupt batch. Returns whether the batch will be fetched again instead of being reported. */
  readonly awaitRepair: (cursor: PartitionCursor) => boolean
  /** Whether no more records will be fetched. */
  readonly isFinished: () => boolean
  /** Called when a wait is over and messages are about to be delivered. */
  readonly onTurn: () => void
}

export class Delivery<Key, Value> {
  readonly #options: DeliveryOptions<Key, Value>
  #current: OpenBatch<Key, Value> | null = null
  /** The batch that becomes current when its validators have finished. */
  #validating: OpenBatch<Key, Value> | null = null
  /** Offset ranges left unprocessed when an iterator exited, sorted by offset. They are delivered first, and survive a pause. */
  #redeliveries: OpenBatch<Key, Value>[] = []
  /** The batch that a redelivery interrupted. It continues afterwards. */
  #interrupted: OpenBatch<Key, Value> | null = null
  readonly #eventLoopTurn: LoopTurn
  #sliceEndMs = Infinity
  /** The partition of the batch that was opened last. */
  #lastCursor: PartitionCursor | null = null
  #isStopped = false
  #waiters: (() => void)[] = []

  constructor(options: DeliveryOptions<Key, Value>) {
    this.#options = options
    this.#eventLoopTurn = new LoopTurn(options.env.clock)
  }

  /** The current batch, or the next one; null if there is none yet, or if the event loop needs a turn. */
  poll(): OpenBatch<Key, Value> | null {
    const current = this.#current
    if (current !== null && current.isWanted) return this.#eventLoopTurn.isOverAfterItem() ? null : current
    return this.#pollNext()
  }

  #pollNext(): OpenBatch<Key, Value> | null {
    this.#current = null
    if (this.#isValidating || this.#eventLoopTurn.isOver()) return null
    const batch = this.#nextRedelivery() ?? this.#takeInterrupted() ?? this.#nextDecodableBatch()
    if (batch !== null && !batch.hasStarted && needsValidation(batch.source)) void this.#validate(batch)
    else this.#current = batch
    return this.#current
  }

  /** Called when a batch from `poll` has been fully read. Advances the partition's position past it. */
  finishBatch(batch: OpenBatch<Key, Value>): void {
    if (batch.isWanted) batch.cursor.advanceTo(batch.endOffset, batch.leaderEpoch)
    if (this.#current === batch) this.#current = null
    if (this.#redeliveries.length > 0)
      this.#redeliveries = this.#redeliveries.filter((redelivery) => redelivery !== batch)
  }

  /**
   * Returns this partition's next batch from the fetch response that `poll` is reading, or null. Unlike `poll`, it never yields
   * to the event loop. Throws the same errors as `poll`.
   */
  pollSamePartition(cursor: PartitionCursor): OpenBatch<Key, Value> | null {
    const { queue, onDelivered } = this.#options
    const chunk = queue.peek()
    if (chunk?.kind !== 'chunk' || chunk.cursor !== cursor || chunk.at === 0) return null
    const batch = this.#nextBatchInChunk(chunk)
    if (chunk.at < chunk.end) return batch
    queue.shift()
    onDelivered()
    return batch
  }

  /** Queues the offsets from `offset` to `endOffset` of a batch to be delivered again by the next `poll`. */
  redeliver(batch: OpenBatch<Key, Value>, offset: number, endOffset: number): void {
    if (offset >= endOffset || batch.isSuperseded || this.#isStopped) return
    const current = this.#current ?? this.#validating
    if (current !== null && !this.#redeliveries.includes(current)) this.#interrupted = current
    this.#current = null
    this.#redeliveries.push(batch.slice(offset, endOffset))
    this.#redeliveries.sort((one, other) => one.nextOffset - other.nextOffset)
    this.wake()
  }

  /** The first offset of each range of a partition that awaits redelivery. */
  redeliveryOffsets(cursor: PartitionCursor): number[] {
    return this.#redeliveries.flatMap((redelivery) =>
      redelivery.cursor === cursor && needsRedelivery(redelivery) ? redelivery.nextOffset : [],
    )
  }

  /** Resolves with true when it is worth polling again, or with false if no more messages will arrive. */
  async waitForMessages(): Promise<boolean> {
    const { env, queue, schemas, isFinished } = this.#options
    if (this.#eventLoopTurn.isOver()) {
      await new Promise<void>((resolve) => env.timers.endOfTurn(resolve))
      return this.#resumeAfterWait()
    }
    const hasMore =
      (queue.peek() !== null && !schemas.isBlocking) ||
      schemas.hasFinishedLookup ||
      this.#interrupted?.isWanted === true ||
      this.#nextRedelivery() !== null
    if (!this.#isValidating && hasMore) return true
    if (this.#redeliveries.length === 0 && isFinished()) return false
    await new Promise<void>((resolve) => this.#waiters.push(resolve))
    return this.#resumeAfterWait()
  }

  /** Stops delivery, including the rest of the current batch. */
  stop(): void {
    this.#current = null
    this.#validating = null
    this.#interrupted = null
    this.#redeliveries = []
    this.#isStopped = true
    this.wake()
  }

  /** Whether the application is waiting for messages to arrive. Waiting for a validator does not count. */
  get hasWaitingIterator(): boolean {
    return this.#waiters.length > 0 && !this.#isValidating
  }

  /** Wakes every caller of `waitForMessages`. */
  wake(): void {
    this.#options.schemas.prune()
    if (this.#waiters.length === 0) return
    const waiters = this.#waiters
    this.#waiters = []
    for (const resolve of waiters) resolve()
  }

  get #isValidating(): boolean {
    return this.#validating?.isWanted === true
  }

  #resumeAfterWait(): true {
    this.#options.onTurn()
    this.#eventLoopTurn.begin()
    return true
  }

  #nextRedelivery(): OpenBatch<Key, Value> | null {
    if (this.#redeliveries.length === 0) return null
    const redeliveries = (this.#redeliveries = this.#redeliveries.filter(needsRedelivery))
    const index = redeliveries.findIndex(({ cursor }) => !cursor.isPaused)
    const redelivery = redeliveries[index]
    if (redelivery === undefined || redelivery.isWanted) return redelivery ?? null
    return (redeliveries[index] = redelivery.slice(redelivery.nextOffset, redelivery.endOffset))
  }

  #takeInterrupted(): OpenBatch<Key, Value> | null {
    const batch = this.#interrupted
    this.#interrupted = null
    return batch?.isWanted === true ? batch : null
  }

  #nextDecodableBatch(): OpenBatch<Key, Value> | null {
    const { schemas } = this.#options
    const readyBatch = schemas.takeReadyBatch()
    if (readyBatch !== null || schemas.isBlocking) return readyBatch
    const batch = this.#openNextBatch()
    return batch !== null && schemas.admit(batch) ? batch : null
  }

  async #validate(batch: OpenBatch<Key, Value>): Promise<void> {
    this.#validating = batch
    const isNeeded = (): boolean => this.#validating === batch && batch.isWanted
    await batch.validate(isNeeded)
    if (isNeeded() && this.#interrupted !== batch) this.#current = batch
    if (this.#validating === batch) this.#validating = null
    this.wake()
  }

  /** Opens the next queued batch. @throws an error that the fetcher queued, once the records before it are delivered */
  #openNextBatch(): OpenBatch<Key, Value> | null {
    const { queue, onDelivered } = this.#options
    this.#maybeEndSlice()
    for (;;) {
      const entry = queue.peek()
      this.#lastCursor = entry?.cursor ?? null
      if (entry === null) return null
      if (entry.kind === 'failure') {
        queue.shift()
        entry.cursor.recover()
        throw entry.error
      }
      if (entry.kind === 'reset' || entry.kind === 'skip') {
        queue.shift()
        if (entry.kind === 'reset') entry.cursor.seek(entry.to)
        else entry.cursor.skipDeleted(entry.endOffset)
        onDelivered()
        continue
      }
      const batch = this.#nextBatchInChunk(entry)
      // Dequeue the fetched data once its last batch is opened. This is safe, because an opened batch's memory is never reused.
      if (entry.at >= entry.end) {
        queue.shift()
        onDelivered()
      }
      if (batch !== null) return batch
    }
  }

  #maybeEndSlice(): void {
    const { env, queue, onSliceEnd } = this.#options
    const nowMs = env.clock.monoMs()
    if (this.#lastCursor !== null) {
      if (nowMs < this.#sliceEndMs) return
      queue.moveToBack(this.#lastCursor)
      onSliceEnd()
    }
    this.#sliceEndMs = nowMs + PARTITION_SLICE_MS
  }

  /** The chunk's next batch that has records for the reader. A corrupt batch removes the chunk from the queue. */
  #nextBatchInChunk(chunk: FetchedChunk): OpenBatch<Key, Value> | null {
    const { cursor, records, aborted } = chunk
    const view = new RecordBatchView(records)
    while (chunk.at < chunk.end) {
      if (isLegacyMessage(records, chunk.at)) {
        const old = this.#openLegacyMessages(chunk)
        if (old !== null || chunk.generation !== cursor.generation) return old
        continue
      }
      const size = batchSizeAt(records, chunk.at)!
      const { lastOffset, baseOffset, partitionLeaderEpoch } = view.at(records, chunk.at)
      if (baseOffset >= cursor.endOffset) {
        chunk.at = chunk.end
        cursor.advanceTo(cursor.endOffset, partitionLeaderEpoch)
        return null
      }
      if (aborted !== null && aborted.isBatchAborted(view) && this.#isIntact(records, chunk.at)) {
        chunk.at += size
        cursor.skipTo(Math.min(lastOffset + 1, cursor.endOffset), partitionLeaderEpoch)
        continue
      }
      // Skip batches below the position. If `lastOffset < baseOffset`, the batch is corrupt, and skipping would lose records.
      if (lastOffset < cursor.position && lastOffset >= baseOffset) {
        chunk.at += size
        continue
      }
      const batch = this.#openRecordBatch(chunk)
      if (batch === null) return null
      chunk.at += size
      if (!batch.isControl) return batch
      // Transaction markers are not delivered to applications.
      cursor.skipTo(batch.endOffset, batch.leaderEpoch)
    }
    return null
  }

  /** Opens messages in format v0 or v1. @returns null if there are none to deliver @throws as `#openRecordBatch` */
  #openLegacyMessages(chunk: FetchedChunk): OpenBatch<Key, Value> | null {
    const opened = openLegacyMessages(chunk, this.#options.sourceOf(chunk.cursor), this.#options)
    if (opened instanceof Error) return this.#onUnreadable(chunk, opened)
    const { batch, end } = opened
    const { cursor } = chunk
    chunk.at = batch.endOffset < cursor.endOffset ? end : chunk.end
    if (batch.firstOffset < batch.endOffset) return batch
    cursor.advanceTo(batch.endOffset, batch.leaderEpoch)
    return null
  }

  /**
   * Whether the batch passes its integrity check. Call it before skipping a batch as aborted: a corrupt header may have the wrong
   * producer id, which could make a committed batch look aborted.
   */
  #isIntact(records: Buffer, at: number): boolean {
    return checkBatch(records, at, records.length, this.#options.checkCrc) === null
  }

  /** @returns null if the batch will be fetched again @throws CorruptBatchError, UnreadableBatchError */
  #openRecordBatch(chunk: FetchedChunk): OpenBatch<Key, Value> | null {
    const batch = openBatch(
      chunk,
      this.#options.sourceOf(chunk.cursor),
      this.#options,
      this.#options.queue.bytes,
    )
    return batch instanceof Error ? this.#onUnreadable(chunk, batch) : batch
  }

  /** @throws `error`, unless the batch is corrupt and will be fetched again after the broker repairs it */
  #onUnreadable({ cursor, records, at }: FetchedChunk, error: Error): null {
    // Only a batch that fails its integrity check can be repaired by the broker. If the checksum is correct, the producer wrote
    // the batch that way, and fetching it again won't help.
    const isRepairable =
      error instanceof CorruptBatchError && checkBatch(records, at, records.length) !== null
    cursor.recover()
    const willRefetch = isRepairable && this.#options.awaitRepair(cursor)
    // Drops this chunk and the partition's later ones, because refetching needs their memory.
    this.#options.queue.prune()
    this.#options.onDelivered()
    if (willRefetch) return null
    throw error
  }
}

function needsRedelivery(redelivery: OpenBatch<unknown, unknown>): boolean {
  return redelivery.nextOffset < redelivery.endOffset && !redelivery.isSuperseded
}
