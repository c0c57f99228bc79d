/**
 * Runs a task's next jobs in the attempt of one that has succeeded, which saves each the way through the scheduler.
 *
 * Each job still takes effect on its own. The batch ends at the first one that fails or waits. The scheduler's job then becomes that
 * one, so that retries, timeouts and dead letters concern it alone.
 */
import type { FeedHost, RunningAttempt } from '@millrace/handlers'
import type { StateJob } from './state-job.ts'

export interface BatchTask {
  /** The next job, unless it must go through the scheduler. */
  nextInBatch(): StateJob | null
  finish(job: StateJob): void
  /** Puts another job in the place of the task's last one. */
  replaceLast(job: StateJob): void
  /** Stops the run, after an error that is no job's fault. */
  fail(error: unknown): void
}

const BATCH_MS = 1
/** A batch also ends after this many jobs, because a simulated clock does not advance while code runs. */
const BATCH_JOBS = 256
/** Reading the clock costs a tenth of a quick job. */
const CLOCK_INTERVAL_JOBS = 16

export class JobBatch {
  readonly #task: BatchTask
  readonly #host: FeedHost
  /** The scheduler's job while it only stands for the batch, and the batch's job that is running. */
  #carrier: StateJob | null = null
  #running: StateJob | null = null

  constructor(task: BatchTask, host: FeedHost) {
    this.#task = task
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
    this.#task.replaceLast(job)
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
      if (mayContinue) this.#running = this.#task.nextInBatch()
    } catch (error) {
      this.#task.fail(error)
    }
    return this.#running
  }

  #handOver(carrier: StateJob, job: StateJob): void {
    this.#carrier = this.#running = null
    this.#task.replaceLast(carrier.become(job))
  }
}

function runJob(job: StateJob, attempt: RunningAttempt): unknown {
  return job.run(attempt)
}
