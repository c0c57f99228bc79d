import { ObjectStoreError, sumField } from '@millrace/base'
import { RecordBatchView } from '@millrace/record'
import { ProducerTracker } from '@millrace/storage'
import { expect, test, vi } from 'vitest'
import { sampledTests } from '../../../test/rig/volume.ts'
import { Catalog } from '../src/catalog.ts'
import { RateLimiter } from '../src/rate-limiter.ts'
import { computeRetention } from '../src/retention.ts'
import { findRemoteTimestamp } from '../src/time-search.ts'
import { MIB, PlannedLog, Shard } from './planned-log.ts'

const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS

function setUp(options = {}, objectBytes = 16 * MIB) {
  const shard = new Shard(objectBytes)
  return { shard, bucket: shard.bucket, catalog: shard.catalog, log: new PlannedLog(shard, options) }
}

/** Uploads as a release without merging does. */
async function trickleUnmerged(log, count, valueBytes = 30) {
  const skip = vi.spyOn(log.shard.catalog.merges, 'tryBegin').mockReturnValue(null)
  const { objectBytes } = log.shard.config
  log.shard.config.objectBytes = 16 * (valueBytes + 61)
  await log.trickle(count, valueBytes)
  log.shard.config.objectBytes = objectBytes
  skip.mockRestore()
}

async function expectIntact(log, from = 0) {
  const expected = Buffer.concat(log.batches.slice(from))
  expect((await log.download()).equals(expected)).toBe(true)
  const objects = await log.listObjects()
  expect(objects.map(({ startOffset }) => startOffset)).toEqual([
    from,
    ...objects.slice(0, -1).map(({ endOffset }) => endOffset),
  ])
}

const endsOf = async (log) => (await log.listObjects()).map(({ endOffset }) => endOffset)
const manifestOf = (log) => log.shard.catalog.readManifest(log.head)

test('a merged object has the batches, timestamps, epochs and producer state of its sources, which stay', async () => {
  const { log, shard, bucket, catalog } = setUp()
  const beginMs = shard.nowMs
  for (let at = 0; at < 16; at++) {
    shard.nowMs = beginMs + 10 * at
    log.append(30, {
      producerId: at % 2,
      producerEpoch: 0,
      baseSequence: at >> 1,
      partitionLeaderEpoch: at >> 3,
    })
    await log.upload()
  }
  const older = log.head
  const tail = await catalog.readTail(older)
  await log.trickle(1)
  const [merged] = await log.listObjects()
  expect(merged).toMatchObject({ endOffset: 16, maxTimestamp: beginMs + 150, youngestMs: beginMs + 150 })
  expect(merged.key).toMatch(/\/0000000017-\w+\.data$/)
  expect(bucket.objects.get(merged.key)).toHaveLength(
    merged.bytes + merged.indexBytes + merged.producersBytes,
  )
  expect(await catalog.readProducerState(merged)).toEqual(tail.producers)
  expect(ProducerTracker.parse(tail.producers).entries).toHaveLength(2)
  expect((await manifestOf(log)).epochs.map(({ startOffset }) => startOffset)).toEqual([0, 8])
  expect(await findRemoteTimestamp(catalog, log.head, beginMs + 41, 17)).toMatchObject({ offset: 5 })
  expect(log.head.bytes).toBe(log.newBytes)
  await expectIntact(log)
  expect(await Array.fromAsync(catalog.downloadAll(catalog.listBlocks(older, 0)))).toHaveLength(16)
})

test('a merge costs one read of each source, one write and one read-back', async () => {
  const { log, bucket } = setUp()
  await log.trickle(16)
  expect(bucket.requests).toEqual({ put: 32, get: 0, list: 0, delete: 0 })
  await log.trickle(1)
  expect(bucket.requests).toEqual({ put: 35, get: 17, list: 0, delete: 0 })
})

test('a merged object is divided into blocks of whole batches', async () => {
  const { log, catalog } = setUp({}, 6400)
  await log.trickle(17, 132)
  const { length } = log.batches[0]
  const blocks = await catalog.readBlockIndex((await log.listObjects())[0])
  expect(blocks.map(({ startOffset, position }) => [startOffset, position])).toEqual([
    [0, 0],
    [7, 7 * length],
    [14, 14 * length],
  ])
  await expectIntact(log)
})

test('merges count toward the upload rate limit', async () => {
  const { log, shard } = setUp()
  shard.copyRateLimiter = new RateLimiter(shard.clock, 1000)
  await log.trickle(33)
  expect(shard.pausesMs).toEqual([16 * log.batches[0].length])
})

test('a merged object lists each aborted transaction once, and none beyond the marker that a restore wrote', async () => {
  const { log, catalog } = setUp()
  const abort = (producerId, firstOffset, lastOffset) => ({ producerId, firstOffset, lastOffset })
  log.aborted = [abort(1, 0, 2), abort(2, 3, 12), abort(3, 4, 13)]
  await log.trickle(5)
  log.aborted = [abort(2, 3, 5), abort(4, 14, 20)]
  await log.trickle(12)
  const { aborted } = await catalog.readIndex((await log.listObjects())[0])
  expect(aborted).toEqual([abort(1, 0, 2), abort(2, 3, 5), abort(3, 4, 4), abort(4, 14, 20)])
})

sampledTests(0, [true, false])(
  '1,000 small uploads after 40 MB cost less than 5 times their bytes (tiered: %s)',
  async (isTiered) => {
    const { log, bucket } = setUp({ isTiered })
    for (let count = 0; count < 33; count++) log.append(MIB)
    await log.upload()
    const [before, newBefore] = [{ ...bucket.uploadedBytes }, log.newBytes]
    await log.trickle(1000, 430, 5 * MINUTE_MS)
    const since = (kind) => bucket.uploadedBytes[kind] - before[kind]
    expect(since('records') + since('trailers')).toBeLessThan(5 * (log.newBytes - newBefore))
    expect(since('manifests') / 1000).toBeLessThan(6000)
    expect((await log.listObjects()).length).toBeLessThan(40)
    expect((await log.listObjects()).flatMap(({ merged }) => merged?.count ?? [])).toContain(2)
    await expectIntact(log)
  },
)

test('a compacted log is uploaded again when its objects exceed twice its size plus one object', async () => {
  const isReplaced = async (options, spareBytes) => {
    const { log } = setUp({ isTiered: false, cleanupPolicy: ['compact'], ...options }, 4096)
    await log.trickle(10, 1000)
    log.log.sizeBytes = (log.head.bytes - 4096) / 2 + spareBytes
    return (await log.plan()).isFullUpload
  }
  expect(await isReplaced({}, 0)).toBe(false)
  expect(await isReplaced({}, -1)).toBe(true)
  expect(await isReplaced({ cleanupPolicy: ['delete'] }, -1)).toBe(false)
  expect(await isReplaced({ isTiered: true }, -1)).toBe(false)
})

test('a log is uploaded again if compaction drops a new tombstone during a merge', async () => {
  const { log, bucket } = setUp({ isTiered: false, cleanupPolicy: ['compact'] })
  await log.trickle(16)
  const get = bucket.get.bind(bucket)
  bucket.get = (key, range) => ((log.log.compaction.droppedTombstonesEnd = 17), get(key, range))
  expect(await log.plan()).toMatchObject({ isFullUpload: true })
})

test('the pages of a release without merging are merged one for each upload', async () => {
  const { log, bucket } = setUp()
  await trickleUnmerged(log, 3 * 256 + 20)
  const counts = []
  for (let uploads = 0; uploads < 5; uploads++) {
    await log.trickle(1)
    counts.push((await log.listObjects()).length)
  }
  expect(counts).toEqual([770, 516, 262, 8, 9])
  expect((await manifestOf(log)).pages).toMatchObject([{ startOffset: 0, endOffset: 768, objectCount: 3 }])
  await expectIntact(log)
  const { put } = bucket.requests
  await log.trickle(1)
  expect(bucket.requests.put).toBe(put + 2)
})

test('a page that needs several merges gets them all', async () => {
  const { log } = setUp({}, 2 ** 14)
  await trickleUnmerged(log, 256)
  await log.trickle(3)
  expect((await manifestOf(log)).pages).toMatchObject([{ objectCount: 10 }])
  await expectIntact(log)
})

test('a page is examined once, and not at all if its objects are large', async () => {
  const { log, bucket } = setUp({}, 4096)
  await log.trickle(256, 200)
  for (let pairs = 0; pairs < 128; pairs++)
    for (const valueBytes of [1, 200]) await log.trickle(1, valueBytes)
  const { put } = bucket.requests
  await log.trickle(1, 200)
  expect((await manifestOf(log)).pages.map(({ objectCount }) => objectCount)).toEqual([undefined, 256])
  expect(bucket.requests.put).toBe(put + 2)
})

test('settled objects leave the manifest for a page, which grows to 128 objects', async () => {
  const { log } = setUp({}, 4096)
  const addSettled = async (count) => {
    await log.trickle(count, 200)
    await log.trickle(17, 1)
    return (await manifestOf(log)).pages.map(({ objectCount }) => objectCount)
  }
  expect(await addSettled(6)).toEqual([])
  expect(await addSettled(1)).toEqual([10])
  expect((await manifestOf(log)).objects).toHaveLength(1)
  expect(await addSettled(116)).toEqual([128])
  expect(await addSettled(6)).toEqual([128, 8])
  await expectIntact(log)
})

test('with retention, objects stay few, and records expire when they would without merging', async () => {
  const { log, bucket } = setUp({ retentionMs: 2 * DAY_MS })
  for (let hour = 1; hour <= 72; hour++) {
    await log.trickle(12, 30, 5 * MINUTE_MS)
    await log.applyRetention()
    expect(log.head.startOffset).toBe(Math.max(0, 12 * (hour - 48) - 1))
  }
  const objects = await log.listObjects()
  expect(objects.length).toBeLessThan(70)
  expect(log.head.startOffset - objects[0].startOffset).toBeLessThan(36)
  expect(log.head.bytes).toBe(sumField(objects, 'bytes'))
  expect(bucket.uploadedBytes.records).toBeLessThan(3 * log.newBytes)
  await expectIntact(log, objects[0].startOffset)
})

test('after retention is lowered, a large merged object expires in 64 steps', async () => {
  const { log, shard, bucket, catalog } = setUp()
  const beginMs = shard.nowMs
  await log.trickle(258, 30, 1)
  const [merged] = await log.listObjects()
  const retain = (ms, startOffset = 0, reader = catalog) =>
    computeRetention(reader, { ...log.head, startOffset }, { oldestMs: beginMs + ms, bytesMax: Infinity })
  const { get } = bucket.requests
  expect(await retain(1)).toEqual({ startOffset: 0, bytes: log.newBytes })
  expect(bucket.requests.get).toBe(get)
  const starts = []
  for (const ms of [2, 5, 6, 257, 258]) starts.push((await retain(ms)).startOffset)
  expect(starts).toEqual([1, 1, 5, 253, 257])
  expect(await retain(6, 7)).toEqual({ startOffset: 7, bytes: log.newBytes })
  bucket.objects.delete(merged.key)
  const uncached = new Catalog(bucket, MIB)
  expect(await retain(100, 0, uncached)).toMatchObject({ startOffset: 0 })
  bucket.get = () => Promise.reject(new ObjectStoreError('unavailable', 'down'))
  await expect(retain(100, 0, uncached)).rejects.toThrow('down')
})

test('a record does not expire before an earlier one with a later timestamp', async () => {
  const { log, shard, catalog } = setUp()
  await log.trickle(17, 30, -1)
  const limits = { oldestMs: shard.nowMs + 10, bytesMax: Infinity }
  expect(await computeRetention(catalog, log.head, limits)).toMatchObject({ startOffset: 0 })
})

test.each([0, 8])(
  'deleted records leave a merged object with the next upload (%i large objects follow)',
  async (large) => {
    const { log, bucket } = setUp({}, 2 ** 14)
    await log.trickle(17)
    await log.trickle(large, 1024)
    await log.trickle(2 * large + 1)
    expect((await manifestOf(log)).pages).toHaveLength(large / 8)
    log.head = { ...log.head, startOffset: 5 }
    await log.trickle(1)
    await expectIntact(log, 5)
    expect(log.head.bytes).toBe(sumField(log.batches.slice(5), 'length'))
    const { put } = bucket.requests
    await log.trickle(1)
    expect(bucket.requests.put).toBe(put + 2)
  },
)

test('objects below the log start offset are not merged, and need not exist', async () => {
  const { log, shard, bucket } = setUp()
  await log.trickle(16)
  bucket.objects.delete((await log.listObjects())[0].key)
  log.head = { ...log.head, startOffset: 1 }
  await log.trickle(2)
  expect(await endsOf(log)).toEqual([17, 18])
  expect(shard.reports).toEqual([])
})

const HARMS = {
  missing: (bucket, key) => bucket.objects.delete(key),
  'changed in its records': (bucket, key) => (bucket.objects.get(key)[3] ^= 1),
  'changed in its index': (bucket, key) =>
    (bucket.objects.get(key)[bucket.objects.get(key).indexOf('blocks')] ^= 1),
  'changed in its producer state': (bucket, key) =>
    (bucket.objects.get(key)[bucket.objects.get(key).length - 1] ^= 1),
}

test.each(Object.entries(HARMS))(
  'a source that is %s stays listed, and the others are merged',
  async (_, harm) => {
    const { log, shard, bucket } = setUp()
    await log.trickle(16)
    const { key } = (await log.listObjects())[5]
    const content = Buffer.from(bucket.objects.get(key))
    harm(bucket, key)
    log.log.logStartOffset = 16
    await log.trickle(8)
    expect(await endsOf(log)).toEqual([5, 6, 22, 23, 24])
    expect(shard.reports).toEqual(['a lost object is left out of merges'])
    bucket.objects.set(key, content)
    await expectIntact(log)
  },
)

test('a lost source is repaired if its records are on disk', async () => {
  const { log, shard, bucket } = setUp({ isTiered: false })
  await log.trickle(16)
  bucket.objects.delete((await log.listObjects())[5].key)
  await log.trickle(1)
  expect(shard.reports).toEqual(['the partition is uploaded again, because an object is lost'])
  await expectIntact(log)
})

test('a lost page stays listed, is tried once, and does not stop the merges of other pages', async () => {
  const { log, shard, bucket } = setUp()
  await trickleUnmerged(log, 512)
  const [{ key }] = (await manifestOf(log)).pages
  const content = bucket.objects.get(key)
  bucket.objects.delete(key)
  log.log.logStartOffset = 512
  log.head = { ...log.head, startOffset: 1 }
  await log.trickle(4)
  expect(shard.reports).toEqual(['a lost object is left out of merges'])
  expect((await manifestOf(log)).pages).toMatchObject([{ key }, { objectCount: 1 }])
  bucket.objects.set(key, content)
  await expectIntact(log, 1)
})

const FAILURES = {
  'is rejected': () => Promise.reject(new ObjectStoreError('refused', 'no')),
  'is dropped': async () => {},
  'is stored with a changed bit': (put, key, chunks) => {
    const content = Buffer.concat(chunks)
    content[3] ^= 1
    return put(key, [content, Buffer.alloc(0)])
  },
}

sampledTests(
  2,
  Object.entries(FAILURES).flatMap((entry) => [
    [...entry, 'data'],
    [...entry, 'page'],
  ]),
)('the upload goes on with the old objects if a write of the merge %s (%#)', async (_, fail, kind) => {
  const { log, shard, bucket } = setUp()
  await trickleUnmerged(log, 256)
  const put = bucket.put.bind(bucket)
  bucket.put = (key, chunks) => {
    if (!key.endsWith(kind)) return put(key, chunks)
    bucket.put = put
    return fail(put, key, chunks)
  }
  await log.trickle(1)
  expect(shard.reports).toEqual(['small objects could not be merged: the next upload tries again'])
  expect(await endsOf(log)).toHaveLength(257)
  await log.trickle(1)
  expect(await endsOf(log)).toEqual([256, 257, 258])
  await expectIntact(log)
})

test('an outage during a merge marks no object as unreadable', async () => {
  const { log, bucket } = setUp()
  await log.trickle(16)
  const outage = vi.spyOn(bucket, 'get').mockRejectedValue(new ObjectStoreError('unavailable', 'down'))
  expect(await log.plan()).toMatchObject({ isFullUpload: false })
  outage.mockRestore()
  await log.trickle(2)
  expect(await endsOf(log)).toEqual([17, 18])
})

test('a defect in a merge is not hidden', async () => {
  const { log, bucket } = setUp()
  await log.trickle(16)
  bucket.get = () => Promise.reject(new TypeError('defect'))
  await expect(log.plan()).rejects.toThrow('defect')
})

test('the retries of a failing upload leave one merged object behind', async () => {
  const { log, bucket } = setUp()
  await log.trickle(16)
  for (let tries = 0; tries < 3; tries++) await log.plan()
  expect(bucket.requests.put).toBe(33)
  expect(new RecordBatchView([...bucket.objects.values()].at(-1)).baseOffset).toBe(0)
})
