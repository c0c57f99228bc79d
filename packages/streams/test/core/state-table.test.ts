import assert from 'node:assert/strict'
import { expect, it, vi } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { StateTable, StateWrite } from '../../src/core/state-table.ts'
import { forEachSeed } from './core-rig.ts'

const inDueOrder = (one, other) =>
  one.dueMs - other.dueMs || Number(one.key > other.key) - Number(one.key < other.key)

/** A table on a file that is a map. */
function withFile({ isInherited = true } = {}) {
  const [table, rows] = [new StateTable('sums'), new Map()]
  const file = {
    getRowOrNeighbours: vi.fn((key) => (rows.has(key) ? [rows.get(key)] : [...rows.values().take(2)])),
    listDueAfter: vi.fn((dueMs, key, count) =>
      [...rows.values()]
        .filter((row) => row.dueMs < Infinity && inDueOrder(row, { dueMs, key }) > 0)
        .toSorted(inDueOrder)
        .slice(0, count),
    ),
  }
  const spill = () => {
    for (const row of table.takeDirtyRows())
      if (row.value === null) rows.delete(row.key)
      else rows.set(row.key, row)
    table.evict()
  }
  table.useFile(file, { isInherited })
  return { table, rows, file, spill }
}

function written(table, key, value, dueMs = Infinity) {
  const write = new StateWrite(table, key, value, dueMs)
  table.apply(write)
  return write
}

function commit(table, write) {
  const totals = table.totalsAfter([write])
  table.onCommitted([write])
  assert.deepEqual(table.totals, totals)
}

it.each([false, true])(
  'tracks values, claims and memory through commits and rollbacks (file: %s)',
  (hasFile) => {
    forEachSeed(12, (rng) => {
      const { table, spill } = hasFile ? withFile() : { table: new StateTable('sums') }
      const [keys, committed, pending, claimed] = [['a', 'bb', 'ccc', 'd'], new Map(), [], new Map()]
      const present = (key) => pending.findLast((write) => write.key === key) ?? committed.get(key)
      const isPinned = (key) => claimed.has(key) || pending.some((write) => write.key === key)
      const bytesOf = (kept) =>
        kept.reduce((sum, key) => sum + 200 + key.length + (committed.get(key)?.value?.length ?? 0), 0)
      for (let step = 0; step < 200; step++) {
        const [key, nowMs, action] = [keys[rng.below(4)], rng.below(4), rng.below(14)]
        if (action < 2) pending.push(written(table, key, `v${step}`, [1, 2, 3, Infinity][rng.below(4)]))
        else if (action < 3) pending.push(written(table, key, null))
        else if (action < 7 && pending.length > 0) {
          committed.set(pending[0].key, pending[0])
          commit(table, pending.shift())
        } else if (action === 7) {
          table.dropUncommitted()
          pending.length = 0
          claimed.clear()
        } else if (action === 8 && hasFile) {
          spill()
          assert.equal(table.memoryBytes, bytesOf(keys.filter(isPinned)))
        } else if (claimed.has(key)) {
          table.releaseDue(claimed.get(key))
          claimed.delete(key)
        }
        assert.equal(table.find(key)?.value ?? null, present(key)?.value ?? null)
        const due = keys.map(present).filter((each) => each?.dueMs <= nowMs && !claimed.has(each.key))
        const first = table.firstDue(nowMs)
        assert.equal(first?.key, due.toSorted(inDueOrder)[0]?.key)
        assert.equal(table.mayHaveDue(nowMs), due.length + claimed.size > 0)
        if (first !== undefined && action > 10) {
          table.claimDue(first)
          claimed.set(first.key, first)
        }
        if (!hasFile)
          assert.equal(
            table.memoryBytes,
            bytesOf(keys.filter((each) => isPinned(each) || committed.get(each)?.value)),
          )
      }
    })
  },
)

it.each([1, 600])(
  'pages due rows in only as needed, by time and then by key (%i rows at each time)',
  (rowsPerTime) => {
    const { table, file, spill } = withFile()
    const keys = Array.from({ length: 1100 }, (_, at) => String(1000 + at))
    const dueOf = (at) => Math.floor(at / rowsPerTime)
    for (const [at, key] of keys.entries()) table.replay(key, 'v', dueOf(at))
    spill()
    table.find(keys[550])
    for (const [at, key] of keys.entries()) {
      const slot = table.firstDue(dueOf(at))
      assert.equal(slot.key, key)
      table.claimDue(slot)
      assert.equal(table.firstDue(-1), undefined)
      assert.equal(file.listDueAfter.mock.calls.length, Math.floor(at / 512) + 1)
    }
    expect(table.firstDue(1e15)).toBeUndefined()
  },
)

it('lists the slots with a due time, also claimed ones and those in the file', () => {
  const { table, spill } = withFile()
  const keys = Array.from({ length: 1100 }, (_, at) => String(1000 + at))
  for (const [at, key] of keys.entries()) table.replay(key, 'v', Math.floor(at / 3))
  table.replay('never', 'v', Infinity)
  spill()
  written(table, keys.pop(), null)
  table.claimDue(table.firstDue(0))
  expect(table.listDue().map(({ key }) => key)).toEqual(keys)
})

it('pages few rows in if they are large', () => {
  const { table, spill } = withFile()
  for (let at = 0; at < 600; at++) table.replay(String(at), 'v'.repeat(4000), at)
  spill()
  expect(table.firstDue(600).key).toBe('0')
  expect(table.memoryBytes).toBeLessThan(100_000)
})

it('reads a key from the file once, and never from an empty file', () => {
  const { table, file, spill } = withFile()
  table.replay('a', 'value', Infinity)
  spill()
  expect(['a', 'b', 'a', 'b'].map((key) => table.find(key).value)).toEqual(['value', null, 'value', null])
  expect(file.getRowOrNeighbours.mock.calls).toEqual([['a'], ['b']])
  expect([table.memoryBytes, table.takeDirtyRows()]).toEqual([407, []])
})

volumeTest('finds every key of a file that it has written, and looks up few others', () => {
  const { table, file, spill } = withFile({ isInherited: false })
  const keys = Array.from({ length: 150_000 }, (_, at) => `id-${at}`)
  for (const key of keys) table.replay(key, 'seen', Infinity)
  spill()
  expect(keys.filter((key) => table.find(key)?.value !== 'seen')).toEqual([])
  file.getRowOrNeighbours.mockClear()
  expect(keys.filter((key) => table.find(`new-${key}`)?.value)).toEqual([])
  expect(file.getRowOrNeighbours.mock.calls.length).toBeLessThan(keys.length / 10)
})

it('samples the keys in memory and in the file, without deleted ones', () => {
  const { table, spill } = withFile()
  for (const key of ['a', 'b', 'c']) table.replay(key, 'value', 1)
  spill()
  table.replay('b', null, Infinity)
  table.replay('d', 'value', Infinity)
  expect([table.sampleKeys(10), table.sampleKeys(1)]).toEqual([new Set(['a', 'c', 'd']), new Set(['d'])])
})

it('takes a row that it has reloaded from the file out of its totals', () => {
  const { table, spill } = withFile()
  table.replay('a', 'value', 5)
  spill()
  commit(table, written(table, 'a', null))
  expect(table.totals).toEqual({ keys: 0, bytes: 0, checksum: 0 })
})

it('hands each committed change to the file once, sorted by key', () => {
  const { table } = withFile()
  for (const key of ['b', 'c', 'a']) table.replay(key, 'v', 5)
  table.replay('c', null, 5)
  written(table, 'a', 'uncommitted', 9)
  expect(table.unsavedCount).toBe(4)
  expect(table.takeDirtyRows().map(({ key, value, dueMs }) => `${key} ${value} ${dueMs}`)).toEqual([
    'a v 5',
    'b v 5',
    'c null Infinity',
  ])
  expect([table.unsavedCount, table.takeDirtyRows()]).toEqual([0, []])
})

it('lets go of a logged write when that write is committed', () => {
  const table = new StateTable('sums')
  const [first, second] = [written(table, 'a', '1'), written(table, 'a', '2')]
  second.slot.logged = second
  commit(table, first)
  expect(second.slot.logged).toBe(second)
  commit(table, second)
  expect(second.slot.logged).toBeNull()
})

it.each([{ key: 'b' }, { key: null }, { value: 'w' }, { value: null, hash: 0 }, { dueMs: 4 }, { hash: 1 }])(
  'reports a corrupt row, also as the neighbour of a missing key: %j',
  (damage) => {
    const { table, rows, spill } = withFile()
    table.replay('a', 'v', 5)
    spill()
    Object.assign(rows.get('a'), damage)
    for (const read of [() => table.find('a'), () => table.find('z'), () => table.firstDue(9)])
      expect(read).toThrow(expect.objectContaining({ name: 'StateFileError', isDamaged: true }))
  },
)

it('asserts that claims pair up, and that no unsaved entry is evicted', () => {
  const table = new StateTable('sums')
  table.replay('a', 'v', 5)
  const slot = table.firstDue(5)
  expect(() => table.releaseDue(slot)).toThrow('no job has claimed')
  table.claimDue(slot)
  expect(() => table.claimDue(slot)).toThrow('twice')
  expect(() => table.evict()).toThrow('before the file has it')
})
