/** The calls accept the same names: for the ends of a log, for a topic's settings, and for typed topics. */
import { Admin, string, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { Producer } from '@millrace/producer-client'
import { simulate } from '@millrace/testkit'
import { describe, expect, it } from 'vitest'

const orders = topic('orders', { value: string() })
const FIRST = { topic: 'orders', partition: 0 }

/** Runs a test on a topic that has the record `old`. It fails if a client warns of an option. */
function withOrders(test) {
  return simulate({ seed: 1 }, async (sim) => {
    const warnings: string[] = []
    const ignore = () => {}
    const log = { debug: ignore, info: ignore, error: ignore, warn: (_, text) => void warnings.push(text) }
    const options = { bootstrap: sim.bootstrap, log }
    await sim.createTopic(orders)
    await using producer = new Producer(options)
    await using admin = new Admin(options)
    await using consumer = new Consumer({ ...options, group: 'billing' })
    await producer.send(orders, { value: 'old' })
    await test({ sim, options, admin, consumer, sendNew: () => producer.send(orders, { value: 'new' }) })
    expect(warnings.filter((text) => text.includes('has no option'))).toEqual([])
  })
}

async function firstValue(reader, sendNew) {
  await reader.connect()
  await sendNew()
  return String((await reader.messages().next()).value.value)
}

describe.each([
  ['earliest', 'old'],
  ['latest', 'new'],
])('%s starts at the %s record', (from, expected) => {
  it.each([
    ['read', (consumer) => consumer.read(orders, { from })],
    ['assign', (consumer) => consumer.assign([{ ...FIRST, from }])],
    ['subscribe', (consumer) => consumer.subscribe(orders, { from })],
  ])('in %s', (_, open) =>
    withOrders(async ({ consumer, sendNew }) =>
      expect(await firstValue(open(consumer), sendNew)).toBe(expected),
    ),
  )

  it.each(['run', 'work', 'transform'])('in %s', (method) =>
    withOrders(async ({ sim, consumer, sendNew }) => {
      const values: string[] = []
      await consumer[method](orders, ({ value }) => void values.push(value), { from }).ready
      await sendNew()
      await sim.waitFor(() => values.includes('new'))
      expect(values[0]).toBe(expected)
    }),
  )

  it.each([
    ['seek', 0, (reader) => reader.seek(0, from)],
    ['offsetReset', 99, () => {}],
  ])('in %s', (_, offset, move) =>
    withOrders(async ({ sim, options, sendNew }) => {
      await using consumer = new Consumer({ ...options, offsetReset: from })
      const reader = consumer.read(orders, { from: { offset } })
      await reader.connect()
      move(reader)
      const next = reader.messages().next()
      await sim.sleep(2000)
      await sendNew()
      expect((await next).value.value).toBe(expected)
    }),
  )

  it('in listOffsets', () =>
    withOrders(async ({ admin }) => {
      const [found] = await admin.listOffsets([{ ...FIRST, at: from }])
      expect(found.offset).toBe(expected === 'old' ? 0 : 1)
    }))

  it('in a feed', () =>
    withOrders(async ({ consumer }) => {
      await using feed = new Feed(consumer, orders)
      const response = await feed.respond(new Request(`http://feed/?offset=${from}`), { filter: () => true })
      expect(response.status).toBe(200)
      expect((await response.text()).includes('old')).toBe(expected === 'old')
    }))
})

it.each(['beginning', 'end'])('every call rejects %s as a start', (from) =>
  withOrders(async ({ options, admin, consumer }) => {
    const reader = consumer.read(orders, { from: 'earliest' })
    await reader.connect()
    for (const call of [
      () => consumer.read(orders, { from }),
      () => consumer.assign([{ ...FIRST, from }]),
      () => consumer.subscribe(orders, { from }),
      ...['run', 'work', 'transform'].map((method) => () => consumer[method](orders, () => {}, { from })),
      () => reader.seek(0, from),
      () => new Consumer({ ...options, offsetReset: from }),
    ])
      expect(call).toThrow(/must be 'earliest'/)
    await expect(admin.listOffsets([{ ...FIRST, at: from }])).rejects.toThrow(/must be 'earliest'/)
    await using feed = new Feed(consumer, orders)
    const response = await feed.respond(new Request(`http://feed/?offset=${from}`), { filter: () => true })
    expect(response.status).toBe(400)
  }),
)

it.each(['end', 'latest'])('a reader stops at %s', (until) =>
  withOrders(async ({ consumer }) => {
    const range = { from: 'earliest', until }
    for (const reader of [consumer.read(orders, range), consumer.assign([{ ...FIRST, ...range }])])
      expect(await Array.fromAsync(reader)).toHaveLength(1)
  }),
)

it('Admin takes a typed topic for every topic name', () =>
  withOrders(async ({ admin }) => {
    const [trips, fares] = [topic('trips'), topic('fares')]
    const place = { topic: orders, partition: 0 }
    await admin.createTopics([trips, { name: fares, partitions: 2 }, { ...topic('stops'), partitions: 3 }])
    await admin.createPartitions([{ name: trips, totalPartitions: 4 }])
    const described = await admin.describeTopics([trips, fares, 'stops'])
    expect(described.map(({ partitions }) => partitions.length)).toEqual([4, 2, 3])
    await admin.alterConfigs([{ type: 'topic', name: trips, set: { 'retention.ms': '5' } }])
    const configs = await admin.describeConfigs([{ type: 'topic', name: trips }], { names: ['retention.ms'] })
    expect(configs).toMatchObject([{ name: 'trips', configs: [{ value: '5' }] }])
    expect((await admin.describeReplicas([orders])).replicas).toMatchObject([FIRST])
    expect(await admin.listOffsets([{ ...place, at: 'latest' }])).toMatchObject([{ ...FIRST, offset: 1 }])
    expect(await admin.describeProducers([place])).toMatchObject([FIRST])
    await admin.alterGroupOffsets('audit', [{ ...place, offset: 1 }])
    expect(await admin.listGroupOffsets('audit')).toMatchObject([{ ...FIRST, offset: 1 }])
    await admin.deleteGroupOffsets('audit', [place])
    expect(await admin.deleteRecords([{ ...place, before: 'latest' }])).toEqual([
      { ...FIRST, logStartOffset: 1 },
    ])
    await admin.deleteTopics([trips, fares, 'stops'])
    const left = await admin.listTopics()
    expect(left.filter(({ isInternal }) => !isInternal)).toMatchObject([{ name: 'orders' }])
  }))

it('a dead-letter topic can be a typed topic', () =>
  withOrders(async ({ sim, consumer }) => {
    const dead = topic('dead', { value: string() })
    consumer.run(orders, () => Promise.reject(new Error('no')), { onFailure: { deadLetter: dead } })
    expect(await sim.waitForRecords(dead, 1)).toMatchObject([{ value: 'old' }])
    expect(await consumer.deadLetters({ topic: dead }).count()).toMatchObject({ total: 1 })
  }))

it.each(['settings', 'config'])("the testkit takes %s for a cluster, and Admin's names for a topic", (name) =>
  simulate({ seed: 1, brokers: 3, [name]: { 'log.retention.bytes': 7 } }, async (sim) => {
    await sim.createTopic(orders, { replicationFactor: 2, configs: { 'retention.ms': '5' } })
    await using admin = new Admin({ bootstrap: sim.bootstrap })
    const [{ partitions }] = await admin.describeTopics([orders])
    const names = ['retention.bytes', 'retention.ms']
    const [{ configs }] = await admin.describeConfigs([{ type: 'topic', name: orders }], { names })
    expect(partitions[0].replicas).toHaveLength(2)
    expect(configs.map(({ value }) => value).toSorted()).toEqual(['5', '7'])
  }),
)
