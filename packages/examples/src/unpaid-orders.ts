/**
 * Unpaid orders: an order is cancelled unless it is paid in time. The shop is replaced while the orders are open, and its
 * successor knows them and their timers.
 */
import { Consumer, json, Producer, store, string, topic } from 'millrace'
import type { Run } from 'millrace'
import { exampleCluster } from './cluster.ts'

/** A real shop would wait for 15 minutes. */
const PAY_WITHIN_MS = 2000

/** `paid` without an order is a payment that has overtaken its order. */
const progress = store('progress', json<'ordered' | 'paid' | 'cancelled'>(), { ttlMs: 30 * 24 * 3_600_000 })

export async function unpaidOrders(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const orders = topic(await cluster.createTopic('orders', 3), { key: string(), value: json<number>() })
  const payments = topic(await cluster.createTopic('payments', 3), { key: string(), value: json<number>() })
  const decisions = topic(await cluster.createTopic('decisions', 1), { key: string(), value: string() })

  const startShop = (consumer: Consumer, idleMs: number): Run =>
    consumer.transform(
      [orders, payments],
      ({ topic: from, key }, output, { state, timers, time }) => {
        const earlier = state.get(progress)
        if (earlier === 'cancelled') output.send(decisions, { key, value: 'paid too late: refund it' })
        else if (earlier !== undefined) {
          state.delete(progress)
          timers.cancel('unpaid')
          output.send(decisions, { key, value: 'paid: ship it' })
        } else if (from === payments.name) state.set(progress, 'paid')
        else {
          state.set(progress, 'ordered')
          timers.set('unpaid', { eventTime: time + PAY_WITHIN_MS })
        }
      },
      {
        stores: [progress],
        onTimer({ key }, output, { state }) {
          state.set(progress, 'cancelled')
          output.send(decisions, { key, value: 'not paid in time: cancelled' })
        },
        idleMs, // on quiet topics, time follows the clock this far behind
      },
    )

  await using producer = new Producer({ bootstrap })
  await using consumer = new Consumer({ bootstrap, group: cluster.groupName('shop') })
  const decided = consumer.read(decisions, { from: 'earliest' }).messages()
  const show = async (shop: Run, count: number): Promise<void> => {
    for (let shown = 0; shown < count; shown++) {
      const next = await Promise.race([decided.next(), shop.done])
      if (next?.done === false) print(`  ${next.value.key.padEnd(6)} ${next.value.value}`)
    }
  }

  // All at one time, so that a slow machine gives the same story.
  const timestamp = Date.now()
  await producer.sendMany(
    orders,
    ['Ada', 'Grace', 'Linus'].map((key) => ({ key, value: 1200, timestamp })),
  )
  await producer.send(payments, { key: 'Ada', value: 1200, timestamp })
  print(`Ada, Grace and Linus order, and have ${PAY_WITHIN_MS / 1000} s to pay. Ada pays.`)
  const first = startShop(consumer, 60_000)
  await show(first, 1)
  await first.close()

  await producer.send(payments, { key: 'Grace', value: 1200, timestamp: timestamp + 500 })
  print('The shop is down, and Grace pays. A new one starts.')
  const second = startShop(consumer, 1000)
  await show(second, 2)

  await producer.send(payments, { key: 'Linus', value: 1200 })
  print('Linus pays.')
  await show(second, 1)
}

if (import.meta.main) await unpaidOrders()
