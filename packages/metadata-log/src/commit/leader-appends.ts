/**
 * Queues the active controller's appends, and writes them to the log.
 *
 * Owns: the image with everything appended in this epoch, appends that can't be written yet. Must not know: commits.
 * Invariants: each append is applied to the image that the previous append produced, and is never written if it contradicts that
 * image. A batch is written only while the Raft core is idle, because then the core and the log agree on the log's end. The core
 * is notified after the write, so an append that fails on a full disk changes nothing.
 */
import { assert, type Clock, DiskError, type Offset, timestampMs } from '@millrace/base'
import {
  type ImagePosition,
  MetadataDelta,
  type MetadataImage,
  type MetadataRecord,
} from '@millrace/metadata'
import { isOutOfSpace } from '@millrace/storage'
import type { CommitApplier } from './commit-applier.ts'
import type { LogStore } from '../log/log-store.ts'
import { encodeMetadataBatch } from '../log/metadata-batch.ts'

export interface LeaderAppendsOptions {
  readonly clock: Clock
  readonly store: LogStore
  readonly applier: CommitApplier
  committedImage(): MetadataImage
  epoch(): number
  /** Whether the Raft core has no event or effect in progress. */
  isCoreIdle(): boolean
  /** Notifies the core that the records are in the log, starting at `baseOffset`. */
  propose(recordCount: number, baseOffset: Offset): void
  /** Called if the disk is full. Appends work again once there is space. */
  onNoSpace(): void
  onDiskFailed(error: DiskError): void
}

interface QueuedAppend {
  readonly records: readonly MetadataRecord[]
  readonly batch: Buffer
  readonly delta: MetadataDelta
  /** The expected position of the last record, provided that Raft appends no control records first. */
  readonly position: ImagePosition
  /** The image that results if the records end at `position`. */
  readonly image: MetadataImage
  readonly committed: PromiseWithResolvers<Offset>
}

/**
 * Size limit of one append. An append is never split, and fencing or registering a broker changes all of its partitions
 * in one append, at about 70 bytes each. The limit is far above what any cluster needs, and below what a peer accepts.
 */
const BATCH_BYTES_MAX = 128 * 1024 * 1024

export class LeaderAppends {
  readonly #options: LeaderAppendsOptions
  /** Initialized from the committed image on first use, and reset to null when this replica stops leading. */
  #latestImage: MetadataImage | null = null
  #queued: QueuedAppend[] = []

  constructor(options: LeaderAppendsOptions) {
    this.#options = options
  }

  /** The image that includes all uncommitted appends. Valid only on the active controller. */
  get latestImage(): MetadataImage {
    this.#latestImage ??= this.#options.committedImage()
    return this.#latestImage
  }

  /**
   * Queues an append, and applies it to `latestImage` at once. Call `writeQueued` afterwards.
   * @throws AssertionError when the records contradict the image
   */
  add(records: readonly MetadataRecord[], committed: PromiseWithResolvers<Offset>): void {
    assert(records.length > 0, 'an append needs a record')
    const { latestImage } = this
    const delta = new MetadataDelta(latestImage).replayAll(records)
    const position = {
      lastOffset: (latestImage.position.lastOffset + records.length) as Offset,
      epoch: this.#options.epoch(),
      timestampMs: timestampMs(this.#options.clock.wallMs()),
    }
    const batch = encodeMetadataBatch(records, position.timestampMs)
    assert(batch.length <= BATCH_BYTES_MAX, `an append of ${batch.length} bytes`)
    const image = delta.apply(position)
    this.#latestImage = image
    this.#queued.push({ records, batch, delta, position, image, committed })
  }

  writeQueued(): void {
    while (this.#queued.length > 0 && this.#options.isCoreIdle()) {
      const queued = this.#queued.shift()!
      try {
        this.#write(queued)
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
        this.#onWriteFailed(queued, error)
      }
    }
  }

  /** Waits until all appends so far are committed. @throws their error if they fail */
  async waitForCommit(): Promise<void> {
    await (this.#queued.at(-1) ?? this.#options.applier.lastPending)?.committed.promise
  }

  /** Rejects all appends when this replica stops leading. Another leader may still commit those already written. */
  rejectAll(reason: Error): void {
    this.#latestImage = null
    this.#options.applier.rejectPending(reason)
    this.#rejectQueued(reason)
  }

  /** @throws DiskError, in which case the log is unchanged */
  #write(queued: QueuedAppend): void {
    const { records, batch, delta, position, committed } = queued
    const { store, applier, propose } = this.#options
    const { baseOffset, lastOffset } = store.append(batch, position.epoch)
    // Reuse the image if the records got the expected offsets. Building it again may touch thousands of partitions.
    const isAsExpected = lastOffset === position.lastOffset
    const image = isAsExpected ? queued.image : delta.apply({ ...position, lastOffset })
    if (this.#queued.length === 0) this.#latestImage = image
    const update = { image, delta, records, endOffset: (lastOffset + 1) as Offset }
    applier.addPending({ baseOffset, sizeInBytes: batch.length, update, committed })
    propose(records.length, baseOffset)
  }

  /**
   * Rejects an append that could not be written. Also rejects all later appends, because they were computed from an image that
   * included the failed append.
   */
  #onWriteFailed({ committed }: QueuedAppend, error: DiskError): void {
    committed.reject(error)
    this.#rejectQueued(error)
    this.#latestImage = this.#options.applier.lastPending?.update.image ?? null
    if (isOutOfSpace(error)) this.#options.onNoSpace()
    else this.#options.onDiskFailed(error)
  }

  #rejectQueued(error: Error): void {
    const queued = this.#queued
    this.#queued = []
    for (const { committed } of queued) committed.reject(error)
  }
}
