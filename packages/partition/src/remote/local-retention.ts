/**
 * Drops the uploaded segments of a tiered replica. A head alone is no proof that they are safe: a broker with a wrong
 * `remote.storage.url` may have written it, or the bucket may have lost or changed an object since. Nor is the leader's
 * start, because the leader may have begun at a head long ago.
 *
 * Invariants: a segment goes only after its objects were just seen in the cluster's bucket. So none goes during an outage,
 * because the bucket may never return. Its records were also read back, unless they have expired or the leader does that.
 */
import { ObjectStoreError, type Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { firstLost, LOSS_ADVICE, type Lost, type OffsetRange } from '@millrace/tiering'
import {
  headOf,
  InterruptedError,
  type RemoteDependencies,
  type RemotePartition,
} from './remote-dependencies.ts'
import type { Uploader } from './uploader.ts'

const LEADERS_HOPE = 'The broker tries to upload it again'
const FOLLOWERS_HOPE = 'This follower has its records: make it the leader, and it uploads them again'

export class LocalRetention {
  readonly #partition: RemotePartition
  readonly #dependencies: RemoteDependencies
  /** The first offset of the lost object that the last look has found; null if it found none. */
  #lostOffset: Offset | null = null

  constructor(partition: RemotePartition, dependencies: RemoteDependencies) {
    this.#partition = partition
    this.#dependencies = dependencies
  }

  /**
   * @param uploader null for a follower
   * @param looksAtAll it also checks the objects of the records that stay
   * @throws ObjectStoreError, DiskError, InterruptedError
   */
  async apply(uploader: Uploader | null, looksAtAll: boolean): Promise<void> {
    const { log, settings } = this.#partition
    const { clock, isBucketShared } = this.#dependencies
    this.#check(uploader)
    const head = headOf(this.#partition)
    const dueOffset = log.retainedStart(clock.wallMs(), this.#uploadedEndOffset, settings.localRetention)
    const endOffset = looksAtAll && head.isTiered ? head.endOffset : dueOffset
    if (endOffset <= log.logStartOffset || !(await isBucketShared())) return
    this.#check(uploader)
    const range = { from: Math.max(head.startOffset, log.logStartOffset) as Offset, endOffset }
    const readBack = this.#toReadBack(range, uploader === null && !looksAtAll)
    const dropBelow = (offset: Offset): void => {
      this.#check(uploader)
      this.#partition.dropExpired(Math.min(offset, this.#uploadedEndOffset) as Offset)
    }
    const lost = await this.#look(head, range, readBack, dropBelow)
    if (lost === null) return dropBelow(dueOffset)
    const isOnDisk = Math.max(lost.startOffset, head.startOffset) >= log.logStartOffset
    if (isOnDisk) uploader?.replaceObjectsOf(head)
    const hope = isOnDisk ? `${uploader === null ? FOLLOWERS_HOPE : LEADERS_HOPE}. If the fault stays: ` : ''
    throw new ObjectStoreError(lost.error.failure, `${lost.error.message}. ${hope}${LOSS_ADVICE}`)
  }

  /** @param trustsLeader the records that the leader had on disk are left out, because it keeps them until it has read them */
  #toReadBack({ from, endOffset }: OffsetRange, trustsLeader: boolean): OffsetRange | null {
    const { log, replica } = this.#partition
    const { clock, config } = this.#dependencies
    if (!config.readsBack) return null
    const expiredEndOffset = log.retainedStart(clock.wallMs(), this.#uploadedEndOffset)
    const leadersFrom = (trustsLeader ? replica.leadersFirstStartOffset : null) ?? endOffset
    return {
      from: Math.max(from, expiredEndOffset) as Offset,
      endOffset: Math.min(endOffset, leadersFrom) as Offset,
    }
  }

  async #look(
    head: RemoteHead,
    range: OffsetRange,
    readBack: OffsetRange | null,
    dropBelow: (offset: Offset) => void,
  ): Promise<Lost | null> {
    const { catalog } = this.#dependencies
    const from = this.#lostOffset
    // While a loss lasts, each pass would download the objects before it again.
    if (from !== null && from > range.from && from < range.endOffset) {
      const known = { from, endOffset: (from + 1) as Offset, readBack }
      const lost = await firstLost(catalog, head, known, () => {})
      if (lost?.object !== undefined) return lost
    }
    // A long backlog frees some space after each step.
    const lost = await firstLost(catalog, head, { ...range, readBack }, dropBelow)
    this.#lostOffset = lost?.startOffset ?? null
    return lost
  }

  get #uploadedEndOffset(): Offset {
    const { settings, highWatermark } = this.#partition
    const { isTiered, endOffset } = headOf(this.#partition)
    return (isTiered && settings.isTiered ? Math.min(endOffset, highWatermark) : 0) as Offset
  }

  #check(uploader: Uploader | null): void {
    if (uploader !== null) uploader.changes.check()
    else if (!this.#partition.replica.mayDropAsFollower) throw new InterruptedError()
  }
}
