/** What a transform does about each answer to its transactions, which the tests script. */
import { json, topic } from '@millrace/consumer-client'
import { ErrorCode } from '@millrace/protocol'
import { readRecords } from '@millrace/record'
import { expect, it } from 'vitest'
import { values, watched } from '../../../reader/test/watched-rig.ts'

const copy = ({ value }, output) => output.send('invoices', { value })

/** Adds a transaction coordinator. `committed` has the values and the offset of each committed transaction. */
function transforming(test) {
  return watched((rig) => {
    const { cluster } = rig
    const [committed, errors] = [[], {}]
    const codeOf = (api, request) => ErrorCode[errors[api]?.(request) ?? 'NONE']
    const log = cluster.createTopic('invoices').partitions[0]
    const open = { offset: null, firstBatch: 0 }
    const [node] = cluster.brokers
    cluster.intercept('FindCoordinator', ({ coordinatorKeys }) => ({
      coordinators: coordinatorKeys.map((key) => ({ key, ...node, errorCode: 0, errorMessage: null })),
    }))
    cluster.intercept('InitProducerId', (request) => {
      open.firstBatch = log.batches.length
      return { errorCode: codeOf('InitProducerId', request), producerId: 7, producerEpoch: 0 }
    })
    cluster.intercept('AddPartitionsToTxn', ({ v3AndBelowTopics }) => ({
      resultsByTopicV3AndBelow: v3AndBelowTopics.map(({ name }) => ({
        name,
        resultsByPartition: [{ partitionIndex: 0, partitionErrorCode: 0 }],
      })),
    }))
    cluster.intercept('AddOffsetsToTxn', () => ({ errorCode: 0 }))
    cluster.intercept('DescribeTransactions', ({ transactionalIds: [transactionalId] }) => ({
      transactionStates: [{ transactionalId, transactionStartTimeMs: -1, topics: [] }],
    }))
    cluster.intercept('TxnOffsetCommit', (request) => {
      open.offset = request.topics[0].partitions[0].committedOffset
      const partitions = [{ partitionIndex: 0, errorCode: codeOf('TxnOffsetCommit', request) }]
      return { topics: request.topics.map(({ name }) => ({ name, partitions })) }
    })
    cluster.intercept('EndTxn', (request) => {
      const errorCode = request.committed ? codeOf('EndTxn', request) : 0
      const written = log.batches.slice(open.firstBatch).flatMap(valuesOf)
      if (request.committed && errorCode === 0 && written.length > 0) committed.push([written, open.offset])
      open.firstBatch = log.batches.length
      return { errorCode }
    })
    return test({ ...rig, committed, errors })
  })
}

function valuesOf({ bytes }) {
  return Array.from(readRecords(bytes, { maxDecompressedBytes: 1e6 }), (each) => String(each.valueBuffer()))
}

const once = (code) => {
  const codes = [code]
  return () => codes.pop()
}

it.each([
  ['TxnOffsetCommit', 'REBALANCE_IN_PROGRESS'],
  ['TxnOffsetCommit', 'COORDINATOR_LOAD_IN_PROGRESS'],
  ['EndTxn', 'PRODUCER_FENCED'],
])('after %s has answered %s, the output is committed once, and no handler runs again', (api, code) =>
  transforming(async ({ consumer, put, advance, committed, errors }) => {
    put(values(2))
    const run = consumer().transform('flights', copy)
    await advance(50)
    errors[api] = once(code)
    await advance(600)
    expect([committed, errors[api]()]).toEqual([[[['0', '1'], 2]], undefined])
    expect(run.status()).toMatchObject({ handled: 2, lag: 0, failingMs: 0 })
  }),
)

it.each([
  ['InitProducerId', 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED', 'transactional ids that begin with billing-'],
  ['InitProducerId', 'INVALID_TRANSACTION_TIMEOUT', 'transaction.max.timeout.ms'],
  ['TxnOffsetCommit', 'GROUP_AUTHORIZATION_FAILED', "can't commit"],
])('a transform stops when %s answers %s, and tries no other transaction', (api, code, remedy) =>
  transforming(async ({ consumer, cluster, put, advance, until, committed, errors, warnings }) => {
    errors[api] = () => code
    const run = consumer().transform('flights', copy)
    put(values(2))
    const error = await until(run.done.catch((thrown) => thrown))
    expect(error).toMatchObject({ code, retriable: false, message: expect.stringContaining(remedy) })
    await advance(0)
    expect([committed, cluster.requests(api).length]).toEqual([[], 1])
    warnings.length = 0
  }),
)

it('a transform that cannot commit warns after five seconds, and again in the next outage', () =>
  transforming(async ({ consumer, put, advance, until, errors, warnings }) => {
    const run = consumer({ retryBackoffMs: 500, maxWaitMs: 20_000 }).transform('flights', copy, {
      transactionTimeoutMs: 2000,
    })
    await until(run.ready)
    const count = () => warnings.filter((text) => text.includes("can't commit its output")).length
    for (const round of [0, 1]) {
      errors.TxnOffsetCommit = () => 'COORDINATOR_LOAD_IN_PROGRESS'
      put(['x'])
      await advance(4900)
      expect([run.status().failingMs, count()]).toEqual([0, round])
      await advance(4000)
      expect([run.status().failingMs > 8000, count()]).toEqual([true, round + 1])
      errors.TxnOffsetCommit = null
      await advance(3000)
      expect(run.status()).toMatchObject({ failingMs: 0, lag: 0 })
    }
    warnings.length = 0
  }))

it('output of messages that a cut log has lost is dropped, and the new messages are transformed', () =>
  transforming(async ({ consumer, cluster, put, advance, committed, warnings }) => {
    put(['kept'])
    put(['lost', 'lost'])
    consumer().transform('flights', copy, { commitIntervalMs: 2000 })
    await advance(100)
    cluster.partition('flights').truncateTo(1)
    cluster.moveLeader('flights', 0, 1)
    await advance(1500)
    put(['new'])
    await advance(4000)
    expect(committed.flatMap(([written]) => written)).toEqual(['kept', 'new'])
    warnings.length = 0
  }))

it('a record that a validator refuses later fails its attempt, with all of its output', () =>
  transforming(async ({ consumer, put, advance, committed, expectWarnings }) => {
    put(values(3))
    const validate = async (value) => (value === 1 ? { issues: [{ message: 'odd' }] } : { value })
    const invoices = topic('invoices', {
      value: json({ '~standard': { version: 1, vendor: 'a', validate } }),
    })
    const handler = ({ offset }, output) => {
      for (const value of [10 + offset, offset]) output.send(invoices, { value })
      return { value: 'a result beside output is no mistake' }
    }
    consumer().transform('flights', handler, { onFailure: 'skip' })
    await advance(500)
    expect(committed).toEqual([[['10', '0', '12', '2'], 3]])
    expectWarnings('offset 1 of flights-0 is skipped.*odd')
  }))

it.each([
  ['returned', () => null],
  ['resolved', () => Promise.resolve({})],
  ['thrown', () => JSON.parse('{')],
  ['rejected', () => Promise.reject(new Error('no'))],
])('a handler that has %s can send no more', (_, end) =>
  transforming(async ({ consumer, put, advance, warnings }) => {
    put(values(1))
    const outputs = []
    const options = { retry: { when: () => false }, onFailure: 'skip' }
    consumer().transform('flights', (_message, output) => end(outputs.push(output)), options)
    await advance(50)
    expect(() => copy({ value: 'late' }, outputs[0])).toThrow('after its handler had ended')
    expect(warnings.splice(0).filter((text) => !text.includes('is skipped'))).toEqual([])
  }),
)

it('one consumer may have a run and a transform, unless both need retry or dead-letter topics', () =>
  transforming(async ({ consumer, expectWarnings }) => {
    const [client, letters] = [consumer(), { onFailure: 'dead-letter' }]
    client.transform('flights', copy)
    client.run('trips', copy, letters)
    client.run('rides', copy, letters)
    client.transform('walks', copy)
    expect(() => client.transform('hikes', copy, letters)).toThrow('a group of its own')
    await client.close()
    expectWarnings(/before it had started.*run returns/, /before it had started.*transform returns/)
  }))

it('a timeout that was raised for one slow message returns to its value after a quick commit', () =>
  transforming(async ({ consumer, cluster, put, advance, sleep, committed, warnings }) => {
    consumer().transform('flights', copy, { transactionTimeoutMs: 400 })
    await advance(50)
    cluster.intercept('AddOffsetsToTxn', () => sleep(500).then(() => ({ errorCode: 0 })))
    put(['slow'])
    await advance(3000)
    cluster.intercept('AddOffsetsToTxn', () => ({ errorCode: 0 }))
    for (const value of ['quick', 'quicker']) {
      put([value])
      await advance(300)
    }
    const timeouts = cluster.requests('InitProducerId').map((request) => request.transactionTimeoutMs)
    expect([timeouts.includes(800), timeouts.at(-1), committed.length]).toEqual([true, 400, 3])
    expect(warnings.splice(0)).toEqual([expect.stringContaining('doubles that limit')])
  }))

it('a transform whose outcome is unknown reads again from the offsets of its group, and says so', () =>
  transforming(async ({ consumer, cluster, put, advance, errors, warnings }) => {
    const run = consumer().transform('flights', copy)
    put(values(1))
    await advance(50)
    const codes = ['INVALID_PRODUCER_ID_MAPPING', 'REQUEST_TIMED_OUT']
    errors.EndTxn = () => codes.pop()
    await advance(1000)
    const starts = cluster.requests('OffsetFetch').filter(({ requireStable }) => requireStable)
    expect([starts.length, run.status().handled]).toEqual([2, 2])
    expect(warnings.splice(0)).toContainEqual(expect.stringContaining('does not know whether'))
  }))

it('a full buffer lets the next messages run after each commit, without waiting for more input', () =>
  transforming(async ({ consumer, put, advance, committed }) => {
    put(values(3))
    consumer().transform('flights', copy, { outputBytesMax: 1 })
    await advance(450)
    expect(committed).toEqual(values(3).map((value, offset) => [[value], offset + 1]))
  }))

it("a transform's dead letter is written only inside its transaction", () =>
  transforming(async ({ consumer, cluster, put, advance, expectWarnings }) => {
    put(values(1))
    const options = { retry: { attempts: 1 }, onFailure: 'dead-letter' }
    const run = consumer().transform('flights', () => Promise.reject(new Error('no')), options)
    await advance(400)
    expect(cluster.requests('Produce')).toMatchObject([
      { transactionalId: expect.stringMatching(/^billing-/) },
    ])
    expect(run.status().deadLettered).toBe(1)
    expectWarnings('is a dead letter')
  }))

it('with read_uncommitted, a run fetches at that level, and a transform is rejected', () =>
  transforming(async ({ consumer, cluster, advance }) => {
    const client = consumer({ isolationLevel: 'read_uncommitted' })
    expect(() => client.transform('flights', copy)).toThrow('reads only committed records')
    client.run('flights', copy)
    await advance(50)
    expect(cluster.requests('Fetch')).toMatchObject([{ isolationLevel: 0 }])
  }))
