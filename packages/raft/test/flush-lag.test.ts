import { offset } from '@millrace/base'
import { expect, it } from 'vitest'
import { FlushLag } from '../src/flush-lag.ts'

/** @returns the first of 20 ticks at which the leader lags; null if there is none */
function firstLag(offsetsAt: (tick: number) => [end: number, own: number, peers: number]): number | null {
  const lag = new FlushLag()
  for (let tick = 1; tick <= 20; tick += 1) {
    const [end, own, peers] = offsetsAt(tick)
    lag.onTick(offset(end), offset(own), offset(peers))
    if (lag.isLagging) return tick
  }
  return null
}

it.each([
  [0, 5],
  [1, 5],
  [2, 9],
  [20, null],
])('a hung disk beside peers that take %i ticks lags at tick %s', (peerTicks, expected) => {
  expect(firstLag((tick) => [5, 4, tick > peerTicks ? 5 : 4])).toBe(expected)
})

it('a leader that has flushed everything never lags', () => {
  expect(firstLag(() => [5, 5, 5])).toBeNull()
})

it('each record of a growing log is timed from its own append', () => {
  expect(firstLag((tick) => [tick + 5, tick + 1, tick + 5])).toBeNull()
  expect(firstLag((tick) => [tick + 5, tick, tick + 5])).toBe(5)
})
