/** The events that clients publish while they work with a real broker. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { beforeEach, expect, it, vi } from 'vitest'
import { Admin, onClientEvent } from '@millrace/client'
import type { ClientEvent, ClientEventName } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '../../packages/testkit/src/index.ts'
import type { TestCluster } from '../../packages/testkit/src/index.ts'

const ORDERS = { topic: 'orders', partition: 0 }

let cluster: TestCluster
let options: { bootstrap: string; clientId: string }
let events: ClientEvent[]

beforeEach(async ({ task }) => {
  cluster = await startCluster()
  await cluster.createTopic('orders', { configs: { 'max.message.bytes': '1000' } })
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  await producer.send('orders', { value: 'first' })
  options = { bootstrap: cluster.bootstrap, clientId: task.id }
  events = []
  const stop = onClientEvent('*', (event) => {
    if (event.client.clientId === task.id) events.push(event)
  })
  return async () => {
    stop()
    await cluster.close()
  }
})

const named = (name: ClientEventName): ClientEvent[] => events.filter((event) => event.name === name)

/** Expects these events, first seen in this order. */
function expectSteps(...steps: ClientEventName[]): void {
  expect([...new Set(events.map(({ name }) => name))].filter((name) => steps.includes(name))).toEqual(steps)
}

it('a producer tells each step of its life, and nothing of what its records hold', async () => {
  const producer = new Producer(options)
  await producer.send('orders', { key: 'secret', value: 'secret' })
  await expect(producer.send('orders', { value: 'secret'.repeat(500) })).rejects.toThrow('MESSAGE_TOO_LARGE')
  await producer.close()
  expectSteps('create', 'connect', 'request', 'metadata', 'produce', 'produce-error', 'close')
  expect(named('produce')).toMatchObject([
    { ...ORDERS, client: { kind: 'producer' }, baseOffset: 1, recordCount: 1 },
  ])
  expect(named('produce-error')).toMatchObject([{ ...ORDERS, error: { code: 'MESSAGE_TOO_LARGE' } }])
  expect(named('request')).toContainEqual(expect.objectContaining({ api: 'Produce', error: null }))
  expect(named('disconnect')).toMatchObject(named('connect').map(() => ({ error: null })))
  expect(JSON.stringify(events)).not.toContain('secret')
})

it('a member of a group tells each step of its life', async () => {
  const consumer = new Consumer({ ...options, group: 'billing', commitIntervalMs: 600_000 })
  const orders = consumer.subscribe('orders')
  for await (const message of orders) {
    await orders.commit(message)
    break
  }
  await consumer.close()
  await consumer.close()
  expectSteps('create', 'rebalance', 'join', 'assign', 'fetch', 'commit', 'revoke', 'leave', 'close')
  expect(named('assign')).toMatchObject([{ group: 'billing', partitions: [ORDERS] }])
  expect(named('fetch')).toMatchObject([{ ...ORDERS, endOffset: 1, highWatermark: 1 }])
  expect(named('commit').at(-1)).toMatchObject({ offsets: [{ ...ORDERS, offset: 1 }] })
  expect(named('close')).toHaveLength(1)
})

it('a member that is stuck tells that it lost its partitions', async () => {
  await using consumer = new Consumer({
    ...options,
    group: 'stuck',
    maxPollIntervalMs: 1000,
    heartbeatIntervalMs: 100,
  })
  await consumer.subscribe('orders').messages().next()
  await expect.poll(() => named('lose')[0]).toMatchObject({ partitions: [ORDERS] })
})

it('a member tells of a last commit that reached no broker', async () => {
  const consumer = new Consumer({ ...options, group: 'late', commitIntervalMs: 600_000 })
  const orders = consumer.subscribe('orders')
  for await (const { offset } of orders) if (offset === 0) break
  await cluster.kill(1)
  await Promise.all([expect(orders.commit()).rejects.toThrow('commit offsets'), consumer.close()])
  expect(named('commit-error')[0]).toMatchObject({ group: 'late', error: { code: 'CONNECTION' } })
})

it('a dead broker shows as a broken connection, failed dials and retries', async () => {
  await using producer = new Producer(options)
  await producer.send('orders', { value: 'before' })
  await cluster.kill(1)
  const sending = producer.send('orders', { value: 'after' })
  await expect.poll(() => named('connect-error')[0]).toMatchObject({ error: { code: 'CONNECTION' } })
  await expect
    .poll(() => named('retry'))
    .toContainEqual(expect.objectContaining({ operation: 'produce to orders-0' }))
  await cluster.restart(1)
  await sending
  expect(named('disconnect')).toContainEqual(expect.objectContaining({ error: expect.any(Error) }))
})

it('an offset that the log lacks is told as an error or as a reset', async () => {
  const beyond = { from: { offset: 99 } }
  await using strict = new Consumer(options)
  await expect(strict.read('orders', beyond).messages().next()).rejects.toThrow('99')
  await using lenient = new Consumer({ ...options, offsetReset: 'earliest' })
  await lenient.read('orders', beyond).messages().next()
  expect(named('fetch-error')).toMatchObject([{ ...ORDERS, error: { code: 'OFFSET_OUT_OF_RANGE' } }])
  expect(named('offset-reset')).toMatchObject([{ ...ORDERS, offset: 99, to: 'earliest' }])
})

it("Node's own subscribe gets the events, and a listener that unsubscribed does not", async () => {
  const [direct, stopped] = [vi.fn<() => void>(), vi.fn<() => void>()]
  subscribe('millrace:client:close', direct)
  onClientEvent('close', stopped)()
  await new Admin(options).close()
  unsubscribe('millrace:client:close', direct)
  const client = { kind: 'admin', clientId: options.clientId }
  expect(direct).toHaveBeenCalledExactlyOnceWith({ name: 'close', client }, 'millrace:client:close')
  expect(stopped).not.toHaveBeenCalled()
  expect(() => onClientEvent('closed' as never, stopped)).toThrow('one of create, connect')
})
