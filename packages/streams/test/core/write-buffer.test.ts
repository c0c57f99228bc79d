import { expect, it } from 'vitest'
import { StateTable } from '../../src/core/state-table.ts'
import { WriteBuffer } from '../../src/core/write-buffer.ts'

it.each([1, 4, 7])(
  'holds the last write of each of %i keys in two tables, and leaves the tables alone',
  (count) => {
    const tables = [new StateTable('a'), new StateTable('a1')]
    const places = tables.flatMap((table) =>
      Array.from({ length: count }, (_, at) => [table, '1'.repeat(at)]),
    )
    const draft = new WriteBuffer(() => undefined)
    for (const place of places) draft.set(...place, 'first', -1)
    for (const [at, place] of places.entries()) draft.set(...place, `v${at}`, at)
    const expected = places.map((_, at) => ({ value: `v${at}`, dueMs: at }))
    expect(draft.writes).toMatchObject(expected)
    expect(places.map((place) => draft.get(...place))).toMatchObject(expected)
    expect(tables[0].find('')).toBeUndefined()
  },
)

it('reads through to the table, and deletes only a key that exists', () => {
  const [draft, table] = [new WriteBuffer(() => undefined), new StateTable('a')]
  table.replay('k', 'stored', 5)
  expect(draft.get(table, 'k')).toMatchObject({ value: 'stored', dueMs: 5 })
  for (const key of ['k', 'missing']) {
    draft.delete(table, key)
    expect(draft.get(table, key)).toMatchObject({ value: null, dueMs: Infinity })
  }
  expect(draft.writes).toMatchObject([{ key: 'k' }])
})

it('keeps no entry that is too large', () => {
  const draft = new WriteBuffer(({ name }, bytes) => {
    throw new RangeError(`${bytes} bytes in ${name}`)
  })
  expect(() => draft.set(new StateTable('sums'), 'key', 'value', 0)).toThrow('8 bytes in sums')
  expect(draft.writes).toEqual([])
})
