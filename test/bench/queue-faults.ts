/**
 * `consumer.work` beside BullMQ, through a provider's outage, a rolling deploy and a crash. It takes up to four minutes.
 *
 *   node --conditions=source test/bench/queue-faults.ts [--seed 1]
 *
 * Both systems run at the same time, and get the same jobs at the same times. Each has four worker processes with 10 slots, and
 * default settings apart from 8 attempts with an exponential backoff from 2 s. Handlers sleep, and all processes have loaded their
 * modules beforehand, so the machine's speed matters little.
 *
 *    0–60 s   1,200 jobs arrive, which take from 20 ms to 60 s
 *   10–25 s   the provider is down: every attempt fails at its start
 *   30–45 s   every 5 s, a new worker starts and an old one gets SIGTERM, and SIGKILL 10 s later
 *      65 s   one worker gets SIGKILL
 *      75 s   a new worker starts
 *
 * A retry is an attempt after one that the provider has rejected. A repeat is an attempt after one that it has accepted.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface, type Interface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { seededRng } from '@millrace/base'
import { Consumer, json, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { Queue } from 'bullmq'
import { scriptArguments } from '../rig/script-arguments.ts'
import { millrace } from '../rig/system.ts'
import { startRedis } from './redis.ts'
import { check } from './verdict.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: { seed: { type: 'string', default: '1' } },
})

const QUEUE = 'jobs'
const [WORKER_COUNT, CONCURRENCY] = [4, 10]
/** The first workers, their replacements, and the one after the crash. */
const PROCESS_COUNT = 2 * WORKER_COUNT + 1
const RETRY = { attempts: 8, backoffMs: 2000 }
const JOB_LENGTHS = [
  { count: 1000, minMs: 20, maxMs: 200 },
  { count: 160, minMs: 1000, maxMs: 5000 },
  { count: 28, minMs: 10_000, maxMs: 20_000 },
  { count: 12, minMs: 60_000, maxMs: 60_000 },
]
const ARRIVALS_MS = 60_000
const OUTAGE = { startMs: 10_000, endMs: 25_000 }
const DEPLOY = { startMs: 30_000, stepMs: 5000, graceMs: 10_000 }
const [KILL_MS, NEW_WORKER_MS] = [65_000, 75_000]
/** Both systems have delivered the killed worker's jobs again by then, including any that it had finished. */
const RUN_MS_MIN = KILL_MS + 65_000
const RUN_MS_MAX = 225_000

/** The workers of one system, and their events. */
class Workers {
  readonly events = []
  readonly #settings
  readonly #processes: { child: ChildProcess; lines: Interface; closed: Promise<void> }[] = []

  constructor(system, address) {
    this.#settings = { system, address, queue: QUEUE, concurrency: CONCURRENCY, retry: RETRY }
  }

  /** Adds a process, which waits for `start`. */
  async load() {
    const worker = this.#processes.length
    const name = `${this.#settings.system} worker ${worker + 1}`
    const program = [join(import.meta.dirname, 'queue-faults-worker.ts'), JSON.stringify(this.#settings)]
    const child = spawn(process.execPath, [...process.execArgv, ...program])
    const closed = once(child, 'close').then(([code]) =>
      check(child.killed && !code, `${name} has ended with code ${code}`),
    )
    createInterface(child.stderr).on('line', (line) => console.error(`  ${name}: ${line}`))
    const lines = createInterface(child.stdout).on('line', (line) =>
      this.events.push({ ...JSON.parse(line), worker }),
    )
    this.#processes.push({ child, lines, closed })
    await Promise.race([once(lines, 'line'), closed])
  }

  /** Resolves when the worker is ready, or has taken a job. */
  async start(worker) {
    const { child, lines, closed } = this.#processes[worker]
    child.stdin.write('\n')
    await Promise.race([once(lines, 'line'), closed])
  }

  signal(worker, name) {
    this.#processes[worker].child.kill(name)
  }

  async stop() {
    for (const { child } of this.#processes) child.kill('SIGKILL')
    for (const { closed } of this.#processes) await closed
  }
}

async function openMillrace(stops) {
  const broker = await millrace('commit').start()
  stops.push(() => broker.stop())
  await broker.createTopic(QUEUE, 1)
  const { bootstrap } = broker
  const [producer, consumer] = [new Producer({ bootstrap }), new Consumer({ bootstrap })]
  stops.push(() => Promise.all([producer.close(), consumer.close()]))
  const [jobs, deadLetters] = [QUEUE, `dlq.${QUEUE}`].map((name) => topic(name, { value: json() }))
  return {
    name: 'Millrace',
    workers: new Workers('Millrace', bootstrap),
    add: (value) => producer.send(jobs, { value }),
    async failedIds() {
      await using reader = consumer.read(deadLetters, { from: 'earliest', until: 'end' })
      return await Array.fromAsync(reader, ({ value }) => value.id)
    },
  }
}

async function openBullMq(stops) {
  const redis = await startRedis()
  stops.push(() => redis.stop())
  const connection = { host: '127.0.0.1', port: redis.port }
  const queue = new Queue(QUEUE, { connection })
  stops.push(() => queue.close())
  const options = { attempts: RETRY.attempts, backoff: { type: 'exponential', delay: RETRY.backoffMs } }
  return {
    name: 'BullMQ',
    workers: new Workers('BullMQ', connection),
    add: (data) => queue.add('job', data, options),
    failedIds: async () => (await queue.getFailed()).map(({ data }) => data.id),
  }
}

/** @returns the jobs in the order of their arrival */
function drawJobs(rng) {
  const jobs = JOB_LENGTHS.flatMap(({ count, minMs, maxMs }) =>
    Array.from({ length: count }, () => ({
      lengthMs: minMs + rng.below(maxMs - minMs + 1),
      arrivalMs: rng.below(ARRIVALS_MS),
    })),
  )
  return jobs.toSorted((one, other) => one.arrivalMs - other.arrivalMs).map((job, id) => ({ ...job, id }))
}

/** @returns the ids of the jobs that the system has given up, once every job is done or failed, or the time is over */
async function play({ workers, add, failedIds }, jobs, startMs) {
  const at = (timeMs) => delay(Math.max(0, startMs + timeMs - Date.now()))
  const outage = { startMs: startMs + OUTAGE.startMs, endMs: startMs + OUTAGE.endMs }
  const replace = async (worker) => {
    await at(DEPLOY.startMs + worker * DEPLOY.stepMs)
    workers.signal(worker, 'SIGTERM')
    await Promise.all([
      workers.start(WORKER_COUNT + worker),
      delay(DEPLOY.graceMs).then(() => workers.signal(worker, 'SIGKILL')),
    ])
  }
  await Promise.all([
    ...jobs.map(({ id, lengthMs, arrivalMs }) => at(arrivalMs).then(() => add({ id, lengthMs, outage }))),
    ...Array.from({ length: WORKER_COUNT }, (_, worker) => replace(worker)),
    at(KILL_MS).then(() => workers.signal(WORKER_COUNT, 'SIGKILL')),
    at(NEW_WORKER_MS).then(() => workers.start(PROCESS_COUNT - 1)),
    at(RUN_MS_MIN),
  ])
  for (;;) {
    const failed = await failedIds()
    const settled = new Set([
      ...failed,
      ...workers.events.filter(({ kind }) => kind === 'done').map(({ id }) => id),
    ])
    if (settled.size === jobs.length || Date.now() > startMs + RUN_MS_MAX) return new Set(failed)
    await delay(1000)
  }
}

function summarize({ events }, jobs, failed, startMs) {
  const histories = Map.groupBy(
    events.toSorted((one, other) => one.atMs - other.atMs),
    ({ id }) => id,
  )
  const retries = Array(PROCESS_COUNT).fill(0)
  const figures = {
    seconds: 0,
    repeats: 0,
    doneTwice: 0,
    failed: failed.size,
    unfinished: 0,
    retries,
    last: '',
  }
  for (const { id, lengthMs } of jobs) {
    const history = histories.get(id) ?? []
    const [done, attempts] = [true, false].map((isDone) =>
      history.filter(({ kind }) => (kind === 'done') === isDone),
    )
    for (const [index, { worker }] of attempts.slice(1).entries())
      if (attempts[index].kind === 'rejected') retries[worker]++
      else figures.repeats++
    if (done.length > 1) figures.doneTwice++
    if (done.length === 0 && failed.has(id)) continue
    if (done.length === 0) figures.unfinished++
    const seconds = done.length === 0 ? RUN_MS_MAX / 1000 : (done[0].atMs - startMs) / 1000
    if (seconds < figures.seconds) continue
    const starts = attempts.map(({ atMs }) => Math.round((atMs - startMs) / 1000))
    Object.assign(figures, { seconds, last: `${lengthMs / 1000} s long, tried at ${starts.join(', ')} s` })
  }
  return figures
}

function print(results) {
  const row = (label, cell) =>
    console.log(
      `  ${label.padEnd(22)}${results.map((each) => String(cell(each)).padEnd(50)).join('')}`.trimEnd(),
    )
  console.log(
    `Queues under faults: ${WORKER_COUNT} workers with ${CONCURRENCY} slots, one partition, RF 1, seed ${flags.seed}`,
  )
  row('', ({ name }) => name)
  row('last job done after', (each) => `${each.unfinished > 0 ? 'over ' : ''}${each.seconds.toFixed(1)} s`)
  row('that job', ({ last }) => last)
  row('repeats', ({ repeats }) => repeats)
  row('done twice', ({ doneTwice }) => doneTwice)
  row('failed', ({ failed }) => failed)
  row('lost or unfinished', ({ unfinished }) => unfinished)
  row('retries by worker', ({ retries }) => retries.join(' '))
  const [ours, theirs] = results
  const [time, repeats] = [ours.seconds / theirs.seconds, ours.repeats / theirs.repeats]
  console.log(
    `\n  Millrace ÷ BullMQ: time ${ours.unfinished > 0 ? 'over ' : ''}${time.toFixed(2)}×, repeats ${repeats.toFixed(2)}×`,
  )
}

const stops = []
try {
  const systems = [await openMillrace(stops), await openBullMq(stops)]
  for (const { workers } of systems) {
    stops.push(() => workers.stop())
    await Promise.all(Array.from({ length: PROCESS_COUNT }, () => workers.load()))
  }
  for (const { workers } of systems)
    await Promise.all(Array.from({ length: WORKER_COUNT }, (_, worker) => workers.start(worker)))
  const jobs = drawJobs(seededRng(Number(flags.seed)))
  const startMs = Date.now()
  const failed = await Promise.all(systems.map((system) => play(system, jobs, startMs)))
  print(
    systems.map(({ name, workers }, index) => ({
      name,
      ...summarize(workers, jobs, failed[index], startMs),
    })),
  )
} finally {
  for (const stop of stops.toReversed()) await stop()
}
