/**
 * Usage billing: meters report usage, some of it twice. One pipeline counts each event once, at the price that its customer
 * had at the time, and writes an invoice for each calendar month in Berlin.
 */
import { Consumer, json, Producer, stream, string, topic } from 'millrace'
import type { Stream, WindowResult } from 'millrace'
import { exampleCluster } from './cluster.ts'

type Usage = { id: string; customer: string; units: number; at: string }
type Price = { centsPerUnit: number; from: string }
type Charge = { units: number; cents: number }
type Invoice = WindowResult<Charge>
type TopicNames = { usage: string; prices: string; invoices: string }

const timeZone = 'Europe/Berlin'

/** The key of a usage event is its meter. The key of a price or an invoice is its customer. */
const topicsOf = (names: TopicNames) => ({
  usage: topic(names.usage, { key: string(), value: json<Usage>() }),
  prices: topic(names.prices, { key: string(), value: json<Price>() }),
  invoices: topic(names.invoices, { key: string(), value: json<Invoice>() }),
})

export function invoicing(names: TopicNames): Stream<string, Invoice> {
  const { usage, prices, invoices } = topicsOf(names)
  return stream(usage, { time: ({ value }) => new Date(value.at) })
    .deduplicate('seen', { id: ({ value }) => value.id, withinMs: 24 * 3_600_000 })
    .keyBy('customer', ({ value }) => value.customer)
    .joinTable('priced', prices, {
      time: ({ value }) => new Date(value.from),
      combine: ({ units }, price): Charge => ({ units, cents: units * price.centsPerUnit }),
    })
    .aggregate('monthly', {
      window: { calendar: 'month', timeZone },
      initial: (): Charge => ({ units: 0, cents: 0 }),
      add: (sum, { value }) => ({ units: sum.units + value.units, cents: sum.cents + value.cents }),
    })
    .to(invoices)
}

export async function usageBilling(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const names = {
    usage: await cluster.createTopic('usage', 3),
    prices: await cluster.createTopic('prices', 3, { 'retention.ms': '-1' }),
    invoices: await cluster.createTopic('invoices', 1),
  }
  const { usage, prices, invoices } = topicsOf(names)

  await using producer = new Producer({ bootstrap })
  await producer.sendMany(prices, [
    { key: 'Ada', value: { centsPerUnit: 5, from: '2025-01-01T00:00Z' } },
    { key: 'Grace', value: { centsPerUnit: 4, from: '2025-01-01T00:00Z' } },
    { key: 'Ada', value: { centsPerUnit: 3, from: '2025-03-15T00:00Z' } },
  ])
  await producer.sendMany(usage, [
    { key: 'api', value: { id: 'a1', customer: 'Ada', units: 100, at: '2025-03-10T09:00Z' } },
    { key: 'api', value: { id: 'a1', customer: 'Ada', units: 100, at: '2025-03-10T09:00Z' } }, // a duplicate
    { key: 'disk', value: { id: 'd1', customer: 'Ada', units: 200, at: '2025-03-20T09:00Z' } }, // the new price
    { key: 'api', value: { id: 'a2', customer: 'Grace', units: 50, at: '2025-03-31T21:59Z' } },
    { key: 'api', value: { id: 'a3', customer: 'Grace', units: 70, at: '2025-03-31T22:00Z' } }, // April in Berlin
    { key: 'disk', value: { id: 'd2', customer: 'Ada', units: 10, at: '2025-05-02T09:00Z' } }, // closes April
  ])
  print('6 events are sent. The invoices follow once the quiet partitions have been idle for 10 s.')

  await using consumer = new Consumer({ bootstrap, group: cluster.groupName('invoicing') })
  const run = consumer.pipeline(invoicing(names))

  const written = consumer.read(invoices, { from: 'earliest' }).messages()
  for (let shown = 0; shown < 3; shown++) {
    const next = await Promise.race([written.next(), run.done])
    if (next?.done === false) print(lineOf(next.value.key, next.value.value))
  }
}

function lineOf(customer: string, { start, value }: Invoice): string {
  const month = new Date(start).toLocaleDateString('en', { timeZone, month: 'long', year: 'numeric' })
  return `  ${customer}, ${month}: ${value.units} units, €${(value.cents / 100).toFixed(2)}`
}

if (import.meta.main) await usageBilling()
