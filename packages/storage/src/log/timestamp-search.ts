/**
 * Finds offsets by timestamp for ListOffsets: the first record at or after a time, and the record with the greatest
 * timestamp.
 *
 * Must not know: isolation levels. Only one batch is decoded: the one that has the result according to the headers.
 */
import { BufferPool, NO_TIMESTAMP, timestampMs } from '@millrace/base'
import type { Disk, LeaderEpoch, Offset, TimestampMs } from '@millrace/base'
import {
  findByTimestamp as findRecordByTimestamp,
  findMaxTimestamp as findLatestRecord,
  isBatchError,
  RecordBatchView,
} from '@millrace/record'
import type { LogIntegrity } from '../integrity/log-integrity.ts'
import { scanBatches } from '../segment/batch-scan.ts'
import type { Segment } from '../segment/segment.ts'
import type { TimestampOffset } from '../segment/time-index.ts'
import { readFully } from '../files/transfer.ts'

export interface OffsetAndTimestamp {
  readonly offset: Offset
  readonly timestamp: TimestampMs
  readonly leaderEpoch: LeaderEpoch
}

export interface TimestampSearchRange {
  readonly logStartOffset: Offset
  readonly endOffset: Offset
}

/** A batch that decompresses to more than this is not searched. */
const DECOMPRESSED_BYTES_MAX = 256 * 2 ** 20
const POOLED_BYTES_MAX = 2 * 2 ** 20

const WRONG_INDEX = Symbol('wrong index')

const pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })

interface BatchLocation {
  readonly position: number
  readonly sizeInBytes: number
}

/** @returns the first record with a timestamp at or after `timestamp`, or null. @throws DiskError */
export function findByTimestamp(
  integrity: LogIntegrity,
  timestamp: TimestampMs,
  range: TimestampSearchRange,
): OffsetAndTimestamp | null {
  const { options, segments } = integrity.parts
  for (const segment of segments.all) {
    if (segment.maxTimestamp < timestamp || segment.endOffset <= range.logStartOffset) continue
    if (segment.baseOffset >= range.endOffset) break
    const entry = segment.timeIndex.lastEntryBefore(timestamp)
    const from = Math.max(entry?.offset ?? 0, range.logStartOffset, segment.baseOffset) as Offset
    const before = entry?.offset === from ? entry : null
    const found = findInSegment(options.disk, segment, { from, before }, timestamp, range)
    const searchedEnd = Math.min((found?.offset ?? Infinity) + 1, range.endOffset, segment.writtenEndOffset)
    integrity.requireIntact(
      segment,
      from,
      Math.max(Math.min(from + 1, segment.writtenEndOffset), searchedEnd) as Offset,
    )
    if (found !== null) return found
  }
  return null
}

/** @returns the first record with the greatest timestamp; null in a log without timestamps. @throws DiskError */
export function findMaxTimestamp(
  integrity: LogIntegrity,
  range: TimestampSearchRange,
): OffsetAndTimestamp | null {
  const { disk } = integrity.parts.options
  const segments = integrity.parts.segments.all
  const find = (timestampOf: (segment: Segment) => TimestampMs): OffsetAndTimestamp | null => {
    const latest = timestampMs(Math.max(NO_TIMESTAMP, ...segments.map(timestampOf)))
    return latest === NO_TIMESTAMP ? null : findByTimestamp(integrity, latest, range)
  }
  const { logStartOffset } = range
  return (
    find(({ maxTimestamp }) => maxTimestamp) ??
    // The first search finds nothing if the greatest timestamp belongs to a record below the log start. Search again
    // with only the remaining records of the segment that holds the start.
    find((segment) =>
      segment.baseOffset < logStartOffset
        ? maxTimestampFrom(disk, segment, logStartOffset)
        : segment.maxTimestamp,
    )
  )
}

/** @param start position of a batch at or before the one with `offset`; it comes from the index and may be wrong */
function maxTimestampFrom(
  disk: Disk,
  segment: Segment,
  offset: Offset,
  start = segment.indexedPosition(offset),
): TimestampMs {
  if (segment.endOffset <= offset) return NO_TIMESTAMP
  let latest = NO_TIMESTAMP
  const { file, writtenBytes } = segment
  const scan = { disk, file, pool, from: start, to: writtenBytes, verifyFrom: Infinity }
  const { problem, stop } = scanBatches(scan, (batch, position) => {
    const { baseOffset, lastOffset, maxTimestamp } = batch
    if (start > 0 && position === start && baseOffset > offset) return 'passed-over'
    if (lastOffset < offset || maxTimestamp <= latest) return null
    const { sizeInBytes } = batch
    const timestamp =
      baseOffset < offset
        ? latestTimestampInBatch(readBatch(disk, segment, { position, sizeInBytes }), offset)
        : maxTimestamp
    if (timestamp > latest) latest = timestamp
    return null
  })
  return (problem !== null || stop !== null) && start > 0
    ? maxTimestampFrom(disk, segment, offset, 0)
    : latest
}

/**
 * The greatest timestamp from `startOffset` on. If the records can't be read, returns the batch's own maximum. A search
 * for that timestamp then returns the batch's first offset.
 */
export function latestTimestampInBatch(bytes: Buffer, startOffset: Offset): TimestampMs {
  const found = findLatestRecord(bytes, { maxDecompressedBytes: DECOMPRESSED_BYTES_MAX, startOffset })
  if (found === null) return NO_TIMESTAMP
  return isBatchError(found) ? new RecordBatchView(bytes).maxTimestamp : found.timestamp
}

function readBatch(disk: Disk, segment: Segment, { position, sizeInBytes }: BatchLocation): Buffer {
  const bytes = Buffer.allocUnsafe(sizeInBytes)
  readFully(disk, segment.file, bytes, position)
  return bytes
}

/** The indexes only suggest where to start. If the batches there contradict them, the whole segment is scanned. */
function findInSegment(
  disk: Disk,
  segment: Segment,
  { from, before }: Omit<SearchStart, 'position'>,
  timestamp: TimestampMs,
  range: TimestampSearchRange,
): OffsetAndTimestamp | null {
  const position = segment.indexedPosition(from)
  const hinted =
    position > 0 ? scanForTimestamp(disk, segment, { position, from, before }, timestamp, range) : WRONG_INDEX
  if (hinted !== WRONG_INDEX) return hinted
  const found = scanForTimestamp(disk, segment, { position: 0, from, before: null }, timestamp, range)
  return found === WRONG_INDEX ? null : found
}

interface SearchStart {
  /** Position of a batch that starts at or before `from`. */
  readonly position: number
  readonly from: Offset
  /** The time index entry that led to this start position. The scan checks it against the batch that it points to. */
  readonly before: TimestampOffset | null
}

function scanForTimestamp(
  disk: Disk,
  segment: Segment,
  { position: start, from, before }: SearchStart,
  timestamp: TimestampMs,
  range: TimestampSearchRange,
): OffsetAndTimestamp | null | typeof WRONG_INDEX {
  let found: OffsetAndTimestamp | null = null
  let beforeIsConfirmed = before === null
  const scan = { disk, file: segment.file, pool, from: start, to: segment.writtenBytes, verifyFrom: Infinity }
  const { problem, stop } = scanBatches(scan, (batch, position) => {
    const { baseOffset, lastOffset, maxTimestamp } = batch
    if (start > 0 && position === start && baseOffset > from) return 'passed-over'
    if (lastOffset === before?.offset) beforeIsConfirmed = maxTimestamp === before.timestamp
    if (baseOffset >= range.endOffset) return 'past-end'
    if (maxTimestamp < timestamp || lastOffset < range.logStartOffset) return null
    found = findTimestampInBatch(
      readBatch(disk, segment, { position, sizeInBytes: batch.sizeInBytes }),
      timestamp,
      range,
    )
    return found === null ? null : 'found'
  })
  const isHealthy = problem === null && stop !== 'passed-over'
  return start > 0 && !(isHealthy && beforeIsConfirmed) ? WRONG_INDEX : found
}

/** If the records can't be read, returns the batch's first offset. It may be too early, but then no record is missed. */
export function findTimestampInBatch(
  bytes: Buffer,
  timestamp: TimestampMs,
  { logStartOffset, endOffset }: TimestampSearchRange,
): OffsetAndTimestamp | null {
  const { baseOffset, maxTimestamp, partitionLeaderEpoch: leaderEpoch } = new RecordBatchView(bytes)
  const options = { maxDecompressedBytes: DECOMPRESSED_BYTES_MAX, startOffset: logStartOffset }
  const found = findRecordByTimestamp(bytes, timestamp, options)
  if (found === null) return null
  if (isBatchError(found)) {
    return { offset: Math.max(baseOffset, logStartOffset) as Offset, timestamp: maxTimestamp, leaderEpoch }
  }
  return found.offset < endOffset ? { ...found, leaderEpoch } : null
}
