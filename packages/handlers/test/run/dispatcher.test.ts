import { describe, expect, it } from 'vitest'
import { inSimulation, orders, range } from './run-rig.ts'

describe('an order function runs in the middle of the scheduler, and may still', () => {
  it('pause and resume the run, without a repeat', () =>
    inSimulation(async ({ sim, consumer, send }) => {
      await send(6)
      const done = []
      const order = ({ offset }) => {
        if (offset === 2) run.pause()
        if (offset === 2) run.resume()
        return null
      }
      const handler = (messages) => void done.push(...messages.map(({ offset }) => offset))
      const run = consumer().runBatches(orders, handler, { order, batchSize: 4 })
      await sim.sleep(10_000)
      expect(done).toEqual(range(6))
    }))

  it('close the run, and its message is not committed unless it is finished', () =>
    inSimulation(async ({ consumer, send, committed }) => {
      await send(6)
      const order = ({ offset }) => {
        if (offset === 2) void run.close()
        return null
      }
      const handler = ({ offset }) => {
        if (offset === 2) throw new Error('no')
      }
      const run = consumer().run(orders, handler, { order })
      await run.done
      expect((await committed()).offset).toBe(2)
    }))
})
