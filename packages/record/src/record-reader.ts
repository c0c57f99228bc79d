/**
 * Reads the records of one batch, for clients and dumps.
 *
 * Records are lazy: a `RecordView` holds positions, and its getters create keys, values and headers on demand. They are
 * views of the batch's bytes, or of the decompressed bytes, and are valid until those bytes are reused.
 */
import type { Offset, TimestampMs } from '@millrace/base'
import { VarintReader } from '@millrace/base'
import type { BatchError } from './batch-error.ts'
import { isBatchError } from './batch-error.ts'
import { checkBatch } from './batch-check.ts'
import { CompressionType } from './compression-type.ts'
import { decompress } from './compression.ts'
import type { TrailingBytesPolicy } from './compression-type.ts'
import { RECORD_BATCH_HEADER_BYTES, RecordBatchView } from './record-batch-view.ts'
import { RecordCursor } from './record-cursor.ts'

export interface ReadOptions {
  /** Where the batch starts in the bytes; 0 when left out. */
  readonly position?: number
  /** A batch that decompresses to more bytes than this is rejected as `too-large`. */
  readonly maxDecompressedBytes: number
  /** Whether to verify the batch's checksum. Default true. */
  readonly checkCrc?: boolean
}

export interface RecordHeader {
  readonly key: string
  readonly value: Uint8Array | null
}

/** What all records of a batch share. */
interface BatchContext {
  readonly bytes: Buffer
  /** Cached `bytes.buffer` and `bytes.byteOffset`, because reading them is a call into the engine. */
  readonly memory: ArrayBufferLike
  readonly byteOffset: number
  readonly baseOffset: number
  readonly baseTimestamp: number
  /** The broker's timestamp for all records; null if each record has its own. */
  readonly logAppendTime: number | null
}

/** A record is malformed although the checksum is right, so its producer wrote it that way. */
export class CorruptRecordError extends Error {
  override readonly name = 'CorruptRecordError'
  readonly batchError: BatchError
  constructor(batchError: BatchError) {
    super(batchError.message)
    this.batchError = batchError
  }
}

export function readRecords(bytes: Buffer, options: ReadOptions): RecordReader | BatchError {
  const position = options.position ?? 0
  const error = checkBatch(bytes, position, bytes.length, options.checkCrc ?? true)
  if (error !== null) return error
  const batch = new RecordBatchView(bytes, position)
  const cursor = openRecords(batch, options.maxDecompressedBytes)
  return isBatchError(cursor) ? cursor : new RecordReader(batch, cursor)
}

/** Returns a cursor over the batch's records, decompressing them if needed. The header must have been checked. */
export function openRecords(
  batch: RecordBatchView,
  maxDecompressedBytes: number,
  trailingPolicy: TrailingBytesPolicy = 'ignored',
): RecordCursor | BatchError {
  const { bytes, end, recordCount, lastOffsetDelta } = batch
  const start = batch.position + RECORD_BATCH_HEADER_BYTES
  if (batch.compression === CompressionType.none) {
    return new RecordCursor(bytes, { start, end, recordCount, lastOffsetDelta })
  }
  const records = decompress(
    batch.compression,
    bytes.subarray(start, end),
    maxDecompressedBytes,
    trailingPolicy,
  )
  if (isBatchError(records)) return records
  return new RecordCursor(records, { start: 0, end: records.length, recordCount, lastOffsetDelta })
}

/**
 * Goes through the records once, in order: either `read` until null, or `for … of`. Control batches yield their
 * markers like records: look at `batch.isControl` first.
 */
export class RecordReader implements Iterable<RecordView> {
  readonly batch: RecordBatchView
  readonly #context: BatchContext
  readonly #cursor: RecordCursor

  constructor(batch: RecordBatchView, cursor: RecordCursor) {
    this.batch = batch
    this.#cursor = cursor
    this.#context = {
      bytes: cursor.bytes,
      memory: cursor.bytes.buffer,
      byteOffset: cursor.bytes.byteOffset,
      baseOffset: batch.baseOffset,
      baseTimestamp: batch.baseTimestamp,
      logAppendTime: batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : null,
    }
  }

  /** The size of the buffer that holds the records: the decompressed bytes, or else the bytes that were passed in. */
  get bufferBytes(): number {
    return this.#context.bytes.length
  }

  /** Returns the next record, or null after the last. @throws CorruptRecordError on reaching a malformed record */
  read(): RecordView | null {
    const cursor = this.#cursor
    if (cursor.next()) return new RecordView(this.#context, cursor)
    if (cursor.error !== null) throw new CorruptRecordError(cursor.error)
    return null
  }

  /** Returns an independent cursor, for scanning the records without allocating objects. Call it before `read`. */
  forkCursor(): RecordCursor {
    const { bytes, position: start, end, recordCount, lastOffsetDelta } = this.#cursor
    return new RecordCursor(bytes, { start, end, recordCount, lastOffsetDelta })
  }

  /** Returns the current record of a cursor that `forkCursor` created. */
  viewAt(cursor: RecordCursor): RecordView {
    return new RecordView(this.#context, cursor)
  }

  /** @throws CorruptRecordError, as `read` */
  [Symbol.iterator](): Iterator<RecordView, undefined> {
    return {
      next: () => {
        const value = this.read()
        return value === null ? { done: true, value: undefined } : { done: false, value }
      },
    }
  }
}

/** One record. Getters that return bytes make a new view at each call. */
export class RecordView {
  readonly #context: BatchContext
  readonly #offsetDelta: number
  readonly #timestampDelta: number
  readonly #keyStart: number
  readonly #keyLength: number
  readonly #valueStart: number
  readonly #valueLength: number
  readonly #headersStart: number
  readonly #headerCount: number

  constructor(context: BatchContext, cursor: RecordCursor) {
    this.#context = context
    this.#offsetDelta = cursor.offsetDelta
    this.#timestampDelta = cursor.timestampDelta
    this.#keyStart = cursor.keyStart
    this.#keyLength = cursor.keyLength
    this.#valueStart = cursor.valueStart
    this.#valueLength = cursor.valueLength
    this.#headersStart = cursor.headersStart
    this.#headerCount = cursor.headerCount
  }

  get offset(): Offset {
    return (this.#context.baseOffset + this.#offsetDelta) as Offset
  }

  /** The producer's timestamp, or the broker's if the batch uses LogAppendTime. */
  get timestamp(): TimestampMs {
    const { logAppendTime, baseTimestamp } = this.#context
    return (logAppendTime ?? baseTimestamp + this.#timestampDelta) as TimestampMs
  }

  get key(): Uint8Array | null {
    return sliceBytes(this.#context, this.#keyStart, this.#keyLength)
  }

  get value(): Uint8Array | null {
    return sliceBytes(this.#context, this.#valueStart, this.#valueLength)
  }

  /** Returns the key as a `Buffer`. Cheaper than converting `key`, which allocates a `Uint8Array` first. */
  keyBuffer(): Buffer | null {
    return sliceBuffer(this.#context, this.#keyStart, this.#keyLength)
  }

  /** Returns the value as a `Buffer`. Cheaper than converting `value`, which allocates a `Uint8Array` first. */
  valueBuffer(): Buffer | null {
    return sliceBuffer(this.#context, this.#valueStart, this.#valueLength)
  }

  /** Decodes the key as UTF-8, without allocating an intermediate `Uint8Array`. */
  keyText(): string | null {
    return decodeUtf8(this.#context.bytes, this.#keyStart, this.#keyLength)
  }

  /** The key with one character for each byte. Unlike UTF-8, different bytes always give different text. */
  keyLatin1(): string | null {
    const start = this.#keyStart
    return this.#keyLength < 0 ? null : this.#context.bytes.toString('latin1', start, start + this.#keyLength)
  }

  /** Decodes the value as UTF-8, without allocating an intermediate `Uint8Array`. */
  valueText(): string | null {
    return decodeUtf8(this.#context.bytes, this.#valueStart, this.#valueLength)
  }

  get headerCount(): number {
    return this.#headerCount
  }

  /** In the producer's order; keys may repeat. */
  get headers(): RecordHeader[] {
    const { bytes } = this.#context
    const headers: RecordHeader[] = []
    const reader = new VarintReader(bytes, this.#headersStart)
    for (let left = this.#headerCount; left > 0; left--) {
      const keyLength = reader.readVarint()
      const key = bytes.toString('utf8', reader.position, reader.position + keyLength)
      reader.position += keyLength
      const valueLength = reader.readVarint()
      headers.push({ key, value: sliceBytes(this.#context, reader.position, valueLength) })
      if (valueLength > 0) reader.position += valueLength
    }
    return headers
  }

  /** The text of the last header with this ASCII key, without decoding any other. Null if there is none, or its value is null. */
  lastHeaderText(key: string): string | null {
    if (this.#headerCount === 0) return null
    const { bytes } = this.#context
    const reader = new VarintReader(bytes, this.#headersStart)
    let text: string | null = null
    for (let left = this.#headerCount; left > 0; left--) {
      const keyLength = reader.readVarint()
      let isMatch = keyLength === key.length
      for (let at = 0; isMatch && at < keyLength; at++)
        isMatch = bytes[reader.position + at] === key.charCodeAt(at)
      reader.position += keyLength
      const valueLength = reader.readVarint()
      if (isMatch) text = decodeUtf8(bytes, reader.position, valueLength)
      if (valueLength > 0) reader.position += valueLength
    }
    return text
  }
}

/** `new Uint8Array` costs half of what `subarray` does. */
function sliceBytes({ memory, byteOffset }: BatchContext, start: number, length: number): Uint8Array | null {
  return length < 0 ? null : new Uint8Array(memory, byteOffset + start, length)
}

/** Node's internal buffer class. Its constructor skips the argument checks of `Buffer.from`. */
const BufferView = Reflect.get(Buffer, Symbol.species) as new (
  memory: ArrayBufferLike,
  byteOffset: number,
  length: number,
) => Buffer

function sliceBuffer({ memory, byteOffset }: BatchContext, start: number, length: number): Buffer | null {
  return length < 0 ? null : new BufferView(memory, byteOffset + start, length)
}

function decodeUtf8(bytes: Buffer, start: number, length: number): string | null {
  return length < 0 ? null : bytes.toString('utf8', start, start + length)
}
