import { AsyncLocalStorage } from 'node:async_hooks'
import { expect } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { inSimulation, orders } from './run-rig.ts'

sampledTests(1, ['run', 'runBatches', 'transform'])(
  'each handler of %s starts in the context of that call',
  (method) =>
    inSimulation(async ({ sim, consumer, send }) => {
      await send(6)
      const tenant = new AsyncLocalStorage()
      const seen = []
      const handler = async () => {
        seen.push(tenant.getStore())
        tenant.enterWith('another message')
        await sim.sleep(1)
      }
      const connected = tenant.run('the consumer', () => consumer())
      await connected.connect()
      const options = { order: 'none', concurrency: 2, ...(method === 'runBatches' && { batchSize: 1 }) }
      tenant.run('the run', () => connected[method](orders, handler, options))
      await sim.waitFor(() => seen.length === 6)
      expect(new Set(seen)).toEqual(new Set(['the run']))
    }),
)
