import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { SchemaClient } from '../../src/schemas/schema-client.ts'
import { SchemaThread } from '../../src/schemas/schema-thread.ts'

it('a job that exceeds its CPU time fails, and ends the thread', async () => {
  const silent = { name: 'a registry', addressCount: 1, send: () => new Promise<never>(() => {}) }
  const thread = new SchemaThread(0)
  const job = thread.run(silent, 'details', { topic: 'orders', part: 'value', version: null, base: null })
  await expect(job).rejects.toThrow('the work on the schema was stopped')
  expect(thread.hasEnded).toBe(true)
})

it('twenty workspaces share one thread, and none sees the schemas of another', async () => {
  await using server = createServer(({ url = '' }, response) => {
    const schema = JSON.stringify({ type: 'enum', name: 'E', symbols: [url.split('/')[1]] })
    response.end(JSON.stringify({ schema }))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const onWorker = vi.fn<() => void>()
  process.on('worker', onWorker)
  onTestFinished(() => void process.off('worker', onWorker))
  const { port } = server.address() as AddressInfo
  const users = Array.from({ length: 20 }, (_, index) => `user${index}`)
  const clients = users.map((user) => new SchemaClient({ url: `http://127.0.0.1:${port}/${user}` }))
  const records = [{ key: null, value: Buffer.of(0, 0, 0, 0, 1, 0), headers: [] }]
  const shown = clients.map(async (client) => {
    const [fields] = await client.decode('orders', records, '')
    await client.close()
    return fields?.value?.json
  })
  expect(await Promise.all(shown)).toEqual(users.map((user) => `"${user}"`))
  expect(onWorker).toHaveBeenCalledOnce()
})
