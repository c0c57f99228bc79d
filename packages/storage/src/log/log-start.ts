/**
 * The start of a log. Retention, DeleteRecords and a leader's new log start offset move it forward.
 *
 * Owns: the log start offset. Must not know: why the start moves, truncation at the log's end.
 * Invariant: the start never goes back, even after a crash, unless the whole log starts over.
 */
import { assert } from '@millrace/base'
import type { Offset } from '@millrace/base'
import type { LogCompaction } from '../compaction/log-compaction.ts'
import { catchDiskError, type DiskCallback } from '../files/disk-step.ts'
import type { Segment } from '../segment/segment.ts'
import { findDeletedTail } from './deleted-tail.ts'
import type { LogComponents } from './log-components.ts'
import {
  findDeletionReasons,
  logSegmentDeletion,
  type RetentionConfig,
  type DeletionReason,
} from './retention.ts'

export interface LogStartOptions extends LogComponents {
  readonly compaction: Pick<LogCompaction, 'isSwapping'>
}

export class LogStart {
  #offset: Offset
  readonly #components: LogStartOptions
  /** The number of flushes that must finish before the log start offset can be checkpointed. */
  #pendingFlushes = 0
  readonly #waiting: DiskCallback[] = []

  constructor(parts: LogStartOptions, offset: Offset) {
    this.#components = parts
    this.#offset = offset
  }

  get offset(): Offset {
    return this.#offset
  }

  get canCheckpoint(): boolean {
    return this.#pendingFlushes === 0
  }

  /** Sets the log start offset after a full truncation. The caller makes it durable. */
  resetTo(offset: Offset): void {
    this.#offset = offset
  }

  /** See `Log.advanceLogStart`. */
  advance(offset: Offset, done?: DiskCallback): void {
    const { log, segments, compaction, flusher, producers, isHealthy } = this.#components
    assert(offset <= log.logEndOffset, `log start ${offset} is past the log's end ${log.logEndOffset}`)
    const { all } = segments
    // Recovery discards a closed segment below the start unread. If the active segment is deleted whole, a roll and a power cut
    // can follow at any time, so its producers need a durable snapshot first.
    const deletesAll = offset > this.#offset && offset === log.logEndOffset
    const needsSnapshot = deletesAll && producers.table.size > 0 && isHealthy() && !flusher.isPaused
    if (needsSnapshot) flusher.runOrFailLog(() => producers.takeSnapshot(offset, all))
    const hasNewTail = this.#raiseTo(offset)
    const kept = all.findIndex(
      (segment, index) => segment.endOffset > this.#offset || index === all.length - 1,
    )
    // Don't drop segments while compaction is swapping them. A later call drops those below the log start offset.
    this.#dropOldestSegments(compaction.isSwapping ? 0 : kept, done, needsSnapshot || hasNewTail)
  }

  /** See `Log.releaseDeletedRecords`. */
  releaseDeletedRecords(isUrgent: boolean): void {
    const { segments, appender, dropped, flusher, isHealthy } = this.#components
    if (!isHealthy()) return
    if (isUrgent) dropped.purge(Infinity)
    if (!flusher.isPaused && segments.active.endOffset <= this.#offset) appender.rollToDelete()
  }

  /** See `Log.applyRetention`. */
  applyRetention(nowWallMs: number, highWatermark: Offset, rule?: RetentionConfig): number {
    const { options, segments, appender, dropped, flusher, producers, compaction } = this.#components
    const { isHealthy } = this.#components
    if (!isHealthy()) return 0
    dropped.purge(options.clock.monoMs())
    // Check this only after the purge, because a paused flusher may be waiting for the disk space that the purge frees.
    if (flusher.isPaused || compaction.isSwapping) return 0
    producers.removeExpired()
    if (!appender.hasStaged) producers.maybeSaveTimes()
    // Skip retention until the log start offset is checkpointed. On a slow disk, more deletions could delay that for ever.
    if (!this.canCheckpoint) return 0
    const deletionReasons = this.#findDeletableSegments(nowWallMs, highWatermark, rule)
    if (deletionReasons.length === segments.all.length && !appender.rollToDelete()) deletionReasons.pop()
    const count = deletionReasons.length
    if (count === 0 && dropped.pendingRename.length === 0) return 0
    const hasNewTail = this.#raiseTo(segments.all[count]!.baseOffset)
    if (count > 0)
      logSegmentDeletion(options.logger, options.directory, segments.all, deletionReasons, rule !== undefined)
    this.#dropOldestSegments(count, undefined, hasNewTail)
    return count
  }

  /** See `Log.startAfterRetention`. */
  startAfterRetention(nowWallMs: number, highWatermark: Offset, rule?: RetentionConfig): Offset {
    const { segments } = this.#components
    return (
      segments.all[this.#findDeletableSegments(nowWallMs, highWatermark, rule).length - 1]?.endOffset ??
      this.#offset
    )
  }

  /** @returns whether the log has a new `DeletedTail`, which the next flush saves */
  #raiseTo(offset: Offset): boolean {
    if (offset <= this.#offset) return false
    const { options, compactions, flusher, isHealthy } = this.#components
    const before = compactions.deletedTail
    if (options.tracksProducers !== false && isHealthy() && !flusher.isPaused) {
      // Unreadable records must not prevent their own deletion. They count as messages.
      const error = catchDiskError(() => {
        const tail = findDeletedTail(this.#components, offset)
        if (tail !== null) compactions.onStartDeleted(tail)
      })
      if (error !== null) options.logger.warn({ error }, 'the last deleted records could not be read')
    }
    this.#offset = offset
    return compactions.deletedTail !== before
  }

  #findDeletableSegments(nowWallMs: number, highWatermark: Offset, rule?: RetentionConfig): DeletionReason[] {
    const { segments, options, config } = this.#components
    return findDeletionReasons(segments.all, {
      config: { ...config(), ...rule },
      nowWallMs,
      highWatermark,
      logStartOffset: this.#offset,
      isLocal: rule !== undefined,
      clock: options.clock,
    })
  }

  /** Removes the first `count` segments. Their files are deleted once the new start is durable. */
  #dropOldestSegments(count: number, done: DiskCallback = () => undefined, hasNewFile = false): void {
    const { log, segments, flusher, dropped, reader } = this.#components
    const isJournaled = count > 0 && flusher.isJournaled(segments.all.slice(0, count))
    if (count > 0) {
      const removed = segments.removeFirst(count)
      for (const segment of removed) flusher.forgetSegment(segment)
      dropped.add(removed)
      reader.clearPositionCache()
    }
    // The producer state of the dropped segments survives only in the snapshot at the first remaining segment. So flush
    // first, unless an earlier flush has made that snapshot durable. Continue even if the flush fails. On a full disk,
    // freeing space matters more than the snapshot.
    const isSnapshotDurable = log.recoveryPoint > segments.first.baseOffset || log.producers.length === 0
    // Also flush if a dropped segment has journal entries. That segment's file stays open, and so uses disk space, until the next
    // flush.
    const needsFlush = hasNewFile || (count > 0 && (!isSnapshotDurable || isJournaled))
    if (needsFlush) this.#flushThenPersist(done)
    else if (this.canCheckpoint) this.#persistStartOffset(done)
    else this.#waiting.push(done)
  }

  /**
   * Flushes the log, then checkpoints the log start offset. It also waits for the flushes of overlapping calls, because a
   * checkpoint always writes the latest log start offset, which a later call may have raised.
   */
  #flushThenPersist(done: DiskCallback): void {
    const { flusher, isClosed } = this.#components
    this.#pendingFlushes++
    this.#waiting.push(done)
    flusher.requestFlush((error) => {
      if (--this.#pendingFlushes > 0) return
      for (const waiter of this.#waiting.splice(0)) {
        // If the log was closed meanwhile, the code that closed it checkpoints the log start offset.
        if (isClosed()) waiter(error)
        else this.#persistStartOffset(waiter)
      }
    })
  }

  #persistStartOffset(done: DiskCallback): void {
    const { log, options, dropped, flusher, isClosed } = this.#components
    const startOffset = this.#offset
    const renameable = [...dropped.pendingRename]
    options.checkpoints.persistLogStartOffset(log, (error) => {
      if (error !== null)
        options.logger.error({ error }, 'the log start offset was not written: segments stay')
      else if (!isClosed()) flusher.runOrFailLog(() => this.#onStartOffsetDurable(startOffset, renameable))
      done(error)
    })
  }

  /** Discards the epochs, snapshots and segment files below the start, which is now durable. */
  #onStartOffsetDurable(startOffset: Offset, removed: readonly Segment[]): void {
    const { options, segments, epochs, dropped, producers, config } = this.#components
    epochs.truncateFromStart(startOffset)
    // Forget these segments' aborted transactions only now. Until now a crash could have brought the segments back, so producer
    // snapshots had to list those transactions.
    const leaving = removed.filter((segment) => dropped.pendingRename.includes(segment))
    producers.transactions.aborted.forget(leaving.map(({ baseOffset }) => baseOffset))
    dropped.renameToDeleted(removed, options.clock.monoMs() + config().fileDeleteDelayMs)
    producers.deleteSnapshotsBefore((dropped.pendingRename[0] ?? segments.first).baseOffset)
  }
}
