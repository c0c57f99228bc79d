/** Records that wait in line, and what the producer leaves behind. */
import { BaseCluster } from '@millrace/client'
import { describe, expect, it, vi } from 'vitest'
import { json, Producer, topic } from '../src/index.ts'
import { Sender } from '../src/sender/sender.ts'
import { batchSizes, holdRequests, producerRig, refuseProduce, warmRig } from './producer-rig.ts'

const SMALL = { bufferBytes: 1024, requestBytesMax: 1024 }
const HALF = { value: 'x'.repeat(600) }
const SHORT = { value: 'x' }
const validate = async (value) => (value === 'bad' ? { issues: [{ message: 'is bad' }] } : { value })
const validated = topic('flights', { value: json({ '~standard': { version: 1, vendor: 'test', validate } }) })

it.each([
  ['plain', 'flights'],
  ['validated', validated],
])('a %s record that finds no room ends the lingering of others', async (_, target) => {
  const { cluster, producer } = await producerRig({ ...SMALL, lingerMs: 10_000 })
  const first = producer.send('flights', HALF)
  await cluster.advance(100)
  void producer.send(target, HALF)
  expect(await cluster.until(first, 50)).toMatchObject({ offset: 0 })
})

it('each waiting record fails at its own deadline, and sendMany then closes its input', async () => {
  const { cluster, producer } = await producerRig({ ...SMALL, maxBlockMs: 100 })
  cluster.intercept('Produce', () => 'ignore')
  void producer.send('flights', HALF)
  const ended = []
  function* input() {
    try {
      for (;;) yield HALF
    } finally {
      ended.push('input')
    }
  }
  producer.send('flights', HALF).catch(({ code }) => ended.push(code))
  await cluster.advance(50)
  const many = expect(producer.sendMany('flights', input())).rejects.toThrow('within 100 ms')
  await cluster.advance(99)
  expect(ended).toEqual(['TIMEOUT'])
  await cluster.advance(1)
  await many
  expect(ended).toEqual(['TIMEOUT', 'input'])
})

it('sendMany lets the event loop run about once for each full batch', async () => {
  const { cluster, producer } = await producerRig({ batchBytesMax: 6000 })
  await cluster.until(producer.send('flights', HALF))
  const counts = []
  function* input() {
    let count = 0
    for (let index = 0; index < 40; index++) {
      if (count++ === 0) cluster.env.timers.endOfTurn(() => (counts.push(count), (count = 0)))
      yield HALF
    }
  }
  await cluster.until(producer.sendMany('flights', input()))
  expect(counts).toEqual([10, 10, 10, 10])
})

it('each deleted topic is forgotten once, and no other', async () => {
  const { cluster, producer } = await producerRig({
    lingerMs: 0,
    metadataMaxAgeMs: 10,
    unknownTopicTimeoutMs: 10,
  })
  using forget = vi.spyOn(Sender.prototype, 'removeTopic')
  await cluster.until(producer.send('flights', HALF))
  for (let task = 0; task < 70; task++) {
    const { name } = cluster.createTopic(`task-${task}`)
    await cluster.until(producer.send(name, HALF))
    cluster.topics.delete(name)
    await cluster.advance(1000)
  }
  const names = forget.mock.calls.flat()
  expect(names.length).toBeGreaterThan(50)
  expect(names).toEqual(names.map((_, task) => `task-${task}`))
})

it.each(['Metadata', 'InitProducerId', 'Produce'])(
  'a close while %s has no answer fails the record, and leaves no timer',
  async (api) => {
    const { cluster, producer } = await producerRig()
    cluster.intercept(api, () => 'ignore')
    const outcomes = Promise.allSettled([producer.send('flights', HALF), producer.close({ timeoutMs: 100 })])
    expect(await cluster.until(outcomes)).toMatchObject([
      { reason: { code: 'CLOSED' } },
      { reason: { code: 'TIMEOUT' } },
    ])
    await cluster.rest()
    expect([cluster.world.pendingTimers, producer.bufferedBytes]).toEqual([0, 0])
  },
)

it('encode keeps every field, counts the memory, and passes on the verdict of a validator', async () => {
  const record = { key: 'k', value: 'vv', partition: 0, timestamp: 5 }
  expect(Producer.encode('flights', { ...record, headers: { abc: 'de' } })).toEqual({
    topic: 'flights',
    record: { ...record, headers: [{ key: 'abc', value: 'de' }] },
    bytes: 244,
    check: null,
  })
  expect(await Producer.encode(validated, { value: 'good' }).check).toBeNull()
  expect((await Producer.encode(validated, { value: 'bad' }).check).message).toContain('is bad')
  expect(() => Producer.encode('flights')).toThrow('a topic and a record')
})

it.each([
  ['known', warmRig],
  ['new', producerRig],
])('a record for a %s topic may fill requestBytesMax, and no byte more', async (_, rig) => {
  const { cluster, producer } = await rig({ requestBytesMax: 1024 })
  const sent = [992, 993].map((bytes) => producer.send('flights', { value: 'x'.repeat(bytes) }))
  expect(await cluster.until(Promise.allSettled(sent))).toMatchObject([
    { status: 'fulfilled' },
    { reason: { code: 'MESSAGE_TOO_LARGE' } },
  ])
})

it('a small record of another topic does not overtake one that waits for memory', async () => {
  const { cluster, producer } = await warmRig({ bufferBytes: 1024, requestBytesMax: 1024 })
  cluster.createTopic('other')
  await cluster.until(producer.send('other', SHORT))
  const release = holdRequests(cluster, 'Produce')
  const sent = [producer.send('flights', HALF), producer.send('flights', { value: 'x'.repeat(992) })]
  const { bufferedBytes } = producer
  sent.push(producer.send('other', SHORT))
  expect(producer.bufferedBytes).toBe(bufferedBytes)
  release()
  await cluster.until(Promise.all(sent))
})

it.each([
  ['has got room', undefined],
  ['was given up', { timeoutMs: 10 }],
])('records enter at once and linger again after a waiting record %s', async (_, limits) => {
  const { cluster, producer } = await warmRig({ ...SMALL, lingerMs: 1000 })
  const release = holdRequests(cluster, 'Produce')
  const sent = Promise.allSettled([producer.send('flights', HALF), producer.send('flights', HALF, limits)])
  await cluster.advance(20)
  release()
  await cluster.until(sent)
  cluster.seen.length = 0
  void producer.send('flights', SHORT)
  expect(producer.bufferedBytes).toBeGreaterThan(0)
  await cluster.advance(999)
  expect(batchSizes(cluster)).toEqual([])
})

it('many waiting records share one timer, one look-up and one pass', async () => {
  const { cluster, producer } = await warmRig()
  const [after, endOfTurn] = ['after', 'endOfTurn'].map((name) => vi.spyOn(cluster.env.timers, name))
  using topicLookUp = vi.spyOn(BaseCluster.prototype, 'topic')
  const late = topic('late', { value: validated.value })
  const sent = Array.from({ length: 100 }, () => producer.send(late, { value: 1 }))
  cluster.createTopic('late')
  await cluster.until(Promise.all(sent))
  expect(topicLookUp).toHaveBeenCalledOnce()
  expect(after.mock.calls.length + endOfTurn.mock.calls.length).toBeLessThan(50)
})

it('records that name their partition do not move those without a key to another', async () => {
  const { cluster, producer } = await warmRig({ batchBytes: 500 }, { partitions: 2 })
  const send = async (record) => (await cluster.until(producer.send('flights', record))).partition
  for (let round = 0; round < 2; round++) {
    const partition = await send(SHORT)
    await send({ ...HALF, partition })
    expect([await send(HALF), await send(SHORT)]).toEqual([partition, 1 - partition])
  }
})

describe('flush', () => {
  it('sends a record that has lingered for a while', async () => {
    const { cluster, producer } = await warmRig({ lingerMs: 1000 })
    void producer.send('flights', SHORT)
    await cluster.advance(10)
    await cluster.until(producer.flush(), 0)
  })

  it.each([
    ['its own limit', { timeoutMs: 100 }, {}],
    ['maxBlockMs', undefined, { maxBlockMs: 100 }],
  ])('ends when the only waiting record reaches %s', async (_, limits, options) => {
    const { cluster, producer } = await warmRig(options)
    holdRequests(cluster, 'Metadata')
    const sent = producer.send('late', SHORT, limits).catch(({ code }) => code)
    await cluster.until(producer.flush(), 100)
    expect(await sent).toBe('TIMEOUT')
  })

  it('waits for the records before it, and not for later ones', async () => {
    const { cluster, producer } = await warmRig()
    const flushed = []
    for (const name of ['first', 'second']) {
      void producer.send(name, SHORT)
      void producer.flush().then(() => flushed.push(name))
    }
    const seen = []
    for (const name of ['none', 'first', 'second']) {
      cluster.createTopic(name)
      await cluster.advance(1000)
      seen.push(flushed.join())
    }
    expect(seen).toEqual(['', 'first', 'first,second'])
  })

  it('allows for the longest life of a record: in line, in its batch, and in a last request', async () => {
    const limits = { maxBlockMs: 1000, deliveryTimeoutMs: 1000, requestTimeoutMs: 1000 }
    const { cluster, producer } = await warmRig({ ...limits, retryPause: () => 900 })
    cluster.createTopic('late')
    const findTopic = holdRequests(cluster, 'Metadata')
    refuseProduce(cluster, 'NOT_ENOUGH_REPLICAS')
    const ends = Promise.allSettled([producer.send('late', SHORT), producer.flush()])
    await cluster.advance(900)
    findTopic()
    await cluster.advance(100)
    const store = holdRequests(cluster, 'Produce')
    await cluster.advance(1600)
    store()
    expect(await cluster.until(ends)).toMatchObject([{ status: 'fulfilled' }, { status: 'fulfilled' }])
  })
})

it('a send with only a signal has as much time as one without', async () => {
  const { cluster, producer } = await warmRig({ maxBlockMs: 500, deliveryTimeoutMs: 600 })
  const store = holdRequests(cluster, 'Produce')
  const sent = producer.send('flights', SHORT, { signal: new AbortController().signal })
  await cluster.advance(500)
  store()
  await cluster.until(sent)
})

it('a record is refused as soon as close has begun', async () => {
  const { cluster, producer } = await warmRig()
  const ends = Promise.allSettled([producer.close(), producer.send('flights', SHORT)])
  expect((await cluster.until(ends))[1]).toMatchObject({ reason: { code: 'CLOSED' } })
  expect([batchSizes(cluster), cluster.connectionsOf(1)]).toEqual([[], 0])
})

it('after a disconnect, records linger and time out as before', async () => {
  const { cluster, producer } = await producerRig({ lingerMs: 500, maxBlockMs: 500 })
  await cluster.until(Promise.all([producer.send('flights', SHORT), Producer.disconnect(producer)]))
  expect([cluster.connectionsOf(1), cluster.world.pendingTimers]).toEqual([0, 0])
  await cluster.advance(10)
  const sent = Promise.allSettled(['flights', 'late'].map((name) => producer.send(name, SHORT)))
  expect(await cluster.until(sent, 600)).toMatchObject([
    { status: 'fulfilled' },
    { reason: { code: 'TIMEOUT' } },
  ])
})
