/** Idempotent producers of four libraries go on sending while their topic is deleted and created again. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import * as platformatic from '@platformatic/kafka'
import kafkajs from 'kafkajs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { findKcat, runTool } from '../rig/tool.ts'

const kcat = findKcat()
const PARTITIONS = [0, 1, 2, 3]
const ROUNDS = 5
/** Producers must not give the topic up, however long it is gone. */
const GONE_MS_MAX = 60_000

let broker: BrokerProcess
let admin: Admin
beforeAll(async () => {
  // With two shards, some batches reach their partition through the other shard.
  broker = await BrokerProcess.start({
    flush: 'os',
    config: { shards: 2, 'auto.create.topics.enable': false },
  })
  admin = new Admin({ bootstrap: broker.bootstrap })
})
afterAll(async () => {
  await admin[Symbol.asyncDispose]()
  await broker[Symbol.asyncDispose]()
})

async function create(name: string): Promise<void> {
  await admin.createTopics([{ name, partitions: PARTITIONS.length }])
}

async function createAgain(name: string): Promise<void> {
  await admin.deleteTopics([name])
  await create(name)
}

/** The values of each partition. Each value is a record's number. */
async function stored(topic: string): Promise<number[][]> {
  const flags = ['-b', broker.bootstrap, '-C', '-t', topic, '-e', '-q', '-X', 'fetch.wait.max.ms=0']
  const { stdout } = await runTool(kcat!, [...flags, '-f', '%p %s\\n'])
  const rows = stdout
    .toString()
    .split('\n')
    .slice(0, -1)
    .map((line) => line.split(' ').map(Number))
  return PARTITIONS.map((index) =>
    rows.filter(([partition]) => partition === index).map(([, value]) => value!),
  )
}

/**
 * Sends numbered records while the topic is created again, `ROUNDS` times. In the end, each partition must hold every
 * record from its first one on, once and in order.
 * @param send sends the record with this number to partition `number % 4`
 */
async function expectSurvival(
  topic: string,
  send: (number: number) => void,
  end: () => Promise<void>,
): Promise<void> {
  let count = 0
  const load = setInterval(() => {
    for (let i = 0; i < 40; i++) send(count++)
  }, 1)
  try {
    for (let round = 0; round <= ROUNDS; round++) {
      if (round > 0) await createAgain(topic)
      await expect.poll(() => isEveryPartitionUsed(topic)).toBe(true)
    }
  } finally {
    clearInterval(load)
    await end()
  }
  for (const values of await stored(topic)) {
    const length = Math.ceil((count - values[0]!) / PARTITIONS.length)
    expect(values).toEqual(Array.from({ length }, (_, i) => values[0]! + i * PARTITIONS.length))
  }
}

async function isEveryPartitionUsed(topic: string): Promise<boolean> {
  const queries = PARTITIONS.flatMap((partition) => ['-t', `${topic}:${partition}:-1`])
  const { stdout } = await runTool(kcat!, ['-b', broker.bootstrap, '-Q', ...queries])
  return stdout.toString().match(/offset [1-9]/g)?.length === PARTITIONS.length
}

it.runIf(kcat !== null)('librdkafka continues, and stores each record once and in order', async () => {
  await create('rd')
  // The default partitioner sends these keys to partitions 0 to 3.
  const keys = ['4', '0', '5', '1']
  const flags = ['-b', broker.bootstrap, '-P', '-t', 'rd', '-K', ':']
  // librdkafka fails its records once metadata lacks the topic. By default it asks 250 ms after a refusal.
  flags.push('-X', `topic.metadata.refresh.fast.interval.ms=${GONE_MS_MAX}`)
  // A binding's own name must make no difference.
  flags.push('-X', 'client.software.name=karafka')
  const child = spawn(kcat!, [...flags, '-X', 'enable.idempotence=true', '-X', 'linger.ms=1'])
  const closed = once(child, 'close')
  let stderr = ''
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
  // If kcat ends early, its exit code and stderr say why.
  child.stdin.on('error', () => undefined)
  await expectSurvival(
    'rd',
    (number) => child.stdin.write(`${keys[number % keys.length]}:${number}\n`),
    async () => {
      child.stdin.end()
      expect((await closed)[0], stderr).toBe(0)
    },
  )
})

it.runIf(kcat !== null)('our producer continues, and stores each record once and in order', async () => {
  await create('own')
  await using producer = new Producer({ bootstrap: broker.bootstrap, unknownTopicTimeoutMs: GONE_MS_MAX })
  const sends: Promise<unknown>[] = []
  const send = (number: number) =>
    producer.send('own', { partition: number % PARTITIONS.length, value: String(number) })
  await expectSurvival(
    'own',
    (number) => sends.push(send(number).then(() => null, String)),
    async () => expect(new Set(await Promise.all(sends))).toEqual(new Set([null])),
  )
})

it.runIf(kcat !== null)('kafkajs continues without a retry, in which it would lose records', async () => {
  await create('js')
  const kafka = new kafkajs.Kafka({
    brokers: [broker.bootstrap],
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 30_000,
  })
  // A retry would give these records to other partitions, under sequences that some of those have stored.
  const producer = kafka.producer({
    idempotent: true,
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  })
  const send = (...values: number[]) =>
    producer.send({ topic: 'js', messages: values.map((value) => ({ value: String(value) })) })
  try {
    await producer.connect()
    await send(0, 0, 0, 0)
    await createAgain('js')
    // This waits until every partition has a leader.
    expect(await stored('js')).toEqual([[], [], [], []])
    await send(1, 2, 3)
    await send(4, 5, 6)
    expect((await stored('js')).flat().toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6])
  } finally {
    await producer.disconnect()
  }
})

it.runIf(kcat !== null)('@platformatic/kafka continues, and stores each record once', async () => {
  await create('plt')
  const producer = new platformatic.Producer({
    clientId: 'plt',
    bootstrapBrokers: [broker.bootstrap],
    idempotent: true,
    retryDelay: 10,
  })
  const send = (value: number, partitions: number[]) =>
    producer.send({
      messages: partitions.map((partition) => ({
        topic: 'plt',
        partition,
        value: Buffer.from(String(value)),
      })),
    })
  try {
    await send(0, PARTITIONS)
    await createAgain('plt')
    await send(1, [0, 1])
    await send(2, PARTITIONS)
    expect(await stored('plt')).toEqual([[1, 2], [1, 2], [2], [2]])
  } finally {
    await producer.close()
  }
})
