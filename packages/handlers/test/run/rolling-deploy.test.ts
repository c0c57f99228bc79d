import { expect, it } from 'vitest'
import { inSimulation, range } from './run-rig.ts'

const PARTITIONS = 6

it('with the consumer protocol, a deploy does not pause the partitions that stay, in virtual time', () =>
  inSimulation(
    async ({ sim, consumer, producer }) => {
      const tickMs = 25
      const last = new Map()
      const longestMs = { stayed: 0, moved: 0 }
      let tick = 0
      /** The tick at which each offset was acknowledged. A slow write is no pause of the consumer. */
      const storedAt = []
      const handler = ({ partition, offset, signal }) => {
        const before = last.get(partition) ?? { offset: -1, tick, signal }
        const kind = before.signal === signal ? 'stayed' : 'moved'
        longestMs[kind] = Math.max(
          longestMs[kind],
          (tick - Math.max(before.tick, storedAt[offset] ?? tick)) * tickMs,
        )
        expect(offset).toBe(before.offset + 1)
        last.set(partition, { offset, tick, signal })
      }
      const start = () =>
        consumer({ groupProtocol: 'consumer', sessionTimeoutMs: undefined }).run('orders', handler)
      const runs = [start(), start()]
      await sim.waitFor(() => runs.every(({ partitions }) => partitions.length === PARTITIONS / 2))
      const pending = []
      for (; tick < 240; tick++) {
        pending.push(
          producer
            .sendMany(
              'orders',
              range(PARTITIONS).map((partition) => ({ partition, value: '' })),
            )
            .then(() => storedAt.push(tick)),
        )
        if (tick % 120 === 10) runs.push(start())
        if (tick % 120 === 80) pending.push(runs.shift().close())
        await sim.sleep(tickMs)
      }
      await Promise.all(pending)
      await sim.waitFor(() => range(PARTITIONS).every((partition) => last.get(partition).offset === tick - 1))
      expect(longestMs.stayed).toBeLessThan(100)
      expect(longestMs.moved).toBeGreaterThan(0)
      expect(longestMs.moved).toBeLessThan(1000)
    },
    { partitions: PARTITIONS },
  ))
