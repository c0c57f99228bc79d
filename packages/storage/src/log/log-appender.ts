/**
 * The write side of a log: assigns offsets to batches, appends them and starts new segments.
 *
 * Owns: the batches staged in this turn. Must not know: permission to append, what is durable.
 * Invariants: offsets are contiguous from batch to batch. `writeStaged` writes everything appended since its last call,
 * or writes nothing and throws. It keeps no reference to the callers' bytes afterwards.
 */
import { assert, DiskError, NO_TIMESTAMP, timestampMs } from '@millrace/base'
import type { Clock, Disk, LeaderEpoch, Offset, TimestampMs } from '@millrace/base'
import { RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { catchDiskError } from '../files/disk-step.ts'
import type { Flusher } from '../flush/flusher.ts'
import type { LeaderEpochCache } from '../files/leader-epoch-cache.ts'
import { DEFAULT_LOG_CONFIG, type LogConfig } from './log-config.ts'
import type { LogProducers } from '../producer/log-producers.ts'
import type { RecentBatches } from './recent-batches.ts'
import { expiresByTime } from './retention.ts'
import type { SegmentList } from './segment-list.ts'
import type { RecentWrites } from '../segment/recent-writes.ts'
import { Segment } from '../segment/segment.ts'
import { isCausedByFullDisk, StagedBatches } from './staged-batches.ts'

export interface AppendInfo {
  readonly baseOffset: Offset
  readonly lastOffset: Offset
  /** The timestamp assigned to all records; −1 unless the topic uses LogAppendTime. */
  readonly logAppendTime: TimestampMs
}

export interface LogAppenderOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly directory: string
  readonly segments: SegmentList
  readonly epochs: LeaderEpochCache
  readonly recentBatches: RecentBatches
  readonly recentWrites?: RecentWrites
  readonly admitSegment?: (() => boolean) | undefined
  readonly flusher: Flusher
  readonly producers: LogProducers
  config(): LogConfig
  /** Must call `write`, which appends to the segment's file. */
  aroundWrite(active: Segment, write: () => void): void
  /** Called when a write fails. The segment file is unchanged, unless the error is a `DirtyTailError`. */
  onWriteError(error: DiskError): void
}

/** Indexes store positions, and offsets relative to the segment's base, as int32. */
const INT32_MAX = 0x7fffffff
/** A segment rolls at this share of the disk's free space, but not below `SPACE_CHECK_BYTES_MIN`. */
const FREE_SPACE_SHARE_MAX = 1 / 4
const SPACE_CHECK_BYTES_MIN = 2 ** 20
/** The least size of a segment that is closed although memory is short. */
const SHORT_MEMORY_SEGMENT_BYTES_MIN = 2 ** 20
const NO_BYTES = Buffer.alloc(0)

export class LogAppender {
  readonly #options: LogAppenderOptions
  readonly #segments: SegmentList
  readonly #staged: StagedBatches
  readonly #view = new RecordBatchView(NO_BYTES)
  /** The error of a failed write that discarded all appends since the last `writeStaged`. */
  #discardError: Error | null = null
  /** The number of offsets in the batches being appended, set by `#analyzeBatches`. */
  #offsetSpan = 0
  #largestTimestamp: TimestampMs = NO_TIMESTAMP
  /** When the batches being appended arrived in the partition, in wall time. */
  #arrivedMs = 0
  /** When the active segment's first batch arrived; null if that was before the log was opened. */
  #activeSinceMs: number | null = null
  /** When the active segment was started, on the monotonic clock. `segment.ms` counts from it if the first batch has no timestamp. */
  #rolledAtMs: number
  /** The size of the active segment when it was last compared with the free space. */
  #spaceCheckedBytes = 0

  constructor(options: LogAppenderOptions) {
    this.#options = options
    this.#segments = options.segments
    this.#staged = new StagedBatches(options.disk, options.recentWrites)
    this.#rolledAtMs = options.clock.monoMs()
  }

  get hasStaged(): boolean {
    return !this.#staged.isEmpty
  }

  /** Appends as leader, assigning offsets, epoch and any LogAppendTime. @throws DiskError if rolling the segment fails */
  append(batches: Buffer, leaderEpoch: LeaderEpoch): AppendInfo {
    const { config, clock, epochs } = this.#options
    const settings = config()
    // Recovery treats a batch with a lower epoch as left over from before a truncation, and would truncate the log there.
    assert(
      leaderEpoch >= epochs.latestEpoch,
      `append in leader epoch ${leaderEpoch} after epoch ${epochs.latestEpoch}`,
    )
    this.#analyzeBatches(batches, null)
    const arrivedMs = clock.wallMs()
    const usesLogAppendTime = settings.messageTimestampType === 'LogAppendTime'
    const logAppendTime = usesLogAppendTime ? timestampMs(arrivedMs) : NO_TIMESTAMP
    if (usesLogAppendTime) this.#largestTimestamp = logAppendTime
    this.#prepareSegment(batches.length, arrivedMs, settings)
    const baseOffset = this.#segments.active.endOffset
    this.#segments.active.fetchedFrom = null
    epochs.assign(leaderEpoch, baseOffset)
    const view = this.#view
    for (let position = 0; position < batches.length; position = view.end) {
      view.at(batches, position)
      view.stampBaseOffset(this.#segments.active.endOffset)
      view.stampLeaderEpoch(leaderEpoch)
      if (usesLogAppendTime) view.stampLogAppendTime(logAppendTime)
      this.#registerBatch(settings)
    }
    return this.#stage(batches, baseOffset, logAppendTime)
  }

  /**
   * Appends with the offsets and epochs that the leader assigned.
   * @param arrivedMs when the leader got the batches; by default, now. @throws DiskError if rolling the segment fails
   */
  appendAsFollower(batches: Buffer, hasReaders: boolean, arrivedMs?: number): AppendInfo {
    const { config, clock, epochs } = this.#options
    const settings = config()
    this.#analyzeBatches(batches, this.#segments.active.endOffset)
    this.#prepareSegment(batches.length, arrivedMs ?? clock.wallMs(), settings)
    const { active } = this.#segments
    // Keep a compacted log in the page cache, because the cleaner or a new coordinator will read it again.
    const isReadAgain = hasReaders || settings.cleanupPolicy.includes('compact')
    active.fetchedFrom = isReadAgain ? null : Math.min(active.fetchedFrom ?? Infinity, active.writtenBytes)
    const baseOffset = this.#view.at(batches, 0).baseOffset
    const view = this.#view
    for (let position = 0; position < batches.length; position = view.end) {
      view.at(batches, position)
      epochs.assign(view.partitionLeaderEpoch, view.baseOffset)
      this.#registerBatch(settings)
    }
    return this.#stage(batches, baseOffset, NO_TIMESTAMP)
  }

  /**
   * Writes the staged batches to the active segment.
   * @throws DiskError if the write fails. Rolling a segment also writes the staged batches, and if that write failed since the
   *   last call, its error is thrown here. Either way, all appends since the last call are discarded.
   */
  writeStaged(): void {
    const { active } = this.#segments
    const { flusher, producers } = this.#options
    if (this.#discardError !== null) {
      const error = this.#discardError
      this.#rollBack()
      this.#discardError = null
      throw error
    }
    if (this.#staged.isEmpty) return
    const bytes = active.sizeBytes - active.writtenBytes
    try {
      this.#options.aroundWrite(active, () => this.#staged.write(active))
    } catch (error) {
      this.#rollBack()
      // A partial write may have been truncated. Force a segment fsync, so that those bytes can't reappear after a crash.
      flusher.markSegmentDirty(active)
      if (error instanceof DiskError) this.#options.onWriteError(error)
      throw error
    }
    active.arrival.onWritten(this.#arrivedMs, this.#options.clock)
    flusher.markAppended(active)
    const { segmentBytes } = this.#options.config()
    const error = catchDiskError(() => producers.onWritten(bytes, segmentBytes, this.#segments.all))
    // The batches are written, so don't throw. Callers that wait for the flush get the disk error.
    if (error !== null) this.#options.onWriteError(error)
  }

  /** Starts a new segment, unless the active one is empty. @throws DiskError; the old segment then stays active */
  roll(): void {
    const { directory, flusher, clock, recentBatches } = this.#options
    const previous = this.#segments.active
    if (previous.sizeBytes === 0) return
    this.#writeBeforeRoll()
    const next = this.#startSegment(previous)
    previous.seal()
    this.#segments.add(next)
    recentBatches.clear()
    flusher.markSegmentDirty(previous)
    flusher.markSegmentDirty(next)
    flusher.markDirectoryDirty(directory)
    this.#rolledAtMs = clock.monoMs()
  }

  /**
   * Like `roll`, for callers other than an append. On a full disk it returns false instead of throwing, so that
   * retention can still free space.
   * @returns whether a segment was started
   * @throws DiskError
   */
  rollUnlessDiskFull(): boolean {
    const error = catchDiskError(() => this.roll())
    if (error !== null && !isCausedByFullDisk(error)) throw error
    return error === null
  }

  /**
   * Like `rollUnlessDiskFull`, for an active segment that is about to be deleted. If there is no room, its indexes are emptied,
   * which only slows searches.
   */
  rollToDelete(): boolean {
    if (this.rollUnlessDiskFull()) return true
    const { offsetIndex, timeIndex } = this.#segments.active
    for (const { file } of [offsetIndex, timeIndex]) file.truncate(0)
    return this.rollUnlessDiskFull()
  }

  /** Like `rollUnlessDiskFull`, but also returns false if there is no memory for another segment. */
  rollIfAdmitted(): boolean {
    return this.#admitSegment() && this.rollUnlessDiskFull()
  }

  /**
   * Whether the active segment may be closed. If memory is short, a log may still have two closed segments, so that retention and
   * compaction go on. A further one must hold half of the log, so their number grows with the logarithm of the log's size.
   */
  #admitSegment(): boolean {
    const { all, active } = this.#segments
    if (this.#options.admitSegment?.() !== false || all.length <= 2) return true
    if (active.sizeBytes < SHORT_MEMORY_SEGMENT_BYTES_MIN) return false
    // This runs for each append, so stop adding as soon as the result is known.
    let logBytes = 0
    return all.every(({ sizeBytes }) => (logBytes += sizeBytes) <= 2 * active.sizeBytes)
  }

  /** Writes the old segment's indexes first, because recovery trusts the indexes of a closed segment. */
  #startSegment(previous: Segment): Segment {
    const { disk, directory, producers, onWriteError } = this.#options
    try {
      previous.finalizeIndexes()
      producers.takeSnapshot(previous.endOffset, this.#segments.all)
      return Segment.create(disk, directory, previous.endOffset)
    } catch (error) {
      if (error instanceof DiskError) onWriteError(error)
      throw error
    }
  }

  /** Writes the staged batches. An error is also saved, so that the next `writeStaged` fails the appends that were lost. */
  #writeBeforeRoll(): void {
    try {
      this.writeStaged()
    } catch (error) {
      this.#discardError = error as Error
      throw error
    }
  }

  /**
   * Checks all batches before anything changes, so that an append can't stop halfway.
   * @param expected the required offset of the first batch; null if offsets are assigned here
   */
  #analyzeBatches(batches: Buffer, expected: Offset | null): void {
    const view = this.#view
    let next: number = expected ?? 0
    let position = 0
    this.#largestTimestamp = NO_TIMESTAMP
    while (position < batches.length) {
      assert(position + RECORD_BATCH_HEADER_BYTES <= batches.length, 'half a batch appended')
      const { sizeInBytes, lastOffsetDelta, maxTimestamp } = view.at(batches, position)
      assert(sizeInBytes >= RECORD_BATCH_HEADER_BYTES && lastOffsetDelta >= 0, 'a batch appended unvalidated')
      if (expected !== null) next = this.#checkFollowerOffset(next)
      if (maxTimestamp > this.#largestTimestamp) this.#largestTimestamp = maxTimestamp
      next += lastOffsetDelta + 1
      position += sizeInBytes
    }
    assert(position === batches.length && position > 0, 'half a batch appended')
    this.#offsetSpan = next - (expected ?? 0)
  }

  /** Returns the batch's base offset, and asserts that it continues the log. Only a compacted log may have gaps. */
  #checkFollowerOffset(expected: number): number {
    const { baseOffset } = this.#view
    const gapsAllowed = this.#options.config().cleanupPolicy.includes('compact')
    assert(
      baseOffset === expected || (gapsAllowed && baseOffset > expected),
      `append at offset ${baseOffset} to a log that ends at ${expected}`,
    )
    return baseOffset
  }

  #prepareSegment(bytes: number, arrivedMs: number, settings: LogConfig): void {
    this.#maybeRoll(bytes, arrivedMs, settings)
    this.#arrivedMs = arrivedMs
    if (this.#segments.active.sizeBytes === 0) this.#activeSinceMs = arrivedMs
  }

  /** As in Kafka, rolls if the segment would get too large or too old, an index is full, or a relative offset would overflow. */
  #maybeRoll(bytes: number, arrivedMs: number, settings: LogConfig): void {
    const { active } = this.#segments
    if (active.sizeBytes === 0) return
    const isDue =
      this.#isFull(bytes, settings) ||
      this.#segmentAgeMs(active) > settings.segmentMs ||
      this.#blocksRetention(active, arrivedMs, settings)
    const rolls = isDue && (this.#admitSegment() || this.#isFull(bytes, DEFAULT_LOG_CONFIG))
    if (rolls || this.#outgrowsFreeSpace(active)) this.roll()
  }

  #isFull(bytes: number, { segmentBytes, segmentIndexBytes }: LogConfig): boolean {
    const { active } = this.#segments
    return (
      active.sizeBytes + bytes > Math.min(segmentBytes, INT32_MAX) ||
      active.endOffset - active.baseOffset + this.#offsetSpan - 1 > INT32_MAX ||
      active.offsetIndex.isFull(segmentIndexBytes) ||
      active.timeIndex.isFull(segmentIndexBytes) ||
      this.#options.producers.transactions.aborted.activeIndexBytes(active.baseOffset) > segmentIndexBytes
    )
  }

  /**
   * Retention deletes only whole segments. So segments get smaller as the disk fills up, and a full disk can be freed without
   * deleting the newest records. The disk is asked each time that the segment has grown by an eighth.
   */
  #outgrowsFreeSpace({ sizeBytes }: Segment): boolean {
    // The log has rolled, or was truncated.
    if (sizeBytes < this.#spaceCheckedBytes) this.#spaceCheckedBytes = 0
    if (sizeBytes < Math.max(SPACE_CHECK_BYTES_MIN, this.#spaceCheckedBytes * (1 + 1 / 8))) return false
    this.#spaceCheckedBytes = sizeBytes
    const { disk, directory } = this.#options
    // Some file systems can't tell their free space, and fail or report none. If the disk is faulty or full, the write shows that.
    let freeBytes = 0
    catchDiskError(() => (freeBytes = disk.freeBytes(directory)))
    return freeBytes > 0 && sizeBytes > freeBytes * FREE_SPACE_SHARE_MAX
  }

  #segmentAgeMs(active: Segment): number {
    const first = active.firstTimestamp()
    return first >= 0 ? this.#largestTimestamp - first : this.#options.clock.monoMs() - this.#rolledAtMs
  }

  /** If a producer's timestamps don't advance, they never roll the segment, and each append would renew its retention. */
  #blocksRetention(active: Segment, arrivedMs: number, settings: LogConfig): boolean {
    const openMs = arrivedMs - (this.#activeSinceMs ?? active.firstTimestamp())
    return openMs > Math.max(settings.segmentMs, settings.retentionMs) && expiresByTime(settings)
  }

  #registerBatch({ indexIntervalBytes }: LogConfig): void {
    const { active } = this.#segments
    this.#options.recentBatches.add(this.#view.baseOffset, active.sizeBytes)
    active.addBatch(this.#view, indexIntervalBytes)
    this.#options.producers.onStaged(this.#view)
  }

  #stage(batches: Buffer, baseOffset: Offset, logAppendTime: TimestampMs): AppendInfo {
    this.#staged.add(batches)
    this.#view.at(NO_BYTES, 0)
    const lastOffset = (this.#segments.active.endOffset - 1) as Offset
    return { baseOffset, lastOffset, logAppendTime }
  }

  #rollBack(): void {
    const { active } = this.#segments
    this.#staged.clear()
    active.rollBack()
    this.#options.producers.rollBack()
    this.#options.recentBatches.clear()
    // Keep an epoch that starts exactly at the log's end.
    this.#options.epochs.truncateFromEnd((active.endOffset + 1) as Offset)
  }
}
