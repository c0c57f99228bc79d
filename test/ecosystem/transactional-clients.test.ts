/**
 * Other people's clients commit, abort and are fenced. Each writes four transactions to two partitions, and two
 * offsets of a group. Java 4 speaks the protocol of KIP-890's second part, and the others speak the older one.
 */
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import * as platformatic from '@platformatic/kafka'
import kafkajs from 'kafkajs'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { NEWEST_KAFKA_RELEASE, SHORT_RUN_JVM } from '../rig/java.ts'
import { SEVEN_SHARDS } from '../rig/shard-settings.ts'
import { runTool } from '../rig/tool.ts'
import { kafkaClassPath } from './java-program.ts'

const COMMITTED = ['committed', 'successor']
const PARTITIONS = [0, 1]

let broker: BrokerProcess
let bootstrap: string
let admin: Admin

beforeAll(async () => {
  const internalPartitions = { 'offsets.topic.num.partitions': 2, 'transaction.state.log.num.partitions': 2 }
  broker = await BrokerProcess.start({
    config: { ...SEVEN_SHARDS, 'group.initial.rebalance.delay.ms': 0, ...internalPartitions },
  })
  bootstrap = broker.bootstrap
  admin = new Admin({ bootstrap })
})
afterAll(async () => {
  await admin.close()
  await broker[Symbol.asyncDispose]()
})

/** @returns a name for the topic, the group and the transactional id */
async function withTopic(name: string): Promise<string> {
  await admin.createTopics([{ name, partitions: PARTITIONS.length }])
  // kafkajs does not retry an offset that it sends before the group has a coordinator.
  await admin.listGroupOffsets(name)
  return name
}

/** Only the committed transactions count, and the first one's offset. */
async function expectOutcome(name: string): Promise<void> {
  await using consumer = new Consumer({ bootstrap })
  const read = async (): Promise<string[]> => {
    const records = await Array.fromAsync(consumer.read(name, { from: 'earliest', until: 'end' }))
    return records.map(({ partition, value }) => `${partition} ${String(value)}`).sort()
  }
  await expect
    .poll(read)
    .toEqual(PARTITIONS.flatMap((partition) => COMMITTED.map((value) => `${partition} ${value}`)))
  expect(await admin.listGroupOffsets(name)).toMatchObject([{ topic: name, partition: 0, offset: 1 }])
}

it.for([NEWEST_KAFKA_RELEASE, '3.9.1'])(
  'Java %s commits, aborts and is fenced',
  async (version, { skip }) => {
    const classPath = kafkaClassPath(['kafka-clients'], version)
    if (classPath === null) return skip('Java or Maven is not installed')
    const name = await withTopic(`java-${version}`)
    const source = join(import.meta.dirname, 'Transactions.java')
    const { stdout, stderr } = await runTool('java', [
      ...SHORT_RUN_JVM,
      '-cp',
      classPath,
      source,
      bootstrap,
      name,
    ])
    expect(String(stdout).match(/(?<=^result ).*/gm), stderr).toEqual([
      'ProducerFencedException',
      COMMITTED.join(),
    ])
    await expectOutcome(name)
  },
)

it('kafkajs commits, aborts and is fenced', async () => {
  const name = await withTopic('kafkajs')
  const kafka = new kafkajs.Kafka({
    brokers: [bootstrap],
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 30_000,
  })
  const start = async (): Promise<kafkajs.Producer> => {
    const producer = kafka.producer({ transactionalId: name, idempotent: true, maxInFlightRequests: 1 })
    onTestFinished(() => producer.disconnect())
    await producer.connect()
    return producer
  }
  const begin = async (producer: kafkajs.Producer, value: string, offset?: string) => {
    const transaction = await producer.transaction()
    await transaction.send({ topic: name, messages: PARTITIONS.map((partition) => ({ partition, value })) })
    if (offset !== undefined)
      await transaction.sendOffsets({
        consumerGroupId: name,
        topics: [{ topic: name, partitions: [{ partition: 0, offset }] }],
      })
    return transaction
  }
  const old = await start()
  await (await begin(old, 'committed', '1')).commit()
  await (await begin(old, 'aborted', '2')).abort()
  const fenced = await begin(old, 'fenced')
  const last = await begin(await start(), 'successor')
  await expect(fenced.commit()).rejects.toMatchObject({ type: 'INVALID_PRODUCER_EPOCH' })
  await last.commit()
  await expectOutcome(name)

  const consumer = kafka.consumer({ groupId: `${name}-reader`, maxWaitTimeInMs: 100 })
  onTestFinished(() => consumer.disconnect())
  await consumer.subscribe({ topics: [name], fromBeginning: true })
  const values: string[] = []
  await consumer.run({
    eachMessage: async ({ partition, message }) =>
      void (partition === 0 && values.push(String(message.value))),
  })
  await expect.poll(() => values).toEqual(COMMITTED)
})

it('@platformatic/kafka commits, aborts and is fenced', async () => {
  const name = await withTopic('platformatic')
  const client = { clientId: name, bootstrapBrokers: [bootstrap] }
  const start = () => {
    const producer = new platformatic.Producer({
      ...client,
      idempotent: true,
      transactionalId: name,
      // Its defaults of 0 claim to be an earlier producer, which Kafka refuses too.
      producerId: -1n,
      producerEpoch: -1,
    })
    onTestFinished(() => producer.close())
    return producer
  }
  const begin = async (producer: ReturnType<typeof start>, text: string) => {
    const transaction = await producer.beginTransaction()
    await transaction.send({
      messages: PARTITIONS.map((partition) => ({ topic: name, partition, value: Buffer.from(text) })),
    })
    return transaction
  }
  const old = start()
  await (await begin(old, 'committed')).commit()
  await (await begin(old, 'aborted')).abort()
  const fenced = await begin(old, 'fenced')
  const successor = start()
  const last = await begin(successor, 'successor')
  await expect(fenced.commit()).rejects.toMatchObject({ errors: [{ apiId: 'PRODUCER_FENCED' }] })
  await last.commit()

  const consumer = new platformatic.Consumer({
    ...client,
    groupId: name,
    autocommit: false,
    maxWaitTime: 100,
  })
  onTestFinished(() => consumer.close(true))
  // This client sends an offset only for a message that it has read. What it reads is not checked, because it skips
  // only the last of a producer's aborted transactions in each answer.
  for await (const message of await consumer.consume({ topics: [name], mode: 'earliest' })) {
    if (message.partition !== 0) continue
    const transaction = await successor.beginTransaction()
    await transaction.addConsumer(consumer)
    await transaction.addOffset(message)
    await (message.offset === 0n ? transaction.commit() : transaction.abort())
    if (message.offset > 0n) break
  }
  await expectOutcome(name)
})
