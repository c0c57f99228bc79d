/**
 * Feeds a run's scheduler with the records of a share group, and turns the outcomes of their jobs into acknowledgements.
 *
 * A broker counts every delivery that ends without an acknowledgement, whatever the cause, so the count can't show that a record
 * is bad. A record that nears the limit is therefore moved to the group's redrive topic, which has no limit. There it runs alone,
 * and the crash guard finds out whether it kills the process.
 *
 * Invariants: a record is accepted only after its handler has succeeded, or its copy is stored. No job waits for long in a member
 * that can't start it, unless the whole run is throttled.
 */
import { messageOf } from '@millrace/base'
import { MillraceError, partitionName } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type {
  AcquisitionLock,
  FinalAcknowledgement,
  JobSource,
  LockLoss,
  PartitionQueue,
  Scheduler,
} from '@millrace/member'
import { AcknowledgeType, errorInfo } from '@millrace/protocol'
import { Message, ShareConsumer } from '@millrace/reader'
import type { Acquired, AcquiredRecord, ReaderWait, ShareConsumerOptions, ShareWork } from '@millrace/reader'
import { HandlerError } from '../errors.ts'
import { describeError } from '../failures/failure-headers.ts'
import { retryTopic } from '../failures/topic-names.ts'
import type { PlannedCopy } from '../run/failed-attempts.ts'
import type { CopyPlan, JobHandling, MessageJob } from '../run/message-job.ts'
import type { JobOutcomes } from '../run/partition-feed.ts'
import { restoreMessage } from '../run/restore-message.ts'
import { SUSPECT_HEADER } from '../run/retry-record.ts'
import type { RunThrottle } from '../run/run-throttle.ts'
import type { RunTopics } from '../run/run-topics.ts'
import { ShareJob } from './share-job.ts'

export interface ShareFeedOptions {
  readonly consumer: ShareConsumerOptions
  readonly handling: JobHandling
  readonly topics: RunTopics
  readonly scheduler: Scheduler<MessageJob>
  readonly throttle: RunThrottle | null
  readonly dispatch: () => void
  readonly stop: (error: Error) => void
}

/** One delivery can fail with any crash or deploy. A record is suspected of crashing the process when two have failed. */
const SUSPECT_DELIVERY_COUNT = 3
/** Kafka archives a record at the limit, so the move leaves this many deliveries for further crashes. */
const KAFKA_SPARE_DELIVERIES = 2
/** While suspects are being moved, no handler starts, because another crash would use up a delivery. This limits that wait. */
const MOVE_WAIT_MS = 5000
/** An acquired job is released after this long if a retry has taken its place. */
const START_WAIT_MS = 1000
/** How many jobs may wait for a retry. Each keeps its lock, and a partition has 2,000 by default. */
const WAITING_JOBS_MAX = 1000
/** After the handlers have ended, the last copies and acknowledgements get this long. */
const CLOSE_WAIT_MS = 5000
const ACKNOWLEDGEMENT_NAMES = [null, 'accept', 'release', 'reject'] as const
const LOSS_TEXTS = {
  expired: 'it has expired, because the broker was unreachable or the event loop was blocked',
  'session-ended': 'the connection to the broker has ended',
  'leader-changed': 'the partition has a new leader',
  'acquired-again': 'the broker has delivered the record again',
}

export class ShareFeed implements JobSource, JobOutcomes<ShareJob>, ShareWork {
  readonly consumer: ShareConsumer
  readonly queue: PartitionQueue
  readonly outcomes = this
  /** The delivery limit of brokers that don't report one in their responses. */
  configuredDeliveryLimit = Infinity
  readonly #options: ShareFeedOptions
  readonly #cluster: Cluster
  /** The jobs whose lock has not ended. */
  readonly #jobs = new Map<AcquisitionLock, ShareJob>()
  /** The jobs that the scheduler has not taken yet, oldest first, and those that still wait for a schema or a validator. */
  readonly #ready = new Set<ShareJob>()
  readonly #decoding = new Set<ShareJob>()
  readonly #suspects = new Set<ShareJob>()
  readonly #unreadable = new Map<AcquisitionLock, ReaderWait>()
  readonly #ending = new AbortController()
  /** The jobs without an acknowledgement. */
  #unfinishedCount = 0
  #registryWait: ReaderWait | null = null
  #suspectsSinceMs = 0
  #hasRetryFinished = false
  #isPaused = false
  #closing: Promise<void> | null = null
  #onIdle: (() => void) | null = null

  constructor(options: ShareFeedOptions) {
    this.#options = options
    this.#cluster = options.consumer.cluster
    this.consumer = new ShareConsumer(options.consumer, this)
    // Nothing is committed here, so any number of jobs may overtake a slow one.
    this.queue = options.scheduler.addQueue('share group', this, { aheadMax: Infinity, isSequential: false })
  }

  get unfinishedCount(): number {
    return this.#unfinishedCount
  }

  get waits(): ReaderWait[] {
    const [unreadable] = this.#unreadable.values()
    return [this.#registryWait ?? [], unreadable ?? []].flat()
  }

  /** When the longest-failing job first failed; Infinity if none has. */
  get failingSinceMs(): number {
    let sinceMs = Infinity
    for (const job of this.#jobs.values())
      if (job.lock.acknowledgement === null) sinceMs = Math.min(sinceMs, job.failedAtMs ?? Infinity)
    return sinceMs
  }

  /** Whether no handler of the run may start now. */
  blocksStarts(nowMs: number): boolean {
    return this.#suspects.size > 0 && nowMs < this.#suspectsSinceMs + MOVE_WAIT_MS
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused
    this.consumer.pollSoon()
  }

  /** Called when a message from a retry topic has been handled. */
  onRetryFinished(): void {
    this.#hasRetryFinished = true
  }

  /** Returns the jobs that are not running, waits `drainMs` for the others, and leaves the group. Never rejects. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  /* ------------------------------------------------ for the scheduler */

  next(): ShareJob | null {
    for (const job of this.#ready) {
      this.#ready.delete(job)
      return job
    }
    return null
  }

  hasRoom(): boolean {
    return true
  }

  onFinished(job: ShareJob): void {
    if (!job.isWithdrawn) this.#acknowledge(job, AcknowledgeType.ACCEPT)
  }

  async copy(job: ShareJob, planned: PlannedCopy): Promise<void> {
    if (job.isWithdrawn) return
    await this.#move(job, planned)
    planned.onStored()
  }

  /* ------------------------------------------------ for the share consumer */

  demand(nowMs: number): ReturnType<ShareWork['demand']> {
    const { scheduler, throttle, handling } = this.#options
    if (this.#isPaused || this.#closing !== null) {
      this.#returnJobs((job) => job.attempt === null && !job.isCopying)
      if (this.#unfinishedCount === 0) this.#onIdle?.()
      return { places: 0, wakeAtMs: Infinity }
    }
    if (this.blocksStarts(nowMs)) return { places: 0, wakeAtMs: this.#suspectsSinceMs + MOVE_WAIT_MS }
    const releaseAtMs = this.#releaseStuckJobs(nowMs)
    const allowed = throttle?.core.allowedStarts(nowMs) ?? { count: Infinity, changesAtMs: Infinity }
    if (allowed.count <= 0) throttle?.update()
    // A backlog in a retry topic takes each slot as soon as it is free. Acquire one record anyway, so that the two take turns.
    const slots = Math.max(scheduler.freeSlotCount, this.#hasRetryFinished ? 1 : 0)
    const places = Math.min(
      this.queue.isOverBudget ? 0 : Math.min(slots, allowed.count) - this.#ready.size - this.#decoding.size,
      handling.route.settings.concurrency + WAITING_JOBS_MAX - this.#unfinishedCount,
    )
    return { places, wakeAtMs: Math.min(releaseAtMs, allowed.changesAtMs) }
  }

  onAcquired(acquired: readonly Acquired[]): void {
    const nowMs = this.#cluster.env.clock.monoMs()
    this.#hasRetryFinished = false
    for (const { lock, content } of acquired) {
      if (content === null) this.consumer.acknowledge(lock, AcknowledgeType.GAP)
      else if (content instanceof Error) this.#onUnreadable(lock, content)
      else this.#addJob(lock, content, nowMs)
    }
    this.#wake()
  }

  onLockEnded(lock: AcquisitionLock, loss: LockLoss | null): void {
    const job = this.#jobs.get(lock)
    this.#unreadable.delete(lock)
    if (job === undefined) return
    this.#jobs.delete(lock)
    this.#suspects.delete(job)
    const { events, warnings } = this.#cluster
    if (loss === null && !events.hasSubscribers('acknowledged')) return
    const { group } = this.#options.consumer
    const place = {
      group,
      topic: lock.partition.topic,
      partition: lock.partition.partition,
      offset: lock.offset,
    }
    if (loss === null)
      return events.publish('acknowledged', {
        ...place,
        type: ACKNOWLEDGEMENT_NAMES[lock.acknowledgement!]!,
        movedTo: job.movedTo,
      })
    const reason =
      typeof loss === 'string' ? LOSS_TEXTS[loss] : `${errorInfo(loss).text} (${errorInfo(loss).name})`
    const text = `the lock on the message at offset ${lock.offset} of ${partitionName(place)} is lost, so it may be delivered again: ${reason}`
    const error = new MillraceError('LOCK_LOST', text)
    if (lock.acknowledgement === null) this.#unfinishedCount--
    this.#withdraw(job, error)
    warnings.warn(
      `work:lock-lost:${group}:${loss}`,
      `group ${group}: ${text}. The event lock-lost reports all such messages`,
      place,
    )
    events.publish('lock-lost', { ...place, error })
  }

  onError(error: Error): void {
    this.#options.stop(error)
  }

  /* ------------------------------------------------ jobs */

  /** The delivery count from which a record is moved instead of run. */
  get #suspectCount(): number {
    const limit = this.consumer.deliveryCountLimit ?? this.configuredDeliveryLimit - KAFKA_SPARE_DELIVERIES
    return Math.max(2, Math.min(SUSPECT_DELIVERY_COUNT, limit))
  }

  #addJob(lock: AcquisitionLock, record: AcquiredRecord, nowMs: number): void {
    const { handling } = this.#options
    const { topic, partition } = lock.partition
    const { key, value } = handling.route.serdesOf(topic)
    const source = {
      topic,
      partition,
      key,
      value,
      get lost(): AbortSignal {
        return job.signal
      },
    }
    const job: ShareJob = new ShareJob(
      lock,
      record.bytes,
      handling,
      new Message(source, record),
      nowMs,
      this.#onSkipped,
    )
    job.feed = this
    this.#jobs.set(lock, job)
    this.#unfinishedCount++
    if (lock.deliveryCount >= this.#suspectCount) return this.#moveSuspect(job, nowMs)
    if (this.#isPaused || this.#closing !== null) return this.#returnJob(job)
    const restored = restoreMessage(this.#cluster, source, record)
    if (typeof restored === 'function') return void this.#decode(job, restored)
    job.message = restored
    this.#ready.add(job)
  }

  async #decode(job: ShareJob, load: Extract<ReturnType<typeof restoreMessage>, Function>): Promise<void> {
    const { topic, partition } = job.lock.partition
    const since = this.#cluster.env.clock.wallMs()
    const onFailure = ({ message }: Error): void => {
      this.#registryWait = { for: 'registry', since, topic, partition, message }
    }
    this.#decoding.add(job)
    try {
      job.message = await load({ signal: job.signal, onFailure })
    } catch (error) {
      if (!job.isWithdrawn) this.#options.stop(error as Error)
      return
    } finally {
      this.#registryWait = null
    }
    if (!this.#decoding.delete(job)) return
    this.#ready.add(job)
    this.#wake()
  }

  /**
   * Keeps the lock and goes on with other records. Stopping the run would use up a delivery at every restart, and Kafka would
   * archive the records within seconds.
   */
  #onUnreadable(lock: AcquisitionLock, error: Error): void {
    // The bytes may have been damaged on the way.
    if (lock.deliveryCount === 1 || this.#closing !== null)
      return this.consumer.acknowledge(lock, AcknowledgeType.RELEASE)
    const { topic, partition } = lock.partition
    const message = `group ${this.#options.consumer.group} can't read ${error.message}. The records wait until a worker that can read them replaces this one, or the group's offsets are moved past them`
    this.#unreadable.set(lock, {
      for: 'leader',
      since: this.#cluster.env.clock.wallMs(),
      topic,
      partition,
      message,
    })
    this.#cluster.warnings.warn(`work:unreadable:${topic}:${partition}:${lock.offset}`, message, { error })
  }

  readonly #onSkipped = (job: ShareJob): void => {
    if (!job.isWithdrawn) this.#acknowledge(job, AcknowledgeType.REJECT)
  }

  #acknowledge({ lock }: ShareJob, type: FinalAcknowledgement): void {
    if (lock.hasEnded || lock.acknowledgement !== null) return
    this.#unfinishedCount--
    this.consumer.acknowledge(lock, type)
  }

  #withdraw(job: ShareJob, reason: Error): void {
    this.#ready.delete(job)
    this.#decoding.delete(job)
    job.withdraw(reason)
  }

  #wake(): void {
    this.#options.scheduler.wake(this.queue)
    this.#options.dispatch()
  }

  /* ------------------------------------------------ jobs that this member does not finish */

  async #move(job: ShareJob, plan: CopyPlan): Promise<void> {
    job.isCopying = true
    try {
      await this.#options.topics.write(plan, job.message, this.#ending.signal)
    } finally {
      job.isCopying = false
      this.consumer.pollSoon()
    }
    job.movedTo = plan.to
    this.#acknowledge(job, AcknowledgeType.ACCEPT)
  }

  #moveSuspect(job: ShareJob, nowMs: number): void {
    if (this.#suspects.size === 0) this.#suspectsSinceMs = nowMs
    this.#suspects.add(job)
    const text = `the message was delivered ${job.lock.deliveryCount - 1} times without an acknowledgement`
    const reason = new MillraceError('LOCK_LOST', text)
    this.#withdraw(job, reason)
    void this.#requeue(job, reason, [{ key: SUSPECT_HEADER, value: null }])
  }

  /** Moves the record to the redrive topic, where it starts again with its first attempt. */
  async #requeue(job: ShareJob, reason: Error, headers: CopyPlan['headers'] & {}): Promise<void> {
    const { group } = this.#options.consumer
    const { topic, partition, offset, timestamp } = job.message
    const origin = { topic, partition, offset }
    const failure = {
      ...describeError(reason),
      stacktrace: '',
      origin,
      timestamp,
      group,
      deliveryCount: 0,
      delayCount: 0,
    }
    try {
      await this.#move(job, { to: retryTopic(group, 0), failure, headers })
    } catch (cause) {
      this.#acknowledge(job, AcknowledgeType.RELEASE)
      // After the close has timed out, the broker releases the record.
      if (this.#ending.signal.aborted) return
      this.#options.stop(
        new HandlerError(origin, `can't be moved to another topic, because ${messageOf(cause)}`, cause),
      )
    }
  }

  #returnJobs(isReturned: (job: ShareJob) => boolean): void {
    for (const job of this.#jobs.values())
      if (!job.isWithdrawn && job.lock.acknowledgement === null && isReturned(job)) this.#returnJob(job)
  }

  /** Leaves the job to other members. A release counts as a failed delivery, so the job is moved if it would become a suspect. */
  #returnJob(job: ShareJob): void {
    const what = `the message at offset ${job.offset} of ${partitionName(job.lock.partition)}`
    const reason = new MillraceError(
      'LOCK_LOST',
      `${what} is left to other workers, because this one is closing, paused or busy`,
    )
    this.#withdraw(job, reason)
    if (job.lock.deliveryCount + 1 < this.#suspectCount) this.#acknowledge(job, AcknowledgeType.RELEASE)
    else void this.#requeue(job, reason, [])
  }

  /** @returns when the next job would be released */
  #releaseStuckJobs(nowMs: number): number {
    if (this.#options.scheduler.freeSlotCount > 0) return Infinity
    for (const job of this.#ready) {
      if (nowMs < job.acquiredAtMs + START_WAIT_MS) return job.acquiredAtMs + START_WAIT_MS
      this.#returnJob(job)
    }
    return Infinity
  }

  async #close(): Promise<void> {
    const { scheduler, handling } = this.#options
    const { drainMs } = handling.route.settings
    // Let the caller store this promise, which marks the feed as closing.
    await Promise.resolve()
    const drained = this.consumer.drain()
    for (const lock of this.#unreadable.keys()) this.consumer.acknowledge(lock, AcknowledgeType.RELEASE)
    if (this.#unfinishedCount > 0)
      await this.#waitAtMost(drainMs, new Promise((resolve) => (this.#onIdle = resolve)))
    scheduler.closeQueue(this.queue)
    if (this.queue.runningCount > 0) {
      const text = `a worker of group ${this.#options.consumer.group} aborts ${this.queue.runningCount} jobs after drainMs (${drainMs}). They will be delivered again`
      this.#cluster.warnings.warn('work:drain', text)
    }
    this.#returnJobs((job) => !job.isCopying)
    await this.#waitAtMost(CLOSE_WAIT_MS, drained)
    this.#ending.abort()
    await this.consumer.close()
  }

  async #waitAtMost(durationMs: number, event: Promise<void>): Promise<void> {
    const { timers } = this.#cluster.env
    const timeout = Promise.withResolvers<void>()
    const timer = timers.after(durationMs, timeout.resolve)
    await Promise.race([event, timeout.promise])
    timers.cancel(timer)
  }
}
