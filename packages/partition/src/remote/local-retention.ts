/**
 * Drops the uploaded segments of a tiered replica. A head alone is no proof that they are safe: a broker with a wrong
 * `remote.storage.url` may have written it, or the bucket may have been emptied since. Nor is the leader's start, because the
 * leader may have begun at a head long ago.
 *
 * Invariant: a segment goes only after its objects were just seen in the cluster's bucket. So none goes during an outage,
 * because the bucket may never return.
 */
import { ObjectStoreError, type Offset } from '@millrace/base'
import { firstLost, LOSS_ADVICE } from '@millrace/tiering'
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
  readonly #uploader: Uploader | null
  readonly #dependencies: RemoteDependencies

  /** @param uploader null for a follower */
  constructor(partition: RemotePartition, uploader: Uploader | null, dependencies: RemoteDependencies) {
    this.#partition = partition
    this.#uploader = uploader
    this.#dependencies = dependencies
  }

  /**
   * @param looksAtAll it also looks for the objects of the records that stay
   * @throws ObjectStoreError, DiskError, InterruptedError
   */
  async apply(looksAtAll: boolean): Promise<void> {
    const { log, settings } = this.#partition
    const { catalog, clock, isBucketShared } = this.#dependencies
    this.#check()
    const head = headOf(this.#partition)
    const dueOffset = log.retainedStart(clock.wallMs(), this.#uploadedEndOffset, settings.localRetention)
    const endOffset = looksAtAll && head.isTiered ? head.endOffset : dueOffset
    if (endOffset <= log.logStartOffset || !(await isBucketShared())) return
    const from = Math.max(head.startOffset, log.logStartOffset) as Offset
    // A long backlog frees some space after each step.
    const lost = await firstLost(catalog, head, { from, endOffset }, (offset) => this.#dropBelow(offset))
    if (lost === null) return this.#dropBelow(dueOffset)
    const isOnDisk = Math.max(lost.startOffset, head.startOffset) >= log.logStartOffset
    if (isOnDisk) this.#uploader?.replaceObjectsOf(head)
    const hope = isOnDisk
      ? `${this.#uploader === null ? FOLLOWERS_HOPE : LEADERS_HOPE}. If the fault stays: `
      : ''
    throw new ObjectStoreError(lost.error.failure, `${lost.error.message}. ${hope}${LOSS_ADVICE}`)
  }

  get #uploadedEndOffset(): Offset {
    const { settings, highWatermark } = this.#partition
    const { isTiered, endOffset } = headOf(this.#partition)
    return (isTiered && settings.isTiered ? Math.min(endOffset, highWatermark) : 0) as Offset
  }

  #check(): void {
    if (this.#uploader !== null) this.#uploader.changes.check()
    else if (!this.#partition.replica.mayDropAsFollower) throw new InterruptedError()
  }

  #dropBelow(offset: Offset): void {
    this.#check()
    this.#partition.dropExpired(Math.min(offset, this.#uploadedEndOffset) as Offset)
  }
}
