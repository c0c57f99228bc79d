import { ObjectStoreError } from '@millrace/base'
import { MetadataImage } from '@millrace/metadata'
import { Catalog, OBJECTS_PER_PAGE } from '@millrace/tiering'
import { expect, test, vi } from 'vitest'
import { copyBackup, isExclusiveCopy } from '../../src/restore/backup-copy.ts'
import { reserveSchemaIds } from '../../src/restore/restored-schema-ids.ts'
import { listBackups } from '../../src/store/checkpoint.ts'
import { verifyBackup } from '../../src/verify/verification.ts'
import { backUp, newStore } from '../restore-rig.ts'
import { flip, idOf, STORE, Uploads } from '../rig.ts'

const OTHER = idOf('o')

async function sourceWith(objects = 3, fields = {}) {
  const uploads = new Uploads()
  for (let count = 0; count < objects; count++) await uploads.upload({}, {})
  const { store: source, head } = uploads
  const backup = await backUp(source, 5, { topics: { orders: head, empty: 0 }, ...fields })
  const data = source.keys().filter((key) => key.endsWith('.data'))
  source.put = source.delete = () => expect.unreachable('the source is changed')
  return { source, backup, head, data, target: newStore() }
}

test('a copy has all that the backup needs and nothing else, and gets its checkpoint last', async () => {
  const { source, target, backup, head, data } = await sourceWith()
  let bytes = 0
  const result = await copyBackup(source, target, backup, { onProgress: (more) => (bytes += more) })
  expect(result).toEqual({ objects: 4, isExclusive: true })
  expect(bytes).toBe(head.bytes)
  expect([...target.objects.keys()].at(-1)).toBe(backup.name.key)
  expect(new Set(target.keys(STORE))).toEqual(new Set([backup.name.key, ...data, head.manifestKey]))
  for (const key of target.keys(STORE)) expect(target.objects.get(key)).toEqual(source.objects.get(key))
  const put = vi.spyOn(target, 'put')
  expect(await copyBackup(source, target, backup)).toEqual({ objects: 0, isExclusive: true })
  expect(put).not.toHaveBeenCalled()
})

test.for([0, 1, 2, 3, 4, 5])(
  'a copy that fails at write %i is no backup, and is resumed',
  async (failing) => {
    const { source, target, backup } = await sourceWith()
    const put = target.put.bind(target)
    let puts = 0
    target.put = (...args) => (puts++ === failing ? Promise.reject(new Error('full')) : put(...args))
    await expect(copyBackup(source, target, backup)).rejects.toThrow('full')
    expect(await listBackups(target)).toEqual([])
    expect(await copyBackup(source, target, backup)).toMatchObject({ isExclusive: true })
    expect(puts).toBe(7)
    expect((await verifyBackup(target, backup)).topics.flatMap(({ problems }) => problems)).toEqual([])
  },
)

test.for(['first block', 'last block', 'index', 'producers', 'manifest'])(
  'corruption in the %s is never copied',
  async (part) => {
    const { source, target, backup, head, data } = await sourceWith(1)
    const key = part === 'manifest' ? head.manifestKey : data[0]
    flip(source, key, { 'first block': 0, 'last block': head.bytes - 1, index: head.bytes }[part] ?? -1)
    await expect(copyBackup(source, target, backup)).rejects.toThrow(`${key} is damaged`)
    expect(target.keys(STORE)).not.toContain(key)
    expect(await listBackups(target)).toEqual([])
    const onLost = vi.fn()
    await copyBackup(source, target, backup, { onLost })
    expect(onLost).toHaveBeenCalledOnce()
    expect(target.keys(STORE)).not.toContain(key)
    expect(await listBackups(target)).toHaveLength(1)
  },
)

test('corruption in transit is retried, and an outage is not taken for a loss', async () => {
  const { source, target, backup, data } = await sourceWith(1)
  const get = source.get.bind(source)
  const faults = [
    async () => Buffer.alloc(9),
    () => Promise.reject(new ObjectStoreError('unavailable', 'down')),
  ]
  source.get = (key) => (key === data[0] && faults.length > 0 ? faults.shift()() : get(key))
  const onLost = vi.fn()
  await expect(copyBackup(source, target, backup, { onLost })).rejects.toThrow('down')
  expect(onLost).not.toHaveBeenCalled()
  target.get = () => Promise.reject(new ObjectStoreError('refused', 'denied'))
  await expect(copyBackup(source, target, backup)).rejects.toThrow('denied')
})

test('a lost page costs only its own objects', async () => {
  const { source, target, backup, head } = await sourceWith(OBJECTS_PER_PAGE + 2)
  const { pages, objects } = await new Catalog(source, 0).readManifest(head)
  const whole = newStore()
  await copyBackup(source, whole, backup)
  expect((await verifyBackup(whole, backup)).topics.flatMap(({ problems }) => problems)).toEqual([])
  flip(source, pages[0].key, -1)
  const onLost = vi.fn()
  await copyBackup(source, target, backup, { onLost })
  expect(onLost).toHaveBeenCalledOnce()
  expect(target.keys(`${STORE}/topics`)).toEqual([head.manifestKey, ...objects.map(({ key }) => key)].sort())
})

test('the source under another name is neither changed nor taken over, even if it is a copy itself', async () => {
  const { source, target, backup } = await sourceWith()
  expect(await copyBackup(source, source, backup)).toEqual({ objects: 0, isExclusive: false })
  await copyBackup(source, target, backup)
  expect(await copyBackup(target, target, backup)).toEqual({ objects: 0, isExclusive: false })
  expect(await copyBackup(target, newStore(), backup)).toMatchObject({ isExclusive: true })
})

test.for([
  ['its source', {}, false],
  ['an ancestor', { storeId: idOf('g') }, false],
  ['a descendant', { storeId: OTHER, ancestors: [idOf('x'), STORE] }, false],
  ['a sibling', { storeId: OTHER, ancestors: [idOf('g')] }, false],
  ['an unrelated cluster', { storeId: OTHER, ancestors: [idOf('x')] }, true],
])('a copy beside %s', async ([, other, isExclusive]) => {
  const { source, target, backup } = await sourceWith(1, { ancestors: [idOf('g')] })
  const { name } = await backUp(target, 9, other)
  expect(await copyBackup(source, target, backup)).toMatchObject({ isExclusive })
  flip(target, name.key, -1)
  expect(await isExclusiveCopy(target, backup)).toBe(false)
})

test('a backup that the listing lacks is not taken for a copy', async () => {
  const { source, backup } = await sourceWith()
  source.list = async () => []
  expect(await copyBackup(source, source, backup)).toMatchObject({ isExclusive: false })
})

test("objects that another cluster's cleanup deletes during the copy are copied again", async () => {
  const { source, target, backup, data } = await sourceWith()
  await backUp(target, 9, { storeId: OTHER, ancestors: [STORE], takenOver: [STORE] })
  const put = target.put.bind(target)
  target.put = (key, chunks) => (key === backup.name.key && target.objects.delete(data[0]), put(key, chunks))
  expect(await copyBackup(source, target, backup)).toEqual({ objects: 5, isExclusive: false })
  expect(target.keys()).toContain(data[0])
})

test('a restore of a copy skips the schema ids of the earlier restores from both buckets', async () => {
  const { source, target, backup } = await sourceWith()
  const reserve = () => reserveSchemaIds(target, [MetadataImage.empty('')])
  for (const digits of ['0003000000', '9999999999', '40000000', '00050000000', 'x0006000000'])
    source.objects.set(`restores/schema-ids-${digits}`, Buffer.alloc(0))
  expect(await reserve()).toBe(1_000_000)
  await copyBackup(source, target, backup)
  expect(await reserve()).toBe(4_000_000)
  await copyBackup(source, target, backup)
  expect(await reserve()).toBe(5_000_000)
})
