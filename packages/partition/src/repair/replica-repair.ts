/**
 * Repairs corruption in one replica's log, after a read, compaction, the scrubber or recovery has reported it. The repair works
 * in rounds. Each round finds the exact corrupt ranges at the reported offsets, and replaces them with batches from other
 * replicas or remote storage.
 *
 * If log recovery found no corruption, the replica keeps serving as leader or follower during the repair. If recovery did find
 * corruption (`Log.corruption`), the replica is neither leader nor follower until its log is repaired and recovered again. In
 * both cases, other replicas can read its intact batches for their own repairs.
 *
 * Must not know: how files are changed, when the scrubber runs. `RepairState` decides when a round is due.
 */
import { DiskError } from '@millrace/base'
import type { Offset } from '@millrace/base'
import {
  isOutOfDescriptors,
  LogChangedError,
  LogScanner,
  RangeRepair,
  removeIndexes,
} from '@millrace/storage'
import type { Corruption, CorruptRange, RangeRepairResult } from '@millrace/storage'
import { logFieldsOf, pause } from '@millrace/tiering'
import type { Deadline } from '../deadlines.ts'
import type {
  ReopenOptions,
  RepairDependencies,
  ReplicaBatches,
  RepairedPartition,
} from './repair-dependencies.ts'
import { RepairSources } from './repair-sources.ts'
import { RepairState } from './repair-state.ts'
import { ReplicaResync } from './replica-resync.ts'

export interface UnrepairedRange {
  readonly startOffset: Offset
  readonly endOffset: Offset
  readonly path: string
  readonly reason: string
  /** Every source has responded, and none has an intact copy. */
  readonly isLost: boolean
}

/**
 * How long to wait for offline peers before truncating a possibly torn tail. Without a limit, a peer that stays down would block
 * this replica's recovery from a power loss.
 */
const TORN_TAIL_WAIT_MS = 15_000
/** After this many repair rounds in a row have hit a local disk error, the replica tries to resync instead. */
const DISK_FAILURES_MAX = 4
const OUTDATED_SEGMENT_WARNING =
  'a segment is larger than compaction left it, but no other copy can replace it. If it was restored from a backup, deleted keys may be back'
const WAITING_MESSAGE =
  'corrupt records wait for an intact copy: start the brokers that are down, and check remote storage'
const NO_COPY_MESSAGE =
  'no replica has an intact copy of corrupt records. Restore the file, or accept the loss with `millrace log repair`, as in docs/operate/corruption.md#no-intact-copy-is-left'

export class ReplicaRepair {
  readonly #partition: RepairedPartition
  readonly #dependencies: RepairDependencies
  readonly #scanner: LogScanner
  readonly #resync: ReplicaResync
  readonly #openedAtMs: number
  readonly #state = new RepairState()
  #nextRound: Deadline | null = null
  #isClosed = false
  #diskFailures = 0
  /** The number of times that this replica's files have been repaired. */
  repairs = 0

  constructor(partition: RepairedPartition, dependencies: RepairDependencies) {
    this.#partition = partition
    this.#dependencies = dependencies
    this.#scanner = new LogScanner(partition.log, () => pause(dependencies, 0))
    this.#resync = new ReplicaResync(partition, dependencies.nodeId)
    this.#openedAtMs = dependencies.clock.monoMs()
    partition.log.integrity.setCorruptionListener((offset) => this.reportSuspectRange(offset))
    if (partition.log.corruption !== null) this.#scheduleRound(0)
  }

  /** Schedules these offsets for verification, and for repair if they are corrupt. */
  reportSuspectRange(offset: Offset, endOffset = (offset + 1) as Offset): void {
    if (this.#partition.log.corruption === null && this.#state.onSuspected(offset, endOffset))
      this.#scheduleRound(0)
  }

  /** Whether a repair is pending, so that a read that has just failed may soon succeed. */
  get isInProgress(): boolean {
    return this.#state.mayRepair && this.#partition.log.failure === null
  }

  listUnrepairedRanges(): UnrepairedRange[] {
    const { integrity, corruption, logStartOffset, logEndOffset } = this.#partition.log
    if (corruption?.mayBeTorn === true) return []
    const located = integrity.ranges.filter(({ endOffset }) => endOffset > logStartOffset)
    const all =
      located.length === 0 && corruption !== null ? [{ ...corruption, endOffset: logEndOffset }] : located
    return all.map(({ offset, endOffset, path, reason }) => ({
      startOffset: offset,
      endOffset: Math.max(offset, Math.min(endOffset, logEndOffset)) as Offset,
      path,
      reason,
      isLost: this.#state.corruptRanges.get(offset)?.state === 'lost',
    }))
  }

  /**
   * Verifies about a megabyte of the log on disk, starting at `from`, and checks the indexes against it. If the log changes
   * during the call, the result reports no progress.
   * @returns the number of bytes verified, and the offset to continue from, which is null at the log's end
   * @throws DiskError
   */
  async scrub(from: Offset): Promise<{ readonly bytes: number; readonly nextOffset: Offset | null }> {
    const { log } = this.#partition
    try {
      const { bytes, nextOffset, range, wrongIndexes } = await this.#scanner.scrub(from)
      if (range !== null) this.reportSuspectRange(range.offset)
      if (wrongIndexes !== null && log.integrity.ranges.length === 0)
        this.#rebuildIndexes(wrongIndexes.logPath)
      return { bytes, nextOffset }
    } catch (error) {
      if (!(error instanceof LogChangedError)) throw error
      return { bytes: 0, nextOffset: from }
    }
  }

  /** Reads for another replica's repair. @throws DiskError, LogChangedError */
  async readIntact(offset: Offset, endOffset: Offset): Promise<ReplicaBatches> {
    const { log, replica } = this.#partition
    // Compaction may run during the read. So `cleanedEndOffset` must be taken before the read, and `droppedTombstonesEnd` must
    // still be current after it.
    const { cleanedEndOffset, droppedTombstonesEnd: droppedBefore } = log.compaction
    const records = await this.#scanner.readIntactBatches(offset, endOffset)
    const { logStartOffset, logEndOffset, corruption, compaction } = log
    const { droppedTombstonesEnd } = compaction
    if (droppedTombstonesEnd !== droppedBefore) throw new LogChangedError(`${log.directory} was compacted`)
    const isComplete = corruption === null && replica.owedEndOffset === null
    return { records, isComplete, logStartOffset, logEndOffset, cleanedEndOffset, droppedTombstonesEnd }
  }

  /** Closes the log and recovers it again, which rebuilds the files that are derived from its batches. */
  reopen(options: ReopenOptions = {}): void {
    if (!this.#isClosed) this.#dependencies.reopen(this.#partition, options)
  }

  close(): void {
    this.#isClosed = true
    if (this.#nextRound !== null) this.#dependencies.deadlines.cancel(this.#nextRound)
  }

  #rebuildIndexes(path: string): void {
    const { logger, counts } = this.#dependencies
    const { log } = this.#partition
    if (log.failure !== null || log.isTruncating) return
    logger.error(
      { ...logFieldsOf(this.#partition), path },
      'an index of a segment is corrupt, and is rebuilt',
    )
    counts.found++
    const whileClosed = (): void => {
      removeIndexes(log, path)
      counts.repaired++
    }
    this.reopen({ whileClosed })
  }

  #scheduleRound(delayMs: number): void {
    const { deadlines } = this.#dependencies
    if (this.#isClosed) return
    if (this.#nextRound !== null) deadlines.cancel(this.#nextRound)
    this.#nextRound = deadlines.after(delayMs, () => void this.#runRound())
  }

  async #runRound(): Promise<void> {
    const { log } = this.#partition
    // A failed log can't be repaired until the next restart. Notify the replica, which has not seen the failure if it came from
    // the repair's own write.
    if (log.failure !== null) return this.#partition.replica.onLogFailed()
    const { repairs } = this
    this.#state.beginRound()
    try {
      await this.#repair(new RepairSources(this.#partition, this.#dependencies))
    } catch (error) {
      // These errors only end this round. The next round examines the files again.
      if (!(error instanceof DiskError || error instanceof LogChangedError)) throw error
      if (error instanceof DiskError && !this.#isClosed)
        this.#dependencies.logger.error(
          { ...logFieldsOf(this.#partition), error },
          'a repair failed, and is tried again',
        )
    }
    const delayMs = this.#state.endRound({
      hasRepaired: this.repairs > repairs,
      isOffline: log.corruption !== null,
    })
    if (delayMs !== null) this.#scheduleRound(delayMs)
  }

  async #repair(sources: RepairSources): Promise<void> {
    const { log } = this.#partition
    try {
      if (log.corruption === null) await this.#repairOnline(sources)
      else await this.#repairOffline(sources, log.corruption)
      this.#diskFailures = 0
    } catch (error) {
      const isDiskAtFault = error instanceof DiskError && !isOutOfDescriptors(error) && log.failure === null
      if (isDiskAtFault && ++this.#diskFailures >= DISK_FAILURES_MAX)
        await this.#resyncAfterDiskError(sources, error)
      throw error
    }
  }

  /**
   * Resyncs after repeated disk errors. A leader resigns, so that consumers read an intact replica. A follower truncates its log
   * and fetches again, because truncation needs no free space.
   */
  async #resyncAfterDiskError(sources: RepairSources, { path, message: reason }: DiskError): Promise<void> {
    const { corruption, integrity, logStartOffset, logEndOffset } = this.#partition.log
    const offset = Math.max(logStartOffset, Math.min(...this.#state.suspectRanges.keys())) as Offset
    const unread = offset < logEndOffset ? { path, position: 0, offset, reason } : null
    const first = corruption ?? integrity.ranges[0] ?? unread
    if (first !== null && corruption?.mayBeTorn !== true) await this.#tryResync(sources, first, false)
  }

  async #repairOnline(sources: RepairSources): Promise<void> {
    const { log } = this.#partition
    for (const [offset, endOffset] of [...this.#state.suspectRanges]) {
      await this.#verifyRange(offset, endOffset)
      this.#state.onVerified(offset, endOffset)
      this.#scanner.createChangeGuard(null)
      this.#partition.writeStaged()
      const restored = log.integrity.detectRestoredFile(offset)
      if (restored?.isShort === false) return this.#reopenRepaired()
      if (restored !== null) await this.#verifyRange(offset, restored.endOffset)
    }
    for (const [offset, { endOffset }] of [...this.#state.corruptRanges])
      await this.#recheckCorruptRange(offset, endOffset)
    for (const range of log.integrity.ranges) this.#reportCorruption(range)
    for (const range of log.integrity.ranges) {
      const { kind } = await this.#replaceRange(sources, range, range.endOffset)
      if (kind === 'rewritten') return
      if (kind === 'patched') continue
      const isOutdated = log.integrity.isStaleSegment(range.segment)
      if (await this.#tryResync(sources, range, kind === 'no-copy' && !isOutdated)) return
      if (!isOutdated || sources.failures.length > 0) continue
      this.#dependencies.logger.warn(
        { ...logFieldsOf(this.#partition), path: range.path },
        OUTDATED_SEGMENT_WARNING,
      )
      log.integrity.acceptStaleSegment(range)
      log.compaction.markDirtyFrom(range.offset)
    }
  }

  async #repairOffline(sources: RepairSources, corruption: Corruption): Promise<void> {
    const { log, image } = this.#partition
    const mayBeTorn = corruption.mayBeTorn === true
    const range = await this.#findFirstCorruptRange(corruption)
    // The scan found no corruption this time, so reopen the log. The earlier read error may have been transient, or an operator
    // may have restored the file.
    if (
      range === null &&
      (corruption.isReadError === true || this.#state.corruptRanges.size > 0) &&
      this.#state.isRetry
    )
      return this.#reopenRepaired()
    if (range !== null && !mayBeTorn) this.#reportCorruption(range)
    const isLeaderComplete =
      sources.peers.includes(image.leader) && (await sources.describePeer(image.leader))?.isComplete === true
    const kind = range === null ? 'unfit' : await this.#replaceRangeOffline(sources, range, isLeaderComplete)
    if (kind === 'patched') return this.#reopenRepaired()
    if (kind === 'rewritten' || (range === null && corruption.isReadError === true)) return
    if (!mayBeTorn) {
      if (await this.#tryResync(sources, range ?? corruption, kind === 'no-copy')) return
      return range === null ? undefined : this.#repairLaterRanges(sources, range, isLeaderComplete)
    }
    const hasWaited = this.#dependencies.clock.monoMs() - this.#openedAtMs >= TORN_TAIL_WAIT_MS
    if (log.corruption !== null && (isLeaderComplete || hasWaited || sources.failures.length === 0))
      this.reopen({ cutsTornTail: true, checksTailEpochs: isLeaderComplete })
  }

  /**
   * Repairs the corrupt ranges that follow `first`, even though `first` itself can't be repaired yet. An operator may later
   * accept the loss of `first`. Only one replica is kept then, so that replica must already have all other records.
   */
  async #repairLaterRanges(
    sources: RepairSources,
    first: CorruptRange,
    isLeaderComplete: boolean,
  ): Promise<void> {
    const { integrity } = this.#partition.log
    for (const range of integrity.ranges.filter(({ offset }) => offset > first.offset)) {
      this.#reportCorruption(range)
      const kind = await this.#replaceRangeOffline(sources, range, isLeaderComplete)
      if (kind === 'rewritten') return
      if (kind === 'patched') await this.#recheckCorruptRange(range.offset, range.endOffset)
      else this.#reportUnrepaired(sources, range, kind === 'no-copy')
    }
  }

  async #replaceRangeOffline(
    sources: RepairSources,
    range: CorruptRange,
    isLeaderComplete: boolean,
  ): Promise<RangeRepairResult['kind']> {
    const endOffset = await this.#findRepairEndOffset(sources, range, isLeaderComplete)
    return endOffset === null ? 'unfit' : (await this.#replaceRange(sources, range, endOffset)).kind
  }

  /**
   * The offset up to which the range must be repaired. If a crash has destroyed the log's tail, we can't tell how far records
   * were acknowledged. Unless the leader has a complete log, the repair then copies every record that any peer has, so every peer
   * must respond.
   * @returns null if the repair must wait for a peer
   */
  async #findRepairEndOffset(
    sources: RepairSources,
    range: CorruptRange,
    isLeaderComplete: boolean,
  ): Promise<Offset | null> {
    const { log } = this.#partition
    if (range.endOffset < Infinity) return range.endOffset
    if (isLeaderComplete || log.integrity.wasClosedCleanly)
      return Math.max(log.logEndOffset, range.offset + 1) as Offset
    if (log.corruption?.mayBeTorn === true) return range.endOffset
    const peers = await Promise.all(sources.peers.map((id) => sources.describePeer(id)))
    return peers.includes(null) ? null : range.endOffset
  }

  async #verifyRange(from: Offset, endOffset: Offset): Promise<void> {
    for (let at: Offset | null = from; at !== null && at < endOffset;)
      at = (await this.#scanner.scanStep(at, { endOffset })).nextOffset
  }

  async #recheckCorruptRange(offset: Offset, endOffset: Offset): Promise<void> {
    await this.#verifyRange(offset, endOffset)
    if (!this.#hasCorruptRangeAt(offset)) this.#onRepaired(offset)
  }

  #hasCorruptRangeAt(offset: Offset): boolean {
    return this.#partition.log.integrity.ranges.some((range) => range.offset === offset)
  }

  async #findFirstCorruptRange({ offset, position }: Corruption): Promise<CorruptRange | null> {
    // Start one offset earlier. If the corruption follows a segment's last batch, `offset` would select the next segment.
    const from = (position > 0 ? offset - 1 : offset) as Offset
    for (let at: Offset | null = from; at !== null;) {
      const step = await this.#scanner.scanStep(at)
      if (step.range !== null) return step.range
      at = step.nextOffset
    }
    return null
  }

  async #replaceRange(
    sources: RepairSources,
    range: CorruptRange,
    endOffset: Offset,
  ): Promise<RangeRepairResult> {
    const { log, replica } = this.#partition
    const { counts } = this.#dependencies
    // The log may have been truncated since the range was found.
    if (!log.integrity.ranges.includes(range)) throw new LogChangedError(`${range.path} has changed`)
    const result = await new RangeRepair({
      log,
      scanner: this.#scanner,
      range,
      endOffset,
      mayRestamp: !replica.hasPeers,
      // In a tiered log, records below the log start offset may still exist in remote storage, so they don't count as deleted.
      mayDropDeleted: () => !replica.isTiered && sources.failures.length === 0,
      read: (from, end) => sources.readFromEachSource(from, end),
      onCopied: (bytes) => (counts.copiedBytes += bytes),
    }).run()
    if (result.kind === 'patched') this.repairs++
    if (result.kind === 'rewritten')
      this.reopen({ whileClosed: () => result.swap().then(() => this.#onRepaired(range.offset)) })
    return result
  }

  /** Truncates at the corruption and fetches the records again. @returns false if no peer is known to have them all */
  async #tryResync(sources: RepairSources, corruption: Corruption, hasNoCopy: boolean): Promise<boolean> {
    const { log, replica } = this.#partition
    const throwIfLogChanged = this.#scanner.createChangeGuard(null)
    const isSafe =
      replica.hasPeers &&
      !this.#isRangeDeleted(corruption.offset) &&
      (await this.#resync.isSafeToTruncate(sources, log.corruption ?? corruption))
    throwIfLogChanged()
    if (isSafe) {
      this.#partition.writeStaged()
      replica.resyncFrom(corruption)
      return true
    }
    this.#reportUnrepaired(sources, corruption, hasNoCopy)
    return false
  }

  /** Whether the corrupt range that begins at `offset` lies entirely below the log start offset. */
  #isRangeDeleted(offset: Offset): boolean {
    const { corruption, logStartOffset } = this.#partition.log
    return (
      corruption === null && (this.#state.corruptRanges.get(offset)?.endOffset ?? Infinity) <= logStartOffset
    )
  }

  #reportUnrepaired({ failures }: RepairSources, { path, offset }: Corruption, hasNoCopy: boolean): void {
    const finding = this.#state.onUnrepaired(offset, hasNoCopy && failures.length === 0 ? 'lost' : 'waiting')
    if (finding === null || this.#isRangeDeleted(offset)) return
    const fields = { ...logFieldsOf(this.#partition), path, offset, endOffset: finding.endOffset, failures }
    this.#dependencies.logger.error(fields, finding.state === 'lost' ? NO_COPY_MESSAGE : WAITING_MESSAGE)
  }

  #reportCorruption({ path, position, offset, endOffset: end, reason }: CorruptRange): void {
    const endOffset = Math.max(offset + 1, Math.min(end, this.#partition.log.logEndOffset)) as Offset
    if (!this.#state.onCorruptionFound(offset, endOffset)) return
    this.#dependencies.counts.found++
    const fields = { ...logFieldsOf(this.#partition), path, position, offset, endOffset, reason }
    this.#dependencies.logger.error(
      fields,
      'corrupt records were found, and are not served until they are repaired',
    )
  }

  #reopenRepaired(): void {
    for (const offset of this.#state.corruptRanges.keys())
      if (!this.#hasCorruptRangeAt(offset)) this.#onRepaired(offset)
    this.reopen()
  }

  #onRepaired(offset: Offset): void {
    const finding = this.#state.onResolved(offset, this.#partition.log.logStartOffset)
    if (finding === null) return
    this.#dependencies.counts.repaired++
    const fields = { ...logFieldsOf(this.#partition), offset, endOffset: finding.endOffset }
    this.#dependencies.logger.info(fields, 'corrupt records were repaired')
  }
}
