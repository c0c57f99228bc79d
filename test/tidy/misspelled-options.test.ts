/** A misspelled option gives one compile error, whose first line names it. The types are those that were compiled last. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { tsc } from '../rig/tsc.ts'
import { root } from './sources.ts'

const PREAMBLE = `import { Admin, Consumer, json, Producer, startEmbeddedServer, store, stream, string, topic } from '../../packages/cli/dist/index.js'
import type { Output, StandardSchema, Transaction } from '../../packages/cli/dist/index.js'
import { Feed } from '../../packages/feed/dist/index.js'
import { once, type Outbox, type Sql, type SqlPool } from '../../packages/postgres/dist/index.js'
import type { SchemaRegistry } from '../../packages/schemas/dist/index.js'
import { simulate, startCluster, type TestCluster } from '../../packages/testkit/dist/index.js'
import { webhook } from '../../packages/webhook/dist/index.js'
declare const admin: Admin, consumer: Consumer, producer: Producer, tx: Transaction, output: Output, cluster: TestCluster
declare const outbox: Outbox, sql: Sql, pool: SqlPool, registry: SchemaRegistry, schema: StandardSchema<{ price: number }>
const orders = topic('orders', { key: string(), value: json(schema) }), refunds = topic('refunds'), bootstrap = 'host:9092'
const order = { key: 'a', value: { price: 1 } }, counting = { initial: () => 0, add: (count: number) => count + 1 }
`

/** Each call has its misspelled name between stars. */
const CALLS = [
  'new Producer({ bootstrap, *lingerMS*: 1 })',
  "new Consumer({ bootstrap, *groupId*: 'a' })",
  "new Admin({ bootstrap, *clientID*: 'a' })",
  "topic('a', { *vaule*: string() })",
  'json(schema, { *allowNan*: true })',
  "store('a', string(), { *ttl*: 1 })",
  "producer.send('a', { value: 'a', *header*: {} })",
  "producer.send(orders, { key: 'a', *vaule*: { price: 1 } })",
  "producer.send(orders, { key: 'a', value: { *prize*: 1 } })",
  'producer.send(orders, { ...order, retry: { *attemps*: 1 } })',
  'producer.send(orders, order, { *timeout*: 1 })',
  "producer.sendMany('a', [{ value: 'a', *partiton*: 1 }])",
  'producer.sendMany(orders, [order], { *singal*: AbortSignal.abort() })',
  'producer.schedule(orders, order, { *delay*: 1 })',
  "tx.send('a', { value: 'a', *kye*: 'a' })",
  "tx.schedule(orders, order, { cron: '@daily', *timezone*: 'UTC' })",
  'output.send(orders, { ...order, *timeStamp*: 1 })',
  "consumer.read('a', { *form*: 'earliest' })",
  "consumer.read(orders, { from: 'earliest', *untill*: 'end' })",
  "consumer.read([orders, refunds], { from: 'earliest', *partition*: [0] })",
  'consumer.subscribe(orders, { *fromBeginning*: true })',
  'consumer.subscribe(/^a/, { *autocommit*: false })',
  "consumer.run('a', () => {}, { *concurency*: 2 })",
  'consumer.run(orders, ({ value }) => value.price, { *concurency*: 2 })',
  "consumer.run([orders, refunds], ({ topic }) => topic, { *onFailed*: 'skip' })",
  'consumer.run(orders, ({ key }) => key, { retry: { *backoff*: 1 } })',
  'consumer.run(orders, () => {}, { rateLimit: { max: 1, *duration*: 1 } })',
  'consumer.run(orders, () => {}, { breaker: { *failure*: 1 } })',
  'consumer.work(orders, ({ value }) => value, { *attempts*: 3 })',
  'consumer.runBatches(orders, (messages) => messages, { *batchsize*: 3 })',
  'consumer.transform(orders, (_, out) => out, { *store*: [] })',
  'consumer.table(orders, { *singal*: AbortSignal.abort() })',
  "consumer.assign([{ topic: 'a', partition: 0, from: 'earliest', *util*: 'end' }])",
  "consumer.aggregate(orders, { ...counting, window: { *size*: 1 }, to: 'a' })",
  "consumer.join(orders, refunds, { *within*: 1, combine: () => 1, to: 'a' })",
  "consumer.pipeline(stream(orders).to('a'), { *onlate*: () => {} })",
  "stream(orders).aggregate('a', { ...counting, window: { sizeMs: 1 }, *emits*: 'final' })",
  "stream(orders).aggregate('a', { ...counting, *grace*: 1 })",
  "stream(orders).map('a', ({ value }) => value, { *concurency*: 2 })",
  "stream(orders).deduplicate('a', { id: ({ key }) => key, *within*: 1 })",
  'consumer.deadLetters().redrive({ *filters*: () => true })',
  "consumer.jobs(orders).list({ state: 'waiting', *limt*: 1 })",
  'admin.createTopics([{ name: orders, *numPartitions*: 1 }])',
  'admin.createTopics([orders], { *ifNotExist*: true })',
  'admin.describeTopics([orders], { *timeout*: 1 })',
  'startEmbeddedServer({ *setings*: {} })',
  'startCluster({ *broker*: 3 })',
  'startCluster({ secure: true, *broker*: 3 })',
  'simulate({ *sead*: 1 }, () => {})',
  'cluster.createTopic(orders, { *replicationfactor*: 1 })',
  'cluster.waitForRecords(orders, 1, { *timeout*: 1 })',
  'new Feed(consumer, orders, { *lagMaximum*: 1 })',
  'outbox.send(sql, orders, { ...order, *header*: {} })',
  "once(pool, 'a', (client) => client, { *tabel*: 'a' })",
  'registry.json(schema, { *normalise*: true })',
  "webhook({ url: '', secret: '', *header*: {} })",
]
const FIRST_LINE_LENGTH_MAX = 350

let output = ''

beforeAll(() => {
  mkdirSync(join(root, '.cache'), { recursive: true })
  const directory = mkdtempSync(join(root, '.cache/misspelled-'))
  try {
    writeFileSync(join(directory, 'calls.mts'), PREAMBLE + CALLS.join('\n').replaceAll('*', ''))
    const flags =
      '--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --lib esnext --types node'
    output = tsc([...flags.split(' '), '--checkers', '1', 'calls.mts'], directory).stdout
  } finally {
    rmSync(directory, { recursive: true })
  }
})

it.each(CALLS)('%s', (call) => {
  const line = PREAMBLE.split('\n').length + CALLS.indexOf(call)
  const errors = output.split('\n').filter((text) => text.startsWith(`calls.mts(${line},`))
  expect(errors).toEqual([expect.stringMatching(`[' ]${call.split('*')[1]}[':]`)])
  expect(errors[0]!.length).toBeLessThan(FIRST_LINE_LENGTH_MAX)
})

it('has no other errors', () => {
  expect(output.match(/error TS/g)).toHaveLength(CALLS.length)
})
