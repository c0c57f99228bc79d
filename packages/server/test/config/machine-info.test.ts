import { resolve } from 'node:path'
import { expect, test, vi } from 'vitest'
import { loadConfig } from '../../src/config/load-config.ts'
import { nodeConfig } from '../../src/config/node-config.ts'

test('only a real node takes its directory and its heap from the machine', async () => {
  vi.stubEnv('NODE_OPTIONS', '--max-old-space-size=100')
  const flags = [{ key: 'log.dirs', value: 'data', origin: 'test' }]
  expect(nodeConfig(await loadConfig({ flags })).broker).toMatchObject({
    dataDirectory: resolve('data'),
    mainHeapBytes: 100 * 2 ** 20,
    jobThreads: { maintenance: 2 },
  })
  expect(nodeConfig(await loadConfig({ flags, isSimulated: true })).broker).toMatchObject({
    dataDirectory: '/data',
    mainHeapBytes: 4288 * 2 ** 20,
    shards: 1,
    jobThreads: { maintenance: 0 },
    shardHeapBytes: 8 * 2 ** 30,
  })
})
