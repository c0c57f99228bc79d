/** What the sender does after a try has failed, or while a partition has no leader. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it, vi } from 'vitest'
import { batchSizes, produceAnswer, refuseProduce, storedSequences, warmRig } from '../producer-rig.ts'

const RECORD = { value: 'x', partition: 0 }
const HALF = { value: 'x'.repeat(600) }
const SMALL = { bufferBytes: 1024, requestBytesMax: 1024 }
const GAP = 'OUT_OF_ORDER_SEQUENCE_NUMBER'

const outcomeOf = (sent) =>
  sent.then(
    () => 'stored',
    ({ code }) => code,
  )

describe('a batch that a leader finds out of order', () => {
  it.each([
    [['NOT_ENOUGH_REPLICAS', GAP], 'stored'],
    [['REQUEST_TIMED_OUT', GAP], GAP],
    [['drop', 'UNKNOWN_PRODUCER_ID'], 'stored'],
  ])('is renumbered only if it cannot be stored yet: after %j it ends as %s', async (fates, expected) => {
    const { cluster, producer } = await warmRig()
    refuseProduce(cluster, ...fates)
    expect(await cluster.until(outcomeOf(producer.send('flights', RECORD)))).toBe(expected)
    expect(storedSequences(cluster).slice(1)).toEqual(expected === 'stored' ? ['4000 1 0'] : [])
  })

  it('is renumbered if its earlier try has found no connection', async () => {
    const { cluster, producer } = await warmRig()
    await cluster.killBroker(1)
    refuseProduce(cluster, GAP)
    const sent = producer.send('flights', RECORD)
    await cluster.advance(50)
    await cluster.startBroker(1)
    await cluster.until(sent)
    expect(storedSequences(cluster)).toEqual(['4000 0 0', '4000 1 0'])
  })

  it('causes a warning for each loss of records, and none if the leader has only forgotten the producer', async () => {
    const warn = vi.fn()
    const { cluster, producer } = await warmRig({ log: { debug() {}, info() {}, warn, error() {} } })
    for (const fate of [GAP, 'UNKNOWN_PRODUCER_ID', GAP]) {
      refuseProduce(cluster, fate)
      await cluster.until(producer.send('flights', RECORD))
    }
    expect(warn.mock.calls.map(([, text]) => text)).toEqual(
      Array(2).fill(expect.stringContaining('flights-0 has lost acknowledged records')),
    )
  })
})

describe('retryPause', () => {
  it.each([
    [['NOT_ENOUGH_REPLICAS', GAP], ['NOT_ENOUGH_REPLICAS']],
    [
      ['NOT_ENOUGH_REPLICAS', 'REQUEST_TIMED_OUT'],
      ['NOT_ENOUGH_REPLICAS', 'REQUEST_TIMED_OUT'],
    ],
    [[GAP, GAP], [GAP]],
    [['INVALID_RECORD'], []],
  ])('is asked only about failures of their own: of %j, about %j', async (fates, expected) => {
    const asked = []
    const retryPause = ({ error }) => (asked.push(error.code), 10)
    const { cluster, producer } = await warmRig({ batchBytesMax: 1, retryPause })
    refuseProduce(cluster, ...fates)
    await cluster.until(Promise.allSettled([0, 1, 2].map(() => producer.send('flights', RECORD))))
    expect(asked).toEqual(expected)
  })

  it.each([
    [499, 499, 'stored'],
    [500, 0, 'TIMEOUT'],
  ])('of %i ms, with 500 ms to deliver, ends the send after %i ms as %s', async (pauseMs, ms, expected) => {
    const { cluster, producer } = await warmRig({
      lingerMs: 0,
      deliveryTimeoutMs: 500,
      retryPause: () => pauseMs,
    })
    refuseProduce(cluster, 'NOT_ENOUGH_REPLICAS')
    const sent = outcomeOf(producer.send('flights', RECORD))
    await cluster.advance(ms)
    expect(await cluster.until(sent, 0)).toBe(expected)
  })
})

it("a partition's pause holds up no other, is not cut short by their requests, and ends with close", async () => {
  const { cluster, producer } = await warmRig({ retryPause: () => 10_000 }, { partitions: 2 })
  refuseProduce(cluster, 'NOT_ENOUGH_REPLICAS')
  const paused = outcomeOf(producer.send('flights', RECORD))
  await cluster.advance(100)
  await cluster.until(producer.send('flights', { ...RECORD, partition: 1 }), 10)
  await cluster.until(outcomeOf(producer.close({ timeoutMs: 10 })))
  expect([await paused, cluster.world.pendingTimers]).toEqual(['CLOSED', 0])
})

it.each([
  ['drop', true],
  ['ignore', true],
  ['NOT_LEADER_OR_FOLLOWER', true],
  ['NOT_ENOUGH_REPLICAS', false],
])('after %s, the producer asks whether the leader has moved: %s', async (fate, isAsked) => {
  const { cluster, producer } = await warmRig({ requestTimeoutMs: 200 })
  await cluster.advance(1000)
  refuseProduce(cluster, fate)
  await cluster.until(producer.send('flights', RECORD))
  expect(cluster.requests('Metadata').length > 0).toBe(isAsked)
})

it('follows a refusal to a broker that metadata has never named, also to broker 0', async () => {
  const { cluster, producer } = await warmRig()
  await cluster.startBroker(0)
  cluster.intercept('Metadata', () => 'ignore')
  cluster.moveLeader('flights', 0, 0)
  const currentLeader = { leaderId: 0, leaderEpoch: cluster.partition('flights').epoch }
  const refusal = (request) => ({
    ...produceAnswer(request, { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, currentLeader }),
    nodeEndpoints: [{ nodeId: 0, host: '127.0.0.1', port: 9000, rack: null }],
  })
  cluster.intercept('Produce', (request, brokerId) => (brokerId === 1 ? refusal(request) : undefined))
  expect(await cluster.until(producer.send('flights', RECORD), 50)).toMatchObject({ offset: 1 })
})

it('counts a duplicate as stored, and fails a batch that the answer leaves out', async () => {
  const { cluster, producer } = await warmRig()
  refuseProduce(cluster, 'DUPLICATE_SEQUENCE_NUMBER')
  await cluster.until(producer.send('flights', RECORD))
  cluster.intercept('Produce', () => ({ responses: [] }))
  await expect(cluster.until(producer.send('flights', RECORD))).rejects.toThrow('lacks this partition')
  expect(batchSizes(cluster)).toEqual([1, 1])
})

it('gets a new producer id when another producer has taken over the old one', async () => {
  const { cluster, producer } = await warmRig()
  refuseProduce(cluster, 'INVALID_PRODUCER_EPOCH')
  await cluster.until(outcomeOf(producer.send('flights', RECORD)))
  await cluster.until(producer.send('flights', RECORD))
  expect(storedSequences(cluster)).toEqual(['4000 0 0', '4001 0 0'])
})

describe('without a leader', () => {
  it('a batch fails at its deadline, and a record that waits for memory takes its place', async () => {
    const options = { ...SMALL, deliveryTimeoutMs: 500, retryBackoffMs: 50, metadataMaxAgeMs: 1 }
    const { cluster, producer } = await warmRig(options)
    cluster.moveLeader('flights', 0, -1)
    const [first, second] = [0, 1].map(() => producer.send('flights', HALF).catch(String))
    expect(await cluster.until(first, 600)).toMatch(/did not succeed in [45]\d\d ms/)
    expect(await cluster.until(second, 600)).toMatch(/did not succeed in 5\d\d ms. It was never sent/)
  })

  it('a batch of a deleted topic makes room, and the topic starts in a new epoch if it comes back', async () => {
    const { cluster, producer } = await warmRig({ ...SMALL, unknownTopicTimeoutMs: 300 })
    const flights = cluster.topics.get('flights')
    cluster.createTopic('other')
    await cluster.until(producer.send('other', RECORD))
    cluster.topics.delete('flights')
    const sent = Promise.all(['flights', 'other'].map((name) => outcomeOf(producer.send(name, HALF))))
    expect(await cluster.until(sent, 1000)).toEqual(['UNKNOWN_TOPIC_OR_PARTITION', 'stored'])
    cluster.topics.set('flights', flights)
    await cluster.until(producer.send('flights', RECORD))
    expect(storedSequences(cluster)).toEqual(['4000 0 0', '4000 1 0'])
  })

  it('a topic may be out of sight several times, each for less than unknownTopicTimeoutMs', async () => {
    const { cluster, producer } = await warmRig({ unknownTopicTimeoutMs: 1000, retryBackoffMaxMs: 100 })
    const flights = cluster.topics.get('flights')
    for (let round = 0; round < 3; round++) {
      cluster.topics.delete('flights')
      const sent = outcomeOf(producer.send('flights', RECORD))
      await cluster.advance(600)
      cluster.topics.set('flights', flights)
      expect(await cluster.until(sent)).toBe('stored')
    }
  })
})
