/** Chains of runs: `orders` → `clean` → `results`. A short idle timeout keeps the simulated time short. */
import { json, string, topic } from '@millrace/consumer-client'
import { parseCommitMetadata } from '@millrace/protocol'
import { events, results, withState } from '../state-rig.ts'

export const HOUR_MS = 3_600_000
export const QUICK = { idleMs: 1000 }
export const clean = topic('clean', { key: string(), value: json() })
export const copy = ({ key, value }, output) => output.send(clean, { key, value })
export const counting = (sizeMs) => ({
  ...QUICK,
  window: { sizeMs },
  initial: () => 0,
  add: (count) => count + 1,
  to: results,
})

export function withChain(test, options = {}) {
  return withState(async (rig) => {
    const { sim, admin, consumer, written } = rig
    await sim.createTopic('clean', { partitions: options.partitions ?? 1 })
    await test({
      ...rig,
      cleaner: (more = {}, handler = copy) =>
        consumer({ group: 'cleaner' }).transform(events, handler, { ...QUICK, ...more }),
      counts: async (count) => (await written(count)).map(([, { value }]) => value),
      /** Sleeps until a window of this size begins, and returns its start. */
      async nextWindow(sizeMs) {
        await sim.sleep(sizeMs - (Date.now() % sizeMs))
        return Math.round(Date.now() / sizeMs) * sizeMs
      },
      watermarks: async (group) =>
        (await admin.listGroupOffsets(group)).map(({ metadata }) => parseCommitMetadata(metadata).watermark),
    })
  }, options)
}
