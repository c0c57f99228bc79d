/** A job whose record this member has acquired from a share group. */
import type { AcquisitionLock } from '@millrace/member'
import { MessageJob } from '../run/message-job.ts'
import type { JobHandling } from '../run/message-job.ts'
import type { AnyMessage } from '../run/route.ts'
import { RunningAttempt } from '../run/running-attempt.ts'

export class ShareJob extends MessageJob {
  readonly lock: AcquisitionLock
  readonly acquiredAtMs: number
  /** The attempt that is running; null if there is none. */
  attempt: RunningAttempt | null = null
  /** The retry or dead-letter topic to which the record is being copied, or was copied. */
  movedTo: string | null = null
  /** Whether the copy is still being written. */
  isCopying = false
  readonly #onSkipped: (job: ShareJob) => void
  #withdrawal: Error | null = null
  /** Created on demand, as for an attempt. */
  #controller: AbortController | null = null

  /** @param message a placeholder, until the caller has built the message with this job's signal */
  constructor(
    lock: AcquisitionLock,
    bytes: number,
    kind: JobHandling,
    message: AnyMessage,
    acquiredAtMs: number,
    onSkipped: (job: ShareJob) => void,
  ) {
    super(lock.offset, null, bytes, kind, message)
    this.lock = lock
    this.acquiredAtMs = acquiredAtMs
    this.#onSkipped = onSkipped
  }

  override get isWithdrawn(): boolean {
    return this.#withdrawal !== null
  }

  /** Aborts when the job is withdrawn. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#withdrawal !== null) this.#controller.abort(this.#withdrawal)
    return this.#controller.signal
  }

  /** Aborts the running attempt and prevents further ones, because another member may get the record. */
  withdraw(reason: Error): void {
    this.#withdrawal ??= reason
    if (this.attempt !== null) RunningAttempt.abort(this.attempt, reason)
    this.#controller?.abort(reason)
  }

  override callHandler(attempt: RunningAttempt): unknown {
    this.attempt = attempt
    return super.callHandler(attempt)
  }

  override onAttemptEnded(): void {
    this.attempt = null
  }

  override onGivenUp(): void {
    if (this.kind.route.settings.onFailure === 'skip') this.#onSkipped(this)
  }
}
