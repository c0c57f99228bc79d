/** Processes that run `consumer.work` on jobs that are quick, slow, flaky, postponed, poison or fatal to the process, and what they have done. */
import type { Env, Rng } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import { Consumer, type Run } from '@millrace/consumer-client'
import { EventKind, type SimNode } from '@millrace/sim'
import { pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { pick } from '../rude/plan.ts'
import { StateFolder } from '../state/state-folder.ts'
import type { JobStart } from './job-judge.ts'
import type { QueueClients } from './queue-clients.ts'
import { JOBS, type QueueLoad, WORKERS_GROUP } from './queue-plan.ts'

export const DEAD_LETTERS = `dlq.${WORKERS_GROUP}`
const POSTPONED_ONE_IN = 30
const RESTART_MS = 300
/** `message.timestamp.after.max.ms`, less the drift of a clock. */
const REJECTING_LAG_MS = 3_590_000
/** A job whose number is a multiple of one of these always has that flaw. */
const [POISON, SLOW, FATAL] = [23, 31, 149]

export class JobWorkers {
  readonly machines: SimNode[]
  readonly starts: JobStart[] = []
  /** The values of the jobs whose handler has returned. */
  readonly done = new Set<string>()
  /** The highest attempt number that has failed, by value. */
  readonly #failures = new Map<string, number>()
  readonly #cluster: SimCluster
  readonly #load: QueueLoad
  readonly #clients: QueueClients

  /** Starts them. */
  constructor(cluster: SimCluster, load: QueueLoad, clients: QueueClients) {
    this.#cluster = cluster
    this.#load = load
    this.#clients = clients
    this.machines = Array.from({ length: load.workers }, (_, i) =>
      clients.add(`worker${i + 1}`, (env) => this.#main(env)),
    )
  }

  /** Closes its run now and then, as a deployment would, and starts a new one. */
  async #main(processEnv: Env): Promise<never> {
    const { bootstrap, brokers, checks, world } = this.#cluster
    const rng = processEnv.rng.fork('fate')
    const env = { ...processEnv, stateFiles: new StateFolder(rng.fork('files')).filesOf(this) }
    for (;;) {
      const { isCalm } = this.#clients
      const startMs = world.nowMs
      const wire = pick(rng, ['auto', 'kafka'] as const)
      const options = { noBrokerTimeoutMs: 3_600_000 }
      const consumer = new Consumer({ ...options, env, bootstrap, wire, group: WORKERS_GROUP })
      const run = this.#work(consumer, env, rng)
      if (!isCalm && rng.below(2) === 0)
        env.timers.after(rng.below(10_000), () => void unlessFailed(run.close()))
      await run.done.catch((error: unknown) => {
        // A broker whose clock is behind rejects copies, so the run stops with that remedy. The job must still be done or dead later.
        const wasBehind = brokers.some(
          (broker) => Math.min(...broker.clockErrorsSince(startMs)) < -REJECTING_LAG_MS,
        )
        if (wasBehind && isCausedBy(error, 'INVALID_TIMESTAMP')) return
        checks.violate('keeps-running', `a worker's run stops: ${String(error)}`)
      })
      await unlessFailed(consumer.close())
      await pause(env, RESTART_MS)
    }
  }

  #work(consumer: Consumer, env: Env, rng: Rng): Run {
    const { world, checks } = this.#cluster
    const { lockMs, retryDelayMs } = this.#load
    const process = world.scheduler.owner!
    const machine = world.node(process.node)
    const workMsMax = pick(rng, [0, 20, 200])
    return consumer.work(
      JOBS,
      async ({ partition, offset, value: bytes }, { number, postpone }) => {
        const value = String(bytes)
        this.starts.push({ partition, offset, atMs: world.nowMs, process })
        const failures = this.#failures.get(value) ?? 0
        if (number > failures + 1)
          checks.violate(
            'attempt-numbers',
            `job ${value} starts attempt ${number}, after ${failures} have failed`,
          )
        if (Number(value) % FATAL === 0 && !this.#clients.isCalm) this.#crash(machine)
        await pause(env, Number(value) % SLOW === 0 ? 1.5 * lockMs : rng.below(workMsMax + 1))
        if (rng.below(POSTPONED_ONE_IN) === 0) return postpone(pick(rng, [0, 500, retryDelayMs]))
        if (Number(value) % POISON !== 0 && rng.below(15) !== 0) return void this.done.add(value)
        this.#failures.set(value, Math.max(number, this.#failures.get(value) ?? 0))
        throw new Error(`job ${value} fails`)
      },
      {
        concurrency: pick(rng, this.#clients.isCalm ? [8, 32] : [1, 4, 32]),
        drainMs: pick(rng, [100, 5000]),
        retry: {
          attempts: 3,
          backoffMs: pick(rng, [20, 400]),
          delaysMs: retryDelayMs === 0 ? [] : [retryDelayMs],
        },
      },
    )
  }

  #crash(machine: SimNode): void {
    const { scheduler } = this.#cluster.world
    scheduler.schedule(0, EventKind.task, null, () => machine.kill())
    scheduler.schedule(RESTART_MS, EventKind.task, null, () => machine.restart())
  }
}

function isCausedBy(error: unknown, code: MillraceError['code']): boolean {
  return error instanceof MillraceError && (error.code === code || isCausedBy(error.cause, code))
}
