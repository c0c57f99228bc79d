/**
 * Runs the jobs over all flights while workers and brokers are killed. At each kill, windows are open, flights are still
 * to come, and the brokers confirm that a worker has written results that it has not committed.
 */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Brokers } from './brokers.ts'
import { assertSameLines, type FlightTopics } from './flight-topics.ts'
import { type Job, JOBS, plainResults } from './jobs.ts'
import { untilPassing, WorkerProcess } from './worker-process.ts'

/** Enough flights to close a day's windows. */
const DAY_OF_FLIGHTS = 250

interface CrashPlan {
  /** A worker is killed in a transaction of each job, and starts again. Every second time it loses its disk. */
  readonly restarts: readonly Job[]
  /** Brokers 2 and 3 are killed in turn, each in a transaction of its job. */
  readonly brokerKills: readonly [Job] | readonly [Job, Job]
  readonly stateBytesMax?: number
}

class Crashes {
  readonly #topics: FlightTopics
  readonly #workers: readonly WorkerProcess[]

  constructor(topics: FlightTopics, workers: readonly WorkerProcess[]) {
    this.#topics = topics
    this.#workers = workers
  }

  until(check: () => Promise<void>, intervalMs?: number): Promise<void> {
    return untilPassing(this.#workers, check, intervalMs)
  }

  /** Sends flights, and waits until every job has committed them. */
  async advance(count = 1000): Promise<void> {
    await this.#topics.send(count)
    await this.caughtUp()
  }

  async caughtUp(): Promise<void> {
    for (const job of JOBS)
      await this.until(async () => assert.equal(await this.#topics.lag(job), 0, `${job} lags`))
  }

  /** Waits until each worker has partitions of every job. */
  async shared(): Promise<void> {
    await this.until(async () => {
      for (const { group, state, members } of await this.#topics.admin.describeGroups(JOBS)) {
        const busy = members.filter(({ partitions }) => partitions.length > 0)
        assert(state === 'Stable' && busy.length === this.#workers.length, `${group} is not shared yet`)
      }
    })
  }

  /** Lets the worker run in short steps, and leaves it paused with an open transaction of the job. */
  async pauseInTransaction(worker: WorkerProcess, job: Job): Promise<void> {
    const topics = this.#topics
    let steps = 0
    await this.until(async () => {
      worker.pause()
      if (steps++ % 25 === 0 && (await topics.lag(job)) === 0) await topics.send(DAY_OF_FLIGHTS)
      const askedAtMs = performance.now()
      const open = await topics.openTransactions(job, worker.name)
      const requestMs = performance.now() - askedAtMs
      if (open.length > 0) {
        // The request to commit may have been on its way.
        await delay(50)
        if ((await topics.openTransactions(job, worker.name)).some((each) => open.includes(each))) return
      }
      worker.resume()
      // On a busy machine, fixed steps would starve the worker until its transactions time out.
      await delay(requestMs)
      assert.fail(`${worker.name} has no open transaction of ${job}`)
    }, 2)
  }
}

/** Each job must write exactly the results of the plain computation. */
export async function runJobsWithCrashes(
  brokers: Brokers,
  topics: FlightTopics,
  plan: CrashPlan,
): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-flights-'))
  await using first = new WorkerProcess('first', brokers.bootstrap, folder.path, plan.stateBytesMax)
  await using second = new WorkerProcess('second', brokers.bootstrap, folder.path, plan.stateBytesMax)
  const crashes = new Crashes(topics, [first, second])
  await topics.create()
  first.start()
  await crashes.advance()

  for (const [index, job] of plan.restarts.entries()) {
    await crashes.pauseInTransaction(first, job)
    await first.end('SIGKILL')
    if (index % 2 === 1) first.loseDisk()
    first.start()
    await crashes.advance()
  }

  // A second worker takes over partitions with open windows.
  second.start()
  await topics.send(1000)
  await crashes.shared()
  for (const [index, job] of plan.brokerKills.entries()) {
    const id = index === 0 ? 2 : 3
    await crashes.pauseInTransaction(second, job)
    await brokers.kill(id)
    second.resume()
    await crashes.advance()
    await brokers.spawn(id)
  }

  // The first worker never comes back. Removing it spares the groups a session timeout.
  await crashes.shared()
  await crashes.pauseInTransaction(first, 'sessions')
  await first.end('SIGKILL')
  for (const job of JOBS) await topics.admin.removeGroupMembers(job, [first.name])
  await topics.sendRest()
  await crashes.caughtUp()

  const expected = JOBS.map((job) => [job, plainResults(job, topics.reports)] as const)
  for (const [job, lines] of expected)
    await crashes.until(async () => assertSameLines(job, await topics.results(job), lines), 500)
  assert.equal(await second.end('SIGTERM'), 0, second.log)
  for (const [job, lines] of expected) assertSameLines(job, await topics.results(job), lines)
}
