import { silentLog } from '@millrace/base/node'
import { expect, test } from 'vitest'
import { ShutdownWatch } from '../../src/lifecycle/shutdown-watch.ts'
import type { LaunchedShard } from '../../src/supervisor/shard-launcher.ts'
import { closeShards } from '../../src/supervisor/shard-shutdown.ts'
import { ShardSlot } from '../../src/supervisor/shard-slot.ts'

/** @param syncEnds for each shard, the seconds at which its syncs end. It is closed with the last one. */
async function closeWith(syncEnds: readonly (readonly number[])[]) {
  let seconds = 0
  const due = new Set<() => void>()
  const timers = {
    after: (_ms: number, callback: () => void) => (due.add(callback), callback),
    cancel: (callback: () => void) => due.delete(callback),
  }
  const closes = syncEnds.map(() => Promise.withResolvers())
  const slots = syncEnds.map((ends, index) => {
    const slot = new ShardSlot(index)
    slot.attach({
      drain: async () => {},
      close: () => closes[index]!.promise,
      flushProgress: async () => ends.filter((end) => end <= seconds).length,
    } as unknown as LaunchedShard)
    return slot
  })
  const watch = new ShutdownWatch({ timers, log: silentLog } as never)
  const state = { clean: null as boolean[] | null }
  void closeShards(slots, { watch, drainTimeoutMs: 0, onDrained() {} }).then(
    (results) => (state.clean = results.map(({ clean }) => clean)),
  )
  for (; seconds < 200; seconds++) {
    for (const [at, ends] of syncEnds.entries())
      if (ends.at(-1) === seconds) closes[at]!.resolve({ clean: true })
    await new Promise((resolve) => setImmediate(resolve))
    if (state.clean !== null) break
    for (const callback of Array.from(due)) if (due.delete(callback)) callback()
  }
  return { clean: state.clean, seconds }
}

test("a shard whose syncs wait behind another shard's in the thread pool is not given up", async () => {
  expect(await closeWith([[10, 20, 30, 40], [45]])).toEqual({ clean: [true, true], seconds: 45 })
})

test('a shard whose sync hangs is given up once the others have stopped making progress', async () => {
  const { clean, seconds } = await closeWith([[10, 20, 30, 40], [Infinity]])
  expect(clean).toEqual([true, false])
  expect(seconds).toBeLessThan(60)
})
