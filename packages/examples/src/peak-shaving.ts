/**
 * Peak shaving: a thousand orders arrive at once, and a service that handles one per millisecond processes them at its
 * own pace. Without a log between them, the service would have to be built for the peak, or lose orders.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer, json, Producer, string, topic } from 'millrace'
import { bar } from './bar.ts'
import { exampleCluster } from './cluster.ts'

const ORDERS = 1000
const REPORT_MS = 150

export async function peakShaving(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const orders = topic(await cluster.createTopic('orders', 3), {
    key: string(),
    value: json<{ id: number; amount: number }>(),
  })

  const startedMs = performance.now()
  await using producer = new Producer({ bootstrap })
  const burst = Array.from({ length: ORDERS }, (_, id) => ({
    key: `customer-${id % 50}`,
    value: { id, amount: 10 + (id % 90) },
  }))
  await producer.sendMany(orders, burst)
  const arrivedMs = performance.now() - startedMs
  print(`${ORDERS} orders arrived in ${arrivedMs.toFixed(0)} ms. The service takes one after the other:`)

  await using consumer = new Consumer({ bootstrap, group: cluster.groupName('billing') })
  let billed = 0
  let reportMs = performance.now() + REPORT_MS
  const run = consumer.run(orders, async ({ value }) => {
    await delay(1) // a slow call to an external system
    billed += value.amount > 0 ? 1 : 0
    if (performance.now() >= reportMs || billed === ORDERS) {
      const waiting = ORDERS - billed
      print(`${bar(waiting, ORDERS)} ${String(waiting).padStart(4)} wait`)
      reportMs += REPORT_MS
    }
    if (billed === ORDERS) void run.close()
  })
  await run.done
  const tookMs = performance.now() - startedMs
  print(`All ${billed} are billed after ${(tookMs / 1000).toFixed(1)} s, and no customer had to wait for it.`)
}

if (import.meta.main) await peakShaving()
