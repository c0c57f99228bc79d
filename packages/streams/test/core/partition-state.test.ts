import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { nodeStateFiles } from '../../src/sqlite/state-files.ts'
import { ChangeLog, lastWritesByTable } from '../../src/core/change-log.ts'
import { PartitionState } from '../../src/core/partition-state.ts'
import { WriteBuffer } from '../../src/core/write-buffer.ts'
import { rowHash } from '../../src/core/row-hash.ts'

const IDS = new Map([['sums', 'id']])
const KEYS = ['', 'a', 'a\0', 'a\x01', '\x01\0\x02', 'b', '\xff']
const START = { offsets: [0], partCounts: [0], producerTimes: [0], floors: [0], lateCount: 0 }

const change = fc.record({
  key: fc.constantFrom(...KEYS),
  value: fc.option(fc.constantFrom('', '1', '007', '\0\xfe')),
  dueMs: fc.constantFrom(Infinity, -5, 3, 2 ** 45),
})
const step = fc.oneof(
  { weight: 2, arbitrary: change },
  fc.constantFrom('cut', 'commit', 'spill', 'save', 'abort', 'reopen'),
)

function applied(entries, changes) {
  const after = new Map(entries)
  for (const { key, value, dueMs } of changes)
    if (value === null) after.delete(key)
    else after.set(key, { value, dueMs })
  return after
}

function totalsOf(entries) {
  const all = [...entries]
  return {
    keys: all.length,
    bytes: all.reduce((sum, [key, { value }]) => sum + key.length + value.length, 0),
    checksum: all.reduce((sum, [key, { value, dueMs }]) => (sum + rowHash(key, value, dueMs)) | 0, 0),
  }
}

it('behaves like a map with uncommitted changes above it, in memory and in its file', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-state-'))
  const open = () => nodeStateFiles.open(folder.path, 'model')
  const property = fc.property(fc.array(step, { size: 'medium', maxLength: 40 }), (steps) => {
    let [state, log, committed] = [new PartitionState(IDS), new ChangeLog(START), new Map()]
    let [changeSets, changes] = [[], []]
    try {
      for (const each of steps) {
        let [table] = state.tables
        if (typeof each === 'object') {
          const draft = new WriteBuffer(() => undefined)
          if (each.value === null) draft.delete(table, each.key)
          else draft.set(table, each.key, each.value, each.dueMs)
          for (const write of draft.writes) table.apply(write)
          log.add({ input: -1, floors: null, lateCount: 0, writes: draft.writes })
          changes.push(each)
        } else if (each === 'cut') changeSets.push({ ...log.sealChangeSet(), changes: changes.splice(0) })
        else if (each === 'spill') state.spill(open, false)
        else if (each === 'save') state.save()
        else if (each === 'commit') {
          const writes = lastWritesByTable(changeSets).get(table) ?? []
          committed = applied(
            committed,
            changeSets.splice(0).flatMap((changeSet) => changeSet.changes),
          )
          assert.deepEqual(table.totalsAfter(writes), totalsOf(committed))
          table.onCommitted(writes)
        } else {
          state.dropUncommitted()
          ;[log, changeSets, changes] = [new ChangeLog(START), [], []]
          if (each === 'reopen' && state.hasFile) {
            state.save()
            state.close({ removes: false })
            state = new PartitionState(IDS)
            assert(state.resumeFromFile(open()))
            ;[table] = state.tables
          }
        }
        const present = applied(committed, [
          ...changeSets.flatMap((changeSet) => changeSet.changes),
          ...changes,
        ])
        assert.deepEqual(table.totals, totalsOf(committed))
        assert.equal(
          table.firstDue(2 ** 50)?.dueMs ?? Infinity,
          Math.min(...[...present.values()].map(({ dueMs }) => dueMs)),
        )
        if (typeof each === 'object')
          for (const key of KEYS)
            assert.equal(table.find(key)?.value ?? null, present.get(key)?.value ?? null)
      }
    } finally {
      state.close({ removes: true })
    }
  })
  fc.assert(property, { numRuns: 60, seed: 1 })
})

it('merges a long restore in several steps, with the last change of each key', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-state-'))
  const state = new PartitionState(IDS)
  const [table] = state.tables
  const changes = Array.from({ length: 45_000 }, (_, i) => ({
    key: `k${(i * 7919) % 20_000}`,
    value: i % 7 === 0 ? null : String(i),
    dueMs: Infinity,
  }))
  for (const [index, { key, value, dueMs }] of changes.entries()) {
    table.replay(key, value, dueMs)
    if (index % 10_000 === 9000) state.spill(() => nodeStateFiles.open(folder.path, 'long'), true)
  }
  expect([...state.endRestore()].length).toBeGreaterThan(1)
  expect(table.totals).toEqual(totalsOf(applied([], changes)))
  state.close({ removes: true })
})

it('adopts no file of another topic, and shares none with a process that has it open', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-state-'))
  const open = () => nodeStateFiles.open(folder.path, 'shared')
  const state = new PartitionState(IDS)
  state.spill(open, false)
  const second = open()
  expect(second.metadata).toBeNull()
  second.close({ removes: true })
  state.close({ removes: false })
  const file = open()
  expect(new PartitionState(new Map([['sums', 'other']])).resumeFromFile(file)).toBe(false)
  expect(new PartitionState(IDS).resumeFromFile(file)).toBe(true)
  file.close()
})

const TWO_IDS = new Map([...IDS, ['seen', 'other']])

it('frees the memory of a restore, and resumes each store from the file at its own offset', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-state-'))
  const open = () => nodeStateFiles.open(folder.path, 'two')
  const state = new PartitionState(TWO_IDS)
  for (const table of state.tables) table.replay('a', table.name, 5)
  expect([...state.endRestore()]).toEqual([])
  expect(state).toMatchObject({ memoryBytes: 410, unsavedCount: 2, hasFile: false, isStaging: false })
  state.spill(open, true)
  expect(state).toMatchObject({ memoryBytes: 0, unsavedCount: 0, hasFile: true, isStaging: true })
  state.tables[1].replay('a', null, Infinity)
  state.tables[1].endOffset = 7
  state.save()
  expect(Array.from(state.endRestore(), () => state.isStaging)).toEqual([true, true])
  expect(state).toMatchObject({ memoryBytes: 0, isStaging: false })
  expect(state.tables[0].firstDue(5).value).toBe('sums')
  state.close({ removes: false })
  expect(state.hasFile).toBe(false)
  const next = new PartitionState(new Map([...TWO_IDS].toReversed()))
  expect(next.resumeFromFile(open())).toBe(true)
  expect(next.tables.map((table) => [table.endOffset, table.find('a')?.value])).toEqual([
    [7, undefined],
    [0, 'sums'],
  ])
  next.close({ removes: true })
  expect(readdirSync(folder.path)).toEqual([])
})

it('removes the file of a restore that has not ended', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'millrace-state-'))
  const state = new PartitionState(IDS)
  state.spill(() => nodeStateFiles.open(folder.path, 'half'), true)
  state.close({ removes: false })
  expect(readdirSync(folder.path)).toEqual([])
})

it.each([
  null,
  '{}',
  '[]',
  '[["sums","id",0]]',
  '[["sums","id",-1,{"keys":0,"bytes":0,"checksum":0}]]',
  '[["sums","id",0,{"keys":0.5,"bytes":0,"checksum":0}]]',
  JSON.stringify([...TWO_IDS].map((table) => [...table, 0, { keys: 0, bytes: 0, checksum: 0 }])),
])('adopts no file with the metadata %s', (metadata) => {
  const state = new PartitionState(IDS)
  expect([state.resumeFromFile({ metadata }), state.hasFile]).toEqual([false, false])
})
