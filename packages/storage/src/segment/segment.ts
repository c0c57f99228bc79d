/**
 * One segment of a log: a file of batches, its two indexes, and a summary of them.
 *
 * Owns: the segment's files, its size, end offset and largest timestamp. Must not know: other segments, when to roll,
 * what is durable.
 * Invariants: `writtenBytes` ≤ `sizeBytes` (the rest is staged). The summary describes exactly the batches in `[0,
 * sizeBytes)`. Only an active segment has its indexes in memory.
 */
import { NO_TIMESTAMP } from '@millrace/base'
import type { Disk, FileId, Offset, TimestampMs } from '@millrace/base'
import { RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { catchDiskError, closeOnError } from '../files/disk-step.ts'
import { FileSuffix, segmentFileName } from '../files/file-name.ts'
import { isDiskFull } from '../files/out-of-space.ts'
import { ArrivalTime } from './arrival-time.ts'
import { InFlightRanges } from './in-flight-ranges.ts'
import { OffsetIndex } from './offset-index.ts'
import type { CachedWriteReader } from './recent-writes.ts'
import { TimeIndex } from './time-index.ts'
import { readFully } from '../files/transfer.ts'

/** A segment's summary as plain data, so that a recovery thread can send it to the shard. */
export interface SegmentState {
  readonly baseOffset: Offset
  readonly sizeBytes: number
  /** Next offset after the last batch. */
  readonly endOffset: Offset
  /** −1 if the segment has no timestamps. */
  readonly maxTimestamp: TimestampMs
  /** Last offset of the batch with `maxTimestamp`. */
  readonly maxTimestampOffset: Offset
  readonly bytesSinceIndexEntry: number
}

export interface SegmentOpenHints {
  /** The state that recovery found. Without it, the caller must run `replaySegment`. */
  readonly state?: SegmentState
  /** Names of all files in the directory. Without them, each file is looked up on disk. */
  readonly names?: ReadonlySet<string>
}

type IndexSource = 'new' | Pick<SegmentOpenHints, 'names'>

export class Segment {
  readonly baseOffset: Offset
  /** Path of the segment's files, without suffix. */
  readonly path: string
  readonly logPath: string
  readonly offsetIndex: OffsetIndex
  readonly timeIndex: TimeIndex
  readonly lent: InFlightRanges
  readonly arrival: ArrivalTime
  sizeBytes = 0
  endOffset: Offset
  maxTimestamp: TimestampMs = NO_TIMESTAMP
  maxTimestampOffset: Offset
  bytesSinceIndexEntry = 0
  /**
   * File position of the first replicated byte that `FollowerPageEvictor` does not track yet. Null if the segment
   * should stay in the page cache.
   */
  fetchedFrom: number | null = null
  /** The `written…` fields exclude staged batches. A failed write rolls the segment back to these values. */
  writtenBytes = 0
  writtenEndOffset: Offset
  #writtenMaxTimestamp: TimestampMs = NO_TIMESTAMP
  #writtenMaxTimestampOffset: Offset
  /** Largest timestamp of the first batch; undefined until asked for. */
  #firstTimestamp: TimestampMs | undefined
  #lastWrite: CachedWriteReader | null = null
  readonly #disk: Disk
  #file: FileId | null = null

  /** @param stage an extra suffix, such as `.cleaned`, for files that are not part of the log yet */
  private constructor(disk: Disk, directory: string, baseOffset: Offset, indexes: IndexSource, stage = '') {
    this.#disk = disk
    this.lent = new InFlightRanges(disk, indexes === 'new')
    this.arrival = new ArrivalTime(disk, this)
    this.baseOffset = baseOffset
    this.path = `${directory}/${segmentFileName(baseOffset, '')}`
    this.endOffset = baseOffset
    this.writtenEndOffset = baseOffset
    this.maxTimestampOffset = baseOffset
    this.#writtenMaxTimestampOffset = baseOffset
    this.logPath = this.path + FileSuffix.log + stage
    const offsetPath = this.path + FileSuffix.offsetIndex + stage
    const timePath = this.path + FileSuffix.timeIndex + stage
    if (indexes === 'new') {
      this.offsetIndex = OffsetIndex.create(disk, offsetPath, baseOffset)
      this.timeIndex = TimeIndex.create(disk, timePath, baseOffset)
    } else {
      const fileExists = (suffix: string) => indexes.names?.has(segmentFileName(baseOffset, suffix))
      this.offsetIndex = OffsetIndex.open(disk, offsetPath, baseOffset, fileExists(FileSuffix.offsetIndex))
      this.timeIndex = closeOnError(this.offsetIndex.file, () =>
        TimeIndex.open(disk, timePath, baseOffset, fileExists(FileSuffix.timeIndex)),
      )
    }
  }

  /** Creates an empty, active segment, overwriting any files of its name. */
  static create(disk: Disk, directory: string, baseOffset: Offset, stage = ''): Segment {
    const segment = new Segment(disk, directory, baseOffset, 'new', stage)
    const file = disk.open(segment.logPath, 'create')
    segment.#file = file
    closeOnError(segment, () => disk.truncate(file, 0))
    return segment
  }

  static open(disk: Disk, directory: string, baseOffset: Offset, known: SegmentOpenHints = {}): Segment {
    const { state } = known
    // An empty segment has no index entries, so don't look for its index files. This matters because a large cluster
    // spends most of its start on opening empty partitions.
    const indexes = state?.sizeBytes === 0 ? 'new' : known
    const segment = new Segment(disk, directory, baseOffset, indexes)
    if (state !== undefined) {
      segment.sizeBytes = state.sizeBytes
      segment.endOffset = state.endOffset
      segment.maxTimestamp = state.maxTimestamp
      segment.maxTimestampOffset = state.maxTimestampOffset
      segment.bytesSinceIndexEntry = state.bytesSinceIndexEntry
      segment.onWritten()
    }
    return segment
  }

  get isOpen(): boolean {
    return this.#file !== null
  }

  get file(): FileId {
    this.#file ??= this.#disk.open(this.logPath, 'write')
    return this.#file
  }

  /** Opens the files, so that the segment can still be read after they are unlinked. @throws DiskError */
  keepOpen(): void {
    void this.file
    this.offsetIndex.file.keepOpen()
    this.timeIndex.file.keepOpen()
  }

  get state(): SegmentState {
    const { baseOffset, sizeBytes, endOffset, maxTimestamp, maxTimestampOffset, bytesSinceIndexEntry } = this
    return { baseOffset, sizeBytes, endOffset, maxTimestamp, maxTimestampOffset, bytesSinceIndexEntry }
  }

  /** Updates the summary for an appended batch, and adds index entries once per `indexIntervalBytes`. */
  addBatch(batch: RecordBatchView, indexIntervalBytes: number): void {
    const size = batch.sizeInBytes
    const { lastOffset, maxTimestamp } = batch
    if (this.bytesSinceIndexEntry > indexIntervalBytes) {
      this.offsetIndex.append(lastOffset, this.sizeBytes)
      this.timeIndex.maybeAppend(this.maxTimestamp, this.maxTimestampOffset)
      this.bytesSinceIndexEntry = 0
    }
    if (maxTimestamp > this.maxTimestamp) {
      this.maxTimestamp = maxTimestamp
      this.maxTimestampOffset = lastOffset
    }
    if (this.sizeBytes === 0) this.#firstTimestamp = maxTimestamp
    this.sizeBytes += size
    this.bytesSinceIndexEntry += size
    this.endOffset = (lastOffset + 1) as Offset
  }

  /** Reads from the log file. @returns the byte count, which is short only at the end of the file. @throws DiskError */
  read(into: Uint8Array, position: number): number {
    if (this.#lastWrite?.(into, position) === true) return into.length
    return readFully(this.#disk, this.file, into, position)
  }

  /** Marks the staged batches as written. @param copy serves reads of these batches from memory */
  onWritten(copy: CachedWriteReader | null = null): void {
    this.#lastWrite = copy
    this.writtenBytes = this.sizeBytes
    this.writtenEndOffset = this.endOffset
    this.#writtenMaxTimestamp = this.maxTimestamp
    this.#writtenMaxTimestampOffset = this.maxTimestampOffset
  }

  /** Undoes the staged batches, which will not be written. */
  rollBack(): void {
    this.sizeBytes = this.writtenBytes
    this.endOffset = this.writtenEndOffset
    this.maxTimestamp = this.#writtenMaxTimestamp
    this.maxTimestampOffset = this.#writtenMaxTimestampOffset
    this.offsetIndex.truncateToPosition(this.writtenBytes)
    this.timeIndex.truncateTo(this.writtenEndOffset)
    this.bytesSinceIndexEntry = this.writtenBytes - (this.offsetIndex.last()?.position ?? 0)
  }

  /** The file position from which to scan for `offset`; 0 if the offset index points outside the file. */
  indexedPosition(offset: Offset): number {
    const position = this.offsetIndex.lookup(offset)
    return position > 0 && position < this.writtenBytes ? position : 0
  }

  /** The largest timestamp of the first batch; −1 if there is none. As in Kafka, `segment.ms` is counted from it. */
  firstTimestamp(): TimestampMs {
    if (this.#firstTimestamp === undefined) {
      if (this.writtenBytes < RECORD_BATCH_HEADER_BYTES) return NO_TIMESTAMP
      const header = Buffer.alloc(RECORD_BATCH_HEADER_BYTES)
      readFully(this.#disk, this.file, header, 0)
      this.#firstTimestamp = new RecordBatchView(header).maxTimestamp
    }
    return this.#firstTimestamp
  }

  /** The time since the first timestamp; −Infinity if the segment has none. */
  ageMs(nowWallMs: number): number {
    // The first batch has no timestamp if it is an empty batch left by compaction.
    const first = this.firstTimestamp()
    const firstTimestamp = first < 0 ? this.maxTimestamp : first
    return firstTimestamp < 0 ? -Infinity : nowWallMs - firstTimestamp
  }

  /** Adds the largest timestamp to the time index, and writes both indexes. @returns whether a file was changed */
  finalizeIndexes(): boolean {
    this.timeIndex.maybeAppend(this.maxTimestamp, this.maxTimestampOffset)
    return this.writeIndexes()
  }

  /**
   * Like `finalizeIndexes`, but on a full disk it keeps only as many entries as fit, or none. Searches get slower, but the log
   * stays readable. The next start rebuilds empty indexes.
   * @returns whether a file was changed
   */
  finalizeIndexesThatFit(): boolean {
    const files = [this.offsetIndex.file, this.timeIndex.file]
    let isChanged = true
    let error = catchDiskError(() => (isChanged = this.finalizeIndexes()))
    while (error !== null) {
      if (!isDiskFull(error) || files.every(({ entryCount: entries }) => entries === 0)) throw error
      if (this.offsetIndex.file.entryCount > 1) {
        this.offsetIndex.halveEntries()
        this.timeIndex.thinToMatch(this.offsetIndex)
      } else for (const file of files) file.truncate(0)
      error = catchDiskError(() => this.writeIndexes())
    }
    return isChanged
  }

  /** @returns whether a file was changed */
  writeIndexes(): boolean {
    const isChanged = this.offsetIndex.file.persist()
    return this.timeIndex.file.persist() || isChanged
  }

  /** Frees the memory of the indexes when the segment is closed for appends. Call it after `finalizeIndexes`. */
  seal(): void {
    this.offsetIndex.file.seal()
    this.timeIndex.file.seal()
  }

  /** Loads the indexes into memory, so that the segment can be active again. */
  unseal(): void {
    this.offsetIndex.file.load()
    this.timeIndex.file.load()
  }

  close(): void {
    this.lent.copyAllToMemory()
    this.offsetIndex.file.close()
    this.timeIndex.file.close()
    if (this.#file === null) return
    const file = this.#file
    this.#file = null
    this.#disk.close(file)
  }
}

/** @throws DiskError */
export function closeSegments(segments: readonly Segment[]): void {
  for (const segment of segments) segment.close()
}
