/**
 * The data directory of a node: its identity, whether it was shut down cleanly, its partitions, and the checkpoints that
 * separate durable data from torn tails.
 *
 * Owns: `meta.properties`, the clean-shutdown marker, the checkpoints, partition directory names, the logs it opened.
 * Must not know: what is in a log, leadership. There is only one instance per directory. Logs in other threads reach it
 * through a `LogCheckpoints` that forwards to `setOffsets` and `checkpoint`.
 * Invariants: the clean-shutdown marker is durably removed before anything is written, and is restored only after
 * everything was flushed. A partition leaves all checkpoints before its directory is renamed, so a later partition of
 * that name starts fresh.
 */
import { assert, partitionName, queueMicrotask } from '@millrace/base'
import type { Clock, Disk, DiskError, Logger, Offset, TopicPartition, Uuid } from '@millrace/base'
import { CLEAN_SHUTDOWN_FILE, formatShutdownMarker, isShutdownMarkerValid } from './clean-shutdown-marker.ts'
import { DeletedDirectories } from './deleted-directories.ts'
import { DamagedFileError } from '../files/damaged-file.ts'
import { catchDiskError, runInParallel, runDiskStep } from '../files/disk-step.ts'
import type { DiskCallback } from '../files/disk-step.ts'
import { syncFailureCounter, removeSyncFailedMarker, syncDirectory } from '../flush/failed-sync.ts'
import { parentDirOf, parsePartitionDirName } from '../files/file-name.ts'
import { isOutOfSpace } from '../files/out-of-space.ts'
import type { LogConfig } from '../log/log-config.ts'
import { Log } from '../log/log.ts'
import type { LogCheckpoints } from '../log/log-options.ts'
import { formatMetaProperties, IDENTITY_FILES, readMetaProperties } from './meta-properties.ts'
import type { MetaProperties } from './meta-properties.ts'
import { OffsetCheckpoint } from './offset-checkpoint.ts'
import { findPartitionDirectory, makePartitionDirectory } from './partition-directory.ts'
import {
  hasRecordsWithoutTopicId,
  readPartitionMetadata,
  writePartitionMetadata,
} from '../files/partition-metadata.ts'
import type { RecoveryInput } from '../recovery/recovery-input.ts'
import type { RecoveryReport } from '../recovery/recovery-report.ts'
import { rewriteDirEntry, restoreOriginalNames } from '../recovery/renewal.ts'
import { replaceFile } from '../flush/replace-file.ts'
import { readRedundantFile } from '../files/transfer.ts'
import { TopicIdCheckpoint } from './topic-id-checkpoint.ts'

export interface LogDirectoryOptions {
  readonly disk: Disk
  readonly clock: Clock
  /** Created if missing. */
  readonly path: string
  readonly logger: Logger
  /**
   * Called when an fsync of the data directory fails. The node must stop, because it can no longer durably create or rename files
   * there. The next process rewrites whatever may not have reached the disk (`failed-sync.ts`).
   */
  readonly onFailed: (reason: string) => void
}

export interface PartitionDirInfo extends TopicPartition {
  /** The id from `partition.metadata`, or else from `topic-id-checkpoint`; null if neither has one. */
  readonly topicId: Uuid | null
  /** The directory has records, but their topic id was never recorded (`partition-metadata.ts`). */
  readonly isUnclaimed: boolean
  /** The directory's name, if it differs from the usual `<topic>-<partition>`. */
  readonly escapedName?: string
}

export interface OpenLogOptions extends TopicPartition {
  readonly topicId: Uuid
  readonly config: LogConfig
  /** The report of `recoverSegments`, if the maintenance pool has already run that job with `recoveryInput`. */
  readonly recovery?: RecoveryReport
}

/** A partition's checkpointed values. An omitted field stays unchanged. */
export interface PartitionOffsets {
  readonly recoveryPoint?: Offset
  readonly logStartOffset?: Offset
  readonly highWatermark?: Offset
  /** The log end offset that a replica must reach again after losing committed records; null if it has lost none. */
  readonly owedEndOffset?: Offset | null
  /** Records below this offset have been compacted. */
  readonly cleanedEndOffset?: Offset
  /** The id of the partition's topic. Set it only after the partition's `partition.metadata` file is durable. */
  readonly topicId?: Uuid
}

type OpenCallback = (error: Error | null, directory: LogDirectory | null) => void

/** Invalid content that overwrites the clean-shutdown marker after a failed fsync, before the marker is deleted. */
const INVALID_SHUTDOWN_MARKER = Buffer.from('unclean')
/** The topic of the quorum's log. It is left out of the checkpoints, because that log stores its own recovery point. */
const METADATA_TOPIC = '__cluster_metadata'

export class LogDirectory implements LogCheckpoints {
  readonly path: string
  readonly #options: LogDirectoryOptions
  readonly #disk: Disk
  readonly #recoveryPoints: OffsetCheckpoint
  readonly #logStartOffsets: OffsetCheckpoint
  readonly #highWatermarks: OffsetCheckpoint
  readonly #owedEndOffsets: OffsetCheckpoint
  readonly #cleanedEndOffsets: OffsetCheckpoint
  readonly #topicIds: TopicIdCheckpoint
  readonly #deletedDirectories: DeletedDirectories
  readonly #logs = new Map<Log, TopicPartition>()
  /**
   * The partitions that are still as a clean shutdown left them. Recovery must not rely on that shutdown for a log that this
   * process has used or created.
   */
  readonly #cleanPartitions = new Set<string>()
  readonly #removing = new Set<string>()
  readonly #wasClean: boolean
  #metaProperties: MetaProperties | null

  private constructor(options: LogDirectoryOptions) {
    const { disk, path } = options
    this.#options = options
    this.#disk = disk
    this.path = path
    this.#metaProperties = readMetaProperties(disk, path)
    this.#recoveryPoints = OffsetCheckpoint.open(disk, path, 'recovery-point-offset-checkpoint')
    this.#logStartOffsets = OffsetCheckpoint.open(disk, path, 'log-start-offset-checkpoint')
    this.#highWatermarks = OffsetCheckpoint.open(disk, path, 'replication-offset-checkpoint')
    this.#owedEndOffsets = OffsetCheckpoint.open(disk, path, 'owed-offset-checkpoint')
    this.#cleanedEndOffsets = OffsetCheckpoint.open(disk, path, 'cleaner-offset-checkpoint')
    this.#topicIds = new TopicIdCheckpoint(disk, path)
    const shutdownMarker = readRedundantFile(disk, `${path}/${CLEAN_SHUTDOWN_FILE}`)
    this.#wasClean =
      shutdownMarker !== null && isShutdownMarkerValid(shutdownMarker, this.#recoveryPoints.foundSequence)
    const paths = this.#offsetCheckpoints.flatMap(({ badPaths }) => badPaths)
    if (paths.length > 0)
      options.logger.warn(
        { paths },
        'checkpoint files are corrupt, stale or missing: their intact copies are used',
      )
    this.#deletedDirectories = new DeletedDirectories(disk)
    this.#deletedDirectories.removeLeftovers(path)
    for (const { name } of this.#wasClean ? disk.list(path) : []) {
      const partition = parsePartitionDirName(name)
      if (partition !== null) this.#cleanPartitions.add(partitionName(partition))
    }
  }

  /**
   * Reads the directory and removes the clean-shutdown marker.
   * @param done runs later, with a DiskError or DamagedFileError on failure; don't write to the directory before that
   */
  static open(options: LogDirectoryOptions, done: OpenCallback): void {
    const { disk, path } = options
    try {
      const unsynced = makeDirectory(disk, path)
      restoreOriginalNames(disk, path)
      const directory = new LogDirectory(options)
      const syncNames: DiskCallback = (error) => {
        if (error !== null) return done(error, null)
        const above = unsynced.map((dir) => (synced: DiskCallback) => disk.syncDir(dir, synced))
        const own = (synced: DiskCallback) => syncDirectory(disk, path, 0, synced)
        runInParallel([own, ...above], (syncError) =>
          syncError === null ? done(null, directory) : done(syncError, null),
        )
      }
      if (syncFailureCounter(disk, path) > 0) return directory.#rewriteAfterFailedSync(syncNames)
      directory.#removeShutdownMarker()
      if (!directory.#wasClean) return syncNames(null)
      // Save the recovery point checkpoint to increment its sequence number. The clean-shutdown marker that was just deleted
      // holds the old number, so it will be invalid if it ever reappears. If the disk is full, leave this to a later save.
      directory.#recoveryPoints.save((error) =>
        syncNames(error !== null && isOutOfSpace(error) ? null : error),
      )
    } catch (error) {
      queueMicrotask(() => done(error as Error, null))
    }
  }

  /**
   * Rewrites the directory's entries and checkpoints, because a failed fsync leaves unknown which of them are on disk. The
   * `sync-failed` marker is removed last, so that an interrupted rewrite runs again.
   * @param done runs later; the caller must then sync the directory
   */
  #rewriteAfterFailedSync(done: DiskCallback): void {
    const { path } = this
    const properties = this.#metaProperties
    this.#options.logger.warn(
      { directory: path },
      'the disk had failed to sync: all directory entries are written again',
    )
    const replacements = this.#checkpoints.map(
      (checkpoint) => (saved: DiskCallback) => checkpoint.save(saved),
    )
    if (properties !== null) replacements.push((written) => this.format(properties, written))
    replacements.push((written) =>
      replaceFile(this.#disk, path, CLEAN_SHUTDOWN_FILE, INVALID_SHUTDOWN_MARKER, written),
    )
    runInParallel(replacements, (error) => {
      if (error !== null) return done(error)
      const rewriteError = catchDiskError(() => {
        for (const { name, kind } of this.#disk.list(path)) {
          if (kind === 'directory') rewriteDirEntry(this.#disk, `${path}/${name}`)
        }
        this.#removeShutdownMarker()
        removeSyncFailedMarker(this.#disk, path)
      })
      done(rewriteError)
    })
  }

  #removeShutdownMarker(): void {
    const marker = `${this.path}/${CLEAN_SHUTDOWN_FILE}`
    if (this.#disk.exists(marker)) this.#disk.unlink(marker)
  }

  get cleanShutdown(): boolean {
    return this.#wasClean
  }

  /** Null at the first start. */
  get metaProperties(): MetaProperties | null {
    return this.#metaProperties
  }

  /** Writes the node's identity to `meta.properties` and its copy. */
  format(properties: MetaProperties, done: DiskCallback): void {
    this.#metaProperties = properties
    const [copy, original] = IDENTITY_FILES as [string, string]
    const content = formatMetaProperties(properties)
    replaceFile(this.#disk, this.path, copy, content, (error) =>
      error === null ? replaceFile(this.#disk, this.path, original, content, done) : done(error),
    )
  }

  /**
   * Lists the partitions that have a directory, except the metadata log.
   * @param isIncluded filters by `partitionName`. Exclude other threads' partitions, whose directories may vanish during the call
   * @throws DiskError; DamagedFileError
   */
  listPartitions(isIncluded: (dir: string) => boolean = () => true): PartitionDirInfo[] {
    const found: PartitionDirInfo[] = []
    for (const { name, kind } of this.#disk.list(this.path)) {
      const parsed = kind === 'directory' ? parsePartitionDirName(name) : null
      if (parsed === null || parsed.topic === METADATA_TOPIC) continue
      const key = partitionName(parsed)
      if (!isIncluded(key)) continue
      const dir = `${this.path}/${name}`
      const storedTopicId = readPartitionMetadata(this.#disk, dir)
      const wasFlushed = this.#wasFlushed(parsed)
      // If there is no `topic-id-checkpoint` yet, add each partition that seems to have been flushed. Once that file exists,
      // later startups assume that a partition that it does not list was never flushed.
      if (storedTopicId !== null && wasFlushed) this.#topicIds.set(parsed, storedTopicId)
      const topicId = storedTopicId ?? this.#restoreTopicId(parsed, dir)
      const isUnclaimed = topicId === null && !wasFlushed && hasRecordsWithoutTopicId(this.#disk, dir)
      found.push({ ...parsed, topicId, isUnclaimed, ...(name !== key && { escapedName: name }) })
    }
    requireNoDuplicateDirs(this.path, found)
    return found
  }

  /**
   * Rewrites a lost `partition.metadata` from `topic-id-checkpoint`. A directory is listed in the checkpoint only after
   * its `partition.metadata` is durable. So a power cut can't have caused the loss, and the listed id is right.
   */
  #restoreTopicId(partition: TopicPartition, dir: string): Uuid | null {
    const topicId = this.#topicIds.get(partition)
    if (topicId === null) return null
    const path = writePartitionMetadata(this.#disk, dir, topicId)
    this.#options.logger.warn({ path, topicId }, 'the file was damaged or missing, and was written again')
    return topicId
  }

  /** Guesses whether the partition was ever flushed, for a data directory that has no `topic-id-checkpoint` yet. */
  #wasFlushed(partition: TopicPartition): boolean {
    return !this.#topicIds.isKnown && (this.#wasClean || (this.#recoveryPoints.get(partition) ?? 0) > 0)
  }

  /** Collects what log recovery needs for this partition, for `recoverSegments` or a `Log.open` in another thread. */
  recoveryInput(
    partition: TopicPartition & { readonly topicId?: Uuid },
    { indexIntervalBytes, cleanupPolicy }: LogConfig,
  ): RecoveryInput {
    const name = findPartitionDirectory(this.#disk, this.path, partition)
    return {
      directory: `${this.path}/${name ?? partitionName(partition)}`,
      recoveryPoint: this.#recoveryPoints.get(partition) ?? (0 as Offset),
      cleanShutdown: this.#cleanPartitions.has(partitionName(partition)) && name !== null,
      logStartOffset: this.#logStartOffsets.get(partition) ?? null,
      indexIntervalBytes,
      gapsAllowed: cleanupPolicy.includes('compact'),
    }
  }

  /** Opens the partition's log, creating it if needed. @throws DiskError; TopicIdMismatchError */
  openLog(options: OpenLogOptions): Log {
    const { topic, partition, topicId, config, recovery } = options
    const { recoveryPoint, cleanShutdown, logStartOffset } = this.recoveryInput(options, config)
    const name =
      findPartitionDirectory(this.#disk, this.path, options) ??
      makePartitionDirectory(this.#disk, this.path, options)
    const directory = `${this.path}/${name}`
    assert(!this.#removing.has(directory), `${directory} is still being removed`)
    const log = Log.open({
      disk: this.#disk,
      clock: this.#options.clock,
      directory,
      topicId,
      config,
      recoveryPoint,
      cleanShutdown,
      ...(logStartOffset === null ? {} : { logStartOffset }),
      ...(recovery === undefined ? {} : { recovery }),
      cleanedEndOffset: this.cleanedEndOffset(topic, partition),
      checkpoints: this,
      logger: this.#options.logger,
      onFailed: (error) => this.onLogFailed(error),
    })
    this.#cleanPartitions.delete(partitionName(options))
    this.#logs.set(log, { topic, partition })
    return log
  }

  logs(): IterableIterator<Log> {
    return this.#logs.keys()
  }

  /** The high watermark as last checkpointed or set; 0 for a new partition. */
  highWatermark(topic: string, partition: number): Offset {
    return this.#highWatermarks.get({ topic, partition }) ?? (0 as Offset)
  }

  /** The log end offset that the replica must reach again after losing committed records; null if it has lost none. */
  owedEndOffset(topic: string, partition: number): Offset | null {
    return this.#owedEndOffsets.get({ topic, partition }) ?? null
  }

  /** @returns 0 if the partition was never compacted */
  cleanedEndOffset(topic: string, partition: number): Offset {
    return this.#cleanedEndOffsets.get({ topic, partition }) ?? (0 as Offset)
  }

  setHighWatermark(topic: string, partition: number, highWatermark: Offset): void {
    this.#highWatermarks.set({ topic, partition }, highWatermark)
  }

  /** Stores the offsets that a log in another thread reports. The next `checkpoint` makes them durable. */
  setOffsets(partition: TopicPartition, offsets: PartitionOffsets): void {
    const { recoveryPoint, logStartOffset, highWatermark, owedEndOffset, topicId } = offsets
    // The partition is now in use. If its log is opened again, recovery must not rely on the last shutdown having been clean.
    this.#cleanPartitions.delete(partitionName(partition))
    if (recoveryPoint !== undefined) this.#recoveryPoints.set(partition, recoveryPoint)
    if (logStartOffset !== undefined) this.#logStartOffsets.set(partition, logStartOffset)
    if (highWatermark !== undefined) this.#highWatermarks.set(partition, highWatermark)
    if (offsets.cleanedEndOffset !== undefined) this.#setCleanedEndOffset(partition, offsets.cleanedEndOffset)
    if (owedEndOffset === null) this.#owedEndOffsets.delete(partition)
    else if (owedEndOffset !== undefined) this.#owedEndOffsets.set(partition, owedEndOffset)
    if (topicId !== undefined) this.#topicIds.set(partition, topicId)
  }

  /**
   * Records that the partition's log, which is not open, is expected to have records up to `endOffset`. While the log is shorter
   * than that, this replica can't become the leader unless it is the only replica.
   * @param isCertain true if the log is known to have been durable up to `endOffset`. A shorter log then counts as corrupt.
   */
  setExpectedEndOffset(partition: TopicPartition, endOffset: Offset, isCertain: boolean): void {
    const checkpoint = isCertain ? this.#recoveryPoints : this.#owedEndOffsets
    if (endOffset > (checkpoint.get(partition) ?? 0)) checkpoint.set(partition, endOffset)
  }

  /** Makes the offsets of all logs opened here, and those passed to the setters, durable. */
  checkpoint(done: DiskCallback): void {
    for (const [log, partition] of this.#logs) {
      this.#recoveryPoints.set(partition, log.recoveryPoint)
      if (log.canCheckpointStart) this.#logStartOffsets.set(partition, log.logStartOffset)
      this.#setCleanedEndOffset(partition, log.compaction.cleanedEndOffset)
      if (log.isClaimed) this.#topicIds.set(partition, log.topicId)
    }
    this.#saveCheckpoints(done)
  }

  persistRecoveryPoint(log: Log, done: DiskCallback): void {
    const partition = this.#logs.get(log)
    if (partition !== undefined) {
      this.#recoveryPoints.set(partition, log.recoveryPoint)
      this.#setCleanedEndOffset(partition, log.compaction.cleanedEndOffset)
    }
    // Also save `cleanedEndOffset`, because a truncation may have lowered it. With the old value, records appended after the
    // truncation would wrongly count as compacted.
    const files = [this.#recoveryPoints, this.#cleanedEndOffsets].filter(({ isInUse }) => isInUse)
    runInParallel(
      files.map((file) => (saved: DiskCallback) => file.save(saved)),
      this.#withErrorReporting(done),
    )
  }

  persistLogStartOffset(log: Log, done: DiskCallback): void {
    const partition = this.#logs.get(log)
    if (partition !== undefined) this.#logStartOffsets.set(partition, log.logStartOffset)
    this.#logStartOffsets.save(this.#withErrorReporting(done))
  }

  /**
   * Takes the partition out of the checkpoints, then renames its directory to `…-delete`; `purge` empties it later. The log
   * must not be used any more, and not be opened again before `done`.
   */
  removeLog(log: Log, done: DiskCallback): void {
    const partition = this.#logs.get(log)
    assert(partition !== undefined, `${log.directory} is not open here`)
    this.#logs.delete(log)
    this.#removing.add(log.directory)
    log.abandon()
    this.removeFromCheckpoints(partition, (error) => {
      this.#removing.delete(log.directory)
      if (error !== null) return done(error)
      runDiskStep(done, () => {
        const syncFailuresBefore = syncFailureCounter(this.#disk, this.path)
        const path = log.remove()
        this.#deletedDirectories.add(path, this.#options.clock.monoMs() + log.config.fileDeleteDelayMs)
        syncDirectory(this.#disk, this.path, syncFailuresBefore, this.#withErrorReporting(done))
      })
    })
  }

  /**
   * Call this when a log has a disk error, whichever thread owns the log. The whole data directory is marked as failed only if
   * the error came from an fsync of the data directory itself.
   */
  onLogFailed({ path, message }: Pick<DiskError, 'path' | 'message'>): void {
    if (path === this.path) this.#options.onFailed(message)
  }

  /** Takes a partition out of the checkpoints, before another thread renames its directory (`Log.remove`). */
  removeFromCheckpoints(partition: TopicPartition, done: DiskCallback): void {
    this.#cleanPartitions.delete(partitionName(partition))
    for (const checkpoint of this.#checkpoints) checkpoint.delete(partition)
    this.#saveCheckpoints(done)
  }

  /** Schedules a directory that another thread has renamed (`Log.remove`) for deletion after `delayMs`. */
  scheduleDirDeletion(path: string, delayMs: number): void {
    this.#deletedDirectories.add(path, this.#options.clock.monoMs() + delayMs)
  }

  /** Deletes the directories of removed partitions. With 'all', it ignores the deletion delay. @throws DiskError */
  purge(which: 'due' | 'all' = 'due'): void {
    this.#deletedDirectories.purge(which === 'all' ? Infinity : this.#options.clock.monoMs())
  }

  /**
   * Closes all logs, writes the checkpoints, and then, when nothing failed, the clean-shutdown marker.
   * @param brokerEpoch is written into the clean-shutdown marker, as in Kafka
   */
  close(brokerEpoch: number, done: DiskCallback): void {
    const logs = [...this.#logs.keys()]
    const closeAll = logs.map((log) => (closed: DiskCallback) => log.close(closed))
    runInParallel(closeAll, (closeError) => {
      this.checkpoint((checkpointError) => {
        const error = closeError ?? checkpointError
        if (error !== null) return done(error)
        const marker = formatShutdownMarker(brokerEpoch, this.#recoveryPoints.sequence)
        replaceFile(this.#disk, this.path, CLEAN_SHUTDOWN_FILE, marker, this.#withErrorReporting(done))
      })
    })
  }

  get #checkpoints(): readonly (OffsetCheckpoint | TopicIdCheckpoint)[] {
    return [...this.#offsetCheckpoints, this.#topicIds]
  }

  get #offsetCheckpoints(): readonly OffsetCheckpoint[] {
    return [
      this.#recoveryPoints,
      this.#logStartOffsets,
      this.#highWatermarks,
      this.#owedEndOffsets,
      this.#cleanedEndOffsets,
    ]
  }

  #saveCheckpoints(done: DiskCallback): void {
    const isNeeded = (checkpoint: OffsetCheckpoint | TopicIdCheckpoint): boolean =>
      checkpoint === this.#recoveryPoints ||
      (checkpoint.hasUnsaved && (checkpoint !== this.#cleanedEndOffsets || this.#cleanedEndOffsets.isInUse))
    const changed = this.#checkpoints.filter(isNeeded)
    runInParallel(
      changed.map((checkpoint) => (saved: DiskCallback) => checkpoint.save(saved)),
      this.#withErrorReporting(done),
    )
  }

  /** Most logs are never compacted, so the checkpoint file is created only after the first compaction. */
  #setCleanedEndOffset(partition: TopicPartition, offset: Offset): void {
    if (offset > 0 || this.#cleanedEndOffsets.get(partition) !== undefined)
      this.#cleanedEndOffsets.set(partition, offset)
  }

  /** Wraps `done` so that errors also reach `onLogFailed`. An error in a temporary file is not fatal: the old file remains. */
  #withErrorReporting(done: DiskCallback): DiskCallback {
    return (error) => {
      if (error !== null) this.onLogFailed(error)
      done(error)
    }
  }
}

/**
 * Throws if a partition has two directories, because either may hold acknowledged records. This can happen after a rollback to
 * release 0.4.0 or older. Those releases don't recognize an escaped directory name, so they create a second directory.
 */
function requireNoDuplicateDirs(path: string, found: readonly PartitionDirInfo[]): void {
  const plain = found.filter(({ escapedName }) => escapedName === undefined)
  if (plain.length === found.length) return
  const topicIds = new Map(plain.map((each) => [partitionName(each), each.topicId]))
  for (const { escapedName, topicId, ...partition } of found) {
    if (escapedName === undefined || topicId === null || topicIds.get(partitionName(partition)) !== topicId)
      continue
    throw new DamagedFileError(
      `${path}/${escapedName}`,
      `Its partition also has the directory ${partitionName(partition)}. Move one of them out of the data directory; \`millrace log verify\` counts their records.`,
      'duplicated',
    )
  }
}

/** Creates the directory and its missing ancestors. @returns the parent directories that must be fsynced */
function makeDirectory(disk: Disk, path: string): string[] {
  const unsynced: string[] = []
  for (let dir = path; ;) {
    const parent = parentDirOf(dir)
    unsynced.push(parent)
    if (disk.exists(parent)) break
    dir = parent
  }
  disk.mkdir(path)
  return unsynced
}
