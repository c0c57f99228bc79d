/**
 * kafkajs 2.2.4 of npm: creates topics, produces keyed records with gzip and headers, asks for offsets, alters, deletes.
 */
import { randomBytes } from 'node:crypto'
import kafkajs from 'kafkajs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { SEVEN_SHARDS } from '../rig/shard-settings.ts'

const { CompressionTypes, ConfigResourceTypes, Kafka, logLevel } = kafkajs

let broker: BrokerProcess
let kafka: Kafka
beforeAll(async () => {
  broker = await BrokerProcess.start({ config: SEVEN_SHARDS })
  kafka = new Kafka({
    brokers: [broker.bootstrap],
    clientId: 'kafkajs-test',
    connectionTimeout: 30_000,
    logLevel: logLevel.NOTHING,
  })
})
afterAll(async () => {
  await broker[Symbol.asyncDispose]()
})

it('administers topics and sees what it produced', async () => {
  const admin = kafka.admin()
  await admin.connect()
  expect(
    await admin.createTopics({ topics: [{ topic: 'js', numPartitions: 2, replicationFactor: 1 }] }),
  ).toBe(true)
  const producer = kafka.producer({ allowAutoTopicCreation: false })
  await producer.connect()
  const messages = Array.from({ length: 100 }, (_, i) => ({
    key: `k${i % 7}`,
    value: `v${i}`,
    headers: { n: String(i) },
  }))
  for (const acks of [-1, 1]) {
    await producer.send({ topic: 'js', acks, compression: CompressionTypes.GZIP, messages })
  }
  await producer.send({ topic: 'js', acks: 0, messages: [{ key: null, value: null, partition: 1 }] })
  await expect.poll(async () => totalOf(await admin.fetchTopicOffsets('js'))).toBe(201)
  await producer.disconnect()
  await admin.deleteTopics({ topics: ['js'] })
  expect(await admin.listTopics()).not.toContain('js')
  await admin.disconnect()
})

it('finds the record that was sent without a time beside an old one', async () => {
  const admin = kafka.admin()
  await admin.connect()
  const producer = kafka.producer()
  await producer.connect()
  const hourAgo = Date.now() - 3_600_000
  // The last one is compressed and still large: it is validated elsewhere.
  const batches = [
    { value: 'now' },
    { value: 'now', compression: CompressionTypes.GZIP },
    { value: randomBytes(500_000), compression: CompressionTypes.GZIP },
  ]
  for (const [index, { value, ...options }] of batches.entries()) {
    const topic = `mixed-${index}`
    await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
    await producer.send({ topic, ...options, messages: [{ value, timestamp: String(hourAgo) }, { value }] })
    const offsets = await admin.fetchTopicOffsetsByTimestamp(topic, hourAgo + 1)
    expect(offsets).toEqual([{ partition: 0, offset: '1' }])
  }
  await producer.disconnect()
  await admin.disconnect()
})

it('alters configurations, with the one request that it knows for it', async () => {
  const admin = kafka.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic: 'altered', numPartitions: 1, replicationFactor: 1 }] })
  const resource = { type: ConfigResourceTypes.TOPIC, name: 'altered' }
  const configEntries = [{ name: 'retention.ms', value: '7000' }]
  await admin.alterConfigs({ validateOnly: false, resources: [{ ...resource, configEntries }] })
  const { resources } = await admin.describeConfigs({
    includeSynonyms: false,
    resources: [{ ...resource, configNames: ['retention.ms'] }],
  })
  expect(resources[0]!.configEntries).toMatchObject([{ configName: 'retention.ms', configValue: '7000' }])
  await admin.disconnect()
})

function totalOf(offsets: { high: string }[]): number {
  return offsets.reduce((sum, { high }) => sum + Number(high), 0)
}
