/**
 * Follows each job from its due time to its end, as an application sees it, and judges every step.
 *
 * Names that end in `At` are dates in milliseconds, which include fast-forwarded time. Those in `Ms` are the simulator's own time.
 * Must not know: records, locks, and where a job waits.
 */
import { type JobPlan, type JobTopic, type RetryPlan, TOPICS, waitAfter } from './job.ts'

export interface LedgerOptions {
  readonly retry: RetryPlan
  readonly isPrioritized: boolean
  readonly now: () => { readonly nowMs: number; readonly nowAt: number }
  readonly violate: (invariant: string, details: string) => void
}

/** One process. */
export interface Worker {
  readonly name: string
  readonly concurrency: number
  readonly attempts: Set<Attempt>
  state: 'starting' | 'working' | 'paused' | 'closing' | 'dead'
  /** Since when it has had a free slot without a break. */
  freeSinceMs: number
  /** From when it may abort its attempts, because `drainMs` is over. */
  drainedMs: number
}

export interface Job {
  readonly name: string
  readonly plan: JobPlan
  /** The next attempt is due between these dates. */
  dueFromAt: number
  dueByAt: number
  /** Since when it could have started without a break. */
  waitingSinceMs: number
  /** The highest attempt number that has failed. */
  failures: number
  postponements: number
  runningCount: number
  /** Null until an attempt has ended. */
  last: { readonly worker: Worker; readonly endedMs: number } | null
  end: 'done' | 'dead' | null
  /** The faults that have struck while a worker may have had the job. */
  readonly faults: Set<Fault>
}

export interface Attempt {
  readonly job: Job
  readonly worker: Worker
  readonly number: number
}

export type Outcome = 'done' | 'failed' | 'postponed' | 'aborted'

interface Fault {
  readonly isCrash: boolean
  readonly endMs: number
}

/** A due job starts within this time if a worker has a free slot. Workers need up to 5 s to notice a new topic. */
const START_BOUND_MS = 10_000
/** Time for the clients to reconnect, and for a scheduler's group to replace a dead member. */
const RECOVERY_MS = 20_000
/** After an attempt, the job may be in a worker for this long: during a short backoff, and until its outcome is stored. */
export const HELD_MS = 5000
/** Time for a write on a healthy cluster, and for the workers to read it. */
const WRITE_MS = 1000
/** Clocks read whole milliseconds. */
const ROUNDING_MS = 2

export class JobLedger {
  readonly jobs = new Map<string, Job>()
  readonly workers = new Set<Worker>()
  /** The last time at which an attempt has ended, or a worker or a pause has changed. */
  changedMs = 0
  readonly #options: LedgerOptions
  /** When each pause was acknowledged; Infinity while that or its end is pending. */
  readonly #pausedMs = new Map<JobTopic, number>()
  #faults: Fault[] = []
  #calmFromMs = 0

  constructor(options: LedgerOptions) {
    this.#options = options
  }

  get isCalm(): boolean {
    return this.#options.now().nowMs >= this.#calmFromMs
  }

  /** @param dueFromAt the caller sets `dueByAt` once the job is acknowledged */
  add(name: string, plan: JobPlan, dueFromAt: number): Job {
    const times = { dueFromAt, dueByAt: Infinity, waitingSinceMs: Infinity }
    const counts = { failures: 0, postponements: 0, runningCount: 0 }
    const job = { name, plan, ...times, ...counts, last: null, end: null, faults: new Set<Fault>() }
    this.jobs.set(name, job)
    return job
  }

  onStarted(job: Job, worker: Worker, number: number): Attempt {
    const attempt = { job, worker, number }
    this.#judgeStart(attempt)
    if (this.isCalm) this.#judgeOrder(job)
    job.runningCount++
    job.waitingSinceMs = Infinity
    worker.attempts.add(attempt)
    if (worker.attempts.size >= worker.concurrency) worker.freeSinceMs = Infinity
    this.#markHeldJobs()
    return attempt
  }

  onEnded(attempt: Attempt, outcome: Outcome): void {
    const { job, worker, number } = attempt
    const { nowMs, nowAt } = this.#options.now()
    const isDrained = nowMs >= worker.drainedMs
    job.runningCount--
    job.last = { worker, endedMs: nowMs }
    worker.attempts.delete(attempt)
    this.changedMs = nowMs
    if (outcome === 'aborted' && !isDrained && job.faults.size === 0)
      this.#violate('job-not-aborted', job, `is aborted in ${worker.name} without a cause`)
    // The worker has given the job back, so it can't know the outcome of a handler that ignores its signal.
    if (outcome !== 'aborted' && isDrained) job.faults.add({ isCrash: false, endMs: nowMs })
    if (outcome === 'done') job.end ??= 'done'
    if (outcome === 'failed') job.failures = Math.max(job.failures, number)
    if (outcome !== 'failed' && outcome !== 'postponed') return
    const postponedMs = outcome === 'postponed' ? job.plan.postponesMs[job.postponements++]! : null
    const [fromMs, byMs] =
      postponedMs === null ? (waitAfter(this.#retryOf(job), number) ?? [0, 0]) : [postponedMs, postponedMs]
    job.dueFromAt = nowAt + fromMs
    // A wait may begin only when it can be stored.
    job.dueByAt = Math.max(
      nowAt + byMs + Math.max(0, this.#calmFromMs - nowMs),
      job.faults.size > 0 ? job.dueByAt : 0,
    )
  }

  onDeadLetter(job: Job): void {
    if (!job.plan.killsProcess && !this.#hasNoAttemptLeft(job))
      this.#violate('healthy-job-lives', job, `is a dead letter after ${job.failures} failed attempts`)
    job.end ??= 'dead'
  }

  onFault(durationMs: number, isCrash: boolean): void {
    const { nowMs } = this.#options.now()
    const endMs = nowMs + durationMs
    this.#faults.push({ isCrash, endMs })
    for (const job of this.jobs.values())
      if (nowMs < (job.last?.endedMs ?? -Infinity) + HELD_MS) job.dueByAt += durationMs + RECOVERY_MS
    this.#calmFromMs = Math.max(this.#calmFromMs, endMs + RECOVERY_MS)
    this.#markHeldJobs()
  }

  /** The process has ended. Call `onFault` first, unless it was closing. */
  onExit(worker: Worker, isKilled: boolean): void {
    const { nowMs } = this.#options.now()
    for (const job of this.jobs.values())
      if (isKilled && job.last?.worker === worker && nowMs < job.last.endedMs + WRITE_MS)
        job.faults.add({ isCrash: true, endMs: nowMs })
    for (const { job } of worker.attempts) job.runningCount--
    worker.state = 'dead'
    this.workers.delete(worker)
    this.changedMs = nowMs
  }

  onPauseChanged(topic: JobTopic, state: 'changing' | 'paused' | 'resumed'): void {
    this.changedMs = this.#options.now().nowMs
    if (state === 'resumed') this.#pausedMs.delete(topic)
    else this.#pausedMs.set(topic, state === 'paused' ? this.changedMs : Infinity)
  }

  /** Call it several times a second. */
  onTick(): void {
    const { nowMs, nowAt } = this.#options.now()
    this.#markHeldJobs()
    for (const worker of this.workers) {
      const isFree = worker.state === 'working' && worker.attempts.size < worker.concurrency
      worker.freeSinceMs = isFree ? Math.min(worker.freeSinceMs, nowMs) : Infinity
    }
    const free = [...this.workers].find(({ freeSinceMs }) => nowMs > freeSinceMs + START_BOUND_MS)
    for (const job of this.jobs.values()) {
      const isDue = job.end === null && job.runningCount === 0 && nowAt >= job.dueByAt
      const mayStart = isDue && this.isCalm && !this.#pausedMs.has(job.plan.topic) && !mayBeSuspect(job)
      job.waitingSinceMs = mayStart ? Math.min(job.waitingSinceMs, nowMs) : Infinity
      if (free !== undefined && nowMs > job.waitingSinceMs + START_BOUND_MS)
        this.#violate(
          'due-job-starts',
          job,
          `is due, but has waited ${START_BOUND_MS} ms beside a free slot of ${free.name}`,
        )
    }
  }

  #judgeStart({ job, worker, number }: Attempt): void {
    const { nowAt } = this.#options.now()
    const mayRepeat = job.faults.size > 0
    const starts = `starts attempt ${number} in ${worker.name}`
    if (number > job.failures + 1 || (number <= job.failures && !mayRepeat))
      this.#violate('attempt-numbers', job, `${starts}, after ${job.failures} have failed`)
    if (nowAt < job.dueFromAt - ROUNDING_MS && (!mayRepeat || job.last === null))
      this.#violate('never-early', job, `${starts} ${Math.round(job.dueFromAt - nowAt)} ms early`)
    const isRunning = [...this.workers].some(
      (other) => other.state !== 'closing' && [...other.attempts].some((each) => each.job === job),
    )
    if (!mayRepeat && (job.end !== null || isRunning || this.#hasNoAttemptLeft(job)))
      this.#violate('job-not-repeated', job, `${starts}, but it is ${isRunning ? 'running' : 'over'}`)
  }

  #judgeOrder(job: Job): void {
    const { nowMs } = this.#options.now()
    const { topic } = job.plan
    if (nowMs > (this.#pausedMs.get(topic) ?? Infinity) + WRITE_MS)
      this.#violate('pause-holds', job, `starts while ${topic} is paused`)
    if (!this.#options.isPrioritized || topic === TOPICS[0] || mayBeSuspect(job)) return
    for (const other of this.jobs.values())
      if (other.plan.topic === TOPICS[0] && nowMs > other.waitingSinceMs + START_BOUND_MS)
        this.#violate(
          'priority-first',
          job,
          `starts while the urgent job ${other.name} has waited ${START_BOUND_MS} ms`,
        )
  }

  /** A fault may repeat a job that is due or running, or that has just ended an attempt. It must not affect a stored one. */
  #markHeldJobs(): void {
    const { nowMs, nowAt } = this.#options.now()
    for (const job of this.#faults.length > 0 ? this.jobs.values() : []) {
      const isRecent = nowMs < (job.last?.endedMs ?? -Infinity) + HELD_MS
      if (job.runningCount > 0 || isRecent || (job.end === null && nowAt >= job.dueFromAt))
        for (const fault of this.#faults) job.faults.add(fault)
    }
    this.#faults = this.#faults.filter(({ endMs }) => nowMs < endMs)
  }

  #hasNoAttemptLeft(job: Job): boolean {
    return job.failures > 0 && waitAfter(this.#retryOf(job), job.failures) === null
  }

  #retryOf({ plan }: Job): RetryPlan {
    return plan.retry ?? this.#options.retry
  }

  #violate(invariant: string, { name, plan }: Job, what: string): void {
    this.#options.violate(invariant, `job ${name} ${what}: ${JSON.stringify(plan)}`)
  }
}

/** Suspects wait for each other. A lost connection looks like a second crash until its worker's report arrives. */
function mayBeSuspect({ faults }: Job): boolean {
  return faults.size >= 2 && [...faults].some(({ isCrash }) => isCrash)
}
