/**
 * One partition's log: ordered batches in segments, with the operations to append, read, truncate and flush them.
 *
 * Owns: the files of `DIR/<topic>-<partition>/`. Must not know: leadership, high watermarks (callers pass them), other
 * partitions, the data directory's checkpoints (it uses `LogCheckpoints`).
 * Invariants: in an intact log, recoveryPoint and logStartOffset are at most logEndOffset. Offsets are contiguous. After
 * a failed sync or write the log can be read but not appended to. A damaged log takes no appends and can't be read from
 * the damage on. Calls take effect at once unless they take a callback, and a callback never runs inside the call.
 */
import { assert, DiskError, NO_OFFSET } from '@millrace/base'
import type { Disk, LeaderEpoch, Offset, ProducerId, TimestampMs, Uuid } from '@millrace/base'
import { type Corruption, CorruptLogError, REPAIR_ADVICE } from '../files/corruption.ts'
import { type DiskCallback, catchDiskError } from '../files/disk-step.ts'
import { CompactionHistory } from '../compaction/compaction-history.ts'
import { type Compaction, LogCompaction } from '../compaction/log-compaction.ts'
import { DroppedSegments } from './dropped-segments.ts'
import { writeSyncFailedMarker } from '../flush/failed-sync.ts'
import { retiredDirectoryPath } from '../files/file-name.ts'
import { isOutOfDescriptors } from '../files/out-of-space.ts'
import { Flusher } from '../flush/flusher.ts'
import { type EpochEndOffset, type EpochEntry, LeaderEpochCache } from '../files/leader-epoch-cache.ts'
import { type AppendInfo, LogAppender } from './log-appender.ts'
import { TailSizeCounter } from './tail-size-counter.ts'
import type { RetentionConfig } from './retention.ts'
import type { ProducerTracker } from '../producer/producer-tracker.ts'
import { closeLogFiles } from './log-close.ts'
import type { LogConfig } from './log-config.ts'
import { prepareLogFiles } from './log-open.ts'
import type { LogOptions } from './log-options.ts'
import { LogIntegrity } from '../integrity/log-integrity.ts'
import { FileRangeReader } from './file-range-reader.ts'
import { type LogRead, LogReader, type ReadOptions, type ReadRange } from './log-reader.ts'
import { verifyOrWriteTopicId } from '../files/partition-metadata.ts'
import type { RecoveryReport } from '../recovery/recovery-report.ts'
import { LogProducers } from '../producer/log-producers.ts'
import type { ProducerEntry } from '../producer/producer-entry.ts'
import type { FirstSequencePolicy, SequenceCheckResult } from '../producer/producer-table.ts'
import type { OpenTransaction } from '../transaction/transaction-table.ts'
import type { AbortedTransaction } from '../transaction/txn-index.ts'
import { LogStart } from './log-start.ts'
import { LogTruncation } from './log-truncation.ts'
import type { LogComponents } from './log-components.ts'
import { SegmentList } from './segment-list.ts'
import { closeSegments } from '../segment/segment.ts'
import { isCausedByFullDisk } from './staged-batches.ts'
import { findByTimestamp, findMaxTimestamp, type OffsetAndTimestamp } from './timestamp-search.ts'
import { initialRecoveryPoint, isUnchangedSinceClose, markUnsyncedFiles } from './unsynced.ts'

export class Log {
  readonly directory: string
  readonly topicId: Uuid
  readonly #options: LogOptions
  readonly #disk: Disk
  readonly #segments: SegmentList
  readonly #epochs: LeaderEpochCache
  readonly #compactions: CompactionHistory
  readonly #flusher: Flusher
  readonly #reader: LogReader
  /** Serves zero-copy reads as file ranges, for `sendfile`. */
  readonly ranges: FileRangeReader
  readonly integrity: LogIntegrity
  readonly #appender: LogAppender
  readonly #dropped: DroppedSegments
  readonly #producers: LogProducers
  readonly #compaction: LogCompaction
  readonly #start: LogStart
  readonly #truncation: LogTruncation
  readonly #wasDurableAtOpen: boolean
  #config: LogConfig
  /** A corrupt log reports at least this end offset, although its segments may end earlier because data was lost. */
  #minEndOffset: Offset
  #corruption: Corruption | null
  #failure: DiskError | null = null
  #tailSizeCounter: TailSizeCounter | null = null
  #isClosed = false
  #isAbandoned = false

  private constructor(options: LogOptions, recovery: RecoveryReport) {
    const { disk, directory, cleanShutdown } = options
    this.#options = options
    this.#disk = disk
    this.directory = directory
    this.topicId = options.topicId
    this.#config = options.config
    this.#corruption = recovery.corruption
    this.#minEndOffset = recovery.corruption === null ? NO_OFFSET : recovery.logEndOffset
    // Write the topic id before opening segments. The write throws on a full disk, which would leak their descriptors.
    const newMetadataPath =
      options.isClaimed === true ? null : verifyOrWriteTopicId(disk, directory, options.topicId)
    this.#segments = SegmentList.open(disk, directory, recovery)
    this.#epochs = new LeaderEpochCache(recovery.epochs)
    this.#compactions = new CompactionHistory(recovery.compactions)
    this.#reader = new LogReader(this.#segments, (segment, limits) =>
      this.integrity.verifyRead(segment, limits),
    )
    this.#flusher = new Flusher({
      disk,
      directory,
      topicId: options.topicId,
      epochs: this.#epochs,
      epochsSaved: recovery.epochsSaved,
      compactions: this.#compactions,
      journal: options.journal,
      followerPages: options.followerPages,
      recoveryPoint: initialRecoveryPoint(options, recovery),
      writtenEndOffset: () => this.#readableEnd(),
      active: () => this.#segments.active,
      onFailure: (error) => this.#onFailure(error),
    })
    this.#dropped = new DroppedSegments({ disk, directory, flusher: this.#flusher })
    this.#producers = new LogProducers(
      {
        ...options,
        segments: this.#segments,
        flusher: this.#flusher,
        expirationMs: options.producerIdExpirationMs,
        isTracking: options.tracksProducers ?? true,
        droppedTombstonesEnd: () => this.#compactions.droppedTombstonesEnd,
      },
      recovery.producers,
    )
    this.#appender = new LogAppender({
      ...options,
      segments: this.#segments,
      epochs: this.#epochs,
      recentBatches: this.#reader.recentBatches,
      flusher: this.#flusher,
      producers: this.#producers,
      config: () => this.#config,
      aroundWrite: (active, write) => this.integrity.aroundAppend(active, write),
      onWriteError: (error) => this.#onWriteError(error),
    })
    const parts = this.#bundleComponents()
    this.integrity = new LogIntegrity(parts)
    const compaction = new LogCompaction(parts, {
      cleanedEndOffset: Math.min(options.cleanedEndOffset ?? 0, this.recoveryPoint) as Offset,
      isAbandoned: () => this.#isAbandoned,
    })
    this.#compaction = compaction
    this.#start = new LogStart({ ...parts, compaction }, recovery.logStartOffset)
    this.ranges = new FileRangeReader(parts, this.#start, () => this.#readableEnd())
    this.#truncation = new LogTruncation({
      ...parts,
      start: this.#start,
      compaction,
      readRange: () => this.#readRange,
      readableEnd: () => this.#readableEnd(),
      onDamageGone: () => this.#clearCorruption(),
      isAbandoned: () => this.#isAbandoned,
    })
    if (newMetadataPath !== null) this.#flusher.markFileDirty(newMetadataPath)
    this.#wasDurableAtOpen = newMetadataPath === null && isUnchangedSinceClose(cleanShutdown, recovery)
    if (!this.#wasDurableAtOpen) markUnsyncedFiles({ ...parts, directory, cleanShutdown }, recovery)
  }

  /**
   * Recovers the log in the directory, and creates the directory if it is missing.
   * @throws DiskError naming the file; TopicIdMismatchError. Damage does not throw: see `corruption`
   */
  static open(options: LogOptions): Log {
    const log = new Log(options, prepareLogFiles(options))
    if (log.#isHealthy) log.#flusher.runOrFailLog(() => log.#producers.transactions.aborted.write())
    return log
  }

  /* ------------------------------------------------------------ what it is */

  get config(): LogConfig {
    return this.#config
  }

  updateConfig(config: LogConfig): void {
    this.#config = config
  }

  get compaction(): Compaction {
    return this.#compaction
  }

  get logStartOffset(): Offset {
    return this.#start.offset
  }

  /** The offset of the next record to append. Includes batches that are staged but not yet written. */
  get logEndOffset(): Offset {
    return Math.max(this.#segments.active.endOffset, this.#minEndOffset) as Offset
  }

  /** All records below this offset are durable. */
  get recoveryPoint(): Offset {
    return this.#flusher.recoveryPoint
  }

  /** Whether the directory's name and its `partition.metadata` are durable. */
  get isClaimed(): boolean {
    return this.#wasDurableAtOpen || this.#flusher.hasFlushed
  }

  /** Whether recovery after a crash would have to scan more than the active segment. */
  get hasUnflushedSegments(): boolean {
    return this.recoveryPoint < this.#segments.active.baseOffset
  }

  get sizeBytes(): number {
    return this.#segments.sizeBytes
  }

  /** The size of the written batches from a committed offset on. @throws DiskError */
  bytesFrom(offset: Offset): number {
    return (this.#tailSizeCounter ??= new TailSizeCounter()).countBytesFrom(
      this.#disk,
      this.#segments.all,
      offset,
    )
  }

  get segmentCount(): number {
    return this.#segments.all.length
  }

  get leaderEpochs(): readonly EpochEntry[] {
    return this.#epochs.entries
  }

  /** The failed write or sync that stopped all appends. Reads still work. */
  get failure(): DiskError | null {
    return this.#failure
  }

  /**
   * Corruption that has stopped the log: see `LogIntegrity`. While it is set, this replica must not lead. A `truncateTo` at or
   * below the damaged offset clears it.
   */
  get corruption(): Corruption | null {
    return this.#corruption
  }

  /** Whether a truncation is still being made durable. Appends are not allowed until then. */
  get isTruncating(): boolean {
    return this.#flusher.isPaused
  }

  /** The producers that this log knows, including those of staged batches. */
  get producers(): readonly ProducerEntry[] {
    return this.#producers.table.entries
  }

  producer(producerId: ProducerId): ProducerEntry | undefined {
    return this.#producers.table.get(producerId)
  }

  get producerTransfer(): Pick<LogProducers, 'listBefore' | 'adopt'> {
    return this.#producers
  }

  /** The number of tracked producers, excluding those that can be evicted because their transaction has ended. */
  get producerCount(): number {
    return this.#producers.table.unevictableSize
  }

  /** Whether the log had an unfinished transaction when it was opened, or any transaction has written to the log since. */
  get hasWrittenTransactions(): boolean {
    return this.#producers.transactions.hasSeenTransactions
  }

  /** The open transaction with the lowest first offset; null if none is open. */
  get oldestOpenTransaction(): OpenTransaction | null {
    return this.#producers.transactions.table.oldest
  }

  /**
   * Returns the last stable offset. An open transaction that began before the log start offset pins it at that start offset. Call
   * this whenever the high watermark moves, so that the log can forget completed transactions.
   */
  lastStableOffset(highWatermark: Offset): Offset {
    const stable = this.#producers.transactions.table.lastStableOffset(highWatermark)
    return stable === highWatermark
      ? stable
      : (Math.min(highWatermark, Math.max(stable, this.#start.offset)) as Offset)
  }

  /** The aborted transactions that overlap `[from, endOffset)`, in the order of their markers. @throws DiskError */
  abortedTransactions(from: Offset, endOffset: Offset): AbortedTransaction[] {
    return this.#producers.transactions.aborted.findOverlapping(from, endOffset)
  }

  /* ------------------------------------------------------------ appending and flushing */

  /**
   * Whether a leader may append these validated batches (KIP-98). The check takes staged batches into account. Call it
   * right before `append`.
   * @param admit see `ProducerTable.checkSequences`
   */
  checkProducers(
    batches: Buffer,
    admit?: (isKnown: boolean) => boolean,
    start?: FirstSequencePolicy,
    fromOffset?: Offset,
  ): SequenceCheckResult {
    return this.#producers.table.checkSequences(batches, admit, start, fromOffset)
  }

  /**
   * Stages validated batches as leader: stamps base offsets and epoch in place, and the time if the topic uses
   * LogAppendTime. The batches count in `logEndOffset` at once; the bytes must stay as they are until `writeStaged`.
   * @throws DiskError when the log has failed or no segment can be started; CorruptLogError
   */
  append(batches: Buffer, leaderEpoch: LeaderEpoch): AppendInfo {
    this.#beforeAppend()
    return this.#appender.append(batches, leaderEpoch)
  }

  /**
   * Like `append`, for a follower. The batches keep the leader's offsets and epochs, and must continue the log.
   * @param hasReaders consumers read this log, so its pages stay in the cache
   */
  appendAsFollower(batches: Buffer, hasReaders = false, arrivedMs?: number): AppendInfo {
    this.#beforeAppend()
    return this.#appender.appendAsFollower(batches, hasReaders, arrivedMs)
  }

  /**
   * Writes everything staged since the last call, usually in one system call.
   * @throws DiskError naming the file. All appends since the last call are then discarded, even those that did not throw.
   * The log accepts appends again after ENOSPC, but not after any other error
   */
  writeStaged(): void {
    this.#appender.writeStaged()
  }

  /**
   * Makes everything written before the call durable, including the names of new files and the leader epoch checkpoint.
   * Calls made while a flush runs share the next one.
   * @param done gets null or an error. After an error the log has failed, unless the disk was full and a retry may
   * succeed
   */
  flush(done: DiskCallback): void {
    assert(!this.#isClosed, `flush of closed log ${this.directory}`)
    this.#flusher.requestFlush(done)
  }

  /** Rolls if the active segment's first timestamp is older than `segment.ms`, unless memory or space is short. @throws DiskError */
  maybeRoll(nowWallMs: number): boolean {
    const { active } = this.#segments
    if (!this.#isHealthy || this.#flusher.isPaused || active.sizeBytes === 0) return false
    return active.ageMs(nowWallMs) > this.#config.segmentMs && this.#appender.rollIfAdmitted()
  }

  /**
   * Starts a new segment so that the active segment can be compacted. This happens only if the active segment exceeds
   * both `minBytes` and three times the size of all other segments together. @throws DiskError
   */
  maybeRollForCompaction(minBytes: number): boolean {
    const { sizeBytes } = this.#segments.active
    if (!this.#isHealthy || this.#flusher.isPaused) return false
    if (sizeBytes <= minBytes || sizeBytes <= 3 * (this.sizeBytes - sizeBytes)) return false
    return this.#appender.rollUnlessDiskFull()
  }

  /* ------------------------------------------------------------ reading */

  /** @throws DiskError naming the file */
  read(options: ReadOptions): LogRead {
    assert(!this.#isClosed, `read of closed log ${this.directory}`)
    const corruption = this.#corruption
    const { logStartOffset, logEndOffset } = this
    const isInRange = options.offset >= logStartOffset && options.offset <= logEndOffset
    if (corruption !== null && isInRange && options.offset >= corruption.offset)
      return { kind: 'corrupt', corruption }
    const endOffset = Math.min(options.endOffset, this.#readableEnd()) as Offset
    const read = this.#reader.read(
      endOffset < options.endOffset ? { ...options, endOffset } : options,
      this.#readRange,
    )
    if (read.kind === 'corrupt' && !this.integrity.reportCorruption(read.corruption.offset))
      this.markCorrupt(read.corruption)
    return read
  }

  /** The first record at or after a time, in `[from, endOffset)`. @throws DiskError */
  findByTimestamp(timestamp: TimestampMs, endOffset: Offset, from = 0): OffsetAndTimestamp | null {
    return findByTimestamp(this.integrity, timestamp, {
      logStartOffset: Math.max(from, this.#start.offset) as Offset,
      endOffset: Math.min(endOffset, this.#readableEnd()) as Offset,
    })
  }

  /** The first record with the greatest timestamp from `from` on. @throws DiskError */
  maxTimestamp(from = 0): OffsetAndTimestamp | null {
    return findMaxTimestamp(this.integrity, {
      logStartOffset: Math.max(from, this.#start.offset) as Offset,
      endOffset: this.#readableEnd(),
    })
  }

  /* ------------------------------------------------------------ epochs and truncation */

  /** Starts a leader epoch at the log end offset. Call it before the leader appends. The next flush makes it durable. */
  assignEpochStart(epoch: LeaderEpoch): void {
    this.#epochs.assign(epoch, this.logEndOffset)
    this.#compactions.onBecomeLeader(this.logEndOffset)
  }

  endOffsetForEpoch(epoch: LeaderEpoch): EpochEndOffset {
    return this.#epochs.endOffsetFor(epoch, this.logEndOffset)
  }

  /**
   * Drops every batch that ends at or after `offset`. A truncation below the recovery point must be followed by a
   * `flush` before the next append. A damaged log is truncated before the damage and becomes usable again.
   */
  truncateTo(offset: Offset): void {
    this.#truncation.truncateTo(offset)
  }

  /** Deletes all records and restarts at `offset` with the given producer state. Call `flush` before the next append. */
  truncateFullyAndStartAt(offset: Offset, producers?: ProducerTracker): void {
    this.#truncation.truncateFullyAndStartAt(offset, producers)
  }

  /* ------------------------------------------------------------ the log's start */

  /**
   * Raises the log start offset, for DeleteRecords or to follow the leader. Readers see it at once.
   * @param offset at most the high watermark
   * @param done runs when the new start is durable
   */
  advanceLogStart(offset: Offset, done?: DiskCallback): void {
    this.#start.advance(offset, done)
  }

  /**
   * Drops whole segments by time, size and log start offset, but never above the high watermark. It also unlinks the
   * segments that were dropped `file.delete.delay.ms` ago. A log that failed or is damaged keeps everything.
   * @param rule replaces the topic's retention. @returns segments dropped. @throws DiskError
   */
  applyRetention(nowWallMs: number, highWatermark: Offset, rule?: RetentionConfig): number {
    return this.#start.applyRetention(nowWallMs, highWatermark, rule)
  }

  /**
   * Rolls an active segment that lies wholly below the log start offset, so that `applyRetention` can drop it.
   * @param isUrgent also unlinks dropped segments without waiting for `file.delete.delay.ms`. @throws DiskError
   */
  releaseDeletedRecords(isUrgent: boolean): void {
    this.#start.releaseDeletedRecords(isUrgent)
  }

  /** A wall time by which the records of the segment with this offset had arrived in the partition. @throws DiskError */
  arrivedMs(offset: Offset): number {
    return this.#segments.all[this.#segments.floorIndex(offset)]!.arrival.read(this.#options.clock)
  }

  /** Whether the log start offset may be checkpointed. False until the producer snapshot at that offset is flushed. */
  get canCheckpointStart(): boolean {
    return this.#start.canCheckpoint
  }

  /** The log start offset that `applyRetention` would result in. Deletes nothing. @throws DiskError */
  startAfterRetention(nowWallMs: number, highWatermark: Offset, rule?: RetentionConfig): Offset {
    return this.#start.startAfterRetention(nowWallMs, highWatermark, rule)
  }

  /* ------------------------------------------------------------ the end */

  /** Flushes the log, writes its indexes and closes all files. The log must not be used afterwards. */
  close(done: DiskCallback): void {
    this.#compaction.abandon()
    this.#compaction.afterSwap(() => this.#close(done))
  }

  /**
   * Closes the log without an fsync if its files are unchanged since the last clean shutdown. A newer leader epoch without
   * records is not saved.
   * @returns false if the log needs `close`
   */
  closeIfUnmodified(): boolean {
    const isBusy = this.#appender.hasStaged || this.#compaction.isSwapping
    if (!this.#wasDurableAtOpen || !this.#flusher.isUnused || !this.#isHealthy || isBusy) return false
    this.#compaction.abandon()
    this.#isClosed = catchDiskError(() => closeSegments(this.#segments.all)) === null
    return this.#isClosed
  }

  #close(done: DiskCallback): void {
    assert(!this.#isClosed && !this.#appender.hasStaged, `close of log ${this.directory} in use`)
    closeLogFiles(this.#bundleComponents(), done)
    this.#isClosed = true
  }

  /**
   * Stops the log because its partition was removed. Running operations, such as a truncation, no longer touch
   * checkpoints or files, because a new log may reuse the directory's name. Waiting flushes get an error. Call this before
   * removing the log from the checkpoints.
   */
  abandon(): void {
    this.#compaction.abandon()
    this.#isClosed = true
    this.#isAbandoned = true
    this.#producers.close()
    this.#flusher.cancel(new DiskError('ECANCELED', this.directory, 'flush removed log'))
  }

  /**
   * Closes an abandoned log and renames its directory, for deletion or to keep it. The files still exist.
   * @returns the directory's new path
   * @throws DiskError; after EBUSY, call it again later
   */
  remove(why: 'delete' | 'stray' = 'delete'): string {
    assert(this.#isAbandoned, `removal of log ${this.directory} in use`)
    closeSegments(this.#segments.all)
    const path = retiredDirectoryPath(this.directory, this.topicId, why, (taken) => this.#disk.exists(taken))
    this.#disk.rename(this.directory, path)
    return path
  }

  /* ------------------------------------------------------------ inside */

  #bundleComponents(): LogComponents {
    return {
      log: this,
      options: this.#options,
      segments: this.#segments,
      epochs: this.#epochs,
      compactions: this.#compactions,
      reader: this.#reader,
      appender: this.#appender,
      flusher: this.#flusher,
      dropped: this.#dropped,
      producers: this.#producers,
      config: () => this.#config,
      isClosed: () => this.#isClosed,
      isHealthy: () => this.#isHealthy,
    }
  }

  get #isHealthy(): boolean {
    return !this.#isClosed && this.#failure === null && this.#corruption === null
  }

  get #readRange(): ReadRange {
    const { logStartOffset, logEndOffset } = this
    return { logStartOffset, logEndOffset, gapsAllowed: this.#config.cleanupPolicy.includes('compact') }
  }

  #readableEnd(): Offset {
    const { writtenEndOffset } = this.#segments.active
    return this.#corruption === null ? writtenEndOffset : this.#corruption.offset
  }

  #beforeAppend(): void {
    assert(!this.#isClosed, `append to closed log ${this.directory}`)
    if (this.#failure !== null) throw this.#failure
    if (this.#corruption !== null) throw new CorruptLogError(this.#corruption)
    assert(!this.#flusher.isPaused, `append to ${this.directory} before the truncation was flushed`)
    this.integrity.beforeAppend()
  }

  #onWriteError(error: DiskError): void {
    if (isCausedByFullDisk(error)) {
      const message = isOutOfDescriptors(error)
        ? 'no file descriptor left for the log: raise the limit of open files'
        : 'no space left for the log: enlarge the disk, or delete records'
      this.#options.logger.error({ error, directory: this.directory }, message)
    } else {
      this.#flusher.fail(error)
    }
  }

  #onFailure(error: DiskError): void {
    this.#failure = error
    const { logger } = this.#options
    const markerError = writeSyncFailedMarker(this.#disk, this.directory, this.#flusher.removedNames)
    if (markerError !== null)
      logger.error({ error: markerError }, 'could not write the sync-failed mark for the next start')
    this.#options.onFailed?.(error)
    if (this.#isClosed) return
    const remedy = isOutOfDescriptors(error) ? 'raise the limit of open files' : 'check the disk'
    logger.error({ error, directory: this.directory }, `the log takes no appends: ${remedy}, and restart`)
  }

  /** Rejects all further appends, and reads at or after the corruption's offset. */
  markCorrupt(corruption: Corruption): void {
    if (this.#corruption !== null && this.#corruption.offset <= corruption.offset) return
    this.#minEndOffset = this.logEndOffset
    this.#corruption = corruption
    this.#options.logger.error(
      { ...corruption },
      `the log is damaged: it takes no appends and is not read from there on. ${REPAIR_ADVICE}`,
    )
  }

  #clearCorruption(): void {
    this.#corruption = null
    this.#minEndOffset = NO_OFFSET
  }
}
