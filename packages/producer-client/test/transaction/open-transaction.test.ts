/** What the body of a transaction may rely on, and how calls end that are cut short. */
import { describe, expect, it, vi } from 'vitest'
import { holdRequests, refuseProduce, storedSequences, storedValues } from '../producer-rig.ts'
import { NEW_PROTOCOL, OFFSETS, scriptedRig, work } from './scripted-coordinator.ts'

const never = () => new Promise(() => {})
const to = (tx, partition) => tx.send('flights', { value: 'x', partition })

/** Starts a transaction that lasts until `end` is called. */
async function begin({ cluster, producer }, limits = {}) {
  const body = Promise.withResolvers()
  let tx
  const outcome = producer
    .transaction((given) => ((tx = given), body.promise), limits)
    .then(
      () => 'committed',
      (error) => error.code ?? error,
    )
  await cluster.advance(10)
  return { tx, outcome, end: body.resolve, fail: body.reject }
}

describe('in the old protocol', () => {
  it('a partition is added once, with the others that wait, and gets no batch before that', async () => {
    const added = Promise.withResolvers()
    const rig = await scriptedRig({ AddPartitionsToTxn: [added.promise] })
    const { cluster, tap } = rig
    const { tx, outcome, end } = await begin(rig)
    for (const partitions of [[0, 1], [2], [0, 2]]) {
      for (const partition of partitions) void to(tx, partition)
      await cluster.advance(10)
    }
    expect(cluster.requests('Produce')).toEqual([])
    added.resolve('NONE')
    end()
    expect(await cluster.until(outcome)).toBe('committed')
    const asked = tap
      .bodies('AddPartitionsToTxn')
      .map(({ v3AndBelowTopics }) => v3AndBelowTopics[0].partitions)
    expect(asked).toEqual([[0, 1], [2]])
  })

  it('an abort follows as soon as the batches in flight are answered, and leaves no timer', async () => {
    const rig = await scriptedRig()
    const { cluster, producer, names } = rig
    const { tx, outcome, fail } = await begin(rig)
    const release = holdRequests(cluster, 'Produce')
    void to(tx, 0)
    await cluster.advance(10)
    fail('no')
    await cluster.advance(1000)
    expect(names()).not.toContain('abort')
    release()
    expect(await cluster.until(outcome, 10)).toBe('no')
    await cluster.until(producer.close())
    expect(cluster.world.pendingTimers).toBe(0)
  })
})

it('in the new protocol, an abort does not wait for batches in flight', async () => {
  const rig = await scriptedRig({}, {}, NEW_PROTOCOL)
  const { tx, outcome, fail } = await begin(rig)
  holdRequests(rig.cluster, 'Produce')
  void to(tx, 0)
  await rig.cluster.advance(10)
  fail('no')
  expect(await rig.cluster.until(outcome, 10)).toBe('no')
})

it('a batch that waits for its connection is not sent after an abort', async () => {
  const rig = await scriptedRig({}, {}, NEW_PROTOCOL)
  const { cluster } = rig
  const { tx, outcome, fail } = await begin(rig)
  const release = holdRequests(cluster, 'ApiVersions')
  void to(tx, 0)
  await cluster.advance(10)
  fail('no')
  await cluster.until(outcome)
  release()
  await cluster.advance(10)
  expect(cluster.requests('Produce')).toEqual([])
})

it('has several batches of a partition in flight, even if plain sends go without idempotence', async () => {
  const rig = await scriptedRig({}, { acks: 1, batchBytesMax: 1 })
  const { cluster } = rig
  const { tx } = await begin(rig)
  await cluster.until(to(tx, 0))
  cluster.intercept('Produce', () => 'ignore')
  for (let count = 0; count < 4; count++) void to(tx, 0)
  await cluster.advance(10)
  expect(cluster.requests('Produce').map(({ acks }) => acks)).toEqual([-1, -1, -1, -1])
})

it('a leader that finds a gap aborts the transaction, because only the coordinator may raise the epoch', async () => {
  const { cluster, transact } = await scriptedRig()
  refuseProduce(cluster, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  await expect(transact()).rejects.toMatchObject({ code: 'TRANSACTION_ABORTED', retriable: true })
})

it('a batch waits only milliseconds for the previous transaction, whatever retryPause says', async () => {
  const { cluster, producer } = await scriptedRig({}, { retryPause: () => null, retryBackoffMs: 1000 })
  refuseProduce(cluster, 'CONCURRENT_TRANSACTIONS', 'CONCURRENT_TRANSACTIONS')
  await cluster.until(producer.transaction(work), 50)
})

it('forgets deleted topics between transactions, and goes on in a new epoch', async () => {
  const { cluster, transact } = await scriptedRig({}, { metadataMaxAgeMs: 100 })
  const sendTo = (name) => transact((tx) => tx.send(name, { value: 'x', partition: 0 }))
  const names = Array.from({ length: 70 }, (_, index) => cluster.createTopic(`task-${index}`).name)
  await transact((tx) => names.slice(0, 20).forEach((name) => void tx.send(name, { value: 'x' })))
  cluster.topics.delete('task-0')
  await cluster.advance(1000)
  await sendTo('flights')
  await transact((tx) => names.slice(20, 40).forEach((name) => void tx.send(name, { value: 'x' })))
  await sendTo('flights')
  await transact((tx) => names.slice(40).forEach((name) => void tx.send(name, { value: 'x' })))
  await sendTo('flights')
  expect(storedSequences(cluster)).toEqual(['7 0 0', '7 1 0', '7 1 1'])
})

describe.each([
  ['send', (tx) => to(tx, 0)],
  ['sendMany', (tx) => tx.sendMany('flights', [{ value: 'x' }])],
  ['addOffsets', (tx) => Promise.try(tx.addOffsets, OFFSETS)],
])('%s after the body has returned', (_, late) => {
  it.each([
    ['TxnOffsetCommit', 'TRANSACTION_ENDED'],
    ['EndTxn', 'committed'],
  ])('is refused, and during %s the call ends as %s', async (api, expected) => {
    const answer = Promise.withResolvers()
    const rig = await scriptedRig({ [api]: [answer.promise] })
    const { tx, outcome, end } = await begin(rig)
    end(work(tx))
    await rig.cluster.advance(10)
    await expect(late(tx)).rejects.toMatchObject({ code: 'TRANSACTION_ENDED' })
    answer.resolve('NONE')
    expect([await rig.cluster.until(outcome), tx.signal.aborted]).toEqual([expected, api !== 'EndTxn'])
  })
})

it('a send that follows an unawaited one aborts the transaction, so that no part of the work is committed', async () => {
  const { outcome, names } = await scriptedRig()
  expect(await outcome((tx) => void to(tx, 0).then(() => void to(tx, 1)))).toBe('TRANSACTION_ENDED')
  expect(names()).not.toContain('EndTxn')
})

describe('a failure', () => {
  it("aborts the body's signal with an Error, and fails the sends that wait with it", async () => {
    const rig = await scriptedRig({}, { lingerMs: 1000 })
    const { tx, outcome, fail } = await begin(rig)
    const sent = to(tx, 0).catch((error) => error)
    fail('no')
    await rig.cluster.until(outcome)
    expect(tx.signal.reason).toEqual(new Error('no'))
    expect(await sent).toBe(tx.signal.reason)
    await expect(to(tx, 0)).rejects.toMatchObject({ code: 'TRANSACTION_ENDED' })
  })

  it('of one send fails the others at once, while the body still runs', async () => {
    const rig = await scriptedRig({}, { lingerMs: 1000 })
    const { tx } = await begin(rig)
    const sent = Promise.allSettled([to(tx, 0), to(tx, -1)])
    expect(await rig.cluster.until(sent, 10)).toMatchObject(Array(2).fill({ reason: { code: 'CONFIG' } }))
    expect(() => tx.addOffsets({})).toThrow('reader.offsets()')
  })

  it('keeps the offsets from being sent', async () => {
    const { outcome, names } = await scriptedRig()
    expect(await outcome((tx) => (tx.addOffsets(OFFSETS), to(tx, -1).catch(() => {})))).toBe('CONFIG')
    expect(names()).toEqual(['InitProducerId', 'abort', 'InitProducerId'])
  })

  it.each([
    ['the transaction', ({ fail }) => fail('stop')],
    ['its own signal', (_, own) => own.abort('stop')],
  ])('of %s ends a sendMany with a quiet input', async (_, stop) => {
    const rig = await scriptedRig()
    const open = await begin(rig)
    const own = new AbortController()
    const quiet = { [Symbol.asyncIterator]: () => ({ next: never }) }
    const sent = open.tx.sendMany('flights', quiet, { signal: own.signal }).catch(String)
    stop(open, own)
    expect(await rig.cluster.until(sent, 10)).toContain('stop')
  })
})

describe('a transaction that times out', () => {
  const LIMIT = { transactionTimeoutMs: 500, retryBackoffMs: 20, retryBackoffMaxMs: 100 }

  it.each([
    ['its body', {}, never, /Try again, do less in it, or raise the limit\.$/],
    [
      'its body, after a retry',
      { AddPartitionsToTxn: ['lost'] },
      (tx) => work(tx).then(never),
      /Try again, do less in it, or raise the limit\.$/,
    ],
    ['an answer', { TxnOffsetCommit: [never()] }, work, /It waited for the brokers' responses.*limit\.$/],
    ['the coordinator', { AddPartitionsToTxn: Array(99).fill('lost') }, work, /Last: the connection broke/],
    ["the group's coordinator", { TxnOffsetCommit: Array(99).fill('lost') }, work, /Last: the connection/],
  ])('says that it waited for %s', async (_, errors, body, text) => {
    const { transact } = await scriptedRig(errors, LIMIT)
    await expect(transact(body)).rejects.toMatchObject({
      code: 'TRANSACTION_TIMED_OUT',
      message: expect.stringMatching(text),
    })
  })

  it('names the failure of a batch, although other batches have none', async () => {
    const { cluster, transact } = await scriptedRig({}, { ...LIMIT, batchBytesMax: 1 })
    refuseProduce(cluster, ...Array(99).fill('NOT_ENOUGH_REPLICAS'))
    await expect(transact((tx) => [to(tx, 0), to(tx, 0)])).rejects.toThrow(/Last: .*NOT_ENOUGH_REPLICAS/)
  })

  it('lets its body begin another, and still refuses one inside that', async () => {
    const { cluster, producer, outcome } = await scriptedRig({}, LIMIT)
    const [late, inner] = [Promise.withResolvers(), Promise.withResolvers()]
    let second
    const nest = () => inner.promise.then(() => producer.transaction(work))
    const slow = () => late.promise.then(() => void (second = producer.transaction(nest).catch(String)))
    expect(await outcome(slow)).toBe('TRANSACTION_TIMED_OUT')
    late.resolve()
    await cluster.advance(10)
    inner.resolve()
    expect(await cluster.until(second)).toContain('inside another transaction')
  })
})

describe('a call', () => {
  it('with an aborted signal fences nobody', async () => {
    const { cluster, outcome, names } = await scriptedRig()
    expect(await outcome(work, { signal: AbortSignal.abort('stop') })).toBe('stop')
    await cluster.advance(10)
    expect(names()).toEqual([])
  })

  it.each([
    ['stop', (_, caller) => caller.abort('stop')],
    ['CLOSED', (producer) => producer.close({ timeoutMs: 1 }).catch(() => {})],
  ])('that ends with %s while it takes over the id never runs its body', async (expected, stop) => {
    const answer = Promise.withResolvers()
    const rig = await scriptedRig({ InitProducerId: [answer.promise] })
    const caller = new AbortController()
    const body = vi.fn()
    const ended = rig.producer
      .transaction(body, { signal: caller.signal })
      .catch((error) => error.code ?? error)
    await rig.cluster.advance(10)
    void stop(rig.producer, caller)
    await rig.cluster.advance(10)
    answer.resolve('NONE')
    await rig.cluster.advance(10)
    expect([await ended, body.mock.calls]).toEqual([expected, []])
  })

  it('is refused once close has begun, while an earlier one may still send', async () => {
    const rig = await scriptedRig()
    const { cluster, producer } = rig
    const { tx, outcome, end } = await begin(rig)
    const closed = producer.close()
    expect(await rig.outcome()).toBe('CLOSED')
    end(to(tx, 0))
    await cluster.until(closed)
    expect([await outcome, storedValues(cluster)]).toEqual(['committed', ['x']])
  })

  it('has its signal aborted and its records failed when close gives up', async () => {
    const rig = await scriptedRig({}, { lingerMs: 1000 })
    const { tx } = await begin(rig)
    const ends = Promise.allSettled([to(tx, 0), rig.producer.close({ timeoutMs: 10 })])
    expect(await rig.cluster.until(ends)).toMatchObject([
      { reason: { code: 'CLOSED' } },
      { reason: { code: 'TIMEOUT' } },
    ])
    await expect(to(tx, 0)).rejects.toMatchObject({ code: 'TRANSACTION_ENDED' })
  })

  it('with an empty transactionalId is refused', async () =>
    expect(await (await scriptedRig({}, { transactionalId: '' })).outcome()).toBe('CONFIG'))
})

it.each([
  ['ILLEGAL_GENERATION', 2, 'kept', [1, 2]],
  ['ILLEGAL_GENERATION', 1, 'kept', [1]],
  ['ILLEGAL_GENERATION', 2, 'lost', [1]],
  ['ILLEGAL_GENERATION', 2, 'unknown', [1]],
  ['UNKNOWN_MEMBER_ID', 2, 'kept', [1]],
])(
  'after %s, a member in epoch %i with a partition that is %s has sent offsets in epochs %j',
  async (error, epoch, fate, epochs) => {
    const { outcome, tap } = await scriptedRig({ TxnOffsetCommit: [error] })
    const kept = { ...OFFSETS.offsets[0], signal: new AbortController().signal }
    const signal = { kept: kept.signal, lost: AbortSignal.abort() }[fate]
    const offsets = [kept, { ...kept, partition: 1, signal }]
    const ended = await outcome((tx) =>
      tx.addOffsets({ ...OFFSETS, offsets, currentEpoch: () => Promise.resolve(epoch) }),
    )
    expect(ended).toBe(epochs.length === 2 ? 'committed' : 'TRANSACTION_ABORTED')
    expect(tap.bodies('TxnOffsetCommit').map(({ generationId }) => generationId)).toEqual(epochs)
  },
)
