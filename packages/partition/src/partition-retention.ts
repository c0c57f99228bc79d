/**
 * Decides how far retention goes in one replica, and tells what holds it back.
 *
 * Owns: the first unfinished job, as of the last check. Must not know: how the coordinators are asked, which segments expire.
 * Invariants: the default `retention.ms` passes an offset only if the coordinators have just reported, in this leader epoch, that every
 * share group is beyond it. A follower deletes only what its leader has deleted or uploaded.
 */
import { type Clock, DiskError, expiryMs, type Logger, type Offset } from '@millrace/base'
import { logFieldsOf, remoteHeadOf, type RemotePartition } from '@millrace/tiering'
import type { RemoteLog } from './remote-log.ts'

/** The first record of a partition that a share group has not finished. */
export interface UnfinishedJob {
  readonly groupId: string
  readonly offset: number
}

/** Records that retention would have deleted by now. */
export interface RetentionHold {
  readonly reason:
    | 'share-group'
    | 'coordinator'
    | 'backup'
    | 'upload'
    | 'transaction'
    | 'replication'
    | 'clock'
    | 'log-failure'
  /** Empty unless the reason is `share-group`. */
  readonly groupId: string
  readonly bytes: number
}

interface RetentionOptions {
  readonly partition: RemotePartition & { readonly remote: RemoteLog | null }
  readonly clock: Clock
  readonly logger: Logger
  findUnfinishedJob(): Promise<UnfinishedJob | null>
}

/** Healthy tiered storage takes this long: 15 minutes until an upload, and as long again until a follower stops waiting for its leader. */
const UPLOAD_WAIT_MS = 30 * 60_000

export class PartitionRetention {
  readonly #options: RetentionOptions
  /** The coordinators' last response; null if they gave none, and undefined if the last check didn't need one. */
  #firstJob: UnfinishedJob | null | undefined
  #isAsking = false
  /** The end of the local records that were due at the last check, whatever holds them. */
  #dueOffset = 0 as Offset
  /** `#dueOffset` of the check before. Deleting may be asynchronous, so only the records below it count as held. */
  #overdueOffset = 0 as Offset
  /** The earliest `#dueOffset` that the log's start has not reached, and the time of its check. */
  #oldestDue = { offset: 0, sinceMs: 0 }

  constructor(options: RetentionOptions) {
    this.#options = options
  }

  /** @param needsSpace whether a replica's disk is full. A running backup then no longer keeps records. */
  apply(needsSpace: boolean): void {
    const { partition, clock, logger } = this.#options
    const { remote, log } = partition
    try {
      this.#overdueOffset = this.#dueOffset
      this.#dueOffset = this.#findDueOffset()
      if (this.#oldestDue.offset <= log.logStartOffset && this.#dueOffset > log.logStartOffset)
        this.#oldestDue = { offset: this.#dueOffset, sinceMs: clock.monoMs() }
      if (needsSpace) remote?.releaseBelow(this.#dueOffset)
      remote?.applyRetention()
      if (!partition.isLed || remote?.isTiered === true) partition.deleteExpiredSegments(log.logStartOffset)
      else if (partition.settings.keepsUnfinishedJobs) this.#deleteFinishedJobs()
      else partition.deleteExpiredSegments(partition.highWatermark)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.error({ ...logFieldsOf(partition), error }, 'retention failed')
    }
  }

  /** The offset up to which the default `retention.ms` may delete; 0 if that is not known. */
  async findFinishedEndOffset(): Promise<number> {
    const { replica, highWatermark } = this.#options.partition
    const { leaderEpoch } = replica
    const job = await this.#options.findUnfinishedJob()
    if (!this.#options.partition.isLed || replica.leaderEpoch !== leaderEpoch) return 0
    this.#firstJob = job
    return Math.min(job?.offset ?? 0, highWatermark)
  }

  /** The end of the local segments that exceed `retention.bytes`, which doesn't wait for jobs. @throws DiskError */
  findExcessEndOffset(): Offset {
    const { log, highWatermark } = this.#options.partition
    const rule = { retentionMs: -1, retentionBytes: log.config.retentionBytes }
    return Math.max(log.logStartOffset, log.startAfterRetention(0, highWatermark, rule)) as Offset
  }

  /** What holds back the records on disk, and those in tiered storage. An untiered follower leaves that to its leader. */
  holds(): RetentionHold[] {
    const { partition, logger } = this.#options
    const { log, remote, isLed } = partition
    const holds: RetentionHold[] = []
    if (remote !== null && remote.heldBytes > 0) holds.push({ ...this.#jobReason, bytes: remote.heldBytes })
    const endOffset = Math.min(this.#overdueOffset, this.#dueOffset) as Offset
    if (endOffset <= log.logStartOffset || (!isLed && remote?.isTiered !== true)) return holds
    try {
      const reason = this.#findLocalReason(endOffset)
      if (reason !== null) holds.push({ ...reason, bytes: log.sizeBytes - log.bytesFrom(endOffset) })
    } catch (error) {
      // The metrics must not fail. The next retention check reports the disk's error.
      if (!(error instanceof DiskError)) throw error
      logger.debug({ ...logFieldsOf(partition), error }, 'the size of the held records is unknown')
    }
    return holds
  }

  #deleteFinishedJobs(): void {
    const { partition, clock } = this.#options
    const { log } = partition
    partition.deleteExpiredSegments(this.findExcessEndOffset())
    if (this.#isAsking) return
    if (log.startAfterRetention(expiryMs(clock), partition.highWatermark) <= log.logStartOffset)
      return (this.#firstJob = undefined)
    this.#isAsking = true
    void this.findFinishedEndOffset().then((endOffset) => {
      this.#isAsking = false
      if (endOffset > log.logStartOffset && partition.remote?.isTiered !== true)
        partition.deleteExpiredSegments(endOffset as Offset)
    })
  }

  /** Goes by the latest clock, and includes the deleted records that are still on disk. @throws DiskError */
  #findDueOffset(): Offset {
    const { partition, clock } = this.#options
    if (!partition.isLed && partition.remote?.isTiered !== true) return 0 as Offset
    return Math.max(this.#expiredEndOffset(clock.wallMs()), partition.logStartOffset) as Offset
  }

  #expiredEndOffset(nowWallMs: number): Offset {
    const { log, remote, settings } = this.#options.partition
    const rule = remote?.isTiered === true ? settings.localRetention : undefined
    return log.startAfterRetention(nowWallMs, log.logEndOffset, rule)
  }

  get #jobReason(): Omit<RetentionHold, 'bytes'> {
    const job = this.#firstJob
    return job ? { reason: 'share-group', groupId: job.groupId } : { reason: 'coordinator', groupId: '' }
  }

  /** @returns null if the records are about to be deleted. @throws DiskError */
  #findLocalReason(endOffset: Offset): Omit<RetentionHold, 'bytes'> | null {
    const { partition, clock } = this.#options
    const { log, remote, settings, highWatermark, lastStableOffset } = partition
    const because = (reason: RetentionHold['reason']) => ({ reason, groupId: '' })
    const isTiered = remote?.isTiered === true
    const job = settings.keepsUnfinishedJobs && !isTiered ? this.#firstJob : undefined
    if (log.failure !== null || log.corruption !== null) return because('log-failure')
    if (job !== undefined && (job?.offset ?? 0) < endOffset) return this.#jobReason
    if ((remote?.keptOffset ?? Infinity) < endOffset) return because('backup')
    if (highWatermark < endOffset) return because('replication')
    if (Math.max(this.#expiredEndOffset(expiryMs(clock)), partition.logStartOffset) < endOffset)
      return because('clock')
    const { offset, sinceMs } = this.#oldestDue
    if (!isTiered || offset <= log.logStartOffset || clock.monoMs() - sinceMs < UPLOAD_WAIT_MS) return null
    const stopsUploads = lastStableOffset < endOffset && remoteHeadOf(partition).endOffset >= lastStableOffset
    return because(stopsUploads ? 'transaction' : 'upload')
  }
}
