/** One batch being delivered. Returns its records as messages, from the reader's position up to its end offset. */
import { asBuffer, assert } from '@millrace/base'
import type { LeaderEpoch } from '@millrace/base'
import {
  batchSizeAt,
  checkBatch,
  CorruptRecordError,
  isBatchError,
  isLegacyMessage,
  readRecords,
  RECORD_BATCH_HEADER_BYTES,
  RecordBatchView,
  upconvertMessages,
} from '@millrace/record'
import type { BatchError, RecordReader, RecordView } from '@millrace/record'
import { CorruptBatchError, UnreadableBatchError } from '../errors.ts'
import type { FetchedChunk } from '../fetch/prefetch-queue.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import { Message } from '../message.ts'
import type { MessageSource } from '../message.ts'
import { ValidatedMessages } from './validated-messages.ts'
import type { WriterSchemas } from './writer-schemas.ts'

export interface OpenBatchOptions {
  readonly checkCrc: boolean
  readonly decompressedBytesMax: number
  /**
   * Enables zero-copy delivery. With `batches`, a large batch is not copied, as long as the application keeps up with the
   * fetches. With `chunks`, no batch is copied if the partition's part of the fetch response is large. A message that the
   * application retains then keeps its whole fetch response in memory. By default, all batches are copied.
   */
  readonly shares?: 'batches' | 'chunks' | undefined
}

/**
 * The minimum size for zero-copy delivery. Smaller batches are copied, which is cheap and lets the response buffer be reused. A
 * full batch from Millrace's producer is above this size.
 */
const ZERO_COPY_BYTES_MIN = 448 * 1024
/** Zero-copy delivery is used only if the response buffer is at most this many times larger than the batch or chunk. */
const ZERO_COPY_OVERHEAD_MAX = 5
/** Minimum average record size for zero-copy delivery. Below it, the time saved is not worth the retained memory. */
const ZERO_COPY_RECORD_BYTES_MIN = 512

/** The data needed to reopen a batch. */
interface StoredBatch {
  readonly bytes: Buffer
  readonly maxDecompressedBytes: number
  /** The batch's size as the broker stores it. */
  readonly sizeInBytes: number
}

export class OpenBatch<Key, Value> {
  readonly cursor: PartitionCursor
  source: MessageSource<Key, Value>
  readonly sizeInBytes: number
  readonly isControl: boolean
  /** The first offset to deliver: the batch's base offset, or the reader's position at opening if that is higher. */
  readonly firstOffset: number
  /** The offset after the last one to deliver. */
  readonly endOffset: number
  readonly leaderEpoch: LeaderEpoch
  /** The offset after the last message that `next` returned. */
  nextOffset: number
  /** Offset of the message at which a loop over this batch exited; −1 if none did. */
  leftAtOffset = -1
  /** The cursor's `seekCount` when the batch was opened. */
  readonly seekCount: number
  readonly #generation: number
  readonly #records: RecordReader
  readonly #stored: StoredBatch
  #lastReadOffset = -1
  #validated: ValidatedMessages<Key, Value> | null = null

  constructor(
    cursor: PartitionCursor,
    source: MessageSource<Key, Value>,
    records: RecordReader,
    stored: StoredBatch,
    offset = cursor.position,
    endOffset = cursor.endOffset,
  ) {
    const { batch } = records
    this.cursor = cursor
    this.source = source
    this.sizeInBytes = stored.sizeInBytes
    this.isControl = batch.isControl
    this.firstOffset = this.nextOffset = Math.max(batch.baseOffset, offset)
    this.endOffset = Math.min(batch.lastOffset + 1, endOffset)
    this.leaderEpoch = batch.partitionLeaderEpoch
    this.#generation = cursor.generation
    this.seekCount = cursor.seekCount
    this.#records = records
    this.#stored = stored
  }

  /** Whether reading or validation of the batch's messages has started. */
  get hasStarted(): boolean {
    return this.#validated !== null || this.nextOffset > this.firstOffset
  }

  /** True after a seek, or once the partition is removed. The batch's messages then no longer need to be finished. */
  get isSuperseded(): boolean {
    return this.cursor.seekCount !== this.seekCount || this.cursor.isRemoved
  }

  /** Opens this batch again, limited to the records from `offset` up to `endOffset`. */
  slice(offset: number, endOffset: number): OpenBatch<Key, Value> {
    return reopen(this.cursor, this.source, this.#stored, offset, endOffset)
  }

  /** Returns a function that opens the batch's unread part again. It keeps only the stored bytes in memory. */
  createReopener(): () => OpenBatch<Key, Value> {
    const { cursor, source, nextOffset, endOffset } = this
    const stored = this.#stored
    return () => reopen(cursor, source, stored, nextOffset, endOffset)
  }

  get decompressedBytes(): number {
    return this.#records.bufferBytes
  }

  /** The number of records in the whole stored batch. */
  get recordCount(): number {
    return this.#records.batch.recordCount
  }

  /** False after a seek or pause: the rest of the batch is not delivered. */
  get isWanted(): boolean {
    return this.cursor.generation === this.#generation
  }

  /** @returns null after the last message @throws CorruptBatchError */
  next(): Message<Key, Value> | null {
    if (this.#validated !== null) return this.#nextValidated(this.#validated)
    const record = this.#nextRecord()
    this.nextOffset = record === null ? this.endOffset : this.#lastReadOffset + 1
    return record === null ? null : new Message(this.source.forRecord?.(record) ?? this.source, record)
  }

  get header(): RecordBatchView {
    return this.#records.batch
  }

  /** Returns the next raw record, without wrapping it in a `Message`; null after the last record. */
  nextRecord(): RecordView | null {
    return this.#nextRecord()
  }

  /** Collects the schemas that the records use, and decodes with them from now on. Call it before the first `next`. */
  useSchemas(schemas: WriterSchemas<Key, Value>): void {
    this.source = schemas.collectFromBatch(this.#records, this.firstOffset, this.endOffset)
  }

  /** Decodes all messages before the first `next`, and stops early if `isNeeded` returns false. Never rejects. */
  validate(isNeeded: () => boolean): Promise<void> {
    this.#validated = new ValidatedMessages()
    return this.#validated.validateAll(this.source, () => (isNeeded() ? this.#nextRecord() : null))
  }

  #nextValidated(validated: ValidatedMessages<Key, Value>): Message<Key, Value> | null {
    const message = validated.next()
    this.nextOffset = message === null ? this.endOffset : message.offset + 1
    return message
  }

  #nextRecord(): RecordView | null {
    for (;;) {
      const record = this.#read()
      if (record === null) return null
      const offset = (this.#lastReadOffset = record.offset)
      if (offset >= this.endOffset) return null
      if (offset >= this.firstOffset) return record
    }
  }

  #read(): ReturnType<RecordReader['read']> {
    try {
      return this.#records.read()
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error
      const { baseOffset, lastOffset } = this.#records.batch
      throw new CorruptBatchError(this.cursor, baseOffset, lastOffset + 1, error.message)
    }
  }
}

function reopen<Key, Value>(
  cursor: PartitionCursor,
  source: MessageSource<Key, Value>,
  stored: StoredBatch,
  offset: number,
  endOffset: number,
): OpenBatch<Key, Value> {
  const records = readRecords(stored.bytes, {
    checkCrc: false,
    maxDecompressedBytes: stored.maxDecompressedBytes,
  })
  assert(!isBatchError(records), 'a batch that was opened before can be opened again')
  return new OpenBatch(cursor, source, records, stored, offset, endOffset)
}

/** The offset after the batch at `chunk.at`, as far as the headers can be trusted. */
function nextOffset({ records, at, cursor }: FetchedChunk): number {
  const nextAt = at + (batchSizeAt(records, at) ?? records.length)
  // This batch's own offsets may be corrupt, so prefer the base offset of the next batch if that batch is intact.
  const hasSuccessor = nextAt > at && checkBatch(records, nextAt, records.length) === null
  const offset = hasSuccessor
    ? new RecordBatchView(records, nextAt).baseOffset
    : lastOffsetAt(records, at) + 1
  return Math.max(offset, cursor.position + 1)
}

function lastOffsetAt(records: Buffer, at: number): number {
  const view = new RecordBatchView(records, at)
  if (isLegacyMessage(records, at)) return view.baseOffset
  return records.length - at < RECORD_BATCH_HEADER_BYTES ? -1 : view.lastOffset
}

/** Copies the batch at `chunk.at`, or keeps its buffer from being reused, because the application may retain messages. */
function retainBatch(chunk: FetchedChunk, shares: OpenBatchOptions['shares'], queuedBytes: number): Buffer {
  const { records, at, end, memory } = chunk
  const batch = records.subarray(at, at + (batchSizeAt(records, at) ?? records.length))
  const responseBytes = records.buffer.byteLength
  const bytes = shares === 'chunks' ? end : batch.length
  if (shares === undefined || bytes < ZERO_COPY_BYTES_MIN || bytes * ZERO_COPY_OVERHEAD_MAX < responseBytes)
    return Buffer.from(batch)
  // Copy the batch if much data is prefetched, so that the response's buffer can be reused. A buffer that waits long in the queue
  // reaches V8's old generation, where freeing it takes a full garbage collection.
  const isCopyCheaper =
    shares === 'batches' &&
    (queuedBytes > 2 * responseBytes ||
      bytes < ZERO_COPY_RECORD_BYTES_MIN * new RecordBatchView(batch).recordCount)
  if (isCopyCheaper) return Buffer.from(batch)
  memory.keep()
  return batch
}

/**
 * Opens the batch at `chunk.at`.
 *
 * @param queuedBytes how much has been fetched ahead, including this chunk
 * @returns the batch, or why it cannot be read
 */
export function openBatch<Key, Value>(
  chunk: FetchedChunk,
  source: MessageSource<Key, Value>,
  { checkCrc, decompressedBytesMax, shares }: OpenBatchOptions,
  queuedBytes: number,
): OpenBatch<Key, Value> | CorruptBatchError | UnreadableBatchError {
  const batch = retainBatch(chunk, shares, queuedBytes)
  const records = readRecords(batch, { checkCrc, maxDecompressedBytes: decompressedBytesMax })
  if ('kind' in records) return createBatchError(chunk, records)
  const stored = { bytes: batch, maxDecompressedBytes: decompressedBytesMax, sizeInBytes: batch.length }
  return new OpenBatch(chunk.cursor, source, records, stored)
}

/** Converts the legacy messages at `chunk.at` into a batch, and returns it with the position after them. */
export function openLegacyMessages<Key, Value>(
  chunk: FetchedChunk,
  source: MessageSource<Key, Value>,
  { checkCrc, decompressedBytesMax: maxDecompressedBytes }: OpenBatchOptions,
):
  | { readonly batch: OpenBatch<Key, Value>; readonly end: number }
  | CorruptBatchError
  | UnreadableBatchError {
  const { records: bytes, at: position, end: chunkEnd } = chunk
  const upgraded = upconvertMessages(bytes, chunkEnd, { position, checkCrc, maxDecompressedBytes })
  if (isBatchError(upgraded)) return createBatchError(chunk, upgraded)
  const { batch, end } = upgraded
  const records = readRecords(batch, { checkCrc: false, maxDecompressedBytes: batch.length })
  if (isBatchError(records)) return createBatchError(chunk, records)
  const stored = { bytes: asBuffer(batch), maxDecompressedBytes: batch.length, sizeInBytes: end - position }
  return { batch: new OpenBatch(chunk.cursor, source, records, stored), end }
}

function createBatchError(
  chunk: FetchedChunk,
  { kind, message }: BatchError,
): CorruptBatchError | UnreadableBatchError {
  const { cursor } = chunk
  // These records are intact, so the error names no offset to skip to: skipping would lose them.
  if (kind === 'unsupported-compression')
    return new UnreadableBatchError('UNSUPPORTED_COMPRESSION_TYPE', cursor, cursor.position, message)
  if (kind === 'unsupported-format')
    return new UnreadableBatchError('UNSUPPORTED_FOR_MESSAGE_FORMAT', cursor, cursor.position, message)
  const reason = kind === 'too-large' ? `${message}: raise decompressedBytesMax to read them` : message
  return new CorruptBatchError(cursor, cursor.position, nextOffset(chunk), reason)
}
