/**
 * Drops the uploaded segments of a tiered leader. A head alone is no proof that they are safe: a broker
 * with a wrong `remote.storage.url` may have written it, or the bucket may have been emptied since.
 *
 * Invariant: a segment goes only after its objects were just seen in the cluster's bucket. So none goes during an outage,
 * because the bucket may never return.
 */
import { ObjectStoreError, type Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { firstLost, LOSS_ADVICE } from '@millrace/tiering'
import { headOf, type RemoteDependencies, type RemotePartition } from './remote-dependencies.ts'
import type { Uploader } from './uploader.ts'

export class LocalRetention {
  readonly #uploader: Uploader
  readonly #partition: RemotePartition
  readonly #dependencies: RemoteDependencies

  constructor(uploader: Uploader, dependencies: RemoteDependencies) {
    this.#uploader = uploader
    this.#partition = uploader.partition
    this.#dependencies = dependencies
  }

  /** @throws ObjectStoreError, DiskError, InterruptedError */
  async apply(): Promise<void> {
    const { log, settings } = this.#partition
    const { clock, isBucketShared } = this.#dependencies
    this.#uploader.changes.check()
    const head = headOf(this.#partition)
    const dueOffset = log.retainedStart(clock.wallMs(), this.#uploadedEndOffset, settings.localRetention)
    if (dueOffset <= log.logStartOffset) return
    if (!(await isBucketShared())) return
    await this.#findObjects(head, dueOffset)
    this.#dropBelow(dueOffset)
  }

  get #uploadedEndOffset(): Offset {
    const { settings, highWatermark } = this.#partition
    const { isTiered, endOffset } = headOf(this.#partition)
    return (isTiered && settings.isTiered ? Math.min(endOffset, highWatermark) : 0) as Offset
  }

  async #findObjects(head: RemoteHead, endOffset: Offset): Promise<void> {
    const { catalog } = this.#dependencies
    const { log } = this.#partition
    const from = Math.max(head.startOffset, log.logStartOffset) as Offset
    // A long backlog frees some space after each step.
    const lost = await firstLost(catalog, head, { from, endOffset }, (offset) => this.#dropBelow(offset))
    if (lost === null) return
    const isOnDisk = Math.max(lost.startOffset, head.startOffset) >= log.logStartOffset
    if (isOnDisk) this.#uploader.replaceObjectsOf(head)
    const hope = isOnDisk ? 'The broker tries to upload it again. If the fault stays: ' : ''
    throw new ObjectStoreError(lost.error.failure, `${lost.error.message}. ${hope}${LOSS_ADVICE}`)
  }

  #dropBelow(offset: Offset): void {
    this.#uploader.changes.check()
    this.#partition.dropExpired(Math.min(offset, this.#uploadedEndOffset) as Offset)
  }
}
