/** With default settings, nothing expires before its readers had their chance, and no reader passes a gap. */
import { Admin, string, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { simulate, type SimulateOptions } from '../../src/index.ts'

const DAY_MS = 86_400_000
const ORDERS = { topic: 'orders', partition: 0 }
const log = { debug() {}, info() {}, warn() {}, error() {} }
/** Only makes the checks more frequent, and the cluster cheaper. */
const config = {
  'log.retention.check.interval.ms': 1000,
  'log.cleaner.backoff.ms': 1000,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
}

function withCluster(body, options: SimulateOptions = {}) {
  return simulate({ seed: 1, brokers: 1, config, ...options }, async (sim) => {
    const client = { bootstrap: sim.bootstrap, log }
    await using admin = new Admin(client)
    await using producer = new Producer(client)
    await body({
      sim,
      admin,
      client,
      send: (...records) => producer.sendMany('orders', records),
      stored: async () => (await sim.records('orders')).map(({ value }) => value && String(value)),
      async passDays(days: number) {
        await sim.fastForward(days * DAY_MS)
        await sim.sleep(2000)
      },
      /** Runs the group for a moment. @returns what it has handled, and then the error that stopped it */
      async consume(runOptions = {}, method = 'run', consumerOptions = {}) {
        await using consumer = new Consumer({ ...client, group: 'billing', ...consumerOptions })
        const seen = []
        const run = consumer[method](
          'orders',
          ({ value }) => void seen.push(value && String(value)),
          runOptions,
        )
        run.done.catch((error) => seen.push(error.message))
        await run.ready.catch(() => undefined)
        await sim.sleep(1000)
        return seen
      },
    })
  })
}

const RESET = expect.stringContaining(
  '`millrace group reset-offsets billing --topic orders:0 --to earliest --execute`',
)

it('imported records stay for one retention, which compaction does not renew', () =>
  withCluster(async ({ sim, send, stored, passDays }) => {
    await sim.createTopic('orders', { configs: { 'cleanup.policy': 'compact,delete' } })
    await send({ key: 'a', value: 'old', timestamp: 1000 }, { key: 'a', value: 'new', timestamp: 2000 })
    await passDays(3)
    await send({ key: 'b', value: 'today' })
    await passDays(3)
    expect(await stored()).toEqual(['new', 'today'])
    await passDays(1.1)
    expect(await stored()).toEqual(['today'])
  }))

it('a replica that is copied neither shortens nor renews the retention of an import', () =>
  withCluster(
    async ({ sim, admin, send, stored, passDays }) => {
      await admin.createTopics([{ name: 'orders', assignments: [[1]] }])
      await send({ value: 'old', timestamp: 1000 })
      await passDays(5)
      await admin.alterPartitionReassignments([{ ...ORDERS, replicas: [2] }])
      await sim.waitFor(async () => (await admin.describeTopics(['orders']))[0].partitions[0].leader === 2)
      await passDays(1)
      expect(await stored()).toEqual(['old'])
      await passDays(1.1)
      expect(await stored()).toEqual([])
    },
    { brokers: 2 },
  ))

it.each(['run', 'transform'])(
  'a %s stops at deleted records, but not at a deleted transaction marker',
  (method) =>
    withCluster(async ({ admin, client, send, consume }) => {
      await using writer = new Producer({ ...client, transactionalId: 'writer' })
      await writer.transaction((transaction) => transaction.send('orders', { value: 'a' }))
      expect(await consume({}, method)).toEqual(['a'])
      await admin.deleteRecords([{ ...ORDERS, before: 2 }])
      await send({ value: 'b' })
      expect(await consume({}, method)).toEqual(['b'])
      await send({ value: 'c' }, { value: 'd' })
      await admin.deleteRecords([{ ...ORDERS, before: 4 }])
      expect(await consume({ from: 'latest' }, method)).toEqual([RESET])
    }),
)

it('a manual commit passes the markers and aborted records after its message, but no other message', () =>
  withCluster(async ({ sim, admin, client, send }) => {
    await sim.createTopic('orders')
    await using writer = new Producer({ ...client, transactionalId: 'writer' })
    await using consumer = new Consumer({ ...client, group: 'billing' })
    const reader = consumer.subscribe('orders', { commit: 'manual' })
    const committed = async () => (await admin.listGroupOffsets('billing'))[0].offset
    const loop = (async () => {
      for await (const message of reader) if (String(message.value) === 'a') await reader.commit(message)
    })()
    await writer.transaction((transaction) => transaction.send('orders', { value: 'a' }))
    await sim.sleep(6000)
    expect(await committed()).toBe(2)
    const aborted = writer.transaction(async (transaction) => {
      await transaction.send('orders', { value: 'aborted' })
      await sim.sleep(100)
      throw new Error('abort')
    })
    await expect(aborted).rejects.toThrow('abort')
    await sim.sleep(6000)
    expect(await committed()).toBe(4)
    await send({ value: 'uncommitted' })
    await writer.transaction((transaction) => transaction.send('orders', { value: 'uncommitted' }))
    await sim.sleep(6000)
    expect(await committed()).toBe(4)
    await writer.transaction((transaction) => transaction.send('orders', { value: 'a' }))
    await sim.sleep(200)
    await reader.close()
    await loop
    expect(await committed()).toBe(9)
  }))

it.each(['earliest', 'latest'])('a reader from %s that has read nothing yet still stops at a gap', (from) =>
  withCluster(async ({ sim, admin, client, send }) => {
    await sim.createTopic('orders')
    await using consumer = new Consumer(client)
    const reader = consumer.read('orders', { from })
    const next = reader
      .messages()
      .next()
      .catch((error) => error)
    await sim.sleep(1000)
    reader.pause()
    await send({ value: 'a' }, { value: 'b' })
    await admin.deleteRecords([{ ...ORDERS, before: 1 }])
    reader.resume()
    expect(await next).toMatchObject({ code: 'OFFSET_OUT_OF_RANGE', offset: 0 })
  }),
)

it("from: 'latest' reads a partition that was added after a reset from its beginning", () =>
  withCluster(async ({ sim, admin, send, consume }) => {
    await send({ value: 'skipped' })
    await admin.alterGroupOffsets('billing', [{ ...ORDERS, offset: 1 }])
    await admin.createPartitions([{ name: 'orders', totalPartitions: 2 }])
    await sim.sleep(1000)
    await send({ partition: 1, value: 'added' })
    expect(await consume({ from: 'latest' })).toEqual(['added'])
  }))

it.each(['earliest', 'latest'])(
  'a group from %s stops at a gap in a partition that was added while it was stopped',
  (from) =>
    withCluster(async ({ sim, admin, send, consume }) => {
      await sim.createTopic('orders')
      await consume({ from })
      await admin.createPartitions([{ name: 'orders', totalPartitions: 2 }])
      await sim.sleep(1000)
      await send({ partition: 1, value: 'deleted' }, { partition: 1, value: 'kept' })
      await admin.deleteRecords([{ topic: 'orders', partition: 1, before: 1 }])
      await send({ partition: 0, value: 'other' })
      const failure = expect.stringContaining('orders-1 has no offset 0')
      expect(await consume({ from })).toContainEqual(failure)
      expect(await consume({ from })).toContainEqual(failure)
      await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 1, offset: 1 }])
      expect(await consume({ from })).toContain('kept')
    }),
)

it('a group stops at a gap in a partition that was added after a reset', () =>
  withCluster(async ({ sim, admin, send, consume }) => {
    await sim.createTopic('orders', { partitions: 10 })
    await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 9, offset: 0 }])
    await admin.createPartitions([{ name: 'orders', totalPartitions: 11 }])
    await sim.sleep(1000)
    await send({ partition: 10, value: 'deleted' }, { partition: 10, value: 'kept' })
    await admin.deleteRecords([{ topic: 'orders', partition: 10, before: 1 }])
    expect(await consume()).toEqual([expect.stringContaining('orders-10 has no offset 0')])
  }))

it.each([
  [0, ['a', 'b']],
  [1, [RESET]],
])("from: 'latest' passes nothing in a recreated topic that starts at offset %i", (before, expected) =>
  withCluster(async ({ sim, admin, send, consume }) => {
    await send({ value: 'old' })
    await consume({ from: 'latest' })
    await admin.deleteTopics(['orders'])
    await sim.createTopic('orders')
    await send({ value: 'a' }, { value: 'b' })
    await admin.deleteRecords([{ ...ORDERS, before }])
    expect(await consume({ from: 'latest' })).toEqual(expected)
  }),
)

volumeTest(
  'groups continue at their expired offsets, and stop at a gap until they are reset or deleted',
  () =>
    withCluster(
      async ({ sim, admin, send, consume, passDays }) => {
        const start = (group, method = 'run') => consume({ from: 'latest' }, method, { group })
        await sim.createTopic('orders', { configs: { 'retention.ms': '-1' } })
        for (const group of ['billing', 'deleted']) await start(group)
        await send({ value: 'a' })
        for (const method of ['run', 'transform']) await start(method, method)
        await send({ value: 'b' })
        await admin.deleteRecords([{ ...ORDERS, before: 1 }])
        await passDays(31)
        // Settled time takes an hour for the first jump of the clock, and another for the later ones.
        await sim.sleep(7_300_000)
        expect(await admin.listGroups()).toEqual([])

        for (const method of ['run', 'transform']) expect(await start(method, method)).toEqual(['b'])
        expect(await start('billing')).toEqual([RESET])
        expect(await admin.listGroupOffsets('billing')).toMatchObject([{ offset: 0 }])
        await admin.alterGroupOffsets('billing', [{ ...ORDERS, offset: 1 }])
        expect(await start('billing')).toEqual(['b'])
        await admin.deleteGroups(['deleted'])
        expect(await start('deleted')).toEqual([])
      },
      {
        config: {
          'offsets.topic.num.partitions': 1,
          'transaction.state.log.num.partitions': 1,
          'offsets.retention.check.interval.ms': 60_000,
        },
        timeLimitMs: 3 * 3_600_000,
      },
    ),
)

it.each(['read_committed', 'read_uncommitted'])(
  'a %s group passes deleted markers, and deleted aborted records unless it reads them',
  (isolationLevel) =>
    withCluster(async ({ sim, admin, client, send, consume, passDays }) => {
      await using writer = new Producer({ ...client, transactionalId: 'writer' })
      await writer.transaction((transaction) => transaction.send('orders', { value: 'a' }))
      await admin.alterGroupOffsets('billing', [{ ...ORDERS, offset: 1 }])
      await admin.alterGroupOffsets('behind', [{ ...ORDERS, offset: 0 }])
      await passDays(8)
      const aborted = writer.transaction(async (transaction) => {
        await transaction.send('orders', { value: 'aborted' })
        await sim.sleep(100)
        throw new Error('abort')
      })
      await expect(aborted).rejects.toThrow('abort')
      await sim.sleep(100)
      await passDays(8)
      await sim.kill(1)
      await sim.restart(1)
      await send({ value: 'b' })
      expect(await consume({}, 'run', { isolationLevel })).toEqual([
        isolationLevel === 'read_committed' ? 'b' : RESET,
      ])
      expect(await consume({}, 'run', { isolationLevel, group: 'behind' })).toEqual([
        expect.stringContaining('has no offset 0'),
      ])
    }),
)

it('an old partition without an offset starts at its oldest record', () =>
  withCluster(async ({ sim, admin, client, send, consume }) => {
    await sim.createTopic('orders', { partitions: 2 })
    await send({ partition: 0, value: 'a' }, { partition: 1, value: 'deleted' })
    await admin.deleteRecords([{ topic: 'orders', partition: 1, before: 1 }])
    await using consumer = new Consumer({ ...client, group: 'billing' })
    const reader = consumer.subscribe('orders', { commit: 'manual' })
    await reader.commit((await reader.messages().next()).value)
    await reader.close()
    expect(await admin.listGroupOffsets('billing')).toHaveLength(1)
    await send({ partition: 1, value: 'b' })
    expect(await consume()).toEqual(['b'])
  }))

it('a reader that misses a tombstone fails, and a new reader is not affected', () =>
  withCluster(
    async ({ sim, admin, client, send, stored, consume, passDays }) => {
      await sim.createTopic('orders', { configs: { 'cleanup.policy': 'compact' } })
      await send({ key: 'a', value: '1' })
      expect(await consume()).toEqual(['1'])
      await using consumer = new Consumer(client)
      const paused = consumer.read(topic('orders', { key: string(), value: string() }), { from: 'earliest' })
      const messages = paused.messages()
      await messages.next()
      paused.pause()
      await send({ key: 'a', value: null })
      await passDays(8)
      await send({ key: 'b', value: '2' })
      await sim.sleep(12_000)
      await passDays(29)
      expect(await stored()).toEqual([null, '2'])
      await passDays(2)
      expect(await stored()).toEqual(['2'])

      expect(await consume()).toEqual([RESET])
      paused.resume()
      await expect(messages.next()).rejects.toThrow('has dropped tombstones after offset 1')
      await admin.alterGroupOffsets('billing', [{ ...ORDERS, offset: 0 }])
      expect(await consume()).toEqual(['2'])
    },
    // The offsets stay, as they do while a member keeps failing at one message.
    { config: { ...config, 'offsets.retention.minutes': 100 * 1440 } },
  ))

sampledTests(1, [1, 2])('a dropped transaction marker is not a missed tombstone, on broker %i', (broker) =>
  withCluster(
    async ({ sim, admin, client, consume, passDays }) => {
      const configs = {
        'cleanup.policy': 'compact',
        'delete.retention.ms': '1000',
        'segment.ms': '3600000',
        'min.cleanable.dirty.ratio': '0.01',
      }
      await admin.createTopics([{ name: 'orders', assignments: [[1]], configs }])
      await using writer = new Producer({ ...client, transactionalId: 'writer' })
      const put = (value) =>
        writer.transaction((transaction) => transaction.send('orders', { key: 'a', value }))
      await put('0')
      expect(await consume()).toEqual(['0'])
      for (const value of ['1', '2', '3', '4']) {
        await put(value)
        await sim.sleep(12_000)
        await passDays(0.1)
      }
      await admin.alterPartitionReassignments([{ ...ORDERS, replicas: [broker] }])
      await sim.waitFor(
        async () => (await admin.describeTopics(['orders']))[0].partitions[0].leader === broker,
      )
      expect((await consume()).at(-1)).toBe('4')
    },
    { brokers: broker },
  ),
)

it('tombstones stay as long as offsets, but one day in internal topics', () =>
  withCluster(async ({ sim, admin }) => {
    await sim.createTopic('orders')
    await admin.listGroupOffsets('billing')
    const resources = ['orders', '__consumer_offsets'].map((name) => ({ type: 'topic', name }))
    const described = await admin.describeConfigs(resources, { names: ['delete.retention.ms'] })
    expect(described.map(({ configs }) => Number(configs[0].value) / DAY_MS)).toEqual([30, 1])
  }))
