/** kafkajs's transactions when a coordinator refuses. The answers are scripted. */
import { expect, test } from 'vitest'
import { scriptCoordinators } from '../../../producer-client/test/transaction/scripted-coordinator.ts'
import { createProducer } from '../../src/producer/producer.ts'
import { fakeContext } from '../fake-context.ts'

const ORDER = { topic: 'orders', messages: [{ value: 'tea', partition: 0 }] }
const offsetsOf = (consumerGroupId, offset) => ({
  consumerGroupId,
  topics: [{ topic: 'orders', partitions: [{ partition: 0, offset }] }],
})

async function rig(errors = {}) {
  const { cluster, context } = await fakeContext()
  const { names } = scriptCoordinators(cluster, errors)
  const producer = createProducer(context, { transactionalId: 'id' })
  await cluster.until(producer.connect())
  return { cluster, producer, names, begin: () => cluster.until(producer.transaction()) }
}

test('a transaction that could not take over the id does not block the next', async () => {
  const { begin } = await rig({ InitProducerId: ['TRANSACTIONAL_ID_AUTHORIZATION_FAILED'] })
  await expect(begin()).rejects.toMatchObject({ type: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED' })
  expect((await begin()).isActive()).toBe(true)
})

test.each([
  ['INVALID_TXN_STATE', 'fulfilled'],
  ['UNKNOWN_SERVER_ERROR', 'rejected'],
])(
  'after a commit that got %s, abort is %s, because it promises that nothing is committed',
  async (error, status) => {
    const { cluster, begin } = await rig({ EndTxn: [error] })
    const transaction = await begin()
    void transaction.send(ORDER)
    await expect(cluster.until(transaction.commit())).rejects.toThrow()
    expect(await cluster.until(Promise.allSettled([transaction.abort()]))).toMatchObject([{ status }])
  },
)

test('sendOffsets takes offset 0, and refuses a missing group, a bad offset and an ended transaction', async () => {
  const { cluster, begin, names } = await rig()
  const transaction = await begin()
  for (const [group, offset] of [
    [undefined, '0'],
    ['', '0'],
    ['g', '-1'],
    ['g', '1.5'],
  ])
    await expect(cluster.until(transaction.sendOffsets(offsetsOf(group, offset)))).rejects.toThrow(
      'sendOffsets needs',
    )
  await cluster.until(transaction.sendOffsets(offsetsOf('g', '0')).then(transaction.commit))
  expect(names().slice(-2)).toEqual(['TxnOffsetCommit', 'EndTxn'])
  await expect(transaction.sendOffsets(offsetsOf('g', '0'))).rejects.toThrow('once ended')
})

test('after a failed send, sendOffsets fails with the same reason', async () => {
  const { cluster, begin } = await rig({ AddPartitionsToTxn: ['TOPIC_AUTHORIZATION_FAILED'] })
  const transaction = await begin()
  for (const call of [() => transaction.send(ORDER), () => transaction.sendOffsets(offsetsOf('g', '1'))])
    await expect(cluster.until(call())).rejects.toMatchObject({ type: 'TOPIC_AUTHORIZATION_FAILED' })
})

test('a transaction that cannot begin fails its sends and its commit', async () => {
  const { cluster, begin } = await rig({ InitProducerId: ['NONE', 'PRODUCER_FENCED'] })
  const first = await begin()
  await cluster.until(first.send(ORDER).then(first.abort))
  const second = await begin()
  for (const call of [() => second.send(ORDER), second.commit])
    await expect(cluster.until(call())).rejects.toMatchObject({ type: 'INVALID_PRODUCER_EPOCH' })
})

test('a send must be acknowledged by all replicas, and disconnect aborts what is open', async () => {
  const { cluster, producer, begin, names } = await rig()
  const transaction = await begin()
  await expect(transaction.send({ ...ORDER, acks: 1 })).rejects.toThrow('ack for all messages')
  await cluster.until(transaction.send(ORDER))
  await cluster.until(producer.disconnect(), 100)
  expect(names()).toContain('abort')
})
