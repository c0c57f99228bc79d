/** A topic as a table, against fake brokers in virtual time. */
import { json, string, topic } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { CompressionType, RecordBatchBuilder } from '@millrace/record'
import { describe, expect, it, vi } from 'vitest'
import type { FakeCluster } from '../../client/test/fake/fake-cluster.ts'
import { readerRig } from '../../reader/test/reader-rig.ts'

const prices = topic('flights', { key: string(), value: json<{ price: number }>() })

function put(
  cluster: FakeCluster,
  records: readonly (readonly [key: string | null, price: number | null])[],
  partition = 0,
): void {
  const builder = new RecordBatchBuilder({ maxBytes: 1e6 })
  for (const [key, price] of records)
    builder.tryAppend(0, key, price === null ? null : JSON.stringify({ price }))
  cluster
    .partition('flights', partition)
    .append(Buffer.from(builder.build({ compression: CompressionType.none })))
}

describe('a table', () => {
  it('holds the last value of each key, without deleted ones, and follows what changes', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    put(cluster, [
      ['BTC', 1],
      ['ETH', 2],
      ['BTC', 3],
    ])
    put(
      cluster,
      [
        ['XMR', 4],
        ['XMR', null],
        ['LTC', 5],
      ],
      1,
    )
    const table = consumer.table(prices)
    await cluster.until(table.caughtUp)
    expect(new Map(table)).toEqual(
      new Map([
        ['BTC', { price: 3 }],
        ['ETH', { price: 2 }],
        ['LTC', { price: 5 }],
      ]),
    )
    expect([table.size, table.has('XMR'), table.get('XMR'), table.get('ETH')]).toEqual([
      3,
      false,
      undefined,
      { price: 2 },
    ])
    const changes = table.changes()
    const first = changes.next()
    put(cluster, [['ETH', null]])
    expect(await cluster.until(first)).toEqual({ done: false, value: { key: 'ETH', value: undefined } })
    expect([...table.keys()].sort()).toEqual(['BTC', 'LTC'])
    await cluster.until(table.close())
    expect(await changes.next()).toEqual({ done: true, value: undefined })
    expect(table.get('BTC')).toEqual({ price: 3 })
  })

  it('gives a loop that takes long the latest change of each key', async () => {
    const { cluster, consumer } = await readerRig()
    const table = consumer.table(prices)
    await cluster.until(table.caughtUp)
    const changes = table.changes()
    const first = changes.next()
    put(cluster, [['a', 1]])
    await cluster.until(first)
    put(
      cluster,
      Array.from({ length: 500 }, (_, index) => ['a', index] as const),
    )
    put(cluster, [['b', 1]])
    await cluster.until(
      (async () => {
        for await (const { key } of table.changes()) if (key === 'b') return
      })(),
    )
    expect(await changes.next()).toMatchObject({ value: { key: 'a', value: { price: 499 } } })
    expect(await changes.next()).toMatchObject({ value: { key: 'b' } })
    await cluster.until(table.close())
  })

  it('gives out no stale value after its updates have failed', async () => {
    const { cluster, consumer } = await readerRig()
    put(cluster, [['a', 1]])
    const table = consumer.table(prices)
    await cluster.until(table.caughtUp)
    const refusal = {
      partitionIndex: 0,
      errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      highWatermark: -1 as never,
      records: null,
    }
    cluster.intercept('Fetch', ({ topics }) => ({
      responses: topics.map(({ topic: name, topicId }) => ({ topic: name, topicId, partitions: [refusal] })),
    }))
    await expect(cluster.until(table.changes().next())).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED')
    for (const look of [() => table.get('a'), () => table.has('a'), () => table.size, () => [...table]])
      expect(look).toThrow('TOPIC_AUTHORIZATION_FAILED')
    expect(table.status().waiting).toMatchObject([{ message: expect.stringContaining('no more updates') }])
  })

  it('has not caught up when its consumer was closed first', async () => {
    const { cluster, consumer } = await readerRig()
    put(cluster, [['a', 1]])
    const table = consumer.table(prices)
    await cluster.until(consumer.close())
    await expect(cluster.until(table.caughtUp)).rejects.toThrow('closed')
  })

  it('keeps its values when its consumer is closed', async () => {
    const { cluster, consumer } = await readerRig()
    put(cluster, [['a', 1]])
    const table = consumer.table(prices)
    await cluster.until(table.caughtUp)
    await cluster.until(consumer.close())
    expect(await cluster.until(table.changes().next())).toMatchObject({ done: true })
    expect(table.get('a')).toEqual({ price: 1 })
  })

  it('answers every call of next that waits, in order', async () => {
    const { cluster, consumer } = await readerRig()
    const table = consumer.table(prices)
    await cluster.until(table.caughtUp)
    const changes = table.changes()
    const both = Promise.all([changes.next(), changes.next()])
    put(cluster, [
      ['a', 1],
      ['b', 2],
    ])
    expect((await cluster.until(both)).map(({ value }) => value.key)).toEqual(['a', 'b'])
    await cluster.until(table.close())
  })

  it('leaves a record without a key out, and says which', async () => {
    const log = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() }
    const { cluster, consumer } = await readerRig({ log })
    put(cluster, [
      ['a', 1],
      [null, 2],
    ])
    const table = consumer.table(prices)
    await cluster.until(table.caughtUp)
    expect([...table.keys()]).toEqual(['a'])
    expect(log.warn.mock.calls).toEqual([
      [expect.anything(), expect.stringContaining('flights-0 has a record without a key at offset 1')],
    ])
  })
})
