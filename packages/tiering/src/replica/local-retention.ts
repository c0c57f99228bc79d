/**
 * Deletes a tiered replica's local segments once their upload is verified. The cluster metadata does not prove an upload: a
 * broker with a wrong `remote.storage.url` may have written the metadata, or an object may have been lost or changed since. The
 * leader's local log start offset is no proof either, because the leader may have started from remote storage and never had those
 * records on disk.
 *
 * Invariants: a segment is deleted only right after its objects were found in the cluster's bucket. So nothing is deleted while
 * the bucket is unreachable, which may turn out to be permanent. This replica or the leader must also have read the segment's
 * records back from the bucket, unless they have expired.
 */
import { expiryMs, ObjectStoreError, type Offset } from '@millrace/base'
import { InterruptedError, LOSS_ADVICE } from '../core/errors.ts'
import { type OffsetRange, remoteHeadOf } from '../core/partition-view.ts'
import { findFirstLostObject, type VerifyRange, type VerifiedEnds } from '../lost-objects.ts'
import type { RemoteDependencies, RemotePartition } from './remote-dependencies.ts'
import type { Uploader } from './uploader.ts'

const LEADER_REMEDY = 'The broker tries to upload it again'
const FOLLOWER_REMEDY =
  'This follower has its records, and uploads them again if it leads: name it first in `millrace partition reassign`, and run `millrace partition elect --preferred`'
/**
 * How long a follower waits for its leader to verify uploads, before it verifies them itself. The leader may be late because its
 * segments roll at other offsets, or because it can't reach the bucket.
 */
const LEADER_WAIT_MS = 15 * 60_000
/** Limits `#verifiedEnds`, which would grow without bound if objects are replaced while checks keep failing. */
const VERIFIED_ENDS_MAX = 100_000

export class LocalRetention {
  /** Whether the last completed check found that an object in remote storage is lost. */
  hasFoundLoss = false
  readonly #partition: RemotePartition
  readonly #dependencies: RemoteDependencies
  /** Remote blocks that are already verified, so that a retry need not download them again. Cleared on success. */
  readonly #verifiedEnds: VerifiedEnds = new Map()
  /** When this follower began to wait for its leader to verify the records below `endOffset`. */
  #waiting: { readonly endOffset: Offset; readonly sinceMs: number } | null = null

  constructor(partition: RemotePartition, dependencies: RemoteDependencies) {
    this.#partition = partition
    this.#dependencies = dependencies
  }

  /**
   * @param uploader null for a follower
   * @param checksAll whether to check the objects of the records that stay on disk, too
   * @returns false if the check could not run. @throws ObjectStoreError, DiskError, InterruptedError
   */
  async verifyAndDelete(uploader: Uploader | null, checksAll: boolean): Promise<boolean> {
    const { log, replica } = this.#partition
    const { catalog, isBucketShared } = this.#dependencies
    const head = remoteHeadOf(this.#partition)
    const throwIfInterrupted = (): void => {
      if (uploader?.isReplacing(head) ?? !replica.mayDropAsFollower) throw new InterruptedError()
      uploader?.changes.throwIfStopped()
    }
    throwIfInterrupted()
    const verifiedByLeader = checksAll ? null : replica.droppedByLeader
    const dueOffset = this.#deletableEndOffset(verifiedByLeader)
    const endOffset = checksAll && head.isTiered ? head.endOffset : dueOffset
    if (endOffset <= log.logStartOffset) {
      this.hasFoundLoss = false
      return true
    }
    if (!(await isBucketShared())) return false
    throwIfInterrupted()
    const range = { from: Math.max(head.startOffset, log.logStartOffset) as Offset, endOffset }
    const dropBelow = (offset: Offset): void => {
      throwIfInterrupted()
      this.#partition.deleteExpiredSegments(Math.min(offset, this.#uploadedEndOffset) as Offset)
    }
    if (this.#verifiedEnds.size > VERIFIED_ENDS_MAX) this.#verifiedEnds.clear()
    // Delete segments as the check advances, so that a long backlog frees space early.
    const lost = await findFirstLostObject(
      catalog,
      head,
      { ...range, readBack: this.#rangeToVerify(range, verifiedByLeader) },
      dropBelow,
    )
    this.hasFoundLoss = lost !== null
    if (lost === null) {
      this.#verifiedEnds.clear()
      dropBelow(dueOffset)
      return true
    }
    const isOnDisk = Math.max(lost.startOffset, head.startOffset) >= log.logStartOffset
    if (isOnDisk) uploader?.requestReupload(head)
    const remedy = isOnDisk
      ? `${uploader === null ? FOLLOWER_REMEDY : LEADER_REMEDY}. If the fault stays: `
      : ''
    throw new ObjectStoreError(lost.error.failure, `${lost.error.message}. ${remedy}${LOSS_ADVICE}`)
  }

  /**
   * The offset up to which local segments may be deleted. Verifying an upload means downloading its records, so a follower waits
   * for its leader to verify them instead of downloading them a second time.
   */
  #deletableEndOffset(verifiedByLeader: OffsetRange | null): Offset {
    const { log, settings } = this.#partition
    const { clock, config } = this.#dependencies
    const dueBelow = (limit: number): Offset =>
      log.startAfterRetention(
        expiryMs(clock),
        Math.min(limit, this.#uploadedEndOffset) as Offset,
        settings.localRetention,
      )
    const dueOffset = dueBelow(Infinity)
    if (verifiedByLeader === null || !config.readsBack || dueOffset <= verifiedByLeader.endOffset) {
      this.#waiting = null
      return dueOffset
    }
    if (
      this.#waiting === null ||
      this.#waiting.endOffset <= Math.max(verifiedByLeader.endOffset, log.logStartOffset)
    )
      this.#waiting = { endOffset: dueOffset, sinceMs: clock.monoMs() }
    return clock.monoMs() - this.#waiting.sinceMs >= LEADER_WAIT_MS
      ? dueOffset
      : dueBelow(verifiedByLeader.endOffset)
  }

  #rangeToVerify(range: OffsetRange, verifiedByLeader: OffsetRange | null): VerifyRange | null {
    const { clock, config } = this.#dependencies
    if (!config.readsBack) return null
    const { log, settings } = this.#partition
    // Records that are past the default retention may be unfinished jobs. Only the head's start offset shows that they are not.
    const expiredEndOffset = settings.keepsUnfinishedJobs
      ? 0
      : log.startAfterRetention(expiryMs(clock), this.#uploadedEndOffset)
    let from = Math.max(range.from, expiredEndOffset) as Offset
    let { endOffset } = range
    if (verifiedByLeader !== null && verifiedByLeader.endOffset >= endOffset)
      endOffset = Math.min(endOffset, verifiedByLeader.from) as Offset
    else if (verifiedByLeader !== null && verifiedByLeader.from <= from)
      from = Math.max(from, verifiedByLeader.endOffset) as Offset
    return { from, endOffset, verifiedEnds: this.#verifiedEnds }
  }

  get #uploadedEndOffset(): Offset {
    const { settings, highWatermark } = this.#partition
    const { isTiered, endOffset } = remoteHeadOf(this.#partition)
    return (isTiered && settings.isTiered ? Math.min(endOffset, highWatermark) : 0) as Offset
  }
}
