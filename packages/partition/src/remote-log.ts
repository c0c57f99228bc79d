/**
 * The remote part of one partition: the log start offset that clients see, reads below the local log start, and both local and
 * remote retention. It does nothing in a cluster without a bucket.
 *
 * Owns: the uploader and the remote reads of the current leadership. Must not know: requests, other partitions.
 * Invariants: a tiered partition deletes a local record only if the remote log in the cluster's bucket contains that record, or
 * already starts after it. A leader keeps the records that a running backup has yet to upload, unless a disk is full.
 */
import { expiryMs, DiskError, ObjectStoreError } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import { TRANSACTIONS_TOPIC } from '@millrace/metadata'
import { ErrorCode, type RemoteHead } from '@millrace/protocol'
import type { OffsetAndTimestamp } from '@millrace/storage'
import {
  computeRetention,
  findRemoteTimestamp,
  InterruptedError,
  LocalRetention,
  logFieldsOf,
  pause,
  RemoteEpochs,
  remoteHeadOf,
  RemoteLogRecovery,
  remoteMaxTimestamp,
  RemoteReads,
  Uploader,
} from '@millrace/tiering'
import type {
  RemoteDependencies,
  RemotePartition,
  RemoteRead,
  RemoteReadRequest,
  RetentionResult,
} from '@millrace/tiering'
import type { Deadlines } from './deadlines.ts'
import type { PartitionObserver } from './partition-observer.ts'

export interface RemoteLogDependencies extends RemoteDependencies {
  readonly deadlines: Deadlines
}

/** The field `remote` of DescribeLogDirs. */
export interface RemoteStatus {
  readonly isLeader: boolean
  readonly isFilling: boolean
  readonly isTiered: boolean
  readonly bytes: number
  readonly lagBytes: number
  readonly lagMs: number
  readonly unsavedBytes: number
  readonly fault: string | null
  readonly localStartOffset: Offset
}

/** What limits the default `retention.ms`. See `PartitionRetention`. */
interface JobLimits {
  findFinishedEndOffset(): Promise<number>
  findExcessEndOffset(): Offset
}

interface RetentionPass {
  isRunning: boolean
  /** The error message of the last retention pass; null if it succeeded. */
  fault: string | null
  /** Describes the consequence if this retention pass fails. Error messages begin with this text. */
  readonly effect: string
}

const OUTAGE_RETRY_MS = 10_000
const STALE_BACKUP =
  'a lost object was replaced, but the newest backup may still need it: run `millrace backup now`'
const NO_LAG = { lagBytes: 0, lagMs: 0, unsavedBytes: 0 }

export class RemoteLog implements PartitionObserver {
  readonly recovery: RemoteLogRecovery
  /** The size of the remote objects that are past the default retention, but may hold unfinished jobs. */
  heldBytes = 0
  readonly #partition: RemotePartition
  readonly #dependencies: RemoteLogDependencies
  readonly #jobLimits: JobLimits
  readonly #localRetention: LocalRetention
  #uploader: Uploader | null = null
  #reads: RemoteReads | null = null
  #epochs: RemoteEpochs | null = null
  readonly #retentionPasses: Record<'total' | 'local', RetentionPass> = {
    total: { isRunning: false, fault: null, effect: 'retention in object storage failed' },
    local: { isRunning: false, fault: null, effect: 'uploaded records stay on disk' },
  }
  #isRetryScheduled = false
  /** The start offset for which this process last computed the remote log's size. */
  #countedStartOffset = 0 as Offset

  constructor(partition: RemotePartition, dependencies: RemoteLogDependencies, jobLimits: JobLimits) {
    this.#jobLimits = jobLimits
    this.#partition = partition
    this.#dependencies = dependencies
    this.recovery = new RemoteLogRecovery(partition, dependencies)
    this.#localRetention = new LocalRetention(partition, dependencies)
  }

  /** Null unless this replica is the leader and the cluster has remote storage. */
  get uploader(): Uploader | null {
    const { isLed, replica } = this.#partition
    if (!isLed || !replica.isLeader || this.#dependencies.store() === null) return null
    return (this.#uploader ??= new Uploader(this.#partition, this.#dependencies))
  }

  /** Null unless this replica is the leader and some records are only in remote storage. */
  get epochs(): RemoteEpochs | null {
    const { isLed, log } = this.#partition
    if (!isLed || this.logStartOffset >= log.logStartOffset) return null
    return (this.#epochs ??= new RemoteEpochs(this.#partition, this.#dependencies))
  }

  /** The first offset that clients see. */
  get logStartOffset(): Offset {
    const { image, log } = this.#partition
    const { logStartOffset: local } = log
    if (image.head === undefined) return local
    const { isTiered, startOffset, endOffset } = image.head
    return isTiered && endOffset >= local ? startOffset : (Math.max(startOffset, local) as Offset)
  }

  /** Whether the remote log, rather than the local log, determines the log start offset. */
  get isTiered(): boolean {
    const { settings } = this.#partition
    return (
      remoteHeadOf(this.#partition).isTiered || (settings.isTiered && this.#dependencies.store() !== null)
    )
  }

  /** Whether this disk may hold the only copy of some records, because their remote object is lost. */
  get mayHaveLastCopy(): boolean {
    return (
      this.#partition.log.sizeBytes > 0 && (this.#localRetention.hasFoundLoss || this.recovery.hasFoundLoss)
    )
  }

  get pausesCompaction(): boolean {
    return this.recovery.isFilling || this.#uploader?.pausesCompaction === true
  }

  /** The records from this offset on stay on disk for a running backup, even if they are deleted. Infinity if it needs none. */
  get keptOffset(): number {
    return Math.max(this.#uploader?.keptOffset ?? Infinity, this.#partition.log.logStartOffset)
  }

  /** Gives up the running backups of this partition if they keep records below `offset`. */
  releaseBelow(offset: Offset): void {
    if (this.keptOffset < offset) this.#uploader!.voidBackupPoints()
  }

  /** Compaction must keep the tombstones from this offset on, so that they get backed up. Infinity without backups. */
  get backedUpEndOffset(): number {
    return this.#isBackedUp ? Math.min(remoteHeadOf(this.#partition).endOffset, this.keptOffset) : Infinity
  }

  /** Null unless the partition uses remote storage. A follower returns a status only if it has a fault. */
  status(): RemoteStatus | null {
    const { isTiered, bytes } = remoteHeadOf(this.#partition)
    const { isFilling } = this.recovery
    const { local, total } = this.#retentionPasses
    const replicaFault = this.recovery.fault ?? local.fault ?? this.recovery.loss
    const isLeader = this.#partition.image.leader === this.#dependencies.nodeId
    const { logStartOffset: localStartOffset } = this.#partition.log
    const always = { isLeader, isFilling, isTiered, localStartOffset, ...NO_LAG }
    if (!isLeader) return replicaFault === null ? null : { ...always, bytes: 0, fault: replicaFault }
    if (!this.isTiered && !this.#isBackedUp && !isFilling) return null
    const { uploader } = this
    const fault =
      replicaFault ??
      uploader?.failure?.message ??
      this.#reads?.recentError(this.logStartOffset) ??
      this.epochs?.fault ??
      total.fault ??
      (uploader?.isBackupStale === true ? STALE_BACKUP : null)
    const withoutLag = { ...always, bytes, fault }
    if (uploader === null) return withoutLag
    try {
      const { lag, uploadedSinceBackupBytes } = uploader
      return {
        ...withoutLag,
        ...lag,
        unsavedBytes: this.#isBackedUp ? lag.lagBytes + uploadedSinceBackupBytes : 0,
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return { ...withoutLag, fault: error.message }
    }
  }

  /** Reads below the local log start, on the leader. After a `pending` result, waiting fetches are woken to try again. */
  read(request: Omit<RemoteReadRequest, 'head' | 'localStartOffset'>): RemoteRead {
    const { clock, catalog, cache, fetchRateLimiter, report } = this.#dependencies
    const partition = this.#partition
    this.#reads ??= new RemoteReads({
      clock,
      catalog,
      cache,
      admit: async (bytes) => {
        const delayMs = fetchRateLimiter.reserve(bytes)
        if (delayMs > 0) await pause(this.#dependencies, delayMs)
      },
      onLoaded: () => partition.wakeFetches(),
      onFailed: (error) =>
        report(logFieldsOf(partition), error, 'records could not be read from object storage'),
    })
    return this.#reads.read({
      ...request,
      head: remoteHeadOf(partition),
      localStartOffset: partition.log.logStartOffset,
    })
  }

  /**
   * Searches the records below the local log start offset.
   * @param timestamp null to find the record with the largest timestamp
   * @returns an error code if remote storage fails
   */
  async findByTimestamp(timestamp: TimestampMs | null): Promise<OffsetAndTimestamp | null | number> {
    const { catalog, report } = this.#dependencies
    const head = remoteHeadOf(this.#partition)
    const { logStartOffset } = this.#partition.log
    try {
      if (timestamp !== null) return await findRemoteTimestamp(catalog, head, timestamp, logStartOffset)
      const latest = await remoteMaxTimestamp(catalog, head)
      return latest < 0 ? null : await findRemoteTimestamp(catalog, head, latest, logStartOffset)
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      report(logFieldsOf(this.#partition), error, 'a timestamp could not be looked up in object storage')
      return ErrorCode.KAFKA_STORAGE_ERROR
    }
  }

  /** Whether the backup has records below `offset`, or may get them from a running upload. */
  hasRecordsBelow(offset: Offset): boolean {
    return this.#isBackedUp && remoteHeadOf(this.#partition).startOffset < offset
  }

  /** Advances the remote log's start offset in the metadata, even if remote storage is down. @returns an error code */
  deleteRecords(before: Offset, timeoutMs: number): Promise<number> {
    const { deadlines } = this.#dependencies
    const { uploader } = this
    if (uploader === null) return Promise.resolve(ErrorCode.KAFKA_STORAGE_ERROR)
    return new Promise((resolve) => {
      const deadline = deadlines.after(timeoutMs, () => resolve(ErrorCode.REQUEST_TIMED_OUT))
      const settle = (errorCode: number): void => {
        deadlines.cancel(deadline)
        resolve(errorCode)
      }
      uploader.changes.advanceStartOffset(before).then(
        () => settle(ErrorCode.NONE),
        (error: unknown) => {
          if (!(error instanceof InterruptedError)) throw error
          settle(ErrorCode.NOT_LEADER_OR_FOLLOWER)
        },
      )
    })
  }

  /** Applies the topic's retention to the remote log, and its local retention to the segments on disk. */
  applyRetention(): void {
    if (this.#dependencies.store() === null) return
    const { uploader } = this
    const { total, local } = this.#retentionPasses
    const applyLocal = () => this.#runRetentionPass(local, () => this.#applyLocalRetention(uploader))
    if (uploader === null) {
      if (this.recovery.isTiered && this.#partition.replica.mayDropAsFollower) this.#advanceToRemoteStart()
      return void applyLocal()
    }
    const applied = this.#runRetentionPass(total, () => this.#applyRemoteRetention(uploader))
    // Local retention reads back every record that may be an unfinished job. Those that expire now need no download.
    const { keepsUnfinishedJobs, localRetention } = this.#partition.settings
    const areDueTogether =
      keepsUnfinishedJobs && localRetention.retentionMs === this.#partition.log.config.retentionMs
    void (areDueTogether ? applied.then(() => (uploader.isStopped ? undefined : applyLocal())) : applyLocal())
  }

  onLeadershipLost(): void {
    this.#uploader?.stop()
    this.#reads?.close()
    this.#uploader = null
    this.#reads = null
    this.#epochs = null
    this.heldBytes = 0
    for (const pass of Object.values(this.#retentionPasses)) pass.fault = null
  }

  close(): void {
    this.recovery.close()
    this.onLeadershipLost()
  }

  get #isBackedUp(): boolean {
    const sinceMs = this.#dependencies.store()?.backedUpSinceMs ?? -1
    return sinceMs >= 0 && this.#partition.topic !== TRANSACTIONS_TOPIC
  }

  async #runRetentionPass(pass: RetentionPass, work: () => Promise<void>): Promise<void> {
    if (pass.isRunning) return
    pass.isRunning = true
    try {
      await work()
      pass.fault = null
    } catch (error) {
      if (error instanceof InterruptedError) return
      if (!(error instanceof ObjectStoreError || error instanceof DiskError)) throw error
      pass.fault = `${pass.effect}: ${error.message}`
      if (error instanceof ObjectStoreError && error.failure === 'unavailable') this.#scheduleRetry()
      this.#dependencies.report(logFieldsOf(this.#partition), error, pass.effect)
    } finally {
      pass.isRunning = false
    }
  }

  /** Retries retention soon after remote storage was unavailable, so the disk doesn't fill until the next regular pass. */
  #scheduleRetry(): void {
    if (this.#isRetryScheduled) return
    this.#isRetryScheduled = true
    this.#dependencies.deadlines.after(OUTAGE_RETRY_MS, () => {
      this.#isRetryScheduled = false
      this.applyRetention()
    })
  }

  /**
   * Deletes the local segments that are past local retention and verified as uploaded. If a recovery has found a lost object,
   * that loss stays reported until a check finds every local record in remote storage.
   */
  async #applyLocalRetention(uploader: Uploader | null): Promise<void> {
    const { loss } = this.recovery
    const hasChecked = await this.#localRetention.verifyAndDelete(uploader, loss !== null)
    if (hasChecked) this.recovery.onObjectsFound(loss)
  }

  #advanceToRemoteStart(): void {
    const partition = this.#partition
    const startOffset = Math.min(remoteHeadOf(partition).startOffset, this.keptOffset) as Offset
    if (startOffset > partition.log.logStartOffset && startOffset <= partition.highWatermark)
      partition.advanceLocalStart(startOffset)
  }

  async #applyRemoteRetention({ changes }: Uploader): Promise<void> {
    const partition = this.#partition
    const { settings } = partition
    const head = remoteHeadOf(partition)
    this.#advanceToRemoteStart()
    const { retentionMs, retentionBytes, cleanupPolicy } = partition.log.config
    const deletes =
      head.isTiered && cleanupPolicy.includes('delete') && (retentionMs >= 0 || retentionBytes >= 0)
    if (!deletes) this.heldBytes = 0
    if (!deletes && head.startOffset === this.#countedStartOffset) return
    const kept = deletes
      ? await this.#findKeptRecords(head, changes)
      : await computeRetention(this.#dependencies.catalog, head, {
          oldestMs: -Infinity,
          nowMs: Infinity,
          bytesMax: Infinity,
        })
    changes.throwIfStopped()
    if (partition.settings !== settings) return
    const { startOffset } = kept
    await changes.updateHead((present) => {
      const bytes = present.number === head.number ? kept.bytes : present.bytes
      const isDone = present.startOffset >= startOffset && present.bytes === bytes
      return isDone || present.startOffset > startOffset ? null : { startOffset, bytes }
    })
    changes.throwIfStopped()
    // An upload for a running backup counts the deleted records again.
    if (remoteHeadOf(partition).number === head.number && this.keptOffset === Infinity)
      this.#countedStartOffset = startOffset
    if (startOffset > head.startOffset)
      this.#dependencies.logger.info(
        { ...logFieldsOf(partition), startOffset },
        'retention raised the log start offset in object storage',
      )
    this.#advanceToRemoteStart()
  }

  /** Where a tiered log starts after retention, and the size of its objects. The size may include objects below that start. */
  async #findKeptRecords(head: RemoteHead, changes: Uploader['changes']): Promise<RetentionResult> {
    const partition = this.#partition
    const { log } = partition
    const { retentionMs, retentionBytes } = log.config
    const nowWallMs = expiryMs(this.#dependencies.clock)
    const bytesMax = retentionBytes >= 0 ? retentionBytes - log.bytesFrom(head.endOffset) : Infinity
    const compute = async (oldestMs: number, findLocalStart: () => Offset): Promise<RetentionResult> => {
      const { startOffset, bytes } = await computeRetention(this.#dependencies.catalog, head, {
        oldestMs,
        nowMs: this.#dependencies.clock.wallMs(),
        bytesMax,
      })
      changes.throwIfStopped()
      // Ignore the local log if an object was uploaded meanwhile. The newly uploaded records may already be deleted from disk, so
      // its start could lie above records that have not expired.
      const isEmptied = startOffset >= head.endOffset && remoteHeadOf(partition).number === head.number
      return { startOffset: Math.max(startOffset, isEmptied ? findLocalStart() : 0) as Offset, bytes }
    }
    const due = await compute(retentionMs >= 0 ? nowWallMs - retentionMs : -Infinity, () =>
      log.startAfterRetention(nowWallMs, partition.highWatermark),
    )
    const asksCoordinators = partition.settings.keepsUnfinishedJobs && due.startOffset > head.startOffset
    const finishedEndOffset = asksCoordinators ? await this.#jobLimits.findFinishedEndOffset() : Infinity
    const kept =
      finishedEndOffset >= due.startOffset
        ? due
        : await compute(-Infinity, () => this.#jobLimits.findExcessEndOffset())
    this.heldBytes = kept.bytes - due.bytes
    const startOffset = Math.max(kept.startOffset, Math.min(due.startOffset, finishedEndOffset)) as Offset
    return { startOffset, bytes: kept.bytes }
  }
}
