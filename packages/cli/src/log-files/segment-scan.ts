/**
 * Reads a file of batches for `log dump`, holding one in memory at a time. It shows what is there, even a batch with a wrong
 * checksum, and notes only the damage that it passes. Whether a log is intact is for `log verify` to say.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { basename } from 'node:path'
import { LOG_OVERHEAD, RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'

export interface ScannedBatch {
  /** Byte position in the file. */
  readonly position: number
  /** Valid only until the scan advances, because the buffer is reused. */
  readonly batch: RecordBatchView
  readonly crcValid: boolean
}

interface SegmentCorruption {
  readonly position: number
  /** A lowercase description, such as "the batch claims 400 bytes, the file has 12 left". */
  readonly reason: string
}

export type ScanStep =
  | ({ readonly kind: 'batch' } & ScannedBatch)
  | ({ readonly kind: 'damage' } & SegmentCorruption)

const MAGIC_V2 = 2

/** Yields the file's batches in order. Stops if corruption makes the start of the next batch unknown. */
export function* scanSegment(path: string): Generator<ScanStep, void> {
  const file = openSync(path, 'r')
  try {
    yield* scanBatches(file, fstatSync(file).size, baseOffsetOf(path))
  } finally {
    closeSync(file)
  }
}

function* scanBatches(file: number, fileBytes: number, firstOffset: number): Generator<ScanStep, void> {
  let buffer: Buffer = Buffer.allocUnsafe(1 << 20)
  let nextOffset = firstOffset
  let position = 0
  while (position < fileBytes) {
    const bytesLeft = fileBytes - position
    if (bytesLeft < RECORD_BATCH_HEADER_BYTES) {
      return yield {
        kind: 'damage',
        position,
        reason: `${bytesLeft} bytes at the end are too few for a batch`,
      }
    }
    readFully(file, buffer, RECORD_BATCH_HEADER_BYTES, position)
    const batch = new RecordBatchView(buffer)
    const size = batch.sizeInBytes
    const headerProblem = validateBatchHeader(batch, bytesLeft)
    if (headerProblem !== null) return yield { kind: 'damage', position, reason: headerProblem }

    if (size > buffer.length) buffer = Buffer.allocUnsafe(size)
    readFully(file, buffer, size, position)
    batch.at(buffer, 0)
    if (batch.baseOffset < nextOffset) {
      const reason = `the batch starts at offset ${batch.baseOffset}, the one before ended at ${nextOffset - 1}`
      yield { kind: 'damage', position, reason }
    }
    nextOffset = batch.lastOffset + 1
    yield { kind: 'batch', position, batch, crcValid: batch.computeCrc() === batch.crc }
    position += size
  }
}

function validateBatchHeader(batch: RecordBatchView, bytesLeft: number): string | null {
  const size = batch.sizeInBytes
  if (size < RECORD_BATCH_HEADER_BYTES)
    return `the batch claims ${size - LOG_OVERHEAD} bytes, too few for a batch`
  if (size > bytesLeft) return `the batch claims ${size} bytes, the file has ${bytesLeft} left`
  if (batch.magic !== MAGIC_V2) return `magic is ${batch.magic}, not ${MAGIC_V2}: no record batch starts here`
  return null
}

/** Parses the base offset from a segment's file name. Returns 0 for other names, so that any first offset is accepted. */
function baseOffsetOf(path: string): number {
  const name = /^(\d{20})\.log/.exec(basename(path))?.[1]
  return name === undefined ? 0 : Number(name)
}

function readFully(file: number, into: Buffer, bytes: number, position: number): void {
  let done = 0
  while (done < bytes) {
    const read = readSync(file, into, done, bytes - done, position + done)
    // The file shrank while it was read. Fill the rest with zeros, so that the checksum fails.
    if (read === 0) return void into.fill(0, done, bytes)
    done += read
  }
}
