/** Charges orders until SIGTERM, and notes each attempt in a ledger: billing-worker.ts BOOTSTRAP NAME LEDGER WORKER. */
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Ledger } from './ledger.ts'

export interface Order {
  readonly id: number
  /** How many of its attempts fail. */
  readonly failures: number
}

const [bootstrap, name, path, worker] = process.argv.slice(2) as [string, string, string, string]
const ledger = new Ledger(path)
const ownerships = new Map<number, number>()
const consumer = new Consumer({
  bootstrap,
  group: name,
  clientId: `worker-${worker}`,
  sessionTimeoutMs: 20_000,
  heartbeatIntervalMs: 200,
  commitIntervalMs: 200,
})

consumer.run(
  topic(name, { key: string(), value: json<Order>() }),
  async ({ value, partition }, { number }) => {
    const ownership = ownerships.get(partition)!
    // Unequal times, so that a later order of a key would overtake an earlier one if both ran at once.
    await delay(1 + (value.id % 23))
    const isCharged = number > value.failures
    ledger.append({ worker: Number(worker), ownership, order: value.id, isCharged })
    if (!isCharged) throw new Error('the card was declined')
  },
  {
    concurrency: 64,
    order: 'key',
    retry: { attempts: 3, backoffMs: 20 },
    onFailure: 'dead-letter',
    onAssigned(partitions) {
      for (const { partition } of partitions) ownerships.set(partition, (ownerships.get(partition) ?? 0) + 1)
    },
  },
)
process.once('SIGTERM', () => void consumer.close())
