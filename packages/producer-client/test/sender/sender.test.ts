/** When the sender sends, and what it reports. */
import { ErrorCode } from '@millrace/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Sender } from '../../src/sender/sender.ts'
import { batchSizes, holdRequests, produceAnswer, producerRig, warmRig } from '../producer-rig.ts'

const RECORD = { value: 'x' }

function answerOnce(cluster, fields, whole = {}) {
  cluster.intercept(
    'Produce',
    vi.fn().mockImplementationOnce((request) => ({ ...produceAnswer(request, fields), ...whole })),
  )
}

it.each([
  [5000, 'fulfilled', [1, 2]],
  [500, 'rejected', [1]],
])(
  'while a leader throttles for a second, records with %i ms gather, and are %s',
  async (deliveryTimeoutMs, status, sizes) => {
    const { cluster, producer } = await producerRig({ deliveryTimeoutMs })
    answerOnce(cluster, {}, { throttleTimeMs: 1000 })
    await cluster.until(producer.send('flights', RECORD))
    const first = producer.send('flights', RECORD)
    await cluster.advance(100)
    const both = Promise.allSettled([first, producer.send('flights', RECORD)])
    expect(await cluster.until(both, Math.min(1000, deliveryTimeoutMs))).toMatchObject([
      { status },
      { status },
    ])
    expect(batchSizes(cluster)).toEqual(sizes)
  },
)

it.each([
  [
    'NOT_ENOUGH_REPLICAS',
    700,
    [
      { name: 'retry', delayMs: 700 },
      { name: 'produce', attempts: 2, baseOffset: 0, durationMs: expect.closeTo(700, -2) },
    ],
  ],
  ['NOT_ENOUGH_REPLICAS', null, [{ name: 'produce-error', attempts: 1, error: { code: 'TIMEOUT' } }]],
  [
    'TOPIC_AUTHORIZATION_FAILED',
    700,
    [{ name: 'produce-error', error: { code: 'TOPIC_AUTHORIZATION_FAILED' } }],
  ],
])('reports what follows %s if retryPause returns %s', async (code, pauseMs, expected) => {
  const events = []
  const { cluster, producer } = await producerRig({
    retryPause: () => pauseMs,
    onEvent: (event) => events.push(event),
  })
  answerOnce(cluster, { errorCode: ErrorCode[code] })
  await cluster.until(Promise.allSettled([producer.send('flights', RECORD)]))
  expect(events.filter(({ name }) => /^(retry|produce)/.test(name))).toMatchObject(expected)
})

it('follows the leader that a refusal names, without metadata', async () => {
  const { cluster, producer } = await producerRig({}, { brokers: 2 })
  await cluster.until(producer.send('flights', RECORD))
  cluster.intercept('Metadata', () => 'ignore')
  cluster.moveLeader('flights', 0, 2)
  const currentLeader = { leaderId: 2, leaderEpoch: cluster.partition('flights').epoch }
  answerOnce(cluster, { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, currentLeader })
  expect(await cluster.until(producer.send('flights', RECORD), 50)).toMatchObject({ offset: 1 })
})

it('sends a full batch as soon as there is room, without waiting for the end of the turn', async () => {
  const { cluster, producer } = await producerRig({ batchBytesMax: 1, inFlightMax: 1 })
  const answer = Promise.withResolvers()
  cluster.intercept('Produce', (request) => answer.promise.then(() => produceAnswer(request, {})))
  for (let count = 0; count < 3; count++) void producer.send('flights', RECORD)
  await cluster.advance(10)
  const wake = vi.spyOn(Sender.prototype, 'wake').mockReturnValue()
  onTestFinished(() => wake.mockRestore())
  answer.resolve()
  await cluster.rest()
  expect(batchSizes(cluster)).toEqual([1, 1])
})

it.each([
  [0, { timers: 0, turns: 1 }],
  [50, { timers: 1, turns: 0 }],
])(
  'with a linger of %i ms, a burst for many partitions schedules one pass: %j',
  async (lingerMs, expected) => {
    const { cluster, producer } = await warmRig({ lingerMs }, { partitions: 4 })
    await cluster.advance(100)
    const [after, endOfTurn] = ['after', 'endOfTurn'].map((name) => vi.spyOn(cluster.env.timers, name))
    for (const partition of [0, 1, 2, 3]) void producer.send('flights', { ...RECORD, partition })
    expect({ timers: after.mock.calls.length, turns: endOfTurn.mock.calls.length }).toEqual(expected)
    await cluster.advance(lingerMs)
    expect(batchSizes(cluster)).toEqual([1, 1, 1, 1])
  },
)

it.each([
  [undefined, [1, 2, 3]],
  [5, [0, 1, 2]],
])('with lingerMs %s, awaited sends leave at once or linger: %j', async (lingerMs, expected) => {
  const { cluster, producer } = await warmRig({ lingerMs })
  const requestCounts: number[] = []
  while (requestCounts.length < 3) {
    const sent = producer.send('flights', RECORD)
    await cluster.advance(1)
    requestCounts.push(batchSizes(cluster).length)
    await cluster.until(sent)
  }
  expect(requestCounts).toEqual(expected)
})

it('by default, batches linger again once sends overlap, until that gathers nothing', async () => {
  const { cluster, producer } = await warmRig()
  const sendEachMs = async (count: number) => {
    for (let left = count; left > 0; left--) {
      void producer.send('flights', RECORD)
      await cluster.advance(1)
    }
  }
  const release = holdRequests(cluster, 'Produce')
  await sendEachMs(2)
  release()
  for (const count of [3, 3, 1, 1]) {
    await cluster.advance(20)
    await sendEachMs(count)
  }
  expect(batchSizes(cluster)).toEqual([1, 1, 3, 3, 1, 1])
})

it('by default, a steady stream comes to share batches although each answer arrives before the next record', async () => {
  const { cluster, producer } = await warmRig()
  for (let left = 1100; left > 0; left--) {
    void producer.send('flights', RECORD)
    await cluster.advance(1)
  }
  expect(batchSizes(cluster)[500]).toBe(1)
  expect(batchSizes(cluster).slice(-3)).toEqual([5, 5, 5])
})

it('a batch leaves as soon as it reaches batchBytes, and takes the lingering ones along once', async () => {
  const { cluster, producer } = await warmRig({ lingerMs: 1000, batchBytes: 500 }, { partitions: 3 })
  for (const partition of [0, 1, 2]) void producer.send('flights', { ...RECORD, partition })
  await cluster.advance(10)
  void producer.send('flights', { value: 'x'.repeat(500), partition: 1 })
  await cluster.rest()
  expect([cluster.requests('Produce').length, batchSizes(cluster).toSorted((a, b) => a - b)]).toEqual([
    1,
    [1, 1, 2],
  ])
})

it('records for a partition that is busy schedule nothing while they have to wait', async () => {
  const { cluster, producer } = await warmRig({ enableIdempotence: false, lingerMs: 0 })
  holdRequests(cluster, 'Produce')
  void producer.send('flights', RECORD)
  await cluster.advance(10)
  const [after, endOfTurn] = ['after', 'endOfTurn'].map((name) => vi.spyOn(cluster.env.timers, name))
  void producer.send('flights', RECORD)
  expect([after.mock.calls, endOfTurn.mock.calls]).toEqual([[], []])
})

it('without idempotence, a partition has one batch in flight, so that a retry keeps the order', async () => {
  const { cluster, producer } = await warmRig({ enableIdempotence: false, batchBytesMax: 1 })
  cluster.intercept('Produce', () => 'ignore')
  for (let count = 0; count < 3; count++) void producer.send('flights', RECORD)
  await cluster.advance(100)
  expect(batchSizes(cluster)).toEqual([1])
})

it('notices new partitions after metadataMaxAgeMs, and spreads records without a key over them', async () => {
  const { cluster, producer } = await warmRig({ metadataMaxAgeMs: 1000, batchBytes: 1 })
  cluster.topics.get('flights').partitions.push(...cluster.createTopic('scratch').partitions)
  await cluster.advance(2000)
  await cluster.until(producer.send('flights', RECORD))
  const results = await cluster.until(Promise.all([0, 1].map(() => producer.send('flights', RECORD))))
  expect(new Set(results.map(({ partition }) => partition))).toEqual(new Set([0, 1]))
})
