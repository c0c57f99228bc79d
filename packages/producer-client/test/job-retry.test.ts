import { readRecords } from '@millrace/record'
import { expect, it } from 'vitest'
import { recordSpans } from '../../../test/rig/recorded-spans.ts'
import { ConfigError, Producer } from '../src/index.ts'
import { decodeJobRetry } from '../src/scheduling.ts'
import { producerRig } from './producer-rig.ts'

const { api } = recordSpans()
const retry = { attempts: 5, backoffMs: 1000, backoffMaxMs: 60_000, delaysMs: [3_600_000] }
const headerOf = (text) => [{ key: 'millrace.retry', value: text === null ? null : Buffer.from(text) }]

it.each([
  ['without', undefined],
  ['with', api],
])("send and sendMany store a job's options in place of earlier ones, %s tracing", async (_, tracing) => {
  const { cluster, producer } = await producerRig({ tracing })
  const headers = { 'millrace.retry': '{"attempts":1}', own: 'a' }
  await cluster.until(producer.send('flights', { value: '1', headers, retry }))
  await cluster.until(producer.sendMany('flights', [{ value: '2', retry }, { value: '3' }]))
  const stored = cluster
    .partition('flights')
    .batches.flatMap(({ bytes }) =>
      Array.from(readRecords(bytes, { maxDecompressedBytes: 1e6 }), (record) => record.headers),
    )
  expect(stored.map(decodeJobRetry)).toEqual([retry, retry, null])
  const names = stored[0].map(({ key }) => key).filter((key) => key !== 'traceparent')
  expect(names).toEqual(['own', 'millrace.retry'])
})

it.each([retry, { attempts: Infinity }, { delaysMs: [] }, {}])(
  'a record that is sent later keeps exactly the options %o',
  (options) => {
    const { record } = Producer.encode('flights', { value: '1', retry: { backoffMs: undefined, ...options } })
    expect(decodeJobRetry(record.headers)).toStrictEqual(options)
  },
)

it.each([
  [{ attempts: 0 }, 'retry.attempts must be'],
  [{ backoffMs: '1' }, 'retry.backoffMs must be'],
  [{ backoffMaxMs: -1 }, 'retry.backoffMaxMs must be'],
  [{ backoffMs: 2, backoffMaxMs: 1 }, 'is above retry.backoffMaxMs'],
  [{ delaysMs: 1 }, 'must be a list'],
  [{ delaysMs: [0] }, 'each of retry.delaysMs'],
  [{ delaysMs: Array.from({ length: 17 }, (_, index) => index + 1) }, 'more than 16 different delays'],
  [{ attempts: Infinity, delaysMs: [1] }, 'never end'],
])('the call rejects %j', async (options, text) => {
  const { producer } = await producerRig()
  await expect(producer.send('flights', { value: '1', retry: options })).rejects.toThrow(text)
  expect(() => Producer.encode('flights', { value: '1', retry: options })).toThrow(text)
})

it('a record whose retry is null gets no header', async () => {
  const { cluster, producer } = await producerRig()
  await cluster.until(producer.send('flights', { value: '1', retry: null }))
  const [record] = readRecords(cluster.partition('flights').batches[0].bytes, { maxDecompressedBytes: 1e6 })
  expect(record.headers).toEqual([])
})

it('a worker ignores the fields of a newer release', () => {
  expect(decodeJobRetry(headerOf('{"attempts":2,"jitter":0}'))).toStrictEqual({ attempts: 2 })
})

it.each([null, '', '{', 'null', '[]', '{"attempts":null}', '{"delaysMs":[-1]}'])(
  'a worker rejects the header %j',
  (text) => expect(() => decodeJobRetry(headerOf(text))).toThrow(ConfigError),
)
