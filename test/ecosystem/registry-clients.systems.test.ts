/** Other people's clients run unmodified against our schema registry, and exchange records with our serdes. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFileRegistry, fromBinary, fromJson } from '@bufbuild/protobuf'
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt'
import { bytes, Producer, topic } from '@millrace/producer-client'
import { SchemaRegistry } from '@millrace/schemas'
import { startCluster, type TestCluster } from '@millrace/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { run } from '../rig/installed-packages.ts'
import { FORMATS, registryCall } from '../rig/registry-call.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import {
  type Client,
  doTasks,
  installClients,
  type Outcome,
  type Sample,
  type Task,
} from './registry-client.ts'

const AT = '2026-03-04T05:06:07.089Z'
const price = { currency: 'EUR', cents: -1234 }
const AVRO_ORDER = {
  id: 2n ** 53n + 1n,
  at: new Date(AT),
  price: { currency: 'EUR', amount: '-12.34' },
  counts: { tea: 2 },
  note: 'crème brûlée',
}
const AVRO_AND_JSON: Sample[] = [
  { format: 'AVRO', name: 'avro' },
  { format: 'JSON', name: 'json', json: { note: 'crème brûlée', price } },
]
const ALL: Sample[] = [
  ...AVRO_AND_JSON,
  ...Object.entries({
    'shop.Order': { id: '9007199254740993', at: AT, price, counts: { tea: 2 } },
    'shop.Parcel': { labels: { fragile: 'yes' } },
    'shop.Parcel.BeforeMap': { text: 'crème brûlée' },
    'shop.Parcel.AfterMap': { grams: '18446744073709551615' },
    'shop.Tax': { rate: { value: '+y4=', precision: 4, scale: 2 } },
  }).map(([name, json]): Sample => ({ format: 'PROTOBUF', name, json })),
]
const PATIENTLY = { timeoutMs: WAIT_MS }

const folder = mkdtempSync(join(tmpdir(), 'millrace-registry-clients-'))
beforeAll(() => installClients(folder))
afterAll(() => rmSync(folder, { recursive: true }))

function tasksOf(samples: readonly Sample[], ...places: Task['idIn'][]): Task[] {
  return places.flatMap((idIn) =>
    samples.map((sample) => ({ ...sample, idIn, topic: `${sample.name}-${idIn}` })),
  )
}

/** The task's topic and value, as our clients have them. */
function ours({ format, name, json, topic: topicName }: Task, { schemaRegistryUrl: url }: TestCluster) {
  const registry = new SchemaRegistry({ url })
  const read = (file: string) => JSON.parse(readFileSync(join(folder, 'shop', file), 'utf8'))
  const of = (serde, value) => ({ typed: topic(topicName, { value: serde }), value })
  if (format === 'AVRO')
    return of(registry.avro(read('order.avsc'), { references: [read('money.avsc')] }), AVRO_ORDER)
  if (format === 'JSON')
    return of(registry.json(read('order.json'), { references: { 'money.json': read('money.json') } }), json)
  const files = fromBinary(FileDescriptorSetSchema, readFileSync(join(folder, 'shop.binpb')))
  const message = createFileRegistry(files).getMessage(name)!
  return of(registry.protobuf(message), fromJson(message, json))
}

/** Confluent's JavaScript writes a Protobuf decimal, but can't read one: its built-in file has another name than it looks for. */
function ownFault(client: Client, { name }: Task): unknown {
  if (client !== '@confluentinc/schemaregistry' || name !== 'shop.Tax') return undefined
  return expect.stringContaining('Cannot find confluent/type/decimal.proto')
}

describe.each<[Client, Task[]]>([
  ['confluent-kafka', tasksOf(ALL, 'prefix', 'header')],
  ['@confluentinc/schemaregistry', tasksOf(ALL, 'prefix', 'header')],
  ['@kafkajs/confluent-schema-registry', tasksOf(AVRO_AND_JSON, 'prefix')],
])('%s', (client, tasks) => {
  describe('registers and writes, and our consumer reads', () => {
    let cluster: TestCluster
    let outcomes: Map<string, Outcome>
    beforeAll(async () => {
      cluster = await startCluster({ schemaRegistry: true })
      outcomes = await doTasks(folder, client, cluster.schemaRegistryUrl, tasks)
    })
    afterAll(() => cluster.close())

    it.each(tasks)('$topic', async (task) => {
      const { record, error } = outcomes.get(task.topic)!
      expect(error).toEqual(ownFault(client, task))
      expect(record.header === null).toBe(task.idIn === 'prefix')
      const headers = record.header === null ? {} : { __value_schema_id: Buffer.from(record.header, 'hex') }
      await using producer = new Producer({ bootstrap: cluster.bootstrap })
      await producer.send(task.topic, { value: Buffer.from(record.value, 'hex'), headers })
      const { typed, value } = ours(task, cluster)
      expect((await cluster.waitForRecords(typed, 1, PATIENTLY))[0].value).toEqual(value)

      // The same schema from our producer is no new version.
      await producer.send(typed, { value })
      expect(
        await registryCall(`${cluster.schemaRegistryUrl}/subjects/${task.topic}-value/versions`),
      ).toEqual([1])
    })
  })

  describe('reads what our producer registers and writes', () => {
    const prefixed = tasks.filter(({ idIn }) => idIn === 'prefix')
    let outcomes: Map<string, Outcome>
    beforeAll(async () => {
      await using cluster = await startCluster({ schemaRegistry: true })
      await using producer = new Producer({ bootstrap: cluster.bootstrap })
      const written: Task[] = []
      for (const task of prefixed) {
        const { typed, value } = ours(task, cluster)
        await producer.send(typed, { value })
        const [raw] = await cluster.waitForRecords(topic(task.topic, { value: bytes() }), 1, PATIENTLY)
        written.push({ ...task, record: { value: Buffer.from(raw.value).toString('hex'), header: null } })
      }
      outcomes = await doTasks(folder, client, cluster.schemaRegistryUrl, written)
    })

    it.each(prefixed)('$topic', (task) => {
      expect(outcomes.get(task.topic)!.error).toEqual(ownFault(client, task))
    })
  })
})

it("kafkajs's add-on reads its own Protobuf, which has a reference and no message indexes", async () => {
  await using cluster = await startCluster({ schemaRegistry: true })
  const tasks = tasksOf(
    [{ format: 'PROTOBUF', name: 'shop.Offer', json: { price: { currency: 'EUR' } } }],
    'prefix',
  )
  const outcomes = await doTasks(
    folder,
    '@kafkajs/confluent-schema-registry',
    cluster.schemaRegistryUrl,
    tasks,
  )
  expect([...outcomes.values()]).toEqual([{ record: { value: '00000000020a050a03455552', header: null } }])
})

it('franz-go registers, compares, configures and deletes in each format, and knows every refusal', async () => {
  await using cluster = await startCluster({ schemaRegistry: true })
  const { stdout } = await run(join(folder, 'franz-go/life'), [cluster.schemaRegistryUrl], { cwd: folder })
  const life = [
    'version 1 type true reference true',
    'look-up true true',
    'text true true',
    'guid true',
    'referenced by true all 2',
    'compatible false reasons true INCOMPATIBLE_SCHEMA',
    'broken INVALID_SCHEMA',
    'level NONE NONE',
    'mode READONLY OPERATION_NOT_PERMITTED',
    'reset <nil> 2 <nil>',
    'too early REFERENCE_EXISTS SUBJECT_NOT_SOFT_DELETED',
    'deleted [1 2] [1 2]',
    'deleted [1] [1]',
    'gone SUBJECT_NOT_FOUND SCHEMA_NOT_FOUND',
  ]
  expect(stdout.trimEnd().split('\n')).toEqual([
    'types 3',
    ...FORMATS.flatMap((format) => life.map((fact) => `${format} ${fact}`)),
  ])
})
