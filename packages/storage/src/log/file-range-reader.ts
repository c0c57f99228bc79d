/**
 * Serves a read as a range of a segment's file, for `sendfile`, instead of copying the bytes.
 *
 * Must not know: connections, why a reader stops at `endOffset`.
 * Invariant: a range holds only whole, non-empty batches. They are verified as in any other read. Every unusual
 * case is left to `LogReader`: corruption, disk errors, offset gaps, empty batches, and the boundaries of the log.
 */
import { DiskError } from '@millrace/base'
import type { FileId, FileRange, Offset, PageCache } from '@millrace/base'
import { RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { readFully } from '../files/transfer.ts'
import { checkBatchHeader } from '../segment/batch-scan.ts'
import type { Segment } from '../segment/segment.ts'
import { skipValidBatches } from './batch-extent.ts'
import type { LogComponents } from './log-components.ts'
import type { ReadOptions } from './log-reader.ts'
import type { LogStart } from './log-start.ts'

export interface RangeReadOptions extends Pick<ReadOptions, 'offset' | 'maxBytes' | 'endOffset'> {
  /** Smaller reads are not worth a `sendfile`. */
  readonly minBytes: number
}

/** A read result that refers to a file range instead of copying it. Call `release` exactly once after sending it. */
export interface RangeRead {
  readonly kind: 'ok'
  readonly records: FileRange
  readonly nextOffset: Offset
  release(): void
}

interface FileRegion {
  readonly file: FileId
  readonly position: number
  readonly length: number
}

/** Below this size, copying whole batches is cheaper than a system call for each header. */
const SMALL_BATCH_BYTES = 12 * 1024
/** After this many consecutive small batches, the scan reads whole chunks. A single one may be just a transaction marker. */
const CONSECUTIVE_SMALL_BATCHES_MIN = 3
/** A large batch has an index entry, or follows the batch that has one. */
const HEADERS_MAX = 2
/** Small batches are read in pieces that stay in the processor's cache. */
const CHUNK_BYTES = 256 * 1024

/** All scans share these buffers, because a scan is synchronous. */
const header = Buffer.alloc(RECORD_BATCH_HEADER_BYTES)
const batch = new RecordBatchView(header)
let chunk: Buffer | null = null

export class FileRangeReader {
  readonly #components: LogComponents
  readonly #start: LogStart
  readonly #readableEnd: () => Offset

  /** @param readableEnd returns the offset at which the written batches end, or known corruption begins */
  constructor(parts: LogComponents, start: LogStart, readableEnd: () => Offset) {
    this.#components = parts
    this.#start = start
    this.#readableEnd = readableEnd
  }

  /** Returns null if the caller must use `Log.read`. Always verifies checksums while the log has known corruption. */
  read(options: RangeReadOptions, atLeastOneBatch: boolean, verifiesChecksums = true): RangeRead | null {
    return this.#withSegment(options, (segment, pages) => {
      const window = this.#regionToRead(segment, options)
      if (window === null || !pages.canSend(window.file)) return null
      const { reader, log } = this.#components
      const intact =
        verifiesChecksums || log.integrity.ranges.length > 0 ? reader.check(segment, options) : null
      if (intact === null) return this.#scanBatchHeaders(segment, window.position, options, atLeastOneBatch)
      if ('reason' in intact) return null
      const { endPosition, endOffset } = intact
      const position = intact.position ?? window.position
      if (endPosition !== null && endPosition - position >= options.minBytes)
        return this.#createRangeRead(segment, position, endPosition, endOffset)
      return this.#scanBatchHeaders(segment, position, { ...options, endOffset }, atLeastOneBatch)
    })
  }

  /**
   * Whether the batch that holds the offset is larger than `maxBytes`, so that a read would return nothing. Only headers are read,
   * and they are not verified. False if in doubt.
   */
  isBatchLarger(offset: Offset, maxBytes: number): boolean {
    const isLarger = this.#withSegment({ offset, endOffset: offset, maxBytes, minBytes: 0 }, (segment) => {
      const known = this.#components.reader.cachedPosition(segment, offset)
      let position = known >= 0 ? known : segment.indexedPosition(offset)
      for (let count = 0; count < HEADERS_MAX; count++) {
        const length = readFully(this.#components.options.disk, segment.file, header, position)
        if (length < header.length || checkBatchHeader(batch) !== null) return false
        if (batch.lastOffset >= offset) return batch.sizeInBytes > maxBytes
        position += batch.sizeInBytes
      }
      return false
    })
    return isLarger === true
  }

  /** Whether this is a large read that would wait for the disk. */
  needsPrefetch(options: RangeReadOptions): boolean {
    const isCold = this.#withSegment(options, (segment, pages) => {
      const window =
        this.#uncachedIndexRegion(segment, options, pages) ?? this.#regionToRead(segment, options)
      return window !== null && !pages.has(window.file, window.position, window.length)
    })
    return isCold === true
  }

  /** Brings the bytes of a read into the page cache, on another thread. `done` may run during the call. */
  prefetch(options: RangeReadOptions, done: () => void): void {
    this.#prefetchRegion(
      options,
      (segment, pages) => this.#uncachedIndexRegion(segment, options, pages),
      () => this.#prefetchRegion(options, (segment) => this.#regionToLoad(segment, options), done),
    )
  }

  #prefetchRegion(
    options: RangeReadOptions,
    find: (segment: Segment, pages: PageCache) => FileRegion | null,
    done: () => void,
  ): void {
    const window = this.#withSegment(options, find)
    if (window === null) done()
    else this.#components.options.disk.pages!.load(window.file, window.position, window.length, done)
  }

  /** Calls `use` with the segment that holds the offset. @returns null if the read can't be served as a file range */
  #withSegment<T>(
    options: RangeReadOptions,
    use: (segment: Segment, pages: PageCache) => T | null,
  ): T | null {
    const parts = this.#components
    const { offset, minBytes } = options
    const { pages } = parts.options.disk
    if (pages === undefined || options.maxBytes < minBytes || parts.isClosed()) return null
    if (offset < this.#start.offset || offset >= this.#readableEnd()) return null
    const segment = parts.segments.all[parts.segments.floorIndex(offset)]!
    if (offset >= segment.writtenEndOffset || segment.writtenBytes < minBytes) return null
    try {
      return use(segment, pages)
    } catch (error) {
      // Fall back to the copying read, which reports the disk error if it persists.
      if (error instanceof DiskError) return null
      throw error
    }
  }

  /** Returns the offset index's file region if the read needs the index and it is not in the page cache; otherwise null. */
  #uncachedIndexRegion(segment: Segment, { offset }: RangeReadOptions, pages: PageCache): FileRegion | null {
    const index = segment.offsetIndex.file
    if (
      index.inMemory ||
      index.entryCount === 0 ||
      this.#components.reader.cachedPosition(segment, offset) >= 0
    )
      return null
    const length = index.entryCount * index.entryBytes
    return pages.has(index.fileId, 0, length) ? null : { file: index.fileId, position: 0, length }
  }

  #regionToLoad(segment: Segment, options: RangeReadOptions): FileRegion | null {
    const region = this.#regionToRead(segment, options)
    if (region !== null) this.#components.log.integrity.beforeLoad(segment, region.position)
    return region
  }

  /** @returns null if fewer than `minBytes` can be read */
  #regionToRead(
    segment: Segment,
    { offset, endOffset, maxBytes, minBytes }: RangeReadOptions,
  ): FileRegion | null {
    const { reader } = this.#components
    const known = reader.cachedPosition(segment, offset)
    const position = known >= 0 ? known : segment.indexedPosition(offset)
    const end = Math.min(segment.writtenBytes, reader.endPosition(segment, endOffset))
    const length = Math.min(end - position, maxBytes + RECORD_BATCH_HEADER_BYTES)
    return length < minBytes ? null : { file: segment.file, position, length }
  }

  #scanBatchHeaders(
    segment: Segment,
    from: number,
    options: RangeReadOptions,
    atLeastOneBatch: boolean,
  ): RangeRead | null {
    const { disk } = this.#components.options
    const { offset, maxBytes, minBytes } = options
    const { file, writtenBytes, writtenEndOffset } = segment
    const endOffset = Math.min(options.endOffset, this.#readableEnd())
    let start = from
    let end = from
    let lastHeaderAt = -1
    let nextOffset = from === 0 ? segment.baseOffset : null
    let smallInRow = 0
    while (end < writtenBytes && end - start < maxBytes) {
      if (readFully(disk, file, header, end) < header.length || checkBatchHeader(batch) !== null) return null
      lastHeaderAt = end
      const { baseOffset, lastOffset, sizeInBytes } = batch
      const isInOrder = nextOffset === null ? baseOffset <= offset : baseOffset === nextOffset
      if (!isInOrder || lastOffset >= writtenEndOffset || end + sizeInBytes > writtenBytes) return null
      if (lastOffset < offset) start = end + sizeInBytes
      else if (batch.recordCount === 0) return null
      else if (lastOffset >= endOffset) break
      else if (end + sizeInBytes - start > maxBytes && !(atLeastOneBatch && end === start)) break
      end += sizeInBytes
      nextOffset = (lastOffset + 1) as Offset
      smallInRow = sizeInBytes < SMALL_BATCH_BYTES ? smallInRow + 1 : 0
      if (smallInRow < CONSECUTIVE_SMALL_BATCHES_MIN || end === start) continue
      chunk ??= Buffer.allocUnsafeSlow(CHUNK_BYTES)
      const left = Math.max(0, Math.min(writtenBytes, start + maxBytes) - end)
      const length = readFully(disk, file, chunk.subarray(0, left), end)
      const run = skipValidBatches(chunk, 0, length, nextOffset, Math.min(endOffset, writtenEndOffset))
      end += run.end
      nextOffset = run.nextOffset
    }
    // Another program may have truncated the file. Check its size, unless reading a later header has proved it long enough.
    if (nextOffset === null || end - start < minBytes || (lastHeaderAt < end && disk.size(file) < end))
      return null
    return this.#createRangeRead(segment, start, end, nextOffset)
  }

  #createRangeRead(segment: Segment, start: number, end: number, nextOffset: Offset): RangeRead {
    this.#components.reader.cacheReadEnd(nextOffset, segment, end)
    const records = segment.lent.acquire(segment.file, start, end - start)
    return { kind: 'ok', records, nextOffset, release: () => segment.lent.release(records) }
  }
}
