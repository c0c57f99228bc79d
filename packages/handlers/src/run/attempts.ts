/** Calls handlers for the tasks that the scheduler hands out, and knows which attempts are running. */
import type { ClientEnv, TimerId } from '@millrace/base'
import { partitionName, schemaWaits, TimeoutError } from '@millrace/client'
import type { Warnings } from '@millrace/client'
import type { PartitionQueue, Task } from '@millrace/member'
import { CallerContext } from '@millrace/reader'
import type { ProcessSpans } from '@millrace/reader'
import type { MessageJob } from './message-job.ts'
import { isRegistryOutage } from './registry-outage.ts'
import { RunningAttempt } from './running-attempt.ts'

export type MessageTask = Task<MessageJob>

/** The messages of an attempt, and how many attempts have failed before it. */
export interface AttemptedJobs {
  readonly jobs: readonly MessageJob[]
  readonly failures: number
}

export interface AttemptFailure {
  readonly error: unknown
  /** Whether the attempt was aborted because one of its partitions was revoked or lost. */
  readonly wasInterrupted: boolean
  /** Whether the attempt failed because the schema registry is unavailable. */
  readonly lacksRegistry?: boolean
}

interface TrackedAttempt {
  readonly task: MessageTask
  readonly attempt: RunningAttempt
  readonly startedMs: number
  /** The value of `schemaWaits.count` when the attempt started. */
  readonly schemaWaitCount: number
  timer: TimerId | null
  /** The attempt's index in `#running`; −1 once its result is reported. */
  index: number
}

export interface AttemptsOptions {
  readonly timers: ClientEnv['timers']
  readonly warnings: Warnings
  readonly concurrency: number
  readonly spans: ProcessSpans | null
  /** Called once for each attempt, perhaps before `start` returns. `thrown` is null if the handler has returned in time. */
  readonly onSettled: (task: MessageTask, thrown: AttemptFailure | null) => void
}

/** How long a handler has to end after `timeoutMs`, before it is abandoned. */
const GRACE_MS = 1000
/**
 * Replaces `GRACE_MS` while the handler's sends are waiting for a schema id from the registry. It is longer than
 * the default `maxBlockMs`.
 */
const REGISTRY_GRACE_MS = 65_000
/**
 * The maximum number of abandoned attempts that may still be running. If `concurrency` is higher, it is the limit instead. Each
 * such attempt may still hold memory and a connection.
 */
const ABANDONED_MAX = 1000

/** The 1-based number of the task's current attempt, including attempts before the message went to a retry topic. */
export function attemptNumber({ jobs, failures }: AttemptedJobs): number {
  return jobs[0]!.deliveryCount + failures + 1
}

export class Attempts {
  /** How many attempts were abandoned after their timeout, and have not ended yet. */
  leftBehindCount = 0
  readonly #options: AttemptsOptions
  /** The async context of the application code that started the run. Handlers are called in this context. */
  readonly #context = new CallerContext()
  readonly #schemaWaits = schemaWaits()
  readonly #running: TrackedAttempt[] = []

  constructor(options: AttemptsOptions) {
    this.#options = options
  }

  /** The time at which the oldest of these running attempts began; Infinity if none runs. */
  oldestStartMs(isIncluded: (task: MessageTask) => boolean = () => true): number {
    return this.#running.reduce(
      (oldest, { task, startedMs }) => (isIncluded(task) ? Math.min(oldest, startedMs) : oldest),
      Infinity,
    )
  }

  start(task: MessageTask, nowMs: number): void {
    const { kind, message } = task.jobs[0]!
    const attempt = new RunningAttempt(attemptNumber(task), message, kind.route.isShared)
    const running: TrackedAttempt = {
      task,
      attempt,
      startedMs: nowMs,
      schemaWaitCount: this.#schemaWaits.count,
      timer: null,
      index: this.#running.length,
    }
    this.#running.push(running)
    let result: unknown
    try {
      result = this.#context.call(this.#callHandler, task, attempt)
      if (typeof (result as PromiseLike<unknown> | null | undefined)?.then !== 'function') result = undefined
    } catch (error) {
      return this.#onHandlerError(running, error)
    }
    if (result === undefined) return this.#settle(running, null)
    const { timeoutMs } = kind.route.settings
    if (timeoutMs !== Infinity) this.#startTimeout(running, timeoutMs)
    this.#awaitResult(running, result)
  }

  /** Calls the handler of a further job in a running attempt. */
  readonly callInBatch = <Job extends MessageJob>(
    handler: (job: Job, attempt: RunningAttempt) => unknown,
    job: Job,
    attempt: RunningAttempt,
  ): unknown => {
    RunningAttempt.moveTo(attempt, job.message)
    return this.#context.call(handler, job, attempt)
  }

  startedBefore(ms: number): readonly Pick<TrackedAttempt, 'task' | 'startedMs'>[] {
    return this.#running.filter(({ startedMs }) => startedMs <= ms)
  }

  abortTask(task: MessageTask, reason: Error): void {
    const running = this.#running.find((each) => each.task === task)
    if (running !== undefined) RunningAttempt.abort(running.attempt, reason)
  }

  abortForQueue(queue: PartitionQueue, reason: Error): void {
    const affected = this.#running.filter(({ task }) => task.jobs.some((job) => job.queue === queue))
    for (const { attempt } of affected) RunningAttempt.abort(attempt, reason)
  }

  /**
   * Cancels all timeouts when the run ends. Until then, even an attempt on a lost partition keeps its timeout, because this
   * member may be assigned the partition again.
   */
  close(): void {
    for (const running of this.#running) this.#cancelTimer(running)
  }

  readonly #callHandler = ({ jobs }: MessageTask, attempt: RunningAttempt): unknown => {
    const job = jobs[0]!
    const isTraced = this.#options.spans !== null && job.isMessage
    return isTraced || job.kind.route.isBatch ? this.#callInSpan(jobs, attempt) : job.callHandler(attempt)
  }

  /** Separate from `#callHandler`, so that untraced messages don't allocate a closure. */
  #callInSpan(jobs: readonly MessageJob[], attempt: RunningAttempt): unknown {
    const job = jobs[0]!
    const { handler, isBatch } = job.kind.route
    const input = isBatch ? jobs.map(messageOfJob) : job.message
    const call = (): unknown =>
      isBatch ? handler(input as never, attempt as never) : job.callHandler(attempt)
    return this.#options.spans === null ? call() : this.#options.spans.runInSpan(input, call)
  }

  #awaitResult(running: TrackedAttempt, result: unknown): void {
    void Promise.resolve(result).then(
      () => this.#settle(running, null),
      (error: unknown) => this.#onHandlerError(running, error),
    )
  }

  #startTimeout(running: TrackedAttempt, timeoutMs: number): void {
    running.timer = this.#options.timers.after(timeoutMs, () => {
      this.#abandonAfterGrace(running, timeoutMs)
      RunningAttempt.abort(
        running.attempt,
        new TimeoutError(`the handler did not finish in ${timeoutMs} ms (timeoutMs)`),
      )
    })
  }

  /** Fails a timed-out handler that ignores its signal, and frees its slot and order key. JavaScript can't stop the handler. */
  #abandonAfterGrace(running: TrackedAttempt, timeoutMs: number, graceMs = GRACE_MS): void {
    const { timers, warnings, concurrency } = this.#options
    const mayAwaitId = this.#schemaWaits.running > 0 && this.#schemaWaits.count !== running.schemaWaitCount
    running.timer = timers.after(GRACE_MS, () => {
      running.timer = null
      // Extend the grace period while one of the handler's sends may be waiting for a schema id. If the attempt were abandoned
      // and retried, the retry would queue the same send again.
      if (mayAwaitId && graceMs < REGISTRY_GRACE_MS)
        return this.#abandonAfterGrace(running, timeoutMs, graceMs + GRACE_MS)
      const { message } = running.task.jobs[0]!
      const { topic, partition, offset } = message
      const what = `the handler of the message at offset ${offset} of ${partitionName(message)} ignores its signal after timeoutMs (${timeoutMs})`
      if (this.leftBehindCount >= Math.max(ABANDONED_MAX, concurrency)) {
        const text = `${what}, and keeps its place, because ${this.leftBehindCount} attempts are left behind already. Pass the signal to slow calls, and restart the process`
        warnings.warn('run:left-behind-max', text)
        return this.#abandonAfterGrace(running, timeoutMs)
      }
      const text = `${what}. It counts as failed and is left behind, so it may still act beside later messages of its key. Pass the signal to slow calls`
      warnings.warn(`run:left-behind:${topic}`, text, { topic, partition, offset })
      this.leftBehindCount++
      const error = new TimeoutError(
        `the handler did not finish in ${timeoutMs} ms (timeoutMs), and ignored its signal`,
      )
      this.#settle(running, { error, wasInterrupted: false })
    })
  }

  #onHandlerError(running: TrackedAttempt, error: unknown): void {
    const reason = RunningAttempt.abortReasonOf(running.attempt)
    const isTimeout = reason instanceof TimeoutError
    // Node's own functions reject with an AbortError, which doesn't say why they were aborted.
    const cause = isTimeout && error instanceof Error && error.name === 'AbortError' ? reason : error
    this.#settle(running, { error: cause, wasInterrupted: reason !== null && !isTimeout })
  }

  #settle(running: TrackedAttempt, thrown: AttemptFailure | null): void {
    if (running.index < 0) return void this.leftBehindCount--
    const last = this.#running.pop()!
    if (last !== running) this.#running[(last.index = running.index)] = last
    running.index = -1
    this.#cancelTimer(running)
    running.task.jobs[0]!.postponedMs = RunningAttempt.postponedMsOf(running.attempt)
    const hasSendWaited = this.#schemaWaits.count !== running.schemaWaitCount
    this.#options.onSettled(
      running.task,
      thrown && { ...thrown, lacksRegistry: isRegistryOutage(thrown.error, hasSendWaited) },
    )
  }

  #cancelTimer(running: TrackedAttempt): void {
    if (running.timer !== null) this.#options.timers.cancel(running.timer)
    running.timer = null
  }
}

function messageOfJob({ message }: MessageJob): MessageJob['message'] {
  return message
}
