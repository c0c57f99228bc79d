import assert from 'node:assert/strict'
import { describe, expect, it } from 'vitest'
import { SessionWindows } from '../../src/core/session-windows.ts'
import { forEachSeed, showWindow, WindowStore } from './core-rig.ts'

function sessions(times, { gapMs = 10, emitsUpdates = false, latenessMs = 0 } = {}) {
  const store = new WindowStore(new SessionWindows(gapMs, { emitsUpdates, latenessMs }))
  for (const timeMs of times) store.add(timeMs)
  return store
}

const ascending = (one, other) => one - other
const timesOf = (sum) => sum.split(',').map(Number).toSorted(ascending)
const withSortedSum = (text) => text.replace(/(?<==).*/, (sum) => timesOf(sum).join())

function plainSessions(times, gapMs) {
  const groups = []
  for (const timeMs of times.toSorted(ascending))
    if (timeMs - groups.at(-1)?.at(-1) <= gapMs) groups.at(-1).push(timeMs)
    else groups.push([timeMs])
  return groups.map((group) => ({ startMs: group[0], endMs: group.at(-1), sum: group.join() }))
}

/** The results that no correction has replaced, in time order. */
function finalResults({ results }) {
  const current = new Map()
  for (const result of results) {
    for (const replaced of result.replaces ?? []) assert(current.delete(showWindow(replaced)))
    current.set(showWindow(result), result)
  }
  return [...current.values()].toSorted((one, other) => one.startMs - other.startMs)
}

it.each([false, true])('equals a plain computation within the grace period (updates: %s)', (emitsUpdates) => {
  forEachSeed(20, (rng) => {
    const gapMs = 1 + rng.below(6)
    const [store, times] = [sessions([], { gapMs, emitsUpdates }), []]
    for (let watermarkMs = -40; watermarkMs < 40; watermarkMs += rng.below(gapMs + 3)) {
      store.advanceTo(watermarkMs)
      const timeMs = watermarkMs + rng.below(4 * gapMs)
      assert(store.add(timeMs, watermarkMs))
      times.push(timeMs)
      const all = plainSessions(times, gapMs)
      const own = all.find(({ endMs }) => endMs >= timeMs)
      const expected = emitsUpdates ? [own] : all.filter(({ endMs }) => endMs + gapMs < watermarkMs)
      const emitted = emitsUpdates ? store.take() : store.results.map(showWindow)
      assert.deepEqual(emitted.map(withSortedSum), expected.map(showWindow))
      const askedMs = own.startMs + rng.below(own.endMs - own.startMs + 1)
      assert.deepEqual(store.find(askedMs, watermarkMs).map(withSortedSum), [showWindow(own)])
    }
    store.advanceTo(1000)
    assert.deepEqual(store.entries, {})
  })
})

it.each([
  ['follows the source', 0, 0],
  ['lags the source', 25, 0],
  ['is sometimes ahead of the source', 0, 25],
])(
  "corrects to a plain computation within the allowed lateness, if the task's watermark %s",
  (_, taskLagMs, sourceLagMs) => {
    forEachSeed(20, (rng) => {
      const [gapMs, latenessMs] = [1 + rng.below(6), 1 + rng.below(30)]
      const [store, times] = [sessions([], { gapMs, latenessMs }), []]
      for (let nowMs = -40; nowMs < 60; nowMs += rng.below(gapMs + 2)) {
        store.advanceTo(nowMs - rng.below(taskLagMs + 1))
        times.push(nowMs - (rng.below(3) === 0 ? rng.below(latenessMs + gapMs + 1) : 0))
        assert(store.add(times.at(-1), nowMs - rng.below(sourceLagMs + 1)))
      }
      store.advanceTo(1000)
      assert.deepEqual(
        finalResults(store).map(showWindow).map(withSortedSum),
        plainSessions(times, gapMs).map(showWindow),
      )
      assert.deepEqual(store.entries, {})
    })
  },
)

it.each([0, 7])(
  'emits each accepted record once, however late it is (allowed lateness: %i)',
  (latenessMs) => {
    forEachSeed(30, (rng) => {
      const gapMs = 1 + rng.below(6)
      const [store, accepted] = [sessions([], { gapMs, latenessMs }), []]
      for (let nowMs = -40; nowMs < 40; nowMs += rng.below(gapMs + 2)) {
        store.advanceTo(nowMs - rng.below(10))
        const timeMs = nowMs - rng.below(2) * rng.below(30)
        if (store.add(timeMs, nowMs - rng.below(10))) accepted.push(timeMs)
      }
      store.advanceTo(1000)
      const results = finalResults(store)
      assert.deepEqual(timesOf(results.map(({ sum }) => sum).join()), accepted.toSorted(ascending))
      for (const result of results)
        assert.deepEqual(plainSessions(timesOf(result.sum), gapMs).map(showWindow), [
          withSortedSum(showWindow(result)),
        ])
      assert.deepEqual(store.entries, {})
    })
  },
)

it('keeps the stored form of its buckets, and merges them in time order', () => {
  const store = sessions([25, 5, 7, 15])
  expect(store.entries).toEqual({ '0:k': ['5,7,5,7', 18], '1:k': ['15,15,15', 26], '2:k': ['25,25,25', 36] })
  expect(store.find(15)).toEqual(['5..25=5,7,15,25'])
  store.advanceTo(36)
  expect(store.results).toEqual([{ key: 'k', startMs: 5, endMs: 25, sum: '5,7,15,25', revision: 0 }])
})

it('finds a session from up to one gap away, and only for its key', () => {
  const store = sessions([25])
  expect([14, 15, 35, 36].map((timeMs) => store.find(timeMs).length)).toEqual([0, 1, 1, 0])
  expect(store.find(25, 25, 'other')).toEqual([])
})

it('asserts that a due session exists', () => {
  const store = sessions([])
  const close = (entryKey) => () => store.attempt('k', (view) => store.windows.close(view, entryKey))
  expect(close('0:k')).toThrow('does not exist')
  expect(close('c:k')).toThrow('no closed session')
})

describe('a record behind the watermark', () => {
  it.each([0, 5])(
    'is late once its own session and an allowed lateness of %i ms have passed',
    (latenessMs) => {
      const store = sessions([], { latenessMs })
      expect(store.add(0, 11 + latenessMs)).toBe(false)
      expect(store.entries).toEqual({})
      expect(store.add(0, 10 + latenessMs)).toBe(true)
    },
  )

  it('is late below the floor, although the watermark has fallen', () => {
    const store = sessions([5])
    store.advanceTo(100)
    expect([store.floorMs, store.add(5), store.add(6)]).toEqual([16, false, true])
  })

  it.each([0, 45, 55])('joins an open session that reaches back to it, with the task at %i', (taskMs) => {
    const store = sessions([25, 35, 45])
    store.advanceTo(taskMs)
    expect([store.add(14, 55), store.add(15, 56), store.add(15, 55), store.add(30, 55)]).toEqual([
      false,
      false,
      true,
      true,
    ])
    store.advanceTo(56)
    expect(store.take().map(withSortedSum)).toEqual(['15..45=15,25,30,35,45'])
  })

  it('does not reach an open session across a gap', () => {
    expect(sessions([24, 35, 45]).add(20, 50)).toBe(false)
  })

  it('connects an open session to an earlier one that has not been emitted', () => {
    const store = sessions([5, 25, 35])
    store.add(15, 40)
    store.advanceTo(46)
    expect(store.take()).toEqual(['5..35=5,15,25,35'])
  })
})

describe('with an allowed lateness', () => {
  it('replaces all sessions that a record connects, with the next revision', () => {
    const store = sessions([0, 20, 50], { latenessMs: 100 })
    store.advanceTo(70)
    for (const timeMs of [21, 10]) {
      store.add(timeMs, 70)
      store.advanceTo(70)
    }
    expect(store.results.map(({ revision }) => revision)).toEqual([0, 0, 0, 1, 2])
    expect(store.take().slice(3)).toEqual([
      '20..21=20,21 replaces 20..20=20',
      '0..21=0,10,20,21 replaces 0..0=0 replaces 20..21=20,21',
    ])
  })

  it('keeps a closed session for as long as a record can touch it, and then raises the floor', () => {
    const store = sessions([3], { latenessMs: 100 })
    store.advanceTo(123)
    expect([Object.keys(store.entries), store.floorMs]).toEqual([['c:k'], -Infinity])
    store.advanceTo(124)
    expect([store.entries, store.floorMs]).toEqual([{}, 24])
    expect([store.add(13), store.add(14)]).toEqual([false, true])
  })

  it('corrects a long session with a record that would be late on its own', () => {
    const store = sessions([0, 10, 20, 30], { latenessMs: 5 })
    store.advanceTo(41)
    expect(store.add(1, 41)).toBe(true)
    store.advanceTo(41)
    expect(store.take().at(-1)).toBe('0..30=0,10,20,30,1 replaces 0..30=0,10,20,30')
  })
})

it('keeps a late session until the long open session around it has replaced it', () => {
  const store = sessions([0, 10, 20, 30, 40, 50, 60, 70, 80], { latenessMs: 30 })
  store.advanceTo(35)
  store.add(1, 1)
  store.advanceTo(90)
  expect([store.take(), store.floorMs]).toEqual([['1..1=1'], -Infinity])
  store.advanceTo(91)
  expect(store.take()).toEqual(['0..80=0,10,20,30,40,50,60,70,80,1 replaces 1..1=1'])
})
