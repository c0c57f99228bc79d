/**
 * Ends a worker's deliveries: accepts or rejects a job, stores it for a later attempt, or leaves it to other workers.
 *
 * A broker counts every delivery that ends without an acknowledgement, and Kafka discards a record at its limit. So a record that nears
 * the limit is copied to the job retry topic, where the count starts again. Its history goes with it.
 *
 * Invariant: a record is accepted only after its handler has succeeded, or its copy is stored.
 */
import { messageOf } from '@millrace/base'
import { describeError, MillraceError, partitionName } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { DeliveryReport, FinalAcknowledgement, LockLoss } from '@millrace/member'
import { AcknowledgeType, errorInfo } from '@millrace/protocol'
import type { ShareConsumer } from '@millrace/reader'
import { HandlerError } from '../errors.ts'
import { isTooLarge } from '../failures/copy-writer.ts'
import { retryTopic } from '../failures/topic-names.ts'
import type { JobOutcomes, PlannedCopy, RetryWait } from '../run/job-outcomes.ts'
import { SUSPECT_HEADER } from '../run/retry-record.ts'
import type { RunTopics } from '../run/run-topics.ts'
import type { JobStore, JobWait } from './job-store.ts'
import type { QueueControl } from './queue-control.ts'
import type { ShareJob } from './share-job.ts'

export interface ShareOutcomesOptions {
  readonly cluster: Cluster
  readonly group: string
  readonly consumer: ShareConsumer
  readonly runTopics: RunTopics
  readonly control: QueueControl
  /** Whether so many jobs wait in this worker that more would keep it from acquiring others. */
  readonly isCrowded: () => boolean
  /** Called when a job will not run in this worker any more. */
  readonly onLeaving: (job: ShareJob) => void
  /** Called when a job that was leaving has to stay. */
  readonly onTooLarge: (job: ShareJob) => void
  readonly stop: (error: Error) => void
}

/** From this delivery on, a record is copied instead of run. */
const MOVE_DELIVERY_COUNT = 3
/** Kafka archives a record at the limit, so the move leaves this many deliveries for further crashes. */
const KAFKA_SPARE_DELIVERIES = 2
/** A shorter wait is not worth the scheduler's transaction. */
const SCHEDULED_WAIT_MS = 3000
/** A crowded worker schedules a backoff of this length too, and any backoff after this many failures. */
const CROWDED = { waitMs: 1000, failures: 5 }
/** After this many workers in a row had no room for a suspect, it waits this long before it is offered again. */
const PASSES = { max: 8, waitMs: 10_000 }
const AT_ONCE: JobWait = { waitMs: 0, isScheduled: false }
const ACKNOWLEDGEMENT_NAMES = [null, 'accept', 'release', 'reject'] as const
const LOSS_TEXTS = {
  expired: 'it has expired, because the broker was unreachable or the event loop was blocked',
  'session-ended': 'the connection to the broker has ended',
  'leader-changed': 'the partition has a new leader',
  'acquired-again': 'the broker has delivered the record again',
}

export class ShareOutcomes implements JobOutcomes<ShareJob> {
  /** Null if the worker may not store jobs. It then leaves them in the group's redrive topic, and writes no reports. */
  store: JobStore | null = null
  /** The delivery limit of brokers that don't report one in their responses. */
  configuredDeliveryLimit = Infinity
  /** The jobs that have a lock and no acknowledgement. */
  unfinishedCount = 0
  readonly #options: ShareOutcomesOptions
  readonly #ending = new AbortController()

  constructor(options: ShareOutcomesOptions) {
    this.#options = options
  }

  get storesWaits(): boolean {
    return this.store !== null
  }

  /** The delivery count from which a record is copied instead of run. */
  get moveCount(): number {
    const { deliveryCountLimit } = this.#options.consumer
    const limit = deliveryCountLimit ?? this.configuredDeliveryLimit - KAFKA_SPARE_DELIVERIES
    return Math.max(2, Math.min(MOVE_DELIVERY_COUNT, limit))
  }

  /** Abandons the copies that are still being written. */
  close(): void {
    this.#ending.abort()
  }

  /* ------------------------------------------------ after an attempt */

  hasRoom(): boolean {
    return true
  }

  onFinished(job: ShareJob): void {
    if (!job.isWithdrawn) this.acknowledge(job, AcknowledgeType.ACCEPT)
    else if (job.lock.hasEnded && !job.hasSeenSignal) void this.report(job, 'finished')
  }

  readonly onSkipped = (job: ShareJob): void => {
    if (!job.isWithdrawn) this.acknowledge(job, AcknowledgeType.REJECT)
  }

  async copy(job: ShareJob, planned: PlannedCopy): Promise<void> {
    if (job.isWithdrawn) return
    await this.#move(job, (signal) =>
      this.#options.runTopics.write(planned, job.message, signal).then(() => planned.to),
    )
    planned.onStored()
  }

  /** A short backoff stays in this worker, for as long as the worker can start the job when it is due. */
  onWaiting(job: ShareJob, { task, atMs, cause, error, onStored }: RetryWait): void {
    const { cluster, isCrowded, onLeaving } = this.#options
    const waitMs = Math.max(0, atMs - cluster.env.clock.monoMs())
    job.task = task
    job.dueAtMs = atMs
    if (cause !== 'postponed') job.lastError = describeError(error)
    if (job.isWithdrawn) return onLeaving(job)
    if (this.store === null || job.isTooLarge) return
    const isLasting = cause !== 'backoff' || waitMs >= CROWDED.waitMs || job.failures >= CROWDED.failures
    const isScheduled = waitMs >= SCHEDULED_WAIT_MS || (isLasting && isCrowded())
    if (isScheduled || cause !== 'backoff') void this.#store(job, { waitMs, isScheduled }, 0, onStored)
  }

  /* ------------------------------------------------ jobs that this member does not finish */

  /** Leaves the job to other workers, with its failed attempts and the rest of its wait. */
  giveBack(job: ShareJob): void {
    const waitMs = Math.max(0, job.dueAtMs - this.#options.cluster.env.clock.monoMs())
    const isUnchanged = this.store === null || (job.failures === job.knownFailures && waitMs === 0)
    if (!job.isTooLarge && (!isUnchanged || job.lock.deliveryCount + 1 >= this.moveCount))
      return void this.#store(job, { waitMs, isScheduled: false })
    this.#withdraw(job, createLeavingError(job))
    void this.report(job, 'survived')
    this.acknowledge(job, AcknowledgeType.RELEASE)
  }

  /** Leaves a suspect to a worker that has fewer of them. */
  passOn(job: ShareJob): void {
    const passes = job.progress.passes + 1
    void this.#store(
      job,
      passes > PASSES.max ? { waitMs: PASSES.waitMs, isScheduled: true } : AT_ONCE,
      passes,
    )
  }

  async #store(job: ShareJob, wait: JobWait, passes = 0, onStored?: () => void): Promise<void> {
    const { message, failures, lastError, progress } = job
    const stored = { message, failures, lastError, progress: { ...progress, passes } }
    this.#withdraw(job, createLeavingError(job))
    try {
      await this.#move(
        job,
        (signal) => this.store?.put(stored, wait, signal) ?? this.#writeToRedriveTopic(job, signal),
      )
      onStored?.()
    } catch (cause) {
      if (isTooLarge(cause) && !job.lock.hasEnded && this.store !== null) {
        const text = `a job of topic ${message.topic} stays in its worker until it is finished, because ${messageOf(cause)}`
        this.#options.cluster.warnings.warn(`work:too-large:${message.topic}`, text)
        return this.#options.onTooLarge(job)
      }
      this.acknowledge(job, AcknowledgeType.RELEASE)
      // After the close has timed out, the broker releases the record.
      if (this.#ending.signal.aborted) return
      this.#options.stop(
        new HandlerError(message, `can't be moved to another topic, because ${messageOf(cause)}`, cause),
      )
    }
  }

  /** The job starts there with its first attempt. If it was delivered too often, it runs alone, under the crash guard. */
  async #writeToRedriveTopic(job: ShareJob, signal: AbortSignal): Promise<string> {
    const { group, runTopics } = this.#options
    const { topic, partition, offset, timestamp } = job.message
    const failure = {
      ...describeError(createLeavingError(job)),
      stacktrace: '',
      origin: { topic, partition, offset },
      timestamp,
      group,
      deliveryCount: 0,
      delayCount: 0,
    }
    const headers = job.lock.deliveryCount >= this.moveCount ? [{ key: SUSPECT_HEADER, value: null }] : []
    await runTopics.write({ to: retryTopic(group, 0), failure, headers }, job.message, signal)
    return retryTopic(group, 0)
  }

  /** @param write resolves to the topic that has the copy */
  async #move(job: ShareJob, write: (signal: AbortSignal) => Promise<string>): Promise<void> {
    job.isCopying = true
    try {
      job.movedTo = await write(this.#ending.signal)
    } finally {
      job.isCopying = false
      this.#options.consumer.pollSoon()
    }
    if (job.lock.hasEnded) void this.report(job, 'finished')
    this.acknowledge(job, AcknowledgeType.ACCEPT)
  }

  /* ------------------------------------------------ locks */

  acknowledge({ lock }: ShareJob, type: FinalAcknowledgement): void {
    if (lock.hasEnded || lock.acknowledgement !== null) return
    this.unfinishedCount--
    this.#options.consumer.acknowledge(lock, type)
  }

  /** Resolves when other workers can read the report. */
  async report(job: ShareJob, kind: DeliveryReport['kind']): Promise<void> {
    if (this.store !== null) await this.#options.control.report(job.toReport(kind))
  }

  /** Applications know a job by its first record, so they hear nothing of its copies. */
  onConfirmed({ lock, message, movedTo }: ShareJob): void {
    const { cluster, group } = this.#options
    if (!cluster.events.hasSubscribers('acknowledged') || message.topic !== lock.partition.topic) return
    const { topic, partition } = lock.partition
    const type = ACKNOWLEDGEMENT_NAMES[lock.acknowledgement!]!
    cluster.events.publish('acknowledged', { group, topic, partition, offset: lock.offset, type, movedTo })
  }

  /** @param wasBlocked whether this process has caused the loss by blocking its event loop, which counts as a crash */
  onLockLost(job: ShareJob, loss: LockLoss, wasBlocked: boolean): void {
    const { cluster, group } = this.#options
    const { acknowledgement } = job.lock
    const { topic, partition, offset } = job.message
    const place = { group, topic, partition, offset }
    const reason =
      typeof loss === 'string' ? LOSS_TEXTS[loss] : `${errorInfo(loss).text} (${errorInfo(loss).name})`
    const text = `the lock on the message at offset ${offset} of ${partitionName(place)} is lost, so it may be delivered again: ${reason}`
    const error = new MillraceError('LOCK_LOST', text)
    if (acknowledgement === null) this.unfinishedCount--
    if (acknowledgement !== null && acknowledgement !== AcknowledgeType.RELEASE)
      void this.report(job, 'finished')
    else if (!wasBlocked) void this.report(job, 'survived')
    this.#withdraw(job, error)
    cluster.warnings.warn(
      `work:lock-lost:${group}:${loss}`,
      `group ${group}: ${text}. The event lock-lost reports all such messages`,
      place,
    )
    cluster.events.publish('lock-lost', { ...place, error })
  }

  #withdraw(job: ShareJob, reason: Error): void {
    job.withdraw(reason)
    this.#options.onLeaving(job)
  }
}

function createLeavingError({ message }: ShareJob): Error {
  const text = `the message at offset ${message.offset} of ${partitionName(message)} is left to other workers`
  return new MillraceError('LOCK_LOST', text)
}
