/** The load of paced.c, for clients in Node: records at a steady rate, whose latency counts from the moment they were due. */
import { setTimeout as delay } from 'node:timers/promises'

export interface PacedLoad {
  readonly records: number
  readonly bytes: number
  /** They get the records in turn. */
  readonly partitions: number
  /** Records per second. */
  readonly rate: number
  /** Is called when the first record is due. */
  readonly onStart?: () => void
}

/** Latencies until a record is read, and until it is acknowledged. */
export interface PacedResult {
  readonly p50Ms: number
  readonly p99Ms: number
  readonly ackP50Ms: number
  readonly ackP99Ms: number
}

/** Calls `send` for each record when it is due. The value begins with that moment, which `ageMs` reads. */
export async function pace(load: PacedLoad, send: (value: Buffer, partition: number) => void): Promise<void> {
  load.onStart?.()
  const startMs = performance.now()
  for (let index = 0; index < load.records; index++) {
    const dueMs = startMs + (1000 * index) / load.rate
    for (let waitMs; (waitMs = dueMs - performance.now()) > 0;) await delay(Math.ceil(waitMs))
    const value = Buffer.alloc(load.bytes)
    value.writeDoubleLE(dueMs)
    send(value, index % load.partitions)
  }
}

export function ageMs(value: Buffer): number {
  return performance.now() - value.readDoubleLE()
}

/** Leaves out the first tenth of the latencies, in which the clients connect. */
export function pacedResultOf(readMs: readonly number[], acknowledgedMs: readonly number[]): PacedResult {
  const percentile = (all: readonly number[], share: number): number => {
    const warm = all.slice(Math.floor(all.length / 10)).toSorted((a, b) => a - b)
    return warm[Math.floor(warm.length * share)]!
  }
  return {
    p50Ms: percentile(readMs, 0.5),
    p99Ms: percentile(readMs, 0.99),
    ackP50Ms: percentile(acknowledgedMs, 0.5),
    ackP99Ms: percentile(acknowledgedMs, 0.99),
  }
}
