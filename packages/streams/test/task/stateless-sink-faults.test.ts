// @module-tag volume
import { it } from 'vitest'
import { runs, sample } from '../../../../test/rig/volume.ts'
import { orders } from '../../../handlers/test/run/run-rig.ts'
import { copy, withInvoices } from '../../../handlers/test/transform/transform-rig.ts'

const COUNT = runs(1500, 120)

it.each(sample([false, true], 1))(
  'writes each output once while brokers and workers fail (old protocol: %s)',
  (isOldProtocol) =>
    withInvoices(
      async ({ sim, send, consumer, expectExact }) => {
        await send(COUNT, { keys: 20 })
        const handler = async (message, output, { number }) => {
          copy(message, output)
          await sim.sleep(Math.random() * 200)
          if (number === 1 && Math.random() < 0.05) throw new Error('once more')
        }
        for (const name of ['one', 'other'])
          sim.start(
            name,
            () =>
              consumer({ heartbeatIntervalMs: 1000 }).transform(orders, handler, {
                order: 'key',
                concurrency: 2,
              }).done,
          )
        await sim.chaos({ durationMs: runs(60_000, 7000), everyMs: 3000 })
        await sim.waitForRecords('invoices', COUNT, { timeoutMs: 400_000 })
        await expectExact(COUNT)
      },
      { isOldProtocol, brokers: 3, partitions: 4, runs: runs(2, 1) },
    ),
)
