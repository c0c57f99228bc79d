/** MirrorMaker 2 moves a topic from Apache Kafka to Millrace and back, with the settings that docs/operate/migrating.md shows. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished } from 'vitest'
import { BrokerProcess, root } from '../rig/broker-process.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'
import { JavaProgram, kafkaClassPath } from './java-program.ts'

const MAIN_CLASS = 'org.apache.kafka.connect.mirror.MirrorMaker'
const SMALL_INTERNAL_TOPICS = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }
const TOPIC = { type: 'topic', name: 'orders' } as const
/** These only make the run short. */
const QUICK = [
  'plugin.discovery=service_load',
  'offset.storage.partitions=1',
  'status.storage.partitions=1',
  // Without a cluster's name, this key is ignored, and the last offsets are translated only after a minute.
  'kafka.offset.flush.interval.ms=500',
  'millrace.offset.flush.interval.ms=500',
  'sync.group.offsets.interval.seconds=1',
  'emit.checkpoints.interval.seconds=1',
]

/** The page's file, and the lines that it adds for the way back. */
function documentedSettings(kafka: string, millrace: string): string[] {
  const page = readFileSync(join(root, 'docs/operate/migrating.md'), 'utf8')
  return [...page.matchAll(/^```properties\n(.*?)^```$/gms)].map(([, settings]) =>
    settings!.replace('KAFKA:9092', kafka).replace('MILLRACE:9092', millrace),
  )
}

const keys = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, index) => `k${from + index}`)

function send(producer: Producer, from: number, to: number): Promise<unknown> {
  return producer.sendMany(
    'orders',
    keys(from, to).map((key) => ({ key, value: `value of ${key}` })),
  )
}

/** The record must not reach the copy, where nothing would mark it as aborted. */
async function sendAborted(cluster: { bootstrap: string }): Promise<void> {
  await using producer = new Producer({ ...cluster, transactionalId: 'aborter' })
  const aborted = producer.transaction(async (tx) => {
    await tx.send('orders', { key: 'aborted', value: 'aborted' })
    throw new Error('changed its mind')
  })
  await expect(aborted).rejects.toThrow('changed its mind')
}

async function expectRecords(cluster: { bootstrap: string }, count: number): Promise<void> {
  await using admin = new Admin(cluster)
  await admin.describeTopics(['orders'])
  await using consumer = new Consumer(cluster)
  const records = await Array.fromAsync(consumer.read('orders', { from: 'earliest', until: 'end' }))
  expect(records.map(({ key, value }) => [String(key), String(value)])).toEqual(
    keys(0, count).map((key) => [key, `value of ${key}`]),
  )
}

async function expectCompacted(admin: Admin): Promise<void> {
  const [described] = await admin.describeConfigs([TOPIC], { names: ['cleanup.policy'] })
  expect(described!.configs).toMatchObject([{ value: 'compact,delete' }])
}

// Maven has no connect-mirror 4.4.0.
const classPath = kafkaClassPath(['connect-mirror', 'connect-runtime'], '4.2.0')

it("MirrorMaker 2 copies a topic's records, its settings and a group's offset, there and back", async ({
  skip,
}) => {
  if (classPath === null) return skip('Java or Maven is not installed')
  const folder = mkdtempSync(join(tmpdir(), 'millrace-mirror-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const millrace = await BrokerProcess.start({ config: { ...SMALL_INTERNAL_TOPICS, shards: 0 } })
  onTestFinished(() => millrace[Symbol.asyncDispose]())
  const settings = { ...SMALL_INTERNAL_TOPICS, 'log.cleaner.dedupe.buffer.size': 8_000_000 }
  const kafka = await KafkaCluster.start({ name: 'mirror-maker', nodes: 1, settings })
  onTestFinished(() => kafka[Symbol.asyncDispose]())
  const source = { bootstrap: `127.0.0.1:${kafka.port(1)}` }
  const target = { bootstrap: millrace.bootstrap }
  await using sourceAdmin = new Admin(source)
  await using targetAdmin = new Admin(target)
  await using producer = new Producer(source)

  // The source starts at offset 100 and the copy at 0, so a group's offset has to be translated.
  const orders = { topic: 'orders', partition: 0 }
  await sourceAdmin.createTopics([
    { name: 'orders', partitions: 1, configs: { 'cleanup.policy': 'compact,delete' } },
  ])
  await send(producer, -100, 500)
  await sourceAdmin.deleteRecords([{ ...orders, before: 100 }])
  await sourceAdmin.alterGroupOffsets('billing', [{ ...orders, offset: 600 }])

  const file = join(folder, 'mm2.properties')
  const [there, back] = documentedSettings(source.bootstrap, target.bootstrap)
  writeFileSync(file, [there, ...QUICK].join('\n'))
  const mirror = new JavaProgram(classPath, folder, [MAIN_CLASS, file, '--clusters', 'millrace'])
  await mirror.until(() => expectRecords(target, 500))
  await mirror.until(async () => {
    expect(await targetAdmin.listGroupOffsets('billing')).toMatchObject([{ ...orders, offset: 500 }])
  })
  await sendAborted(source)
  await send(producer, 500, 600)
  await mirror.until(() => expectRecords(target, 600))
  await expectCompacted(targetAdmin)
  await mirror.kill()

  await using moved = new Producer(target)
  await sendAborted(target)
  await send(moved, 600, 700)
  // The aborted record and its marker have taken two offsets.
  await targetAdmin.alterGroupOffsets('billing', [{ ...orders, offset: 702 }])
  await targetAdmin.alterConfigs([{ ...TOPIC, set: { 'flush.policy': 'os' } }])
  await sourceAdmin.deleteTopics(['orders'])
  writeFileSync(file, [there, back, ...QUICK].join('\n'))
  const mirrorBack = new JavaProgram(classPath, folder, [MAIN_CLASS, file, '--clusters', 'kafka'])
  await mirrorBack.until(() => expectRecords(source, 700))
  await mirrorBack.until(async () => {
    expect(await sourceAdmin.listGroupOffsets('billing')).toMatchObject([{ ...orders, offset: 700 }])
  })
  await expectCompacted(sourceAdmin)
})
