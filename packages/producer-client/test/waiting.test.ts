/** A producer that can't store its records says why: in a warning within seconds, and in each timeout. */
import { Admin } from '@millrace/client'
import type { Producer } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import type { FakeCluster } from '../../client/test/fake/fake-cluster.ts'
import { holdRequests, produceAnswer, producerRig, warmRig } from './producer-rig.ts'

type Fault = (cluster: FakeCluster) => unknown
type Call = (producer: Producer) => Promise<unknown>

function recordWarnings() {
  const warnings: string[] = []
  const log = { debug() {}, info() {}, warn: (_: object, text: string) => warnings.push(text), error() {} }
  return { warnings, log }
}

const record = { value: 'x' }
const send: Call = (producer) => producer.send('flights', record)
const leaveUnsent = (producer: Producer): void => void send(producer).catch(() => undefined)
const rejectProduce =
  (errorCode: number): Fault =>
  (cluster) =>
    cluster.intercept('Produce', (request) => produceAnswer(request, { errorCode }))

const FAULTS: [name: string, fault: Fault, cause: string][] = [
  ['has died', (cluster) => cluster.killBroker(1), '127.0.0.1:9001'],
  ['drops packets', (cluster) => cluster.loseBroker(1), '127.0.0.1:9001 has not responded'],
  ['has too few replicas in sync', rejectProduce(ErrorCode.NOT_ENOUGH_REPLICAS), 'NOT_ENOUGH_REPLICAS'],
  ['leads the partition no more', (cluster) => cluster.moveLeader('flights', 0, -1), 'has no leader'],
]

describe.each(FAULTS)('if the broker %s', (_name, fault, cause) => {
  it('the producer warns once within 10 s', async () => {
    const { warnings, log } = recordWarnings()
    const { cluster, producer } = await warmRig({ log })
    await fault(cluster)
    leaveUnsent(producer)
    await cluster.advance(5000)
    expect(warnings).toEqual([])
    await cluster.advance(5000)
    expect(warnings).toEqual([expect.stringMatching(`^the producer is waiting: .*${cause}`)])
  })

  it.each<[string, Call]>([
    ['send', (producer) => producer.send('flights', record, { timeoutMs: 900 })],
    ['flush', (producer) => (leaveUnsent(producer), producer.flush({ timeoutMs: 900 }))],
    ['close', (producer) => (leaveUnsent(producer), producer.close({ timeoutMs: 900 }))],
  ])('the timeout of %s names the cause', async (_call, call) => {
    const { cluster, producer } = await warmRig()
    await fault(cluster)
    await expect(cluster.until(call(producer))).rejects.toMatchObject({
      code: 'TIMEOUT',
      message: expect.stringContaining(cause),
    })
  })
})

it.each<[string, Call]>([
  ['a first send', (producer) => producer.send('other', record, { timeoutMs: 2000 })],
  ['connect', (producer) => producer.connect({ timeoutMs: 2000 })],
  ['schedule', (producer) => producer.schedule('flights', record, { delayMs: 1, timeoutMs: 2000 })],
  ['a transaction', (producer) => producer.transaction(() => undefined, { timeoutMs: 2000 })],
])('the timeout of %s names a broker that does not respond', async (_name, call) => {
  const { cluster, producer } = await warmRig({ transactionalId: 'id' })
  cluster.loseBroker(1)
  await expect(cluster.until(call(producer))).rejects.toThrow('127.0.0.1:9001 has not responded')
})

it('the timeout of a send names a topic that does not exist', async () => {
  const { cluster, producer } = await warmRig()
  const sent = producer.send('other', record, { timeoutMs: 500 })
  await expect(cluster.until(sent)).rejects.toThrow('topic other: it does not exist')
})

it('the delivery timeout names a missing leader, also for a record that was never sent', async () => {
  const { cluster, producer } = await producerRig({ deliveryTimeoutMs: 1000, requestTimeoutMs: 500 })
  cluster.moveLeader('flights', 0, -1)
  await expect(cluster.until(send(producer))).rejects.toThrow(/It was never sent. Last: .*has no leader/)
})

it('a record that finds the buffer full learns why the buffer does not drain', async () => {
  const { cluster, producer } = await warmRig({ bufferBytes: 2 ** 20, maxBlockMs: 500 })
  rejectProduce(ErrorCode.NOT_ENOUGH_REPLICAS)(cluster)
  const large = { value: 'x'.repeat(600_000) }
  void producer.send('flights', large).catch(() => undefined)
  await expect(cluster.until(producer.send('flights', large))).rejects.toThrow(
    /buffered bytes wait for acknowledgement: .*NOT_ENOUGH_REPLICAS/,
  )
})

it('the warning points to advertised.listeners if the address has never worked', async () => {
  const { warnings, log } = recordWarnings()
  const { cluster, producer } = await producerRig({ log }, { brokers: 2 })
  cluster.moveLeader('flights', 0, 2)
  cluster.loseBroker(2)
  leaveUnsent(producer)
  await cluster.advance(10_000)
  expect(warnings).toEqual([expect.stringMatching(/never reached 127.0.0.1:9002.*advertised.listeners/)])
})

it('each long outage gets a warning, and short ones get none', async () => {
  const { warnings, log } = recordWarnings()
  const { cluster, producer } = await warmRig({ log })
  for (const outageMs of [3000, 3000, 3000, 9000, 9000]) {
    const release = holdRequests(cluster, 'Produce')
    const sent = send(producer)
    await cluster.advance(outageMs)
    release()
    await cluster.until(sent)
    await cluster.advance(1000)
  }
  expect(warnings).toHaveLength(2)
})

it('a long linger causes no warning', async () => {
  const { warnings, log } = recordWarnings()
  const { cluster, producer } = await warmRig({ log, lingerMs: 9000 })
  holdRequests(cluster, 'Produce')
  leaveUnsent(producer)
  await cluster.advance(12_000)
  expect(warnings).toEqual([])
})

it('the admin client warns in the same way, and its timeout names the address', async () => {
  const { warnings, log } = recordWarnings()
  const { cluster } = await producerRig()
  const admin = new Admin({ bootstrap: cluster.bootstrap, env: cluster.env, log })
  await cluster.until(admin.connect())
  cluster.loseBroker(1)
  await expect(cluster.until(admin.listTopics({ timeoutMs: 9000 }))).rejects.toThrow('127.0.0.1:9001')
  expect(warnings).toEqual([expect.stringMatching('^the admin client is waiting: 127.0.0.1:9001')])
})
