/** A worker for `bad-orders.ts`. Prints `ready` when it gets partitions, and for each handled order its number and how long it has waited. */
import { existsSync, writeSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer, json, topic } from '@millrace/consumer-client'

export interface Order {
  readonly number: number
  readonly temper: 'good' | 'hangs' | 'fails' | 'kills'
}

const [bootstrap, outageFile, timeoutMs] = process.argv.slice(2) as [string, string, string]
const stopping = new AbortController()
process.on('SIGTERM', () => stopping.abort())

await using consumer = new Consumer({ bootstrap, group: 'billing', sessionTimeoutMs: 6000 })
const run = consumer.run(
  topic('orders', { value: json<Order>() }),
  async ({ value: { number, temper }, timestamp }) => {
    const waitedMs = Date.now() - timestamp
    await delay(2)
    if (existsSync(outageFile)) throw new Error('the database is away')
    if (temper === 'hangs') await new Promise(() => {})
    if (temper === 'fails') throw new Error('the card is declined')
    if (temper === 'kills') process.kill(process.pid, 'SIGKILL')
    writeSync(1, `${number} ${waitedMs}\n`)
  },
  {
    order: 'key',
    concurrency: 64,
    timeoutMs: Number(timeoutMs),
    breaker: { check: () => !existsSync(outageFile) },
    onAssigned: (partitions) => partitions.some((each) => each.topic === 'orders') && writeSync(1, 'ready\n'),
    onFailure: 'dead-letter',
    signal: stopping.signal,
  },
)
await run.done
