/** Uses the clients' features over TLS with SCRAM. The cluster is in a thread, so that it runs on while this one is blocked. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { Kafka } from '@millrace/kafkajs'
import { Admin, COMPRESSIONS, Consumer, json, Producer, store } from 'millrace'

const SESSION_MS = 6000
const thread = new Worker(new URL('secure-cluster.mjs', import.meta.url))
const [{ options, caFile }] = await once(thread, 'message')
const admin = new Admin(options)
await admin.createTopics(['codecs', 'clicks', 'kafkajs'].map((name) => ({ name, partitions: 1 })))

async function valuesOf(topic) {
  const consumer = new Consumer(options)
  const messages = consumer.read(topic, { from: 'earliest', until: 'end' })
  return await Array.fromAsync(messages, ({ value }) => String(value)).finally(() => consumer.close())
}

async function codecs() {
  const values = COMPRESSIONS.map((compression) => compression.repeat(50_000))
  for (const [at, compression] of COMPRESSIONS.entries()) {
    const producer = new Producer({ ...options, compression })
    await producer.send('codecs', { value: values[at] })
    await producer.close()
  }
  assert.deepEqual(await valuesOf('codecs'), values)
}

async function rejections() {
  for (const wrong of [
    { tls: true },
    { tls: { ...options.tls, servername: 'other.test' } },
    { sasl: { ...options.sasl, password: 'wrong' } },
  ]) {
    const stranger = new Admin({ ...options, ...wrong })
    await assert.rejects(stranger.listTopics(), { name: 'AuthenticationError' })
    await stranger.close()
  }
}

async function transactions() {
  const producer = new Producer({ ...options, transactionalId: 'clicks' })
  const aborted = producer.transaction(async (tx) => {
    await tx.send('clicks', { key: 'ada', value: 'aborted' })
    throw new RangeError('changed my mind')
  })
  await assert.rejects(aborted, RangeError)
  for (const value of ['1', '2']) await producer.transaction((tx) => tx.send('clicks', { key: 'ada', value }))
  await producer.close()
  while ((await valuesOf('clicks')).length < 2) await delay(50)
  assert.deepEqual(await valuesOf('clicks'), ['1', '2'])
}

async function stateOnDisk() {
  const counts = store('counts', json())
  const consumer = new Consumer({ ...options, group: 'counter' })
  const count = (_message, _output, { state }) => state.set(counts, (state.get(counts) ?? 0) + 1)
  const stateDirectory = join(dirname(caFile), 'state')
  const run = consumer.transform('clicks', count, { stores: [counts], stateBytesMax: 0, stateDirectory })
  while ((await run.query(counts, Buffer.from('ada'))).value !== 2) await delay(50)
  assert.notDeepEqual(readdirSync(stateDirectory), [])
  await consumer.close()
}

async function heartbeatThread() {
  const timing = { sessionTimeoutMs: SESSION_MS, heartbeatIntervalMs: 100 }
  const consumer = new Consumer({ ...options, ...timing, group: 'busy' })
  const members = async () =>
    (await admin.describeGroups(['busy']))[0].members.map(({ memberId }) => memberId)
  await new Promise((resolve) => consumer.run('clicks', resolve))
  const before = await members()
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SESSION_MS * 1.5)
  assert.deepEqual(await members(), before)
  await consumer.close()
}

async function kafkajs() {
  const { bootstrap, tls: ssl, sasl } = options
  const kafka = new Kafka({
    brokers: bootstrap.split(','),
    ssl,
    sasl,
    logLevel: 0,
    connectionTimeout: 30_000,
  })
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: 'kafkajs' })]
  await producer.connect()
  await producer.send({ topic: 'kafkajs', messages: [{ value: 'tea' }] })
  await consumer.subscribe({ topic: 'kafkajs', fromBeginning: true })
  const first = Promise.withResolvers()
  await consumer.run({ eachMessage: async ({ message }) => first.resolve(String(message.value)) })
  assert.equal(await first.promise, 'tea')
  await Promise.all([producer.disconnect(), consumer.disconnect()])
}

for (const check of [codecs, rejections, transactions, stateOnDisk, heartbeatThread, kafkajs]) {
  await check()
  console.log(check.name)
}
await admin.close()
thread.postMessage('close')
