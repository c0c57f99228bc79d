/**
 * Repairs a corrupt range by writing a new segment file: the old bytes before the range, the replacement, and the old bytes after
 * it. That is needed if the replacement has a different size, as in compacted logs, or if the old file can't be written.
 *
 * Must not know: where the replacement comes from.
 * Invariant: a single rename replaces the segment. Before that rename, the new file is durable, and all files derived from the
 * old file, such as its indexes, are durably deleted. Recovery rebuilds the derived files. After a crash before the rename,
 * recovery also deletes the new file.
 */
import { DiskError, type FileId, type Offset, type ProducerId } from '@millrace/base'
import { buildEmptyBatch, RecordBatchView } from '@millrace/record'
import { awaitDiskStep, catchDiskError } from '../files/disk-step.ts'
import { FileSuffix, parseSegmentFileName } from '../files/file-name.ts'
import { readFully, withFile, writeFully } from '../files/transfer.ts'
import { syncFailureCounter, syncDirectory } from '../flush/failed-sync.ts'
import { TEMPORARY_SUFFIX } from '../flush/replace-file.ts'
import type { LogComponents } from '../log/log-components.ts'
import type { Log } from '../log/log.ts'
import { storeArrivalTime } from '../segment/arrival-time.ts'
import { transactionChangeOf } from '../transaction/transaction-table.ts'
import type { CorruptRange } from './log-integrity.ts'
import type { LogScanner } from './log-scanner.ts'
import { SEGMENT_BYTES_MAX } from './in-place-repair.ts'
import {
  tombstonesAppliedBelow,
  type CompactionProgress,
  canSpliceCopy,
  type ReplacementBatches,
} from './replacement-batches.ts'
import { tolerateBadBlocks } from './segment-verifier.ts'

/** The new file is written and fsynced in chunks of this size, because one large fsync would delay producers' flushes. */
const STEP_BYTES = 2 ** 20

export class SegmentRewrite {
  /** The next offset to replace. */
  offset: Offset
  readonly #log: Log
  readonly #components: LogComponents
  readonly #scanner: LogScanner
  readonly #range: CorruptRange
  readonly #throwIfLogChanged: () => void
  readonly #path: string
  #file: FileId | null = null
  #bytes = 0
  /** The lowest `tombstonesAppliedBelow` of the log copies that supplied batches. */
  #tombstonesAppliedBelow: number
  #droppedTombstonesEnd = 0
  /** The last offset of each transaction that has no marker yet. */
  readonly #openTransactions = new Map<ProducerId, Offset>()

  /** The log must not be compacted until the rewrite has ended. */
  constructor(log: Log, scanner: LogScanner, range: CorruptRange) {
    this.#log = log
    this.#components = log.integrity.parts
    this.#scanner = scanner
    this.#range = range
    this.#throwIfLogChanged = scanner.createChangeGuard(range.segment)
    this.#path = `${log.directory}/repair${TEMPORARY_SUFFIX}`
    this.offset = range.offset
    this.#tombstonesAppliedBelow =
      range.offset <= log.logStartOffset ? Infinity : tombstonesAppliedBelow(log.compaction)
  }

  canAppend({ bytes, offset, endOffset }: ReplacementBatches, copy: CompactionProgress): boolean {
    return (
      offset === this.offset &&
      copy.droppedTombstonesEnd < Infinity &&
      Math.max(this.#bytes, this.#range.position) + bytes.length <= SEGMENT_BYTES_MAX &&
      canSpliceCopy(this.#tombstonesAppliedBelow, copy, offset, endOffset) &&
      canSpliceCopy(tombstonesAppliedBelow(copy), this.#log.compaction, this.#range.endOffset, Infinity)
    )
  }

  /** @throws DiskError, LogChangedError */
  async write({ bytes, offset, endOffset }: ReplacementBatches, copy: CompactionProgress): Promise<void> {
    if (this.#file === null) await this.#startNewFile()
    await this.#appendAndSync(bytes)
    const batch = new RecordBatchView(bytes)
    for (let at = 0; at < bytes.length; at = batch.end) this.#trackTransaction(batch.at(bytes, at), Infinity)
    this.offset = endOffset
    this.#tombstonesAppliedBelow = Math.min(
      this.#tombstonesAppliedBelow,
      Math.max(offset, tombstonesAppliedBelow(copy)),
    )
    if (copy.droppedTombstonesEnd > offset)
      this.#droppedTombstonesEnd = Math.min(copy.droppedTombstonesEnd, endOffset)
  }

  /** Replaces the whole range with a batch without records. @throws DiskError, LogChangedError */
  async writeEmpty(): Promise<void> {
    const { offset, endOffset } = this.#range
    const last = (endOffset - 1) as Offset
    await this.#startNewFile()
    if (offset < endOffset)
      await this.#appendAndSync(buildEmptyBatch(offset, last, this.#components.epochs.epochAt(last)))
    this.offset = endOffset
  }

  /**
   * Completes the new segment file.
   * @returns true if the file is ready; the caller must then close the log and call `swap`. False if the new file can't be used.
   * @throws DiskError, LogChangedError
   */
  async finish(): Promise<boolean> {
    const { options, compactions } = this.#components
    const droppedEnd = Math.max(this.#droppedTombstonesEnd, compactions.droppedTombstonesEnd)
    // Check that no transaction would be left without its commit or abort marker. The new file can mix data from several
    // replicas. One of them may still have a transaction's records, while compaction on another has already dropped the marker.
    for (const [producerId, offset] of this.#openTransactions)
      if (offset >= droppedEnd) this.#openTransactions.delete(producerId)
    if (droppedEnd > this.#range.offset) await this.#scanTransactions(this.offset, Infinity, 0)
    if (droppedEnd > this.#range.offset && this.#openTransactions.size > 0) return false
    await this.#copyFromOldFile(this.#range.endPosition, Infinity)
    if (this.#bytes > SEGMENT_BYTES_MAX) return false
    const { segment } = this.#range
    if (segment !== null) {
      compactions.onResized({ ...segment.state, sizeBytes: this.#bytes })
      // The old file may be unreadable, which must not stop its repair.
      catchDiskError(() => storeArrivalTime(options.disk, this.#file!, segment.arrival.read(options.clock)))
    }
    compactions.markTombstonesDropped(this.#droppedTombstonesEnd as Offset)
    this.#log.compaction.markDirtyFrom(this.#tombstonesAppliedBelow as Offset)
    await awaitDiskStep((done) => options.checkpoints.persistRecoveryPoint(this.#log, done))
    this.#throwIfLogChanged()
    this.#closeFile()
    return true
  }

  /** @throws DiskError */
  async swap(): Promise<void> {
    const { disk } = this.#components.options
    const { directory, compaction } = this.#log
    const { path, offset } = this.#range
    const syncFailuresBefore = syncFailureCounter(disk, directory)
    const syncNames = (): Promise<void> =>
      awaitDiskStep((done) => syncDirectory(disk, directory, syncFailuresBefore, done))
    removeIndexes(this.#log, path)
    // Delete the later producer snapshots, so that recovery rebuilds the `.txnindex` files. The replacement batches may contain
    // aborted records that this log had compacted away.
    for (const { name } of compaction.isCompacted ? disk.list(directory) : []) {
      const file = parseSegmentFileName(name)
      if (file?.suffix === FileSuffix.producerSnapshot && file.baseOffset > offset)
        disk.unlink(`${directory}/${name}`)
    }
    await syncNames()
    disk.rename(this.#path, path)
    await syncNames()
  }

  /** Removes an unfinished file. @throws DiskError */
  discard(): void {
    if (this.#file === null) return
    this.#closeFile()
    // The directory of a closed log may belong to another log by now.
    if (!this.#components.isClosed()) this.#components.options.disk.unlink(this.#path)
  }

  async #startNewFile(): Promise<void> {
    const { disk } = this.#components.options
    const { segment, offset, position } = this.#range
    this.#throwIfLogChanged()
    // Check the free space first. Otherwise each attempt would fill the disk, and fail the appends of other logs.
    if (disk.freeBytes(this.#log.directory) < (segment?.writtenBytes ?? 0))
      throw new DiskError('ENOSPC', this.#path, 'no room for')
    this.#file = disk.open(this.#path, 'create')
    disk.truncate(this.#file, 0)
    await this.#copyFromOldFile(0, position)
    if (segment !== null && this.#log.compaction.isCompacted)
      await this.#scanTransactions(segment.baseOffset, offset, Infinity)
  }

  /**
   * Scans the batches from `from` up to `endOffset`, and updates `#openTransactions`.
   * @param beginsBelow a transaction is added only if it has a batch below this offset. If this is 0, no transaction is added,
   *   and the scan stops as soon as all open transactions have ended.
   */
  async #scanTransactions(from: Offset, endOffset: number, beginsBelow: number): Promise<void> {
    const visit = (batch: RecordBatchView): void => this.#trackTransaction(batch, beginsBelow)
    const end = Math.min(endOffset, this.#log.logEndOffset) as Offset
    for (
      let at: Offset | null = from;
      at !== null && at < end && (beginsBelow > 0 || this.#openTransactions.size > 0);
    )
      at = (await this.#scanner.scanStep(at, { endOffset: end, visit })).nextOffset
  }

  #trackTransaction(batch: RecordBatchView, beginsBelow: number): void {
    const change = batch.producerId < 0 ? null : transactionChangeOf(batch)
    if (change === null) return
    if (change.kind !== 'write') this.#openTransactions.delete(change.producerId)
    else if (change.offset < beginsBelow) this.#openTransactions.set(change.producerId, change.offset)
  }

  async #copyFromOldFile(from: number, to: number): Promise<void> {
    const { disk } = this.#components.options
    const buffer = Buffer.allocUnsafe(STEP_BYTES)
    for (let position = from; position < to; position += STEP_BYTES) {
      this.#throwIfLogChanged()
      const length = withFile(disk, this.#range.path, 'read', (file) => {
        const left = Math.min(to, disk.size(file)) - position
        return left <= 0 ? 0 : readFully(tolerateBadBlocks(disk), file, buffer.subarray(0, left), position)
      })
      if (length === 0) return
      await this.#appendAndSync(buffer.subarray(0, length))
    }
  }

  async #appendAndSync(bytes: Buffer): Promise<void> {
    const { disk } = this.#components.options
    writeFully(disk, this.#file!, this.#path, bytes, this.#bytes)
    this.#bytes += bytes.length
    await awaitDiskStep((done) => disk.sync(this.#file!, done))
    this.#throwIfLogChanged()
  }

  #closeFile(): void {
    const file = this.#file!
    this.#file = null
    this.#components.options.disk.close(file)
  }
}

/** Removes a segment's offset index and time index, so that recovery rebuilds them. Close the log first. @throws DiskError */
export function removeIndexes(log: Log, logPath: string): void {
  const { disk } = log.integrity.parts.options
  for (const suffix of [FileSuffix.offsetIndex, FileSuffix.timeIndex]) {
    const path = logPath.slice(0, -FileSuffix.log.length) + suffix
    if (disk.exists(path)) disk.unlink(path)
  }
}
