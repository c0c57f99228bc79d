/**
 * A decompressed batch with the position of each record, from which smaller batches can be cut without walking it again. A cut
 * batch looks like a compacted one: it keeps the offset range of the original, and has only some of its records.
 */
import { crc32c } from '@millrace/base'
import { checkBatch } from './batch-check.ts'
import { isBatchError } from './batch-error.ts'
import {
  CRC_START,
  LOG_OVERHEAD,
  Position,
  RECORD_BATCH_HEADER_BYTES,
  type RecordBatchView,
} from './record-batch-view.ts'
import { openRecords } from './record-reader.ts'

interface OffsetSpan {
  readonly firstOffset: number
  readonly lastOffset: number
}

export class IndexedBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  /** The header, marked as uncompressed, and the records. */
  readonly #bytes: Buffer
  readonly #offsetDeltas: Int32Array
  /** Where each record starts in `#bytes`, and where the last one ends. */
  readonly #positions: Int32Array

  private constructor(
    batch: RecordBatchView,
    bytes: Buffer,
    offsetDeltas: Int32Array,
    positions: Int32Array,
  ) {
    this.baseOffset = batch.baseOffset
    this.lastOffset = batch.lastOffset
    this.#bytes = bytes
    this.#offsetDeltas = offsetDeltas
    this.#positions = positions
  }

  /** Copies the batch. @returns null if it is empty or corrupt, or decompresses to more than the limit */
  static from(batch: RecordBatchView, maxDecompressedBytes: number): IndexedBatch | null {
    // Verify the checksum, because that of a cut batch would hide any corruption.
    if (batch.recordCount <= 0 || checkBatch(batch.bytes, batch.position, batch.end) !== null) return null
    const cursor = openRecords(batch, maxDecompressedBytes)
    if (isBatchError(cursor) || batch.recordCount > cursor.end - cursor.position) return null
    const start = cursor.position
    const offsetDeltas = new Int32Array(batch.recordCount)
    const positions = new Int32Array(batch.recordCount + 1)
    positions[0] = RECORD_BATCH_HEADER_BYTES
    while (cursor.next()) {
      offsetDeltas[cursor.index] = cursor.offsetDelta
      positions[cursor.index + 1] = RECORD_BATCH_HEADER_BYTES + cursor.position - start
    }
    if (cursor.error !== null) return null
    const header = batch.bytes.subarray(batch.position, batch.position + RECORD_BATCH_HEADER_BYTES)
    const bytes = Buffer.concat([header, cursor.bytes.subarray(start, cursor.end)])
    bytes.writeInt16BE(batch.attributes - batch.compression, Position.attributes)
    return new IndexedBatch(batch, bytes, offsetDeltas, positions)
  }

  get memoryBytes(): number {
    return this.#bytes.length + this.#offsetDeltas.byteLength + this.#positions.byteLength
  }

  /**
   * Builds an uncompressed batch with the records of these spans. If the spans have none, it gets one other record, because
   * not all clients can read an empty batch.
   * @param spans ascending and disjoint. They may reach beyond this batch.
   */
  cut(spans: readonly OffsetSpan[]): Buffer {
    const parts = [this.#bytes.subarray(0, RECORD_BATCH_HEADER_BYTES)]
    let recordCount = 0
    const add = (first: number, end: number): void => {
      if (first < end) parts.push(this.#bytes.subarray(this.#positions[first], this.#positions[end]))
      recordCount += end - first
    }
    for (const { firstOffset, lastOffset } of spans)
      add(this.#indexOf(firstOffset), this.#indexOf(lastOffset + 1))
    if (recordCount === 0) add(0, 1)
    const bytes = Buffer.concat(parts)
    bytes.writeInt32BE(bytes.length - LOG_OVERHEAD, Position.batchLength)
    bytes.writeInt32BE(recordCount, Position.recordCount)
    bytes.writeUInt32BE(crc32c(bytes, CRC_START, bytes.length), Position.crc)
    return bytes
  }

  /** The index of the first record at or after `offset`. */
  #indexOf(offset: number): number {
    let low = 0
    let high = this.#offsetDeltas.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.baseOffset + this.#offsetDeltas[middle]! >= offset) high = middle
      else low = middle + 1
    }
    return low
  }
}
