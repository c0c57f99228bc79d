import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { WriteBuffer } from '../../src/core/write-buffer.ts'
import { nodeStateFiles } from '../../src/sqlite/state-files.ts'
import { StateCache } from '../../src/task/state-cache.ts'

function createCache(stateBytesMax = 50_000) {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'millrace-state-cache-'))
  const [warnings, holders] = [[], []]
  let nowMs = 1000
  const cache = new StateCache({
    env: { clock: { monoMs: () => nowMs }, stateFiles: nodeStateFiles },
    settings: { stateBytesMax, stateDirectory },
    fileName: (cacheKey) => cacheKey,
    warn: (text) => warnings.push(text),
  })
  onTestFinished(() => {
    for (const holder of holders) cache.discard(holder)
    rmSync(stateDirectory, { recursive: true })
  })
  return {
    cache,
    warnings,
    files: () => readdirSync(stateDirectory),
    trimAfter(durationMs) {
      nowMs += durationMs
      cache.trim()
    },
    /** Acquires a state, and stores a value of this size in it. */
    acquire(cacheKey, bytes = 0, { topicId = 'id', isRestoring = false } = {}) {
      const holder = { cacheKey, isRestoring }
      const state = cache.acquire(holder, new Map([['sums', topicId]]))
      const [table] = state.tables
      if (bytes > 0) table.replay('a', 'x'.repeat(bytes), Infinity)
      holders.push(holder)
      return Object.assign(holder, { state, table })
    },
  }
}

it.each([
  ['in memory', 100, 60_000],
  ['on disk', 60_000, 600_000],
])('keeps the committed state of a released partition %s for a while', (_place, bytes, keptMs) => {
  const { cache, acquire, trimAfter, files, warnings } = createCache()
  const first = acquire('0', bytes)
  cache.trim()
  first.table.replay('b', 'committed', Infinity)
  const draft = new WriteBuffer(() => {})
  draft.set(first.table, 'b', 'uncommitted', Infinity)
  first.table.apply(draft.writes[0])
  cache.release(first)
  expect(first.state.hasFile).toBe(false)
  trimAfter(keptMs - 1)
  const second = acquire('0')
  expect(new WriteBuffer(() => {}).get(second.table, 'b').value).toBe('committed')
  expect(cache.memoryBytes).toBe(second.state.memoryBytes)
  cache.release(second)
  trimAfter(keptMs)
  expect([cache.memoryBytes, files(), warnings]).toEqual([0, [], []])
})

it('makes room by dropping released states, and then by moving the largest to disk', () => {
  const { cache, acquire } = createCache()
  cache.release(acquire('0', 30_000))
  const holders = [acquire('1', 10_000), acquire('2', 30_000)]
  expect(cache.memoryBytes).toBeGreaterThan(70_000)
  cache.trim()
  expect(holders.map(({ state }) => state.hasFile)).toEqual([false, false])
  holders.push(acquire('3', 20_000))
  cache.trim()
  expect(holders.map(({ state }) => state.hasFile)).toEqual([false, true, false])
})

it('keeps nothing of a discarded state, or of one whose changelog was recreated', () => {
  const { cache, acquire, files } = createCache()
  const [small, large, outdated] = [acquire('0', 100), acquire('1', 60_000), acquire('2', 60_000)]
  cache.trim()
  for (const holder of [small, large]) cache.discard(holder)
  for (const holder of [small, large, outdated]) cache.release(holder)
  acquire('2', 0, { topicId: 'other' })
  expect([cache.memoryBytes, files()]).toEqual([0, []])
})

it('saves the file that is furthest behind, beyond 50,000 unsaved changes', () => {
  const { cache, acquire } = createCache()
  const holders = [acquire('0', 60_000), acquire('1', 60_000), acquire('2', 100)]
  cache.trim()
  const saves = holders.map(({ state }) => vi.spyOn(state, 'save'))
  const savedWith = (...counts) => {
    for (const [at, { state }] of holders.entries())
      vi.spyOn(state, 'unsavedCount', 'get').mockReturnValue(counts[at])
    cache.trim()
    return saves.map(({ mock }) => mock.calls.length)
  }
  expect(savedWith(20_000, 30_000, 90_000)).toEqual([0, 0, 0])
  expect(savedWith(20_001, 30_000, 90_000)).toEqual([0, 1, 0])
})

it('a restore that has outgrown memory writes to disk every 2 MiB', () => {
  const { cache, acquire } = createCache(3_000_000)
  const { table } = acquire('0', 3_100_000, { isRestoring: true })
  cache.trim()
  table.replay('b', 'x'.repeat(2_000_000), Infinity)
  cache.trim()
  expect(cache.memoryBytes).toBeGreaterThan(2_000_000)
  table.replay('c', 'x'.repeat(100_000), Infinity)
  cache.trim()
  expect(cache.memoryBytes).toBe(0)
})

it('only warns if it cannot save a released state', () => {
  const { cache, acquire, warnings } = createCache()
  const holder = acquire('0', 60_000)
  cache.trim()
  holder.state.save = () => {
    throw new Error('the disk is full')
  }
  cache.release(holder)
  expect([warnings, holder.state.hasFile]).toEqual([['the disk is full'], false])
})
