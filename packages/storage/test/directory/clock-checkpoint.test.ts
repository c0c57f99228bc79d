import { expect, test } from 'vitest'
import { ClockCheckpoint } from '../../src/directory/clock-checkpoint.ts'
import { simDisk } from '../rig.ts'

const UNTRUSTED = { trustedMs: -Infinity, jump: null }

test.each([UNTRUSTED, { trustedMs: 0, jump: null }, { trustedMs: 5, jump: { wallMs: 9, lastedMs: 2 } }])(
  'the clock %j survives a power cut in whole milliseconds, but no corruption',
  async (clock) => {
    const disk = simDisk()
    const settled = clock.trustedMs === 0 ? null : { trustedMs: 3, jump: { wallMs: 8, lastedMs: 1 } }
    const checkpoint = () => new ClockCheckpoint(disk, '/data')
    expect(checkpoint().read()).toBeNull()
    const saved = checkpoint().save({ own: { ...clock, trustedMs: clock.trustedMs + 0.9 }, settled })
    disk.settle()
    expect(await saved).toBeNull()
    disk.crash({ mode: 'none' })
    expect(checkpoint().read()).toEqual({ own: clock, settled })
    disk.flipBit('/data/clock-checkpoint', 15, 0)
    expect(checkpoint().read()).toEqual({ own: UNTRUSTED, settled: UNTRUSTED })
  },
)
