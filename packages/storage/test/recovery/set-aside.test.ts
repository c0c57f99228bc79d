/** A recovery deletes no intact batch that may be the only copy. */
import { type SimDisk, SimulatedStop } from '@millrace/sim'
import { describe, expect, test } from 'vitest'
import { writeFile } from '../../src/files/transfer.ts'
import { scanIntactBatches } from '../../src/recovery/set-aside.ts'
import { baseOffsets, DIRECTORY, flush, offset, openLog, readAll, TestLogger } from '../rig.ts'
import { BATCH_BYTES, CONFIG, segment, stored } from './three-segments.ts'

/** Opens the log as after the loss of its recovery point. @returns the offsets in the log and in the files set aside */
function recover(disk: SimDisk, recoveryPoint = 0): { log: number[]; aside: number[] } {
  const logger = new TestLogger()
  const log = openLog(disk, { config: CONFIG, recoveryPoint: offset(recoveryPoint), logger })
  expect(flush(log, disk)).toBeNull()
  const read = baseOffsets(readAll(log))
  disk.crash({ mode: 'none' })
  expect(logger.lines.some((line) => line.includes('were set aside'))).toBe(asideFiles(disk).length > 0)
  return { log: read, aside: asideOffsets(disk) }
}

function asideFiles(disk: SimDisk): string[] {
  return disk.files().filter((path) => path.endsWith('.cut'))
}

function asideOffsets(disk: SimDisk): number[] {
  return asideFiles(disk)
    .toSorted()
    .flatMap((path) => [...scanIntactBatches(disk, path, 0)].map(({ baseOffset }) => baseOffset))
}

describe('above the recovery point', () => {
  test.each([
    ['records', BATCH_BYTES - 1],
    ['length', 9],
  ])('the batches behind one with damaged %s are set aside', (_, byte) => {
    const disk = stored()
    disk.flipBit(segment(3), byte, 0)
    expect(recover(disk)).toEqual({ log: [0, 1, 2], aside: [4, 5, 6, 7, 8] })
  })

  test('the segments behind a missing one are set aside', () => {
    const disk = stored()
    disk.deleteAtRest(segment(3))
    expect(recover(disk)).toEqual({ log: [0, 1, 2], aside: [6, 7, 8] })
  })

  test('all segments are set aside if the first is missing, together with all checkpoints', () => {
    const disk = stored()
    for (const path of [segment(0), `${DIRECTORY}/leader-epoch-checkpoint`]) disk.deleteAtRest(path)
    expect(recover(disk)).toEqual({ log: [], aside: [3, 4, 5, 6, 7, 8] })
  })

  test('half a batch at the end is only cut', () => {
    const disk = stored()
    disk.replaceAtRest(segment(6), (bytes) => bytes.subarray(0, -5))
    expect(recover(disk)).toEqual({ log: [0, 1, 2, 3, 4, 5, 6, 7], aside: [] })
  })
})

describe('the batches behind damage outlast', () => {
  function damaged(seed: number): SimDisk {
    const disk = stored(seed)
    disk.flipBit(segment(3), BATCH_BYTES - 1, 0)
    return disk
  }
  const open = (disk: SimDisk) => openLog(disk, { config: CONFIG, recoveryPoint: offset(0) })

  test('a power cut at any step of the recovery', () => {
    const probe = damaged(1)
    const before = probe.changes
    open(probe)
    for (let step = 0; step < probe.changes - before; step++) {
      for (let seed = 1; seed <= 10; seed++) {
        const disk = damaged(seed)
        disk.stopAfter(step)
        expect(() => open(disk)).toThrow(SimulatedStop)
        disk.crash({ mode: 'random' })
        open(disk)
        expect(new Set(asideOffsets(disk)), `step ${step}, seed ${seed}`).toEqual(new Set([4, 5, 6, 7, 8]))
      }
    }
  })

  test.each(['sync', 'syncDir'] as const)('a failed %s of their copy', (operation) => {
    const disk = damaged(1)
    disk.injectFault({ operation, code: 'EIO' })
    expect(() => open(disk)).toThrow('EIO')
    expect(disk.exists(`${DIRECTORY}/sync-failed`)).toBe(true)
    expect(recover(disk)).toEqual({ log: [0, 1, 2], aside: [4, 5, 6, 7, 8] })
  })
})

describe("a compaction's copy", () => {
  test.each([
    ['inside a batch', BATCH_BYTES + 5],
    ['between two batches', BATCH_BYTES],
  ])('that is cut off %s replaces no segment', (_, bytes) => {
    const disk = stored()
    writeFile(disk, `${segment(0)}.swap`, disk.contentOf(segment(0)).subarray(0, bytes))
    expect(recover(disk, 9)).toEqual({ log: [0, 1, 2, 3, 4, 5, 6, 7, 8], aside: [0] })
  })

  test('is set aside if its segment is missing', () => {
    const disk = stored()
    disk.rename(segment(0), `${segment(0)}.cleaned`)
    const { corruption } = openLog(disk, { config: CONFIG, recoveryPoint: offset(9) })
    expect([corruption?.offset, asideOffsets(disk)]).toEqual([0, [0, 1, 2]])
  })
})
