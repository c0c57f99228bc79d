/**
 * Collects records into one RecordBatch v2, for producers and for a node's own records.
 *
 * Owns: one buffer with room for the header in front. It grows by doubling, and every record is encoded into it once.
 * Must not know: partitions, time, retries.
 * Invariant: the records appended so far lie encoded in `[61, sizeInBytes)`; offset deltas are 0, 1, 2, …
 */
import type { BufferPool, LeaderEpoch, Offset, TimestampMs } from '@millrace/base'
import {
  assert,
  crc32c,
  type ProducerEpoch,
  type ProducerId,
  varintSize,
  writeInt64,
  writeVarint,
  writeVarlong,
} from '@millrace/base'
import { CompressionType } from './compression-type.ts'
import { compress } from './compression.ts'
import {
  Attribute,
  CRC_START,
  LOG_OVERHEAD,
  Position,
  RECORD_BATCH_HEADER_BYTES,
} from './record-batch-view.ts'

export interface RecordBatchBuilderOptions {
  /** Size limit of the uncompressed batch, including its header. The first record is accepted whatever its size. */
  readonly maxBytes: number
  /** The pool to take buffers from; `release` gives them back. Without a pool they are allocated. */
  readonly pool?: BufferPool
  /** How large the batch will probably become. A good guess avoids growing and copying the buffer. */
  readonly expectedBytes?: number
}

/** Strings are written as UTF-8. */
export type RecordData = Uint8Array | string | null

export interface RecordHeaderInput {
  readonly key: string
  readonly value: RecordData
}

export interface BuildOptions {
  /** `CompressionType.none` when left out. */
  readonly compression?: CompressionType
  /** Idempotent producers set this together with `producerEpoch` and `baseSequence`. Each defaults to −1. */
  readonly producerId?: ProducerId
  readonly producerEpoch?: ProducerEpoch
  /** Sequence number of the first record. */
  readonly baseSequence?: number
  readonly isTransactional?: boolean
  readonly isControl?: boolean
  /** Default 0. The partition leader assigns the real offset. */
  readonly baseOffset?: Offset
  /** −1 when left out. */
  readonly partitionLeaderEpoch?: LeaderEpoch
  /** If set, the batch uses LogAppendTime, and this value overrides the records' timestamps. */
  readonly logAppendTime?: TimestampMs
}

/** Every `Buffer` has `utf8Write`, but Node's types omit it. It is `write` without the encoding lookup. */
type EncodingBuffer = Buffer & {
  utf8Write(text: string, position: number, length: number): number
}

const INITIAL_BYTES = 16 * 1024
/** Maximum bytes per record besides data and headers: five 5-byte varints, a 10-byte timestamp, the attributes byte. */
const RECORD_OVERHEAD_MAX = 36
/** The most bytes that the two length fields of a record header need. */
const HEADER_OVERHEAD_MAX = 10
/** One UTF-16 code unit takes up to three bytes in UTF-8. */
const BYTES_PER_UNIT_MAX = 3
/** The typical overhead of a record, used to guess the width of its length field. */
const USUAL_OVERHEAD = 9
/** Up to this length a loop copies text faster than a call into Node does. */
const SHORT_TEXT_MAX = 10
const NO_HEADERS: readonly RecordHeaderInput[] = []

export class RecordBatchBuilder {
  readonly #maxBytes: number
  readonly #pool: BufferPool | undefined
  #buffer: EncodingBuffer
  #end = RECORD_BATCH_HEADER_BYTES
  #recordCount = 0
  #baseTimestamp = 0
  #maxTimestamp = 0

  constructor(options: RecordBatchBuilderOptions) {
    this.#maxBytes = options.maxBytes
    this.#pool = options.pool
    const expectedBytes = Math.max(INITIAL_BYTES, options.expectedBytes ?? 0)
    this.#buffer = this.#allocateBuffer(
      Math.min(expectedBytes, Math.max(options.maxBytes, RECORD_BATCH_HEADER_BYTES)),
    )
  }

  get recordCount(): number {
    return this.#recordCount
  }

  /** Size of the uncompressed batch, with its header. */
  get sizeInBytes(): number {
    return this.#end
  }

  /**
   * Appends a record. The caller may reuse its data afterwards.
   *
   * @param timestamp milliseconds since 1970, any safe integer
   * @returns false, with nothing changed, if the batch would exceed `maxBytes`; build it and start another
   */
  tryAppend(timestamp: number, key: RecordData, value: RecordData, headers = NO_HEADERS): boolean {
    const index = this.#recordCount
    const dataLength = (key === null ? 0 : key.length) + (value === null ? 0 : value.length)
    const hasHeaders = headers.length > 0
    const headersMax = hasHeaders ? headersBytesMax(headers) : 0
    const room = RECORD_OVERHEAD_MAX + BYTES_PER_UNIT_MAX * dataLength + headersMax
    if (room > this.#buffer.length - this.#end && !this.#ensureCapacity(key, value, headers)) return false
    if (index === 0) this.#baseTimestamp = this.#maxTimestamp = timestamp

    // A record starts with its length, which is known only after the fields are written. So guess how many bytes the
    // length needs; the guess is nearly always right.
    const bytes = this.#buffer
    const start = this.#end
    const bodyStart =
      start + varintSize(USUAL_OVERHEAD + dataLength + Math.floor(headersMax / BYTES_PER_UNIT_MAX))
    bytes[bodyStart] = 0
    let at = writeVarlong(bytes, timestamp - this.#baseTimestamp, bodyStart + 1)
    at = writeVarint(bytes, index, at)
    at = writeField(bytes, key, at)
    at = writeField(bytes, value, at)
    if (hasHeaders) at = writeHeaders(bytes, headers, at)
    else bytes[at++] = 0
    const end = writeLengthPrefix(bytes, start, bodyStart, at)
    if (end > this.#maxBytes && index > 0) return false

    this.#end = end
    this.#recordCount = index + 1
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    return true
  }

  /**
   * Returns the finished batch. An uncompressed batch lies in the builder's buffer and is valid until the next
   * `tryAppend`, `reset` or `release`. A compressed one has its own buffer. May be called again with other options.
   *
   * @throws if this Node version lacks the codec; check `checkCompressionSupport` first
   */
  build(options: BuildOptions = {}): Buffer {
    const compression = options.compression ?? CompressionType.none
    if (compression === CompressionType.none)
      return this.#writeHeader(this.#buffer.subarray(0, this.#end), options)
    const records = this.#buffer.subarray(RECORD_BATCH_HEADER_BYTES, this.#end)
    const compressed = compress(compression, records)
    const batch = Buffer.allocUnsafeSlow(RECORD_BATCH_HEADER_BYTES + compressed.length)
    batch.set(compressed, RECORD_BATCH_HEADER_BYTES)
    return this.#writeHeader(batch, options)
  }

  reset(): void {
    this.#end = RECORD_BATCH_HEADER_BYTES
    this.#recordCount = 0
  }

  /** Gives the buffer back to the pool. The builder and its uncompressed batches must not be used afterwards. */
  release(): void {
    this.#pool?.give(this.#buffer)
    this.#buffer = NO_BYTES
    this.reset()
  }

  #writeHeader(batch: Buffer, options: BuildOptions): Buffer {
    const count = this.#recordCount
    assert(count > 0, 'a batch needs a record')
    writeInt64(batch, options.baseOffset ?? 0, Position.baseOffset)
    batch.writeInt32BE(batch.length - LOG_OVERHEAD, Position.batchLength)
    batch.writeInt32BE(options.partitionLeaderEpoch ?? -1, Position.partitionLeaderEpoch)
    batch[Position.magic] = 2
    batch.writeInt16BE(attributesOf(options), Position.attributes)
    batch.writeInt32BE(count - 1, Position.lastOffsetDelta)
    writeInt64(batch, this.#baseTimestamp, Position.baseTimestamp)
    writeInt64(batch, options.logAppendTime ?? this.#maxTimestamp, Position.maxTimestamp)
    writeInt64(batch, options.producerId ?? -1, Position.producerId)
    batch.writeInt16BE(options.producerEpoch ?? -1, Position.producerEpoch)
    batch.writeInt32BE(options.baseSequence ?? -1, Position.baseSequence)
    batch.writeInt32BE(count, Position.recordCount)
    batch.writeUInt32BE(crc32c(batch, CRC_START, batch.length), Position.crc)
    return batch
  }

  /** Measures the record exactly and grows the buffer if needed. Returns false if the record can't fit in this batch. */
  #ensureCapacity(key: RecordData, value: RecordData, headers: readonly RecordHeaderInput[]): boolean {
    let dataBytes = byteLength(key) + byteLength(value)
    for (const header of headers)
      dataBytes += HEADER_OVERHEAD_MAX + byteLength(header.key) + byteLength(header.value)
    if (this.#recordCount > 0 && this.#end + dataBytes > this.#maxBytes) return false
    const needed = this.#end + RECORD_OVERHEAD_MAX + dataBytes
    if (needed <= this.#buffer.length) return true
    const larger = this.#allocateBuffer(Math.max(needed, 2 * this.#buffer.length))
    larger.set(this.#buffer.subarray(0, this.#end))
    this.#pool?.give(this.#buffer)
    this.#buffer = larger
    return true
  }

  #allocateBuffer(bytes: number): EncodingBuffer {
    return (this.#pool?.take(bytes) ?? Buffer.allocUnsafeSlow(bytes)) as EncodingBuffer
  }
}

const NO_BYTES = Buffer.alloc(0) as EncodingBuffer

function attributesOf(options: BuildOptions): number {
  return (
    (options.compression ?? CompressionType.none) |
    (options.logAppendTime === undefined ? 0 : Attribute.logAppendTime) |
    (options.isTransactional === true ? Attribute.transactional : 0) |
    (options.isControl === true ? Attribute.control : 0)
  )
}

/** An upper bound of the encoded size, without reading the data. */
function dataBytesMax(data: RecordData): number {
  return data === null ? 0 : BYTES_PER_UNIT_MAX * data.length
}

function headersBytesMax(headers: readonly RecordHeaderInput[]): number {
  let bytes = 0
  for (let index = 0; index < headers.length; index++) {
    const { key, value } = headers[index]!
    bytes += HEADER_OVERHEAD_MAX + dataBytesMax(key) + dataBytesMax(value)
  }
  return bytes
}

function byteLength(data: RecordData): number {
  if (data === null) return 0
  return typeof data === 'string' ? Buffer.byteLength(data) : data.length
}

/** Writes a length-prefixed field. The buffer must have enough room. @returns the position after the field */
function writeField(bytes: EncodingBuffer, data: RecordData, position: number): number {
  if (data === null) return writeVarint(bytes, -1, position)
  return typeof data === 'string' ? writeText(bytes, data, position) : writeBytes(bytes, data, position)
}

function writeBytes(bytes: Buffer, data: Uint8Array, position: number): number {
  const { length } = data
  const at = writeVarint(bytes, length, position)
  if (length > 0) bytes.set(data, at)
  return at + length
}

/** Writes the length prefix as if the text were ASCII, which avoids measuring it, and corrects the prefix if needed. */
function writeText(bytes: EncodingBuffer, text: string, position: number): number {
  const { length } = text
  const at = writeVarint(bytes, length, position)
  if (length <= SHORT_TEXT_MAX && tryWriteAscii(bytes, text, length, at)) return at + length
  const written = bytes.utf8Write(text, at, bytes.length - at)
  return written === length ? at + length : writeLengthPrefix(bytes, position, at, at + written)
}

/** @returns false if the text is not ASCII; the written bytes are then garbage */
function tryWriteAscii(bytes: Buffer, text: string, length: number, position: number): boolean {
  let allBits = 0
  for (let index = 0; index < length; index++) {
    const code = text.charCodeAt(index)
    allBits |= code
    bytes[position + index] = code
  }
  return allBits < 0x80
}

function writeHeaders(
  bytes: EncodingBuffer,
  headers: readonly RecordHeaderInput[],
  position: number,
): number {
  let at = writeVarint(bytes, headers.length, position)
  for (const { key, value } of headers) at = writeField(bytes, value, writeField(bytes, key, at))
  return at
}

/**
 * Writes the length of `bytes[start, end)` as a varint at `position`, and moves the data if the space reserved for the varint has
 * the wrong size.
 * @returns the new end of the data
 */
function writeLengthPrefix(bytes: Buffer, position: number, start: number, end: number): number {
  const length = end - start
  const newStart = position + varintSize(length)
  if (newStart !== start) bytes.copyWithin(newStart, start, end)
  writeVarint(bytes, length, position)
  return newStart + length
}
