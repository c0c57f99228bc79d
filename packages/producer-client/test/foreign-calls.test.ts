/** What users of kafkajs, BullMQ and event emitters type: it works, or the message names the right call. */
import { Admin } from '@millrace/client'
import { afterEach, expect, it, vi } from 'vitest'
import { json, Producer, topic } from '../src/index.ts'
import { producerRig, storedValues } from './producer-rig.ts'

const messages = [{ value: 'a' }]
const typed = topic('flights', { value: json() })
const SEND_MANY = "sendMany('orders', [{ key, value }])"
const NO_VALUE = 'send(topic, { value: data })'

afterEach(() => vi.restoreAllMocks())

it.each([
  ['send', [{ topic: 'flights', messages }], SEND_MANY],
  ['send', [{ topic: 'flights', messages }, () => undefined], SEND_MANY],
  ['send', ['flights', null], SEND_MANY],
  ['send', ['flights', 'text'], NO_VALUE],
  ['send', ['flights', 'job name', { cents: 1 }], NO_VALUE],
  ['send', [typed, { cents: 1 }], NO_VALUE],
  ['send', ['flights', { value: { cents: 1 } }], "topic('flights', { value: json() })"],
  ['sendMany', [{ topic: 'flights', messages }], SEND_MANY],
  ['sendMany', ['flights', messages[0]], SEND_MANY],
  ['sendMany', ['flights', ['text']], NO_VALUE],
  ['sendBatch', [{ topicMessages: [] }], 'Producer has no method sendBatch: use sendMany'],
  ['add', ['job name', {}], 'Producer has no method add: use send'],
])('a producer rejects %s %j with advice', async (method, args, advice) => {
  const { producer } = await producerRig()
  await expect(async () => producer[method](...args)).rejects.toThrow(advice)
})

it.each([
  ['fetchTopicMetadata', [], 'use describeTopics'],
  ['listOffsets', ['flights'], "[{ topic: 'orders', partition: 0, at: 'latest' }]"],
  ['listGroupOffsets', [{ groupId: 'billing' }], "takes a group's name"],
  ['deleteGroupOffsets', ['billing', 'flights'], 'takes a list'],
  ['deleteRecords', [{ topic: 'flights' }], 'takes a list'],
  ['describeReplicas', ['flights'], 'takes a list'],
  ['electLeaders', ['preferred', {}], 'takes a list'],
  ['alterPartitionReassignments', [{ topics: [] }], 'replicas: [1, 2]'],
  ['listPartitionReassignments', [{ topics: [] }], 'takes a list'],
])('the admin client rejects %s %j with advice', async (method, args, advice) => {
  const { cluster } = await producerRig()
  const admin = new Admin({ bootstrap: cluster.bootstrap, env: cluster.env })
  await expect(async () => admin[method](...args)).rejects.toThrow(advice)
})

it('disconnect stores the pending records, and closes the connections', async () => {
  const { cluster, producer } = await producerRig()
  const admin = new Admin({ bootstrap: cluster.bootstrap, env: cluster.env })
  await cluster.until(admin.connect())
  void producer.send('flights', { value: 'a' })
  await cluster.until(Promise.all([producer.disconnect(), admin.disconnect()]))
  await cluster.advance(100)
  expect([storedValues(cluster), cluster.connectionsOf(1)]).toEqual([['a'], 0])
})

it('a listener or a callback causes a warning, because it is never called', async () => {
  const log = { debug() {}, info() {}, warn: vi.fn(), error() {} }
  const { cluster, producer } = await producerRig({ log })
  expect(producer.on(producer.events.CONNECT, () => undefined)).toBe(producer)
  expect(log.warn).toHaveBeenCalledWith({}, expect.stringContaining('onEvent'))
  await cluster.until(producer.send('flights', { value: 'a' }, () => undefined))
  expect(log.warn).toHaveBeenCalledWith({}, expect.stringContaining('await the promise'))
})

it('a producer without options says which one it needs', () => {
  expect(() => new Producer()).toThrow('new Producer({ bootstrap')
})
