import { seededRng } from '@millrace/base'
import { checkBatch, RecordBatchView } from '@millrace/record'
import { describe, expect, it, vi } from 'vitest'
import { VerifiedRanges } from '../../src/index.ts'
import { batch, DIRECTORY, epoch, offset, openLog, pool, simDisk, TestClock, write } from '../rig.ts'

const FILE = `${DIRECTORY}/00000000000000000000.log`
const BATCH = batch({ valueBytes: 16_000 })
/** A read has eight batches. */
const READ_BYTES = 8 * BATCH.length + 100
const BATCHES = 96

/** A log of one record per batch, which is old enough to be verified. */
function backlog(epochOf = (_index) => 0) {
  const [disk, clock] = [simDisk(), new TestClock()]
  const log = openLog(disk, {
    clock,
    verifiedRanges: new VerifiedRanges(),
    config: { segmentBytes: 2 ** 30 },
  })
  for (let index = 0; index < BATCHES; index++) write(log, Buffer.from(BATCH), epochOf(index))
  const reported = []
  log.integrity.setCorruptionListener((at) => reported.push(at))
  clock.monoNow += 10_000
  const has = vi.spyOn(disk.pages, 'has').mockReturnValue(true)
  const verify = vi.spyOn(disk.pages, 'verify')
  const pread = vi.spyOn(disk, 'pread')
  const limitsOf = (from, maxBytes = READ_BYTES) => ({
    offset: offset(from),
    endOffset: log.logEndOffset,
    maxBytes,
    minBytes: 1,
  })
  /** Reads as a fetch does. @returns the next offset, or null at corruption */
  function read(from, maxBytes = READ_BYTES, copies = false) {
    const limits = limitsOf(from, maxBytes)
    const range = copies ? null : log.ranges.read(limits, true)
    const result = range ?? log.read({ ...limits, atLeastOneBatch: true, pool })
    if (result.kind !== 'ok') return null
    const { position, length } = result.records
    const bytes = range === null ? result.records : disk.contentOf(FILE).subarray(position, position + length)
    expect(length).toBeLessThanOrEqual(Math.max(maxBytes, BATCH.length))
    expect(length).toBe((result.nextOffset - from) * BATCH.length)
    const fitting = Math.min(log.logEndOffset - from, Math.max(1, Math.floor(maxBytes / BATCH.length)))
    if (range !== null && !disk.flippedPaths.has(FILE)) expect(result.nextOffset - from).toBe(fitting)
    for (let at = 0; at < length; at += BATCH.length) {
      expect(checkBatch(bytes, at, at + BATCH.length)).toBeNull()
      expect(new RecordBatchView(bytes, at).baseOffset).toBe(from + at / BATCH.length)
    }
    result.release()
    return result.nextOffset
  }
  /** @returns the offset at which reading ended, and how many batches' bytes the shard's own thread has read */
  function readAll(from = 0, maxBytes = READ_BYTES, copies = false) {
    pread.mockClear()
    let end = from
    for (let next; end < log.logEndOffset && (next = read(end, maxBytes, copies)) !== null; end = next)
      disk.settle()
    const bytes = pread.mock.results.reduce((sum, { value }) => sum + value, 0)
    return { end, batchesRead: Math.round(bytes / BATCH.length) }
  }
  const flip = (index, byte = 100) => disk.flipBit(FILE, index * BATCH.length + byte, 0)
  /** The disk corrupts a batch, so that the file shows no change. */
  function rot(index) {
    const version = disk.pages.versionOf(log.integrity.parts.segments.active.file)
    vi.spyOn(disk.pages, 'versionOf').mockReturnValue(version)
    flip(index)
  }
  return { disk, clock, log, reported, has, verify, limitsOf, read, readAll, flip, rot }
}

describe('a backlog', () => {
  it("is verified on the shard's thread only in the first read, and not at all for the next reader", () => {
    const { readAll, verify } = backlog()
    expect(readAll()).toEqual({ end: BATCHES, batchesRead: expect.toSatisfy((count) => count <= 10) })
    verify.mockClear()
    expect(readAll()).toEqual({ end: BATCHES, batchesRead: 0 })
    expect(verify).not.toHaveBeenCalled()
  })

  it('is not verified again because a producer appends to it', () => {
    const { readAll, log } = backlog()
    readAll()
    for (let index = 0; index < 2; index++) write(log, Buffer.from(BATCH))
    expect(readAll().batchesRead).toBeLessThanOrEqual(2)
  })

  it('is read once for a reader that needs a copy', () => {
    const { readAll } = backlog()
    readAll()
    expect(readAll(0, READ_BYTES, true).batchesRead).toBeLessThanOrEqual(BATCHES + 1)
  })

  it('is not verified again for readers with another start or fetch size', () => {
    const { readAll } = backlog()
    readAll()
    for (const from of [0, 1, 7, 13])
      for (const batches of [5, 7, 8, 12, 30, 200])
        expect(readAll(from, batches * BATCH.length)).toEqual({ end: BATCHES, batchesRead: 0 })
  })

  it('is served while the other thread does not answer, which gets one request', () => {
    const { readAll, verify } = backlog()
    verify.mockReturnValue()
    expect(readAll().end).toBe(BATCHES)
    expect(verify).toHaveBeenCalledOnce()
  })

  it('is verified ahead across leader epochs', () => {
    const { readAll } = backlog((index) => Math.floor(index / 44))
    expect(readAll()).toEqual({ end: BATCHES, batchesRead: expect.toSatisfy((count) => count <= 30) })
  })

  it('is not read beyond the end offset of the reader', () => {
    const { log, readAll, limitsOf } = backlog()
    readAll()
    for (let end = 1; end <= 17; end++)
      expect(log.ranges.read({ ...limitsOf(0, 2 ** 20), endOffset: end }, true).nextOffset).toBe(end)
  })
})

describe('a corrupt batch reaches no reader', () => {
  it.for([7, 11, 15, 16, 20, 26, 60, 100, BATCH.length - 1])('if its byte %d was wrong before', (byte) => {
    for (const index of [8, 15, 41]) {
      const { readAll, flip, reported } = backlog()
      flip(index, byte)
      expect([readAll().end, reported]).toEqual([index, [index]])
    }
  })

  it('if another program writes it after its verification', () => {
    const { readAll, flip } = backlog()
    readAll()
    flip(20)
    expect(readAll().end).toBe(20)
  })

  it('if another program writes it during its verification', () => {
    const { read, readAll, flip, disk } = backlog()
    read(0)
    flip(10)
    disk.settle()
    expect(readAll(8).end).toBe(10)
  })

  it.for([0, 1, 2])('if another program writes it after %d of two appends', (count) => {
    const { readAll, flip, log } = backlog()
    readAll()
    for (let index = 0; index <= 2; index++) {
      if (index === count) flip(20)
      if (index < 2) write(log, Buffer.from(BATCH))
    }
    expect(readAll().end).toBe(20)
  })

  it('if its pages have left the cache', () => {
    const { readAll, rot, has } = backlog()
    readAll()
    rot(20)
    // The kernel's read-ahead brings the later pages back too.
    has.mockReturnValueOnce(false)
    expect(readAll().end).toBe(20)
  })

  it('if its pages were loaded again', () => {
    const { readAll, rot, log, limitsOf, disk } = backlog()
    readAll()
    rot(20)
    log.ranges.prefetch(limitsOf(8), () => {})
    disk.settle()
    expect(readAll().end).toBe(20)
  })

  it('after two seconds, whatever has changed it', () => {
    const { readAll, rot, clock } = backlog()
    readAll()
    clock.monoNow += 1999
    expect(readAll().batchesRead).toBe(0)
    rot(20)
    clock.monoNow += 1
    expect(readAll().end).toBe(20)
  })

  it.for([
    ['reported', (integrity) => integrity.reportCorruption(90)],
    [
      'repaired',
      (integrity) => {
        integrity.addCorruptRange({ segment: null, offset: 90, endOffset: 91 })
        integrity.removeCorruptRange({ offset: 90 })
      },
    ],
  ])('if other corruption of the log was %s since', ([, change]) => {
    const { readAll, rot, log } = backlog()
    readAll()
    rot(20)
    change(log.integrity)
    expect(readAll().end).toBe(20)
  })
})

it('a truncation ends the trust in all ranges, including those that are being verified', () => {
  const { log, read, disk, clock, limitsOf } = backlog()
  read(0)
  log.truncateTo(offset(4))
  disk.settle()
  for (let index = 0; index < BATCHES; index++) write(log, batch({ valueBytes: 20_000 }), epoch(1))
  clock.monoNow += 1000
  const { records, nextOffset } = log.ranges.read(limitsOf(0), true)
  expect([nextOffset, records.length]).toEqual([
    7,
    4 * BATCH.length + 3 * batch({ valueBytes: 20_000 }).length,
  ])
})

it('readers get every batch before a corrupt one, whatever their sizes and their timing', () => {
  for (let seed = 0; seed < 20; seed++) {
    const rng = seededRng(seed)
    const { read, flip, disk, clock, has } = backlog((index) => Math.floor(index / 30))
    has.mockImplementation(() => rng.below(10) > 0)
    const readers = [0, 0, rng.below(BATCHES)]
    const corrupt = rng.below(BATCHES)
    for (let step = 0; step < 60; step++) {
      if (step === 30) flip(corrupt)
      if (rng.below(2) === 0) disk.settle()
      clock.monoNow += rng.below(1000)
      const reader = rng.below(readers.length)
      const next = read(readers[reader], rng.below(20 * BATCH.length), rng.below(4) === 0)
      if (next === null) expect(readers[reader]).toBeGreaterThanOrEqual(corrupt)
      readers[reader] = (next ?? 0) % BATCHES
    }
  }
})
