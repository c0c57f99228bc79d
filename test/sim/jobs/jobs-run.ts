/** Plays a plan of `--jobs`. */
import type { SimNode } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { JobQueue } from './job-queue.ts'
import { JobService } from './job-service.ts'
import { QUICK_JOB } from './job.ts'
import { drawJobsPlan, type JobsPlan, type Step } from './jobs-plan.ts'

/** Time for a killed broker to serve again. */
const BROKER_START_MS = 5000

export async function runJobsSeed(seed: number) {
  const plan = drawJobsPlan(seed)
  let handledCount = 0
  const script = (cluster: SimCluster): void => {
    const run = new JobsRun(cluster, plan)
    for (const { afterMs, step } of plan.steps) {
      run.queue.runFor(afterMs)
      run.play(step)
    }
    run.queue.finish()
    handledCount = run.service.ledger.jobs.size
  }
  await runScripted(
    { id: 'jobs', title: 'jobs', shape: { controllers: 1, brokers: plan.brokers }, script },
    seed,
  )
  return { violations: new Map<string, string>(), handledCount }
}

export class JobsRun {
  readonly service: JobService
  readonly queue: JobQueue
  /** The machines of the current deployment. */
  readonly workers: SimNode[]
  readonly #plan: Omit<JobsPlan, 'steps'>

  /** Starts the workers. */
  constructor(cluster: SimCluster, plan: Omit<JobsPlan, 'steps'>) {
    this.#plan = plan
    this.service = new JobService(cluster, plan)
    this.queue = new JobQueue(this.service, plan.partitions)
    for (const recurrence of plan.recurring) this.queue.addRecurring(QUICK_JOB, recurrence)
    this.workers = plan.workers.map((concurrency) => this.service.startWorker(concurrency))
  }

  play(step: Step): void {
    const { service, queue, workers } = this
    switch (step.kind) {
      case 'jobs':
        return queue.add(step.job, step.count)
      case 'deploy':
        return this.#deploy(step.graceMs, step.overlapMs)
      case 'pause-queue':
        return queue.pause(step.topic, step.durationMs)
      case 'pause-worker':
        return service.pauseWorker(workers[step.worker]!, step.durationMs)
      case 'cut-off':
        return service.cutOff(workers[step.worker]!, step.durationMs)
      case 'crash':
        return service.crash(workers[step.worker]!)
      case 'reset-connections':
        return service.resetConnections(workers[step.worker]!)
      case 'restart-broker': {
        const broker = service.cluster.brokers[step.broker]!
        service.ledger.onFault(step.durationMs + BROKER_START_MS, false)
        broker.kill()
        queue.runFor(step.durationMs)
        return broker.start()
      }
    }
  }

  /** Replaces one worker after the other. */
  #deploy(graceMs: number, overlapMs: number): void {
    for (const [at, old] of [...this.workers.entries()]) {
      this.workers[at] = this.service.startWorker(this.#plan.workers[at]!)
      this.queue.runFor(overlapMs)
      this.service.stopWorker(old, graceMs)
    }
  }
}
