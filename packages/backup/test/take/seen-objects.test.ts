import { expect, test } from 'vitest'
import { SeenObjects } from '../../src/take/seen-objects.ts'
import { flip, idOf, STORE } from '../rig.ts'
import { keysOf, spyOn, uploadsOf } from '../verification-rig.ts'

async function seenOf(count) {
  const uploads = await uploadsOf(count)
  const seen = new SeenObjects(uploads.store)
  const check = (lostOffset) => seen.findLoss('p', uploads.head, lostOffset)
  expect(await check()).toBeNull()
  return { uploads, store: uploads.store, seen, check, spy: spyOn(uploads.store) }
}

test('only objects that were not seen are looked for, until the partition is forgotten', async () => {
  const { uploads, store, seen, check, spy } = await seenOf(2)
  const [first] = keysOf(uploads)
  store.objects.delete(first)
  seen.retain((id) => id === 'p')
  expect([await check(), spy.gets]).toEqual([null, []])
  await uploadsOf(1, uploads)
  expect([await check(), spy.read]).toEqual([null, []])
  expect(spy.gets).toContain(keysOf(uploads).at(-1))
  seen.retain(() => false)
  for (let i = 0; i < 2; i++) expect(await check()).toMatchObject({ key: first })
})

test('the object in which verification has found a loss is downloaded', async () => {
  const { uploads, store, check, spy } = await seenOf(3)
  const [, second, third] = keysOf(uploads)
  expect([await check(4), spy.read]).toEqual([null, [third]])
  flip(store, second, 30)
  uploads.head = { ...uploads.head, startOffset: 2 }
  expect(await check(0)).toMatchObject({ key: second })
  spy.gets.length = 0
  await check()
  expect(spy.gets).toContain(second)
})

test.each([0, 6, 7, 15, 'manifest'])(
  'two listings at a time come to notice the loss of object %s',
  async (which) => {
    const { uploads, store, seen, check, spy } = await seenOf(15)
    await uploadsOf(1, uploads)
    await check()
    spy.gets.length = spy.lists = 0
    // The store has 32 keys, and lists 7 at a time.
    const listAll = async () => {
      for (let i = 0; i < 3; i++) await seen.forgetVanished(STORE)
    }
    await listAll()
    expect([await check(), spy.gets, spy.lists]).toEqual([null, [], 6])
    const key = keysOf(uploads)[which] ?? uploads.head.manifestKey
    store.objects.delete(key)
    await listAll()
    expect(await check()).toMatchObject({ key })
  },
)

test("another store's objects and superseded manifests don't count as vanished", async () => {
  const { uploads, store, seen, check, spy } = await seenOf(1)
  const { manifestKey } = uploads.head
  await uploadsOf(1, uploads)
  await check()
  store.objects.delete(manifestKey)
  spy.gets.length = 0
  for (const storeId of [STORE, idOf('o')]) await seen.forgetVanished(storeId)
  await new SeenObjects(store).forgetVanished(STORE)
  expect([await check(), spy.gets, spy.lists]).toEqual([null, [], 3])
})
