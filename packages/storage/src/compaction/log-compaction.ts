/**
 * Compaction of one open log (`cleanup.policy=compact`): the last record of each key stays, with its offset.
 *
 * Owns: how far the log is cleaned, the current run. Must not know: scheduling, where the passes run
 * (`CleaningRun.work`), leadership.
 * Invariants: groups of segments are replaced in offset order, so a tombstone is never dropped before the values that
 * it deletes. During a swap, nothing else removes segments from the log.
 */
import { DiskError, NO_TIMESTAMP, sumField, timestampMs } from '@millrace/base'
import type { Offset, ProducerId, TimestampMs } from '@millrace/base'
import { awaitDiskStep } from '../files/disk-step.ts'
import type { LogConfig } from '../log/log-config.ts'
import type { LogComponents } from '../log/log-components.ts'
import { closeSegments, Segment } from '../segment/segment.ts'
import { findCleanableRange, type CleanableRange } from './cleanable-range.ts'
import type { CleaningTask } from './clean-segments.job.ts'
import { AbandonedCleaningError } from './cleaning-error.ts'
import type { CopyRecordsResult, CopyRecordsTask } from './copy-records.ts'
import { KeyMap } from './key-map.ts'
import type { MapKeysResult } from './map-keys.ts'
import { removeCleanedFiles, swapSegments, syncCleanedFiles } from './segment-swap.ts'

export interface CleaningLimits {
  readonly nowWallMs: number
  /** An upper bound on the current time, if the clock is uncertain. New delete horizons use it. Default: `nowWallMs`. */
  readonly latestWallMs?: number
  readonly highWatermark: Offset
  /** All replicas have reached this offset. Later tombstones must stay, or a lagging replica would miss the deletion. */
  readonly replicatedEndOffset: Offset
}

export interface CleaningRun extends CleaningLimits {
  /** 16 unpredictable bytes for the key hash. */
  readonly seed: Uint8Array
  /** Memory limit of the key map (`log.cleaner.dedupe.buffer.size`). Keys that don't fit are left for the next run. */
  readonly keyMapBytesMax: number
  /** Runs one compaction pass, in this thread or in a worker. */
  work(task: CleaningTask): Promise<MapKeysResult | CopyRecordsResult>
}

export interface CleaningReport {
  readonly bytesBefore: number
  readonly bytesAfter: number
  readonly cleanedEndOffset: Offset
}

/** The type of `Log.compaction`. It omits `onTruncated`, which only the log itself calls. */
export type Compaction = Omit<LogCompaction, 'onTruncated'>

interface LogCompactionOptions {
  readonly cleanedEndOffset: Offset
  /** Whether the log was abandoned because its partition was removed. */
  isAbandoned(): boolean
}

/** Offsets of a segment are relative to its base, as int32. */
const SEGMENT_OFFSETS_MAX = 0x7fffffff
/** A swap holds three descriptors for each segment that it replaces, beyond the thread's budget. Later runs merge further. */
const GROUP_SEGMENTS_MAX = 32

export class LogCompaction {
  readonly #components: LogComponents
  readonly #isAbandoned: () => boolean
  #cleanedEndOffset: Offset
  /** End offset of the segments chosen by the current or the last run. */
  #chosenEndOffset = 0 as Offset
  /** The high watermark when the latest compaction started. That compaction relies on the transaction markers below it. */
  #highWatermark = 0 as Offset
  #wasKeyMapFull = false
  /**
   * Set if compaction kept a tombstone because it is the last committed record. That tombstone can't be dropped until the high
   * watermark passes `endOffset`. Until then, only the other tombstones' delete horizon (`otherHorizonMs`) counts.
   */
  #tailTombstone: { readonly endOffset: Offset; readonly otherHorizonMs: number } | null = null
  /** The key map of the running compaction; null if none is running. */
  #keyMap: KeyMap | null = null
  #isSwapping = false
  #swapWaiters: (() => void)[] = []

  constructor(components: LogComponents, { cleanedEndOffset, isAbandoned }: LogCompactionOptions) {
    this.#components = components
    this.#cleanedEndOffset = cleanedEndOffset
    this.#isAbandoned = isAbandoned
  }

  get cleanedEndOffset(): Offset {
    return this.#cleanedEndOffset
  }

  /** Size of the segments that hold anything written since the last cleaning. */
  get dirtyBytes(): number {
    const dirty = this.#components.segments.all.filter(({ endOffset }) => endOffset > this.#cleanedEndOffset)
    return sumField(dirty, 'sizeBytes')
  }

  /** Whether the last compaction stopped early because its key map was full. If so, the next one is due at once. */
  get wasKeyMapFull(): boolean {
    return this.#wasKeyMapFull && this.#components.log.logStartOffset < this.#chosenEndOffset
  }

  /** The time at which the last compaction ended; `NO_TIMESTAMP` if there was none. */
  get compactedAt(): TimestampMs {
    return this.#components.compactions.compactedAt
  }

  /** All dropped tombstones lie below this offset. A follower that is behind it may have to refetch its whole log. */
  get droppedTombstonesEnd(): Offset {
    return this.#components.compactions.droppedTombstonesEnd
  }

  /** Like `droppedTombstonesEnd`, but without transaction markers where they can be told apart. Consumers need no markers. */
  get deletedKeysEnd(): Offset {
    return this.#components.compactions.deletedKeysEnd
  }

  /**
   * Call this before appending records from a leader that has dropped its tombstones below `leaderDroppedEnd`.
   * @returns false if this log may have missed such a tombstone, and must be truncated fully and fetched again
   */
  tryFollowLeader(leaderDroppedEnd: Offset, leaderDeletedKeysEnd?: Offset): boolean {
    const { logStartOffset, logEndOffset: endOffset } = this.#components.log
    return this.#components.compactions.tryFollowLeader(
      leaderDroppedEnd,
      { isEmpty: logStartOffset === endOffset, endOffset },
      leaderDeletedKeysEnd,
    )
  }

  /** Whether the offsets from `offset` to the log start offset are known to have held nothing that a consumer gets. */
  hasDeletedNoMessages(offset: Offset, logStartOffset: Offset, isCommittedOnly: boolean): boolean {
    const tail = this.#components.compactions.deletedTail
    return (
      tail?.endOffset === logStartOffset &&
      offset >= (isCommittedOnly ? tail.startOffset : tail.markersStartOffset)
    )
  }

  /** Whether compaction may have rewritten this log's batches, so that they can differ between replicas. */
  get isCompacted(): boolean {
    const wasCompacted = this.#cleanedEndOffset > 0 || this.compactedAt >= 0 || this.droppedTombstonesEnd > 0
    return wasCompacted || this.#components.config().cleanupPolicy.includes('compact')
  }

  get isRunning(): boolean {
    return this.#keyMap !== null
  }

  /**
   * Marks the records from `offset` on as not compacted. A repair may bring back records that compaction had removed. Before such
   * a repair, call this and then persist `cleanedEndOffset`.
   */
  markDirtyFrom(offset: Offset): void {
    if (offset < this.#cleanedEndOffset) this.#cleanedEndOffset = offset
  }

  /** Segment files are being swapped, so no segment may be removed. */
  get isSwapping(): boolean {
    return this.#isSwapping
  }

  /**
   * Runs `next` when the current segment swap ends, or at once if no swap is running. The log must not be
   * truncated during a swap.
   */
  afterSwap(next: () => void): void {
    if (this.#isSwapping) this.#swapWaiters.push(next)
    else next()
  }

  onTruncated(endOffset: Offset): void {
    this.#components.compactions.onTruncated(endOffset)
    if (endOffset < this.#cleanedEndOffset) this.#cleanedEndOffset = endOffset
    if (endOffset < this.#highWatermark && this.#components.producers.transactions.hasSeenTransactions)
      this.abandon()
    if (endOffset >= this.#chosenEndOffset) return
    // Stop the current run. Its key map may hold truncated records, and the run would wrongly drop the older records
    // with the same keys.
    this.abandon()
    this.#wasKeyMapFull = false
  }

  /** Stops the current run soon. */
  abandon(): void {
    this.#keyMap?.abandon()
  }

  /** @throws DiskError */
  cleanableRange({ nowWallMs, highWatermark, replicatedEndOffset }: CleaningLimits): CleanableRange {
    const { log, segments, producers, config, compactions, flusher, isHealthy } = this.#components
    // Report nothing to clean while a truncation is pending, or the cleaner would start and abort runs in a busy loop.
    if (!isHealthy() || flusher.isPaused || this.#keyMap !== null || log.integrity.ranges.length > 0)
      return { segments: 0, dirtyRatio: 0, isDue: false }
    const lastStableOffset = producers.transactions.table.lastStableOffset(highWatermark)
    const range = findCleanableRange(segments.all, {
      config: config(),
      nowWallMs,
      clock: this.#components.options.clock,
      stableEndOffset: Math.min(lastStableOffset, log.recoveryPoint) as Offset,
      cleanedEndOffset: this.#cleanedEndOffset,
    })
    const isUnfinished = this.wasKeyMapFull && range.dirtyRatio > 0
    const tail = this.#tailTombstone
    const nextHorizon = tail?.endOffset === highWatermark ? tail.otherHorizonMs : compactions.nextHorizon
    const hasOldTombstones =
      nextHorizon >= 0 && nextHorizon < nowWallMs && replicatedEndOffset >= this.#cleanedEndOffset
    return { ...range, isDue: range.isDue || isUnfinished || (range.segments > 0 && hasOldTombstones) }
  }

  /**
   * Cleans all that can be cleaned now, even if cleaning is not due.
   * @returns null if there is nothing to clean
   * @throws DiskError, DamagedSourceError; AbandonedCleaningError if the log was truncated, shortened or closed
   * meanwhile
   */
  async clean(run: CleaningRun): Promise<CleaningReport | null> {
    const range = this.cleanableRange(run)
    if (range.segments === 0) return null
    const { log, segments, producers } = this.#components
    const bytesBefore = log.sizeBytes
    const chosen = segments.all.slice(0, range.segments)
    const from = this.#cleanedEndOffset
    const dirty = chosen.filter(({ endOffset }) => endOffset > from)
    this.#chosenEndOffset = chosen.at(-1)!.endOffset
    this.#highWatermark = run.highWatermark
    const firstOffset = Math.max(from, chosen[0]!.baseOffset) as Offset
    const map = KeyMap.create(firstOffset, this.#chosenEndOffset, run.keyMapBytesMax, run.seed)
    this.#keyMap = map
    try {
      this.#deleteCleanedFiles()
      const mapped = await this.#mapKeys(run, map, dirty)
      // Flush first, so that all commit markers are durable. Compaction drops older records in favor of a committed transaction's
      // records, which would lose data if a crash then lost that transaction's commit marker.
      if (producers.transactions.hasSeenTransactions && log.recoveryPoint < log.logEndOffset)
        await this.#flush()
      let awaitingMarker: ReadonlySet<ProducerId> = new Set()
      let otherHorizonMs = Infinity
      let tailHorizonMs: number | null = null
      const wanted = chosen.filter(({ baseOffset }) => baseOffset < mapped.endOffset)
      for (const group of groupSegmentsBySize(wanted, this.#components.config())) {
        const copied = await this.#cleanSegmentGroup(run, map, { mapped, awaitingMarker }, group)
        awaitingMarker = copied.awaitingMarker
        otherHorizonMs = Math.min(otherHorizonMs, copied.nextHorizonMs ?? Infinity)
        tailHorizonMs ??= copied.lastRecordHorizonMs
        if (copied.isChanged) await this.#replaceSegments(group, copied, mapped)
        else this.#deleteCleanedFiles()
      }
      // A truncation that was waiting for the last swap to end may have run by now.
      this.#throwIfLogChanged([])
      this.#cleanedEndOffset = mapped.endOffset
      this.#wasKeyMapFull = mapped.endOffset < this.#chosenEndOffset
      this.#tailTombstone = tailHorizonMs === null ? null : { endOffset: run.highWatermark, otherHorizonMs }
      const nextHorizonMs = Math.min(otherHorizonMs, tailHorizonMs ?? Infinity)
      const nextHorizon = nextHorizonMs === Infinity ? NO_TIMESTAMP : timestampMs(nextHorizonMs)
      this.#components.compactions.onCompacted(timestampMs(run.latestWallMs ?? run.nowWallMs), nextHorizon)
      this.#components.compactions.recordSegmentSizes(
        segments.all.slice(0, -1).filter(({ baseOffset }) => baseOffset < mapped.endOffset),
      )
      await this.#flush()
      return { bytesBefore, bytesAfter: log.sizeBytes, cleanedEndOffset: mapped.endOffset }
    } finally {
      this.#keyMap = null
    }
  }

  async #mapKeys(run: CleaningRun, map: KeyMap, dirty: readonly Segment[]): Promise<MapKeysResult> {
    if (dirty.length === 0) return { endOffset: this.#cleanedEndOffset }
    const { options } = this.#components
    return (await this.#runPass(run, dirty, {
      kind: 'map-keys',
      directory: options.directory,
      segments: dirty.map(toSourceSegment),
      aborted: this.#abortedTxnsIn(dirty),
      from: this.#cleanedEndOffset,
      memory: map.memory,
    })) as MapKeysResult
  }

  async #cleanSegmentGroup(
    run: CleaningRun,
    map: KeyMap,
    earlier: Pick<CopyRecordsTask, 'mapped' | 'awaitingMarker'>,
    group: readonly Segment[],
  ): Promise<CopyRecordsResult> {
    this.#throwIfLogChanged(group)
    const { options, config, producers } = this.#components
    const { directory } = options
    const { deleteRetentionMs, indexIntervalBytes } = config()
    const lastOffsets = producers.table.entries.flatMap(({ batches }) => batches.at(-1)?.lastOffset ?? [])
    const copying = this.#runPass(run, group, {
      kind: 'copy-records',
      directory,
      segments: group.map(toSourceSegment),
      memory: map.memory,
      ...earlier,
      aborted: this.#abortedTxnsIn(group),
      lastOffsets: new Set(lastOffsets),
      nowWallMs: run.nowWallMs,
      deleteRetentionMs: deleteRetentionMs + (run.latestWallMs ?? run.nowWallMs) - run.nowWallMs,
      tombstonesEndOffset: run.replicatedEndOffset,
      lastCommittedOffset: (run.highWatermark - 1) as Offset,
      indexIntervalBytes,
    })
    try {
      return (await copying) as CopyRecordsResult
    } catch (error) {
      // The disk may be full, so free the space.
      this.#deleteCleanedFiles()
      throw error
    }
  }

  async #runPass(
    run: CleaningRun,
    sources: readonly Segment[],
    task: CleaningTask,
  ): Promise<MapKeysResult | CopyRecordsResult> {
    try {
      return await run.work(task)
    } catch (error) {
      // If retention or a truncation removed a file during the pass, report that instead of a disk error.
      this.#throwIfLogChanged(sources)
      throw error
    }
  }

  async #replaceSegments(
    group: readonly Segment[],
    copied: CopyRecordsResult,
    mapped: MapKeysResult,
  ): Promise<void> {
    const { options, segments, flusher, reader, compactions, producers } = this.#components
    const { disk, directory } = options
    const replaced = group.map(({ baseOffset }) => baseOffset)
    const base = replaced[0]!
    try {
      if (compactions.markTombstonesDropped(copied.droppedTombstonesEnd, copied.deletedKeysEnd))
        await this.#flush()
      // The cleaned segment can be larger than the old one, because adding a delete horizon makes a batch larger.
      if (compactions.hasGrown(copied.segment)) {
        compactions.onResized(copied.segment)
        await this.#flush()
      }
      // Flush first, so that journal replay can't write old records into the cleaned segment, which reuses the file name.
      if (flusher.isJournaled(group)) await this.#flush()
      this.#throwIfLogChanged(group)
      const arrivedMs = Math.max(...group.map(({ arrival }) => arrival.read(options.clock)))
      await syncCleanedFiles(disk, directory, base, arrivedMs)
      this.#throwIfLogChanged(group)
      producers.transactions.aborted.beforeSwap(replaced)
    } catch (error) {
      this.#deleteCleanedFiles()
      throw error
    }
    // Readers use the old segments until the new one has its final name.
    for (const segment of group) segment.keepOpen()
    this.#isSwapping = true
    try {
      await swapSegments({
        disk,
        directory,
        replaced,
        onRemoved: (paths) => flusher.markRemoved(paths),
        onReplaced: () => {
          segments.replace(group, Segment.open(disk, directory, base, { state: copied.segment }))
          for (const segment of group) flusher.forgetSegment(segment)
          reader.clearPositionCache()
          producers.onSwapped(replaced, mapped.endOffset)
          closeSegments(group)
        },
        isAbandoned: this.#isAbandoned,
      })
    } catch (error) {
      if (error instanceof DiskError) flusher.fail(error)
      throw error
    } finally {
      this.#isSwapping = false
      const waiting = this.#swapWaiters
      this.#swapWaiters = []
      for (const next of waiting) next()
    }
  }

  /** Flushes the log, including its compaction history. @throws DiskError, AbandonedCleaningError */
  async #flush(): Promise<void> {
    const { flusher, options } = this.#components
    try {
      await awaitDiskStep((done) => flusher.requestFlush(done))
    } catch (error) {
      if (!this.#isAbandoned()) throw error
      throw new AbandonedCleaningError(`${options.directory} is gone`)
    }
  }

  #deleteCleanedFiles(): void {
    const { options, isClosed } = this.#components
    // The directory of a closed log may belong to another log by now.
    if (!isClosed()) removeCleanedFiles(options.disk, options.directory)
  }

  /** Throws if the log has changed. Retention and truncation keep running while records are copied. */
  #throwIfLogChanged(group: readonly Segment[]): void {
    const { segments, flusher, isHealthy, options } = this.#components
    const closed = new Set(segments.all.slice(0, -1))
    if (
      !isHealthy() ||
      flusher.isPaused ||
      this.#keyMap!.isAbandoned ||
      !group.every((segment) => closed.has(segment))
    )
      throw new AbandonedCleaningError(`${options.directory} changed while it was cleaned`)
  }

  #abortedTxnsIn(segments: readonly Segment[]): CleaningTask['aborted'] {
    return this.#components.producers.transactions.aborted.findOverlapping(
      segments[0]!.baseOffset,
      segments.at(-1)!.endOffset,
    )
  }
}

function toSourceSegment({
  baseOffset,
  writtenEndOffset,
  writtenBytes,
}: Segment): CleaningTask['segments'][number] {
  return { baseOffset, endOffset: writtenEndOffset, sizeBytes: writtenBytes }
}

/** Groups adjacent segments so that each group fits into one segment, even if no record is removed. */
function groupSegmentsBySize(segments: readonly Segment[], { segmentBytes }: LogConfig): Segment[][] {
  const groups: Segment[][] = []
  let bytes = 0
  for (const segment of segments) {
    const group = groups.at(-1)
    const offsets = group === undefined ? 0 : segment.endOffset - group[0]!.baseOffset
    bytes += segment.sizeBytes
    const fits = bytes <= segmentBytes && offsets <= SEGMENT_OFFSETS_MAX
    if (group !== undefined && fits && group.length < GROUP_SEGMENTS_MAX) group.push(segment)
    else {
      groups.push([segment])
      bytes = segment.sizeBytes
    }
  }
  return groups
}
