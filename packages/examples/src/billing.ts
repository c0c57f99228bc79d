/**
 * Billing: the card service fails now and then, and one order has a currency that the code doesn't know. Retries get
 * past the failures, and keep each customer's orders in order. The poison order becomes a dead letter. After a fix, it is
 * sent back and charged.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer, json, Producer, string, topic } from 'millrace'
import { exampleCluster } from './cluster.ts'

interface Order {
  readonly id: number
  readonly amount: number
  readonly currency: string
}

const CUSTOMERS = ['Ada', 'Grace', 'Linus']
const ORDERS = 12
const POISON_ORDER = 6
/** How often the card service is busy, by order. */
const BUSY = new Map([
  [2, 2],
  [7, 1],
])
const COLUMN_WIDTH = 26
/** The example prints the failures itself. A service would pass its logger, such as `pino()`. */
const QUIET = { debug() {}, info() {}, warn() {}, error() {}, child: () => QUIET }

class CardServiceBusy extends Error {}

export async function billing(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const orders = topic(await cluster.createTopic('orders', 1), { key: string(), value: json<Order>() })
  await using producer = new Producer({ bootstrap })
  await producer.sendMany(
    orders,
    Array.from({ length: ORDERS }, (_, index) => orderRecord(index + 1)),
  )

  const show = (customer: string, text: string): void =>
    print(' '.repeat(CUSTOMERS.indexOf(customer) * COLUMN_WIDTH) + text)
  const euroRates = new Map([['EUR', 1]])
  const charged: number[] = []

  print(`${ORDERS} orders in one partition. Customers are billed side by side, each in order.\n`)
  print(CUSTOMERS.map((name) => `${name} `.padEnd(COLUMN_WIDTH - 2, '─')).join('  '))
  await using consumer = new Consumer({ bootstrap, group: cluster.groupName('billing'), log: QUIET })
  await using run = consumer.run(
    orders,
    async ({ key: customer, value: { id, amount, currency } }, attempt) => {
      await delay(250) // the call to the card service
      const rate = euroRates.get(currency)
      if (rate === undefined) {
        show(customer, `✗ #${id} no rate for ${currency}`)
        throw new RangeError(`no rate for ${currency}`)
      }
      if (attempt.number <= (BUSY.get(id) ?? 0)) {
        show(customer, `↻ #${id} card service busy`)
        throw new CardServiceBusy()
      }
      charged.push(id)
      show(customer, `✓ #${id} €${(amount * rate).toFixed(2)}`)
    },
    {
      concurrency: 8,
      order: 'key',
      retry: { attempts: 5, when: (error) => error instanceof CardServiceBusy },
      onFailure: 'dead-letter',
    },
  )
  await run.ready
  while (charged.length + run.status().deadLettered < ORDERS) await delay(20)

  print(`\n${charged.length} orders are charged. The dead letters:`)
  for await (const { key, failure } of consumer.deadLetters().list())
    print(
      `  ${String(key)}'s order at offset ${failure.origin.offset}: ${failure.exception}: ${failure.message}`,
    )
  euroRates.set('CHF', 1.05)
  print('We add the missing rate, and call consumer.redrive().\n')
  await consumer.redrive()
  while (charged.length < ORDERS) await delay(20)
  const { size } = new Set(charged)
  print(`\n${size} of ${ORDERS} orders are charged, ${charged.length - size} twice.`)
}

function orderRecord(id: number): { key: string; value: Order } {
  const value = { id, amount: 10 + ((id * 37) % 80), currency: id === POISON_ORDER ? 'CHF' : 'EUR' }
  return { key: CUSTOMERS[(id - 1) % CUSTOMERS.length]!, value }
}

if (import.meta.main) await billing()
