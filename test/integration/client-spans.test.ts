/** The clients' spans, as OpenTelemetry's own SDK exports them. */
import * as api from '@opentelemetry/api'
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'
import type { ReadableSpan } from '@opentelemetry/sdk-trace-node'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { Consumer } from '@millrace/consumer-client'
import { Producer, string, topic } from '@millrace/producer-client'
import { startCluster } from '../../packages/testkit/src/index.ts'
import type { TestCluster } from '../../packages/testkit/src/index.ts'

const ALL = { from: 'earliest', until: 'end' } as const
/** The example of the W3C recommendation. */
const FOREIGN = { traceId: '0af7651916cd43dd8448eb211c80319c', spanId: 'b7ad6b7169203331' }
const traceparent = `00-${FOREIGN.traceId}-${FOREIGN.spanId}-01`

const exporter = new InMemorySpanExporter()
const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] })
const tracer = provider.getTracer('application')
let cluster: TestCluster
let untraced: Producer
let producer: Producer
let consumer: Consumer

beforeAll(async () => {
  cluster = await startCluster()
  const { bootstrap } = cluster
  untraced = new Producer({ bootstrap })
  producer = new Producer({ bootstrap, clientId: 'shop', tracing: true })
  consumer = new Consumer({ bootstrap, group: 'billing', tracing: api })
  // Applications often make their clients before they start the SDK.
  provider.register()
})

afterAll(async () => {
  await Promise.all([untraced.close(), producer.close(), consumer.close(), provider.shutdown()])
  await cluster.close()
})

const spans = (name: string): ReadableSpan[] =>
  exporter.getFinishedSpans().filter((span) => span.name === name)
const parents = (name: string): unknown[] => spans(name).map((span) => span.parentSpanContext?.spanId)
const ids = (name: string): string[] => spans(name).map((span) => span.spanContext().spanId)

function headerOf(name: string): string {
  const { traceId, spanId } = spans(name)[0]!.spanContext()
  return `traceparent=00-${traceId}-${spanId}-01`
}

function inSpan(name: string, work: () => Promise<unknown>): Promise<unknown> {
  return tracer.startActiveSpan(name, (span) => work().finally(() => span.end()))
}

function storedHeaders(name: string): Promise<string[][]> {
  return Array.fromAsync(consumer.read(name, { ...ALL, tracing: false }), ({ headers }) =>
    headers.map(({ key, value }) => `${key}=${String(value)}`),
  )
}

it('one trace, with its baggage, leads from the sender through a consumer to the next topic', async () => {
  const baggage = api.propagation.createBaggage({ tenant: { value: 'acme' } })
  await api.context.with(api.propagation.setBaggage(api.ROOT_CONTEXT, baggage), () =>
    inSpan('checkout', () => producer.send('orders', { value: 'book', headers: { source: 'web' } })),
  )
  await using orders = consumer.subscribe('orders')
  for await (const message of orders) {
    await consumer.traced(message, () => producer.send('bills', { value: message.value }))
    break
  }
  expect(await storedHeaders('orders')).toEqual([
    ['source=web', headerOf('send orders'), 'baggage=tenant=acme'],
  ])
  expect(await storedHeaders('bills')).toEqual([[headerOf('send bills'), 'baggage=tenant=acme']])
  expect(parents('send orders')).toEqual(ids('checkout'))
  expect(parents('process orders')).toEqual(ids('send orders'))
  expect(parents('send bills')).toEqual(ids('process orders'))
  const place = {
    'messaging.system': 'kafka',
    'messaging.destination.name': 'orders',
    'messaging.destination.partition.id': '0',
    'messaging.kafka.offset': 0,
  }
  expect(spans('send orders')).toMatchObject([
    { kind: api.SpanKind.PRODUCER, attributes: { ...place, 'messaging.client.id': 'shop' } },
  ])
  expect(spans('process orders')).toMatchObject([
    { kind: api.SpanKind.CONSUMER, attributes: { ...place, 'messaging.consumer.group.name': 'billing' } },
  ])
})

it('without the option, clients make no spans and add no headers', async () => {
  await inSpan('quiet', () => untraced.send('plain', { value: 'a' }))
  await using plain = new Consumer({ bootstrap: cluster.bootstrap })
  const [message] = await Array.fromAsync(plain.read('plain', ALL))
  expect(await plain.traced(message!, () => message!.headers)).toEqual([])
  expect([...spans('send plain'), ...spans('process plain')]).toEqual([])
})

it('a loop ends each span when it goes on or is left, and a bad context begins a new trace', async () => {
  const headers = [{ TraceParent: traceparent }, { traceparent: 'nonsense' }, { traceparent: null }, {}]
  await untraced.sendMany(
    'loop',
    headers.map((each) => ({ value: 'a', headers: Object.entries(each) })),
  )
  await inSpan('main', async () => {
    for await (const { offset } of consumer.read('loop', ALL)) {
      expect(spans('process loop')).toHaveLength(offset)
      if (offset === 3) break
    }
  })
  expect(parents('process loop')).toEqual([FOREIGN.spanId, undefined, undefined, undefined])
})

it('work that outlives its turn of the loop keeps its span, and its failure marks the span', async () => {
  await untraced.send('late', { value: 'a' })
  const work = Promise.withResolvers<void>()
  const running: Promise<void>[] = []
  for await (const message of consumer.read('late', ALL))
    running.push(consumer.traced(message, () => work.promise))
  expect(spans('process late')).toEqual([])
  work.reject(new RangeError('no stock'))
  await expect(running[0]).rejects.toThrow('no stock')
  expect(spans('process late')).toMatchObject([
    { status: { code: api.SpanStatusCode.ERROR }, attributes: { 'error.type': 'RangeError' } },
  ])
})

it('a message that is passed on keeps its fields and its trace, with one context', async () => {
  await untraced.send('inbox', {
    key: 'k',
    value: 'v',
    timestamp: 7,
    headers: { traceparent, tracestate: 'a=1' },
  })
  const [message] = await Array.fromAsync(consumer.read('inbox', ALL))
  await producer.send('relayed', message!)
  await inSpan('other', () => producer.send('adopted', message!))
  const relayed = await cluster.records(topic('relayed', { key: string(), value: string() }))
  expect(relayed).toMatchObject([{ key: 'k', value: 'v', timestamp: 7 }])
  expect(parents('send relayed')).toEqual([FOREIGN.spanId])
  expect(await storedHeaders('relayed')).toEqual([[headerOf('send relayed'), 'tracestate=a=1']])
  expect(await storedHeaders('adopted')).toEqual([[headerOf('send adopted')]])
})

it.each(['list', 'stream'])(
  'sendMany of a %s is one span, and records keep a context that they have',
  async (name) => {
    const records = [{ value: 'a' }, { value: 'b', headers: { traceparent } }]
    await producer.sendMany(name, name === 'list' ? records : ReadableStream.from(records))
    expect(spans(`send ${name}`)).toMatchObject([{ attributes: { 'messaging.batch.message_count': 2 } }])
    expect(await storedHeaders(name)).toEqual([[headerOf(`send ${name}`)], [`traceparent=${traceparent}`]])
  },
)

it('a batch has a span, its messages have one when asked, and a table has none', async () => {
  const prices = topic('prices', { key: string(), value: string() })
  await producer.send(prices, { key: 'tea', value: '3' })
  await using table = consumer.table(prices)
  await table.caughtUp
  for await (const batch of consumer.read(prices, ALL).batches())
    for (const message of batch) await consumer.traced(message, () => message.value)
  expect(parents('process prices')).toEqual([...ids('send prices'), undefined])
})

it('a send that fails ends its span with the code of the error', async () => {
  const record = { value: 'a', partition: -1 }
  await expect(producer.send('refused', record)).rejects.toMatchObject({ code: 'CONFIG' })
  await expect(producer.sendMany('refused', [record])).rejects.toThrow('partition')
  const status = { code: api.SpanStatusCode.ERROR }
  expect(spans('send refused')).toMatchObject([
    { status, attributes: { 'error.type': 'CONFIG' } },
    { status },
  ])
})

it.each(['true', null, {}])('tracing: %j is refused', (tracing) => {
  expect(() => new Producer({ bootstrap: cluster.bootstrap, tracing: tracing as never })).toThrow(
    'tracing must be',
  )
})
