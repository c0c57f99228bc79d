import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { Producer } from '../../../producer-client/src/index.ts'
import { startEmbeddedServer } from '../../../server/src/embedded-server.ts'
import type { RunningServer } from '../../../server/src/server.ts'
import { Consumer } from '../../../consumer-client/src/index.ts'

let server: RunningServer

beforeEach(async () => {
  server = await startEmbeddedServer()
  await using producer = new Producer({ bootstrap: server.bootstrap })
  for (const value of ['one', 'two', 'three']) await producer.send('words', { value })
})
afterEach(() => server.close())

const openConsumer = () => new Consumer({ bootstrap: server.bootstrap, group: 'readers', retryBackoffMs: 5 })

describe('a member of a group', () => {
  test('closes at once when its brokers are gone, though it has something to commit', async () => {
    const consumer = openConsumer()
    for await (const { value } of consumer.subscribe('words')) if (String(value) === 'two') break
    await server.close()
    await consumer.close()
  })

  test('does not repeat the error of an earlier close when it is disposed of', async () => {
    const error = new Error('the flush has failed')
    const program = async (): Promise<void> => {
      await using consumer = openConsumer()
      await using reader = consumer.subscribe('words', { onRevoked: () => Promise.reject(error) })
      await reader.connect()
      await reader.close()
    }
    await expect(program()).rejects.toBe(error)
  })

  test('lets its consumer report such an error once, too', async () => {
    const error = new Error('the flush has failed')
    const program = async (): Promise<void> => {
      await using consumer = openConsumer()
      await consumer.subscribe('words', { onRevoked: () => Promise.reject(error) }).connect()
      await consumer.close()
    }
    await expect(program()).rejects.toBe(error)
  })

  test('gives way to the next subscription once its loop was left', async () => {
    await using consumer = openConsumer()
    const first = consumer.subscribe('words')
    for await (const { value } of first) if (String(value) === 'two') break
    const values: string[] = []
    for await (const { value } of consumer.subscribe('words')) {
      values.push(String(value))
      if (values.length === 2) break
    }
    expect(values).toEqual(['two', 'three'])
    await expect(first.messages().next()).rejects.toThrow('a later subscription')
  })
})
