import { readRecords } from '@millrace/record'
import { expect, it } from 'vitest'
import { recordSpans } from '../../../test/rig/recorded-spans.ts'
import { producerRig } from './producer-rig.ts'

const { api, exporter } = recordSpans()
const OLD = { own: 'a', TraceParent: `00-${'1'.repeat(32)}-${'1'.repeat(16)}-01`, tracestate: 'a=b' }

function storedHeaders(cluster) {
  return cluster
    .partition('flights')
    .batches.flatMap(({ bytes }) =>
      Array.from(readRecords(bytes, { maxDecompressedBytes: 1e6 }), ({ headers }) =>
        Object.fromEntries(headers.map(({ key, value }) => [key, Buffer.from(value).toString()])),
      ),
    )
}
const ownContext = () => ({
  traceparent: expect.stringContaining(exporter.getFinishedSpans()[0].spanContext().spanId),
})

it("send continues a record's trace, with its own span as the parent", async () => {
  const { cluster, producer } = await producerRig({ tracing: api })
  await cluster.until(producer.send('flights', { value: null, headers: OLD }))
  expect(storedHeaders(cluster)).toEqual([{ own: 'a', tracestate: 'a=b', ...ownContext() }])
  expect(exporter.getFinishedSpans()[0].attributes['messaging.kafka.message.tombstone']).toBe(true)
})

it.each([
  ['list', (records) => records],
  ['stream', (records) => ReadableStream.from(records)],
])('sendMany of a %s stamps only the records without a trace context', async (_, inputOf) => {
  const { cluster, producer } = await producerRig({ tracing: api })
  await cluster.until(producer.sendMany('flights', inputOf([{ value: '1', headers: OLD }, { value: '2' }])))
  expect(storedHeaders(cluster)).toEqual([OLD, ownContext()])
})

it('a failed call fails its span, and closes its input', async () => {
  const { cluster, producer } = await producerRig({ tracing: api })
  const input = (async function* () {
    yield* [{ value: '1', headers: { a: {} } }, { value: '2' }]
  })()
  await expect(producer.send('flights', { value: '1', partition: -1 })).rejects.toThrow('partition')
  await expect(cluster.until(producer.sendMany('flights', input))).rejects.toThrow('header')
  expect((await input.next()).done).toBe(true)
  expect(exporter.getFinishedSpans().map(({ status }) => status.code)).toEqual(
    Array(2).fill(api.SpanStatusCode.ERROR),
  )
})

it('a span says where its record was stored, or how many records were', async () => {
  const { cluster, producer } = await producerRig({ tracing: api })
  await cluster.until(producer.sendMany('flights', [{ value: '1' }, { value: '2' }]))
  await cluster.until(producer.send('flights', { value: '3' }))
  const [many, one] = exporter.getFinishedSpans().map(({ attributes }) => attributes)
  expect([many['messaging.batch.message_count'], one['messaging.kafka.offset']]).toEqual([2, 2])
  expect(one['messaging.kafka.message.tombstone']).toBeFalsy()
})

it('an abort closes a quiet input of a traced sendMany', async () => {
  const { cluster, producer } = await producerRig({ tracing: api })
  const caller = new AbortController()
  let closedCount = 0
  const iterator = { next: () => new Promise(() => {}), return: () => void closedCount++ }
  const sent = producer.sendMany(
    'flights',
    { [Symbol.asyncIterator]: () => iterator },
    { signal: caller.signal },
  )
  caller.abort('stop')
  await expect(cluster.until(sent)).rejects.toBe('stop')
  expect(closedCount).toBe(1)
})
