import { ObjectStoreError } from '@millrace/base'
import { expect, test } from 'vitest'
import { chooseBackup, chooseBackupToRestore } from '../../src/restore/backup-choice.ts'
import { backUp, newStore } from '../restore-rig.ts'
import { flip, idOf, STORE } from '../rig.ts'

const OTHER = idOf('o')
const HOUR_MS = 3_600_000
const STALE = [{ topic: 'a', partition: 0, atMs: 5, reason: 'it has no leader' }]

/** @returns the chosen id, or the candidates' ids. Store ids are shortened to one letter. */
async function choose(store, choice = {}) {
  const short = (id) => id.replace(/(?<=^.).{21}/, '')
  return chooseBackupToRestore(store, { backupId: null, atMs: -1, ...choice }).then(
    ({ name }) => short(name.id),
    (error) => error.candidates?.map(({ backupId }) => short(backupId)) ?? Promise.reject(error),
  )
}

const failureOf = (store) =>
  chooseBackupToRestore(store, { backupId: null, atMs: -1 }).catch((error) => error)

async function storeWith(...backups) {
  const store = newStore()
  for (const [at, options] of backups.entries()) await backUp(store, at + 1, options)
  return store
}

test('one cluster is restored from its last backup, whatever its clock did', async () => {
  const store = await storeWith({}, { atMs: 9000 }, {})
  expect(await choose(store)).toBe('s/3')
  expect(await choose(store, { backupId: STORE })).toBe('s/3')
  expect(await choose(store, { backupId: `${STORE}/2` })).toBe('s/2')
})

test('a time selects the last backup that is not later', async () => {
  const store = await storeWith({}, {}, { storeId: OTHER })
  expect(await choose(store, { atMs: 2000 })).toBe('s/2')
  expect(await choose(store, { atMs: 1999 })).toBe('s/1')
  expect(await choose(store, { atMs: 3000 })).toEqual(['o/3', 's/2'])
  await expect(choose(store, { atMs: 0, backupId: STORE })).rejects.toMatchObject({
    failure: 'missing',
    message: `the bucket has no backup of 1970-01-01T00:00:00.000Z or earlier. The oldest are: ${STORE}/1 (1970-01-01T00:00:01.000Z)`,
  })
})

test('an unknown backup and an empty bucket are reported', async () => {
  await expect(choose(newStore())).rejects.toThrow('the bucket has no backup: check')
  await expect(choose(await storeWith({}, {}, { storeId: OTHER }), { backupId: 'x' })).rejects.toThrow(
    `no backup x. The newest are: ${STORE}/2 (1970-01-01T00:00:02.000Z), ${OTHER}/3 (`,
  )
})

test('a test restore does not replace its source, even if the source made no further backup', async () => {
  const topics = { a: 10, b: 5, __consumer_offsets: 99 }
  const store = await storeWith(
    { topics },
    { storeId: OTHER, ancestors: [idOf('g'), STORE], backedUpSinceMs: 1500 },
  )
  expect(await failureOf(store)).toMatchObject({
    failure: 'refused',
    message: expect.stringContaining(`Name one: ${STORE}/1 (1970-01-01T00:00:01.000Z: the newest of an`),
    candidates: [
      { atMs: 2000, topics: 1, bytes: 10, note: `the newest of a cluster restored from ${STORE}` },
      { atMs: 1000, topics: 2, bytes: 15, note: 'the newest of an original cluster' },
    ],
  })
  expect(await choose(store, { backupId: STORE })).toBe('s/1')
  expect((await chooseBackup(store, null)).name.id).toBe(`${OTHER}/2`)
})

test('a cluster that took over replaces its source, unless that went on or there is a third', async () => {
  const heir = { storeId: OTHER, ancestors: [STORE], takenOver: [STORE], backedUpSinceMs: 1000 }
  expect(await choose(await storeWith({}, heir))).toBe('o/2')
  expect(await choose(await storeWith({ atMs: 1001 }, heir))).toEqual(['o/2', 's/1'])
  expect(await choose(await storeWith({ storeId: idOf('x'), atMs: 1 }, { atMs: 2 }, heir))).toHaveLength(3)
  const reenabled = { ...heir, backedUpSinceMs: 2500 }
  expect(await choose(await storeWith(heir, {}, reenabled))).toEqual(['o/3', 's/2'])
})

test('a partial backup is offered with the last complete one', async () => {
  const store = await storeWith({}, {}, { stale: STALE }, { stale: STALE })
  expect((await failureOf(store)).candidates).toMatchObject([
    { backupId: `${STORE}/4`, note: 'the newest; partial, with 1 stale partition' },
    { backupId: `${STORE}/2`, note: 'the newest complete one' },
  ])
  expect(await choose(store, { atMs: 3000 })).toEqual(['s/3', 's/2'])
  expect(await choose(store, { backupId: `${STORE}/4` })).toBe('s/4')
  expect(await choose(await storeWith({ stale: STALE }))).toBe('s/1')
  const both = await storeWith({}, { stale: STALE }, { stale: STALE, topics: {} })
  expect(await choose(both)).toEqual(['s/3', 's/2', 's/1'])
})

test.for([
  [{ a: 10, b: 10 }, { a: 10 }, 's/2'],
  [{ a: 10, b: 11 }, { a: 10 }, ['s/2', 's/1']],
  [{ a: 10, b: 0, c: 0 }, { a: 10 }, ['s/2', 's/1']],
  [{ a: 10, __consumer_offsets: 99 }, { a: 10 }, 's/2'],
  [{ a: 10 }, { a: 0 }, 's/2'],
  [{ a: 10 }, {}, ['s/2', 's/1']],
])('the change from %o to %o gives %o', async ([before, after, chosen]) => {
  const store = await storeWith({ topics: before }, { topics: after })
  expect(await choose(store)).toEqual(chosen)
  expect(await choose(store, { backupId: STORE })).toEqual(chosen)
  expect(await choose(store, { atMs: 2000 })).toBe('s/2')
})

test('an old deletion counts only if no records are left', async () => {
  const after = (ms, bytes) => storeWith({}, { atMs: 1000 + ms, topics: { b: bytes } })
  expect(await choose(await after(HOUR_MS, 1))).toEqual(['s/2', 's/1'])
  expect(await choose(await after(HOUR_MS + 1, 1))).toBe('s/2')
  expect((await failureOf(await after(HOUR_MS + 1, 0))).candidates[1].note).toBe(
    'has 1 topic that the newest lacks',
  )
})

test.for([1, 2, 20, 37, 38, 39])(
  'the last backup before a deletion, number %i, takes few reads',
  async (last) => {
    const store = await storeWith(...Array.from({ length: 40 }, (_, at) => (at < last ? {} : { topics: {} })))
    expect(await choose(store)).toEqual(['s/40', `s/${last}`])
    expect(store.gets.length).toBeLessThan(12)
    await backUp(store, 41, { storeId: OTHER })
    expect(await choose(store)).toEqual(['o/41', 's/40', `s/${last}`])
    await expect(chooseBackup(store, null)).rejects.toMatchObject({ candidates: { length: 2 } })
  },
)

test('a damaged backup does not hide the others, but a failing bucket is reported', async () => {
  const store = await storeWith({})
  flip(store, (await backUp(store, 2, { storeId: OTHER })).name.key, -1)
  expect((await failureOf(store)).candidates).toMatchObject([{ note: 'unreadable', topics: 0, bytes: 0 }, {}])
  await expect(choose(store, { backupId: OTHER })).rejects.toThrow('is damaged')
  await backUp(store, 3, { storeId: OTHER })
  expect(await choose(store, { backupId: OTHER })).toBe('o/3')
  store.get = () => Promise.reject(new ObjectStoreError('unavailable', 'down'))
  await expect(choose(store)).rejects.toThrow('down')
})
