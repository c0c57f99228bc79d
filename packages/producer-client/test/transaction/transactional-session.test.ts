/** Which requests a transactional id needs, and when its producer counts as fenced. */
import { MillraceError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { refuseProduce, storedSequences } from '../producer-rig.ts'
import { NEW_PROTOCOL, OFFSETS, scriptedRig, STEPS, work } from './scripted-coordinator.ts'

const fail = () => Promise.reject(new Error('no'))
const lasting = (cluster, ms) => (tx) =>
  Promise.all([work(tx), new Promise((resolve) => cluster.env.timers.after(ms, resolve))])

it.each([
  [[{ name: 'transaction.version', maxVersionLevel: 1 }], [3, 4, 4]],
  [[{ name: 'group.version', maxVersionLevel: 2 }], [3, 4, 4]],
  [NEW_PROTOCOL, [undefined, 5, 5]],
])(
  'with the features %j, it adds, sends offsets and commits in the versions %j',
  async (features, versions) => {
    const { transact, tap } = await scriptedRig({}, {}, features)
    await transact()
    const versionOf = (name) => tap.seen.find(({ api }) => api === name)?.version
    expect(['AddPartitionsToTxn', 'TxnOffsetCommit', 'EndTxn'].map(versionOf)).toEqual(versions)
  },
)

it('in the new protocol, offsets alone are committed, and a transaction that sent nothing needs no abort', async () => {
  const { transact, outcome, names } = await scriptedRig({}, {}, NEW_PROTOCOL)
  await transact((tx) => tx.addOffsets(OFFSETS))
  await outcome(fail)
  await outcome((tx) => work(tx).then(fail))
  expect(names()).toEqual(['InitProducerId', 'TxnOffsetCommit', 'EndTxn', 'abort'])
})

it.each(['AddPartitionsToTxn', 'EndTxn'])('a lost %s costs one new epoch, and no more', async (api) => {
  const { cluster, transact } = await scriptedRig({ [api]: ['lost'] })
  for (let count = 0; count < 3; count++)
    await transact((tx) => tx.send('flights', { value: 'x', partition: 0 }))
  expect(storedSequences(cluster)).toEqual(['7 0 0', '7 1 0', '7 1 1'])
})

it("looks for each group's coordinator once, and remembers a hundred", async () => {
  const { transact, tap } = await scriptedRig({}, {}, NEW_PROTOCOL)
  const commit = (groups) => transact((tx) => groups.forEach((group) => tx.addOffsets({ ...OFFSETS, group })))
  const lookUps = () => tap.bodies('FindCoordinator').filter((body) => JSON.stringify(body).includes('"g"'))
  await commit(['g', 'h', 'g'])
  expect(lookUps()).toHaveLength(1)
  await commit([...Array.from({ length: 98 }, (_, index) => `g${index}`), 'h', 'g'])
  expect(lookUps()).toHaveLength(2)
})

it.each(['AddPartitionsToTxn', 'TxnOffsetCommit'])('a refused %s names the forbidden topic', async (api) => {
  const { transact } = await scriptedRig({ [api]: ['TOPIC_AUTHORIZATION_FAILED'] })
  await expect(transact()).rejects.toThrow('on topic "flights"')
})

it('a refused renewal of the epoch fences nobody, and is tried again', async () => {
  const refusal = 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
  const { outcome } = await scriptedRig({ EndTxn: ['lost'], InitProducerId: ['NONE', refusal, refusal] })
  expect([await outcome(), await outcome(), await outcome()]).toEqual(['committed', refusal, 'committed'])
})

it('a producer that knows that it is fenced asks nothing more', async () => {
  const { outcome, names } = await scriptedRig({ AddPartitionsToTxn: ['PRODUCER_FENCED'] })
  await outcome()
  await outcome()
  expect(names()).toEqual(STEPS.slice(0, 2))
})

describe('a commit that meets a newer epoch', () => {
  const state = (fields) => () => ({
    transactionStates: [
      { errorCode: 0, transactionState: 'CompleteAbort', producerId: 7, producerEpoch: 1, ...fields },
    ],
  })
  const refusal = (code) => () => Promise.reject(new MillraceError(code, 'refused'))

  async function commitAfter(ms, describeTransactions) {
    const rig = await scriptedRig({ EndTxn: ['PRODUCER_FENCED'] }, { transactionTimeoutMs: 1000 })
    rig.tap.rules.set('DescribeTransactions', describeTransactions)
    return { ...rig, error: await rig.transact(lasting(rig.cluster, ms)).catch((error) => error) }
  }

  it("goes on from the coordinator's epoch if a timeout has raised it", async () => {
    const { error, outcome, tap } = await commitAfter(950, state({}))
    expect([error.code, await outcome()]).toEqual(['TRANSACTION_TIMED_OUT', 'committed'])
    expect(tap.bodies('InitProducerId').map(({ producerEpoch }) => producerEpoch)).toEqual([undefined, 1])
  })

  it.each([
    ['it is too early for a timeout', 500, state({}), 'or an operator'],
    ['another instance has raised it', 950, state({ producerEpoch: 2 }), 'or an operator'],
    ['the id is gone', 950, state({ errorCode: ErrorCode.TRANSACTIONAL_ID_NOT_FOUND }), 'do not say which'],
    ['the brokers are too old to tell why', 950, refusal('UNSUPPORTED_VERSION'), 'do not say which'],
  ])('fences the producer if %s', async (_, ms, describeTransactions, text) => {
    const { error, outcome } = await commitAfter(ms, describeTransactions)
    expect(error).toMatchObject({ code: 'PRODUCER_FENCED', message: expect.stringContaining(text) })
    expect(await outcome()).toBe('PRODUCER_FENCED')
  })

  it('does not fence the producer just because the question for the reason fails', async () => {
    const { error, outcome } = await commitAfter(950, refusal('SASL'))
    expect([error.code, await outcome()]).toEqual(['SASL', 'committed'])
  })
})

describe('if the coordinator has forgotten the id', () => {
  const FORGOTTEN = 'INVALID_PRODUCER_ID_MAPPING'

  it.each([
    ['INVALID_PRODUCER_EPOCH', [FORGOTTEN], 'PRODUCER_FENCED', 'PRODUCER_FENCED'],
    ['INVALID_PRODUCER_EPOCH', ['NONE', FORGOTTEN], 'TRANSACTION_ABORTED', 'TRANSACTION_ABORTED'],
    ['INVALID_TXN_STATE', [FORGOTTEN], 'TRANSACTION_ABORTED', 'committed'],
  ])('a batch that gets %s and ends that get %j lead to %s and %s', async (error, EndTxn, ...expected) => {
    const { cluster, outcome } = await scriptedRig({ EndTxn })
    refuseProduce(cluster, error)
    expect([await outcome(), await outcome()]).toEqual(expected)
  })
})
