import { ObjectStoreError } from '@millrace/base'
import { expect, test } from 'vitest'
import { encodeEnvelope } from '../../../tiering/src/envelope.ts'
import { findFirstLoss, verifyBackup, verifyRemoteLog } from '../../src/verify/verification.ts'
import { flip } from '../rig.ts'
import { keysOf, spyOn, uploadsOf } from '../verification-rig.ts'

const READ = { shouldRead: () => true }
const FIND = { shouldRead: () => false }

async function checked({ store, head }, scope) {
  const findings = await Array.fromAsync(verifyRemoteLog(store, head, scope))
  return findings.map(({ object, loss }) => (loss === null ? object.startOffset : `lost ${loss.offset}`))
}

async function editManifest({ store, catalog, head }, edit) {
  const manifest = await catalog.readManifest(head)
  await store.put(head.manifestKey, [
    encodeEnvelope(head.manifestKey, { ...manifest, objects: edit(manifest.objects) }),
  ])
}

test('a whole backup is read, and each lost object is named', async () => {
  const uploads = await uploadsOf(4)
  const { store } = uploads
  const backup = await uploads.checkpoint(1)
  let bytes = 0
  const intact = await verifyBackup(store, backup, (more) => (bytes += more))
  expect(intact.topics).toEqual([
    { name: 'orders', partitions: 1, objects: 4, bytes: uploads.head.bytes, problems: [] },
  ])
  expect(bytes).toBe(uploads.head.bytes)
  const [records, gone, producers] = keysOf(uploads)
  flip(store, records, 30)
  store.objects.delete(gone)
  flip(store, producers, -1)
  expect((await verifyBackup(store, backup)).topics[0]).toMatchObject({
    objects: 1,
    problems: [records, gone, producers].map((key, at) =>
      expect.stringMatching(`^orders-0: .*${key}.*end before offset ${2 * at + 2}\\)$`),
    ),
  })
  store.objects.delete(uploads.head.manifestKey)
  expect((await verifyBackup(store, backup)).topics[0].problems).toEqual([
    expect.stringContaining('up to offset 8'),
  ])
})

test('only new objects are checked, unless old ones are included', async () => {
  const uploads = await uploadsOf(2)
  const base = uploads.head
  const spy = spyOn(uploads.store)
  expect([await checked(uploads, { ...READ, base }), spy.gets]).toEqual([[], []])
  expect(await checked(uploads, { ...FIND, base, includesOld: true })).toEqual([0, 2])
  await uploadsOf(2, uploads)
  expect(await checked(uploads, { ...FIND, base })).toEqual([4, 6])
  expect(await checked(uploads, { ...FIND, from: 4 })).toEqual([4, 6])
  expect(spy.read).toEqual([])
  const admitted = []
  const admit = async ({ key }) => void admitted.push(key)
  await checked(uploads, { base, includesOld: true, shouldRead: (_, isNew) => isNew, admit })
  expect([spy.read, admitted]).toEqual([keysOf(uploads).slice(2), keysOf(uploads).slice(2)])
  uploads.store.objects.delete(base.manifestKey)
  expect(await checked(uploads, { ...FIND, base })).toEqual([0, 2, 4, 6])
})

test('pages are read only if they are new, and listings replace most requests', async () => {
  const uploads = await uploadsOf(255)
  const { store, head: unpaged } = uploads
  const paged = (await uploadsOf(2, uploads)).head
  await uploadsOf(1, uploads)
  const [page] = keysOf(uploads, 'page')
  expect(await checked(uploads, { ...FIND, base: unpaged })).toEqual([510, 512, 514])
  const spy = spyOn(store)
  expect(await checked(uploads, { ...FIND, base: paged })).toEqual([514])
  expect(await checked(uploads, { ...FIND, from: 512 })).toEqual([512, 514])
  expect([spy.gets.includes(page), spy.lists]).toEqual([false, 0])
  expect(await checked({ store, head: unpaged }, { ...FIND, base: paged })).toEqual([])
  spy.gets.length = 0
  const isNew = new Set()
  await checked(uploads, { base: paged, includesOld: true, shouldRead: (_, one) => !isNew.add(one) })
  expect([[...isNew], spy.gets.filter((key) => key.endsWith('.data')).length]).toEqual([[false, true], 4])
  store.objects.delete(keysOf(uploads)[100])
  expect(await findFirstLoss(store, uploads.head, FIND)).toMatchObject({ offset: 200 })
  store.list = async () => []
  expect(await findFirstLoss(store, uploads.head, { ...FIND, from: 202 })).toBeNull()
  store.objects.delete(page)
  expect(await findFirstLoss(store, uploads.head, { ...FIND, from: 6 })).toMatchObject({
    key: page,
    offset: 6,
  })
})

test('a loss begins no earlier than the log, and a lost manifest affects all of it', async () => {
  const uploads = await uploadsOf(3)
  const { store } = uploads
  const head = { ...uploads.head, startOffset: 3 }
  const [expired, first] = keysOf(uploads)
  store.objects.delete(expired)
  expect(await findFirstLoss(store, head, READ)).toBeNull()
  store.objects.delete(first)
  expect(await findFirstLoss(store, head, READ)).toMatchObject({ key: first, offset: 3 })
  store.objects.delete(head.manifestKey)
  expect(await findFirstLoss(store, head, { ...READ, from: 5 })).toMatchObject({
    key: head.manifestKey,
    offset: 3,
  })
  expect(await findFirstLoss(store, { ...head, manifestKey: '' }, READ)).toBeNull()
})

test.each([
  ['a gap', (objects) => objects.toSpliced(1, 1), 'no object for offset 2'],
  ['an early end', (objects) => objects.slice(0, 2), 'no object for offset 4'],
  ['a short object', ([first, ...rest]) => [{ ...first, endOffset: 3 }, ...rest], 'ends at offset 2'],
  [
    'an earlier batch',
    ([first, second]) => [
      { ...first, endOffset: 3 },
      { ...second, startOffset: 3 },
    ],
    'out of order',
  ],
])('%s in a manifest is a loss', async (_, edit, text) => {
  const uploads = await uploadsOf(3)
  await editManifest(uploads, edit)
  const findings = await Array.fromAsync(verifyRemoteLog(uploads.store, uploads.head, READ))
  expect(findings.map(({ loss }) => loss?.error.message).join()).toContain(text)
})

test('a read that fails once is no loss, and neither is an outage', async () => {
  const { store, head } = await uploadsOf(2)
  const base = { ...head, manifestKey: 'earlier' }
  const get = store.get.bind(store)
  const tried = new Set()
  store.get = async (key, range) => {
    if (tried.has(key)) return get(key, range)
    tried.add(key)
    throw new ObjectStoreError('damaged', 'in transit')
  }
  expect(await findFirstLoss(store, head, READ)).toBeNull()
  for (const failing of ['.data', 'earlier']) {
    store.get = (key, range) =>
      key.endsWith(failing)
        ? Promise.reject(new ObjectStoreError('unavailable', 'it is down'))
        : get(key, range)
    await expect(findFirstLoss(store, head, { ...READ, base })).rejects.toThrow('it is down')
  }
  store.get = (key, range) =>
    key === 'earlier' ? Promise.reject(new ObjectStoreError('refused', 'no access')) : get(key, range)
  expect(await checked({ store, head }, { ...READ, base })).toEqual([0, 2])
})
