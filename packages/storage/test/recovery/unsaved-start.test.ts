/** Where a log begins if no checkpoint has its start. */
import { DiskError } from '@millrace/base'
import type { SimDisk } from '@millrace/sim'
import { describe, expect, test, vi } from 'vitest'
import type { Log } from '../../src/index.ts'
import {
  baseOffsets,
  close,
  DIRECTORY,
  flush,
  offset,
  openLog,
  readAll,
  segmentFiles,
  simDisk,
  TestLogger,
  write,
} from '../rig.ts'
import { CONFIG, segment, stored } from './three-segments.ts'

const MARKER = `${DIRECTORY}/log-starts-at-0`
const EPOCHS = `${DIRECTORY}/leader-epoch-checkpoint`

function written(batches: number, seed = 1) {
  const disk = simDisk({ seed })
  const log = openLog(disk, { config: CONFIG })
  for (let count = 0; count < batches; count++) write(log)
  return { disk, log }
}

describe('the first flush', () => {
  test.each([
    ['before', 7],
    ['during', 1],
  ])('leaves a log that begins at 0 after a power cut, with rolls %s it', (_, batches) => {
    let lostFirstSegments = 0
    for (let seed = 1; seed <= 100; seed++) {
      const { disk, log } = written(batches, seed)
      // The files' syncs end, and those of the folders don't.
      vi.spyOn(disk, 'syncDir').mockImplementation(() => undefined)
      log.flush(() => undefined)
      disk.settle()
      while (log.logEndOffset < 7) write(log)
      disk.crash({ mode: 'random' })
      if (!disk.exists(segment(0)) && disk.exists(segment(3))) lostFirstSegments++
      const { logStartOffset, corruption } = openLog(disk, { config: CONFIG })
      expect([logStartOffset, corruption], `seed ${seed}`).toEqual([0, null])
    }
    expect(lostFirstSegments).toBeGreaterThan(0)
  })

  test('ends also if the folder takes longer to sync than the files', () => {
    const { disk, log } = written(1)
    const syncDir = vi.spyOn(disk, 'syncDir').mockImplementationOnce(() => undefined)
    const done = vi.fn()
    log.flush(done)
    disk.settle()
    expect(disk.exists(EPOCHS)).toBe(false)
    disk.syncDir(...syncDir.mock.calls[0]!)
    disk.settle()
    expect(done.mock.calls).toEqual([[null]])
    expect(disk.exists(EPOCHS)).toBe(true)
  })

  test('saves no epochs if the folder fails to sync', () => {
    const { disk, log } = written(1)
    disk.injectFault({ operation: 'syncDir', code: 'EIO' })
    expect(flush(log, disk)?.code).toBe('EIO')
    expect(disk.exists(EPOCHS)).toBe(false)
  })

  test('leaves the epochs to the next one if it has no descriptor for the folder', async () => {
    const { disk, log } = written(1)
    vi.spyOn(disk, 'syncDir').mockImplementationOnce((path) => {
      throw new DiskError('EMFILE', path, 'open')
    })
    const flushed = new Promise((resolve) => log.flush(resolve))
    disk.settle()
    expect(await flushed).toMatchObject({ code: 'EMFILE' })
    expect(disk.exists(EPOCHS)).toBe(false)
    expect(flush(log, disk)).toBeNull()
    expect(disk.exists(EPOCHS)).toBe(true)
  })
})

function removeFirstSegment(disk: SimDisk): void {
  for (const path of disk.files()) if (path.startsWith(segment(0).slice(0, -3))) disk.deleteAtRest(path)
}

describe('a new log', () => {
  test.each([undefined, { keepsTornTail: false }, { keepsTornTail: true }])(
    'is corrupt if its first segment and indexes are lost after its first flush, with the repair policy %o',
    (repair) => {
      const disk = stored()
      disk.crash({ mode: 'none' })
      removeFirstSegment(disk)
      const { logStartOffset, corruption } = openLog(disk, { config: CONFIG, repair })
      expect([logStartOffset, corruption?.offset, corruption?.mayBeTorn]).toEqual([0, 0, undefined])
      expect(segmentFiles(disk)).toHaveLength(2)
    },
  )

  test('saves its start again if a power cut came before its first flush', () => {
    const { disk } = written(1)
    disk.deleteAtRest(MARKER)
    disk.crash({ mode: 'all' })
    flush(openLog(disk, { config: CONFIG }), disk)
    disk.crash({ mode: 'none' })
    expect(disk.exists(MARKER)).toBe(true)
  })

  test.each([
    ['deleted records', (log: Log) => log.advanceLogStart(offset(3))],
    ['a full truncation', (log: Log) => log.truncateFullyAndStartAt(offset(3))],
  ])('no longer claims to start at 0 after %s, even if the checkpoint is lost', (_, moveStart) => {
    const { disk, log } = written(7)
    flush(log, disk)
    moveStart(log)
    close(log, disk)
    const { logStartOffset, corruption } = openLog(disk, { config: CONFIG })
    expect([logStartOffset, corruption]).toEqual([3, null])
  })

  test('follows the checkpoint if an older release has deleted its first segment', () => {
    const disk = stored()
    removeFirstSegment(disk)
    const { corruption } = openLog(disk, { config: CONFIG, logStartOffset: offset(3) })
    expect([corruption, disk.exists(MARKER)]).toEqual([null, false])
  })
})

describe('a flushed log of 0.5.0 without its first segment', () => {
  test('awaits its repair if it has other replicas, which would otherwise follow its later start', () => {
    const disk = stored()
    for (const path of [MARKER, segment(0)]) disk.deleteAtRest(path)
    openLog(disk, { config: CONFIG, repair: { keepsTornTail: true } })
    disk.crash({ mode: 'all' })
    const log = openLog(disk, { config: CONFIG, repair: { keepsTornTail: true } })
    expect([log.logStartOffset, log.corruption?.offset, disk.exists(segment(3))]).toEqual([0, 0, true])
  })

  test.each([
    ['with a warning if its start is not saved', {}, [expect.stringContaining('no saved start')]],
    ['without a warning if its start is saved', { logStartOffset: offset(3) }, []],
  ])('keeps its records, %s', (_, start, lines) => {
    const disk = stored()
    for (const path of [MARKER, segment(0)]) disk.deleteAtRest(path)
    const logger = new TestLogger()
    const log = openLog(disk, { config: CONFIG, logger, ...start })
    expect(baseOffsets(readAll(log))).toEqual([3, 4, 5, 6, 7, 8])
    expect(logger.lines).toEqual(lines)
  })
})
