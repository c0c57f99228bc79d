import { expect, it, vi } from 'vitest'
import { BackPressure } from '../../src/run/back-pressure.ts'

function rig() {
  const fetch = vi.fn()
  const pressure = new BackPressure(1_000_000, { monoMs: () => 7 }, fetch)
  const feed = (bytes, { packedShare = 0.5, isDelayed = false } = {}) => {
    const made = { backlog: { bytes, packedShare }, isDelayed, cursor: { fetchBytesMax: 1 } }
    pressure.update(made)
    return made
  }
  return { pressure, fetch, feed }
}

it.each([
  [0, { packedShare: null }, { fetchBytesMax: 65_536 }],
  [249_999, {}, { fetchBytesMax: 250_000 }],
  [250_000, {}, { fetchBytesMax: 0, heldSinceMs: 7 }],
  [0, { isDelayed: true }, { fetchBytesMax: 0, heldSinceMs: 7 }],
])('a backlog of %i bytes with %j gets %j', (bytes, state, cursor) =>
  expect(rig().feed(bytes, state).cursor).toEqual(cursor),
)

it('while the memory is full, only partitions without a backlog fetch, and only a little', () => {
  const { pressure, fetch, feed } = rig()
  const [empty, small, large] = [feed(0), feed(1), feed(999_999)]
  const state = () => [empty.cursor.fetchBytesMax, small.cursor.fetchBytesMax, fetch.mock.calls.length]
  pressure.update(large)
  expect([state(), pressure.isOverfull]).toEqual([[65_536, 0, 0], false])
  pressure.remove(large)
  expect(state()).toEqual([250_000, 250_000, 1])
  feed(1_999_999)
  expect(pressure.isOverfull).toBe(true)
})
