import { ObjectStoreError } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { CorruptLogError } from '@millrace/storage'
import { expect, test, vi } from 'vitest'
import { batch } from '../../../storage/test/rig.ts'
import { StaleUploadError } from '../../src/core/errors.ts'
import { InterruptedError, RateLimiter } from '../../src/index.ts'
import { LogSource } from '../../src/replica/log-source.ts'
import { BATCH_BYTES, OBJECT_BYTES, TestPartition, uploadedLeader } from './rig.ts'

const OBJECT = { kind: 'object', bytes: OBJECT_BYTES }

test('the objects hold the bytes of the log, and the uploader downloads none of them', async () => {
  const { shard, batches, uploader } = await uploadedLeader()
  const { catalog } = shard.dependencies
  expect(shard.bucket.gets.filter((key) => key.endsWith('.data'))).toEqual([])
  expect(shard.head).toMatchObject({ number: 3, startOffset: 0, endOffset: 24, isTiered: true })
  const blocks = await Array.fromAsync(catalog.downloadAll(catalog.listBlocks(shard.head, 0)))
  expect(blocks).toEqual(batches.map(({ bytes }) => bytes))
  expect(uploader.uploadedSinceBackupBytes).toBe(12 * BATCH_BYTES)
  expect(uploader.lag).toEqual({ lagBytes: 0, lagMs: 0 })
})

test('a backup point includes the staged batches, and ends with the leadership', () => {
  const { uploader, log } = new TestPartition()
  log.append(batch({ records: 2, valueBytes: 100 }), 1)
  const point = uploader.addBackupPoint('a')
  uploader.cutBackup(point, false)
  expect([point.endOffset, uploader.lag.lagBytes, uploader.pausesCompaction]).toEqual([2, BATCH_BYTES, true])
  uploader.stop()
  expect([point.isVoid, uploader.isStopped]).toEqual([true, true])
})

test('a single replica has flushed what it uploads', async () => {
  const partition = new TestPartition().append(1)
  partition.isOnlyReplica = true
  await partition.upload()
  expect([partition.log.recoveryPoint, partition.shard.head.endOffset]).toEqual([2, 2])
})

test('a repair replaces the objects, and makes the newest backup stale only while backups are on', async () => {
  const partition = await uploadedLeader()
  const { shard, uploader } = partition
  const before = shard.head
  expect(uploader.isBackupStale).toBe(false)
  uploader.requestReupload(before)
  await partition.upload()
  expect([uploader.isReplacing(before), uploader.isBackupStale]).toEqual([true, true])
  shard.store = { ...shard.store, backedUpSinceMs: -1 }
  expect([uploader.isBackupStale, uploader.isUploadEnabled]).toEqual([false, true])
})

test('a failed request fails the step, but a missing object of the draft only restarts the upload', async () => {
  const { shard, uploader } = (await uploadedLeader()).append(1)
  const put = vi.spyOn(shard.bucket, 'put')
  put.mockRejectedValueOnce(new ObjectStoreError('refused', 'no'))
  await expect(shard.finish(uploader.run(OBJECT))).rejects.toThrow('no')
  put.mockRejectedValueOnce(new ObjectStoreError('missing', 'gone'))
  await shard.finish(uploader.run(OBJECT))
  expect([shard.lines, shard.head.endOffset]).toEqual([['report: an upload begins again: gone'], 24])
})

test('an upload writes nothing after the leadership has ended, and releases its reads', async () => {
  const { shard, uploader, log } = (await uploadedLeader()).append(4)
  const keys = shard.bucket.keys()
  const read = log.read.bind(log)
  const release = vi.fn()
  log.read = (options) => (uploader.stop(), { ...read(options), release })
  await expect(shard.finish(uploader.run(OBJECT))).rejects.toThrow(InterruptedError)
  expect(shard.bucket.keys()).toEqual(keys)
  expect(release).toHaveBeenCalledOnce()
})

test('the head is dropped only after every replica has deleted the records below its start', async () => {
  const partition = await uploadedLeader({ isTiered: false })
  const { shard, uploader } = partition
  shard.head = { ...shard.head, startOffset: 4 }
  shard.store = { ...shard.store, backedUpSinceMs: -1 }
  partition.deleteRecords = vi
    .fn(async () => ErrorCode.NONE)
    .mockResolvedValueOnce(ErrorCode.REQUEST_TIMED_OUT)
  const onEnded = vi.fn()
  void uploader.run(uploader.nextStep()).then(onEnded)
  await shard.settle(4999)
  expect(onEnded).not.toHaveBeenCalled()
  await shard.settle(1)
  expect(shard.head.endOffset).toBe(24)
  await partition.upload()
  expect([shard.head.manifestKey, partition.deleteRecords.mock.lastCall]).toEqual(['', [4, 5000]])
})

test('a change of the head is repeated with a backoff, until it applies or the leadership ends', async () => {
  const { shard, uploader } = await uploadedLeader()
  const alterHead = vi.spyOn(shard.dependencies, 'alterHead').mockResolvedValue(ErrorCode.REQUEST_TIMED_OUT)
  const changed = uploader.changes.advanceStartOffset(4).catch((error) => error)
  for (const ms of [50, 99]) await shard.settle(ms)
  expect(alterHead).toHaveBeenCalledTimes(2)
  expect(alterHead.mock.lastCall[0]).toMatchObject({ leaderEpoch: 5, head: { startOffset: 4 } })
  uploader.stop()
  await shard.settle(1)
  expect(await changed).toBeInstanceOf(InterruptedError)
})

test('the start offset never falls, and is sent only if the head would change', async () => {
  const { shard, uploader, settings } = await uploadedLeader()
  const alterHead = vi.spyOn(shard.dependencies, 'alterHead')
  for (const offset of [4, 4, 2]) await uploader.changes.advanceStartOffset(offset)
  expect(alterHead).toHaveBeenCalledOnce()
  settings.isTiered = false
  await uploader.changes.advanceStartOffset(2)
  expect(shard.head).toMatchObject({ startOffset: 4, isTiered: false })
})

test.each([
  ['a gap before the local records', { endOffset: 8 }, true, 12, 1],
  ['no gap', { endOffset: 12 }, true, 12, 0],
  ['a gap that is deleted anyway', { endOffset: 8 }, true, 14, 0],
  ['a gap after no objects', { endOffset: 8, manifestKey: '' }, true, 12, 0],
  ['a gap in a backup', { endOffset: 8, isTiered: false }, true, 12, 0],
  ['a gap when tiering ends', { endOffset: 8 }, false, 12, 0],
])('giving up tiered records is logged: %s', async (_, fields, isTiered, startOffset, count) => {
  const { shard, uploader, log, settings } = await uploadedLeader()
  log.advanceLogStart(12)
  shard.head = { ...shard.head, ...fields }
  settings.isTiered = isTiered
  await uploader.changes.advanceStartOffset(startOffset)
  expect(shard.lines.filter((line) => line.includes('given up'))).toHaveLength(count)
})

test('a read for an upload fails if the records are gone or corrupt', async () => {
  const partition = new TestPartition().append(4)
  const { shard, log } = partition
  const source = new LogSource(partition, shard.dependencies, () => {})
  const read = (...range) => shard.finish(source.read(...range, 1))
  await read(2, 8)
  log.advanceLogStart(2)
  expect(source.abortedTransactions(2, 4)).toEqual([])
  log.advanceLogStart(4)
  expect(() => source.abortedTransactions(4, 6)).toThrow(StaleUploadError)
  await expect(read(2, 8)).rejects.toThrow(StaleUploadError)
  await expect(read(4, 5)).rejects.toThrow(StaleUploadError)
  log.read = ({ verifyChecksums }) => verifyChecksums && { kind: 'corrupt', corruption: { offset: 4 } }
  await expect(read(4, 8)).rejects.toThrow(CorruptLogError)
})

test('reads for an upload keep to the rate limit, and never wait for the disk on the event loop', async () => {
  const partition = new TestPartition().append(2, { producerId: 7, producerEpoch: 0, baseSequence: 0 })
  const { shard, log } = partition
  const copyRateLimiter = new RateLimiter(shard.time, BATCH_BYTES)
  const source = new LogSource(partition, { ...shard.dependencies, copyRateLimiter }, () => {})
  vi.spyOn(log.ranges, 'needsPrefetch').mockReturnValueOnce(true)
  const prefetch = vi.spyOn(log.ranges, 'prefetch').mockImplementation((_, done) => done())
  await source.read(0, 4, 1)
  const onRead = vi.fn()
  void source.read(2, 4, 1).then(onRead)
  await shard.settle(999)
  expect(onRead).not.toHaveBeenCalled()
  await shard.settle(1)
  expect([onRead.mock.calls.length, prefetch.mock.calls.length]).toEqual([1, 1])
  expect([7, 8].map((id) => source.hasProducer(id))).toEqual([true, false])
})

test('an uploader keeps its waits, the bytes that the backup lacks, and a requested repair', async () => {
  const partition = (await uploadedLeader()).append(1)
  const { shard, uploader } = partition
  expect([uploader.lag.lagMs, uploader.sampleStableOffsetAgeMs()]).toEqual([0, 0])
  uploader.requestReupload(shard.head)
  shard.time.advance(700)
  expect([uploader.lag.lagMs, uploader.sampleStableOffsetAgeMs()]).toEqual([700, 700])
  expect(uploader.uploadedSinceBackupBytes).toBe(12 * BATCH_BYTES)
  expect(uploader.nextStep()).toEqual(OBJECT)
})
