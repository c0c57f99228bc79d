import { describe, expect, test } from 'vitest'
import { writeFile } from '../../src/files/transfer.ts'
import { recoverLog } from '../../src/recovery/recovery.ts'
import { reportRecovery } from '../../src/recovery/recovery-report.ts'
import { isSmallLog } from '../../src/recovery/small-log.ts'
import { DIRECTORY, simDisk, TestLogger } from '../rig.ts'
import { BATCH_BYTES, segment, stored } from './three-segments.ts'

const INPUT = {
  directory: DIRECTORY,
  recoveryPoint: 0,
  cleanShutdown: false,
  logStartOffset: 0,
  indexIntervalBytes: 300,
  gapsAllowed: false,
}
const KEEPING = { repair: { keepsTornTail: true } }
const shorten = (base: number) => (disk) =>
  disk.replaceAtRest(segment(base), (bytes) => bytes.subarray(0, -1))
const failReads = (code: string) => (disk) => disk.injectFault({ operation: 'pread', code, path: /3\.log$/ })

function recover(harm, changes = {}) {
  const disk = stored()
  harm(disk)
  return recoverLog(disk, { ...INPUT, ...changes })
}

test('an intact log is reported without any change', () => {
  expect(recover(() => {}, { recoveryPoint: 9 })).toMatchObject({
    logEndOffset: 9,
    epochsSaved: true,
    hasRebuiltEpochs: false,
    wasInDoubt: false,
    cutBytes: 0,
    cutReason: null,
    removedFiles: [],
    rebuiltIndexes: [],
  })
})

test('an epoch that begins at the recovery point must be saved again', () => {
  expect(recover(() => {}, { recoveryPoint: 8 }).epochsSaved).toBe(false)
})

describe.each([
  [
    'the segments from offset 0 on are missing',
    (disk) => disk.deleteAtRest(segment(0)),
    0,
    6 * BATCH_BYTES,
    2,
  ],
  ['offsets 3 to 5 are missing', (disk) => disk.deleteAtRest(segment(3)), 3, 3 * BATCH_BYTES, 1],
  ['the magic byte is 3', (disk) => disk.flipBit(segment(6), 2 * BATCH_BYTES + 16, 0), 8, BATCH_BYTES, 0],
])('if %s', (text, harm, offset, cutBytes, asideFiles) => {
  const reason = expect.stringContaining(text)

  test('the log is cut at the recovery point', () => {
    const report = recover(harm, { recoveryPoint: offset })
    expect(report).toMatchObject({ corruption: null, logEndOffset: offset, cutReason: reason, cutBytes })
    expect(report.asideFiles).toHaveLength(asideFiles)
  })

  test.each([
    [0, true],
    [1, undefined],
  ])('a replica keeps its tail and its epochs, %i below the recovery point', (below, mayBeTorn) => {
    const report = recover(harm, { ...KEEPING, recoveryPoint: offset + below })
    expect(report).toMatchObject({ corruption: { offset, reason }, cutBytes: 0, removedFiles: [] })
    expect([report.corruption.mayBeTorn, report.epochs.map(({ startOffset }) => startOffset)]).toEqual([
      mayBeTorn,
      [0, 4, 8],
    ])
  })
})

test('a replica cuts half a batch only at the very end', () => {
  expect(recover(shorten(6), KEEPING)).toMatchObject({ corruption: null, logEndOffset: 8 })
  expect(recover(shorten(3), KEEPING).corruption).toMatchObject({
    offset: 5,
    path: segment(3),
    position: 2 * BATCH_BYTES,
  })
})

test('a batch of an earlier epoch does not continue the log', () => {
  const harm = (disk) => disk.flipBit(segment(6), 15, 0)
  expect(recover(harm, { recoveryPoint: 6 }).cutReason).toContain('leader epoch 0 goes back')
  expect(recover(harm, KEEPING).corruption).toMatchObject({
    offset: 6,
    reason: 'leader epoch 0 instead of 1',
  })
})

test('a read error is corruption only if it is EIO, and the log can be repaired', () => {
  expect(recover(failReads('EIO'), KEEPING).corruption).toMatchObject({
    offset: 3,
    path: segment(3),
    isReadError: true,
  })
  expect(() => recover(failReads('EIO'))).toThrow('EIO')
  expect(() => recover(failReads('EMFILE'), KEEPING)).toThrow('EMFILE')
})

test.each([
  [2, [0, 3, 6]],
  [3, [3, 6]],
  [9, [6]],
  [10, []],
])('a log that starts at %i keeps the segments %j', (logStartOffset, bases) => {
  const report = recover(() => {}, { logStartOffset })
  expect(report.segments.map(({ baseOffset }) => baseOffset)).toEqual(bases)
  expect(report.removedFiles.filter((path) => path.endsWith('.log'))).toHaveLength(3 - bases.length)
  expect(report).toMatchObject({ logEndOffset: Math.max(9, logStartOffset), asideFiles: [] })
})

test.each([
  [{ wasInDoubt: true }, 'failed to sync'],
  [{ corruption: { mayBeTorn: true } }, 'torn or corrupt'],
  [{ corruption: {} }, 'below its recovery point'],
  [{ logStartOffset: 1 }, 'no saved start'],
  [{ cutReason: 'any' }, 'tail was cut'],
  [{ asideFiles: ['any'] }, 'set aside'],
  [{ hasRebuiltEpochs: true }, 'corrupt or stale'],
  [{ rebuiltIndexes: [0] }, 'indexes were rebuilt'],
  [{ producers: { hasRebuiltTxnIndexes: true } }, 'aborted transactions'],
  [{ clearedFiles: ['any'] }, 'leftover files'],
  [{ scannedBytes: 1 }, 'log recovered'],
])('the operator gets one line for %j', (finding, text) => {
  const logger = new TestLogger()
  logger.info = logger.debug = (fields, message) => logger.warn(fields, message)
  const input = { ...INPUT, directory: '/data', logStartOffset: null }
  reportRecovery(logger, input, { ...recoverLog(simDisk(), input), ...finding })
  expect(logger.lines).toEqual([expect.stringContaining(text)])
})

test('a log is small up to 256 KiB of segments', () => {
  const disk = simDisk()
  for (const name of ['0.log', '0.index', '1.log']) writeFile(disk, `/data/${name}`, Buffer.alloc(128 * 1024))
  expect(isSmallLog(disk, '/data')).toBe(true)
  writeFile(disk, '/data/2.log.swap', Buffer.alloc(1))
  expect(isSmallLog(disk, '/data')).toBe(false)
})
