/**
 * Reads whole batches from any offset of a log, usually with one disk read.
 *
 * Owns: the file positions at which recent reads ended (hints), and the positions of the active segment's latest batches. Must
 * not know: high watermarks, fetch sessions, records.
 * Invariant: it never returns batches that are still unwritten (staged), that lie at or above `endOffset`, or that follow
 * corruption.
 *
 * The start position comes from one of those cached positions, or from the offset index. The reader reads `maxBytes` from there,
 * then walks the batch headers to trim unwanted bytes from both ends.
 */
import { assert, BufferPool, NO_OFFSET, readInt64 } from '@millrace/base'
import type { Offset } from '@millrace/base'
import { trimEmptyBatchStart, RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { type BatchExtent, findBatchExtent } from './batch-extent.ts'
import type { Corruption } from '../files/corruption.ts'
import { ReadHints } from './read-hints.ts'
import { RecentBatches } from './recent-batches.ts'
import type { SegmentList } from './segment-list.ts'
import type { Segment } from '../segment/segment.ts'

export interface ReadOptions {
  /** May lie inside a batch: the whole batch is returned. */
  readonly offset: Offset
  readonly maxBytes: number
  /** Only batches that end below this offset are read: the high watermark, last stable offset or log end offset. */
  readonly endOffset: Offset
  /** The first batch is returned even when it is larger than `maxBytes`. */
  readonly atLeastOneBatch: boolean
  readonly pool: BufferPool
  /** Whether to verify the checksum of every batch, as follower fetches do. Default false. */
  readonly verifyChecksums?: boolean
  /**
   * Omits the empty batches that compaction leaves, so that the result has gaps as in Kafka. If no record follows below
   * `endOffset`, the result is one empty batch. Default false, which is what replicas need.
   */
  readonly skipsEmpty?: boolean
}

/**
 * `records` is empty if nothing can be read yet. It is pooled memory: call `release` once when done with it.
 * `nextOffset` is the offset for the next read; −1 without records.
 */
export type LogRead =
  | { readonly kind: 'ok'; readonly records: Buffer; readonly nextOffset: Offset; release(): void }
  | { readonly kind: 'out-of-range' }
  | { readonly kind: 'corrupt'; readonly corruption: Corruption }

export type ReadLimits = Pick<ReadOptions, 'offset' | 'endOffset' | 'maxBytes'>

/** The part of a segment that was verified for a read: its start position and its exclusive end offset. */
export interface VerifiedRange {
  /** Null if the reader has to find the batch that holds its offset. */
  readonly position: number | null
  readonly endOffset: Offset
  /** The file position after the verified batches; null if one of them may be empty or exceed the read's limits. */
  readonly endPosition: number | null
}

/** Verifies the batches that a read would return. Returns null if they need no verification. */
type ReadVerifier = (segment: Segment, limits: ReadLimits) => VerifiedRange | Corruption | null

/** Small requests read at least this much, which covers the span between two index entries plus a header. */
const READ_BYTES_MIN = 16 * 1024

const OUT_OF_RANGE: LogRead = { kind: 'out-of-range' }
const NOTHING_READ: LogRead = {
  kind: 'ok',
  records: Buffer.alloc(0),
  nextOffset: NO_OFFSET,
  release: () => undefined,
}

class PooledRead {
  readonly kind = 'ok'
  readonly records: Buffer
  readonly nextOffset: Offset
  readonly #pool: BufferPool
  #buffer: Buffer | null

  constructor(pool: BufferPool, buffer: Buffer, { start, end, nextOffset }: BatchExtent) {
    this.records = buffer.subarray(start, end)
    this.nextOffset = nextOffset
    this.#pool = pool
    this.#buffer = buffer
  }

  release(): void {
    assert(this.#buffer !== null, 'a read is released once')
    this.#pool.give(this.#buffer)
    this.#buffer = null
  }
}

/** An invalid batch, caused by corruption or by an index entry that points into the middle of a batch. */
interface BadBatch {
  readonly kind: 'bad'
  readonly position: number
  readonly offset: Offset
  readonly reason: string
}

interface ReadStart {
  /** The file position to read from. It should be a batch boundary, but may come from a corrupt index. */
  readonly position: number
  /** The highest valid base offset for the batch at `position`. A higher one means that batches would be skipped. */
  readonly baseOffsetMax: number
  readonly gapsAllowed: boolean
}

export interface ReadRange {
  readonly logStartOffset: Offset
  readonly logEndOffset: Offset
  /** Whether offsets may be missing between batches, as after compaction. Otherwise a gap is corruption. */
  readonly gapsAllowed: boolean
}

export class LogReader {
  readonly recentBatches = new RecentBatches()
  readonly check: ReadVerifier
  readonly #segments: SegmentList
  readonly #hints = new ReadHints()

  constructor(segments: SegmentList, check: ReadVerifier) {
    this.check = check
    this.#segments = segments
  }

  /** Call this after bytes were removed from the log, which invalidates all cached positions. */
  clearPositionCache(): void {
    this.#hints.clear()
    this.recentBatches.clear()
  }

  /** @throws DiskError naming the file */
  read(options: ReadOptions, range: ReadRange): LogRead {
    let read = this.#readBatches(options, range)
    if (options.skipsEmpty !== true) return read
    while (read.kind === 'ok' && startsWithEmptyBatch(read.records) && read.nextOffset < options.endOffset) {
      const { nextOffset } = read
      read.release()
      read = this.#readBatches({ ...options, offset: nextOffset }, range)
    }
    return read
  }

  #readBatches(options: ReadOptions, range: ReadRange): LogRead {
    const { offset, endOffset } = options
    if (offset < range.logStartOffset || offset > range.logEndOffset) return OUT_OF_RANGE
    const { all } = this.#segments
    for (let index = this.#segments.floorIndex(offset); index < all.length; index++) {
      const segment = all[index]!
      if (offset >= endOffset || segment.baseOffset >= endOffset) break
      const read = this.#readSegment(segment, options, range.gapsAllowed)
      // If the segment had nothing to read, try the next segment. Compaction may have removed the batches from the
      // offset on.
      if (read !== null) return read
    }
    return NOTHING_READ
  }

  /** The batch that holds `offset`; null when it can't be read. @throws DiskError */
  batchAt(
    offset: Offset,
    endOffset: Offset,
    range: ReadRange,
  ): Pick<RecordBatchView, 'baseOffset' | 'lastOffset'> | null {
    const pool = new BufferPool({ maxPooledBytes: 0 })
    const read = this.read({ offset, endOffset, maxBytes: 1, atLeastOneBatch: true, pool }, range)
    if (read.kind !== 'ok' || read.records.length === 0) return null
    const { baseOffset, lastOffset } = new RecordBatchView(read.records)
    read.release()
    return { baseOffset, lastOffset }
  }

  /** @returns null when all batches of the segment end before the offset */
  #readSegment(segment: Segment, wanted: ReadOptions, gapsAllowed: boolean): LogRead | null {
    if (wanted.offset >= segment.writtenEndOffset) return null
    const intact = this.check(segment, wanted)
    if (intact !== null && 'reason' in intact) return { kind: 'corrupt', corruption: intact }
    const options = intact === null ? wanted : { ...wanted, endOffset: intact.endOffset }
    const known = intact?.position ?? this.cachedPosition(segment, options.offset)
    const position = known >= 0 ? known : segment.indexedPosition(options.offset)
    const baseOffsetMax = known >= 0 && gapsAllowed ? Infinity : options.offset
    let read = this.#readFrom(segment, { position, baseOffsetMax, gapsAllowed }, options)
    // A wrong index entry can look like corruption, so confirm by reading the segment from its start.
    if (read?.kind === 'bad' && position > 0) {
      read = this.#readFrom(segment, { position: 0, baseOffsetMax: Infinity, gapsAllowed }, options)
    }
    if (read?.kind !== 'bad') return read
    const { offset, reason } = read
    return { kind: 'corrupt', corruption: { path: segment.logPath, position: read.position, offset, reason } }
  }

  /** @returns a batch boundary at or before the batch that holds `offset`, or −1 if none is cached */
  cachedPosition(segment: Segment, offset: Offset): number {
    if (segment === this.#segments.active) {
      const recent = this.recentBatches.find(offset)
      if (recent >= 0) return recent
    }
    return this.#hints.find(offset, segment)
  }

  /** Returns the file position of the batch at `endOffset`; Infinity if unknown, or if the log ends there. */
  endPosition(segment: Segment, endOffset: Offset): number {
    if (segment !== this.#segments.active || endOffset >= segment.writtenEndOffset) return Infinity
    const position = this.recentBatches.find(endOffset)
    return position < 0 ? Infinity : position
  }

  /** Remembers where a read ended, because the reader's next one starts there. */
  cacheReadEnd(nextOffset: Offset, segment: Segment, position: number): void {
    this.#hints.add(nextOffset, segment, position)
  }

  #readFrom(segment: Segment, start: ReadStart, options: ReadOptions): LogRead | BadBatch | null {
    const { pool, maxBytes } = options
    const { gapsAllowed } = start
    let { position } = start
    const usefulBytes = Math.min(maxBytes, this.endPosition(segment, options.endOffset) - position)
    let windowBytes = Math.max(usefulBytes, READ_BYTES_MIN)
    let expected = position === 0 ? segment.baseOffset : NO_OFFSET
    for (;;) {
      const available = segment.writtenBytes - position
      if (available <= 0) return null
      const wanted = Math.min(windowBytes, available)
      const buffer = pool.take(wanted)
      const length = this.#readIntoBuffer(buffer, wanted, segment, position, pool)
      if (position === start.position && startsAfterOffset(buffer, length, start.baseOffsetMax)) {
        pool.give(buffer)
        return createBadBatch(position, options.offset, 'its first batch starts after the offset')
      }
      const span = { startOffset: expected, endOffset: segment.writtenEndOffset, gapsAllowed }
      const extent = findBatchExtent(buffer, length, span, options)
      const { start: first, end, nextOffset } = extent
      if (end > first) {
        trimEmptyBatchStart(new RecordBatchView(buffer, first), options.offset)
        this.cacheReadEnd(nextOffset, segment, position + end)
        const dropsEmpty = extent.hasEmpty && options.skipsEmpty === true
        return new PooledRead(pool, buffer, dropsEmpty ? removeEmptyBatches(buffer, extent) : extent)
      }
      pool.give(buffer)
      const offset = nextOffset > 0 ? nextOffset : options.offset
      if (extent.problem !== null) return createBadBatch(position + end, offset, extent.problem)
      if (extent.isComplete) return NOTHING_READ
      position += first
      // The next batch did not fit into the buffer. If the segment or its file is too short to hold that batch, report it as
      // incomplete. Otherwise read again with a large enough buffer.
      const left = segment.writtenBytes - position
      if (left !== 0 && (left < extent.neededBytes || length < wanted))
        return createBadBatch(position, offset, 'a batch is cut off')
      windowBytes = Math.max(extent.neededBytes, READ_BYTES_MIN)
      expected = nextOffset
    }
  }

  #readIntoBuffer(
    buffer: Buffer,
    wanted: number,
    segment: Segment,
    position: number,
    pool: BufferPool,
  ): number {
    try {
      return segment.read(buffer.subarray(0, wanted), position)
    } catch (error) {
      pool.give(buffer)
      throw error
    }
  }
}

function startsWithEmptyBatch(records: Buffer): boolean {
  return records.length > 0 && new RecordBatchView(records).recordCount === 0
}

/** Removes empty batches in place. If all batches are empty, the last one is kept. */
function removeEmptyBatches(bytes: Buffer, extent: BatchExtent): BatchExtent {
  const view = new RecordBatchView(bytes)
  let end = extent.start
  for (let position = extent.start; position < extent.end;) {
    const { recordCount, end: next } = view.at(bytes, position)
    if (recordCount > 0) end += bytes.copy(bytes, end, position, next)
    position = next
  }
  return end > extent.start ? { ...extent, end } : { ...extent, start: view.position }
}

function startsAfterOffset(bytes: Buffer, length: number, baseOffsetMax: number): boolean {
  return length >= RECORD_BATCH_HEADER_BYTES && readInt64(bytes, 0) > baseOffsetMax
}

function createBadBatch(position: number, offset: Offset, reason: string): BadBatch {
  return { kind: 'bad', position, offset, reason }
}
