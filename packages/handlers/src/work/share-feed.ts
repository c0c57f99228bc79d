/**
 * Feeds a run's scheduler with the records of a share group, and decides how many to acquire.
 *
 * Invariant: no due job waits for long in a member that can't start it.
 */
import { partitionName } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { SUSPECT_CRASHES } from '@millrace/member'
import type { AcquisitionLock, JobSource, LockLoss, PartitionQueue } from '@millrace/member'
import { AcknowledgeType } from '@millrace/protocol'
import { ShareConsumer } from '@millrace/reader'
import type { Acquired, AcquiredRecord, ReaderWait, ShareConsumerOptions, ShareWork } from '@millrace/reader'
import type { MessageJob } from '../run/message-job.ts'
import type { JobCounts, RunSource, SourceHost } from '../run/run-source.ts'
import type { RunTopics } from '../run/run-topics.ts'
import { CrashedJobs } from './crashed-jobs.ts'
import { JobReader } from './job-reader.ts'
import type { ReadJob } from './job-reader.ts'
import type { QueueControl } from './queue-control.ts'
import type { QueueTopics } from './queue-topics.ts'
import type { ShareJob } from './share-job.ts'
import { ShareOutcomes } from './share-outcomes.ts'

export interface ShareFeedOptions extends SourceHost {
  readonly consumer: ShareConsumerOptions
  readonly topics: QueueTopics
  readonly runTopics: RunTopics
  readonly control: QueueControl
  /** Stands for the process, or for the simulated machine. */
  readonly process: object
  /** Called when the cached metadata has changed. */
  readonly onMetadata: () => void
}

/** While records near their delivery limit are copied, no handler starts, because another crash would use up a delivery. This limits that wait. */
const MOVE_WAIT_MS = 5000
/** How long a due job may wait for a slot, and how long for the throttle, before it is left to other workers. */
const START_WAIT_MS = 500
const THROTTLE_WAIT_MS = 30_000
/** How long a suspect waits for its turn to start. */
const TURN_WAIT_MS = 4000
const REVIEW_INTERVAL_MS = 500
/** If a review is this late, the event loop was blocked. */
const BLOCKED_MS = 2000
/** An attempt gets a warning when it has taken this long, and this many times as long as any that the worker has finished. */
const OVERLONG = { ms: 300_000, factor: 3 }
const WARNING_INTERVAL_MS = 60_000
/** How many jobs may wait in the worker. Each keeps its lock, and a partition has 2,000 by default. */
const WAITING_JOBS_MAX = 1000
/** A supervisor may kill a closing process before `drainMs`. So jobs that are still running after this long are reported as survived. */
const CLOSE_REPORT_MS = 1000
/** After the handlers have ended, the last copies and acknowledgements get this long. */
const CLOSE_WAIT_MS = 5000

export class ShareFeed implements RunSource, JobSource, ShareWork {
  readonly consumer: ShareConsumer
  readonly outcomes: ShareOutcomes
  readonly #queue: PartitionQueue
  readonly #options: ShareFeedOptions
  readonly #cluster: Cluster
  readonly #reader: JobReader
  /** The jobs whose lock has not ended. */
  readonly #jobs = new Map<AcquisitionLock, ShareJob>()
  /** The jobs that are not due yet, and the suspects that wait for others to end. They take no slot. */
  readonly #held = new Map<ShareJob, ReadJob>()
  /** The jobs that wait for a report, a schema or a validator, and those that the scheduler has not taken yet, oldest first. */
  readonly #preparing = new Set<ShareJob>()
  readonly #ready = new Set<ShareJob>()
  readonly #crashed: CrashedJobs
  readonly #moving = new Set<ShareJob>()
  readonly #unreadable = new Map<AcquisitionLock, ReaderWait>()
  /** By the cause of the warning. */
  readonly #warnedAtMs = new Map<string, number>()
  #registryWait: ReaderWait | null = null
  #movingSinceMs = 0
  #reviewAtMs = Infinity
  #blockedUntilMs = -Infinity
  #longestAttemptMs = 0
  #metadataVersion = -1
  #hasOtherJobEnded = false
  #isPaused = false
  #closing: Promise<void> | null = null
  #onDrained: (() => void) | null = null

  constructor(options: ShareFeedOptions) {
    const { cluster, group } = options.consumer
    this.#options = options
    this.#cluster = cluster
    this.consumer = new ShareConsumer(options.consumer, this)
    this.outcomes = new ShareOutcomes({
      ...options,
      cluster,
      group,
      consumer: this.consumer,
      isCrowded: () => this.#queue.isOverBudget || this.#waitingCount >= WAITING_JOBS_MAX / 2,
      onLeaving: (job) => this.#onLeaving(job),
      onTooLarge: (job) => this.#keep(job),
    })
    this.#crashed = new CrashedJobs(this.outcomes, options.process)
    const { onSkipped } = this.outcomes
    this.#reader = new JobReader({ ...options, cluster, history: options.control.history, onSkipped })
    // Nothing is committed here, so any number of jobs may overtake a slow one.
    this.#queue = options.scheduler.addQueue('share group', this, { aheadMax: Infinity, isSequential: false })
  }

  get waits(): ReaderWait[] {
    const [unreadable] = this.#unreadable.values()
    return [this.#registryWait ?? [], unreadable ?? []].flat()
  }

  /** Returns the jobs that are not running, waits `drainMs` for the others, and leaves the group. Never rejects. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  onPausesChanged(): void {
    if (this.#jobs.size > 0) this.#reviewSoon()
    this.consumer.onPausesChanged()
  }

  /* ------------------------------------------------ for the run */

  counts(): JobCounts {
    return { unfinished: this.outcomes.unfinishedCount, running: this.#queue.runningCount }
  }

  failingSinceMs(): number {
    let sinceMs = Infinity
    for (const job of this.#jobs.values())
      if (job.lock.acknowledgement === null) sinceMs = Math.min(sinceMs, job.failedAtMs ?? Infinity)
    return sinceMs
  }

  blocksStarts(nowMs: number): boolean {
    return this.#moving.size > 0 && nowMs < this.#movingSinceMs + MOVE_WAIT_MS
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused
    this.consumer.pollSoon()
  }

  onAttemptEnded(job: MessageJob): void {
    if (job.feed !== this) this.#hasOtherJobEnded = true
    else if ((job as ShareJob).runningSinceMs !== Infinity) {
      const durationMs = this.#cluster.env.clock.monoMs() - (job as ShareJob).runningSinceMs
      this.#longestAttemptMs = Math.max(this.#longestAttemptMs, durationMs)
    }
  }

  onIdle(): void {
    this.consumer.pollSoon()
  }

  next(): ShareJob | null {
    for (const job of this.#ready) {
      this.#ready.delete(job)
      return job
    }
    return null
  }

  /* ------------------------------------------------ for the share consumer */

  demand(nowMs: number): ReturnType<ShareWork['demand']> {
    const { scheduler, throttle, handling, onMetadata } = this.#options
    if (this.#metadataVersion !== this.#cluster.metadata.version) {
      this.#metadataVersion = this.#cluster.metadata.version
      onMetadata()
    }
    if (nowMs >= this.#reviewAtMs) this.#review(nowMs)
    if (this.#isPaused || this.#closing !== null) {
      for (const job of this.#jobs.values()) if (job.isWaiting) this.outcomes.giveBack(job)
      if (this.outcomes.unfinishedCount === 0) this.#onDrained?.()
      return { places: 0, wakeAtMs: this.#reviewAtMs }
    }
    if (this.blocksStarts(nowMs)) return { places: 0, wakeAtMs: this.#reviewAtMs }
    const allowed = throttle?.core.allowedStarts(nowMs) ?? { count: Infinity, changesAtMs: Infinity }
    if (allowed.count <= 0) throttle?.update()
    // Another source's backlog takes each slot as soon as it is free. Acquire one record anyway, so that the two take turns.
    const slots = Math.max(scheduler.freeSlotCount, this.#hasOtherJobEnded ? 1 : 0)
    const places = Math.min(
      this.#queue.isOverBudget ? 0 : Math.min(slots, allowed.count) - this.#ready.size - this.#preparing.size,
      handling.route.settings.concurrency + WAITING_JOBS_MAX - this.outcomes.unfinishedCount,
    )
    return { places, wakeAtMs: Math.min(this.#reviewAtMs, allowed.changesAtMs) }
  }

  onAcquired(acquired: readonly Acquired[]): void {
    const nowMs = this.#cluster.env.clock.monoMs()
    this.#hasOtherJobEnded = false
    this.#reviewAtMs = Math.min(this.#reviewAtMs, nowMs + REVIEW_INTERVAL_MS)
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
    this.#moving.delete(job)
    const nowMs = loss === null ? 0 : this.#cluster.env.clock.monoMs()
    const wasBlocked =
      loss !== null && (nowMs <= this.#blockedUntilMs || nowMs >= this.#reviewAtMs + BLOCKED_MS)
    if (this.#crashed.delete(job, wasBlocked)) this.#reviewSoon()
    if (loss === null) this.outcomes.onConfirmed(job)
    else this.outcomes.onLockLost(job, loss, wasBlocked)
  }

  onError(error: Error): void {
    this.#options.stop(error)
  }

  /* ------------------------------------------------ jobs */

  get #waitingCount(): number {
    return this.outcomes.unfinishedCount - this.#queue.runningCount
  }

  #addJob(lock: AcquisitionLock, record: AcquiredRecord, nowMs: number): void {
    const { outcomes } = this
    const read = this.#reader.read(lock, record, nowMs)
    const { job } = read
    job.feed = this
    this.#jobs.set(lock, job)
    outcomes.unfinishedCount++
    if (read.isFinished) return outcomes.acknowledge(job, AcknowledgeType.ACCEPT)
    if (lock.deliveryCount >= outcomes.moveCount) {
      if (this.#moving.size === 0) this.#movingSinceMs = nowMs
      this.#moving.add(job)
      return outcomes.giveBack(job)
    }
    if (this.#isPaused || this.#closing !== null || this.#options.topics.isPaused(lock.partition.topic))
      return outcomes.giveBack(job)
    if (this.#tryAdmit(read, nowMs) === 'added') return
    this.#held.set(job, read)
    if (job.dueAtMs > nowMs) this.#reviewAtMs = Math.min(this.#reviewAtMs, job.dueAtMs)
  }

  #tryAdmit({ job, restore }: ReadJob, nowMs: number): ReturnType<CrashedJobs['tryAdd']> | 'not-due' {
    if (job.dueAtMs > nowMs) return 'not-due'
    const hasCrashed = job.crashes > 0 && job.kind.problem === null
    const verdict = hasCrashed ? this.#crashed.tryAdd(job) : 'added'
    if (verdict !== 'added') return verdict
    const restored = restore()
    const isSuspect = hasCrashed && job.crashes >= SUSPECT_CRASHES
    if (isSuspect || typeof restored === 'function') void this.#prepare(job, restored, isSuspect)
    else {
      job.message = restored
      this.#ready.add(job)
    }
    return verdict
  }

  async #prepare(job: ShareJob, restored: ReturnType<ReadJob['restore']>, isSuspect: boolean): Promise<void> {
    const { topic, partition } = job.message
    const since = this.#cluster.env.clock.wallMs()
    const onFailure = ({ message }: Error): void => {
      this.#registryWait = { for: 'registry', since, topic, partition, message }
    }
    this.#preparing.add(job)
    if (isSuspect) {
      this.#warnOf(
        job,
        'suspect',
        `was in a worker at ${job.crashes} crashes, so it runs beside fewer such jobs. If it keeps crashing its workers, onFailure applies`,
      )
      await this.#crashed.announce(job)
    }
    try {
      job.message =
        typeof restored === 'function' ? await restored({ signal: job.withdrawn, onFailure }) : restored
    } catch (error) {
      if (!job.isWithdrawn) this.#options.stop(error as Error)
      return
    } finally {
      this.#registryWait = null
    }
    if (!this.#preparing.delete(job)) return
    job.dueAtMs = this.#cluster.env.clock.monoMs()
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

  /** Lets a job whose copy was rejected wait and run in this worker after all. */
  #keep(left: ShareJob): void {
    const { lock, record, failures, dueAtMs } = left
    const read = this.#reader.read(lock, record, dueAtMs)
    const job = Object.assign(read.job, { feed: this, failures, dueAtMs, isTooLarge: true })
    this.#moving.delete(left)
    this.#crashed.delete(left, false)
    this.#jobs.set(lock, job)
    this.#held.set(job, read)
    this.#reviewSoon()
  }

  #onLeaving(job: ShareJob): void {
    this.#held.delete(job)
    this.#preparing.delete(job)
    this.#ready.delete(job)
    this.#reader.remember(job)
    if (job.task !== null) this.#options.scheduler.dropWaiting(job.task)
  }

  #wake(): void {
    this.#options.scheduler.wake(this.#queue)
    this.#options.dispatch()
  }

  /* ------------------------------------------------ reviews */

  #reviewSoon(): void {
    this.#reviewAtMs = Math.min(this.#reviewAtMs, this.#cluster.env.clock.monoMs())
  }

  /** Admits the held jobs that may start, gives back those that wait in vain, and watches the running ones. */
  #review(nowMs: number): void {
    const { scheduler, throttle, topics } = this.#options
    // The locks that have expired meanwhile are reported right after this call.
    if (nowMs >= this.#reviewAtMs + BLOCKED_MS) this.#blockedUntilMs = nowMs + REVIEW_INTERVAL_MS
    else this.#crashed.review(nowMs)
    this.#reviewAtMs = this.#jobs.size === 0 ? Infinity : nowMs + REVIEW_INTERVAL_MS
    if (this.#held.size > 0 && !this.#isPaused && this.#closing === null) this.#reviewHeldJobs(nowMs)
    const isThrottled = (throttle?.core.blockedUntilMs ?? -Infinity) > nowMs && this.outcomes.storesWaits
    const patienceMs =
      scheduler.freeSlotCount === 0 ? START_WAIT_MS : isThrottled ? THROTTLE_WAIT_MS : Infinity
    for (const job of this.#jobs.values()) {
      if (job.attempt !== null) this.#watchAttempt(job, nowMs)
      else if (!job.isWaiting || this.#preparing.has(job)) continue
      else if (topics.isPaused(job.lock.partition.topic)) this.outcomes.giveBack(job)
      else if (job.isTooLarge) continue
      // Without a store, a job would forget its failed attempts.
      else if (nowMs >= job.dueAtMs + patienceMs && (this.outcomes.storesWaits || job.task === null))
        this.outcomes.giveBack(job)
    }
  }

  #reviewHeldJobs(nowMs: number): void {
    for (const [job, read] of this.#held) {
      if (this.#options.topics.isPaused(job.lock.partition.topic)) continue
      const verdict = this.#tryAdmit(read, nowMs)
      const waitedMs = nowMs - job.dueAtMs
      if (verdict === 'added') this.#held.delete(job)
      else if (verdict === 'not-due') this.#reviewAtMs = Math.min(this.#reviewAtMs, job.dueAtMs)
      else if (job.isTooLarge) continue
      else if (verdict === 'no-room' && waitedMs >= START_WAIT_MS) this.outcomes.passOn(job)
      else if (waitedMs >= TURN_WAIT_MS) this.outcomes.giveBack(job)
    }
    this.#wake()
  }

  #watchAttempt(job: ShareJob, nowMs: number): void {
    job.runningSinceMs = Math.min(job.runningSinceMs, nowMs)
    const durationMs = nowMs - job.runningSinceMs
    const usualMs = Math.max(OVERLONG.ms, OVERLONG.factor * this.#longestAttemptMs)
    if (durationMs < usualMs || job.isOverlong || job.kind.route.settings.timeoutMs !== Infinity) return
    job.isOverlong = true
    this.#warnOf(
      job,
      'overlong',
      `has been running for ${Math.round(durationMs / 60_000)} minutes, and goes on. To limit an attempt, set timeoutMs`,
    )
  }

  #warnOf({ message }: ShareJob, cause: string, what: string): void {
    const { group } = this.#options.consumer
    const { topic, partition, offset } = message
    const nowMs = this.#cluster.env.clock.monoMs()
    if (nowMs < (this.#warnedAtMs.get(cause) ?? -Infinity) + WARNING_INTERVAL_MS) return
    this.#warnedAtMs.set(cause, nowMs)
    const text = `group ${group}: the job at offset ${offset} of ${partitionName(message)} ${what}`
    this.#cluster.warnings.warn(`work:${cause}:${group}:${partitionName(message)}:${offset}`, text, {
      group,
      topic,
      partition,
      offset,
    })
  }

  /* ------------------------------------------------ closing */

  async #close(): Promise<void> {
    const { scheduler, handling, control } = this.#options
    const { outcomes } = this
    const { drainMs } = handling.route.settings
    // Let the caller store this promise, which marks the feed as closing.
    await Promise.resolve()
    const drained = this.consumer.drain()
    for (const lock of this.#unreadable.keys()) this.consumer.acknowledge(lock, AcknowledgeType.RELEASE)
    if (outcomes.unfinishedCount > 0) {
      const finished = new Promise<void>((resolve) => (this.#onDrained = resolve))
      await this.#waitAtMost(Math.min(drainMs, CLOSE_REPORT_MS), finished)
      for (const job of this.#jobs.values()) if (job.attempt !== null) void outcomes.report(job, 'survived')
      await this.#waitAtMost(Math.max(0, drainMs - CLOSE_REPORT_MS), finished)
    }
    scheduler.closeQueue(this.#queue)
    if (this.#queue.runningCount > 0) {
      const text = `a worker of group ${this.#options.consumer.group} aborts ${this.#queue.runningCount} jobs after drainMs (${drainMs}). They will be delivered again`
      this.#cluster.warnings.warn('work:drain', text)
    }
    for (const job of this.#jobs.values())
      if (job.isWaiting || (job.attempt !== null && !job.isWithdrawn)) outcomes.giveBack(job)
    await this.#waitAtMost(
      CLOSE_WAIT_MS,
      drained.then(() => control.flush()),
    )
    outcomes.close()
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
