/** What follows a failed attempt, how a run reports it, and what a retry topic may hold. */
import { readFailure } from '@millrace/consumer-client'
import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { failureHeaders } from '../../src/failures/failure-headers.ts'
import { FAILURE } from '../failures/letter-rig.ts'
import { range, values, watched } from '../../../reader/test/watched-rig.ts'

const ONCE = { retry: { attempts: 1 }, onFailure: 'dead-letter' }
const DELAYED = { retry: { attempts: 1, delaysMs: [1000] }, onFailure: 'dead-letter' }
const RETRY = { topic: 'retry.billing.1000' }
const fail = () => Promise.reject(new Error('no'))
const copyFrom = (topic, more) => ({
  value: 'x',
  headers: failureHeaders({ ...FAILURE, origin: { topic, partition: 0, offset: 7 }, delayCount: 1 }),
  ...more,
})
const lettersOf = ({ consumer, until }) => until(Array.fromAsync(consumer().deadLetters().list()))

it('a message that is retried in place causes one warning, at its tenth failure', () =>
  watched(async ({ consumer, put, advance, warnings, expectWarnings }) => {
    put(values(1))
    const counts = []
    const handler = () => counts.push(warnings.length) > 11 || fail()
    consumer().run('flights', handler, { retry: { attempts: Infinity, backoffMaxMs: 10 } })
    await advance(300)
    expect(counts).toEqual([...Array(10).fill(0), 1, 1])
    expectWarnings('offset 0 of flights-0 is still being retried: no')
  }))

it('a `when` that throws gives up nothing, and the stop says how often the message has failed', () =>
  watched(async ({ consumer, put, until, expectWarnings }) => {
    put(values(1))
    const run = consumer().run('flights', fail, { retry: { when: (error) => error.response.status > 499 } })
    await expect(until(run.done)).rejects.toMatchObject({
      message: expect.stringContaining('failed 3 times: no'),
      retriable: false,
    })
    expectWarnings('retry.when has thrown')
  }))

it.each([
  ['bigints', BigInt],
  ['booleans', (key) => key === 1],
  ['buffers', (key) => Buffer.from([key])],
  ['numbers', Number],
  ['strings', String],
])('equal %s from an `order` function run one after another, and others beside them', (_, keyOf) =>
  watched(async ({ consumer, put, advance, sleep }) => {
    put(values(4))
    const begun = []
    const handler = ({ offset }) => sleep(100, begun.push(offset))
    consumer().run('flights', handler, { concurrency: 4, order: ({ offset }) => keyOf(offset >> 1) })
    await advance(90)
    expect(begun).toEqual([0, 2])
  }),
)

it.each([{}, undefined])('%o from an `order` function stops a run that would skip the message', (key) =>
  watched(async ({ consumer, put, until }) => {
    put(values(1))
    const run = consumer().run('flights', () => expect.unreachable(), { order: () => key, onFailure: 'skip' })
    await expect(until(run.done)).rejects.toThrow('the function in order has returned')
  }),
)

it('null from an `order` function is no order', () =>
  watched(async ({ consumer, put, advance, sleep }) => {
    put(values(2))
    const run = consumer().run('flights', () => sleep(100), { concurrency: 4, order: () => null })
    await advance(90)
    expect(run.status()).toMatchObject({ running: 2 })
  }))

it("an attempt's time limit ends with the attempt, and shows in a signal that is asked for late", () =>
  watched(async ({ consumer, put, advance, sleep }) => {
    put(values(3))
    const attempts = []
    const handler = ({ offset }, attempt) => sleep([50, 300, 10][offset], attempts.push(attempt))
    const run = consumer().run('flights', handler, { timeoutMs: 200, concurrency: 3, order: 'none' })
    await advance(100)
    expect(run.status()).toMatchObject({ running: 1, oldestMs: expect.closeTo(100, -2) })
    await advance(400)
    expect(attempts.map(({ signal }) => signal.reason?.name)).toEqual([undefined, 'TimeoutError', undefined])
    expect(run.status()).toMatchObject({ handled: 3, oldestMs: 0 })
  }))

it('an attempt that a close aborts is no failure, and no dead letter', () =>
  watched(async ({ consumer, put, advance, until, group, expectWarnings }) => {
    put(values(1))
    const handler = (_, { signal }) =>
      new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
    const run = consumer().run('flights', handler, { ...ONCE, drainMs: 100, timeoutMs: 60_000 })
    await advance(100)
    await until(run.close())
    expect([run.status().failed, group.committed()]).toEqual([0, 0])
    expectWarnings('gives up flights-0 after drainMs')
  }))

it('a message passes each delay once, and its letter counts the attempts and the delays', () =>
  watched(async (rig) => {
    rig.put(values(1))
    const attempts = []
    const handler = (_, { number }) => fail(attempts.push(number))
    const retry = { attempts: 2, backoffMs: 1, delaysMs: [10, 20, 10] }
    const run = rig.consumer().run('flights', handler, { retry, onFailure: 'dead-letter' })
    await rig.advance(1000)
    expect(attempts).toEqual(range(5, 1))
    expect(run.status()).toMatchObject({ delayed: 3, deadLettered: 1, lag: 0 })
    expect(await lettersOf(rig)).toMatchObject([{ failure: { deliveryCount: 5, delayCount: 3 } }])
    expect(rig.events('dead-letter')).toHaveLength(1)
    rig.expectWarnings('is a dead letter in dlq.billing')
  }))

it("a retry is due one delay after it was written, and no later if the writer's clock is ahead", () =>
  watched(async ({ consumer, put, advance, until, now }) => {
    const handledAfterMs = []
    const run = consumer().run('flights', () => handledAfterMs.push(now() - start), DELAYED)
    await until(run.ready)
    const start = now()
    put(
      [-5000, -400, 60_000, 60_000].map((aheadMs) => copyFrom('flights', { timestamp: start + aheadMs })),
      RETRY,
    )
    await advance(100)
    expect(run.status()).toMatchObject({ waiting: 3, lag: 3 })
    await advance(2000)
    expect(handledAfterMs).toEqual([0, 600, 1000, 1000])
    put([copyFrom('flights', { timestamp: now() })], RETRY)
    await advance(0)
  }))

it('a retry topic is read from its beginning, even if `from` and `offsetReset` say latest', () =>
  watched(async ({ consumer, cluster, put, advance, expectWarnings }) => {
    cluster.createTopic(RETRY.topic)
    put([copyFrom('flights')], RETRY)
    const run = consumer({ offsetReset: 'latest' }).run('flights', () => {}, { ...DELAYED, from: 'latest' })
    await advance(100)
    Object.assign(cluster.partition(RETRY.topic), { batches: [], logStartOffset: 5 })
    put([copyFrom('flights')], RETRY)
    await advance(1000)
    expect(run.status().handled).toBe(2)
    expectWarnings('has no offset 1')
  }))

it('a run stops if waiting retries were deleted', () =>
  watched(async ({ consumer, cluster, put, advance, until, warnings }) => {
    cluster.createTopic(RETRY.topic)
    put([copyFrom('flights')], RETRY)
    const stopped = consumer()
      .run('flights', () => {}, DELAYED)
      .done.catch((error) => error)
    await advance(100)
    Object.assign(cluster.partition(RETRY.topic), { batches: [], logStartOffset: 5 })
    put([copyFrom('flights')], RETRY)
    expect((await until(stopped)).message).toContain(`--topic ${RETRY.topic}:0 --to earliest`)
    warnings.length = 0
  }))

it('a run goes on if another member has committed the retries that were deleted', () =>
  watched(async ({ consumer, cluster, put, advance }) => {
    cluster.createTopic(RETRY.topic)
    put([copyFrom('flights')], RETRY)
    const run = consumer().run('flights', () => {}, DELAYED)
    await advance(100)
    const partitions = [
      { partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: -1, metadata: '', errorCode: 0 },
    ]
    cluster.intercept('OffsetFetch', ({ groups: [{ groupId, topics }] }) => ({
      groups: [{ groupId, errorCode: 0, topics: [{ ...topics[0], partitions }] }],
    }))
    Object.assign(cluster.partition(RETRY.topic), { batches: [], logStartOffset: 5 })
    put([copyFrom('flights')], RETRY)
    await advance(1000)
    expect(run.status().handled).toBe(2)
  }))

it('a run without retry topics starts without those of its group', () =>
  watched(async ({ consumer, cluster, until }) => {
    for (const name of [RETRY.topic, 'dlq.audit']) cluster.createTopic(name)
    const plain = consumer().run([/^dlq/, 'flights'], () => {})
    await until(plain.ready)
    expect(plain.partitions.map(({ topic }) => topic).toSorted()).toEqual(['dlq.audit', 'flights'])
    await until(plain.close())
    await until(consumer().run('dlq.audit', () => {}, ONCE).ready)
  }))

it('a letter that is too large with its whole error is written with a short one', () =>
  watched(async ({ consumer, cluster, put, advance, until, expectWarnings }) => {
    put(values(1))
    const refusal = { index: 0, errorCode: ErrorCode.MESSAGE_TOO_LARGE, baseOffset: -1 }
    cluster.intercept('Produce', ({ topicData: [{ name, partitionData }] }) =>
      partitionData[0].records.length > 700
        ? { responses: [{ name, partitionResponses: [refusal] }] }
        : undefined,
    )
    const text = range(400).map((index) => (index ** 3).toString(36))
    consumer().run('flights', () => Promise.reject(new Error(text.join(''))), ONCE)
    await advance(500)
    const [letter] = await until(Array.fromAsync(consumer().deadLetters().list()))
    expect(readFailure(letter.headers).failure).toMatchObject({
      message: text.join('').slice(0, 100),
      stacktrace: '',
    })
    expectWarnings('is a dead letter')
  }))

it('a run that may not create its topics fails its start without a join', () =>
  watched(async ({ consumer, cluster, until }) => {
    cluster.intercept('CreateTopics', ({ topics }) => ({
      topics: topics.map(({ name }) => ({ name, errorCode: ErrorCode.POLICY_VIOLATION, errorMessage: null })),
    }))
    const run = consumer().run('flights', fail, ONCE)
    await expect(until(run.ready)).rejects.toMatchObject({ code: 'CREATE_FAILED', retriable: false })
    expect(cluster.requests('JoinGroup')).toEqual([])
  }))

it('a run ends with its first error, and logs a later one', () =>
  watched(async ({ consumer, cluster, put, until, warnings }) => {
    put(values(1))
    const onRevoked = () => Promise.reject(new Error('later'))
    const run = consumer().run('flights', fail, { retry: { attempts: 1 }, onRevoked })
    await expect(until(run.done)).rejects.toThrow('failed once')
    expect(warnings.splice(0)).toContain('while a run was stopping: later')
    expect(cluster.requests('LeaveGroup')).toHaveLength(1)
  }))

it('a run that cannot write a letter keeps trying, and warns once in each outage', () =>
  watched(async ({ consumer, cluster, put, advance, until, warnings }) => {
    const run = consumer({ unknownTopicTimeoutMs: 20 }).run('flights', fail, ONCE)
    await until(run.ready)
    for (const count of [1, 2]) {
      cluster.topics.delete('dlq.billing')
      put(['x'])
      await advance(1500)
      expect(run.status().deadLettered).toBe(count)
      expect(warnings.splice(0).filter((text) => text.includes('keeps trying'))).toHaveLength(1)
    }
  }))

it('retries that are due together share a batch, unless they have passed different numbers of delays', () =>
  watched(async ({ consumer, cluster, put, advance }) => {
    cluster.createTopic(RETRY.topic)
    const origin = { topic: 'flights', partition: 0, offset: 7 }
    const copies = [1, 1, 2, 9].map((delayCount) => failureHeaders({ ...FAILURE, origin, delayCount }))
    put(
      copies.map((headers) => ({ value: 'x', headers })),
      RETRY,
    )
    const sizes = []
    consumer().runBatches('flights', ({ length }) => sizes.push(length), DELAYED)
    await advance(400)
    expect(sizes).toEqual([2, 2])
  }))
