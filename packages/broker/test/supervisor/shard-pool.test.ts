import { silentLog } from '@millrace/base/node'
import { expect, test, vi } from 'vitest'
import { ShardPool } from '../../src/supervisor/shard-pool.ts'

test.each([
  {
    isEmpty: true,
    kills: 1,
    title: 'an added shard without partitions is given up if its start takes too long',
  },
  {
    isEmpty: false,
    kills: 0,
    title: 'an added shard may take any time to create the partitions that it has got',
  },
])('$title', async ({ isEmpty, kills }) => {
  const timeouts: (() => void)[] = []
  const timers = { after: (_ms: number, callback: () => void) => timeouts.push(callback), cancel() {} }
  const shard = { open: async () => {}, kill: vi.fn(() => new Promise(() => {})) }
  const ignore = (): void => {}
  const pool = new ShardPool({
    env: { clock: { monoMs: () => 0 }, timers, log: silentLog },
    launcher: { launch: () => shard },
    slots: [],
    ports: { announce: async () => {}, listenOnShard: () => new Promise(() => {}) },
    startOptions: () => ({}),
    isEmpty: () => isEmpty,
    catchUp: ignore,
    onEnded: ignore,
    onStartFailed: ignore,
  } as never)
  pool.becomeRunning()
  pool.setShardCount(1)
  timeouts.shift()!()
  await new Promise((resolve) => setImmediate(resolve))
  expect(shard.kill).toHaveBeenCalledTimes(kills)
})
