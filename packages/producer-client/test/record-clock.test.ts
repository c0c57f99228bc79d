import { expect, it } from 'vitest'
import { RecordClock } from '../src/record-clock.ts'

function rig() {
  const world = { nowMs: 1000, readings: 0 }
  const wallMs = (): number => {
    world.readings++
    return world.nowMs
  }
  const clock = new RecordClock({ wallMs })
  const times = (count: number): number[] => Array.from({ length: count }, () => clock.nowMs())
  return { world, times }
}

/** Its clock has been seen to tick in the middle of a burst, as real ones do. */
async function tickingRig() {
  const made = rig()
  made.times(128)
  made.world.nowMs++
  made.times(1)
  await Promise.resolve()
  made.world.nowMs = 2000
  made.world.readings = 0
  return made
}

it('reads a clock that only a test moves for every record', () => {
  const { world, times } = rig()
  times(300)
  world.nowMs += 86_400_000
  expect(times(1)).toEqual([world.nowMs])
})

it('reads the clock for every record outside a burst', async () => {
  const { world, times } = await tickingRig()
  times(127)
  world.nowMs++
  expect(times(1)).toEqual([2001])
  expect(world.readings).toBe(128)
})

it('shares readings in a burst', async () => {
  const { world, times } = await tickingRig()
  times(128 + 1600)
  expect(world.readings).toBe(128 + 100)
})

it('reads the clock for every record again once a burst has slowed down', async () => {
  const { world, times } = await tickingRig()
  times(128)
  const lateMs = Array.from({ length: 40 }, () => ++world.nowMs - times(1)[0]!)
  expect(lateMs.slice(15)).toEqual(Array(25).fill(0))
})

it('keeps no reading beyond an await', async () => {
  const { world, times } = await tickingRig()
  times(130)
  await Promise.resolve()
  world.nowMs = 5000
  expect(times(1)).toEqual([5000])
})
