/**
 * The producers of an open log and their transactions, with their snapshots on disk.
 *
 * Owns: the table, the `.snapshot` files of the directory. Must not know: leadership, when segments roll.
 * Invariants: every listed snapshot matches the current log up to its offset. Snapshots are only an optimization, so a
 * full disk just makes recovery slower.
 */
import { BufferPool, DiskError, NO_OFFSET } from '@millrace/base'
import type { Clock, Disk, Logger, Offset } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import type { Flusher } from '../flush/flusher.ts'
import type { Segment } from '../segment/segment.ts'
import type { EndedProducers } from '../transaction/ended-producers.ts'
import { LogTransactions } from '../transaction/log-transactions.ts'
import { NO_TRANSACTIONS } from '../transaction/transaction-table.ts'
import type { TxnIndexCache } from '../transaction/txn-index-cache.ts'
import type { AbortedTransaction } from '../transaction/txn-index.ts'
import { fromStoredTime, toStoredTime, UNKNOWN_LAST_SEEN } from './last-seen.ts'
import type { EarlierProducer } from './producer-entry.ts'
import type { RecoveredProducers } from './producer-recovery.ts'
import { replayProducers } from './producer-replay.ts'
import type { ProducerReplayOptions, ReplayedProducers, ReplayedSegment } from './producer-replay.ts'
import { PRODUCER_ID_EXPIRATION_MS, ProducerTable } from './producer-table.ts'
import type { ProducerTracker } from './producer-tracker.ts'
import { snapshotPath, writeSnapshot } from './snapshot-file.ts'

export interface LogProducersOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly logger: Logger
  readonly segments: { readonly all: readonly Segment[] }
  readonly directory: string
  readonly flusher: Flusher
  /** `producer.id.expiration.ms` */
  readonly expirationMs?: number | undefined
  readonly endedProducers?: EndedProducers | undefined
  readonly txnIndexCache?: TxnIndexCache | undefined
  /** False for logs without producers. Batches are then not inspected. */
  readonly isTracking: boolean
  /** Compaction may have removed transaction markers below this offset. */
  readonly droppedTombstonesEnd: () => Offset
}

/** Snapshots within a segment shorten the replay after a truncation, which blocks the shard. */
const SNAPSHOTS_PER_SEGMENT = 8
/**
 * How many of the latest snapshots are kept, besides those at segment starts. Two are needed, because a truncation may
 * cut the log to just before the newest snapshot.
 */
const RECENT_SNAPSHOTS_KEPT = 2
/**
 * Approximate size of one producer in a snapshot, used to estimate the snapshot's size. A new snapshot is taken only
 * after the log has grown by more than that size.
 */
const SNAPSHOT_BYTES_PER_PRODUCER = 128

/** The size of the buffer pool that is used while rebuilding producer state from the log. */
const SCAN_POOL_BYTES = 2 * 2 ** 20

export class LogProducers {
  readonly table: ProducerTable
  readonly transactions: LogTransactions
  readonly #options: LogProducersOptions
  /** An offset at or past the end of the last batch with a producer id. */
  #endOffset: Offset
  /** Offsets of the snapshots on disk, in order. */
  #snapshots: readonly Offset[]
  #bytesSinceSnapshot = 0
  /** The `.txnindex` files no longer match the snapshots. Until the next snapshot, a recovery has to rebuild them. */
  #areSnapshotsOutdated: boolean
  /** Recovery found producers that are in no snapshot. Until they are in one, each crash begins their expiry again. */
  #hasUnsavedTimes: boolean

  constructor(options: LogProducersOptions, recovered: RecoveredProducers) {
    this.#options = options
    const expirationMs = options.expirationMs ?? PRODUCER_ID_EXPIRATION_MS
    const lastSeenOf = fromStoredTime(options.clock)
    const entries = recovered.entries.map((entry) => ({ ...entry, lastSeenMs: lastSeenOf(entry.lastSeenMs) }))
    this.table = new ProducerTable(entries, { expirationMs, ended: options.endedProducers })
    this.transactions = new LogTransactions(
      { ...options, replayAborted: (baseOffset) => this.#rebuildAbortedTxns(baseOffset) },
      recovered.transactions,
      recovered.txnIndexes,
    )
    this.#areSnapshotsOutdated = recovered.hasRebuiltTxnIndexes
    this.#hasUnsavedTimes = recovered.entries.some(({ lastSeenMs }) => lastSeenMs >= UNKNOWN_LAST_SEEN)
    this.#endOffset = recovered.endOffset
    this.#snapshots = recovered.snapshots
  }

  /** Updates the producer and transaction state for a batch that has its offsets but is not written yet. */
  onStaged(batch: RecordBatchView): void {
    if (batch.producerId < 0 || !this.#options.isTracking) return
    this.table.stage(batch, this.#options.clock.monoMs())
    this.transactions.onStaged(batch)
    this.#endOffset = (batch.lastOffset + 1) as Offset
  }

  /** Undoes the state changes of the staged batches, after their write has failed. */
  rollBack(): void {
    this.table.rollBack()
    this.transactions.rollBack()
  }

  /**
   * Call this once the staged batches are written to the segment. Takes a snapshot if one is due.
   * @param bytes the size of those batches
   * @throws DiskError, except for a lack of space; the log itself is intact either way
   */
  onWritten(bytes: number, segmentBytes: number, segments: readonly ReplayedSegment[]): void {
    this.table.onWritten()
    this.transactions.onWritten(segments.at(-1)!.baseOffset)
    this.#bytesSinceSnapshot += bytes
    const { size } = this.table
    const isDue =
      this.#bytesSinceSnapshot >=
      Math.max(segmentBytes / SNAPSHOTS_PER_SEGMENT, size * SNAPSHOT_BYTES_PER_PRODUCER)
    if ((size > 0 && isDue) || this.#areSnapshotsOutdated)
      this.takeSnapshot(segments.at(-1)!.endOffset, segments)
  }

  /**
   * Writes a snapshot at the log's end, which must have nothing staged. It becomes durable with the next flush. Only
   * the snapshots at segment starts and the latest ones are kept. An empty log without producers gets no snapshot.
   * @throws DiskError, except for a lack of space
   */
  takeSnapshot(endOffset: Offset, segments: readonly ReplayedSegment[]): void {
    if (!this.#options.isTracking) return
    this.#bytesSinceSnapshot = 0
    this.removeExpired()
    const isBlank = endOffset === segments[0]?.baseOffset && this.table.entries.length === 0
    const isUpToDate = this.#snapshots.includes(endOffset) && !this.#areSnapshotsOutdated
    this.#areSnapshotsOutdated = false
    this.#hasUnsavedTimes = false
    if (!isBlank && !isUpToDate) this.#writeSnapshot(endOffset)
    const bases = new Set(segments.map(({ baseOffset }) => baseOffset))
    const latest = this.#snapshots.slice(-RECENT_SNAPSHOTS_KEPT)
    // Keep the snapshots of dropped segments until `deleteSnapshotsBefore`, because a crash could still restore the segments.
    const first = segments[0]?.baseOffset ?? 0
    this.#retainSnapshots((offset) => latest.includes(offset) || bases.has(offset) || offset < first)
  }

  /** The offset from which producer state would have to be rebuilt after a truncation to `endOffset`. */
  replayStartOffset(endOffset: Offset): number {
    return this.#endOffset <= endOffset
      ? endOffset
      : (this.#snapshots.findLast((offset) => offset <= endOffset) ?? 0)
  }

  /** Rebuilds the producer state after the log was truncated to `endOffset`. @throws DiskError */
  onTruncated(endOffset: Offset, segments: readonly ReplayedSegment[]): void {
    this.#retainSnapshots((offset) => offset <= endOffset)
    // If none of the truncated batches had a producer id, no replay is needed.
    if (this.#endOffset <= endOffset) return
    const replayed = this.#replay({ segments })
    const lastSeenOf = fromStoredTime(this.#options.clock)
    const entries = replayed.entries.map((entry) => {
      const lastSeenMs = this.table.get(entry.producerId)?.lastSeenMs ?? lastSeenOf(entry.lastSeenMs)
      return { ...entry, lastSeenMs }
    })
    this.table.replaceAll(entries)
    this.#endOffset = replayed.endOffset
    this.removeExpired()
    this.transactions.onTruncated(endOffset, replayed.transactions)
    // Fail the log, because transaction state after the corruption is unknown. The next startup reports and repairs it.
    const { corruption } = replayed
    if (corruption !== null) throw new DiskError('EIO', corruption.path, `replay (${corruption.reason})`)
  }

  /** Updates the aborted transaction indexes after compaction has replaced the segments at `bases`. @throws DiskError */
  onSwapped(bases: readonly Offset[], cleanedEndOffset: Offset): void {
    if (!this.transactions.aborted.onSwapped(bases, cleanedEndOffset)) return
    this.#areSnapshotsOutdated = true
    this.transactions.aborted.write()
  }

  onLogReset(offset: Offset): void {
    this.table.replaceAll([])
    this.#endOffset = offset
    this.transactions.onTruncated(0 as Offset, NO_TRANSACTIONS)
    this.#retainSnapshots(() => false)
  }

  /** Initializes an empty log with the producer state that another replica had at `offset`. @throws DiskError */
  seedState(offset: Offset, tracker: ProducerTracker): void {
    const lastSeenMs = this.#options.clock.monoMs()
    this.table.replaceAll(tracker.entries.map((entry) => ({ ...entry, lastSeenMs })))
    this.transactions.onTruncated(0 as Offset, tracker.transactions)
    this.#writeSnapshot(offset)
  }

  /** The producers' batches below `offset`, for a replica whose log begins there. */
  listBefore(offset: Offset): EarlierProducer[] {
    const nowMs = this.#options.clock.monoMs()
    return this.table.entries.flatMap(
      ({ producerId, producerEpoch, coordinatorEpoch, lastSeenMs, ...entry }) => {
        const batches = entry.batches.filter(({ lastOffset }) => lastOffset < offset)
        const idleMs = Math.floor(nowMs - lastSeenMs)
        return batches.length === 0 ? [] : { producerId, producerEpoch, coordinatorEpoch, batches, idleMs }
      },
    )
  }

  /** Adds the producers from the leader's `listBefore` that this empty log doesn't know, and starts a flush. */
  adopt(producers: readonly EarlierProducer[]): void {
    const { clock, segments, flusher } = this.#options
    const unknown = producers
      .filter(({ producerId }) => this.table.get(producerId) === undefined)
      .map(({ idleMs, ...producer }) => ({
        ...producer,
        lastTimestamp: producer.batches.at(-1)!.timestamp,
        currentTxnFirstOffset: NO_OFFSET,
        lastSeenMs: clock.monoMs() - idleMs,
      }))
    if (unknown.length === 0) return
    this.table.replaceAll([...this.table.entries, ...unknown])
    flusher.runOrFailLog(() => this.#writeSnapshot(segments.all.at(-1)!.endOffset))
    // The flusher itself fails the log if this flush fails.
    flusher.requestFlush(() => {})
  }

  /** Call this once the segments below `firstBaseOffset` are durably deleted. @throws DiskError */
  deleteSnapshotsBefore(firstBaseOffset: Offset): void {
    this.#retainSnapshots((offset) => offset >= firstBaseOffset)
  }

  removeExpired(): void {
    this.table.expire(this.#options.clock.monoMs())
  }

  /** Call this periodically, while nothing is staged. @throws DiskError, except for a lack of space */
  maybeSaveTimes(): void {
    const { all } = this.#options.segments
    if (this.#hasUnsavedTimes) this.takeSnapshot(all.at(-1)!.endOffset, all)
  }

  /** Releases this log's entries in the caches that the shard's logs share. */
  close(): void {
    this.table.unmarkAllEvictable()
    this.transactions.aborted.close()
  }

  #replay(how: Pick<ProducerReplayOptions, 'segments' | 'txnIndexes' | 'verifiesAll'>): ReplayedProducers {
    const { disk, directory, droppedTombstonesEnd, endedProducers } = this.#options
    return replayProducers({
      ...how,
      disk,
      directory,
      pool: new BufferPool({ maxPooledBytes: SCAN_POOL_BYTES }),
      snapshots: this.#snapshots.filter((offset) => offset <= how.segments.at(-1)!.endOffset),
      droppedTombstonesEnd: droppedTombstonesEnd(),
      endedProducersMax: endedProducers?.replayMax,
    })
  }

  /** Blocks the shard while it reads the segment. @throws DiskError */
  #rebuildAbortedTxns(base: Offset): AbortedTransaction[] {
    const { directory, logger, segments } = this.#options
    const found: AbortedTransaction[] = []
    const { corruption } = this.#replay({
      segments: segments.all
        .filter(({ baseOffset }) => baseOffset <= base)
        .map(({ baseOffset, writtenEndOffset: endOffset, writtenBytes: sizeBytes, offsetIndex }) => ({
          baseOffset,
          endOffset,
          sizeBytes,
          offsetIndex,
        })),
      verifiesAll: true,
      txnIndexes: {
        tryStartAt: (offset) => offset <= base,
        addAborted(baseOffset, aborted) {
          if (baseOffset === base) found.push(aborted)
        },
        digests: () => [],
      },
    })
    if (corruption !== null) throw new DiskError('EIO', corruption.path, `replay (${corruption.reason})`)
    // If the segment was compacted, the rebuilt index may no longer match its digest in the producer snapshots.
    this.#areSnapshotsOutdated = true
    logger.warn({ directory, baseOffset: base }, 'a corrupt index of aborted transactions was rebuilt')
    return found
  }

  #writeSnapshot(offset: Offset): void {
    const { disk, directory, flusher, clock } = this.#options
    const { table, aborted } = this.transactions
    const storedOf = toStoredTime(clock)
    const snapshot = {
      entries: this.table.entries.map((entry) => ({ ...entry, lastSeenMs: storedOf(entry.lastSeenMs) })),
      transactions: table.state,
      txnIndexes: aborted.prepareSnapshot(),
    }
    // Forget any older snapshot at this offset first, because the write destroys that file even if it fails.
    this.#snapshots = this.#snapshots.filter((other) => other !== offset)
    flusher.forgetFile(snapshotPath(directory, offset))
    if (!writeSnapshot(disk, directory, offset, snapshot)) return
    this.#snapshots = [...this.#snapshots, offset].toSorted((a, b) => a - b)
    flusher.markFileDirty(snapshotPath(directory, offset))
    flusher.markDirectoryDirty(directory)
  }

  #retainSnapshots(isKept: (offset: Offset) => boolean): void {
    const { disk, directory, flusher } = this.#options
    const gone = this.#snapshots.filter((offset) => !isKept(offset))
    if (gone.length === 0) return
    this.#snapshots = this.#snapshots.filter(isKept)
    flusher.markRemoved(gone.map((offset) => snapshotPath(directory, offset)))
    for (const offset of gone) {
      const path = snapshotPath(directory, offset)
      flusher.forgetFile(path)
      if (disk.exists(path)) disk.unlink(path)
    }
  }
}
