import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { alignedWindows, FixedWindows } from '../../src/core/fixed-windows.ts'
import { forEachSeed, showWindow, WindowStore } from './core-rig.ts'

const tumbling = (latenessMs = 0) =>
  new FixedWindows(alignedWindows(10, 10), { emitsUpdates: false, latenessMs })

/** Keeps every window for ever, with the state `open`, `closed` or `gone`. */
class Model {
  windows = new Map()
  results = []
  floorMs = -Infinity

  constructor(options) {
    Object.assign(this, options)
  }

  containing(key, timeMs) {
    return Array.from({ length: this.sizeMs }, (_, at) => timeMs - this.sizeMs + 1 + at)
      .filter((startMs) => startMs % this.advanceMs === 0)
      .map((startMs) => this.windows.get(key + startMs) ?? { startMs, endMs: startMs + this.sizeMs })
  }

  add(timeMs, watermarkMs, key, value) {
    const all = this.containing(key, timeMs)
    const accepting = all.filter(({ endMs }) => endMs > this.floorMs && endMs + this.latenessMs > watermarkMs)
    for (const earlier of accepting) {
      const window = { state: 'open', ...earlier, sum: earlier.sum ? `${earlier.sum},${value}` : value }
      this.windows.set(key + window.startMs, window)
      if (window.state === 'closed')
        this.results.push(`${showWindow(window)} replaces ${showWindow(earlier)}`)
      else if (this.emitsUpdates) this.results.push(showWindow(window))
    }
    return accepting.length === all.length
  }

  advanceTo(watermarkMs) {
    for (const window of this.windows.values()) {
      if (window.endMs > watermarkMs || window.state === 'gone') continue
      if (window.state === 'open' && !this.emitsUpdates) this.results.push(showWindow(window))
      window.state = window.endMs + this.latenessMs > watermarkMs ? 'closed' : 'gone'
      if (window.state === 'gone') this.floorMs = Math.max(this.floorMs, window.endMs)
    }
  }
}

it.each([
  { emitsUpdates: false, latenessMs: 0 },
  { emitsUpdates: true, latenessMs: 0 },
  { emitsUpdates: false, latenessMs: 4 },
])('counts, emits, corrects and finds as a plain list of windows does, with %j', (settings) => {
  forEachSeed(15, (rng) => {
    const sizeMs = 1 + rng.below(6)
    const advanceMs = 1 + rng.below(sizeMs)
    const store = new WindowStore(new FixedWindows(alignedWindows(sizeMs, advanceMs), settings))
    const model = new Model({ sizeMs, advanceMs, ...settings })
    for (let nowMs = -20; nowMs < 20; nowMs++) {
      const [timeMs, key] = [nowMs - rng.below(14), ['a', 'c:'][rng.below(2)]]
      const record = [timeMs, nowMs - rng.below(8), key, `r${nowMs}`]
      assert.equal(store.add(...record), model.add(...record))
      const watermarkMs = nowMs - rng.below(8)
      for (const each of [store, model]) each.advanceTo(watermarkMs)
      assert.deepEqual(new Set(store.take()), new Set(model.results.splice(0)))
      assert.equal(store.floorMs, model.floorMs)
      const kept = model.containing(key, timeMs).filter(({ state = 'gone' }) => state !== 'gone')
      assert.deepEqual(store.find(timeMs, watermarkMs, key), kept.map(showWindow))
    }
    store.advanceTo(100)
    assert.deepEqual(store.entries, {})
  })
})

it('keeps the stored form of open and closed windows', () => {
  const store = new WindowStore(tumbling(5))
  store.add(19)
  store.add(20)
  store.advanceTo(20)
  expect(store.entries).toEqual({ 'c10:k': ['19', 25], '20:k': ['20', 30] })
})

it('still corrects a closed window after a deployment has removed the allowed lateness', () => {
  const store = new WindowStore(tumbling(5))
  store.add(1)
  store.advanceTo(10)
  store.windows = tumbling()
  store.add(2)
  store.advanceTo(15)
  expect(store.take()).toEqual(['0..10=1', '0..10=1,2 replaces 0..10=1'])
  expect(store.floorMs).toBe(10)
})

it('asserts that a window contains its record, and that a due window exists', () => {
  const assigner = { ...alignedWindows(10, 10), firstStart: () => 0 }
  const store = new WindowStore(new FixedWindows(assigner, { emitsUpdates: false, latenessMs: 0 }))
  expect(() => store.add(10)).toThrow('does not contain it')
  expect(() => store.attempt('k', (view) => tumbling().close(view, '0:k'))).toThrow('does not exist')
})
