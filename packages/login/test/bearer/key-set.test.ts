import { pathToFileURL } from 'node:url'
import 'jose'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import { VirtualWorld } from '../../../net/test/virtual/world.ts'
import { KeySet } from '../../src/bearer/key-set.ts'
import { KEY_SET_URL } from './bearer-rig.ts'

const SETTINGS = { keySetUrl: KEY_SET_URL, refreshMs: 60_000, retryMs: 100, retryMsMax: 500 }
const EMPTY = '{"keys":[]}'

function rig(source, settings = {}) {
  const world = new VirtualWorld()
  const { clock, timers, log } = world
  return { world, keySet: new KeySet({ clock, timers, log, ...source }, { ...SETTINGS, ...settings }) }
}

it('retries after pauses that double up to their limit, and logs ever fewer of the failures', async () => {
  const download = vi.fn(() => Promise.reject(new Error('down')))
  const { world } = rig({ download })
  for (const [index, pauseMs] of [100, 200, 400, 500, 500].entries()) {
    await world.advance(pauseMs - 1)
    expect(download).toHaveBeenCalledTimes(index + 1)
    await world.advance(1)
    expect(download).toHaveBeenCalledTimes(index + 2)
  }
  expect(world.lines).toHaveLength(3)
})

it('a close during a load aborts it, answers the waiting logins, and plans no other load', async () => {
  const answer = Promise.withResolvers()
  const download = vi.fn(() => answer.promise)
  const { world, keySet } = rig({ download })
  const waiting = Array.from({ length: 256 }, () => keySet.reload())
  expect(await keySet.reload()).toBe(false)
  keySet.close()
  expect(new Set(await Promise.all([...waiting, keySet.reload()]))).toEqual(new Set([false]))
  expect(download.mock.calls[0][1].signal.aborted).toBe(true)
  answer.reject(new Error('aborted'))
  await nextTurn()
  expect([world.pendingTimers, world.lines]).toEqual([0, []])
})

it('a load that is brought forward replaces the planned one', async () => {
  const { world, keySet } = rig({ download: async () => Buffer.from(EMPTY) })
  await keySet.reload()
  const again = keySet.reload()
  await world.advance(5000)
  expect([await again, world.pendingTimers]).toEqual([true, 1])
})

it.each([
  [2 ** 20, true],
  [2 ** 20 + 1, false],
])('a file of %i bytes is closed, and is loaded: %s', async (size, isLoaded) => {
  const content = Buffer.from(EMPTY.padStart(size))
  const pread = (_, target, at) => content.copy(target, 0, at, at + 100_000)
  const disk = { open: () => 3, size: () => size, pread, close: vi.fn() }
  expect(await rig({ disk }, { keySetUrl: pathToFileURL('/keys').href }).keySet.reload()).toBe(isLoaded)
  expect(disk.close.mock.calls).toEqual([[3]])
})
