/** MirrorMaker 2 moves a topic from Apache Kafka to Millrace, with the settings that docs/ecosystem.md shows. */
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
const ONE_OFFSETS_PARTITION = { 'offsets.topic.num.partitions': 1 }
/** These only make the run short. */
const QUICK = [
  'plugin.discovery=service_load',
  'offset.storage.partitions=1',
  'status.storage.partitions=1',
  'offset.flush.interval.ms=500',
  'sync.group.offsets.interval.seconds=1',
  'emit.checkpoints.interval.seconds=1',
]

function documentedSettings(kafka: string, millrace: string): string {
  const page = readFileSync(join(root, 'docs/ecosystem.md'), 'utf8')
  const [, settings] = /^```properties\n(.*?)^```$/ms.exec(page)!
  return settings!.replace('KAFKA:9092', kafka).replace('MILLRACE:9092', millrace)
}

const keys = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, index) => `k${from + index}`)

const classPath = kafkaClassPath(['connect-mirror', 'connect-runtime'])

it("MirrorMaker 2 copies a topic's records, its settings and a group's offset", async ({ skip }) => {
  if (classPath === null) return skip('Java or Maven is not installed')
  const folder = mkdtempSync(join(tmpdir(), 'millrace-mirror-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const millrace = await BrokerProcess.start({ config: { ...ONE_OFFSETS_PARTITION, shards: 0 } })
  onTestFinished(() => millrace[Symbol.asyncDispose]())
  const settings = { ...ONE_OFFSETS_PARTITION, 'log.cleaner.dedupe.buffer.size': 8_000_000 }
  const kafka = await KafkaCluster.start({ name: 'mirror-maker', nodes: 1, settings })
  onTestFinished(() => kafka[Symbol.asyncDispose]())
  const source = { bootstrap: `127.0.0.1:${kafka.port(1)}` }
  const target = { bootstrap: millrace.bootstrap }
  await using sourceAdmin = new Admin(source)
  await using targetAdmin = new Admin(target)
  await using producer = new Producer(source)
  await using consumer = new Consumer(target)
  const send = (from: number, to: number): Promise<unknown> =>
    producer.sendMany(
      'orders',
      keys(from, to).map((key) => ({ key, value: `value of ${key}` })),
    )
  const hasCopied = (count: number) => async (): Promise<void> => {
    await targetAdmin.describeTopics(['orders'])
    const records = await Array.fromAsync(consumer.read('orders', { from: 'beginning', until: 'end' }))
    expect(records.map(({ key, value }) => [String(key), String(value)])).toEqual(
      keys(0, count).map((key) => [key, `value of ${key}`]),
    )
  }

  // The source starts at offset 100 and the copy at 0, so a group's offset has to be translated.
  const orders = { topic: 'orders', partition: 0 }
  await sourceAdmin.createTopics([
    { name: 'orders', partitions: 1, configs: { 'cleanup.policy': 'compact,delete' } },
  ])
  await send(-100, 500)
  await sourceAdmin.deleteRecords([{ ...orders, before: 100 }])
  await sourceAdmin.alterGroupOffsets('billing', [{ ...orders, offset: 600 }])

  const file = join(folder, 'mm2.properties')
  writeFileSync(file, documentedSettings(source.bootstrap, target.bootstrap) + QUICK.join('\n'))
  const mirror = new JavaProgram(classPath, folder, [MAIN_CLASS, file, '--clusters', 'millrace'])
  await mirror.until(hasCopied(500))
  await mirror.until(async () => {
    expect(await targetAdmin.listGroupOffsets('billing')).toMatchObject([{ ...orders, offset: 500 }])
  })
  await send(500, 600)
  await mirror.until(hasCopied(600))

  const resource = { type: 'topic', name: 'orders' } as const
  const [described] = await targetAdmin.describeConfigs([resource], { names: ['cleanup.policy'] })
  expect(described!.configs).toMatchObject([{ value: 'compact,delete' }])
})
