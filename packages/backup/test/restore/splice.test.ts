import { seededRng } from '@millrace/base'
import { buildEmptyBatch, RecordBatchView } from '@millrace/record'
import { ProducerTracker } from '@millrace/storage'
import {
  buildGapBatches,
  buildRestoreBatches,
  Catalog,
  NO_HEAD,
  OBJECTS_PER_PAGE,
  recoveredEndOffset,
} from '@millrace/tiering'
import { describe, expect, it } from 'vitest'
import { batch, TestClock } from '../../../storage/test/rig.ts'
import { appendToRemoteLog, coverOffsets, prependToRemoteLog } from '../../src/restore/splice.ts'
import { STORE, TOPIC, Uploads } from '../rig.ts'

const ABORT = { producerId: 7, producerEpoch: 0, firstOffset: 2, markerOffset: 4 }

function newTarget() {
  const rng = seededRng(1)
  return {
    catalog: new Catalog(new Uploads().store, 2 ** 20),
    clock: new TestClock(),
    entropy: { bytes: (length) => Uint8Array.from({ length }, () => rng.below(256)) },
    logKey: { storeId: STORE, topicId: TOPIC, partition: 0, number: 9 },
    objectBytes: 2 ** 20,
  }
}

/** A batch of two records. The leader epoch is 1 from offset 0 on, 2 from offset 10 on, and so on. */
function batchAt(offset) {
  const bytes = batch({ records: 2, timestamp: 1000 + offset })
  const view = new RecordBatchView(bytes)
  view.stampBaseOffset(offset)
  view.stampLeaderEpoch(1 + Math.floor(offset / 10))
  return bytes
}

/** Uploads an object between each two of the `bounds`. */
async function upload(target, bounds, { read = batchAt, aborted = [], ...fields } = {}) {
  let head = { ...NO_HEAD, startOffset: bounds[0], endOffset: bounds[0], isTiered: true }
  const source = {
    read: async (offset) => read(offset),
    abortedTransactions: () => aborted,
    hasProducer: () => true,
  }
  for (const endOffset of bounds.slice(1)) head = await appendToRemoteLog(target, head, { source, endOffset })
  return { ...head, ...fields }
}

async function prepend(target, sources, live) {
  const ranges = coverOffsets(
    sources.map((head) => ({ head })),
    sources[0].startOffset,
    live.startOffset,
  )
  return prependToRemoteLog(
    target,
    ranges.map(({ head }) => head),
    live,
  )
}

function batchesOf(bytes) {
  const batches = []
  for (let position = 0; position < bytes.length; position = batches.at(-1).end)
    batches.push(new RecordBatchView(bytes, position))
  return batches
}

/** Each object's batches. A tilde marks an empty batch. */
async function contents({ catalog }, head) {
  const objects = []
  for await (const object of catalog.listObjects(head)) {
    const bytes = Buffer.concat(
      await Array.fromAsync(catalog.downloadAll(await catalog.readBlockIndex(object))),
    )
    objects.push(
      batchesOf(bytes)
        .map((one) => `${one.baseOffset}${one.recordCount === 0 ? '~' : '-'}${one.lastOffset}`)
        .join(' '),
    )
  }
  return objects
}

const objectsOf = ({ catalog }, head) => Array.fromAsync(catalog.listObjects(head))

describe('coverOffsets', () => {
  const source = (id, startOffset, endOffset, fields = {}) => ({
    id,
    head: { ...NO_HEAD, manifestKey: 'key', startOffset, endOffset, ...fields },
  })
  const cover = (...args) =>
    coverOffsets(...args).map(({ id, head }) => `${id}:${head.startOffset}-${head.endOffset}`)

  it('takes the source that reaches furthest, and the earliest of equals', () => {
    expect(
      cover([source('a', 0, 4), source('b', 0, 8), source('c', 0, 8), source('d', 6, 20)], 2, 12),
    ).toEqual(['b:2-8', 'd:8-12'])
  })

  it('skips what no source has, and ends with the range', () => {
    const sources = [
      source('a', 0, 4),
      source('empty', 4, 9, { manifestKey: '' }),
      source('b', 6, 8),
      source('c', 10, 14),
    ]
    expect(cover(sources, 0, 10)).toEqual(['a:0-4', 'b:6-8'])
    expect(cover(sources, 14, 20)).toEqual([])
  })

  it('keeps the aborts of earlier restores, but not those of the transactions that were open at the backup', () => {
    const earlier = { ...ABORT, markerOffset: 3 }
    expect(coverOffsets([source('a', 0, 4, { aborted: [earlier, ABORT] })], 0, 9)[0].head.aborted).toEqual([
      earlier,
    ])
  })
})

describe('prependToRemoteLog', () => {
  it('refers to whole objects without copying them', async () => {
    const target = newTarget()
    const [old, live] = [await upload(target, [0, 4, 12]), await upload(target, [12, 22], { number: 8 })]
    const head = await prepend(target, [{ ...old, startOffset: 1 }], live)
    expect(await objectsOf(target, head)).toEqual([
      ...(await objectsOf(target, old)),
      ...(await objectsOf(target, live)),
    ])
    const { maxTimestamp } = live
    expect(head).toMatchObject({
      number: 9,
      startOffset: 1,
      endOffset: 22,
      bytes: old.bytes + live.bytes,
      leaderEpoch: 3,
      maxTimestamp,
      isTiered: true,
    })
    expect(await target.catalog.readManifest(head)).toMatchObject({
      droppedTombstonesEnd: 0,
      epochs: [
        { epoch: 1, startOffset: 1 },
        { epoch: 2, startOffset: 10 },
        { epoch: 3, startOffset: 20 },
      ],
    })
  })

  it('copies the parts of objects that overlap, with their aborted transactions', async () => {
    const target = newTarget()
    const aborted = [{ producerId: 7, firstOffset: 4, lastOffset: 30 }]
    const sources = [await upload(target, [0, 4]), await upload(target, [2, 8, 14, 18], { aborted })]
    const head = await prepend(target, sources, await upload(target, [12, 16], { startOffset: 14 }))
    expect(await contents(target, head)).toEqual(['0-1 2-3', '4-5 6-7', '8-9 10-11', '12-13 14-15'])
    expect((await Array.fromAsync(target.catalog.listBlocks(head, 4)))[0].aborted).toEqual(aborted)
  })

  it('spans the lost offsets with empty batches, which expire at once', async () => {
    const target = newTarget()
    const sources = [await upload(target, [0, 2]), await upload(target, [10, 12])]
    const head = await prepend(target, sources, { ...NO_HEAD, startOffset: 25, endOffset: 25 })
    expect(await contents(target, head)).toEqual(['0-1', '2~9', '10-11', '12~24'])
    expect((await objectsOf(target, head)).map(({ youngestMs }) => youngestMs > 0)).toEqual([
      true,
      false,
      true,
      false,
    ])
    expect(head).toMatchObject({ endOffset: 25, leaderEpoch: 2 })
    const { lastBatch, producers } = await target.catalog.readTail(head)
    expect([
      new RecordBatchView(lastBatch).partitionLeaderEpoch,
      ProducerTracker.parse(producers).entries,
    ]).toEqual([2, []])
  })

  it('keeps a batch whole that spans the start of an empty log, and leaves out later epochs', async () => {
    const target = newTarget()
    const head = await prepend(target, [await upload(target, [4, 14])], {
      ...NO_HEAD,
      startOffset: 7,
      endOffset: 7,
    })
    expect(await contents(target, head)).toEqual(['4-5 6-7'])
    expect(head).toMatchObject({ endOffset: 8, leaderEpoch: 1 })
  })

  it('cuts an empty batch at both ends', async () => {
    const target = newTarget()
    const sources = [
      await upload(target, [0, 2]),
      await upload(target, [1, 20], { read: () => buildEmptyBatch(1, 19, 1) }),
    ]
    const head = await prepend(target, sources, await upload(target, [10, 12]))
    expect(await contents(target, head)).toEqual(['0-1', '2~9', '10-11'])
  })

  it("only lowers the start offset if the log's first object still has the records", async () => {
    const target = newTarget()
    const old = await upload(target, [0, 6], { aborted: [] })
    const head = await prepend(target, [{ ...old, startOffset: 2, aborted: [ABORT] }], {
      ...old,
      startOffset: 4,
      aborted: [ABORT],
    })
    expect(await objectsOf(target, head)).toEqual(await objectsOf(target, old))
    expect(head).toMatchObject({ startOffset: 2, aborted: [ABORT] })
  })

  it('puts full pages aside', async () => {
    const target = newTarget()
    const end = 2 * OBJECTS_PER_PAGE
    const old = await upload(
      target,
      Array.from({ length: OBJECTS_PER_PAGE }, (_, at) => 2 * at),
    )
    const head = await prepend(target, [old], await upload(target, [end - 2, end]))
    expect(await target.catalog.readManifest(head)).toMatchObject({
      pages: [{ startOffset: 0, endOffset: end }],
      objects: [],
    })
    expect(await objectsOf(target, head)).toHaveLength(OBJECTS_PER_PAGE)
  })
})

describe('the batches that a restore appends', () => {
  const spans = (batches) =>
    batchesOf(Buffer.concat(batches)).map((one) => [
      one.baseOffset,
      one.lastOffset,
      one.isControl,
      one.partitionLeaderEpoch,
    ])

  it('are the abort markers, and then an empty batch up to the first unused offset', () => {
    const head = { ...NO_HEAD, endOffset: 4, leaderEpoch: 3, aborted: [ABORT], origin: { nextOffset: 9 } }
    expect(spans(buildRestoreBatches(head))).toEqual([
      [4, 4, true, 3],
      [5, 8, false, 3],
    ])
    expect(recoveredEndOffset(head)).toBe(9)
    expect(buildRestoreBatches({ ...head, endOffset: 9 })).toEqual([])
  })

  it('span no more offsets each than a batch can', () => {
    expect(spans(buildGapBatches(0, 2 ** 31, -1))).toEqual([
      [0, 2 ** 31 - 2, false, 0],
      [2 ** 31 - 1, 2 ** 31 - 1, false, 0],
    ])
  })
})
