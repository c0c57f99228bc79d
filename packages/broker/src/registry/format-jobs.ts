/**
 * Runs schema parsing and compatibility checks as jobs, one at a time. The jobs of concurrent requests are interleaved.
 *
 * The job thread starts on demand, ends when it is idle, and loads each format on first use. The deadlines of all waiting calls are
 * paused meanwhile.
 */
import { type Env, messageOf } from '@millrace/base'
import { type FormatResult, type FormatTask, RegistryError, type SchemaType } from '@millrace/registry'
import { loadFormat, formatTask } from '@millrace/schema-formats'
import { type CallDeadline, THREAD_START_MS_MAX } from './call-deadline.ts'
import { FairMutex } from './fair-mutex.ts'

/** After this long without a job, the thread may have ended. It must be shorter than the pool's idle timeout. */
const WARM_MS = 5000
const LOAD_JOB = { ...formatTask, timeoutMs: THREAD_START_MS_MAX }

export async function preloadFormats(): Promise<void> {
  await Promise.all([loadFormat('AVRO'), loadFormat('PROTOBUF'), loadFormat('JSON')])
}

export class FormatJobs {
  readonly #env: Pick<Env, 'jobs' | 'log' | 'clock'>
  readonly #mutex = new FairMutex()
  /** The calls that hold the mutex, or wait for it. */
  readonly #calls = new Set<CallDeadline>()
  readonly #loaded = new Set<SchemaType>()
  #isLoading = false
  #lastJobEndMs = -Infinity

  constructor(env: Pick<Env, 'jobs' | 'log' | 'clock'>) {
    this.#env = env
  }

  /** @throws RegistryError */
  async run(task: FormatTask, deadline: CallDeadline): Promise<FormatResult> {
    this.#calls.add(deadline)
    if (this.#isLoading) deadline.pause()
    try {
      const unlock = await this.#mutex.acquire(deadline)
      deadline.obstacle = 'checking the schema takes too long'
      return await deadline.wait(this.#runJob(task).finally(unlock))
    } finally {
      this.#calls.delete(deadline)
      deadline.resume()
    }
  }

  async #runJob(task: FormatTask): Promise<FormatResult> {
    const { clock, jobs, log } = this.#env
    if (clock.monoMs() - this.#lastJobEndMs >= WARM_MS) this.#loaded.clear()
    if (!this.#loaded.has(task.type)) await this.#load(task.type)
    try {
      return await jobs.run(formatTask, task)
    } catch (error) {
      // The failure may have ended the thread.
      this.#loaded.clear()
      if ((error as { readonly code?: unknown }).code === 'ERR_WORKER_OUT_OF_MEMORY')
        return { invalid: 'checking it takes too much memory' }
      log.error({ error, type: task.type }, 'a schema could not be checked')
      throw new RegistryError('STORE', `The schema could not be checked: ${messageOf(error)}`)
    } finally {
      this.#lastJobEndMs = clock.monoMs()
    }
  }

  async #load(type: SchemaType): Promise<void> {
    this.#isLoading = true
    for (const call of this.#calls) call.pause()
    try {
      await this.#env.jobs.run(LOAD_JOB, { task: 'load', type })
      this.#loaded.add(type)
    } catch (error) {
      this.#loaded.clear()
      this.#env.log.error({ error, type }, 'the thread that checks schemas did not start')
      throw new RegistryError('STORE', `The thread that checks schemas did not start: ${messageOf(error)}`)
    } finally {
      this.#isLoading = false
      for (const call of this.#calls) call.resume()
    }
  }
}
