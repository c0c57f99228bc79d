/** Runs all jobs of jobs.ts, as a static member of their groups, until SIGTERM. */
import { Consumer, type Run } from '@millrace/consumer-client'
import { arrivals, departures, GRACE_MS, HOPPING, type Job, JOBS, type Report } from './jobs.ts'
import { SESSIONS, type Sum, TUMBLING, WITHIN_MS } from './jobs.ts'

export interface WorkerSettings {
  readonly bootstrap: string
  readonly groupInstanceId: string
  readonly stateDirectory: string
  readonly stateBytesMax: number | undefined
}

const { bootstrap, groupInstanceId, stateDirectory, stateBytesMax } = JSON.parse(
  process.argv[2]!,
) as WorkerSettings
const stopping = new AbortController()
process.on('SIGTERM', () => stopping.abort())

const SUMS = {
  initial: (): Sum => ({ count: 0, delay: 0 }),
  add: ({ count, delay }: Sum, { value }: { value: Report }): Sum => ({
    count: count + 1,
    delay: delay + value.delay,
  }),
}

function start(consumer: Consumer, job: Job): Run {
  const shared = {
    to: job,
    from: 'earliest',
    idleMs: Infinity,
    stateDirectory,
    stateBytesMax,
    // The next owner waits this long for a worker that never comes back. The test also pauses workers in their transactions.
    transactionTimeoutMs: 30_000,
    signal: stopping.signal,
  } as const
  const graceMs = GRACE_MS
  switch (job) {
    case 'tumbling':
      return consumer.aggregate(departures, { ...shared, ...SUMS, window: { ...TUMBLING, graceMs } })
    case 'hopping':
      return consumer.aggregate(departures, {
        ...shared,
        ...SUMS,
        window: { ...HOPPING, graceMs },
        by: ({ value }) => value.destination,
      })
    case 'sessions':
      return consumer.aggregate(departures, {
        ...shared,
        ...SUMS,
        window: { ...SESSIONS, graceMs },
        merge: (earlier, later) => ({
          count: earlier.count + later.count,
          delay: earlier.delay + later.delay,
        }),
      })
    case 'inner':
    case 'left':
      return consumer.join(departures, arrivals, {
        ...shared,
        kind: job,
        withinMs: WITHIN_MS,
        graceMs,
        combine: (departure: Report, arrival: Report | null) => ({
          departure: departure.id,
          arrival: arrival?.id ?? null,
        }),
      })
  }
}

await Promise.all(
  JOBS.map(async (job) => {
    await using consumer = new Consumer({ bootstrap, group: job, groupInstanceId, heartbeatIntervalMs: 250 })
    await start(consumer, job).done
  }),
)
