/** An application of `consumer.work` with default settings: its worker processes, and what a supervisor and the network do to them. */
import type { Env } from '@millrace/base'
import { Consumer, type Run } from '@millrace/consumer-client'
import { EventKind, type SimNode } from '@millrace/sim'
import { pause } from '../../rig/transactions/transactor.ts'
import { setTrueTime, WALL_START_MS } from '../cluster/cluster-target.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { separate } from '../scripted/scripted-cluster.ts'
import { StateFolder } from '../state/state-folder.ts'
import { type Attempt, JobLedger, type Outcome, type Worker } from './job-ledger.ts'
import { GROUP, type RetryPlan, TOPICS } from './job.ts'

export interface ServicePlan {
  readonly retry: RetryPlan
  readonly isPrioritized: boolean
  readonly drainMs: number
}

interface Process {
  readonly worker: Worker
  readonly consumer: Consumer
  readonly run: Run
}

const RESTART_MS = 1000
/** The length of an attempt that fails or postpones its job. */
const FAILING_MS = 50
/** A worker that is cut off learns of it only when its locks expire. */
const LOCK_MS = 30_000

export class JobService {
  readonly cluster: SimCluster
  readonly ledger: JobLedger
  readonly #plan: ServicePlan
  readonly #machines: SimNode[] = []
  readonly #processes = new Map<SimNode, Process>()
  #skippedMs = 0

  constructor(cluster: SimCluster, plan: ServicePlan) {
    this.cluster = cluster
    this.#plan = plan
    this.ledger = new JobLedger({
      ...plan,
      now: () => ({ nowMs: cluster.world.nowMs, nowAt: this.nowAt }),
      violate: (invariant, details) => cluster.checks.violate(invariant, details),
    })
  }

  get nowAt(): number {
    return WALL_START_MS + this.cluster.world.nowMs + this.#skippedMs
  }

  addMachine(name: string): SimNode {
    const machine = this.cluster.world.addNode(name)
    setTrueTime(this.cluster.world, machine)
    machine.clock.fastForward(this.#skippedMs)
    this.#machines.push(machine)
    return machine
  }

  /** Moves all wall clocks, which schedulers follow. Timers don't. */
  fastForward(durationMs: number): void {
    this.#skippedMs += durationMs
    for (const { clock } of [...this.#machines, ...this.cluster.nodes.map(({ machine }) => machine)])
      clock.fastForward(durationMs)
  }

  after(durationMs: number, act: () => void): void {
    this.cluster.world.scheduler.schedule(durationMs, EventKind.task, null, act)
  }

  /** Returns before the worker is ready. */
  startWorker(concurrency: number): SimNode {
    const machine = this.addMachine(`worker${this.#machines.length}`)
    machine.start((env) => this.#main(machine, env, concurrency))
    return machine
  }

  /** Sends SIGTERM, and SIGKILL after the grace period. */
  stopWorker(machine: SimNode, graceMs: number): void {
    const { worker, consumer } = this.#processes.get(machine) ?? {}
    if (worker === undefined) return this.after(RESTART_MS, () => this.stopWorker(machine, graceMs))
    worker.state = 'closing'
    worker.drainedMs = this.cluster.world.nowMs + this.#plan.drainMs
    machine.run(() => void consumer!.close().then(() => this.after(0, () => this.#exit(machine, false))))
    this.after(graceMs, () => this.#exit(machine, true))
  }

  /** Calls the run's own `pause`. */
  pauseWorker(machine: SimNode, durationMs: number): void {
    const { worker, run } = this.#processes.get(machine) ?? {}
    if (worker?.state !== 'working') return
    worker.state = 'paused'
    machine.run((env) => {
      run!.pause()
      env.timers.after(durationMs, () => {
        if (worker.state !== 'paused') return
        worker.state = 'working'
        run!.resume()
      })
    })
  }

  /** The supervisor restarts the process, unless it was closing. */
  crash(machine: SimNode): void {
    const state = this.#processes.get(machine)?.worker.state
    if (state === undefined) return
    this.ledger.onFault(0, true)
    this.#exit(machine, true)
    if (state !== 'closing') this.after(RESTART_MS, () => machine.restart())
  }

  resetConnections({ name }: SimNode): void {
    this.ledger.onFault(RESTART_MS, false)
    for (const { plan } of this.cluster.brokers) this.cluster.world.network.reset(name, plan.name)
  }

  cutOff({ name }: SimNode, durationMs: number, brokers = this.cluster.brokers): void {
    const { network } = this.cluster.world
    const names = brokers.map(({ plan }) => plan.name)
    this.ledger.onFault(durationMs + LOCK_MS, false)
    separate(this.cluster, name, names)
    this.after(durationMs, () => {
      for (const broker of names) {
        network.heal(name, broker)
        network.heal(broker, name)
      }
    })
  }

  async #main(machine: SimNode, processEnv: Env, concurrency: number): Promise<void> {
    const { bootstrap, checks, world } = this.cluster
    const { retry, isPrioritized: prioritized, drainMs } = this.#plan
    const env = { ...processEnv, stateFiles: new StateFolder(processEnv.rng.fork('files')).filesOf(this) }
    const worker: Worker = {
      name: machine.name,
      concurrency,
      attempts: new Set(),
      state: 'starting',
      freeSinceMs: Infinity,
      drainedMs: Infinity,
    }
    // By default, a worker that starts during an outage gives up after seconds.
    const consumer = new Consumer({ env, bootstrap, group: GROUP, noBrokerTimeoutMs: 3_600_000 })
    const run = consumer.work(
      [...TOPICS],
      async ({ value, headers }, context) => {
        const dueAt = [...headers].find(({ key }) => key === 'millrace.schedule.due')?.value
        const job =
          this.ledger.jobs.get(String(value)) ?? this.ledger.jobs.get(`${String(value)}@${String(dueAt)}`)
        if (job === undefined)
          return checks.violate('never-early', `${String(value)} has no occurrence at ${String(dueAt)} yet`)
        const attempt = this.ledger.onStarted(job, worker, context.number)
        const outcome = await this.#attempt(
          machine,
          attempt,
          job.plan.onAbort === 'continues' ? null : context.signal,
        )
        if (outcome === 'postponed') context.postpone(job.plan.postponesMs[job.postponements]!)
        this.ledger.onEnded(attempt, outcome)
        if (outcome === 'failed' || (outcome === 'aborted' && job.plan.onAbort === 'throws'))
          throw new Error(`job ${job.name} has ${outcome}`)
      },
      { concurrency, drainMs, prioritized, retry },
    )
    this.#processes.set(machine, { worker, consumer, run })
    this.ledger.workers.add(worker)
    this.ledger.changedMs = world.nowMs
    // `done` rejects with the same error, unless the worker was closed before it was ready.
    run.ready.then(
      () => void (worker.state === 'starting' && (worker.state = 'working')),
      () => undefined,
    )
    await run.done.catch((error: unknown) =>
      checks.violate('keeps-running', `${machine.name} stops: ${String(error)}`),
    )
  }

  async #attempt(machine: SimNode, { job, number }: Attempt, signal: AbortSignal | null): Promise<Outcome> {
    const { workMs, failures, postponesMs, killsProcess } = job.plan
    const postpones = (): boolean => job.postponements < postponesMs.length
    const isShort = postpones() || number <= failures
    await new Promise<void>((resolve) => {
      signal?.addEventListener('abort', () => resolve())
      void pause(machine.env, isShort ? FAILING_MS : workMs).then(resolve)
    })
    if (signal?.aborted === true) return 'aborted'
    if (postpones()) return 'postponed'
    if (number <= failures) return 'failed'
    if (killsProcess) await new Promise(() => this.after(0, () => this.crash(machine)))
    return 'done'
  }

  #exit(machine: SimNode, isKilled: boolean): void {
    const process = this.#processes.get(machine)
    if (process === undefined) return
    this.#processes.delete(machine)
    this.ledger.onExit(process.worker, isKilled)
    machine.kill()
  }
}
