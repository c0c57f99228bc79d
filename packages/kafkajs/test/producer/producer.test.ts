import { simulate } from '@millrace/testkit'
import type { Simulation } from '@millrace/testkit'
import { expect, it } from 'vitest'
import { CompressionTypes, Kafka, type KafkaConfig, logLevel, type ProducerConfig } from '../../src/index.ts'

async function connected(sim: Simulation, own: ProducerConfig = {}, config: Partial<KafkaConfig> = {}) {
  const producer = new Kafka({
    brokers: sim.bootstrap.split(','),
    logLevel: logLevel.NOTHING,
    ...config,
  }).producer(own)
  await producer.connect()
  return producer
}

const order = (value: unknown, topic = 'orders') => ({ topic, messages: [{ value: String(value) }] })
const values = async (sim: Simulation, count: number) =>
  (await sim.waitForRecords('orders', count)).map(({ value }) => value)

it('calls are stored in their order, whatever their settings, and disconnect waits for them', () =>
  simulate({ seed: 1 }, async (sim) => {
    await sim.createTopic('orders', { partitions: 1 })
    const producer = await connected(sim)
    const settings = [
      {},
      { acks: 1 },
      { acks: 0 },
      { acks: null },
      { acks: NaN, compression: NaN },
      ...Object.values(CompressionTypes).map((compression) => ({ compression })),
    ]
    const sent = Array.from({ length: 24 }, (_, index) => String(index))
    const sends = sent.map((value, index) =>
      producer.send({ ...order(value), ...settings[index % settings.length] }),
    )
    await producer.disconnect()
    const offsets = (await Promise.all(sends)).map(([result]) => result?.baseOffset)
    expect(offsets).toEqual(sent.map((value, index) => (index % settings.length === 2 ? undefined : value)))
    expect(await values(sim, 24)).toEqual(sent)
    await producer.connect()
    expect(await producer.send(order('again'))).toMatchObject([{ baseOffset: '24' }])
  }))

it("a compression's name is refused, and not taken for none", () =>
  simulate({ seed: 1 }, async (sim) => {
    const producer = await connected(sim)
    await expect(producer.send({ ...order(1), compression: 'gzip' })).rejects.toThrow(
      'use one of CompressionTypes',
    )
  }))

it('an awaited send leaves at once, and concurrent sends share a request', () =>
  simulate({ seed: 1 }, async (sim) => {
    await sim.createTopic('orders', { partitions: 1 })
    const producer = await connected(sim)
    await producer.send(order('warm'))
    const sentAt: number[] = []
    producer.on(producer.events.REQUEST, ({ payload }) => sentAt.push(payload.sentAt))
    const calledAt = Date.now()
    await Promise.all([1, 2, 3].map((value) => producer.send(order(value))))
    expect(sentAt).toHaveLength(1)
    // Both times are rounded.
    expect(sentAt[0]! - calledAt).toBeLessThanOrEqual(1)
  }))

it('a missing topic holds up only its own calls', () =>
  simulate({ seed: 1 }, async (sim) => {
    await sim.createTopic('orders')
    const producer = await connected(sim, { allowAutoTopicCreation: false })
    const early = producer.send(order('early', 'late'))
    await producer.send(order('tea'))
    await sim.createTopic('late')
    expect(await early).toMatchObject([{ topicName: 'late', baseOffset: '0' }])
  }))

it('a send fails after its retries, with the pauses of the config, and the producer recovers', () =>
  simulate({ seed: 1 }, async (sim) => {
    await sim.createTopic('orders')
    const retry = { retries: 3, initialRetryTime: 2000, multiplier: 3, maxRetryTime: 10_000, factor: 0 }
    const producer = await connected(sim, { retry })
    await producer.send(order('first'))
    await sim.kill(1)
    const startMs = Date.now()
    await expect(producer.send(order('lost'))).rejects.toMatchObject({
      name: 'KafkaJSNumberOfRetriesExceeded',
      retryCount: 3,
      retryTime: 10_000,
      cause: { name: 'KafkaJSConnectionError' },
    })
    expect(Math.floor((Date.now() - startMs) / 2000) * 2000).toBe(2000 + 6000 + 10_000)
    await sim.restart(1)
    expect(await producer.send(order('second'))).toMatchObject([{ baseOffset: '1' }])
  }))

it('disconnect ends sends that would be retried forever', () =>
  simulate({ seed: 1 }, async (sim) => {
    await sim.createTopic('orders')
    const producer = await connected(sim, { transactionalId: 'shop', retry: { retries: Infinity } })
    await producer.send(order('first'))
    const transaction = await producer.transaction()
    await sim.kill(1)
    const sends = [
      producer.send(order('known')),
      producer.send(order('new', 'other')),
      transaction.send(order('open')),
    ]
    const [outcomes] = await Promise.all([Promise.allSettled(sends), producer.disconnect()])
    expect(outcomes).toMatchObject(sends.map(() => ({ reason: { name: 'KafkaJSNonRetriableError' } })))
  }))

it('a request that times out is announced and retried', () =>
  simulate({ seed: 1 }, async (sim) => {
    await sim.createTopic('orders')
    const producer = await connected(sim, { idempotent: true }, { requestTimeout: 500 })
    await producer.send(order('first'))
    const timedOut: string[] = []
    producer.on(producer.events.REQUEST_TIMEOUT, ({ payload }) => timedOut.push(payload.apiName))
    const [, results] = await Promise.all([sim.pause(1, 1000), producer.send(order('second'))])
    expect(results).toMatchObject([{ baseOffset: '1' }])
    expect(timedOut).toContain('Produce')
  }))

it('an idempotent producer goes on in order after one of its concurrent calls was refused', () =>
  simulate({ seed: 1 }, async (sim) => {
    await sim.createTopic('orders', { partitions: 1, configs: { 'cleanup.policy': 'compact' } })
    const producer = await connected(sim, { idempotent: true })
    const send = (key: string | null) => producer.send({ topic: 'orders', messages: [{ key, value: key }] })
    await send('a')
    const outcomes = await Promise.allSettled(['b', null, 'c', null, 'd'].map(send))
    expect(outcomes.map(({ status }) => status[0]).join('')).toBe('frfrf')
    expect(await values(sim, 4)).toEqual(['a', 'b', 'c', 'd'])
  }))

it('a transaction is timed from its first send, and commits no part of what was sent', () =>
  simulate({ seed: 1 }, async (sim) => {
    await sim.createTopic('orders', { partitions: 1 })
    const config = {
      transactionalId: 'shop',
      transactionTimeout: 5000,
      allowAutoTopicCreation: false,
      retry: { retries: 3 },
    }
    const producer = await connected(sim, config)

    const partial = await producer.transaction()
    await partial.send(order('partial'))
    await expect(partial.send(order('lost', 'missing'))).rejects.toThrow('does not host this topic')
    await expect(partial.commit()).rejects.toThrow('does not host this topic')
    await partial.abort()

    const slow = await producer.transaction()
    await slow.send(order('slow'))
    await sim.sleep(6000)
    await expect(slow.commit()).rejects.toThrow('took longer')

    await (await producer.transaction()).send(order('left open'))
    await producer.disconnect()
    await producer.connect()

    const idle = await producer.transaction()
    await sim.sleep(6000)
    void idle.send(order('not awaited'))
    await idle.commit()
    expect(await values(sim, 1)).toEqual(['not awaited'])
  }))
