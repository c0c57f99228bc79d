/** A job whose record this member has acquired from a share group. */
import { crc32c } from '@millrace/base'
import type { AcquisitionLock } from '@millrace/member'
import type { AcquiredRecord } from '@millrace/reader'
import type { MessageTask } from '../run/attempts.ts'
import { MessageJob } from '../run/message-job.ts'
import type { JobHandling } from '../run/message-job.ts'
import type { AnyMessage } from '../run/route.ts'
import { RunningAttempt } from '../run/running-attempt.ts'
import { NO_PROGRESS } from './job-record.ts'
import type { OwnReport } from './queue-control.ts'

export class ShareJob extends MessageJob {
  readonly lock: AcquisitionLock
  readonly record: AcquiredRecord
  /** How many of the job's earlier deliveries have ended in a crash. */
  crashes = 0
  progress = NO_PROGRESS
  /** The failed attempts that the next worker would know of if the record were released. */
  knownFailures = 0
  /** The message and name of the latest attempt's error. */
  lastError = NO_ERROR
  /** From when the job may start, on the monotonic clock. */
  dueAtMs: number
  /** The attempt that is running; null if there is none. */
  attempt: RunningAttempt | null = null
  /** When the running attempt was first seen to last a while, and whether it was then found to be unusually long. */
  runningSinceMs = Infinity
  isOverlong = false
  /** The scheduler's task, once the job has waited for a retry. */
  task: MessageTask | null = null
  /** The retry or dead-letter topic that has the job's copy. */
  movedTo: string | null = null
  /** Whether the copy is still being written. */
  isCopying = false
  /** Whether the job retry topic has rejected the job's copy, so that it must stay in this worker. */
  isTooLarge = false
  /** Whether the handler has looked at a signal. It may then have returned without doing its work. */
  hasSeenSignal = false
  earlierThrottleKey: object | null = null
  readonly #onSkipped: (job: ShareJob) => void
  #withdrawal: Error | null = null
  /** Created on demand, as for an attempt. */
  #controller: AbortController | null = null

  /** @param message a placeholder, until the caller has built the message with this job's signal */
  constructor(
    lock: AcquisitionLock,
    record: AcquiredRecord,
    kind: JobHandling,
    message: AnyMessage,
    acquiredAtMs: number,
    onSkipped: (job: ShareJob) => void,
  ) {
    super(lock.offset, null, record.bytes, kind, message)
    this.lock = lock
    this.record = record
    this.dueAtMs = acquiredAtMs
    this.#onSkipped = onSkipped
  }

  override get isLocked(): boolean {
    return true
  }

  override get isWithdrawn(): boolean {
    return this.#withdrawal !== null
  }

  override get throttleKey(): object {
    return this.earlierThrottleKey ?? this
  }

  /** Whether the job neither runs nor has left this member. */
  get isWaiting(): boolean {
    return this.attempt === null && !this.isCopying && !this.isWithdrawn && this.lock.acknowledgement === null
  }

  /** Names the record in delivery reports. The checksum tells it from a record that gets its offset after a truncation. */
  get recordId(): string {
    const { lock, record } = this
    const checksums = [record.keyBuffer(), record.valueBuffer()].map((bytes) => bytes && crc32c(bytes))
    return [lock.partition.key, lock.offset, record.timestamp, ...checksums].join(':')
  }

  /** The signal of the job's message. */
  get signal(): AbortSignal {
    this.hasSeenSignal = true
    return this.withdrawn
  }

  /** Aborts when the job is withdrawn. */
  get withdrawn(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#withdrawal !== null) this.#controller.abort(this.#withdrawal)
    return this.#controller.signal
  }

  toReport(kind: OwnReport['kind']): OwnReport {
    return { kind, record: this.recordId, deliveryCount: this.lock.deliveryCount, failures: this.failures }
  }

  /** Aborts the running attempt and prevents further ones, because another member may get the record. */
  withdraw(reason: Error): void {
    this.#withdrawal ??= reason
    if (this.attempt !== null) RunningAttempt.abort(this.attempt, reason)
    this.#controller?.abort(reason)
  }

  /** A job's failures are counted across all its records, so they alone tell how many of the delays it has had. */
  override delayCountAfter(failures: number): number {
    return Math.max(0, failures - this.kind.route.settings.attempts)
  }

  override callHandler(attempt: RunningAttempt): unknown {
    this.attempt = attempt
    this.runningSinceMs = Infinity
    return super.callHandler(attempt)
  }

  override onAttemptEnded(): void {
    if (this.attempt === null) return
    this.hasSeenSignal ||= RunningAttempt.hasSignal(this.attempt)
    this.attempt = null
  }

  override onGivenUp(): void {
    if (this.kind.route.settings.onFailure === 'skip') this.#onSkipped(this)
  }
}

const NO_ERROR = { message: '', exception: '' }
