import { expect, test } from 'vitest'
import type { Timers } from '../../src/env.ts'
import { SyncStopwatch } from '../../src/node/sync-stopwatch.ts'

/** A stopwatch that has seen one slow sync, on an event loop that the test turns. */
function suspiciousStopwatch() {
  let nowMs = 0
  const timersDue: (() => void)[] = []
  const emptyTasks: (() => void)[] = []
  const timers = {
    after: (_ms: number, callback: () => void) => timersDue.push(callback),
  } as unknown as Timers
  const stopwatch = new SyncStopwatch({ monoMs: () => nowMs, wallMs: () => 0 }, timers, (done) =>
    emptyTasks.push(done),
  )
  const turn = (count: number, turnMs: number): void => {
    for (let at = 0; at < count; at++) {
      nowMs += turnMs
      for (const callback of timersDue.splice(0)) callback()
    }
  }
  const first = stopwatch.start()
  turn(1, 100)
  expect([first(), emptyTasks, timersDue]).toEqual([100, [], []])
  return { stopwatch, turn, timersDue, startInPool: () => emptyTasks.shift()!() }
}

test.each([
  { waitTurns: 0, diskTurns: 40, turnMs: 20, tookMs: 800, title: "a slow disk's time counts in full" },
  { waitTurns: 50, diskTurns: 1, turnMs: 20, tookMs: 20, title: 'the wait for a pool thread does not count' },
  {
    waitTurns: 0,
    diskTurns: 1,
    turnMs: 900,
    tookMs: 40,
    title: 'a long turn of the event loop does not count',
  },
  { waitTurns: 0, diskTurns: 4, turnMs: 300, tookMs: 940, title: 'a slow disk shows despite long turns' },
])('$title', ({ waitTurns, diskTurns, turnMs, tookMs }) => {
  const { stopwatch, turn, startInPool } = suspiciousStopwatch()
  const stop = stopwatch.start()
  turn(waitTurns, turnMs)
  startInPool()
  turn(diskTurns, turnMs)
  expect(stop()).toBe(tookMs)
})

test('the ticks end with the last sync, and stay off once syncs have been fast for a while', () => {
  const { stopwatch, turn, timersDue } = suspiciousStopwatch()
  expect(stopwatch.start()()).toBe(0)
  turn(1, 10_000)
  stopwatch.start()
  expect(timersDue).toEqual([])
})
