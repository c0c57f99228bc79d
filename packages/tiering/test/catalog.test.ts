import { ProducerTracker } from '@millrace/storage'
import { expect, test } from 'vitest'
import {
  Catalog,
  findRemoteTimestamp,
  OBJECTS_PER_PAGE,
  remoteMaxTimestamp,
  computeRetention,
} from '../src/index.ts'
import { salvageBlocks } from '../src/salvage.ts'
import { Uploads } from './rig.ts'

async function manyObjects(count) {
  const uploads = new Uploads()
  uploads.clock.wallNow = 0
  for (let at = 0; at < count; at++) await uploads.upload({ timestamp: 10 * at })
  return uploads
}

test('objects come back in order across pages, and a look-up reads only its own page', async () => {
  const { store, head, batches } = await manyObjects(2 * OBJECTS_PER_PAGE + 5)
  const catalog = new Catalog(store, 2 ** 20)
  const found = await findRemoteTimestamp(catalog, head, 3001, head.endOffset)
  expect(found).toMatchObject({ offset: 601, timestamp: 3001 })
  expect(store.gets.map((key) => key.split('.')[1])).toEqual(['manifest', 'page', 'data', 'data'])
  expect(await Array.fromAsync(catalog.downloadAll(catalog.listBlocks(head, 0)))).toEqual(batches)
})

test('the indexes of small objects are read ahead, and a lost one fails only in its turn', async () => {
  const { store, head } = await manyObjects(20)
  const lost = store.keys().filter((key) => key.endsWith('.data'))[2]
  store.objects.delete(lost)
  const blocks = new Catalog(store, 0).listBlocks(head, 0)
  expect((await blocks.next()).value.startOffset).toBe(0)
  expect(store.gets.filter((key) => key.endsWith('.data'))).toHaveLength(8)
  expect((await blocks.next()).value.startOffset).toBe(2)
  await expect(blocks.next()).rejects.toThrow(lost)
})

test('the cache keeps to its limit', async () => {
  const { store, head } = await manyObjects(20)
  const getsOfSecondPass = async (cacheBytes) => {
    const catalog = new Catalog(store, cacheBytes)
    await Array.fromAsync(catalog.listBlocks(head, 0))
    store.gets = []
    await Array.fromAsync(catalog.listBlocks(head, 0))
    return store.gets.length
  }
  expect(await getsOfSecondPass(2 ** 20)).toBe(0)
  expect(await getsOfSecondPass(2000)).toBe(21)
})

test('a deleted record is not found by its time, even if it has the greatest', async () => {
  const uploads = new Uploads()
  await uploads.upload({ timestamp: 900 }, { timestamp: 500 })
  await uploads.upload({ timestamp: 100 })
  const { catalog } = uploads
  const from = (startOffset) => ({ ...uploads.head, startOffset })
  expect(await Promise.all([0, 2, 4].map((start) => remoteMaxTimestamp(catalog, from(start))))).toEqual([
    901, 501, 101,
  ])
  expect((await findRemoteTimestamp(catalog, from(3), 0, 6)).offset).toBe(3)
  expect(await findRemoteTimestamp(catalog, from(2), 600, 6)).toBeNull()
})

test('the tail is the last batch, with the producers as they were before it', async () => {
  const uploads = new Uploads()
  const of = (baseSequence) => ({ producerId: 7, producerEpoch: 0, baseSequence })
  await uploads.upload(of(0))
  await uploads.upload(of(2), of(4))
  const { lastBatch, producers } = await uploads.catalog.readTail(uploads.head)
  expect(lastBatch).toEqual(uploads.batches[2])
  expect(ProducerTracker.parse(producers).entries[0].batches.map(({ lastSequence }) => lastSequence)).toEqual(
    [1, 3],
  )
})

test('retention drops whole objects, and keeps at least its bytes', async () => {
  const { catalog, head, batches } = await manyObjects(5)
  const size = batches[0].length
  const keep = (limits, startOffset = 0) =>
    computeRetention(
      catalog,
      { ...head, startOffset },
      { oldestMs: -Infinity, bytesMax: Infinity, ...limits },
    )
  expect(await keep({})).toEqual({ startOffset: 0, bytes: 5 * size })
  expect(await keep({}, 3)).toEqual({ startOffset: 3, bytes: 4 * size })
  expect(await keep({ oldestMs: 21 })).toEqual({ startOffset: 4, bytes: 3 * size })
  expect(await keep({ bytesMax: size + 1 })).toEqual({ startOffset: 6, bytes: 2 * size })
  expect(await keep({ bytesMax: 0 })).toEqual({ startOffset: 10, bytes: 0 })
})

async function startAt({ catalog, head }, oldestMs, fields = {}) {
  const limits = { oldestMs, nowMs: oldestMs + 1000, bytesMax: Infinity }
  return (await computeRetention(catalog, { ...head, ...fields }, limits)).startOffset
}

test.each([-2, 10])(
  'an object with the timestamp %i ages from its arrival, or from its restore',
  async (timestamp) => {
    const uploads = new Uploads()
    await uploads.upload({ timestamp })
    const { wallNow } = uploads.clock
    expect([await startAt(uploads, wallNow), await startAt(uploads, wallNow + 1)]).toEqual([0, 2])
    const restored = { restoredAtMs: wallNow + 500 }
    expect([
      await startAt(uploads, wallNow + 500, restored),
      await startAt(uploads, wallNow + 501, restored),
    ]).toEqual([0, 2])
  },
)

test('an object that arrived while the clock was ahead expires with the next one', async () => {
  const uploads = new Uploads()
  for (const wallNow of [10 ** 12, 5000, 6000]) {
    uploads.clock.wallNow = wallNow
    await uploads.upload({ timestamp: 10 })
  }
  expect([await startAt(uploads, 5000), await startAt(uploads, 5001)]).toEqual([0, 4])
})

test('a salvage loses only the offsets of a lost page, and takes no empty bucket for a loss', async () => {
  const { store, head, batches } = await manyObjects(2 * OBJECTS_PER_PAGE + 1)
  const salvaged = () => Array.fromAsync(salvageBlocks(new Catalog(store, 2 ** 20), head))
  await store.delete([store.keys().find((key) => key.endsWith('.page'))])
  expect(await salvaged()).toEqual([
    { endOffset: 2 * OBJECTS_PER_PAGE, reason: expect.stringContaining('.page') },
    ...batches.slice(OBJECTS_PER_PAGE),
  ])
  store.objects.clear()
  await expect(salvaged()).rejects.toThrow('check remote.storage.url')
})
