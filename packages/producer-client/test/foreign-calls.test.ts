/** What users of kafkajs, BullMQ and event emitters type: the message names the right call. */
import { Admin } from '@millrace/client'
import { expect, it } from 'vitest'
import { json, Producer, topic } from '../src/index.ts'
import { producerRig, storedValues } from './producer-rig.ts'

const messages = [{ value: 'a' }]
const typed = topic('flights', { value: json() })
const SEND_MANY = "sendMany('orders', [{ key, value }])"
const NO_VALUE = 'send(topic, { value: data })'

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
  ['send', ['flights', messages[0], () => undefined], 'await the promise'],
  ['on', ['error', () => undefined], 'each call rejects with its own error'],
])('a producer rejects %s %j with advice', async (method, args, advice) => {
  const { producer } = await producerRig()
  await expect(async () => producer[method](...args)).rejects.toThrow(advice)
})

it.each([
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

it.each([
  [{ haeders: {} }, 'a record has no option haeders: did you mean headers?'],
  [{ offset: 5 }, 'a record has no option offset'],
  [{ topic: 'other' }, 'a record has no option topic'],
  [{ topic: 'a', offset: 5, haeders: {} }, 'a record has no option haeders'],
])('a record with %j is rejected wherever it stands', async (fields, problem) => {
  const { cluster, producer } = await producerRig()
  const good = { value: 'a', unset: undefined, topic: 'flights', offset: 0 }
  const records = [...Array.from({ length: 200 }, () => good), { value: 'b', ...fields }]
  await expect(cluster.until(producer.sendMany('flights', records))).rejects.toThrow(problem)
  await expect(producer.send('flights', records.at(-1))).rejects.toThrow(problem)
  expect(storedValues(cluster)).not.toContain('b')
})

it('disconnect, which NestJS needs, stores the pending records, and closes the connections', async () => {
  const { cluster, producer } = await producerRig()
  void producer.send('flights', { value: 'a' })
  await cluster.until(Producer.disconnect(producer))
  await cluster.advance(100)
  expect([storedValues(cluster), cluster.connectionsOf(1)]).toEqual([['a'], 0])
})

it('a producer without options says which one it needs', () => {
  expect(() => new Producer()).toThrow('new Producer({ bootstrap')
})
