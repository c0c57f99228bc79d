/**
 * Verifies the batches of one segment file, and finds where intact batches resume after corrupt bytes.
 *
 * A batch's CRC leaves out its base offset, length, leader epoch and magic byte. So a batch is intact only if it also
 * continues the previous batch's offsets, and has the epoch that the leader epoch cache gives for its offset.
 *
 * Must not know: open logs, other replicas. It only reads.
 */
import { BufferPool } from '@millrace/base'
import type { BatchBoundary, Disk, FileId, Offset } from '@millrace/base'
import { RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { catchDiskError } from '../files/disk-step.ts'
import type { LeaderEpochCache } from '../files/leader-epoch-cache.ts'
import { readFully } from '../files/transfer.ts'
import { type BatchProblem, checkBatchHeader, scanBatches } from '../segment/batch-scan.ts'
import type { OffsetIndex } from '../segment/offset-index.ts'

export interface FileToVerify {
  readonly disk: Pick<Disk, 'pread'>
  readonly file: FileId
  readonly epochs: Pick<LeaderEpochCache, 'epochAt'>
  readonly baseOffset: Offset
  /** The position and offset at which the segment should end. The offset is Infinity if unknown. */
  readonly end: BatchBoundary
  /** Whether offsets may be missing, as in a log that Kafka has compacted. Default false. */
  readonly gapsAllowed?: boolean
}

export interface VerifyLimits {
  /** Batches that end below this offset have only their headers verified. Default 0. */
  readonly offset?: number
  readonly endOffset?: number
  /** The most bytes to verify, starting with the batch at `offset`. That first batch is verified even if it is larger. */
  readonly maxBytes: number
  /** Gets each intact batch from `offset` on. The view is valid only during the call. */
  readonly visit?: ((batch: RecordBatchView, position: number) => void) | undefined
}

export interface VerificationResult {
  /** Position of the batch that holds the wanted offset. */
  readonly position: number
  /** The batches before this boundary are intact. */
  readonly end: BatchBoundary
  /** What is wrong at `end`; null if a limit or the segment's end was reached. */
  readonly problem: string | null
}

/** A read of this size stays in the processor's cache until its checksums are computed. */
const WINDOW_BYTES = 256 * 1024
const BLOCK_BYTES = 4096
const MAGIC_POSITION = 16
const HEADERS_TO_COMPARE = 3
/** Unreadable blocks are filled with this byte. Zero could match their real content, and so hide the read error. */
const BAD_BLOCK_FILL_BYTE = 0xa5

const pool = new BufferPool({ maxPooledBytes: 4 * 2 ** 20 })
const header = new RecordBatchView(Buffer.alloc(RECORD_BATCH_HEADER_BYTES))

/** Turns the blocks that fail with EIO into corrupt bytes, so that the blocks around them can still be read. */
export function tolerateBadBlocks(disk: Disk): Pick<Disk, 'pread'> {
  const pread = (file: FileId, into: Uint8Array, position: number): number => {
    let bytes = 0
    const error = catchDiskError(() => (bytes = disk.pread(file, into, position)))
    if (error === null) return bytes
    if (error.code !== 'EIO') throw error
    const restOfBlock = BLOCK_BYTES - (position % BLOCK_BYTES)
    if (into.length <= restOfBlock) return into.fill(BAD_BLOCK_FILL_BYTE).length
    return pread(file, into.subarray(0, restOfBlock), position)
  }
  return { pread }
}

/** @throws DiskError */
export function verifyBatches(
  source: FileToVerify,
  from: BatchBoundary,
  limits: VerifyLimits,
): VerificationResult {
  const { disk, file, end, gapsAllowed = false } = source
  const { offset = 0, endOffset = Infinity, maxBytes, visit } = limits
  let first = from.position
  let next = from.offset
  const stopsBefore = ({ sizeInBytes }: RecordBatchView, position: number): boolean =>
    next >= endOffset || (position > first && position + sizeInBytes - first > maxBytes)
  const expectedEnd = from.position + maxBytes + 2 * BLOCK_BYTES
  const windowBytes = Math.min(WINDOW_BYTES, expectedEnd - from.position)
  const options = { disk, file, pool, from: from.position, to: end.position, verifyFrom: offset }
  const scan = scanBatches({ ...options, windowBytes, expectedEnd, stopsBefore }, (batch, position) => {
    const skipsOffsets = gapsAllowed && batch.baseOffset > next
    const problem = checkOffsetsAndEpoch(source, batch, skipsOffsets ? batch.baseOffset : next)
    if (problem !== null) return problem
    next = (batch.lastOffset + 1) as Offset
    if (next <= offset) first = position + batch.sizeInBytes
    else visit?.(batch, position)
    return null
  })
  const isShort = !gapsAllowed && scan.end >= end.position && next < end.offset && end.offset < Infinity
  const problem =
    scan.problem?.reason ?? (isShort ? `offsets ${next} to ${end.offset - 1} are missing` : null)
  return { position: first, end: { position: scan.end, offset: next }, problem }
}

/** Checks the header fields that the CRC leaves out. @returns the problem, or null */
export function checkOffsetsAndEpoch(
  { epochs, end }: Pick<FileToVerify, 'epochs' | 'end'>,
  { baseOffset, lastOffset, partitionLeaderEpoch }: RecordBatchView,
  expected: Offset,
): BatchProblem | null {
  if (baseOffset !== expected)
    return { kind: 'wrong-offset', reason: `offset ${baseOffset} instead of ${expected}` }
  if (lastOffset >= end.offset)
    return { kind: 'wrong-offset', reason: `offset ${lastOffset} in a segment that ends at ${end.offset}` }
  const epoch = epochs.epochAt(lastOffset)
  if (epoch < 0 || epoch === partitionLeaderEpoch) return null
  const reason = `leader epoch ${partitionLeaderEpoch} instead of ${epoch} at offset ${baseOffset}`
  return { kind: 'wrong-epoch', reason }
}

/**
 * Uses the offset index to find the start of a batch at or before `offset`. An index entry is trusted only if the batch header in
 * the file matches it. Returns the segment's start if no such entry is found.
 */
export function findIndexedBoundary(source: FileToVerify, index: OffsetIndex, offset: Offset): BatchBoundary {
  let found: BatchBoundary = { position: 0, offset: source.baseOffset }
  // Ignore disk errors, because the index is only a hint. The scrubber gets an unreadable index rebuilt.
  catchDiskError(() => {
    for (let wanted: number = offset, step = 1; wanted >= source.baseOffset; step *= 2) {
      const entry = index.floor(wanted as Offset)
      if (entry === null) return
      if (readHeader(source, entry.position)?.lastOffset === entry.offset) {
        found = { position: entry.position, offset: header.baseOffset }
        return
      }
      wanted = Math.min(wanted, entry.offset) - step
    }
  })
  return found
}

/**
 * Uses the corrupt batch's length field to find the next intact batch; null if that fails. Try this before a byte-wise search,
 * which could mistake a batch embedded in a record value for a real one. @throws DiskError
 */
export function skipCorruptBatch(source: FileToVerify, corrupt: BatchBoundary): BatchBoundary | null {
  const size = readHeader(source, corrupt.position, false)?.sizeInBytes ?? 0
  if (size < RECORD_BATCH_HEADER_BYTES) return null
  const position = corrupt.position + size
  if (position === source.end.position) return source.end
  return verifyBatchAt(source, position, corrupt, corrupt.offset + header.lastOffsetDelta + 1)
}

/** Searches `length` bytes from `position` for an intact batch that follows the corruption. @throws DiskError */
export function findNextIntactBatch(
  source: FileToVerify,
  position: number,
  length: number,
  corrupt: BatchBoundary,
): BatchBoundary | null {
  const buffer = Buffer.allocUnsafe(length + RECORD_BATCH_HEADER_BYTES)
  const bytes = buffer.subarray(0, readFully(source.disk, source.file, buffer, position))
  const view = new RecordBatchView(bytes)
  for (let at = 0; at < length && at + RECORD_BATCH_HEADER_BYTES <= bytes.length; at++) {
    if (bytes[at + MAGIC_POSITION] !== 2 || !isPlausibleNextBatch(source, view.at(bytes, at), corrupt.offset))
      continue
    const boundary = verifyBatchAt(source, position + at, corrupt)
    if (boundary !== null) return boundary
  }
  return null
}

function isPlausibleNextBatch(source: FileToVerify, batch: RecordBatchView, after: Offset): boolean {
  const { baseOffset } = batch
  const isInSegment = baseOffset > after && baseOffset - source.baseOffset < 2 ** 31
  return (
    isInSegment &&
    checkBatchHeader(batch) === null &&
    checkOffsetsAndEpoch(source, batch, baseOffset) === null
  )
}

/** @param expected the offset at which the previous, corrupt batch claims to end */
function verifyBatchAt(
  source: FileToVerify,
  position: number,
  corrupt: BatchBoundary,
  expected?: number,
): BatchBoundary | null {
  if (readHeader(source, position) === null || !isPlausibleNextBatch(source, header, corrupt.offset))
    return null
  const boundary = { position, offset: header.baseOffset }
  const { end } = verifyBatches(source, boundary, { maxBytes: 0 })
  if (end.position === position) return null
  // The CRC does not cover the base offset. So if the base offset is not the expected one, check that the following batches
  // continue from it. If no batch header follows, accept this batch unless it is the very batch that was found to be corrupt.
  const isOffsetConfirmed =
    boundary.offset === expected || (areOffsetsContiguous(source, end) ?? position > corrupt.position)
  return isOffsetConfirmed ? boundary : null
}

/**
 * Whether the base offsets of the next few batches continue from `end.offset`. It is enough that one of them does, because the
 * first of those batches may itself have a corrupt base offset.
 * @returns null if there is no header to compare
 */
function areOffsetsContiguous(source: FileToVerify, end: BatchBoundary): boolean | null {
  let { position, offset }: { position: number; offset: number } = end
  for (let count = 0; count < HEADERS_TO_COMPARE; count++) {
    if (position === source.end.position && source.end.offset < Infinity) return offset === source.end.offset
    if (readHeader(source, position) === null) return count === 0 ? null : false
    if (header.baseOffset === offset) return true
    position += header.sizeInBytes
    offset += header.lastOffsetDelta + 1
  }
  return false
}

/** @returns a view that is valid until the next call; null if there is no header */
function readHeader(source: FileToVerify, position: number, mustBeValid = true): RecordBatchView | null {
  const { bytes } = header
  if (position < 0 || position + bytes.length > source.end.position) return null
  if (readFully(source.disk, source.file, bytes, position) < bytes.length) return null
  return mustBeValid && checkBatchHeader(header) !== null ? null : header
}
