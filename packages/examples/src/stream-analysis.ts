/**
 * Stream analysis: how late do flights leave, by airport and day? A worker sums them up in windows of a day, as they come
 * in. It is killed twice on the way, yet every flight counts once.
 */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { Consumer, json, Producer, string, topic } from 'millrace'
import type { WindowResult } from 'millrace'
import { bar } from './bar.ts'
import { exampleCluster } from './cluster.ts'
import { loadFlights } from './flights.ts'
import type { Flight } from './flights.ts'

const DAY_MS = 24 * 3_600_000
/** The worker is killed when it has added this many flights, and so is its successor. */
const LIFE_FLIGHTS = 7000
const KILLS = 2
const AIRPORTS_SHOWN = 8
/** Airports with fewer flights are left out, because their averages mean little. */
const FLIGHTS_MIN = 200

interface Delays {
  readonly flights: number
  readonly minutes: number
}

/** What the worker needs to know. */
interface Job {
  readonly bootstrap: string
  readonly group: string
  readonly flights: string
  readonly days: string
}

const flightsOf = (job: Job) => topic(job.flights, { key: string(), value: json<Flight>() })
const daysOf = (job: Job) => topic(job.days, { key: string(), value: json<WindowResult<Delays>>() })

/** The program of the worker's process. */
async function work(job: Job): Promise<void> {
  // With a name, a restarted worker gets its partitions back at once.
  await using consumer = new Consumer({
    bootstrap: job.bootstrap,
    group: job.group,
    groupInstanceId: 'worker',
  })
  process.once('disconnect', () => process.exit())
  let added = 0
  await consumer.aggregate(flightsOf(job), {
    window: { sizeMs: DAY_MS },
    initial: (): Delays => ({ flights: 0, minutes: 0 }),
    add({ flights, minutes }, { value }) {
      if (++added === LIFE_FLIGHTS) process.send!('busy')
      return { flights: flights + 1, minutes: minutes + value.delay }
    },
    to: daysOf(job),
    idleMs: 500, // the last day closes when the topic has been quiet for this long
  }).done
}

export async function streamAnalysis(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const job: Job = {
    bootstrap,
    group: cluster.groupName('delays'),
    // Apache Kafka's retention would delete records of 2001 at once.
    flights: await cluster.createTopic('flights', 6, { 'retention.ms': '-1' }),
    days: await cluster.createTopic('days', 1),
  }
  const flights = loadFlights()
  await using producer = new Producer({ bootstrap })
  await producer.sendMany(
    flightsOf(job),
    flights.map((value) => ({ key: value.origin, value, timestamp: Date.parse(`${value.date} UTC`) })),
  )

  const days = new Map<string, WindowResult<Delays>[]>()
  let count = 0
  await using consumer = new Consumer({ bootstrap })
  await using worker = new Worker(job, print)
  for await (const { key, value } of consumer.read(daysOf(job), {
    from: 'earliest',
    signal: worker.failed,
  })) {
    days.set(key, [...(days.get(key) ?? []), value])
    count += value.value.flights
    if (count >= flights.length) break
  }
  const windows = [...days.values()].flat().length
  print(
    `\n${count.toLocaleString('en-US')} flights from ${days.size} airports, in ${windows} windows. The latest airports:`,
  )
  printLatest(days, print)
}

function printLatest(days: ReadonlyMap<string, WindowResult<Delays>[]>, print: (line: string) => void): void {
  const averageOf = ({ flights, minutes }: Delays): number => minutes / flights
  const airports = [...days].map(([airport, windows]) => {
    const sum = (field: keyof Delays): number => windows.reduce((total, { value }) => total + value[field], 0)
    const worst = windows.reduce((one, other) =>
      averageOf(other.value) > averageOf(one.value) ? other : one,
    )
    return { airport, flights: sum('flights'), average: sum('minutes') / sum('flights'), worst }
  })
  const late = airports
    .filter(({ flights }) => flights >= FLIGHTS_MIN)
    .sort((one, other) => other.average - one.average)
    .slice(0, AIRPORTS_SHOWN)
  for (const { airport, average, worst } of late) {
    const minutes = `${average.toFixed(1)} min`.padStart(8)
    const day = new Date(worst.start).toISOString().slice(0, 'yyyy-mm-dd'.length)
    print(
      `${airport} ${bar(average, late[0]!.average, 30)} ${minutes}, worst day ${day} with ${averageOf(worst.value).toFixed(0)}`,
    )
  }
}

/** Starts the worker, kills it when it is busy, and starts it again. */
class Worker implements AsyncDisposable {
  readonly #failing = new AbortController()
  #child: ChildProcess
  #kills = 0

  constructor(job: Job, print: (line: string) => void) {
    this.#child = this.#start(job, print)
  }

  /** Aborts if the worker ends by itself. */
  get failed(): AbortSignal {
    return this.#failing.signal
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.removeAllListeners()
    if (this.#child.kill('SIGKILL')) await once(this.#child, 'exit')
  }

  #start(job: Job, print: (line: string) => void): ChildProcess {
    const child = fork(import.meta.filename, [JSON.stringify(job)], { execArgv: ['--conditions=source'] })
    child.once('message', () => {
      if (this.#kills++ >= KILLS) return
      child.kill('SIGKILL')
      print(`kill -9 the worker, after ${LIFE_FLIGHTS.toLocaleString('en-US')} flights`)
    })
    child.once('exit', (code) => {
      if (child.killed) this.#child = this.#start(job, print)
      else this.#failing.abort(new Error(`the worker has ended with code ${code}`))
    })
    return child
  }
}

if (import.meta.main)
  await (process.send === undefined ? streamAnalysis() : work(JSON.parse(process.argv.at(-1)!) as Job))
