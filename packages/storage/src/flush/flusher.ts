/**
 * Flushes one log, using group commit. Only one round of fsyncs runs at a time, and the next round serves all flush requests that
 * arrive meanwhile.
 *
 * Owns: the recovery point, the waiting requests, and the list of what is not durable yet (segments, small checkpoints, directory
 * entries). Must not know: batches, why something must be durable.
 *
 * Invariants: a successful round advances the recovery point only as far as the log had been written when the round started. A
 * round that started before a truncation does not advance it, because the synced bytes may be gone.
 *
 * After an fsync fails, no further fsync is tried, because the kernel forgets which pages it failed to write. A marker file tells
 * the next process about the failure (`failed-sync.ts`). Running out of disk space while writing a checkpoint does not count as
 * such a failure: the checkpoint keeps its old content, and the next flush request retries the write.
 */
import { queueMicrotask } from '@millrace/base'
import type { Disk, DiskError, Offset, Uuid } from '@millrace/base'
import { catchDiskError, runDiskStep, StepCompletion } from '../files/disk-step.ts'
import type { DiskCallback } from '../files/disk-step.ts'
import { syncDirectory } from './failed-sync.ts'
import { COMPACTION_FILES, type CompactionHistory } from '../compaction/compaction-history.ts'
import { writeEpochChecksum } from '../files/epoch-checksum.ts'
import { LEADER_EPOCH_CHECKPOINT } from '../files/file-name.ts'
import type { LeaderEpochCache } from '../files/leader-epoch-cache.ts'
import { isOutOfDescriptors, isOutOfSpace } from '../files/out-of-space.ts'
import type { Journal } from '../journal/journal.ts'
import { JournalUser } from '../journal/journal-user.ts'
import type { FollowerPageEvictor } from './follower-page-evictor.ts'
import { replaceFile, TEMPORARY_SUFFIX } from './replace-file.ts'
import type { Segment } from '../segment/segment.ts'

export interface FlusherOptions {
  readonly disk: Disk
  readonly directory: string
  readonly topicId: Uuid
  readonly epochs: LeaderEpochCache
  readonly compactions: CompactionHistory
  readonly recoveryPoint: Offset
  /** If there is no journal, every flush fsyncs the segment files directly. */
  readonly journal?: Journal | undefined
  readonly followerPages?: FollowerPageEvictor | undefined
  /** The leader epoch checkpoint on disk matches the initial content of `epochs`. */
  readonly epochsSaved: boolean
  /** The offset up to which records have been written to the active segment's file. */
  writtenEndOffset(): Offset
  active(): Segment
  /** Called once when a sync fails, before the waiters are notified. */
  onFailure(error: DiskError): void
}

/** Write the active segment's indexes once this many entries are pending, so that recovery has less to scan. */
const INDEX_ENTRIES_PENDING_MAX = 512
/**
 * Only a flush of more new bytes than this lets a follower evict them from the page cache. Such a flush is too large for a
 * journal entry, so it is known to fsync the segment file itself.
 */
const LARGE_ROUND_BYTES = 128 * 1024
/** The value of `#savedEpochsVersion` if the leader epoch cache has never been written to disk. */
const NEVER_SAVED = -1

/** The outcome of one round of fsyncs. */
interface FlushRound {
  readonly waiters: DiskCallback[]
  readonly failure: DiskError | null
  /** Set if a step ran out of disk space or file descriptors, and the next flush can retry it. */
  readonly noSpace: DiskError | null
  /** The flusher's truncation counter at the start of this flush. */
  readonly generation: number
}

export class Flusher {
  readonly #options: FlusherOptions
  /** The temporary files through which a flush replaces the checkpoint files. */
  readonly #temporaryPaths: readonly string[]
  readonly #journalUser: JournalUser | null
  /** Nearly always the active segment or none. A `Set` would need a new table for each flush. */
  readonly #dirtySegments: Segment[] = []
  readonly #dirtyFiles = new Set<string>()
  readonly #dirtyDirectories = new Set<string>()
  /** Names removed from the log's directory since its last sync. */
  readonly #removedNames = new Set<string>()
  #savedEpochsVersion: number
  #savedCompactionsVersion = 0
  /**
   * While true, the leader epoch checkpoint is not saved, so that starting with thousands of empty logs writes nothing. This is
   * safe, because an empty log has no record that could be attributed to the wrong epoch.
   */
  #hasNeverHadRecords = true
  #hasRun = false
  /** The size of the active segment, in bytes, when the last flush round began. */
  #bytesAtLastRound = 0
  #hasFlushed = false
  #recoveryPoint: Offset
  #generation = 0
  #running = false
  #waiting: DiskCallback[] = []
  #failure: DiskError | null = null
  #isAbandoned = false
  /** The number of running `pauseDuring` tasks. No flush starts until they have all finished. */
  #pauseCount = 0
  /** The `pauseDuring` tasks that ran out of disk space. The next flush request retries them. */
  readonly #stalledTasks: (() => void)[] = []

  constructor(options: FlusherOptions) {
    this.#options = options
    this.#temporaryPaths = [LEADER_EPOCH_CHECKPOINT, ...COMPACTION_FILES].map(
      (name) => `${options.directory}/${name}${TEMPORARY_SUFFIX}`,
    )
    this.#recoveryPoint = options.recoveryPoint
    this.#savedEpochsVersion = options.epochsSaved ? options.epochs.version : NEVER_SAVED
    const { journal, disk, directory } = options
    this.#journalUser =
      journal === undefined
        ? null
        : new JournalUser({
            journal,
            disk,
            directory,
            topicId: options.topicId,
            request: (done) => this.requestFlush(done),
            onRemoved: (path) => this.#removedNames.add(path.slice(directory.length + 1)),
            obstacle: this.#checkAbandoned,
          })
  }

  get recoveryPoint(): Offset {
    return this.#recoveryPoint
  }

  get hasFlushed(): boolean {
    return this.#hasFlushed
  }

  /** Whether no flush has ever started and there is nothing to flush. Unsaved changes to the leader epoch cache are ignored. */
  get isUnused(): boolean {
    const dirtyCount = this.#dirtySegments.length + this.#dirtyFiles.size + this.#dirtyDirectories.size
    const hasBegun = this.#hasRun || this.#pauseCount > 0 || this.#failure !== null
    return !hasBegun && dirtyCount === 0 && this.#options.compactions.version === 0
  }

  /** Rises with every truncation. */
  get generation(): number {
    return this.#generation
  }

  get isPaused(): boolean {
    return this.#pauseCount > 0
  }

  markSegmentDirty(segment: Segment): void {
    this.#addDirtySegment(segment)
    this.#journalUser?.requireSegmentSync()
  }

  /** Marks the active segment dirty after an append. Unlike other changes, an append can be flushed through the journal. */
  markAppended(active: Segment): void {
    this.#addDirtySegment(active)
  }

  #addDirtySegment(segment: Segment): void {
    if (!this.#dirtySegments.includes(segment)) this.#dirtySegments.push(segment)
  }

  /** Call this before the segment's files are renamed or unlinked. */
  forgetSegment(segment: Segment): void {
    const at = this.#dirtySegments.indexOf(segment)
    if (at >= 0) this.#dirtySegments.splice(at, 1)
    if (this.isJournaled([segment])) this.#endJournalTicket()
  }

  /** Whether a replay of the journal could write to one of these closed segments. False after a flush. */
  isJournaled(segments: readonly Segment[]): boolean {
    return this.#journalUser?.hasTicketFor(segments) ?? false
  }

  /** Records that these files were deleted, and makes the next flush fsync the log's directory. */
  markRemoved(paths: readonly string[]): void {
    if (paths.length === 0) return
    for (const path of paths) this.#removedNames.add(path.slice(this.#options.directory.length + 1))
    this.markDirectoryDirty(this.#options.directory)
  }

  /** Names of files that were removed but could reappear after a power cut, because the directory is not synced yet. */
  get removedNames(): Iterable<string> {
    return this.#removedNames
  }

  markFileDirty(path: string): void {
    this.#dirtyFiles.add(path)
  }

  forgetFile(path: string): void {
    this.#dirtyFiles.delete(path)
  }

  markDirectoryDirty(path: string): void {
    this.#dirtyDirectories.add(path)
  }

  /**
   * Calls `done` once all earlier writes are durable, or with an error. If the flush fails because the disk is
   * full, the next call retries it.
   */
  requestFlush(done: DiskCallback): void {
    const failure = this.#failure
    if (failure !== null) return queueMicrotask(() => done(failure))
    this.#waiting.push(done)
    this.#retryStalledTasks()
    this.#maybeStartRound()
  }

  /** Flushes for the last time before the log closes. Afterwards, none of the log's data depends on the journal. */
  requestFinalFlush(done: DiskCallback): void {
    this.#journalUser?.onClosing()
    this.requestFlush((error) => {
      const closeError = catchDiskError(() => this.#journalUser?.close())
      done(error ?? closeError)
    })
  }

  /** Call this after truncating the log. It keeps an in-flight flush from advancing the recovery point. */
  onTruncated(endOffset: Offset): void {
    this.#generation++
    this.#hasNeverHadRecords = false
    this.#recoveryPoint = Math.min(this.#recoveryPoint, endOffset) as Offset
    this.#endJournalTicket()
  }

  /** Call this after the log was fully truncated to start at `offset`. */
  onLogReset(offset: Offset): void {
    this.#generation++
    this.#hasNeverHadRecords = false
    this.#recoveryPoint = offset
    this.#endJournalTicket()
  }

  #endJournalTicket(): void {
    this.runOrFailLog(() => this.#journalUser?.beginEndingTicket())
  }

  /**
   * Blocks new rounds until `run` calls back, so that the next round includes the changes made by `run`. If `run` fails
   * for lack of space, the next flush request calls it again.
   */
  pauseDuring(run: (done: DiskCallback) => void): void {
    this.#pauseCount++
    this.#runWhilePaused(run)
  }

  #runWhilePaused(run: (done: DiskCallback) => void): void {
    run((error) => {
      if (error !== null && isOutOfSpace(error)) return this.#deferUntilSpace(run, error)
      this.#pauseCount--
      if (error !== null) this.fail(error)
      this.#maybeStartRound()
    })
  }

  #deferUntilSpace(run: (done: DiskCallback) => void, error: DiskError): void {
    this.#stalledTasks.push(() => this.#runWhilePaused(run))
    if (!this.#running) this.#notifyWaiters(this.#takeWaiters(), this.#failure ?? error)
  }

  #retryStalledTasks(): void {
    if (this.#stalledTasks.length > 0) for (const resume of this.#stalledTasks.splice(0)) resume()
  }

  /** Fails all flushes from now on. Waiters get the error when the running round ends. */
  fail(error: DiskError): void {
    if (this.#failure !== null) return
    this.#failure = error
    this.#options.onFailure(error)
    this.#rejectWaiters()
  }

  /** Runs `change`, and marks the log as failed if it throws a DiskError. Does nothing if the log was removed. */
  runOrFailLog(change: () => void): void {
    if (this.#isAbandoned) return
    const error = catchDiskError(change)
    if (error !== null) this.fail(error)
  }

  /** Like `fail`, but for a removed log. It does not report a disk failure. */
  cancel(reason: DiskError): void {
    this.#isAbandoned = true
    this.#failure ??= reason
    // An error in closing a file of a removed log has no consequences.
    catchDiskError(() => this.#journalUser?.abandon())
    this.#rejectWaiters()
  }

  /** Returns an error if the log was removed, because its directory path may belong to a new log by now. */
  readonly #checkAbandoned = (): DiskError | null => (this.#isAbandoned ? this.#failure : null)

  #rejectWaiters(): void {
    if (!this.#running) this.#notifyWaiters(this.#takeWaiters(), this.#failure)
  }

  #maybeStartRound(): void {
    if (!this.#running && this.#pauseCount === 0 && this.#waiting.length > 0 && this.#failure === null)
      this.#startRound()
  }

  #startRound(): void {
    this.#running = true
    this.#hasRun = true
    const waiters = this.#takeWaiters()
    const generation = this.#generation
    const target = this.#options.writtenEndOffset()
    if (target > 0) this.#hasNeverHadRecords = false
    const epochsVersion = this.#hasNeverHadRecords ? this.#savedEpochsVersion : this.#options.epochs.version
    const removedNames = this.#removedNames.size === 0 ? [] : [...this.#removedNames]
    const compactionsVersion = this.#options.compactions.version
    const allowPageEviction = this.#preparePageEviction()
    const steps = this.#buildSyncSteps(epochsVersion)
    let outstanding = steps.length
    let failure: DiskError | null = null
    let noSpace: DiskError | null = null
    const onStep: DiskCallback = (error) => {
      if (error !== null && this.#isRetriable(error)) noSpace = error
      else failure ??= error
      outstanding--
      if (outstanding > 0) return
      if (failure === null && noSpace === null) {
        this.#hasFlushed = true
        if (generation === this.#generation) {
          this.#recoveryPoint = Math.max(this.#recoveryPoint, target) as Offset
          allowPageEviction?.()
        }
        this.#savedEpochsVersion = Math.max(this.#savedEpochsVersion, epochsVersion)
        this.#savedCompactionsVersion = compactionsVersion
        for (const name of removedNames) this.#removedNames.delete(name)
      }
      this.#endRound({ waiters, failure, noSpace, generation })
    }
    for (const start of steps) runDiskStep(onStep, () => start(onStep))
  }

  /** Returns a callback that lets the flushed bytes leave the page cache; null if the flush is small enough to be journaled. */
  #preparePageEviction(): (() => void) | null {
    const { followerPages, active } = this.#options
    const segment = active()
    const end = segment.writtenBytes
    const isLarge = end - this.#bytesAtLastRound > LARGE_ROUND_BYTES
    this.#bytesAtLastRound = end
    return isLarge && followerPages !== undefined ? () => followerPages.onSynced(segment, end) : null
  }

  /**
   * Whether the next round can retry after this error. If a checkpoint's temporary file found no space, the old
   * checkpoint is still there and the retry starts from scratch. If a file could not be opened, no sync was tried.
   */
  #isRetriable(error: DiskError): boolean {
    return isOutOfDescriptors(error) || (isOutOfSpace(error) && this.#temporaryPaths.includes(error.path))
  }

  /** Wraps a sync step. If it runs out of file descriptors, `markDirty` schedules it again for the next flush. */
  #withRetryNextRound(
    markDirty: () => void,
    start: (done: DiskCallback) => void,
  ): (done: DiskCallback) => void {
    return (done) => {
      const onEnd: DiskCallback = (error) => {
        if (error !== null && isOutOfDescriptors(error)) markDirty()
        done(error)
      }
      runDiskStep(onEnd, () => start(onEnd))
    }
  }

  /** Returns one function for each fsync of this flush, at least one. Each starts its fsync and calls back later. */
  #buildSyncSteps(epochsVersion: number): ((done: DiskCallback) => void)[] {
    const { disk, directory, epochs, compactions } = this.#options
    const steps: ((done: DiskCallback) => void)[] = []
    const journaled = this.#addJournalStep(steps)
    for (const segment of this.#dirtySegments) this.#addSegmentSteps(segment, segment === journaled, steps)
    this.#dirtySegments.length = 0
    for (const path of this.#dirtyFiles) {
      this.#dirtyFiles.delete(path)
      const markDirty = (): void => this.markFileDirty(path)
      steps.push(this.#withRetryNextRound(markDirty, (done) => syncPath(disk, path, done)))
    }
    const checkAbandoned = this.#checkAbandoned
    const logDirSync = this.#addDirectorySteps(steps)
    if (epochsVersion !== this.#savedEpochsVersion) {
      // `replaceFile` waits for `logDirSync` before it renames the checkpoint into place. The first segment file's directory
      // entry must be durable by then, because recovery expects that file whenever the leader epoch checkpoint exists.
      steps.push((done) =>
        runDiskStep(done, () => {
          const content = epochs.serialize()
          writeEpochChecksum(disk, directory, content)
          replaceFile(disk, directory, LEADER_EPOCH_CHECKPOINT, content, done, checkAbandoned, logDirSync)
        }),
      )
    }
    if (compactions.version !== this.#savedCompactionsVersion) {
      for (const name of COMPACTION_FILES)
        steps.push((done) =>
          replaceFile(disk, directory, name, compactions.serialize(), done, checkAbandoned),
        )
    }
    // If there is nothing to sync, sync the active segment anyway, so that the callback never runs inside `requestFlush`.
    if (steps.length === 0) steps.push((done) => disk.sync(this.#options.active().file, done))
    return steps
  }

  /** Adds an fsync step for each dirty directory. @returns the completion of the log directory's step, if it has one */
  #addDirectorySteps(steps: ((done: DiskCallback) => void)[]): StepCompletion | undefined {
    const { disk, directory } = this.#options
    let logDirSync: StepCompletion | undefined
    for (const path of this.#dirtyDirectories) {
      this.#dirtyDirectories.delete(path)
      const isOwn = path === directory
      const checkAbandoned = isOwn ? this.#checkAbandoned : undefined
      const markDirty = (): void => this.markDirectoryDirty(path)
      const sync = this.#withRetryNextRound(markDirty, (done) =>
        syncDirectory(disk, path, 0, done, checkAbandoned),
      )
      const outcome = new StepCompletion()
      steps.push((done) => sync(outcome.wrapCallback(done)))
      if (isOwn) logDirSync = outcome
    }
    return logDirSync
  }

  /** @returns the segment that the added step makes durable, if any */
  #addJournalStep(steps: ((done: DiskCallback) => void)[]): Segment | null {
    const user = this.#journalUser
    const active = this.#options.active()
    if (user === null || !(user.hasTicket || this.#dirtySegments.includes(active))) return null
    const markDirty = (): void => this.markSegmentDirty(active)
    steps.push(this.#withRetryNextRound(markDirty, (done) => user.sync(active, done)))
    return user.nextSegmentToSync(active)
  }

  /** Recovery trusts the indexes of a closed segment, so they are synced together with it. */
  #addSegmentSteps(segment: Segment, hasStep: boolean, steps: ((done: DiskCallback) => void)[]): void {
    const markDirty = (): void => this.markSegmentDirty(segment)
    const { offsetIndex, timeIndex } = segment
    if (!hasStep)
      steps.push(this.#withRetryNextRound(markDirty, (done) => this.#options.disk.sync(segment.file, done)))
    if (segment !== this.#options.active()) {
      steps.push(
        this.#withRetryNextRound(markDirty, (done) => offsetIndex.file.sync(done)),
        this.#withRetryNextRound(markDirty, (done) => timeIndex.file.sync(done)),
      )
    } else if (offsetIndex.file.pendingEntryCount >= INDEX_ENTRIES_PENDING_MAX) {
      this.#writeIndexes(segment, steps)
    }
  }

  #writeIndexes(segment: Segment, steps: ((done: DiskCallback) => void)[]): void {
    const error = catchDiskError(() => segment.writeIndexes())
    // Don't fail the flush if the disk is too full for the index entries. Writing them only speeds up recovery, so they can stay
    // in memory for now.
    if (error !== null && !isOutOfSpace(error)) steps.push((done) => queueMicrotask(() => done(error)))
  }

  #endRound({ waiters, failure, noSpace, generation }: FlushRound): void {
    this.#running = false
    const error = this.#failure ?? failure
    if (error !== null) {
      this.fail(error)
      return this.#notifyWaiters([...waiters, ...this.#takeWaiters()], error)
    }
    if (noSpace !== null) this.#notifyWaiters(waiters, noSpace)
    else if (generation === this.#generation) this.#notifyWaiters(waiters, null)
    else this.#waiting = [...waiters, ...this.#waiting]
    this.#maybeStartRound()
  }

  #takeWaiters(): DiskCallback[] {
    return this.#waiting.splice(0)
  }

  #notifyWaiters(waiters: readonly DiskCallback[], error: DiskError | null): void {
    for (const waiter of waiters) waiter(error)
  }
}

function syncPath(disk: Disk, path: string, done: DiskCallback): void {
  const file = disk.open(path, 'write')
  disk.sync(file, (error) => {
    const closeError = catchDiskError(() => disk.close(file))
    done(error ?? closeError)
  })
}
