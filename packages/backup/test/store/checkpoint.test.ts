import { expect, test } from 'vitest'
import { chooseBackup } from '../../src/restore/backup-choice.ts'
import { listBackups } from '../../src/store/checkpoint.ts'
import { verifyBackup } from '../../src/verify/verification.ts'
import { flip, idOf, STORE, Uploads } from '../rig.ts'

const OTHER = idOf('o')

async function threeBackups() {
  const uploads = new Uploads()
  for (const number of [1, 2, 3]) {
    await uploads.upload({})
    uploads.head = { ...uploads.head, startOffset: 2 * (number - 1) }
    await uploads.checkpoint(number)
  }
  return uploads
}

test('of several clusters, only a descendant of all others is chosen unasked', async () => {
  const old = await threeBackups()
  const { store } = old
  const next = new Uploads(store, OTHER)
  await next.checkpoint(7, { head: null })
  await expect(chooseBackup(store, null)).rejects.toThrow(`Name one: ${STORE}/3`)
  expect((await chooseBackup(store, STORE)).name.number).toBe(3)
  expect((await chooseBackup(store, `${STORE}/2`)).name.number).toBe(2)
  await expect(chooseBackup(store, `${STORE}/9`)).rejects.toThrow('has no backup')
  // A drill that began while the old cluster was still making backups.
  await next.checkpoint(8, { head: null, store: { ancestors: [STORE], backedUpSinceMs: 1500 } })
  await expect(chooseBackup(store, null)).rejects.toThrow('Name one')
  await next.checkpoint(9, { head: null, store: { ancestors: [STORE], backedUpSinceMs: 5000 } })
  expect((await chooseBackup(store, null)).name.id).toBe(`${OTHER}/9`)
  expect(await listBackups(store)).toHaveLength(6)
})

test('a verification finds any flipped byte, and names the object', async () => {
  const uploads = new Uploads()
  await uploads.upload({})
  const backup = await uploads.checkpoint(1)
  const { store } = uploads
  const problems = async () => (await verifyBackup(store, backup)).topics[0].problems
  expect(await problems()).toEqual([])
  for (const key of store.keys(`${STORE}/topics/`)) {
    for (let position = 0; position < store.objects.get(key).length; position++) {
      flip(store, key, position)
      expect(await problems()).toEqual([expect.stringContaining(key)])
      flip(store, key, position)
    }
  }
})
