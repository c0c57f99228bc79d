/**
 * Jobs in Piscina's thread pools. A pool starts with its first job, and its threads end when they have been idle for a
 * while: a broker that has nothing to validate or recover runs no job threads.
 *
 * Owns: the pools. Must not know: what a job does.
 */
import {
  type Job,
  type JobRunner,
  disableReportDnsLookups,
  loadNativeModule,
  type Logger,
} from '@millrace/base'
import { platform } from '@millrace/base/node/platform'
import type { Piscina } from 'piscina'

type PoolName = Job<unknown, unknown>['pool']

export interface PooledJobsOptions {
  /** Threads of each pool; 0 runs its jobs on the calling thread. */
  readonly threads: Readonly<Record<PoolName, number>>
  readonly logger: Logger
}

const IDLE_TIMEOUT_MS = 10_000
/** Maintenance runs at a lower priority than work that clients wait for. */
const NICE_INCREMENT: Readonly<Record<PoolName, number>> = { codec: 0, maintenance: 10, schemas: 0 }
/** Timeout for a schema job. Our schema code bounds its own work, but a runaway library could block the pool forever. */
const SCHEMA_JOB_MS_MAX = 10_000
const OLD_GENERATION_MB_MAX = 256

export class PooledJobs implements JobRunner {
  readonly #options: PooledJobsOptions
  readonly #pools = new Map<PoolName, Promise<Piscina>>()

  constructor(options: PooledJobsOptions) {
    this.#options = options
  }

  async run<Input, Output>(
    job: Pick<Job<Input, Output>, 'pool' | 'module' | 'timeoutMs'>,
    input: Input,
  ): Promise<Output> {
    // Some runtimes scan every message between threads. There, sending a batch to a worker is far slower than validating it.
    const isCheaperHere = job.pool === 'codec' && platform.scansThreadMessages
    if (isCheaperHere || this.#options.threads[job.pool] === 0) return runInline(job.module, input)
    const pool = await this.#getOrCreatePool(job.pool)
    const signal = job.pool === 'schemas' ? AbortSignal.timeout(job.timeoutMs ?? SCHEMA_JOB_MS_MAX) : null
    return (await pool.run(input, { filename: job.module, signal })) as Output
  }

  /** Ends all threads; jobs in progress are rejected. */
  async close(): Promise<void> {
    const pools = [...this.#pools.values()]
    this.#pools.clear()
    // A pool that failed to start has no threads, and its job already got the error.
    const destroyed = pools.map((pool) =>
      pool.then(
        (started) => started.destroy(),
        () => {},
      ),
    )
    await Promise.all(destroyed)
  }

  #getOrCreatePool(name: PoolName): Promise<Piscina> {
    const existing = this.#pools.get(name)
    if (existing !== undefined) return existing
    const pool = this.#createPool(name)
    this.#pools.set(name, pool)
    // Don't cache a pool that failed to start, for example for lack of file descriptors, so that the next job retries.
    pool.catch(() => {
      if (this.#pools.get(name) === pool) this.#pools.delete(name)
    })
    return pool
  }

  async #createPool(name: PoolName): Promise<Piscina> {
    // Loading Piscina generates a `process.report`, in this thread and in its workers. Stop those reports from using the network
    // (see `loadNativeModule` in `@millrace/base`).
    disableReportDnsLookups()
    const { Piscina } = await loadPiscina()
    const pool = new Piscina({
      minThreads: 0,
      maxThreads: this.#options.threads[name],
      idleTimeout: IDLE_TIMEOUT_MS,
      // With Piscina's default setting, an idle thread would block its event loop.
      atomics: 'disabled',
      niceIncrement: platform.hasThreadNiceness ? NICE_INCREMENT[name] : 0,
      resourceLimits: { maxOldGenerationSizeMb: OLD_GENERATION_MB_MAX },
    })
    pool.on('error', (error: unknown) => {
      this.#options.logger.error({ pool: name, error }, 'a job thread failed')
      // Piscina does not replace a thread that failed to start, so the queued jobs would wait forever. Destroying the pool
      // rejects those jobs, and the next job starts a new thread.
      if (pool.threads.length === 0) void pool.destroy()
    })
    return pool
  }
}

/** Piscina is loaded lazily, because most brokers never have to validate a large compressed batch. */
async function loadPiscina(): Promise<{ Piscina: typeof Piscina }> {
  try {
    return await import('piscina')
  } catch {
    // Node remembers a failed import, even if it only lacked a file descriptor. `require` tries again, and throws if it fails too.
    return loadNativeModule('piscina', import.meta.url) as { Piscina: typeof Piscina }
  }
}

async function runInline<Input, Output>(module: string, input: Input): Promise<Output> {
  const { default: run } = (await import(/* webpackIgnore: true */ module)) as {
    readonly default: (input: Input) => Output
  }
  return run(input)
}
