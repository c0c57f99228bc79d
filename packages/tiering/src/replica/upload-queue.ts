/**
 * Schedules the uploads of one shard.
 *
 * Invariants: the running uploads together use at most `bytesMax` of memory, but a single upload may exceed it. While requests to
 * the bucket are failing, one upload runs at a time. A shard begins a second upload only while its broker has fewer than
 * `UPLOADS_MAX`; its first upload always begins, so no shard waits for another. A step that only updates a partition's remote log
 * metadata never waits for the bucket.
 */
import { backoffMs, type BackoffOptions, DiskError, ObjectStoreError } from '@millrace/base'
import { CorruptLogError } from '@millrace/storage'
import { InterruptedError } from '../core/errors.ts'
import type { UploadStep } from '../core/upload-events.ts'
import { logFieldsOf, pause, type RemoteDependencies } from './remote-dependencies.ts'
import type { Uploader } from './uploader.ts'

const UPLOADS_MAX = 16
const BACKOFF: BackoffOptions = { initialMs: 250, maxMs: 20_000 }

interface BackoffState {
  count: number
  untilMs: number
}

/** Counts the running uploads of all shards of the broker. */
interface UploadCount {
  /** Counts one more, unless there would then be more than `max`. */
  tryAdd(max: number): boolean
  remove(): void
}

export class UploadQueue {
  /** The object store's error in the last upload; null if there was none. */
  failure: ObjectStoreError | null = null
  readonly #dependencies: RemoteDependencies
  readonly #bytesMax: number
  readonly #random: () => number
  readonly #ofBroker: UploadCount
  /** The uploaders that wait for memory, in order, with the bytes that they need. */
  readonly #waiting = new Map<Uploader, number>()
  readonly #running = new Set<Uploader>()
  readonly #uploaderBackoffs = new WeakMap<Uploader, BackoffState>()
  readonly #storeBackoff: BackoffState = { count: 0, untilMs: 0 }
  #runningUploadCount = 0
  #runningUploadBytes = 0

  constructor(
    dependencies: RemoteDependencies,
    bytesMax: number,
    random: () => number,
    ofBroker: UploadCount,
  ) {
    this.#dependencies = dependencies
    this.#bytesMax = bytesMax
    this.#random = random
    this.#ofBroker = ofBroker
  }

  startDueSteps(uploaders: Iterable<Uploader>): void {
    for (const uploader of uploaders) this.#enqueue(uploader)
    this.#startWaiting()
  }

  /** Lets failed uploads be retried at once, because a backup is waiting for them. */
  cancelBackoffs(uploaders: readonly Uploader[]): void {
    this.#storeBackoff.untilMs = 0
    this.failure = null
    for (const uploader of uploaders) {
      this.#uploaderBackoffs.delete(uploader)
      uploader.failure = null
    }
  }

  #enqueue(uploader: Uploader): void {
    if (this.#running.has(uploader)) return
    const step = this.#nextStepFor(uploader)
    if (step?.kind === 'object') return void this.#waiting.set(uploader, step.bytes)
    this.#waiting.delete(uploader)
    if (step !== null) void this.#runStep(uploader, step)
  }

  #startWaiting(): void {
    const nowMs = this.#dependencies.clock.monoMs()
    for (const [uploader, bytes] of this.#waiting) {
      if (
        nowMs < this.#storeBackoff.untilMs ||
        (this.#storeBackoff.count > 0 && this.#runningUploadCount > 0)
      )
        return
      if (this.#runningUploadCount > 0 && this.#runningUploadBytes + bytes > this.#bytesMax) return
      if (!this.#ofBroker.tryAdd(this.#runningUploadCount === 0 ? Infinity : UPLOADS_MAX)) return
      this.#waiting.delete(uploader)
      const step = this.#nextStepFor(uploader)
      if (step?.kind !== 'object') this.#ofBroker.remove()
      if (step !== null) void this.#runStep(uploader, step)
    }
  }

  #nextStepFor(uploader: Uploader): UploadStep | null {
    if (uploader.isStopped) return null
    try {
      const step = uploader.nextStep()
      if (step === null) uploader.failure = null
      const isPaused =
        this.#dependencies.clock.monoMs() < (this.#uploaderBackoffs.get(uploader)?.untilMs ?? 0)
      return isPaused && step?.kind === 'object' ? null : step
    } catch (error) {
      this.#onFailed(uploader, error)
      return null
    }
  }

  async #runStep(uploader: Uploader, step: UploadStep): Promise<void> {
    const [uploads, bytes] = step.kind === 'object' ? [1, step.bytes] : [0, 0]
    this.#running.add(uploader)
    this.#runningUploadCount += uploads
    this.#runningUploadBytes += bytes
    try {
      await uploader.run(step)
      if (step.kind === 'object') this.#onUploaded(uploader)
    } catch (error) {
      this.#onFailed(uploader, error)
    }
    // Yield, so that a step that ends at once can't cause a busy loop.
    await pause(this.#dependencies, 1)
    this.#running.delete(uploader)
    if (step.kind === 'object') this.#ofBroker.remove()
    this.#runningUploadCount -= uploads
    this.#runningUploadBytes -= bytes
    this.startDueSteps([uploader])
  }

  #onUploaded(uploader: Uploader): void {
    if (this.#storeBackoff.count > 0)
      this.#dependencies.logger.info({}, 'uploads to object storage work again')
    this.#storeBackoff.count = 0
    this.#storeBackoff.untilMs = 0
    this.failure = null
    this.#uploaderBackoffs.delete(uploader)
    uploader.failure = null
  }

  #onFailed(uploader: Uploader, error: unknown): void {
    if (error instanceof InterruptedError) return
    if (
      !(error instanceof ObjectStoreError || error instanceof DiskError || error instanceof CorruptLogError)
    )
      throw error
    uploader.failure = error
    this.#dependencies.report(
      logFieldsOf(uploader.partition),
      error,
      'an upload failed: the records stay on disk',
    )
    const isStoreFailure =
      error instanceof ObjectStoreError && ['unavailable', 'refused'].includes(error.failure)
    const failures = isStoreFailure
      ? this.#storeBackoff
      : (this.#uploaderBackoffs.get(uploader) ?? { count: 0, untilMs: 0 })
    if (isStoreFailure) this.failure = error
    else this.#uploaderBackoffs.set(uploader, failures)
    const nowMs = this.#dependencies.clock.monoMs()
    // Failures during a backoff don't extend it, so concurrent uploads that fail together count as one failure.
    if (nowMs >= failures.untilMs)
      failures.untilMs = nowMs + backoffMs(BACKOFF, ++failures.count, this.#random())
  }
}
