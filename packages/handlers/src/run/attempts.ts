/** Calls handlers for the tasks that the scheduler hands out, and knows which attempts are running. */
import type { ClientEnv, TimerId } from '@millrace/base'
import { TimeoutError } from '@millrace/client'
import type { PartitionQueue, Task } from '@millrace/member'
import { CallerContext } from '@millrace/reader'
import type { ProcessSpans } from '@millrace/reader'
import type { MessageJob } from './message-job.ts'
import { RunningAttempt } from './running-attempt.ts'

export type MessageTask = Task<MessageJob>

/** The messages of an attempt, and how many attempts have failed before it. */
export interface Tried {
  readonly jobs: readonly MessageJob[]
  readonly failures: number
}

export interface Thrown {
  readonly error: unknown
  /** Whether the attempt was aborted because one of its partitions was given up. */
  readonly wasInterrupted: boolean
}

interface Running {
  readonly task: MessageTask
  readonly attempt: RunningAttempt
  readonly startedMs: number
  timer: TimerId | null
  /** Its index in the list of running attempts. */
  index: number
}

export interface AttemptsOptions {
  readonly timers: ClientEnv['timers']
  readonly spans: ProcessSpans | null
  /** Called once for each attempt, perhaps before `start` returns. `thrown` is null if the handler has returned. */
  readonly onSettled: (task: MessageTask, thrown: Thrown | null) => void
}

/** The number of the task's current attempt, counted from 1 through all retry topics. */
export function attemptNumber({ jobs, failures }: Tried): number {
  return jobs[0]!.deliveryCount + failures + 1
}

export class Attempts {
  readonly #options: AttemptsOptions
  /** The run makes this object in the application's call. */
  readonly #context = new CallerContext()
  /** In no order. */
  readonly #running: Running[] = []

  constructor(options: AttemptsOptions) {
    this.#options = options
  }

  /** The time at which the oldest running attempt began; Infinity if none runs. */
  get oldestStartMs(): number {
    return this.#running.reduce((oldest, { startedMs }) => Math.min(oldest, startedMs), Infinity)
  }

  start(task: MessageTask, nowMs: number): void {
    const { kind, message } = task.jobs[0]!
    const attempt = new RunningAttempt(attemptNumber(task), message)
    const running: Running = { task, attempt, startedMs: nowMs, timer: null, index: this.#running.length }
    this.#running.push(running)
    let result: unknown
    try {
      result = this.#context.call(this.#call, task, attempt)
      if (typeof (result as PromiseLike<unknown> | null | undefined)?.then !== 'function') result = undefined
    } catch (error) {
      return this.#onThrown(running, error)
    }
    if (result === undefined) return this.#settle(running, null)
    const { timeoutMs } = kind.route.settings
    if (timeoutMs !== Infinity) this.#limit(running, timeoutMs)
    this.#await(running, result)
  }

  startedBefore(ms: number): readonly Pick<Running, 'task' | 'startedMs'>[] {
    return this.#running.filter(({ startedMs }) => startedMs <= ms)
  }

  abortTask(task: MessageTask, reason: Error): void {
    const running = this.#running.find((each) => each.task === task)
    if (running !== undefined) RunningAttempt.abort(running.attempt, reason)
  }

  /** Aborts the attempts that have a message of this queue. */
  abort(queue: PartitionQueue, reason: Error): void {
    const affected = this.#running.filter(({ task }) => task.jobs.some((job) => job.queue === queue))
    for (const running of affected) {
      this.#cancelTimer(running)
      RunningAttempt.abort(running.attempt, reason)
    }
  }

  readonly #call = ({ jobs }: MessageTask, attempt: RunningAttempt): unknown => {
    const { kind, message } = jobs[0]!
    const { handler, isBatch, transform } = kind.route
    if (transform !== null) return this.#callWith(message, transform.call, attempt, jobs[0])
    const { spans } = this.#options
    if (!isBatch && spans === null) return handler(message as never, attempt as never)
    return this.#callWith(isBatch ? jobs.map(messageOfJob) : message, handler, attempt)
  }

  /** Kept out of `#call`, where the closure would cost every message an allocation. */
  #callWith(
    input: MessageJob['message'] | MessageJob['message'][],
    handler: (input: never, attempt: never) => unknown,
    attempt: RunningAttempt,
    argument: unknown = input,
  ): unknown {
    const call = (): unknown => handler(argument as never, attempt as never)
    return this.#options.spans === null ? call() : this.#options.spans.run(input, call)
  }

  #await(running: Running, result: unknown): void {
    void Promise.resolve(result).then(
      () => this.#settle(running, null),
      (error: unknown) => this.#onThrown(running, error),
    )
  }

  #limit(running: Running, timeoutMs: number): void {
    if (RunningAttempt.reason(running.attempt) !== null) return
    running.timer = this.#options.timers.after(timeoutMs, () => {
      running.timer = null
      RunningAttempt.abort(
        running.attempt,
        new TimeoutError(`the handler did not finish in ${timeoutMs} ms (timeoutMs)`),
      )
    })
  }

  #onThrown(running: Running, error: unknown): void {
    const reason = RunningAttempt.reason(running.attempt)
    const isTimeout = reason instanceof TimeoutError
    // Node's own functions reject with an AbortError, which doesn't say why they were aborted.
    const cause = isTimeout && error instanceof Error && error.name === 'AbortError' ? reason : error
    this.#settle(running, { error: cause, wasInterrupted: reason !== null && !isTimeout })
  }

  #settle(running: Running, thrown: Thrown | null): void {
    const last = this.#running.pop()!
    if (last !== running) this.#running[(last.index = running.index)] = last
    this.#cancelTimer(running)
    this.#options.onSettled(running.task, thrown)
  }

  #cancelTimer(running: Running): void {
    if (running.timer !== null) this.#options.timers.cancel(running.timer)
    running.timer = null
  }
}

function messageOfJob({ message }: MessageJob): MessageJob['message'] {
  return message
}
