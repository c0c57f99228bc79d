/** The producer's connections, and the calls that wait for metadata. */
import { RecordWriter } from '@millrace/producer-client/record-writer'
import { describe, expect, test, vi } from 'vitest'
import { holdRequests, storedValues } from '../../../producer-client/test/producer-rig.ts'
import { createProducer } from '../../src/producer/producer.ts'
import { fakeContext } from '../fake-context.ts'

const order = (value, topic = 'orders', own = {}) => ({ topic, messages: [{ value, partition: 0, ...own }] })

async function rig(config = {}, shape = {}) {
  const { cluster, context } = await fakeContext({ retry: { retries: 1, factor: 0 } }, shape)
  const producer = createProducer(context, config)
  const leftovers = () => [cluster.connectionsOf(1), cluster.world.pendingTimers]
  return { cluster, producer, leftovers }
}

async function connectedRig(config, shape) {
  const made = await rig(config, shape)
  await made.cluster.until(made.producer.connect())
  await made.cluster.until(made.producer.send(order('warm')))
  return made
}

describe('connections', () => {
  test('a failed connect leaves nothing open, and the next one may succeed', async () => {
    const { cluster, producer, leftovers } = await rig()
    cluster.intercept('Metadata', () => 'drop')
    using close = vi.spyOn(RecordWriter.prototype, 'close')
    await expect(cluster.until(producer.connect())).rejects.toMatchObject({
      name: 'KafkaJSNumberOfRetriesExceeded',
    })
    // A look-up of metadata may still wait for its turn.
    await cluster.advance(200)
    expect([close.mock.calls.length, leftovers()]).toEqual([1, [0, 0]])
    cluster.intercept('Metadata', () => undefined)
    await cluster.until(producer.connect().then(() => producer.send(order('tea'))))
  })

  test('a disconnect during connect wins, and leaves nothing open', async () => {
    const { cluster, producer, leftovers } = await rig()
    const ends = await cluster.until(Promise.allSettled([producer.connect(), producer.disconnect()]))
    expect(ends.map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
    await expect(producer.send(order('tea'))).rejects.toThrow('is disconnected')
    expect(leftovers()).toEqual([0, 0])
  })

  test('a connect during disconnect waits for it, and sends are refused meanwhile', async () => {
    const { cluster, producer } = await connectedRig()
    const release = holdRequests(cluster, 'Produce')
    const ended = []
    void producer.send(order('slow'))
    for (const name of ['disconnect', 'connect']) void producer[name]().then(() => ended.push(name))
    await cluster.advance(100)
    await expect(producer.send(order('late'))).rejects.toThrow('is disconnecting')
    release()
    await cluster.advance(100)
    expect(ended).toEqual(['disconnect', 'connect'])
    await cluster.until(producer.send(order('again')))
  })

  test('a disconnect wins, however shortly before the end of connect it comes', async () => {
    const { cluster, producer } = await rig()
    let ticks = 0
    const disconnectSoon = async () => {
      for (let tick = 0; tick < ticks; tick++) await Promise.resolve()
      await producer.disconnect()
    }
    producer.on(producer.events.REQUEST, ({ payload }) => {
      if (payload.apiName === 'Metadata') void disconnectSoon()
    })
    for (; ticks < 40; ticks += 2) {
      await cluster.until(Promise.allSettled([producer.connect()]))
      await expect(producer.send(order('tea'))).rejects.toThrow('The producer is disconnected')
    }
  })

  test.each([
    ['connect', 2],
    ['disconnect', 1],
  ])('%s drops those of a simulated process that has died', async (name, connectionCount) => {
    const { cluster, context, diesAfter } = await fakeContext()
    const producer = createProducer(context, {})
    await diesAfter(producer.connect)
    await cluster.until(producer[name]())
    expect(cluster.connectionsOf(1)).toBe(connectionCount)
  })

  test('disconnect leaves nothing open', async () => {
    const { cluster, producer, leftovers } = await connectedRig()
    await cluster.until(producer.disconnect())
    expect(leftovers()).toEqual([0, 0])
  })
})

describe('a call that waits for a topic', () => {
  test('holds back later calls for its other topics', async () => {
    const { cluster, producer } = await connectedRig({ retry: { retries: 3 } })
    const both = (value, other) => producer.sendBatch({ topicMessages: [order(value), order(value, other)] })
    const first = both('first', 'late')
    await cluster.advance(1500)
    const second = producer.send(order('second'))
    cluster.createTopic('late')
    await cluster.until(Promise.all([first, second]))
    expect(storedValues(cluster, 0, 'orders')).toEqual(['warm', 'first', 'second'])
  })

  test('keeps its messages, whatever the program does with its array', async () => {
    const { cluster, producer } = await connectedRig()
    cluster.createTopic('late')
    const record = order('tea', 'late')
    const sent = producer.send(record)
    record.messages.length = 0
    await cluster.until(sent)
    expect(storedValues(cluster, 0, 'late')).toEqual(['tea'])
  })

  test('creates it by default, and a failed look-up is not remembered', async () => {
    const { cluster, producer } = await connectedRig()
    await expect(cluster.until(producer.send(order('tea', 'late')))).rejects.toMatchObject({
      name: 'KafkaJSNumberOfRetriesExceeded',
      retryCount: 1,
    })
    cluster.autoCreatePartitions = 1
    expect(await cluster.until(producer.send(order('tea', 'late')))).toMatchObject([{ baseOffset: '0' }])
  })
})

test('finds a partition that was added, and asks the partitioner only once more for that', async () => {
  const seen = []
  const createPartitioner = () => (request) => (
    seen.push(request.partitionMetadata),
    request.message.partition
  )
  const { cluster, producer } = await connectedRig({ createPartitioner })
  cluster.topics.get('orders').partitions.push(...cluster.createTopic('scratch', 2).partitions)
  cluster.moveLeader('orders', 2, -1)
  cluster.partition('orders', 0).leader = 0
  seen.length = 0
  const sent = await cluster.until(producer.send(order('tea', 'orders', { partition: '1' })))
  expect(sent).toMatchObject([{ partition: 1 }])
  expect(seen.map((partitions) => partitions.map((each) => each.partitionErrorCode))).toEqual([
    [0],
    [0, 0, 5],
  ])
})

test.each([
  [{ compression: 9 }, {}, 'use one of CompressionTypes'],
  [{ topic: 7 }, {}, 'Invalid topic'],
  [{}, { timestamp: '1.5' }, 'whole milliseconds'],
  [{}, { partition: 1 }, 'has no partition 1: it has 0 to 0'],
  [{}, { partition: -1 }, 'has no partition -1'],
  [{}, { partition: 0.5 }, 'has no partition 0.5'],
])('a call with %j and a message with %j is refused', async (call, message, text) => {
  const { cluster, producer } = await connectedRig()
  await expect(cluster.until(producer.send({ ...order('tea', 'orders', message), ...call }))).rejects.toThrow(
    text,
  )
})

test('an idempotent producer needs only one retry', async () =>
  expect((await rig({ idempotent: true })).producer.isIdempotent()).toBe(true))

test("a partitioner gets the same list while the metadata stays, so that a send doesn't copy it", async () => {
  const lists = new Set()
  const createPartitioner = () => (request) => (lists.add(request.partitionMetadata), 0)
  const { cluster, producer } = await connectedRig({ createPartitioner })
  await cluster.until(producer.send(order('tea')))
  expect(lists.size).toBe(1)
})

test('calls that share a batch each get their own first offset, before disconnect is announced', async () => {
  const { cluster, producer } = await connectedRig()
  const seen = []
  producer.on(producer.events.DISCONNECT, () => seen.push('disconnect'))
  for (const count of [2, 1, 3]) {
    const messages = Array(count).fill({ value: 'tea', partition: 0 })
    void producer.send({ topic: 'orders', messages }).then(([{ baseOffset }]) => seen.push(baseOffset))
  }
  await cluster.until(producer.disconnect())
  expect([seen, cluster.requests('Produce').length]).toEqual([['1', '3', '4', 'disconnect'], 2])
})
