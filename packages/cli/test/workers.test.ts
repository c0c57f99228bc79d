/** What the clients of `millrace` do about the requests of Cloudflare Workers. */
import { createConnectionSharing } from '@millrace/client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { pretendWorkers } from '../../../test/rig/pretend-workers.ts'
import { Admin, ConfigError, Consumer, Producer } from '../src/index.ts'

/** No test gets as far as connecting. */
const options = { bootstrap: '127.0.0.1:1' }

it("another request's calls fail with the remedy", async () => {
  const nextRequest = pretendWorkers()
  const [producer, consumer, admin] = [new Producer(options), new Consumer(options), new Admin(options)]
  const reader = consumer.read('orders', { from: 'earliest' })
  await producer.flush()
  nextRequest()
  const remedy = /requests can't share a client.*await using/
  for (const call of [producer.send('orders', { value: '' }), producer.close(), admin.listTopics()])
    await expect(call).rejects.toThrow(remedy)
  expect(() => consumer.read('orders', { from: 'earliest' })).toThrow(remedy)
  expect(() => reader[Symbol.asyncIterator]()).toThrow(remedy)
})

it("consumers don't share connections", () => {
  const shares = () => createConnectionSharing(options).process === createConnectionSharing(options).process
  expect(shares()).toBe(true)
  pretendWorkers()
  expect(shares()).toBe(false)
})

it('a client in the global scope is rejected', () => {
  pretendWorkers()
  const random = vi.spyOn(crypto, 'getRandomValues').mockImplementation(() => {
    throw new Error('Disallowed operation called within global scope')
  })
  onTestFinished(() => random.mockRestore())
  for (const Client of [Producer, Consumer, Admin]) expect(() => new Client(options)).toThrow(ConfigError)
})

it('a compatibility date with which sharing would go unnoticed is rejected', () => {
  pretendWorkers({ isRecent: false })
  expect(() => new Producer(options)).toThrow('set compatibility_date to 2025-09-15 or later')
})

it('on Node, no method is wrapped', () => {
  for (const Client of [Producer, Consumer, Admin]) expect(Reflect.ownKeys(new Client(options))).toEqual([])
})
