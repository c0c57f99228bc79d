import { DiskError } from '@millrace/base'
import { describe, expect, test, vi } from 'vitest'
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../src/log/log-config.ts'
import { findDeletionReasons } from '../../src/log/retention.ts'
import {
  batch,
  close,
  flush,
  offset,
  openLog,
  readAll,
  segmentFiles,
  simDisk,
  SMALL,
  TestCheckpoints,
  TestClock,
  TestLogger,
  time,
  write,
} from '../rig.ts'

const NOW = 100_000
const earlyClock = () => Object.assign(new TestClock(), { wallNow: 1000 })

/** Segments of 10 offsets and 100 bytes each, by their largest timestamps; an empty one when null. */
function segments(...timestamps: (number | null)[]) {
  return timestamps.map((timestamp, index) => ({
    sizeBytes: timestamp === null ? 0 : 100,
    endOffset: offset(timestamp === null ? index * 10 : (index + 1) * 10),
    maxTimestamp: time(timestamp ?? -1),
    arrival: { read: () => NOW - 3000 },
  }))
}

function count(...args: Parameters<typeof rules>): number {
  return rules(...args).length
}

function rules(
  found: ReturnType<typeof segments>,
  config: Partial<LogConfig>,
  highWatermark = 1000,
  logStartOffset = 0,
) {
  return findDeletionReasons(found, {
    config: { ...DEFAULT_LOG_CONFIG, retentionMs: -1, ...config },
    nowWallMs: NOW,
    highWatermark: offset(highWatermark),
    logStartOffset: offset(logStartOffset),
  })
}

describe('findDeletionReasons', () => {
  test('by time: the leading segments whose youngest record is too old', () => {
    const found = segments(NOW - 5000, NOW - 1001, NOW - 1000, NOW - 9000)
    expect(count(found, { retentionMs: 1000 })).toBe(2)
    expect(count(found, { retentionMs: -1 })).toBe(0)
    expect(count(found, { retentionMs: 1000, cleanupPolicy: ['compact'] })).toBe(0)
  })

  test('by time: the active segment when everything in it is too old, but never an empty one', () => {
    expect(count(segments(1, 2), { retentionMs: 1000 })).toBe(2)
    expect(count(segments(1, null), { retentionMs: 1000 })).toBe(1)
    expect(count(segments(null), { retentionMs: 1000 })).toBe(0)
  })

  test('by time: records without a timestamp are as old as their file', () => {
    expect(count(segments(-1, 5), { retentionMs: 1000 })).toBe(2)
    expect(count(segments(-1, 5), { retentionMs: 3000 })).toBe(0)
  })

  test('by size: while the rest is still as large as allowed, the active one only where nothing is to be kept', () => {
    expect(count(segments(1, 2, 3, 4), { retentionBytes: 250 })).toBe(1)
    expect(count(segments(1, 2, 3, 4), { retentionBytes: 200 })).toBe(2)
    expect(count(segments(1, 2, 3, 4), { retentionBytes: 1 })).toBe(3)
    expect(count(segments(1, 2, 3, 4), { retentionBytes: 0 })).toBe(4)
    expect(count(segments(1, 2, 3, null), { retentionBytes: 0 })).toBe(3)
  })

  test('by log start, whatever the cleanup policy', () => {
    expect(count(segments(1, 2, 3), { cleanupPolicy: ['compact'] }, 1000, 25)).toBe(2)
  })

  test('each by the rule that it fell under', () => {
    const config = { retentionMs: 1000, retentionBytes: 200 }
    expect(rules(segments(NOW, 2, NOW, NOW, NOW), config, 1000, 10)).toEqual([
      'log start offset',
      'retention.ms',
      'retention.bytes',
    ])
  })

  test('nothing above the high watermark', () => {
    expect(count(segments(1, 2, 3), { retentionMs: 1000 }, 19)).toBe(1)
    expect(count(segments(1, 2, 3), { retentionMs: 1000 }, 9)).toBe(0)
  })
})

describe('a log', () => {
  test('whose records are all too old rolls, and starts at its end', () => {
    const disk = simDisk()
    const log = openLog(disk, { clock: earlyClock(), config: { retentionMs: 1000 } })
    for (let index = 0; index < 50; index++) write(log, batch({ timestamp: 1000, valueBytes: 200 }))
    flush(log, disk)
    const before = log.segmentCount
    expect(log.applyRetention(NOW, offset(50))).toBe(before)
    expect([log.logStartOffset, log.logEndOffset, log.segmentCount]).toEqual([50, 50, 1])
    expect(write(log)).toBe(50)
    expect(readAll(log)).toHaveLength(1)
  })

  test('says what retention removed, up to where, and by which rule', () => {
    const logger = new TestLogger()
    const info = vi.spyOn(logger, 'info')
    const disk = simDisk()
    const log = openLog(disk, { config: { retentionBytes: 5000 }, logger })
    for (let index = 0; index < 100; index++) write(log, batch({ valueBytes: 200 }))
    const before = log.sizeBytes
    const segments = log.applyRetention(NOW, offset(100))
    const { directory, logStartOffset, sizeBytes } = log
    log.applyRetention(NOW, offset(100))
    const removed = {
      directory,
      segments,
      bytes: before - sizeBytes,
      logStartOffset,
      rule: 'retention.bytes',
    }
    expect(info.mock.calls as unknown[][]).toEqual([[removed, 'retention removed the oldest segments']])
  })

  test('does not report local retention as a deletion', () => {
    const logger = new TestLogger()
    const info = vi.spyOn(logger, 'info')
    const log = openLog(simDisk(), { logger })
    write(log, batch())
    log.applyRetention(NOW, log.logEndOffset, { retentionMs: -1, retentionBytes: 0 })
    expect(info.mock.calls as unknown[][]).toMatchObject([
      [
        { localStartOffset: 1, rule: 'local.retention.bytes' },
        expect.stringContaining('deleted from the local disk'),
      ],
    ])
  })

  test('that is to keep no bytes rolls, and starts at its end', () => {
    const log = openLog(simDisk(), { config: { retentionBytes: 0 } })
    write(log, batch())
    expect(log.applyRetention(NOW, log.logEndOffset)).toBe(1)
    expect([log.logStartOffset, log.sizeBytes, log.segmentCount]).toEqual([log.logEndOffset, 0, 1])
    expect(log.applyRetention(NOW, log.logEndOffset)).toBe(0)
  })

  test('whose records have no timestamps drops those that were written too long ago', () => {
    let wallMs = 1000
    const disk = simDisk({ wallMs: () => wallMs })
    const log = openLog(disk, {
      clock: { monoMs: () => 0, wallMs: () => wallMs },
      config: { retentionMs: 1000 },
    })
    for (let index = 0; index < 50; index++) write(log, batch({ timestamp: -1, valueBytes: 200 }))
    const before = log.segmentCount
    wallMs = 1500
    write(log, batch({ timestamp: -1 }))
    expect(log.segmentCount).toBe(before)
    expect(log.applyRetention(2000, offset(51))).toBe(0)
    expect(log.applyRetention(2001, offset(51))).toBe(before - 1)
  })

  test('whose records are all too old makes room on a full disk, and then rolls', () => {
    const clock = earlyClock()
    const disk = simDisk()
    const log = openLog(disk, { clock, config: { retentionMs: 50_000, segmentMs: 1000 } })
    for (let index = 0; index < 30; index++) write(log, batch({ timestamp: 1000, valueBytes: 300 }))
    flush(log, disk)
    const old = segmentFiles(disk)
    disk.setCapacity(disk.usedBytes())
    expect(log.maybeRoll(NOW)).toBe(false)
    expect(log.applyRetention(NOW, offset(30))).toBe(old.length - 1)
    expect(segmentFiles(disk)).toEqual(old.slice(-1))
    clock.monoNow += SMALL.fileDeleteDelayMs
    expect(log.applyRetention(NOW, offset(30))).toBe(1)
    expect([log.logStartOffset, log.failure]).toEqual([30, null])
  })

  test('drops an active segment below the start, even if its indexes do not fit on the disk', () => {
    const disk = simDisk()
    const log = openLog(disk, { config: { segmentBytes: 2 ** 20, indexIntervalBytes: 1 } })
    for (let index = 0; index < 100; index++) write(log, batch({ valueBytes: 200 }))
    flush(log, disk)
    log.advanceLogStart(offset(99))
    log.releaseDeletedRecords(true)
    expect(log.segmentCount).toBe(1)

    log.advanceLogStart(offset(100))
    disk.setCapacity(disk.usedBytes() + 200)
    log.releaseDeletedRecords(true)
    expect(log.applyRetention(NOW, offset(100))).toBe(1)
    flush(log, disk)
    log.releaseDeletedRecords(false)
    expect(disk.freeBytes('/')).toBeLessThan(1000)
    log.releaseDeletedRecords(true)
    expect(disk.freeBytes('/')).toBeGreaterThan(20_000)
    expect([log.logStartOffset, log.logEndOffset, log.failure]).toEqual([100, 100, null])
  })

  test.for([
    [Infinity, 1],
    [20_000_000, 1],
    [4_000_000, 3],
  ] as const)('of 3 MB on a disk of %d bytes has %d segments', ([capacity, count]) => {
    const disk = simDisk()
    disk.setCapacity(capacity)
    const log = openLog(disk, { config: { segmentBytes: 2 ** 30 } })
    for (let index = 0; index < 30; index++) write(log, batch({ valueBytes: 100_000 }))
    expect(log.segmentCount).toBe(count)
  })

  test('rolls early on a disk that fills up, however large its segment was before a truncation', () => {
    const disk = simDisk()
    const log = openLog(disk, { config: { segmentBytes: 2 ** 30 } })
    for (let index = 0; index < 40; index++) write(log, batch({ valueBytes: 100_000 }))
    log.truncateTo(offset(0))
    flush(log, disk)
    disk.setCapacity(4_000_000)
    for (let index = 0; index < 30; index++) write(log, batch({ valueBytes: 100_000 }))
    expect(log.segmentCount).toBe(3)
  })

  test('renames dropped segments at once and unlinks them after file.delete.delay.ms', () => {
    const disk = simDisk()
    const clock = new TestClock()
    const log = openLog(disk, { clock, config: { retentionBytes: 5000 } })
    for (let index = 0; index < 100; index++) write(log, batch({ valueBytes: 200 }))
    const dropped = log.applyRetention(NOW, offset(100))
    expect(dropped).toBeGreaterThan(1)
    expect(segmentFiles(disk, '.log.deleted')).toHaveLength(dropped)
    log.applyRetention(NOW, offset(100))
    expect(segmentFiles(disk, '.deleted').length).toBeGreaterThan(0)
    clock.monoNow += SMALL.fileDeleteDelayMs
    log.applyRetention(NOW, offset(100))
    expect(segmentFiles(disk, '.deleted')).toEqual([])
  })

  test('keeps what it drops no longer because of what it dropped under another file.delete.delay.ms', () => {
    const disk = simDisk()
    const log = openLog(disk, { config: { retentionBytes: 5000 } })
    const drop = (): number => {
      for (let index = 0; index < 50; index++) write(log, batch({ valueBytes: 200 }))
      return log.applyRetention(NOW, log.logEndOffset)
    }
    const before = drop()
    log.updateConfig({ ...log.config, fileDeleteDelayMs: 0 })
    expect(drop()).toBeGreaterThan(0)
    log.applyRetention(NOW, log.logEndOffset)
    expect(segmentFiles(disk, '.log.deleted')).toHaveLength(before)
  })

  test('that is to be cut, and waits for space, gives back what was dropped before', () => {
    const disk = simDisk()
    const clock = new TestClock()
    const checkpoints = new TestCheckpoints()
    const log = openLog(disk, { clock, checkpoints, config: { retentionBytes: 5000 } })
    for (let index = 0; index < 100; index++) write(log, batch({ valueBytes: 200 }))
    flush(log, disk)
    log.applyRetention(NOW, offset(100))
    disk.setCapacity(disk.usedBytes())
    checkpoints.persistRecoveryPoint = (_log, done) =>
      done(disk.freeBytes('/') > 0 ? null : new DiskError('ENOSPC', '/data', 'write'))
    log.truncateTo(offset(99))
    expect(flush(log, disk)).toMatchObject({ code: 'ENOSPC' })
    clock.monoNow += SMALL.fileDeleteDelayMs
    expect(log.applyRetention(NOW, offset(99))).toBe(0)
    expect(flush(log, disk)).toBeNull()
    expect(log.logEndOffset).toBe(99)
  })

  test('tries again to drop segments whose log start could not be written', () => {
    const disk = simDisk()
    const checkpoints = new TestCheckpoints()
    const log = openLog(disk, { checkpoints, config: { retentionBytes: 5000 } })
    for (let index = 0; index < 100; index++) write(log, batch({ valueBytes: 200 }))
    checkpoints.held = []
    log.applyRetention(NOW, offset(100))
    checkpoints.held = null
    expect(segmentFiles(disk, '.deleted')).toEqual([])
    log.applyRetention(NOW, offset(100))
    expect(segmentFiles(disk, '.log.deleted').length).toBeGreaterThan(1)
  })

  test('that was closed keeps what retention left', () => {
    const disk = simDisk()
    const log = openLog(disk, { config: { retentionBytes: 5000 } })
    for (let index = 0; index < 100; index++) write(log, batch({ valueBytes: 200 }))
    log.applyRetention(NOW, offset(100))
    const { logStartOffset } = log
    const left = readAll(log)
    close(log, disk)
    disk.crash({ mode: 'none' })
    const again = openLog(disk, { cleanShutdown: true, logStartOffset })
    expect(again.logStartOffset).toBe(logStartOffset)
    expect(readAll(again)).toEqual(left)
  })
})

test('a timestamp in the future holds records up, but not on the disk of a tiered log', () => {
  const limits = {
    config: { ...DEFAULT_LOG_CONFIG, retentionMs: 2000 },
    nowWallMs: NOW,
    highWatermark: 1000,
    logStartOffset: 0,
  }
  const found = segments(NOW + 5000, NOW - 5000, null)
  expect(findDeletionReasons(found, limits)).toHaveLength(0)
  expect(findDeletionReasons(found, { ...limits, isLocal: true })).toHaveLength(2)
  const longer = { ...limits.config, retentionMs: 4000 }
  expect(findDeletionReasons(found, { ...limits, config: longer, isLocal: true })).toHaveLength(0)
})
