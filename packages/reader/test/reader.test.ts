import { getEventListeners } from 'node:events'
import { leaderEpoch, nodeId, offset } from '@millrace/base'
import {
  Consumer,
  CorruptBatchError,
  json,
  OffsetOutOfRangeError,
  SerdeError,
  string,
  topic,
  UnreadableBatchError,
} from '@millrace/consumer-client'
import type { Message, PartitionOffsets, Reader } from '@millrace/consumer-client'
import { ErrorCode, NATIVE_WIRE_VERSION } from '@millrace/protocol'
import type { RequestOf } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { sampledTests } from '../../../test/rig/volume.ts'
import { answerRequest } from '../../client/test/fake/fake-broker.ts'
import { FakeCluster } from '../../client/test/fake/fake-cluster.ts'
import { all, batchOf, fill, numbers, readerRig, take } from './reader-rig.ts'

describe('an offset for each partition', () => {
  async function twoTopics() {
    const { cluster, consumer } = await readerRig({}, { partitions: 3 })
    for (const partition of [0, 1, 2]) fill(cluster, 20, partition)
    cluster.createTopic('trips', 1)
    for (const value of numbers(0, 10)) cluster.partition('trips').append(batchOf([value]))
    const places = async (reader: Reader<unknown, unknown>): Promise<Record<string, number>> => {
      const first: Record<string, number> = {}
      for await (const { topic: name, partition, offset: at } of reader) first[`${name}-${partition}`] ??= at
      return first
    }
    return { cluster, consumer, places }
  }

  it.each<[string, PartitionOffsets]>([
    [
      'a map',
      new Map([
        [0, 5],
        [2, 17],
      ]),
    ],
    [
      'a list',
      [
        { partition: 0, offset: 5 },
        { topic: 'flights', partition: 2, offset: 17 },
      ],
    ],
  ])('comes from %s; partitions without one start at their beginning', async (_, from) => {
    const { cluster, consumer, places } = await twoTopics()
    const reader = consumer.read('flights', { from, until: 'end' })
    expect(await cluster.until(places(reader))).toEqual({ 'flights-0': 5, 'flights-1': 0, 'flights-2': 17 })
  })

  it('is what a reader says of itself, for several topics, and after JSON', async () => {
    const { cluster, consumer, places } = await twoTopics()
    const reader = consumer.read(['flights', 'trips'], { from: 'earliest' })
    const iterator = reader.messages()
    const read = new Set<string>()
    for (let count = 0; count < 33; count++) {
      const { value } = await cluster.until(iterator.next())
      read.add(`${value.topic}-${value.partition}-${value.offset}`)
    }
    const saved = JSON.parse(JSON.stringify(reader.positions)) as PartitionOffsets
    const rest = consumer.read(['flights', 'trips'], { from: saved, until: 'end' })
    const again = async (): Promise<void> => {
      for await (const message of rest) read.add(`${message.topic}-${message.partition}-${message.offset}`)
    }
    await cluster.until(again())
    expect(read.size).toBe(70)
    expect(await cluster.until(places(consumer.read('trips', { from: 'earliest', until: 'end' })))).toEqual({
      'trips-0': 0,
    })
  })

  it('must be of a partition that is read', async () => {
    const { cluster, consumer } = await twoTopics()
    const reading =
      (from: PartitionOffsets, topics: string | string[] = 'flights') =>
      () =>
        consumer.read(topics, { from, until: 'end' })
    expect(reading([{ topic: 'trips', partition: 0, offset: 1 }])).toThrow('trips-0, which is not read')
    expect(reading([{ partition: 0, offset: 1 }], ['flights', 'trips'])).toThrow('without a topic')
    expect(reading(new Map([[0, -1]]))).toThrow('flights-0')
    expect(reading(new Map([[-1, 1]]))).toThrow('partition must be 0 or greater')
    await expect(cluster.until(all(reading(new Map([[7, 1]]))()))).rejects.toThrow('has no partition 7')
  })
})

describe('reading', () => {
  it('delivers everything in order and ends at the end as it was', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 35)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    const first = await cluster.until(take(reader.messages(), 5))
    fill(cluster, 10)
    const rest = await cluster.until(all(reader))
    expect([...first, ...rest]).toEqual(numbers(0, 35))
    expect(reader.position(0)).toBe(35)
  })

  it.each(['messages', 'batches'] as const)(
    'lets the event loop run every few milliseconds, however long the application works on %s',
    async (kind) => {
      const cluster = await FakeCluster.start()
      cluster.createTopic('flights', 1)
      fill(cluster, 5000)
      const { world, env } = cluster
      let workedMs = 0
      let turnBeganMs = 0
      const clock = { ...env.clock, monoMs: () => world.clock.monoMs() + workedMs }
      const endOfTurn = (callback: () => void): void =>
        env.timers.endOfTurn(() => {
          turnBeganMs = workedMs
          callback()
        })
      const timers = { ...env.timers, endOfTurn }
      const consumer = new Consumer({ bootstrap: cluster.bootstrap, env: { ...env, clock, timers } })
      const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
      let longestTurnMs = 0
      const work = async (): Promise<void> => {
        for await (const { partition } of kind === 'messages' ? reader : reader.batches()) {
          expect(partition).toBe(0)
          workedMs += 0.1
          longestTurnMs = Math.max(longestTurnMs, workedMs - turnBeganMs)
        }
      }
      await cluster.until(work())
      expect(workedMs).toBeGreaterThan(40)
      expect(longestTurnMs).toBeLessThan(5)
    },
  )

  it('ends where the log ends now, when it has lost the end that was to be read up to', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 30)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    let isFirst = true
    cluster.intercept('Fetch', () => {
      if (isFirst) cluster.partition('flights').batches.splice(2)
      isFirst = false
      return undefined
    })
    expect(await cluster.until(all(reader))).toEqual(numbers(0, 20))
    expect(reader.position(0)).toBe(20)
  })

  it('waits for an end that it was given as a number', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 20)
    const reading = all(consumer.read('flights', { from: 'earliest', until: { offset: 30 } }))
    await cluster.advance(2000)
    fill(cluster, 20)
    expect(await cluster.until(reading)).toHaveLength(30)
  })

  it('reports an end that was lost together with what was read already', async () => {
    const { cluster, consumer } = await readerRig({ partitionMaxBytes: 1 })
    fill(cluster, 40)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    let fetches = 0
    cluster.intercept('Fetch', () => {
      fetches += 1
      if (fetches === 3) cluster.partition('flights').batches.splice(1)
      return undefined
    })
    const iterator = reader.messages()
    expect(await cluster.until(take(iterator, 20))).toEqual(numbers(0, 20))
    await expect(cluster.until(iterator.next())).rejects.toMatchObject({
      name: 'OffsetOutOfRangeError',
      offset: 20,
    })
    await cluster.until(consumer.close())
  })

  it('ends at once where there is nothing', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 3 })
    expect(await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))).toEqual([])
  })

  it.each([0, NATIVE_WIRE_VERSION])(
    'works on both wires (native version offered: %i)',
    async (nativeWire) => {
      const { cluster, consumer } = await readerRig({}, { partitions: 2 })
      cluster.nativeWire = nativeWire
      fill(cluster, 20, 0)
      fill(cluster, 20, 1)
      const values = await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))
      expect(values.toSorted()).toEqual([...numbers(0, 20), ...numbers(0, 20)].toSorted())
      await cluster.until(consumer.close())
    },
  )

  it('waits for what is produced later', async () => {
    const { cluster, consumer } = await readerRig()
    const iterator = consumer.read('flights', { from: 'latest' }).messages()
    const next = take(iterator, 2)
    await cluster.advance(5_000)
    cluster.partition('flights').append(batchOf(['a']))
    await cluster.advance(5_000)
    cluster.partition('flights').append(batchOf(['b']))
    expect(await cluster.until(next)).toEqual(['a', 'b'])
    await cluster.until(consumer.close())
  })

  it.each([
    [{ offset: 17 }, 17],
    [{ timestamp: 23 }, 23],
    [{ timestamp: new Date(29) }, 29],
    [{ timestamp: -1 }, 0],
    ['earliest', 0],
  ] as const)('starts at %j, in the middle of a batch if need be', async (from, first) => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 40)
    expect(await cluster.until(all(consumer.read('flights', { from, until: 'end' })))).toEqual(
      numbers(first, 40),
    )
  })

  it('starts at the end when no record is as late as the time', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 10)
    const reader = consumer.read('flights', { from: { timestamp: 1e9 } })
    const next = take(reader.messages(), 1)
    await cluster.rest()
    cluster.partition('flights').append(batchOf(['late']))
    expect(await cluster.until(next)).toEqual(['late'])
    await cluster.until(consumer.close())
  })

  it.each([[{ offset: 17 }], [{ timestamp: 17 }]])('stops before %j', async (until) => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 40)
    const reader = consumer.read('flights', { from: 'earliest', until })
    expect(await cluster.until(all(reader))).toEqual(numbers(0, 17))
    expect(reader.position(0)).toBe(17)
  })

  it.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)('unpacks %s', async (compression) => {
    const { cluster, consumer } = await readerRig()
    cluster.partition('flights').append(batchOf(numbers(0, 500), { compression }))
    expect(
      await cluster.until(all(consumer.read('flights', { from: { offset: 100 }, until: 'end' }))),
    ).toEqual(numbers(100, 500))
  })

  it('misses no record that comes while a start by time is looked up', async () => {
    const { cluster, consumer } = await readerRig()
    const log = cluster.partition('flights')
    log.append(batchOf(['old'], { timestamp: 1000 }))
    let lookups = 0
    cluster.intercept('ListOffsets', () => {
      if (++lookups === 2) log.append(batchOf(['new'], { timestamp: 3000 }))
      return undefined
    })
    const next = take(consumer.read('flights', { from: { timestamp: 2000 } }).messages(), 1)
    expect(await cluster.until(next, 5_000)).toEqual(['new'])
    await cluster.until(consumer.close())
  })

  it('passes over the markers of transactions', async () => {
    const { cluster, consumer } = await readerRig()
    const log = cluster.partition('flights')
    log.append(batchOf(['0']))
    log.append(batchOf(['marker'], { isControl: true }))
    log.append(batchOf(['2']))
    log.append(batchOf(['marker'], { isControl: true }))
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    expect(await cluster.until(all(reader))).toEqual(['0', '2'])
    expect(reader.position(0)).toBe(4)
  })

  it('reads assigned partitions of several topics, each from its own position', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    cluster.createTopic('other')
    fill(cluster, 20, 1)
    cluster.partition('other').append(batchOf(['x', 'y']))
    const reader = consumer.assign([
      { topic: 'flights', partition: 1, from: { offset: 18 }, until: 'end' },
      { topic: 'other', partition: 0, from: 'earliest', until: 'end' },
    ])
    expect((await cluster.until(all(reader))).toSorted()).toEqual(['18', '19', 'x', 'y'])
    expect(() => reader.position(1)).toThrow('several topics')
    expect(reader.position({ topic: 'flights', partition: 1 })).toBe(20)
  })

  it('takes in partitions that are added to the topic', async () => {
    const { cluster, consumer } = await readerRig({ metadataMaxAgeMs: 1000 })
    const next = take(consumer.read('flights', { from: 'latest' }).messages(), 1)
    await cluster.advance(2_000)
    const added = cluster.createTopic('scratch').partitions[0]!
    cluster.topics.get('flights')!.partitions.push(added)
    added.append(batchOf(['new']))
    expect(await cluster.until(next)).toEqual(['new'])
    await cluster.until(consumer.close())
  })

  it.each([
    ['all partitions', undefined],
    ['a partition by number', [1]],
  ])('knows partitions that were added since the consumer read last: %s', async (_what, partitions) => {
    const { cluster, consumer } = await readerRig()
    await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))
    const added = cluster.createTopic('scratch').partitions[0]!
    cluster.topics.get('flights')!.partitions.push(added)
    added.append(batchOf(['new']))
    const reader = consumer.read('flights', { from: 'earliest', until: 'end', partitions })
    expect(await cluster.until(all(reader))).toEqual(['new'])
  })

  it('asks for bytes and time as configured', async () => {
    const { cluster, consumer } = await readerRig({
      minBytes: 7,
      maxWaitMs: 123,
      maxBytes: 4567,
      partitionMaxBytes: 890,
    })
    fill(cluster, 10)
    await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))
    const [request] = cluster.requests('Fetch')
    expect(request).toMatchObject({ minBytes: 7, maxWaitMs: 123, maxBytes: 4567 })
    expect(request!.topics[0]!.partitions[0]).toMatchObject({ partitionMaxBytes: 890, currentLeaderEpoch: 0 })
  })
})

describe('batches', () => {
  it('are whole as they were stored, except at the ends of the range', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 40)
    const seen: [number, number, string[]][] = []
    const read = async (): Promise<void> => {
      const reader = consumer.read('flights', { from: { offset: 5 }, until: { offset: 33 } })
      for await (const batch of reader.batches()) {
        seen.push([batch.firstOffset, batch.endOffset, [...batch].map(({ value }) => value!.toString())])
        expect(reader.position(0)).toBe(batch.endOffset)
      }
    }
    await cluster.until(read())
    expect(seen).toEqual(
      [
        [5, 10],
        [10, 20],
        [20, 30],
        [30, 33],
      ].map(([from, to]) => [from, to, numbers(from!, to!)]),
    )
  })

  it('and messages can be read in turns', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 30)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    expect(await cluster.until(take(reader.messages(), 3))).toEqual(numbers(0, 3))
    const { value: batch } = await cluster.until(reader.batches().next())
    expect(batch!.firstOffset).toBe(3)
    expect([...batch!].map(({ offset }) => offset)).toEqual([3, 4, 5, 6, 7, 8, 9])
    expect(await cluster.until(take(reader.messages(), 10))).toEqual(numbers(10, 20))
    // Nothing is left of the second one.
    const { value: last } = await cluster.until(reader.batches().next())
    expect([...last!].map(({ value }) => value!.toString())).toEqual(numbers(20, 30))
  })
})

describe('messages', () => {
  it('carry everything, typed', async () => {
    const { cluster, consumer } = await readerRig()
    cluster.partition('flights').append(batchOf(['{"delay":3}'], { timestamp: 99 }))
    const flights = topic('flights', { value: json<{ delay: number }>() })
    const seen: unknown[] = []
    const read = async (): Promise<void> => {
      for await (const message of consumer.read(flights, { from: 'earliest', until: 'end' })) {
        const { offset, timestamp, partition, key, value, headers } = message
        seen.push({
          offset,
          timestamp,
          partition,
          key: key!.toString(),
          value,
          headers,
          topic: message.topic,
        })
        expect(message.value).toBe(message.value)
        expect(inspect(message)).toContain('delay: 3')
      }
    }
    await cluster.until(read())
    expect(seen).toEqual([
      {
        topic: 'flights',
        partition: 0,
        offset: 0,
        timestamp: 99,
        key: '{"delay":3}',
        value: { delay: 3 },
        headers: [],
      },
    ])
  })

  it('that cannot be decoded throw where they are used, and reading goes on behind them', async () => {
    const { cluster, consumer } = await readerRig()
    cluster.partition('flights').append(batchOf(['1', 'x', '3']))
    const flights = topic('flights', { key: string(), value: json() })
    const values: unknown[] = []
    const read = async (): Promise<void> => {
      for await (const message of consumer.read(flights, { from: 'earliest', until: 'end' })) {
        try {
          values.push(message.value)
        } catch (error) {
          values.push(error)
          expect(inspect(message)).toContain('offset: 1')
        }
      }
    }
    await cluster.until(read())
    expect(values).toEqual([1, expect.any(SerdeError), 3])
    expect((values[1] as Error).message).toContain('cannot decode the value of flights-0 at offset 1')
  })
})

describe('iteration', () => {
  it('goes on where the last loop was left, inside a batch too', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 25)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end', unfinished: 'done' })
    const some = async (): Promise<string[]> => {
      const values: string[] = []
      for await (const { value } of reader) {
        values.push(value!.toString())
        if (values.length === 7) break
      }
      return values
    }
    expect(await cluster.until(some())).toEqual(numbers(0, 7))
    expect(reader.position(0)).toBe(7)
    expect(await cluster.until(some())).toEqual(numbers(7, 14))
    expect(await cluster.until(all(reader))).toEqual(numbers(14, 25))
  })

  it('asks brokers for nothing while nobody iterates', async () => {
    const { cluster, consumer } = await readerRig({ maxWaitMs: 100 })
    fill(cluster, 10)
    const reader = consumer.read('flights', { from: 'earliest' })
    const iterator = reader.messages()
    await cluster.until(take(iterator, 10))
    await iterator.return!()
    await cluster.advance(200)
    const before = cluster.requests('Fetch').length
    await cluster.advance(5_000)
    expect(cluster.requests('Fetch').length).toBe(before)
    await cluster.until(consumer.close())
  })

  it('asks brokers for nothing when the loop was left before the partitions were known', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 10)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    const next = iterator.next()
    await iterator.return!()
    expect(await cluster.until(next)).toMatchObject({ done: true })
    await cluster.advance(5_000)
    expect(cluster.requests('Fetch')).toEqual([])
    await cluster.until(consumer.close())
  })

  it('keeps no connection or listener for a reader that has come to its end, or whose loop was left', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 20)
    const { signal } = new AbortController()
    const left = consumer.read('flights', { from: 'earliest', signal, unfinished: 'done' })
    for (let round = 0; round < 5; round++) {
      const reader = consumer.read('flights', { from: 'earliest', until: 'end', signal })
      expect(await cluster.until(all(reader))).toEqual(numbers(0, 20))
      const iterator = left.messages()
      expect(await cluster.until(take(iterator, 2))).toEqual(numbers(2 * round, 2 * round + 2))
      await iterator.return!()
      // The fetch that is on its way is waited for.
      await cluster.advance(1_000)
      expect(cluster.connectionsOf(1)).toBe(1)
      expect(getEventListeners(signal, 'abort')).toEqual([])
    }
  })

  it('goes on for those who wait when another loop is left', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 10)
    cluster.intercept('Fetch', () => 'drop')
    const reader = consumer.read('flights', { from: 'earliest' })
    const next = take(reader.messages(), 1)
    await cluster.advance(100)
    await reader.messages().return!()
    cluster.intercept('Fetch', () => undefined)
    expect(await cluster.until(next)).toEqual(['0'])
    await cluster.until(consumer.close())
  })

  it('answers requests for more in the order in which they were made', async () => {
    const { cluster, consumer } = await readerRig()
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    const nexts = Promise.all([1, 2, 3].map(() => iterator.next()))
    await cluster.advance(10)
    fill(cluster, 10)
    expect((await cluster.until(nexts)).map(({ value }) => (value as Message<null, Buffer>).offset)).toEqual([
      0, 1, 2,
    ])
    await cluster.until(consumer.close())
  })

  it('lets other work go on in between', async () => {
    const { cluster, consumer } = await readerRig()
    const log = cluster.partition('flights')
    for (let batch = 0; batch < 100; batch++) log.append(batchOf(['x'.repeat(10_000)]))
    let turns = 0
    let isReading = true
    const count = (): void => {
      turns++
      if (isReading) cluster.env.timers.endOfTurn(count)
    }
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    await cluster.until(take(reader.messages(), 1))
    cluster.env.timers.endOfTurn(count)
    await cluster.until(all(reader).finally(() => (isReading = false)))
    expect(turns).toBeGreaterThanOrEqual(3)
  })

  it('ends when the reader or the consumer is closed, in the middle of a batch too', async () => {
    for (const what of ['reader', 'consumer'] as const) {
      const { cluster, consumer } = await readerRig()
      fill(cluster, 30)
      const reader = consumer.read('flights', { from: 'earliest' })
      const iterator = reader.messages()
      expect(await cluster.until(take(iterator, 3))).toEqual(numbers(0, 3))
      await (what === 'reader' ? reader : consumer).close()
      expect(await cluster.until(iterator.next())).toEqual({ done: true, value: undefined })
      expect(() => reader.seek(0, 'latest')).toThrow('the reader is closed')
      await cluster.until(consumer.close())
      // What the fake brokers had parked.
      await cluster.advance(2_000)
      expect(cluster.world.pendingTimers).toBe(0)
    }
  })

  it.each(['reader', 'consumer'] as const)(
    'ends when the %s is closed while no broker answers',
    async (what) => {
      const { cluster, consumer } = await readerRig()
      cluster.intercept('Metadata', () => 'ignore')
      const reader = consumer.read('flights', { from: 'earliest' })
      const reading = all(reader)
      await cluster.advance(100)
      await (what === 'reader' ? reader : consumer).close()
      expect(await cluster.until(reading, 100)).toEqual([])
      await cluster.until(consumer.close())
    },
  )

  it('throws the reason when it is aborted while it waits', async () => {
    const { cluster, consumer } = await readerRig()
    const controller = new AbortController()
    const reader = consumer.read('flights', { from: 'earliest', signal: controller.signal })
    const rejected = expect(all(reader)).rejects.toBe('enough')
    await cluster.advance(100)
    // Another loop that ends is no reason to miss it.
    await reader.messages().return!()
    await cluster.advance(100)
    controller.abort('enough')
    await cluster.rest()
    await rejected
    await cluster.until(consumer.close())
  })
})

describe('seek, pause, position and lag', () => {
  it('a seek drops what was fetched, in the middle of a batch too', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 50)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    const iterator = reader.messages()
    await cluster.until(take(iterator, 3))
    reader.seek(0, { offset: 42 })
    expect(reader.position(0)).toBe(42)
    expect(await cluster.until(take(iterator, 100))).toEqual(numbers(42, 50))
    reader.seek(0, 'earliest')
    expect(reader.position(0)).toBeNull()
    expect(await cluster.until(take(reader.messages(), 2))).toEqual(['0', '1'])
    reader.seek(0, { timestamp: 48 })
    expect(await cluster.until(all(reader))).toEqual(['48', '49'])
  })

  it('a seek before the first message overrules the start', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    fill(cluster, 20, 1)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    reader.seek(1, { offset: 15 })
    expect(await cluster.until(all(reader))).toEqual(numbers(15, 20))
  })

  it('a seek before the first message to a partition that the topic lacks fails once', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    for (const partition of [0, 1]) fill(cluster, 10, partition)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    reader.seek(7, { offset: 3 })
    await expect(cluster.until(all(reader))).rejects.toThrow(
      'topic flights has no partition 7: it has 0 to 1',
    )
    expect(await cluster.until(all(reader))).toHaveLength(20)
  })

  it('a seek while the starts are looked up leaves those of the other partitions alone', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    fill(cluster, 20, 0)
    fill(cluster, 50, 1)
    const reader = consumer.read('flights', { from: 'latest' })
    await cluster.until(reader.connect())
    const next = take(reader.messages(), 1)
    reader.seek(0, { offset: 3 })
    expect(await cluster.until(next)).toEqual(['3'])
    expect(reader.position(1)).toBe(50)
  })

  it('an answer to a question from before the seek is ignored', async () => {
    const { cluster, consumer } = await readerRig()
    const reader = consumer.read('flights', { from: 'latest' })
    const next = take(reader.messages(), 1)
    await cluster.advance(50)
    fill(cluster, 20)
    reader.seek(0, { offset: 13 })
    expect(await cluster.until(next)).toEqual(['13'])
    await cluster.until(consumer.close())
  })

  it('a seek waits for no answer to what was asked before', async () => {
    const { cluster, consumer } = await readerRig({ maxWaitMs: 60_000 })
    cluster.nativeWire = NATIVE_WIRE_VERSION
    fill(cluster, 20)
    const reader = consumer.read('flights', { from: 'latest' })
    const next = take(reader.messages(), 1)
    await cluster.advance(1_000)
    reader.seek(0, { offset: 13 })
    expect(await cluster.until(next, 100)).toEqual(['13'])
    await cluster.until(consumer.close())
  })

  it('a seek ends the lookup of another position, and its failure', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 20)
    cluster.intercept('ListOffsets', () => 'ignore')
    const reader = consumer.read('flights', { from: { timestamp: 5 } })
    const next = take(reader.messages(), 11)
    await cluster.advance(1_000)
    reader.seek(0, { offset: 9 })
    await cluster.advance(100_000)
    fill(cluster, 10)
    expect(await cluster.until(next)).toEqual(numbers(9, 20))
    expect(await cluster.until(take(reader.messages(), 1))).toEqual(['0'])
    await cluster.until(consumer.close())
  })

  it('a paused partition delivers nothing and occupies no memory; resumed, it misses nothing', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    fill(cluster, 30, 0)
    cluster.partition('flights', 1).append(batchOf(['a', 'b', 'c']))
    const reader = consumer.read('flights', { from: 'earliest' })
    const iterator = reader.messages()
    await cluster.until(reader.connect())
    reader.pause([0])
    expect(await cluster.until(take(iterator, 3))).toEqual(['a', 'b', 'c'])
    const next = take(iterator, 30)
    await cluster.advance(5_000)
    expect([reader.isPaused(0), reader.isPaused(1), reader.prefetchedBytes]).toEqual([true, false, 0])
    reader.resume()
    expect(await cluster.until(next)).toEqual(numbers(0, 30))
    await cluster.until(consumer.close())
  })

  it('partitions that are resumed together are fetched together', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 4 })
    cluster.nativeWire = NATIVE_WIRE_VERSION
    cluster.hasFetchSessions = false
    const reader = consumer.read('flights', { from: 'earliest' })
    const next = take(reader.messages(), 1)
    await cluster.advance(100)
    reader.pause()
    await cluster.advance(1_000)
    reader.resume()
    await cluster.rest()
    expect(cluster.requests('Fetch').map(({ topics }) => topics[0]!.partitions.length)).toEqual([4, 4])
    fill(cluster, 10)
    expect(await cluster.until(next)).toEqual(['0'])
    await cluster.until(consumer.close())
  })

  it('a pause before the partitions are known holds for all of them', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    fill(cluster, 10, 1)
    const reader = consumer.read('flights', { from: 'earliest' })
    reader.pause()
    const next = take(reader.messages(), 10)
    await cluster.advance(1_000)
    expect([reader.isPaused(1), reader.position(1)]).toEqual([true, 0])
    reader.resume()
    expect(await cluster.until(next)).toEqual(numbers(0, 10))
    await cluster.until(consumer.close())
  })

  it('a pause while an error is still to be told leaves the partition readable', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 20)
    const reader = consumer.read('flights', { from: 'earliest' })
    expect(await cluster.until(take(reader.messages(), 1))).toEqual(['0'])
    cluster.partition('flights').logStartOffset = 30
    cluster.partition('flights').notify()
    await cluster.advance(1_000)
    reader.pause()
    cluster.partition('flights').logStartOffset = 0
    reader.resume()
    expect(await cluster.until(take(reader.messages(), 19))).toEqual(numbers(1, 20))
    await cluster.until(consumer.close())
  })

  it('a pause in the middle of a batch keeps the position', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 20)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    const iterator = reader.messages()
    await cluster.until(take(iterator, 4))
    reader.pause()
    const rest = take(iterator, 100)
    await cluster.advance(2_000)
    expect(reader.position(0)).toBe(4)
    reader.resume([0])
    expect(await cluster.until(rest)).toEqual(numbers(4, 20))
  })

  it('position and lag are unknown at first, then exact', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    fill(cluster, 20, 0)
    const reader = consumer.read('flights', { from: 'earliest' })
    expect([reader.lag(), reader.partitions]).toEqual([null, []])
    await cluster.until(take(reader.messages(), 6))
    await cluster.rest()
    expect([reader.position(0), reader.lag(0), reader.lag(1), reader.lag()]).toEqual([6, 14, 0, 14])
    expect(reader.partitions).toEqual([
      { topic: 'flights', partition: 0 },
      { topic: 'flights', partition: 1 },
    ])
    expect(() => reader.position(2)).toThrow('does not read flights-2')
    await cluster.until(consumer.close())
  })
})

describe('memory', () => {
  it('for what is fetched ahead is bounded, and everything still arrives', async () => {
    const { cluster, consumer } = await readerRig(
      { prefetchBytes: 30_000, maxBytes: 10_000, partitionMaxBytes: 5_000 },
      { partitions: 4 },
    )
    const value = 'x'.repeat(1000)
    for (let partition = 0; partition < 4; partition++) {
      for (let batch = 0; batch < 50; batch++)
        cluster.partition('flights', partition).append(batchOf([value]))
    }
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    const iterator = reader.messages()
    await cluster.until(take(iterator, 1))
    await cluster.advance(1_000)
    expect(reader.prefetchedBytes).toBeGreaterThan(15_000)
    expect(reader.prefetchedBytes).toBeLessThan(32_000)
    expect((await cluster.until(all(reader))).length).toBe(199)
  })

  it('is shared by the leaders: waiting for records of some keeps nobody from those of the others', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 20, brokers: 20 })
    for (let partition = 0; partition < 20; partition++)
      cluster.moveLeader('flights', partition, partition + 1)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    const values = numbers(0, 20).toReversed()
    for (const value of values) {
      const next = take(iterator, 1)
      await cluster.advance(1_000)
      cluster.partition('flights', Number(value)).append(batchOf([value]))
      expect(await cluster.until(next, 10)).toEqual([value])
    }
    await cluster.until(consumer.close())
  })

  it('is shared by all leaders from the first fetch on', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 20, brokers: 20 })
    for (let partition = 0; partition < 20; partition++)
      cluster.moveLeader('flights', partition, partition + 1)
    const next = take(consumer.read('flights', { from: 'earliest' }).messages(), 1)
    await cluster.advance(10)
    cluster.partition('flights', 19).append(batchOf(['x']))
    expect(await cluster.until(next, 10)).toEqual(['x'])
    await cluster.until(consumer.close())
  })

  it('has room for the next answer while one is read, however many leaders are at rest', async () => {
    const { cluster, consumer } = await readerRig(
      { prefetchBytes: 16 * 1024 * 1024 },
      { partitions: 16, brokers: 16 },
    )
    for (let partition = 0; partition < 16; partition++)
      cluster.moveLeader('flights', partition, partition + 1)
    const reader = consumer.read('flights', { from: 'earliest' })
    const iterator = reader.batches()
    const first = iterator.next()
    await cluster.advance(100)
    const batch = batchOf(['x'.repeat(100_000)])
    for (let count = 0; count < 50; count++) cluster.partition('flights').append(batch)
    await cluster.until(first)
    await cluster.until(iterator.next())
    await cluster.rest()
    expect(reader.prefetchedBytes).toBeGreaterThan(1024 * 1024)
    await cluster.until(consumer.close())
  })

  it('is given to all partitions in turn', async () => {
    const { cluster, consumer } = await readerRig(
      { prefetchBytes: 400, maxBytes: 100, partitionMaxBytes: 100 },
      { partitions: 4, brokers: 2 },
    )
    for (const partition of [2, 3]) cluster.moveLeader('flights', partition, 2)
    for (const partition of [0, 1, 2, 3]) fill(cluster, 1000, partition)
    const seen = new Set<number>()
    const read = async (): Promise<void> => {
      let count = 0
      for await (const { partition } of consumer.read('flights', { from: 'earliest' })) {
        seen.add(partition)
        if (++count === 200) break
      }
    }
    await cluster.until(read())
    expect(seen.size).toBe(4)
    await cluster.until(consumer.close())
  })

  it('is given to all partitions in turn when some are fetched apart from the others, too', async () => {
    const { cluster, consumer } = await readerRig(
      { maxBytes: 100, partitionMaxBytes: 100 },
      { partitions: 4 },
    )
    cluster.nativeWire = NATIVE_WIRE_VERSION
    for (const partition of [0, 1, 2, 3]) fill(cluster, 1000, partition)
    // Fetches of a leader overlap, and are answered in turn.
    cluster.intercept('Fetch', (body, _, context) => {
      const answer = answerRequest(cluster, 1, { api: 'Fetch', body } as never, context)
      return new Promise((resolve) => cluster.world.timers.after(10, () => resolve(answer)))
    })
    const reader = consumer.read('flights', { from: 'earliest' })
    const iterator = reader.batches()
    await cluster.until(iterator.next())
    reader.pause([2, 3])
    for (let count = 0; count < 3; count++) await cluster.until(iterator.next())
    await cluster.advance(5)
    reader.resume([2, 3])
    const seen = new Set<number>()
    for (let count = 0; count < 40; count++)
      seen.add((await cluster.until(iterator.next())).value.partition as number)
    expect(seen.size).toBe(4)
    await cluster.until(consumer.close())
  })

  it('a batch larger than all limits is delivered', async () => {
    const { cluster, consumer } = await readerRig({
      prefetchBytes: 1000,
      maxBytes: 100,
      partitionMaxBytes: 10,
    })
    cluster.partition('flights').append(batchOf(['x'.repeat(100_000)]))
    cluster.partition('flights').append(batchOf(['y']))
    expect(
      (await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))).map(
        ({ length }) => length,
      ),
    ).toEqual([100_000, 1])
  })

  it('a compressed batch that unpacks to too much is refused', async () => {
    const { cluster, consumer } = await readerRig({ decompressedBytesMax: 10_000 })
    cluster.partition('flights').append(batchOf(['x'.repeat(20_000)], { compression: 'zstd' }))
    const read = cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))
    await expect(read).rejects.toBeInstanceOf(CorruptBatchError)
    await expect(read).rejects.toThrow('raise decompressedBytesMax')
  })
})

/** The answer to a fetch of partition 0: its log was cut back to `endOffset` in epoch 0 after that was read. */
function parted(
  { topic, topicId }: RequestOf<'Fetch'>['topics'][number],
  endOffset: number,
  highWatermark: number,
) {
  const divergingEpoch = { epoch: leaderEpoch(0), endOffset: offset(endOffset) }
  const partition = {
    partitionIndex: 0,
    errorCode: 0,
    highWatermark: offset(highWatermark),
    divergingEpoch,
    records: null,
  }
  return { responses: [{ topic, topicId, partitions: [partition] }] }
}

describe('failures', () => {
  it('of a leader that has moved make the reader follow it', async () => {
    const { cluster, consumer } = await readerRig({}, { brokers: 2 })
    fill(cluster, 20)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    expect(await cluster.until(take(iterator, 20))).toEqual(numbers(0, 20))
    const next = take(iterator, 1)
    await cluster.advance(100)
    cluster.moveLeader('flights', 0, 2)
    cluster.partition('flights').append(batchOf(['20']))
    expect(await cluster.until(next)).toEqual(['20'])
    const epochs = cluster.requests('Fetch').map(({ topics }) => topics[0]!.partitions[0]!.currentLeaderEpoch)
    expect(epochs.at(-1)).toBe(1)
    await cluster.until(consumer.close())
  })

  it('of a leader to hear that it was replaced keep a reader from what is new for seconds, not for ever', async () => {
    const { cluster, consumer } = await readerRig({}, { brokers: 3 })
    fill(cluster, 10)
    const messages = consumer.read('flights', { from: 'earliest' }).messages()
    expect(await cluster.until(take(messages, 10))).toEqual(numbers(0, 10))
    // Cut off from the others, but not from clients: it goes on as before.
    const { topicId } = cluster.topics.get('flights')!
    const leader = { errorCode: 0, partitionIndex: 0, leaderId: nodeId(1), replicaNodes: [], isrNodes: [] }
    const topics = [{ errorCode: 0, name: 'flights', topicId, partitions: [leader] }]
    cluster.intercept('Metadata', (_request, broker) =>
      broker === 1 ? { brokers: cluster.brokers, topics } : undefined,
    )
    const partitions = [{ partitionIndex: 0, errorCode: 0, highWatermark: offset(10), records: null }]
    const nothing = { responses: [{ topic: 'flights', topicId, partitions }] }
    cluster.intercept('Fetch', ({ maxWaitMs }, broker) => {
      if (broker !== 1) return undefined
      return new Promise((resolve) => cluster.world.timers.after(maxWaitMs, () => resolve(nothing)))
    })
    cluster.moveLeader('flights', 0, 2)
    fill(cluster, 10)
    expect(await cluster.until(take(messages, 10), 12_000)).toEqual(numbers(0, 10))
  })

  it('of a leader that has moved cost no pause once the new one is known', async () => {
    const options = { retryBackoffMs: 3000, retryBackoffMaxMs: 3000, metadataMaxAgeMs: 1_000_000 }
    const { cluster, consumer } = await readerRig(options, { brokers: 2 })
    fill(cluster, 10)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    await cluster.until(take(iterator, 10))
    const next = take(iterator, 1)
    // Metadata is not asked for more often than that.
    await cluster.advance(3000)
    cluster.moveLeader('flights', 0, 2)
    cluster.partition('flights').append(batchOf(['10']))
    expect(await cluster.until(next, 100)).toEqual(['10'])
    await cluster.until(consumer.close())
  })

  it('are tried again as soon as there is a leader, however long there was none', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 10)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    await cluster.until(take(iterator, 10))
    const next = take(iterator, 1)
    cluster.moveLeader('flights', 0, -1)
    await cluster.advance(10_000)
    cluster.partition('flights').append(batchOf(['10']))
    cluster.moveLeader('flights', 0, 1)
    expect(await cluster.until(next, 100)).toEqual(['10'])
    await cluster.until(consumer.close())
  })

  it('of a connection lose and repeat nothing', async () => {
    const { cluster, consumer } = await readerRig({ maxBytes: 300, partitionMaxBytes: 300 })
    fill(cluster, 200)
    let calls = 0
    cluster.intercept('Fetch', () => (++calls % 3 === 0 ? 'drop' : undefined))
    expect(await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))).toEqual(
      numbers(0, 200),
    )
  })

  it('from before a long break count for nothing after it', async () => {
    const { cluster, consumer } = await readerRig()
    const reader = consumer.read('flights', { from: 'earliest' })
    let drops = 0
    cluster.intercept('Fetch', () => (drops-- > 0 ? 'drop' : undefined))
    const failOnce = async (): Promise<void> => {
      drops = 1
      while (drops > 0) await cluster.advance(10)
    }
    const waiting = reader.messages()
    const next = waiting.next()
    await failOnce()
    reader.pause()
    await cluster.advance(120_000)
    reader.resume()
    await failOnce()
    await waiting.return!()
    await cluster.until(next)
    await cluster.advance(120_000)
    const values = take(reader.messages(), 1)
    await failOnce()
    fill(cluster, 10)
    expect(await cluster.until(values)).toEqual(['0'])
    await cluster.until(consumer.close())
  })

  it('that last are reported after what came before them, and reading can be tried again', async () => {
    const { cluster, consumer } = await readerRig({ apiTimeoutMs: 2_000 })
    fill(cluster, 10)
    const reader = consumer.read('flights', { from: 'earliest' })
    const iterator = reader.messages()
    await cluster.until(take(iterator, 10))
    cluster.intercept('Fetch', () => 'drop')
    await expect(cluster.until(iterator.next())).rejects.toMatchObject({
      code: 'CONNECTION',
      retriable: true,
    })
    expect(await iterator.next()).toEqual({ done: true, value: undefined })
    cluster.intercept('Fetch', () => undefined)
    cluster.partition('flights').append(batchOf(['10']))
    expect(await cluster.until(take(reader.messages(), 1))).toEqual(['10'])
    await cluster.until(consumer.close())
  })

  it.each([
    ['error', null],
    ['earliest', 5],
    ['latest', 20],
  ] as const)('of an offset that is gone, with offsetReset %s', async (offsetReset, next) => {
    const { cluster, consumer } = await readerRig({ offsetReset })
    fill(cluster, 20)
    cluster.partition('flights').logStartOffset = 5
    const reader = consumer.read('flights', { from: { offset: 2 } })
    const read = cluster.until(take(reader.messages(), 1))
    if (next === null) {
      await expect(read).rejects.toBeInstanceOf(OffsetOutOfRangeError)
      await expect(read).rejects.toThrow('flights-0 has no offset 2 (any more). Seek to another offset')
    } else {
      await cluster.advance(100)
      cluster.partition('flights').append(batchOf(['20']))
      expect(await read).toEqual([String(next)])
    }
    await cluster.until(consumer.close())
  })

  it('of an offset that is gone lose nothing that was fetched before', async () => {
    const { cluster, consumer } = await readerRig({ offsetReset: 'earliest' })
    fill(cluster, 30)
    const reader = consumer.read('flights', { from: 'earliest' })
    expect(await cluster.until(take(reader.messages(), 1))).toEqual(['0'])
    const log = cluster.partition('flights')
    log.batches.splice(0)
    log.logStartOffset = 35
    log.append(batchOf(numbers(35, 40)))
    await cluster.advance(1_000)
    expect(await cluster.until(take(reader.messages(), 34))).toEqual([...numbers(1, 30), ...numbers(35, 40)])
    await cluster.until(consumer.close())
  })

  it('of an offset that is gone never lead back, even if the next leader has kept older records', async () => {
    const { cluster, consumer } = await readerRig({ offsetReset: 'earliest' })
    fill(cluster, 20)
    const log = cluster.partition('flights')
    log.logStartOffset = 10
    const reader = consumer.read('flights', { from: { offset: 5 } })
    let fetches = 0
    const keepOlder = () => void (log.logStartOffset = 0)
    cluster.intercept('Fetch', () => (fetches++ === 0 ? undefined : keepOlder()))
    cluster.intercept('ListOffsets', keepOlder)
    expect(await cluster.until(take(reader.messages(), 1))).toEqual(['10'])
    await cluster.until(consumer.close())
  })

  it("of a beginning that moves while it is looked up are nobody's concern", async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 20)
    let isFirst = true
    cluster.intercept('Fetch', () => {
      if (isFirst) cluster.partition('flights').logStartOffset = 7
      isFirst = false
      return undefined
    })
    const values = await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))
    expect(values).toEqual(numbers(7, 20))
  })

  it('of a broken batch name the place, and a seek goes on behind it', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 30)
    const broken = cluster.partition('flights').batches[1]!.bytes
    broken[broken.length - 1]! ^= 1
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    const values: string[] = []
    const read = async (): Promise<void> => {
      for await (const { value } of reader) values.push(value!.toString())
    }
    const error: unknown = await cluster.until(read()).catch((caught: unknown) => caught)
    expect(error).toBeInstanceOf(CorruptBatchError)
    expect(error).toMatchObject({
      topic: 'flights',
      partition: 0,
      offset: 10,
      nextOffset: 20,
      code: 'CORRUPT_MESSAGE',
    })
    await expect(cluster.until(read())).rejects.toMatchObject({ offset: 10 })
    reader.seek(0, { offset: (error as CorruptBatchError).nextOffset })
    await cluster.until(read())
    expect(values).toEqual([...numbers(0, 10), ...numbers(20, 30)])
  })

  it('of a batch that only this process cannot read name no offset to skip to: its records are good', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 20)
    const { bytes } = cluster.partition('flights').batches[1]!
    const [crc, attributes] = [bytes.readUInt32BE(17), bytes.readInt16BE(21)]
    // A compression that this version does not know, as after an upgrade of the producers.
    bytes.writeInt16BE(5, 21)
    bytes.writeUInt32BE(new RecordBatchView(bytes).computeCrc(), 17)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    const first = await cluster.until(take(reader.messages(), 10))
    const error: unknown = await cluster.until(take(reader.messages(), 1)).catch((caught: unknown) => caught)
    expect(error).toBeInstanceOf(UnreadableBatchError)
    expect(error).toMatchObject({ code: 'UNSUPPORTED_COMPRESSION_TYPE', partition: 0, offset: 10 })
    expect(error).not.toHaveProperty('nextOffset')
    expect((error as Error).message).not.toMatch(/seek/i)
    // The cause has been mended: nothing is lost.
    bytes.writeInt16BE(attributes, 21)
    bytes.writeUInt32BE(crc, 17)
    const { offset: from } = error as UnreadableBatchError
    const rest = consumer.read('flights', { from: { offset: from }, until: 'end' })
    expect([...first, ...(await cluster.until(all(rest)))]).toEqual(numbers(0, 20))
  })

  it('of a broken batch come again for who goes on without a seek, however much is fetched ahead', async () => {
    const [small, large] = [batchOf(['0']), batchOf(['x'.repeat(500)])]
    const { cluster, consumer } = await readerRig({
      partitionMaxBytes: large.length,
      prefetchBytes: 2 * small.length + large.length,
    })
    const log = cluster.partition('flights')
    for (const batch of [small, small, large]) log.append(batch)
    const broken = log.batches[1]!.bytes
    broken[broken.length - 1]! ^= 1
    const reader = consumer.read('flights', { from: 'earliest' })
    expect(await cluster.until(take(reader.messages(), 1))).toEqual(['0'])
    await cluster.advance(1_000)
    for (let round = 0; round < 2; round++)
      await expect(cluster.until(take(reader.messages(), 1))).rejects.toMatchObject({ offset: 1 })
    await cluster.until(consumer.close())
  })

  it('of a checksum can be overlooked', async () => {
    const { cluster, consumer } = await readerRig({ checkCrc: false })
    fill(cluster, 10)
    cluster.partition('flights').batches[0]!.bytes[17]! ^= 1
    expect(
      (await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))).length,
    ).toBe(10)
  })

  it('of bytes that are no batch at all are reported, not fetched for ever', async () => {
    const { cluster, consumer } = await readerRig()
    cluster.intercept('Fetch', ({ topics }) => ({
      responses: topics.map(({ topic: name, topicId, partitions }) => ({
        topic: name,
        topicId,
        partitions: partitions.map(({ partition }) => ({
          partitionIndex: partition,
          errorCode: 0,
          highWatermark: 9 as never,
          records: Buffer.alloc(50),
        })),
      })),
    }))
    await expect(cluster.until(all(consumer.read('flights', { from: 'earliest' })))).rejects.toThrow(
      'holds no whole batch',
    )
    await cluster.until(consumer.close())
  })

  it('of a batch that was cut off behind another partition are none: it comes whole later', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    fill(cluster, 10, 0)
    fill(cluster, 10, 1)
    let isFirst = true
    cluster.intercept('Fetch', ({ topics }) => {
      if (!isFirst) return undefined
      isFirst = false
      const [{ topicId, topic: name, partitions }] = topics as [(typeof topics)[number]]
      return {
        responses: [
          {
            topic: name,
            topicId,
            partitions: partitions.map(({ partition }, place) => {
              const { bytes } = cluster.partition('flights', partition).batches[0]!
              const records = place === 0 ? bytes : bytes.subarray(0, 40)
              return { partitionIndex: partition, errorCode: 0, highWatermark: 10 as never, records }
            }),
          },
        ],
      }
    })
    const values = await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))
    expect(values).toEqual([...numbers(0, 10), ...numbers(0, 10)])
  })

  it('of a leader that withholds its end leave no batch beyond its own high watermark', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 10)
    const records = cluster.partition('flights').batches[0]!.bytes
    const partitions = [{ partitionIndex: 0, errorCode: 0, highWatermark: offset(-1), records }]
    cluster.intercept('Fetch', ({ topics: [asked] }) => ({
      responses: [{ topic: asked!.topic, topicId: asked!.topicId, partitions }],
    }))
    const batches = consumer.read('flights', { from: 'earliest', until: 'end' }).batches()
    expect((await cluster.until(batches.next())).value).toMatchObject({ endOffset: 10, highWatermark: 10 })
    await cluster.until(consumer.close())
  })

  it('of a topic that does not exist, or is deleted, end reading', async () => {
    const { cluster, consumer } = await readerRig()
    const missing = cluster.until(all(consumer.read('nope', { from: 'earliest', until: 'end' })))
    await expect(missing).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    fill(cluster, 10)
    const iterator = consumer.read('flights', { from: 'earliest', missingTopic: 'error' }).messages()
    await cluster.until(take(iterator, 10))
    cluster.topics.delete('flights')
    await expect(cluster.until(iterator.next())).rejects.toThrow('the topic was deleted')
    await cluster.until(consumer.close())
  })

  sampledTests(1, [
    ['read', (consumer: Consumer) => consumer.read('new', { from: 'latest' }), 0],
    ['read from an offset', (consumer: Consumer) => consumer.read('new', { from: { offset: 4 } }), 4],
    [
      'assign',
      (consumer: Consumer) => consumer.assign([{ topic: 'new', partition: 0, from: 'earliest' }]),
      0,
    ],
  ])('of a topic that does not exist yet are waited for by an endless %s', async (_, open, first) => {
    const { cluster, consumer } = await readerRig()
    const reading = take(open(consumer).messages(), 3)
    await cluster.advance(600_000)
    const asked = cluster.requests('Metadata').length
    await cluster.advance(60_000)
    expect(cluster.requests('Metadata').length - asked).toBeLessThanOrEqual(130)
    cluster.createTopic('new', 1)
    for (const value of numbers(0, 10)) cluster.partition('new').append(batchOf([value]))
    expect(await cluster.until(reading)).toEqual(numbers(first, first + 3))
    await cluster.until(consumer.close())
  })

  it('to wait for a topic end with the reader, and with its signal', async () => {
    const { cluster, consumer } = await readerRig()
    const controller = new AbortController()
    const [closed, aborted] = [undefined, controller.signal].map((signal) =>
      consumer.read('new', { from: 'earliest', signal }),
    )
    const all = Promise.allSettled([closed!, aborted!].map((reader) => reader.messages().next()))
    await cluster.advance(20_000)
    controller.abort(new Error('enough'))
    await closed!.close()
    expect(await cluster.until(all)).toMatchObject([
      { status: 'fulfilled', value: { done: true } },
      { status: 'rejected', reason: { message: 'enough' } },
    ])
    await cluster.until(consumer.close())
    await cluster.advance(2_000)
    expect(cluster.world.pendingTimers).toBeLessThan(5)
  })

  it('of a topic are an error at once for who wants that', async () => {
    const { cluster, consumer } = await readerRig()
    const reader = consumer.read('nope', { from: 'earliest', missingTopic: 'error' })
    await expect(cluster.until(all(reader))).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    expect(() => consumer.read('nope', { from: 'latest', missingTopic: 'never' as 'wait' })).toThrow(
      'missingTopic',
    )
  })

  it('of an offset behind the end are no success for who reads until the end', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 20)
    const reader = consumer.read('flights', { from: { offset: 21 }, until: 'end' })
    // However often it is tried.
    for (let round = 0; round < 2; round++)
      await expect(cluster.until(all(reader))).rejects.toMatchObject({
        code: 'OFFSET_OUT_OF_RANGE',
        offset: 21,
      })
    reader.seek(0, { offset: 20 })
    expect(await cluster.until(all(reader))).toEqual([])
    reader.seek(0, { offset: 30 })
    await expect(cluster.until(all(reader))).rejects.toMatchObject({
      code: 'OFFSET_OUT_OF_RANGE',
      offset: 30,
    })
    const patient = new Consumer({ bootstrap: cluster.bootstrap, env: cluster.env, offsetReset: 'earliest' })
    const again = patient.read('flights', { from: { offset: 21 }, until: 'end' })
    expect(await cluster.until(all(again))).toEqual(numbers(0, 20))
  })

  it('to find a leader for one partition hold up no other', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 4, brokers: 2 })
    for (const partition of [0, 1, 2, 3]) fill(cluster, 10, partition)
    cluster.moveLeader('flights', 1, 2)
    cluster.moveLeader('flights', 2, -1)
    cluster.moveLeader('flights', 3, -1)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    expect(await cluster.until(take(iterator, 20), 1_000)).toHaveLength(20)
    const next = take(iterator, 10)
    await cluster.advance(1_000)
    cluster.moveLeader('flights', 3, 1)
    expect(await cluster.until(next, 5_000)).toEqual(numbers(0, 10))
    await cluster.until(consumer.close())
  })

  it('of a leader to tell the end of one partition hold up no other', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 3 })
    let isBehind = true
    cluster.intercept('ListOffsets', ({ topics }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) =>
          partitionIndex === 1 && isBehind
            ? { partitionIndex, errorCode: ErrorCode.OFFSET_NOT_AVAILABLE }
            : { partitionIndex, errorCode: ErrorCode.NONE, offset: offset(0) },
        ),
      })),
    }))
    const iterator = consumer.read('flights', { from: 'latest' }).messages()
    const next = take(iterator, 20)
    await cluster.advance(5_000)
    for (const partition of [0, 2]) fill(cluster, 10, partition)
    expect(await cluster.until(next, 1_000)).toHaveLength(20)
    const late = take(iterator, 10)
    await cluster.advance(30_000)
    isBehind = false
    fill(cluster, 10, 1)
    expect(await cluster.until(late, 5_000)).toEqual(numbers(0, 10))
    await cluster.until(consumer.close())
  })

  it('to find the start of one partition are none of the others', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 3 })
    for (const partition of [0, 1, 2]) fill(cluster, 10, partition)
    cluster.intercept('ListOffsets', ({ topics }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) =>
          partitionIndex === 1
            ? { partitionIndex, errorCode: ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT }
            : { partitionIndex, errorCode: ErrorCode.NONE, offset: offset(0) },
        ),
      })),
    }))
    const reader = consumer.read('flights', { from: 'earliest' })
    await expect(cluster.until(reader.messages().next())).rejects.toThrow('list offsets of flights-1')
    await cluster.advance(10)
    expect([0, 1, 2].map((partition) => reader.position(partition))).toEqual([0, null, 0])
    reader.pause([1])
    expect(await cluster.until(take(reader.messages(), 20))).toHaveLength(20)
    const next = cluster.until(reader.messages().next())
    await cluster.advance(1_000)
    reader.resume([1])
    await expect(next).rejects.toThrow('list offsets of flights-1')
    await cluster.until(consumer.close())
  })

  it('of metadata that lacks the topic for a moment end no reading, however long fetches have failed', async () => {
    const { cluster, consumer } = await readerRig()
    cluster.intercept('Fetch', () => 'drop')
    const next = take(consumer.read('flights', { from: 'earliest' }).messages(), 10)
    await cluster.advance(10_000)
    const topic = cluster.topics.get('flights')!
    cluster.topics.delete('flights')
    await cluster.advance(2_000)
    cluster.topics.set('flights', topic)
    cluster.intercept('Fetch', () => undefined)
    fill(cluster, 10)
    expect(await cluster.until(next)).toEqual(numbers(0, 10))
    await cluster.until(consumer.close())
  })

  it('of metadata that lacks the topic for a moment make no answer unreadable', async () => {
    const { cluster, consumer } = await readerRig(
      { metadataMaxAgeMs: 100, maxWaitMs: 1_000 },
      { partitions: 2, brokers: 2 },
    )
    cluster.moveLeader('flights', 1, 2)
    const next = take(consumer.read('flights', { from: 'earliest' }).messages(), 10)
    await cluster.advance(200)
    const topic = cluster.topics.get('flights')!
    cluster.topics.delete('flights')
    // Its answer makes the reader ask for metadata, while the other leader still waits for records.
    topic.partitions[0]!.notify()
    await cluster.advance(100)
    cluster.topics.set('flights', topic)
    fill(cluster, 10, 1)
    expect(await cluster.until(next)).toEqual(numbers(0, 10))
    await cluster.until(consumer.close())
  })

  it('of a topic that was replaced by another of the same name end reading', async () => {
    const { cluster, consumer } = await readerRig({ metadataMaxAgeMs: 1_000 })
    fill(cluster, 10)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    await cluster.until(take(iterator, 10))
    cluster.createTopic('flights')
    await expect(cluster.until(iterator.next())).rejects.toMatchObject({ code: 'INCONSISTENT_TOPIC_ID' })
    await cluster.until(consumer.close())
  })

  it('of a history that the leader does not share are a position that is gone', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 10)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    await cluster.until(take(iterator, 10))
    cluster.intercept('Fetch', ({ topics: [asked] }) => parted(asked!, 5, 5))
    await expect(cluster.until(iterator.next())).rejects.toBeInstanceOf(OffsetOutOfRangeError)
    await cluster.until(consumer.close())
  })

  it.each(['earliest', 'latest'] as const)(
    'of a history that the leader does not share are passed from where it parts (offsetReset: %s)',
    async (offsetReset) => {
      const { cluster, consumer } = await readerRig({ offsetReset })
      fill(cluster, 30)
      const iterator = consumer.read('flights', { from: 'earliest' }).messages()
      await cluster.until(take(iterator, 30))
      const log = cluster.partition('flights')
      log.batches.splice(2)
      log.epoch = leaderEpoch(1)
      for (const values of [numbers(120, 130), numbers(130, 140)]) log.append(batchOf(values))
      cluster.intercept('Fetch', ({ topics: [asked] }) => {
        const { fetchOffset, lastFetchedEpoch } = asked!.partitions[0]!
        if (lastFetchedEpoch !== 0 || fetchOffset <= 20) return undefined
        return parted(asked!, 20, 40)
      })
      expect(await cluster.until(take(iterator, 20))).toEqual(numbers(120, 140))
      await cluster.until(consumer.close())
    },
  )

  it('of a history that has parted leave no memory to what was fetched of it', async () => {
    const { cluster, consumer } = await readerRig({ offsetReset: 'earliest' })
    fill(cluster, 30)
    const reader = consumer.read('flights', { from: 'earliest' })
    cluster.intercept('Fetch', ({ topics: [asked] }) => {
      if (asked!.partitions[0]!.fetchOffset < 30) return undefined
      cluster.partition('flights').batches.length = 0
      return parted(asked!, 0, 0)
    })
    await cluster.until(take(reader.messages(), 1))
    await cluster.advance(100)
    expect(reader.prefetchedBytes).toBe(0)
    await cluster.until(consumer.close())
  })

  it('of a history that parts again before anything new was read are passed from there', async () => {
    const { cluster, consumer } = await readerRig({ offsetReset: 'earliest' })
    fill(cluster, 30)
    const iterator = consumer.read('flights', { from: 'earliest' }).messages()
    await cluster.until(take(iterator, 30))
    const log = cluster.partition('flights')
    let commonEnd = 20
    const isCutAgain = Promise.withResolvers<void>()
    cluster.intercept('Fetch', ({ topics: [asked] }) => {
      const answer = (partition: object) => ({
        responses: [{ ...asked!, partitions: [{ partitionIndex: 0, records: null, ...partition }] }] as never,
      })
      const { fetchOffset, lastFetchedEpoch } = asked!.partitions[0]!
      if (lastFetchedEpoch === 0 && fetchOffset > commonEnd) {
        const divergingEpoch = { epoch: leaderEpoch(0), endOffset: offset(commonEnd) }
        return answer({ errorCode: 0, highWatermark: offset(commonEnd), divergingEpoch })
      }
      if (commonEnd === 10) return undefined
      const errorCode = ErrorCode.FENCED_LEADER_EPOCH
      return isCutAgain.promise.then(() => answer({ errorCode, highWatermark: offset(-1) }))
    })
    const next = take(iterator, 20)
    await cluster.advance(1_000)
    commonEnd = 10
    log.batches.splice(1)
    log.epoch = leaderEpoch(2)
    for (const values of [numbers(120, 130), numbers(130, 140)]) log.append(batchOf(values))
    isCutAgain.resolve()
    expect(await cluster.until(next)).toEqual(numbers(120, 140))
    await cluster.until(consumer.close())
  })

  it('of a history that parted during a pause are found, and found again until somebody seeks', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 30)
    const reader = consumer.read('flights', { from: 'earliest' })
    await cluster.until(take(reader.messages(), 25))
    reader.pause()
    const log = cluster.partition('flights')
    log.batches.splice(2)
    log.epoch = leaderEpoch(1)
    for (const values of [numbers(120, 130), numbers(130, 140)]) log.append(batchOf(values))
    cluster.intercept('Fetch', ({ topics: [asked] }) => {
      if (asked!.partitions[0]!.lastFetchedEpoch !== 0) return undefined
      return parted(asked!, 20, 40)
    })
    reader.resume()
    const next = () => cluster.until(reader.messages().next())
    await expect(next()).rejects.toBeInstanceOf(OffsetOutOfRangeError)
    await expect(next()).rejects.toBeInstanceOf(OffsetOutOfRangeError)
    reader.seek(0, { offset: 20 })
    expect(await cluster.until(take(reader.messages(), 20))).toEqual(numbers(120, 140))
    await cluster.until(consumer.close())
  })

  it('that waiting cannot cure are reported at once', async () => {
    const { cluster, consumer } = await readerRig()
    cluster.intercept('Fetch', ({ topics }) => ({
      responses: topics.map(({ topic: name, topicId }) => ({
        topic: name,
        topicId,
        partitions: [
          {
            partitionIndex: 0,
            errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
            highWatermark: -1 as never,
            records: null,
          },
        ],
      })),
    }))
    await expect(
      cluster.until(all(consumer.read('flights', { from: 'earliest' })), 100),
    ).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
    await cluster.until(consumer.close())
  })

  it('of a partition that the topic lacks are named before anything is read', async () => {
    const { cluster, consumer } = await readerRig({}, { partitions: 2 })
    await expect(
      cluster.until(all(consumer.read('flights', { from: 'earliest', partitions: [2] }))),
    ).rejects.toThrow('no partition 2: it has 0 to 1')
  })
})

describe('options', () => {
  it.each([
    [{ maxBytes: 0 }, 'maxBytes must be'],
    [{ offsetReset: 'newest' as never }, "offsetReset must be 'earliest', 'latest' or 'error'"],
  ])('%j is refused with what is accepted', (options, message) => {
    expect(() => new Consumer({ bootstrap: 'localhost', ...options })).toThrow(message)
  })

  it.each([
    [{ offset: -1 }],
    [{ offset: 1.5 }],
    [{ timestamp: new Date(NaN) }],
    ['start' as never],
    [null as never],
  ])('a start at %j is refused', (from) => {
    expect(() => new Consumer({ bootstrap: 'localhost' }).read('t', { from })).toThrow(
      "from must be 'earliest', 'latest'",
    )
  })
})

describe('a call from JavaScript', () => {
  it.each([{ topics: ['flights'] }, /flights/, undefined])(
    'is refused with %o for a topic',
    async (given) => {
      const { consumer } = await readerRig()
      expect(() => consumer.read(given as never, { from: 'latest' })).toThrow(
        "read takes topics by name, such as 'orders'",
      )
    },
  )

  it('is refused without options', async () => {
    const { consumer } = await readerRig()
    expect(() => consumer.read('flights', undefined as never)).toThrow("{ from: 'earliest' }")
  })
})
