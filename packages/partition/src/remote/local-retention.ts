/**
 * Drops the uploaded segments of a tiered leader, during one leadership. A head alone is no proof that they are safe: a broker
 * with a wrong `remote.storage.url` may have written it, or the bucket may have been emptied since.
 *
 * Invariant: a segment goes only after its objects were just seen in the cluster's bucket. During an outage the last look
 * counts, or the disks would fill with records that are uploaded.
 */
import { ObjectStoreError, type Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { isLost, LOSS_ADVICE, type Needed } from '@millrace/tiering'
import { headOf, type RemoteDependencies, type RemotePartition } from './remote-dependencies.ts'
import type { Uploader } from './uploader.ts'

/** So many objects are looked for at a time. A long backlog frees some space after each step. */
const STEP_OBJECTS = 16

export class LocalRetention {
  readonly #uploader: Uploader
  readonly #partition: RemotePartition
  readonly #dependencies: RemoteDependencies
  #hasFoundAll = false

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
    try {
      if (!(await isBucketShared())) return
      await this.#findObjects(head, dueOffset)
      this.#hasFoundAll = true
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      this.#hasFoundAll &&= error.failure === 'unavailable'
      if (!this.#hasFoundAll) throw error
    }
    this.#dropBelow(dueOffset)
  }

  get #uploadedEndOffset(): Offset {
    const { settings, highWatermark } = this.#partition
    const { isTiered, endOffset } = headOf(this.#partition)
    return (isTiered && settings.isTiered ? Math.min(endOffset, highWatermark) : 0) as Offset
  }

  async #findObjects(head: RemoteHead, endOffset: Offset): Promise<void> {
    const { catalog } = this.#dependencies
    const from = Math.max(head.startOffset, this.#partition.log.logStartOffset) as Offset
    const step: Needed[] = []
    const probeStep = (): Promise<unknown> => Promise.all(step.splice(0).map((one) => this.#probe(head, one)))
    for await (const needed of catalog.needed(head, from, endOffset)) {
      if (step.length === STEP_OBJECTS) {
        await probeStep()
        this.#dropBelow(needed.startOffset)
      }
      step.push(needed)
      // A manifest or a page is read next, and that read's error would lack the advice.
      if (needed.sizeBytes === undefined) await probeStep()
    }
    await probeStep()
  }

  async #probe(head: RemoteHead, { key, startOffset, sizeBytes }: Needed): Promise<void> {
    const { catalog } = this.#dependencies
    try {
      await catalog.probe(key, sizeBytes)
    } catch (error) {
      if (!isLost(error)) throw error
      const isOnDisk = Math.max(startOffset, head.startOffset) >= this.#partition.log.logStartOffset
      if (isOnDisk) this.#uploader.replaceObjectsOf(head)
      const hope = isOnDisk ? 'The broker tries to upload it again. If the fault stays: ' : ''
      throw new ObjectStoreError(error.failure, `${error.message}. ${hope}${LOSS_ADVICE}`)
    }
  }

  #dropBelow(offset: Offset): void {
    this.#uploader.changes.check()
    this.#partition.dropExpired(Math.min(offset, this.#uploadedEndOffset) as Offset)
  }
}
