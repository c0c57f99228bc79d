/** The rest of the application: it adds jobs, pauses topics and reads the dead letters. It also drives the time. */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { SimNode } from '@millrace/sim'
import { pause } from '../../rig/transactions/transactor.ts'
import { HELD_MS, type Job } from './job-ledger.ts'
import type { JobService } from './job-service.ts'
import { GROUP, type JobPlan, type JobTopic, TOPICS } from './job.ts'

export interface Recurrence {
  readonly timing: { readonly cron: string } | { readonly everyMs: number }
  readonly intervalMs: number
}

const CALL_MS = 60_000
const TICK_MS = 250
/** A fast-forward ends this long before a due time, so that a job that is early has the time to start. */
const LEAD_MS = 3000
/** In the simulator's own time, which leaves out the waits that are fast-forwarded. */
const FINISH_MS = 3_600_000

export class JobQueue {
  readonly #service: JobService
  readonly #machine: SimNode
  readonly #producer: Producer
  readonly #consumer: Consumer
  /** The next occurrence of each recurring schedule. */
  readonly #recurring = new Map<string, { readonly next: Job; readonly intervalMs: number }>()
  readonly #sent: Job[] = []
  /** Pauses follow each other. */
  #pauses = Promise.resolve()

  /** Creates the topics. */
  constructor(service: JobService, partitions: number) {
    const { world, bootstrap, brokers } = service.cluster
    this.#service = service
    this.#machine = service.addMachine('application')
    this.#machine.start(() => {})
    const replicationFactor = Math.min(3, brokers.length)
    const topics = TOPICS.map((name) => ({ name, partitions, replicationFactor }))
    this.administer((admin) => admin.createTopics(topics))
    this.#producer = world.perform(this.#machine, (env) => new Producer({ env, bootstrap }), CALL_MS)
    this.#consumer = world.perform(
      this.#machine,
      (env) => new Consumer({ env, bootstrap, group: GROUP }),
      CALL_MS,
    )
    this.#call(async () => {
      const options = { from: 'earliest', missingTopic: 'wait' } as const
      for await (const { value } of this.#consumer.read(`dlq.${GROUP}`, options))
        service.ledger.onDeadLetter(this.#jobOfLetter(String(value)))
    })
  }

  administer<T>(task: (admin: Admin) => Promise<T>): T {
    const { world, bootstrap } = this.#service.cluster
    return world.perform(
      this.#machine,
      async (env) => {
        await using admin = new Admin({ env, bootstrap })
        return await task(admin)
      },
      CALL_MS,
    )
  }

  /** Returns before the jobs are acknowledged. */
  add(plan: JobPlan, count = 1): void {
    const service = this.#service
    const { topic, retry, delayMs } = plan
    for (let left = count; left > 0; left--) {
      const job = service.ledger.add(String(this.#sent.length), plan, service.nowAt + (delayMs ?? 0))
      const record = { value: job.name, retry }
      this.#sent.push(job)
      this.#call(async () => {
        if (delayMs === undefined) await this.#producer.send(topic, record)
        else await this.#producer.schedule(topic, record, { delayMs })
        if (job.last === null) job.dueByAt = service.nowAt + (delayMs ?? 0)
      })
    }
  }

  addRecurring(plan: JobPlan, { timing, intervalMs }: Recurrence): void {
    const id = `recurring${this.#recurring.size}`
    const { dueAt } = this.#service.cluster.world.perform(
      this.#machine,
      () => this.#producer.schedule(plan.topic, { value: id }, { ...timing, id, missed: 'all' }),
      CALL_MS,
    )
    this.#expect(id, plan, Number(dueAt), intervalMs)
  }

  pause(topic: JobTopic, durationMs: number): void {
    const { ledger } = this.#service
    const jobs = this.#consumer.jobs(topic)
    const play = async (): Promise<void> => {
      ledger.onPauseChanged(topic, 'changing')
      await jobs.pause()
      ledger.onPauseChanged(topic, 'paused')
      await pause(this.#machine.env, durationMs)
      ledger.onPauseChanged(topic, 'changing')
      await jobs.resume()
      ledger.onPauseChanged(topic, 'resumed')
    }
    this.#call(() => (this.#pauses = this.#pauses.then(play)))
  }

  /** @throws Violation */
  runFor(durationMs: number): void {
    const service = this.#service
    for (let leftMs = durationMs; leftMs > 0; leftMs -= TICK_MS) {
      for (const [id, { next, intervalMs }] of this.#recurring)
        if (next.last !== null || service.nowAt >= next.dueByAt)
          this.#expect(id, next.plan, Number(next.name.split('@')[1]) + intervalMs, intervalMs)
      service.cluster.world.runFor(Math.min(leftMs, TICK_MS))
      service.ledger.onTick()
    }
  }

  /** Runs until all jobs that exist now have ended. While no worker has a job, it skips to the next due time. @throws Violation */
  finish(): void {
    const { ledger, cluster } = this.#service
    const jobs = [...ledger.jobs.values()]
    const endMs = cluster.world.nowMs + FINISH_MS
    for (let job; (job = jobs.find(({ end }) => end === null)) !== undefined; this.runFor(TICK_MS)) {
      if (cluster.world.nowMs > endMs)
        throw cluster.world.reportViolation('invariant', `[job-done-or-dead] job ${job.name} never ends`)
      if (ledger.isCalm && cluster.world.nowMs > ledger.changedMs + HELD_MS) this.#skipWait()
    }
    this.runFor(HELD_MS)
  }

  /** A backoff has jitter, so there are two jumps: to just before its earliest end, and from there to its latest. */
  #skipWait(): void {
    const { ledger, nowAt } = this.#service
    const jobs = [...ledger.jobs.values()].filter(({ end, runningCount }) => end === null || runningCount > 0)
    if (jobs.some(({ runningCount }) => runningCount > 0)) return
    const nextAt = Math.min(
      ...jobs.map(({ dueFromAt, dueByAt }) => (nowAt < dueFromAt + LEAD_MS ? dueFromAt - LEAD_MS : dueByAt)),
    )
    if (nextAt === Infinity || nextAt < nowAt + HELD_MS) return
    this.#service.fastForward(Math.floor(nextAt - nowAt))
    ledger.changedMs = this.#service.cluster.world.nowMs
  }

  #expect(id: string, plan: JobPlan, dueAt: number, intervalMs: number): void {
    const next = this.#service.ledger.add(`${id}@${dueAt}`, plan, dueAt)
    next.dueByAt = dueAt
    this.#recurring.set(id, { next, intervalMs })
  }

  /** The occurrences of a schedule are all healthy, so any of them can stand for the others. */
  #jobOfLetter(value: string): Job {
    return this.#service.ledger.jobs.get(value) ?? this.#recurring.get(value)!.next
  }

  /** No fault outlasts a client's retries, so a rejection fails the run. */
  #call(call: () => Promise<void>): void {
    this.#machine.run(() => void call())
  }
}
