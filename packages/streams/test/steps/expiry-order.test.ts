import { json, store } from '@millrace/consumer-client'
import { expect } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { events, results, withState } from '../state-rig.ts'

const carts = store('carts', json(), { ttlMs: 1000 })

sampledTests(1, [1, 64])(
  'a timer sees a value that expires after its time, with concurrency %i',
  (concurrency) =>
    withState(async ({ sim, put, consumer, finished, written }) => {
      const handler = async ({ value }, _output, { state, timers }) => {
        if (value === 'fill') state.set(carts, 'book')
        if (value !== 'remind') return
        await sim.sleep(50)
        timers.set('reminder', { eventTime: 10_500 })
      }
      const onTimer = ({ key }, output, { state }) =>
        output.send(results, { key, value: state.get(carts) ?? 'nothing' })
      const options = { stores: [carts], onTimer, order: 'key', concurrency, idleMs: Infinity }
      await put([['a', 'fill', 10_000]])
      const run = await finished(consumer().transform(events, handler, options))
      await put([
        ['a', 'remind', 10_100],
        ['b', 'later', 20_000],
      ])
      expect(await written(1)).toEqual([['a', 'book']])
      expect(run.status().keyedState.stores[0]).toMatchObject({ name: 'carts', keys: 0 })
    }),
)
