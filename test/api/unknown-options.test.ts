/** Every public call that takes options rejects an unknown one. */
import { Writable } from 'node:stream'
import { Admin, int64, json, string, topic } from '@millrace/client'
import { Consumer, store, stream } from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { once, Outbox } from '@millrace/postgres'
import { Producer } from '@millrace/producer-client'
import { SchemaRegistry } from '@millrace/schemas'
import { startCluster as startServers, startEmbeddedServer, startServer } from '@millrace/server/embedded'
import { simulate, startCluster } from '@millrace/testkit'
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest'
import { MillraceModule, MillraceTransport } from '../../packages/nestjs/src/index.ts'
import { webhook } from '../../packages/webhook/src/index.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const cluster = await startCluster()
const { bootstrap } = cluster
await cluster.createTopic('orders')
const handler = () => {}
const record = { value: 'a' }
const signal = AbortSignal.abort()
const counting = { initial: () => 0, add: (count) => count + 1 }
const windowed = { ...counting, window: { sizeMs: 1000 }, to: 'counts' }
const sql = { query: async () => ({ rows: [] }) }
const database = { ...sql, transaction: async (body) => await body(sql) }
const sasl = { mechanism: 'plain', username: 'a', password: 'b' }
const registry = new SchemaRegistry()
const avro = { type: 'record', name: 'A', fields: [] }
const START = { from: 'earliest' }

let opened: AsyncDisposable[] = []
let count = 0

const open = (resource) => (opened.push(resource), resource)
const producer = (more = {}) => open(new Producer({ bootstrap, transactionalId: `id-${count}`, ...more }))
const consumer = (more = {}) => open(new Consumer({ bootstrap, group: `group-${count}`, ...more }))
const admin = (more = {}) => open(new Admin({ bootstrap, ...more }))
const run = (options) => consumer().run('orders', handler, options)
const outbox = (more = {}) => new Outbox({ name: 'shop', ...more })
const pipeline = (addStep) => consumer().pipeline(addStep(stream('orders')).to('counts'))

/** The methods of `Admin` whose last parameter before the options has a default, and so does not count in `length`. */
const WITH_DEFAULT = [
  'listPartitionReassignments',
  'describeAcls',
  'describeScramUsers',
  'describeClientQuotas',
]
const ADMIN_CALLS = Object.getOwnPropertyNames(Admin.prototype)
  .filter((name) => name !== 'constructor' && name !== 'close')
  .map((name) => {
    const others = Array.from(
      { length: Admin.prototype[name].length + Number(WITH_DEFAULT.includes(name)) },
      () => [],
    )
    return [name, (typo) => admin()[name](...others, { signal, ...typo })]
  })

/** The name in the error, and a call, whose other arguments may be only stand-ins. */
const CALLS = [
  ['Admin', admin],
  ['sasl', (typo) => admin({ sasl: { ...sasl, ...typo } })],
  ['ssl', (typo) => admin({ ssl: typo })],
  ...ADMIN_CALLS,
  ['an item of createTopics', (typo) => admin().createTopics([{ name: 'a', ...typo }], { signal })],
  [
    'an item of createPartitions',
    (typo) => admin().createPartitions([{ name: 'a', totalPartitions: 2, ...typo }], { signal }),
  ],
  [
    'an item of alterConfigs',
    (typo) => admin().alterConfigs([{ type: 'topic', name: 'a', ...typo }], { signal }),
  ],
  ['topic', (typo) => topic('a', typo)],
  ['int64', int64],
  ['json', (typo) => json({ '~standard': { version: 1, validate: (value) => ({ value }) } }, typo)],
  ['store', (typo) => store('a', string(), typo)],
  ['Producer', producer],
  ...['connect', 'flush', 'close'].map((name) => [name, (typo) => producer()[name](typo)]),
  ['send', (typo) => producer().send('orders', record, typo)],
  ['sendMany', (typo) => producer().sendMany('orders', [], typo)],
  ['cancelScheduled', (typo) => producer().cancelScheduled('orders', 'a', { signal, ...typo })],
  ['transaction', (typo) => producer().transaction(handler, typo)],
  ['send', (typo) => producer().transaction((tx) => tx.send('orders', record, typo))],
  ['sendMany', (typo) => producer().transaction((tx) => tx.sendMany('orders', [], typo))],
  ['a record', (typo) => producer().send('orders', { ...record, ...typo })],
  ['a record', (typo) => producer().sendMany('orders', [record, { ...record, ...typo }])],
  ['a record', (typo) => producer().schedule('later', { ...record, ...typo }, { delayMs: 1 })],
  ['a record', (typo) => outbox().send(sql, 'orders', { ...record, ...typo })],
  ['retry', (typo) => producer().send('orders', { ...record, retry: typo })],
  ['Consumer', consumer],
  ['scheduler', (typo) => consumer({ scheduler: typo })],
  ['connect', (typo) => consumer().connect(typo)],
  ['read', (typo) => consumer().read('orders', { ...START, ...typo })],
  ['assign', (typo) => consumer().assign([], typo)],
  ['an item of assign', (typo) => consumer().assign([{ topic: 'orders', partition: 0, ...START, ...typo }])],
  [
    'pipeTo',
    (typo) =>
      consumer()
        .read('orders', { ...START, signal })
        .pipeTo(new Writable().on('error', handler), typo),
  ],
  ['table', (typo) => consumer().table(topic('orders'), typo)],
  ...['subscribe', 'runScheduler', 'jobs'].map((name) => [name, (typo) => consumer()[name]('orders', typo)]),
  ...['run', 'runBatches', 'work', 'transform'].map((name) => [
    name,
    (typo) => consumer()[name]('orders', handler, typo),
  ]),
  ['retry', (typo) => run({ retry: typo })],
  ['rateLimit', (typo) => run({ rateLimit: { max: 1, perMs: 1, ...typo } })],
  ['breaker', (typo) => run({ breaker: { check: handler, ...typo } })],
  ['onFailure', (typo) => run({ onFailure: { deadLetter: 'dead', ...typo } })],
  ['aggregate', (typo) => consumer().aggregate('orders', { ...windowed, ...typo })],
  ['window', (typo) => consumer().aggregate('orders', { ...windowed, window: { sizeMs: 1000, ...typo } })],
  ['join', (typo) => consumer().join('orders', 'b', { withinMs: 1, combine: handler, to: 'c', ...typo })],
  ['pipeline', (typo) => consumer().pipeline(stream('orders').to('counts'), typo)],
  [
    'query',
    (typo) =>
      consumer()
        .aggregate('orders', windowed)
        .query('a', 'a', { signal, ...typo }),
  ],
  [
    'queryWindows',
    (typo) =>
      consumer()
        .aggregate('orders', windowed)
        .queryWindows('a', { signal, ...typo }),
  ],
  ...['counts', 'pause', 'resume', 'isPaused'].map((name) => [
    name,
    (typo) =>
      consumer()
        .jobs('orders')
        [name]({ signal, ...typo }),
  ]),
  [
    'list',
    (typo) =>
      consumer()
        .jobs('orders')
        .list({ state: 'waiting', signal, ...typo }),
  ],
  [
    'get',
    (typo) =>
      consumer()
        .jobs('orders')
        .get('a', { signal, ...typo }),
  ],
  ...['status', 'list'].map((name) => [name, (typo) => consumer().scheduled('orders')[name](typo)]),
  ...['sendNow', 'cancel', 'cancelByOwner'].map((name) => [
    name,
    (typo) => consumer().scheduled('orders')[name]('a', typo),
  ]),
  ['deadLetters', (typo) => consumer().deadLetters(typo)],
  ...['count', 'enable'].map((name) => [
    name,
    (typo) =>
      consumer()
        .deadLetters()
        [name]({ signal, ...typo }),
  ]),
  ['list', (typo) => consumer().deadLetters().list(typo).next()],
  ['get', (typo) => consumer().deadLetters().get({ partition: 0, offset: 0 }, typo)],
  ['Feed', (typo) => new Feed(consumer(), 'orders', typo)],
  ['Outbox', outbox],
  ["an outbox's cluster", (typo) => outbox({ cluster: { bootstrap, ...typo } })],
  [
    'relay',
    (typo) =>
      outbox()
        .relay({ bootstrap, pool: database, ...typo })
        .close(),
  ],
  ['once', (typo) => once(database, 'a', handler, typo)],
  ['SchemaRegistry', (typo) => new SchemaRegistry(typo)],
  ['auth', (typo) => new SchemaRegistry({ url: `http://${bootstrap}`, auth: { token: handler, ...typo } })],
  ['registry.avro', (typo) => registry.avro(avro, typo)],
  ['registry.json', (typo) => registry.json({ type: 'string' }, typo)],
  ['forRootAsync', (typo) => MillraceModule.forRootAsync({ useFactory: handler, ...typo })],
  ['health', (typo) => new MillraceTransport({ bootstrap }).health(typo)],
  ['startEmbeddedServer', async (typo) => open(await startEmbeddedServer(typo))],
  ['startServer', (typo) => startServer({ settings: { 'node.id': 'none' }, ...typo })],
  ['startCluster', (typo) => startServers({ brokers: -1, ...typo })],
  ['startCluster', (typo) => startCluster({ brokers: -1, ...typo })],
  ['createTopic', (typo) => cluster.createTopic('other', typo)],
  ['waitForRecords', (typo) => cluster.waitForRecords('orders', 0, typo)],
  ['consumerReady', (typo) => cluster.consumerReady('none', { timeoutMs: 1, ...typo })],
  ['advanceEventTime', (typo) => cluster.advanceEventTime({ timeoutMs: 1, ...typo })],
  ['simulate', (typo) => simulate(typo, handler)],
  ['start', (typo) => simulate({}, (sim) => sim.start('a', handler, typo))],
  ['waitFor', (typo) => simulate({}, (sim) => sim.waitFor(() => true, typo))],
  ['chaos', (typo) => simulate({}, (sim) => sim.chaos({ durationMs: 0, ...typo }))],
  ['tls', (typo) => admin({ tls: typo })],
  ['an ACL filter', (typo) => admin().deleteAcls([typo])],
  ["a quota's entity", (typo) => admin().describeClientQuotas(typo)],
  ['a user', (typo) => admin().setScramUsers([{ name: 'a', password: 'b', ...typo }])],
  ['schedule', (typo) => producer().schedule('later', record, { delayMs: 1, ...typo })],
  ...['plan', 'redrive', 'planDiscard', 'discard'].map((name) => [
    name,
    (typo) => consumer().deadLetters()[name](typo),
  ]),
  ['stream', (typo) => stream('orders', typo)],
  ...['map', 'keyBy'].map((name) => [name, (typo) => pipeline((steps) => steps[name]('a', handler, typo))]),
  ...['deduplicate', 'process'].map((name) => [name, (typo) => pipeline((steps) => steps[name]('a', typo))]),
  ['aggregate without a window', (typo) => pipeline((steps) => steps.aggregate('a', typo))],
  ['join', (typo) => pipeline((steps) => steps.join('a', stream('b'), typo))],
  ['joinTable', (typo) => pipeline((steps) => steps.joinTable('a', topic('b'), typo))],
  ['webhook', webhook],
]

beforeEach(() => void count++)
afterEach(async () => {
  await Promise.allSettled(opened.map((resource) => resource[Symbol.asyncDispose]()))
  opened = []
})
afterAll(() => cluster.close())

it.each(CALLS)('%s rejects an unknown option', async (what, call) => {
  await expect(async () => await call({ qqqq: 1 })).rejects.toThrow(`${what} has no option qqqq`)
})

it('a method that returns a promise rejects, and does not throw', async () => {
  const typo = { qqqq: 1 }
  const calls = [admin().listTopics(typo), producer().flush(typo), producer().send('orders', record, typo)]
  await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject({ code: 'CONFIG' })))
})

it("a transform's output rejects an unknown field", async () => {
  await producer().send('inputs', record)
  const misspell = (_, output) => output.send('outputs', { ...record, haeders: {} })
  const { done } = consumer().transform('inputs', misspell, { retry: { attempts: 1 } })
  await expect(done).rejects.toThrow('a record has no option haeders: did you mean headers?')
})

it("the clients' own calls pass no unknown option", async () => {
  const counts = store('counts', json())
  await producer().schedule('reminders', { key: 'a', value: 'a' }, { delayMs: 1 })
  const remind = (message, output, { state }) => (state.set(counts, 1), output.send('reminded', message))
  consumer().transform('reminders', remind, { stores: [counts] })
  expect(await cluster.waitForRecords('reminded', 1, { timeoutMs: WAIT_MS })).toHaveLength(1)
})

it('an unknown type of election is rejected', async () => {
  await expect(admin().electLeaders('UNCLEAN', null)).rejects.toThrow(`or 'unclean', not "UNCLEAN"`)
})

it('a record that was read from a topic can be sent on', async () => {
  await producer().send('originals', record)
  const [read] = await cluster.records('originals')
  expect(await producer().send('copies', read)).toMatchObject({ offset: 0 })
})

it.each([
  ['brokers', 'did you mean bootstrap?', admin],
  ['groupId', 'did you mean group?', consumer],
  ['group.id', 'did you mean group?', consumer],
  ['auto.offset.reset', 'did you mean offsetReset?', consumer],
  ['sessionTimeout', 'did you mean sessionTimeoutMs?', consumer],
  ['fromBeginning', "pass from: 'earliest' to read, subscribe or run", consumer],
  ['fromBeginning', "did you mean from: 'earliest'?", run],
  ['partitionsConsumedConcurrently', 'did you mean concurrency?', run],
  ['limiter', 'did you mean rateLimit?', run],
  ['attempts', 'did you mean retry: { attempts }?', run],
  ['groupId', 'set group on the Consumer', run],
  ['backoff', 'did you mean backoffMs?', (typo) => run({ retry: typo })],
  ['idempotent', 'did you mean enableIdempotence?', producer],
  [
    'delay',
    'to send a record later, use producer.schedule',
    (typo) => producer().send('orders', record, typo),
  ],
  ['numPartitions', 'did you mean partitions?', (typo) => cluster.createTopic('another', typo)],
])('%s from another library gets the hint "%s"', async (name, hint, call) => {
  await expect(async () => await call({ [name]: 1 })).rejects.toThrow(`no option ${name}: ${hint}`)
})
