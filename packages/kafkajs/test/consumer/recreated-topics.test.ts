/** An offset that was read from a deleted topic never counts for the next topic of its name, and causes no error. */
import { Kafka, logLevel } from '@millrace/kafkajs'
import { expect, test } from 'vitest'
import { sampledSuites, sampledTests } from '../../../../test/rig/volume.ts'
import { tapRequests } from '../../../producer-client/test/transaction/request-tap.ts'
import { inSimulation, numberOf, range } from './consumer-rig.ts'

const NOTICED_MS = 15_000

async function commitInTransaction(kafka, offset) {
  const producer = kafka.producer({ transactionalId: 'id' })
  await producer.connect()
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'invoices', messages: [{ value: offset }] })
  const topics = [{ topic: 'orders', partitions: [{ partition: 0, offset }] }]
  await transaction.sendOffsets({ consumerGroupId: 'billing', topics })
  await transaction.commit()
  await producer.disconnect()
}

const inOtherKafka = ({ sim }, _, offset) =>
  commitInTransaction(new Kafka({ brokers: sim.bootstrap.split(','), logLevel: logLevel.NOTHING }), offset)

const WAYS = {
  commitOffsets: (_, one, offset) => one.commitOffsets([{ topic: 'orders', partition: 0, offset }]),
  'commitOffsets with metadata': (_, one, offset) =>
    one.commitOffsets([{ topic: 'orders', partition: 0, offset, metadata: 'mine' }]),
  'a transaction': ({ kafka }, _, offset) => commitInTransaction(kafka, offset),
  'a transaction of another Kafka instance': inOtherKafka,
}

/** Starts a consumer that has handled the first topic's 50 records, and has committed nothing. */
async function readFirstTopic({ sim, consumer, send }, onMessage = async (_number) => {}) {
  await sim.createTopic('invoices')
  const one = await consumer()
  await send(50)
  await one.run({ autoCommit: false, eachMessage: async ({ message }) => await onMessage(numberOf(message)) })
  await sim.sleep(1000)
  return one
}

async function recreate({ admin }) {
  await admin.deleteTopics(['orders'])
  await admin.createTopics([{ name: 'orders', partitions: 1 }])
}

sampledSuites(1, Object.entries(WAYS))('with %s', (way, commit) => {
  test.each([0, NOTICED_MS])('an old offset is dropped %i ms after the recreation', (waitMs) =>
    inSimulation(async (rig) => {
      const one = await readFirstTopic(rig)
      await recreate(rig)
      if (waitMs > 0) await rig.sim.sleep(waitMs)
      await commit(rig, one, '50')
      expect(await rig.committed()).toBeUndefined()
      expect(one.crashes).toEqual([])
      if (commit !== inOtherKafka)
        expect(rig.logged).toContainEqual(expect.stringMatching(/offsets of .*orders.* not stored/))
      if (way.includes('transaction')) {
        await rig.sim.sleep(1000)
        const queries = [{ topic: 'invoices', partition: 0, at: 'latest' }]
        const ends = await rig.admin.listOffsets(queries, { isolationLevel: 'read_committed' })
        expect(ends[0].offset).toBeGreaterThan(0)
      }
    }),
  )

  test('only the offsets that the handler has got from the new topic count for it', () =>
    inSimulation(async (rig) => {
      const blocked = Promise.withResolvers()
      const one = await readFirstTopic(rig, async (number) => {
        if (number === 1009) await blocked.promise
      })
      await recreate(rig)
      await rig.send(100, 1000)
      await rig.sim.sleep(NOTICED_MS)
      await commit(rig, one, '10')
      await commit(rig, one, '50')
      expect(await rig.committed()).toBe(10)
      blocked.resolve()
      await rig.sim.sleep(1000)
      await commit(rig, one, '50')
      expect(await rig.committed()).toBe(50)
    }))

  test('an offset that the program has sought, or never read, counts for the new topic', () =>
    inSimulation(async (rig) => {
      const one = await readFirstTopic(rig)
      one.pause([{ topic: 'orders' }])
      await recreate(rig)
      await rig.send(100)
      await rig.sim.sleep(NOTICED_MS)
      await commit(rig, one, '70')
      expect(await rig.committed()).toBe(70)
      one.seek({ topic: 'orders', partition: 0, offset: '30' })
      await commit(rig, one, '30')
      expect(await rig.committed()).toBe(30)
    }))

  test('an old offset is dropped although the consumer has restarted', () =>
    inSimulation(async (rig) => {
      const one = await readFirstTopic(rig)
      await one.stop()
      await recreate(rig)
      await one.run({ autoCommit: false, eachMessage: async () => {} })
      await commit(rig, one, '50')
      expect(await rig.committed()).toBeUndefined()
    }))
})

test("a transaction that outlives its consumer and its topic leaves the next consumer all of the new topic's records", () =>
  inSimulation(async (rig) => {
    await (await readFirstTopic(rig)).disconnect()
    await recreate(rig)
    await rig.send(60)
    await commitInTransaction(rig.kafka, '50')
    const seen = []
    await (
      await rig.consumer()
    ).run({ eachMessage: async ({ message }) => void seen.push(numberOf(message)) })
    await rig.sim.sleep(2000)
    expect(seen).toEqual(range(60))
  }))

test('the other offsets of a commit are stored', () =>
  inSimulation(async (rig) => {
    const one = await readFirstTopic(rig)
    await recreate(rig)
    await one.commitOffsets([
      { topic: 'orders', partition: 0, offset: '50' },
      { topic: 'invoices', partition: 0, offset: '0' },
    ])
    expect(await rig.admin.listGroupOffsets('billing')).toMatchObject([{ topic: 'invoices', offset: 0 }])
  }))

test("a transaction's offset names its topic in the commit metadata, for brokers that take no topic ids", () =>
  inSimulation(async (rig) => {
    await readFirstTopic(rig)
    await commitInTransaction(rig.kafka, '50')
    const [{ topicId }] = await rig.admin.describeTopics(['orders'])
    expect(await rig.admin.listGroupOffsets('billing')).toMatchObject([
      { offset: 50, metadata: expect.stringContaining(topicId) },
    ])
  }))

test('fetchOffsets does not commit the end of a deleted topic for the next one', () =>
  inSimulation(async (rig) => {
    await rig.send(50)
    const admin = rig.kafka.admin()
    await admin.connect()
    tapRequests().once('DescribeGroups', (send) => recreate(rig).then(send))
    const resolving = admin.fetchOffsets({ groupId: 'billing', topics: ['orders'], resolveOffsets: true })
    await expect(resolving).rejects.toMatchObject({ cause: { code: 'INCONSISTENT_TOPIC_ID' } })
    expect(await rig.committed()).toBeUndefined()
    await admin.disconnect()
  }))

sampledTests(1, ['classic', 'share'])(
  "Admin rejects an offset of a %s group with a deleted topic's id, except 0",
  (type) =>
    inSimulation(async (rig) => {
      const [{ topicId }] = await rig.admin.describeTopics(['orders'])
      const set = (offset) =>
        rig.admin.alterGroupOffsets('billing', [{ topic: 'orders', topicId, partition: 0, offset }], { type })
      await rig.send(50)
      await set(50)
      await recreate(rig)
      await expect(set(50)).rejects.toMatchObject({ code: 'INCONSISTENT_TOPIC_ID' })
      await set(0)
      expect(await rig.committed()).toBe(0)
    }),
)
