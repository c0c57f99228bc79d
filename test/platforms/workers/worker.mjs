/** An application for Cloudflare Workers. Each request names a check, and gets its result or its error. */
import { Kafka } from '@millrace/kafkajs'
import { Producer as LoneProducer } from '@millrace/producer-client'
import { Admin, COMPRESSIONS, Consumer, json, Producer, string, topic } from 'millrace'

const inGlobalScope = await outcomeOf(() => new Producer({ bootstrap: '127.0.0.1:1' }))
let kept

async function outcomeOf(work) {
  try {
    return { result: await work() }
  } catch ({ name, code, message }) {
    return { error: { name, code, message } }
  }
}

async function valuesOf(options, name, count) {
  await using consumer = new Consumer(options)
  const values = []
  for await (const { value } of consumer.read(name, { from: 'earliest' }))
    if (values.push(String(value)) === count) return values
}

const checks = {
  globalScope: () => inGlobalScope.error,

  async send(options, name) {
    const orders = topic(name, { key: string(), value: json() })
    await using producer = new LoneProducer(options)
    return (await producer.send(orders, { key: 'ada', value: { cents: 1200 } })).offset
  },

  read: (options, name) => valuesOf(options, name, 1),

  async codecs(options, name) {
    const values = COMPRESSIONS.map((compression) => compression.repeat(50_000))
    for (const [at, compression] of COMPRESSIONS.entries()) {
      await using producer = new Producer({ ...options, compression })
      await producer.send(name, { value: values[at] })
    }
    return (await valuesOf(options, name, values.length)).map((value, at) => value === values[at])
  },

  async transactions(options, name) {
    await using producer = new Producer({ ...options, transactionalId: name })
    await outcomeOf(() =>
      producer.transaction(async (tx) => {
        await tx.send(name, { value: 'aborted' })
        throw new RangeError('changed my mind')
      }),
    )
    for (const value of ['1', '2']) await producer.transaction((tx) => tx.send(name, { value }))
    return await valuesOf(options, name, 2)
  },

  /** Handles one message, and commits it. */
  async group(options, name) {
    await using consumer = new Consumer({ ...options, group: name })
    const stop = new AbortController()
    const offsets = []
    const handler = ({ offset }) => {
      offsets.push(offset)
      stop.abort()
    }
    await consumer.run(name, handler, { signal: stop.signal, onAssigned() {} }).done
    return offsets
  },

  async kafkajs({ bootstrap, tls: ssl, sasl }, name) {
    const producer = new Kafka({
      brokers: [bootstrap],
      ssl,
      sasl,
      logLevel: 0,
      connectionTimeout: 30_000,
    }).producer()
    await producer.connect()
    const [{ baseOffset }] = await producer.send({ topic: name, messages: [{ value: 'tea' }] })
    await producer.disconnect()
    return baseOffset
  },

  /** Leaves its clients open, as a program for Node would. */
  async keep(options, name) {
    const [producer, consumer, admin] = [new Producer(options), new Consumer(options), new Admin(options)]
    const kafka = new Kafka({
      brokers: [options.bootstrap],
      ssl: options.tls,
      sasl: options.sasl,
      logLevel: 0,
    })
    const legacy = kafka.producer()
    await legacy.connect()
    await legacy.send({ topic: name, messages: [{ key: 'tea', value: '2' }] })
    await producer.send(name, { key: 'tea', value: '3' })
    const table = consumer.table(topic(name, { key: string(), value: string() }))
    const reader = consumer.read(name, { from: 'earliest' })
    await Promise.all([table.caughtUp, reader.connect(), admin.listTopics()])
    kept = { producer, consumer, admin, table, reader, legacy }
    return table.get('tea')
  },

  async reuse(_options, name) {
    const { producer, consumer, admin, table, reader, legacy } = kept
    const calls = [
      () => producer.send(name, { value: 'late' }),
      () => producer.transaction(() => {}),
      () => producer.close(),
      () => admin.listTopics(),
      () => consumer.read(name, { from: 'earliest' }),
      () => Array.fromAsync(reader),
      () => table.get('tea'),
      () => legacy.send({ topic: name, messages: [{ value: 'late' }] }),
    ]
    return (await Promise.all(calls.map(outcomeOf))).map(({ error }) => error?.message)
  },
}

/** Unlike a Worker, a Durable Object may keep its clients. */
export class Sender {
  #producer

  async fetch(request) {
    const { options, name } = await request.json()
    this.#producer ??= new Producer(options)
    return Response.json(
      await outcomeOf(async () => (await this.#producer.send(name, { value: 'tea' })).offset),
    )
  }
}

export default {
  async fetch(request, { SENDER }) {
    const check = new URL(request.url).pathname.slice(1)
    if (check === 'durableObject') return await SENDER.get(SENDER.idFromName('one')).fetch(request)
    const { options, name } = await request.json()
    return Response.json(await outcomeOf(() => checks[check](options, name)))
  },
}
