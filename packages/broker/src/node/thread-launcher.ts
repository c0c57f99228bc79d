/** Runs shards on worker threads of this process, joined pairwise by pipes. */
import type { Logger, Timers } from '@millrace/base'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardStartOptions } from '../context/shard-start.ts'
import type { ShardLauncher } from '../supervisor/shard-launcher.ts'
import type { PooledJobs } from './pooled-jobs.ts'
import { ShardThread } from './shard-thread.ts'

export class ThreadLauncher implements ShardLauncher<ShardThread> {
  readonly #timers: Timers
  readonly #logger: Logger
  readonly #jobs: PooledJobs

  constructor(timers: Timers, logger: Logger, jobs: PooledJobs) {
    this.#timers = timers
    this.#logger = logger
    this.#jobs = jobs
  }

  launch(
    start: ShardStartOptions,
    supervisor: SupervisorCalls,
    onDeath: (reason: Error) => void,
  ): ShardThread {
    const logger = this.#logger.child({ shard: start.shard })
    return new ShardThread({ start, supervisor, onDeath, logger, timers: this.#timers, jobs: this.#jobs })
  }

  connect(a: ShardThread, b: ShardThread): void {
    a.connect(b)
  }
}
