import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { JoinWindow } from '../../src/core/join-window.ts'
import { forEachSeed, TestStore } from './core-rig.ts'

function joining(withinMs, isLeftJoin) {
  const window = new JoinWindow(withinMs, isLeftJoin)
  const pairs = []
  const emit = (left, right, timeMs) => pairs.push(`${left}+${right}@${timeMs}`)
  const store = new TestStore((view, entryKey) => window.close({ ...view, emit }, entryKey))
  const add = (record, watermarkMs = -Infinity) =>
    store.attempt(record.key ?? 'k', (view) =>
      window.add({ ...view, emit }, record, Math.max(watermarkMs, store.floorMs)),
    )
  return { window, store, pairs, add }
}

/** Keeps every record for ever, and compares each with all others. */
function plainJoin(withinMs, isLeftJoin) {
  const [records, pairs] = [[], []]
  const add = (record, watermarkMs) => {
    if (record.timeMs + withinMs < watermarkMs) return false
    const partners = records.filter(
      ({ key, isLeft, timeMs }) =>
        key === record.key && isLeft !== record.isLeft && Math.abs(timeMs - record.timeMs) <= withinMs,
    )
    for (const partner of partners.filter(({ state }) => state !== 'unmatched')) {
      const [left, right] = record.isLeft ? [record, partner] : [partner, record]
      pairs.push(`${left.value}+${right.value}@${Math.max(left.timeMs, right.timeMs)}`)
      left.state = 'matched'
    }
    records.push(record)
    return partners.every(({ state }) => state !== 'unmatched')
  }
  const advanceTo = (watermarkMs) => {
    for (const record of records) {
      if (!isLeftJoin || !record.isLeft || record.state || record.timeMs + withinMs >= watermarkMs) continue
      record.state = 'unmatched'
      pairs.push(`${record.value}+null@${record.timeMs}`)
    }
  }
  return { pairs, add, advanceTo }
}

const drain = (pairs) => pairs.splice(0).toSorted((one, other) => (one < other ? -1 : 1))

it.each([false, true])('misses no partner of a record that it accepts (left join: %s)', (isLeftJoin) => {
  forEachSeed(30, (rng) => {
    const withinMs = rng.below(6)
    const [{ store, pairs, add }, model] = [joining(withinMs, isLeftJoin), plainJoin(withinMs, isLeftJoin)]
    for (let nowMs = -20; nowMs < 20; nowMs++) {
      const key = ['a', 'B.:'][rng.below(2)]
      const record = { key, isLeft: rng.below(2) === 0, timeMs: nowMs - rng.below(10), value: `?${nowMs}` }
      const [sourceMs, taskMs] = [nowMs - rng.below(8), nowMs - rng.below(8)]
      assert.equal(add(record, sourceMs), model.add(record, Math.max(sourceMs, store.floorMs)))
      for (const each of [store, model]) each.advanceTo(taskMs)
      assert.deepEqual(drain(pairs), drain(model.pairs))
      assert(store.floorMs <= nowMs)
    }
    store.advanceTo(100)
    assert.deepEqual(store.entries, {})
  })
})

it('keeps the stored form of a record, and raises the floor when it closes and when it expires', () => {
  const { store, add } = joining(10, true)
  add({ isLeft: true, timeMs: 72, value: 'order' })
  expect(store.entries).toEqual({ 'L7.0:k': ['?order', 83], 'L7:k': ['1', 100] })
  store.advanceTo(92)
  expect([store.entries, store.floorMs]).toEqual([{ 'l7.0:k': ['!', 93], 'L7:k': ['1', 100] }, 83])
  store.advanceTo(100)
  expect([store.entries, store.floorMs]).toEqual([{}, 93])
})

it("extends a bucket's count that an earlier release stored", () => {
  const { store, pairs, add } = joining(10, false)
  store.put('R7.0:k', '=payment', 90)
  store.put('R7:k', '1', 90)
  store.advanceTo(99)
  add({ isLeft: true, timeMs: 89, value: 'order' }, 99)
  expect(pairs).toEqual(['order+payment@89'])
})

it('asserts that a due entry exists', () => {
  const { window, store } = joining(10, false)
  expect(() => store.attempt('k', (view) => window.close(view, 'L0:k'))).toThrow('does not exist')
})
