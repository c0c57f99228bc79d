/**
 * Runs a task's next jobs in the attempt of one that has succeeded, which saves each the way through the scheduler.
 *
 * Each job still takes effect on its own. The batch ends at the first one that fails or waits. The scheduler's job then becomes that
 * one, so that retries, timeouts and dead letters concern it alone.
 */
import type { FeedHost, RunningAttempt } from '@millrace/handlers'
import type { StateJob } from './state-job.ts'
import type { TaskOutput } from './task-output.ts'

export interface BatchTask {
  /** The next job, unless it must go through the scheduler. */
  next(isInBatch: true): StateJob | null
  finish(job: StateJob): void
  stopRun(error: Error): void
}

const BATCH_MS = 1
/** A batch also ends after this many jobs, because a simulated clock does not advance while code runs. */
const BATCH_JOBS = 256
/** Reading the clock costs a tenth of a quick job. */
const CLOCK_INTERVAL_JOBS = 16

export class JobBatch {
  readonly #task: BatchTask
  readonly #output: TaskOutput
  readonly #host: FeedHost
  /** The scheduler's job while it only stands for the batch, and the batch's job that is running. */
  #carrier: StateJob | null = null
  #running: StateJob | null = null

  constructor(task: BatchTask, output: TaskOutput, host: FeedHost) {
    this.#task = task
    this.#output = output
    this.#host = host
  }

  /** The unfinished job that this job of the scheduler stands for. */
  resolve(job: StateJob): StateJob | null {
    return job === this.#carrier ? this.#running : job
  }

  /** @returns the promise of a job that waits @throws the error of a job that fails */
  continueAfter(first: StateJob, attempt: RunningAttempt): unknown {
    const { batches, env } = this.#host
    if (!batches.mayContinue(first.queue, attempt)) return undefined
    let job: StateJob | null = first.clone()
    this.#output.replaceOnly(job)
    this.#carrier = first
    first.isMessage = false
    const endMs = env.clock.monoMs() + BATCH_MS
    for (let count = 1; ; count++) {
      // Slow jobs must not make a long batch, so the first few all read the clock.
      const readsClock = count < CLOCK_INTERVAL_JOBS || count % CLOCK_INTERVAL_JOBS === 0
      const isOver = count === BATCH_JOBS || (readsClock && env.clock.monoMs() >= endMs)
      job = this.#advance(job, !isOver && batches.mayContinue(first.queue, attempt))
      if (job === null) return undefined
      let hasSucceeded = false
      try {
        const result = batches.call(runJob, job, attempt)
        hasSucceeded = result === undefined
        if (!hasSucceeded) return result
      } finally {
        if (!hasSucceeded) this.#handOver(first, job)
      }
    }
  }

  #advance(finished: StateJob, mayContinue: boolean): StateJob | null {
    this.#running = null
    try {
      this.#task.finish(finished)
      if (finished.isMessage) this.#host.batches.onHandled()
      if (mayContinue) this.#running = this.#task.next(true)
    } catch (error) {
      // The error is no job's fault, so it must not fail the attempt.
      this.#task.stopRun(error as Error)
    }
    return this.#running
  }

  #handOver(carrier: StateJob, job: StateJob): void {
    this.#carrier = this.#running = null
    this.#output.replaceOnly(carrier.become(job))
  }
}

function runJob(job: StateJob, attempt: RunningAttempt): unknown {
  return job.run(attempt)
}
