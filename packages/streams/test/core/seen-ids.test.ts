import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { SeenIds } from '../../src/core/seen-ids.ts'
import { forEachSeed, TestStore } from './core-rig.ts'

function deduplicating(withinMs) {
  const ids = new SeenIds(withinMs)
  const store = new TestStore((view, entryKey) => ids.expire(view, entryKey))
  const add = (timeMs, watermarkMs = -Infinity, id = 'id', key = 'k') =>
    store.attempt(key, (view) => ids.add(view, id, timeMs, watermarkMs, store.floorMs))
  return { ids, store, add }
}

it('decides as a list that forgets nothing, however far the expiry lags', () => {
  forEachSeed(30, (rng) => {
    const withinMs = rng.below(6)
    const { store, add } = deduplicating(withinMs)
    const passed = []
    for (let nowMs = -30; nowMs < 30; nowMs++) {
      store.advanceTo(nowMs - rng.below(2) * rng.below(20))
      const [timeMs, id, key] = [nowMs + 8 - rng.below(16), `i${rng.below(2)}`, `k${rng.below(2)}`]
      const isSeen = passed.some(
        (each) => each.id === id && each.key === key && Math.abs(each.timeMs - timeMs) <= withinMs,
      )
      const expected = nowMs - timeMs > withinMs ? 'late' : isSeen ? 'duplicate' : 'new'
      assert.equal(add(timeMs, nowMs, id, key), expected)
      if (expected === 'new') passed.push({ id, key, timeMs })
    }
    store.advanceTo(100)
    assert.deepEqual(store.entries, {})
  })
})

it('stores the times in ascending order, and forgets one at a time', () => {
  const { store, add } = deduplicating(10)
  for (const timeMs of [100, 9, 50]) add(timeMs)
  expect(store.entries).toEqual({ 'id:k': ['9,50,100', 30] })
  store.advanceTo(30)
  expect([store.entries, store.floorMs]).toEqual([{ 'id:k': ['50,100', 71] }, 9])
})

it('reports a record whose original may be forgotten, unless it is a known duplicate', () => {
  const { store, add } = deduplicating(10)
  add(0)
  store.advanceTo(21)
  expect([add(10), add(11), add(10)]).toEqual(['late', 'new', 'duplicate'])
})

it('asserts that a due id exists', () => {
  const { ids, store } = deduplicating(10)
  expect(() => store.attempt('k', (view) => ids.expire(view, 'id:k'))).toThrow('never seen')
})
