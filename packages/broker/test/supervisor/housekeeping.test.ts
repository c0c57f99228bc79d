import { silentLog } from '@millrace/base/node'
import { expect, test, vi } from 'vitest'
import { brokerArea } from '../../src/keys/broker-areas.ts'
import type { CheckpointWriter } from '../../src/supervisor/checkpoint-writer.ts'
import { Housekeeping } from '../../src/supervisor/housekeeping.ts'
import type { ShardSlot } from '../../src/supervisor/shard-slot.ts'
import { VirtualTime } from '../../../partition/test/support/virtual-time.ts'

test.each([true, false])(
  'shards are asked for a log to compact if log.cleaner.enable is set: %s',
  (isEnabled) => {
    const time = new VirtualTime()
    const callQueued = vi.fn<() => Promise<null>>(async () => null)
    const { defaults } = brokerArea
    const config = { ...defaults, cleaner: { ...defaults.cleaner, isEnabled, intervalMs: 10 } }
    const slots = [{ callQueued }] as unknown as ShardSlot[]
    const housekeeping = new Housekeeping(
      { timers: time, log: silentLog },
      config,
      slots,
      {} as CheckpointWriter,
      { purge() {} },
    )
    housekeeping.start()
    time.advance(10)
    housekeeping.stop()
    expect(callQueued).toHaveBeenCalledTimes(isEnabled ? 1 : 0)
  },
)

test('a broker that has restarted applies retention before a check interval has passed', () => {
  const time = new VirtualTime()
  const applyRetention = vi.fn<() => void>()
  const slots = [{ callQueued: async (call: (shard: object) => void) => call({ applyRetention }) }]
  const { defaults } = brokerArea
  const config = {
    ...defaults,
    checkpointIntervalMs: 60_000,
    cleaner: { ...defaults.cleaner, isEnabled: false },
  }
  const housekeeping = new Housekeeping(
    { timers: time, log: silentLog },
    config,
    slots as never,
    {} as never,
    { purge() {} },
  )
  housekeeping.start(true)
  time.advance(30_000)
  housekeeping.stop()
  expect(applyRetention).toHaveBeenCalledOnce()
})
