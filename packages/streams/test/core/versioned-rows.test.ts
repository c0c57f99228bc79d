import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { VersionedRows } from '../../src/core/versioned-rows.ts'
import { forEachSeed, TestStore } from './core-rig.ts'

const HISTORY_MS = 20

function row() {
  const store = new TestStore((view) => new VersionedRows(view, HISTORY_MS).expire())
  const use = (work) => store.attempt('k', (view) => work(new VersionedRows(view, HISTORY_MS)))
  return {
    store,
    use,
    put: (timeMs, value) => use((rows) => rows.put(timeMs, value)),
    at: (timeMs) => use((rows) => rows.at(timeMs)),
  }
}

it.each([
  { levels: 1, seeds: 10, count: 40, spreadMs: 10 },
  { levels: 2, seeds: 3, count: 200, spreadMs: 200 },
  { levels: 3, seeds: 1, count: 1300, spreadMs: 6000 },
])(
  'looks up and expires as a sorted list does, with an index of $levels levels',
  ({ seeds, count, spreadMs }) => {
    forEachSeed(seeds, (rng) => {
      const { store, use, put, at } = row()
      const versions = []
      let floorMs = -Infinity
      const obsoleteMs = () => versions[versions[0]?.value === null ? 0 : 1]?.timeMs
      const advanceTo = (nowMs) => {
        store.advanceTo(nowMs)
        for (; obsoleteMs() + HISTORY_MS <= nowMs; versions.shift()) floorMs = Math.max(floorMs, obsoleteMs())
        assert.equal(store.floorMs, floorMs)
      }
      for (let nowMs = 0; nowMs < count; nowMs++) {
        const version = { timeMs: nowMs - 25 + rng.below(spreadMs), value: rng.below(5) ? `v${nowMs}` : null }
        put(version.timeMs, version.value)
        const index = versions.findLastIndex(({ timeMs }) => timeMs < version.timeMs) + 1
        versions.splice(index, Number(versions[index]?.timeMs === version.timeMs), version)
        advanceTo(nowMs)
        for (const askedMs of [version.timeMs, nowMs - 40 + rng.below(spreadMs + 20)]) {
          assert.equal(at(askedMs), versions.findLast(({ timeMs }) => timeMs <= askedMs)?.value)
          const next = versions.find(({ timeMs, value }) => timeMs > askedMs && value !== null)
          assert.equal(
            use((rows) => rows.firstAfter(askedMs)),
            next?.value,
          )
        }
      }
      for (const { timeMs } of versions.slice()) advanceTo(timeMs + HISTORY_MS)
      put(1e6, null)
      store.advanceTo(1e6 + HISTORY_MS)
      assert.deepEqual(store.entries, {})
    })
  },
)

it('keeps the stored form of a row, and its current version for ever', () => {
  const { store, put } = row()
  put(5, 'basic')
  put(9, 'free')
  put(9, 'pro')
  expect(store.entries['n0:k']).toEqual(['{"times":[5,9],"lastId":0}', 29])
  store.advanceTo(1e15)
  expect(store.entries).toEqual({ 'n0:k': ['{"times":[9],"lastId":0}', Infinity], 'v9:k': ['pro', Infinity] })
})

it('splits a node of more than 32 versions in half, also if they arrive newest first', () => {
  const { store, put, at } = row()
  for (let timeMs = 33; timeMs > 1; timeMs--) put(timeMs, 'later')
  expect(store.entries).not.toHaveProperty('n1:k')
  put(1, 'second')
  expect(store.entries['n0:k'][0]).toBe('{"times":[1,17],"children":[1,2],"lastId":2}')
  put(0, 'first')
  expect(JSON.parse(store.entries['n0:k'][0]).times).toEqual([0, 17])
  expect([-1, 0, 1].map(at)).toEqual([undefined, 'first', 'second'])
})

it('asserts that the current version never expires, and that the index is whole', () => {
  const { store, use, put, at } = row()
  put(1, 'only')
  expect(() => use((rows) => rows.expire())).toThrow('current version')
  store.put('n0:k', '{"times":[1],"children":[1],"lastId":1}', Infinity)
  expect(() => at(1)).toThrow('is missing')
})
