// @module-tag volume
import { type CrashMode, type SimDisk, SimulatedStop } from '@millrace/sim'
import { expect, test } from 'vitest'
import { runs, stride } from '../../../../test/rig/volume.ts'
import type { Log } from '../../src/index.ts'
import { epoch, flush, offset, openLog, segmentFiles, simDisk, write } from '../rig.ts'
import { clean, keyedBatch, readRecordsOf, statesOf } from './cleaning-rig.ts'

const MODES: readonly CrashMode[] = ['none', 'subset', 'random']
const CONFIG = { cleanupPolicy: ['compact'], segmentBytes: 700 } as const

/** Segments that are small after a first compaction, so that the next one puts several into one. */
async function smallSegments(seed: number): Promise<{ readonly disk: SimDisk; readonly log: Log }> {
  const disk = simDisk({ seed })
  const log = openLog(disk, { config: CONFIG })
  for (let round = 0; round < 2; round++) {
    for (let index = 0; index < 24; index++) {
      const records = [
        { key: `k${index % 8}`, value: `${round}` },
        { key: 'always', value: `${round} ${index}` },
      ]
      log.append(keyedBatch(records), epoch(0))
      log.writeStaged()
    }
    flush(log, disk)
    if (round === 0) await clean(log, disk)
  }
  return { disk, log }
}

function reopened(disk: SimDisk, { recoveryPoint }: Log): Log {
  return openLog(disk, { config: CONFIG, recoveryPoint })
}

test('a power cut before any sync of a compaction leaves every key with its last value', async () => {
  let merged = 0
  for (let seed = 1; seed <= runs(30, 2); seed++) {
    for (const mode of MODES) {
      // The first segments are those that become one.
      for (let syncs = 0; syncs < 4; syncs++) {
        const { disk, log } = await smallSegments(seed)
        const states = statesOf(readRecordsOf(log))
        const segments = segmentFiles(disk).length
        await clean(log, disk, { syncs })
        disk.crash({ mode })
        const after = reopened(disk, log)
        const what = `seed ${seed}, ${mode}, after ${syncs} syncs`
        expect(after.corruption, what).toBeNull()
        expect(after.logEndOffset, what).toBe(log.logEndOffset)
        expect(statesOf(readRecordsOf(after)), what).toEqual(states)
        if (segmentFiles(disk).length < segments) merged++
      }
    }
  }
  expect(merged).toBeGreaterThan(0)
})

test('a compaction that is stopped at any change of the disk leaves every key with its last value', async () => {
  let isStopped = true
  for (let changes = 0; isStopped; changes += stride(5)) {
    const { disk, log } = await smallSegments(changes)
    const states = statesOf(readRecordsOf(log))
    disk.stopAfter(changes)
    isStopped = false
    try {
      await clean(log, disk)
    } catch (error) {
      expect(error).toBeInstanceOf(SimulatedStop)
      isStopped = true
    }
    disk.onProcessDeath()
    const after = reopened(disk, log)
    expect(after.corruption).toBeNull()
    expect(statesOf(readRecordsOf(after)), `after ${changes} changes`).toEqual(states)
    expect(segmentFiles(disk, '.cleaned')).toEqual([])
    expect(segmentFiles(disk, '.swap')).toEqual([])
  }
})

test('what is left of a compaction whose segments went meanwhile takes nothing with it when the next one is stopped', async () => {
  let isStopped = true
  for (let changes = 0; isStopped; changes += stride(5)) {
    const { disk, log } = await smallSegments(1)
    // It has copied the first segments, and waits for the disk.
    await clean(log, disk, { syncs: 0 })
    log.advanceLogStart(offset(log.logEndOffset >> 1))
    for (let turn = 0; turn < 20; turn++) {
      disk.settle()
      await Promise.resolve()
    }
    const states = statesOf(readRecordsOf(log))
    disk.stopAfter(changes)
    isStopped = false
    try {
      await clean(log, disk)
    } catch (error) {
      expect(error).toBeInstanceOf(SimulatedStop)
      isStopped = true
    }
    disk.onProcessDeath()
    const { recoveryPoint, logStartOffset } = log
    const after = openLog(disk, { config: CONFIG, recoveryPoint, logStartOffset })
    expect(after.corruption, `after ${changes} changes`).toBeNull()
    expect(statesOf(readRecordsOf(after)), `after ${changes} changes`).toEqual(states)
  }
})

test.each(['open', 'unlink'] as const)(
  'a lack of descriptors at any %s leaves the log usable',
  async (operation) => {
    for (let after = 0; after < 40; after++) {
      const { disk, log } = await smallSegments(1)
      const states = statesOf(readRecordsOf(log))
      disk.injectFault({ operation, code: 'EMFILE', after, times: 3 })
      await clean(log, disk).catch((error) => expect(error.code).toBe('EMFILE'))
      disk.clearFaults()
      expect(log.failure, `after ${after} calls`).toBeNull()
      expect(statesOf(readRecordsOf(log))).toEqual(states)
      expect(segmentFiles(disk, '.swap')).toEqual([])
      disk.crash({ mode: 'subset' })
      expect(statesOf(readRecordsOf(reopened(disk, log)))).toEqual(states)
    }
  },
)

test('a swap replaces at most 32 segments, because it keeps all their files open', async () => {
  const disk = simDisk()
  const log = openLog(disk, { config: { ...CONFIG, segmentBytes: 1 } })
  for (let index = 0; index <= 3 * 32; index++) write(log, keyedBatch([{ key: `k${index}`, value: 'v' }]))
  flush(log, disk)
  log.updateConfig({ ...log.config, segmentBytes: 2 ** 30 })
  await clean(log, disk)
  expect(segmentFiles(disk)).toHaveLength(4)
  expect(readRecordsOf(log)).toHaveLength(3 * 32 + 1)
})

test('readers find their records while segments change places', async () => {
  const { disk, log } = await smallSegments(1)
  const states = statesOf(readRecordsOf(log))
  for (let syncs = 0; syncs < 12; syncs++) {
    void clean(log, disk, { syncs: 1, highWatermark: log.logEndOffset })
    await Promise.resolve()
    expect(statesOf(readRecordsOf(log, offset(0)))).toEqual(states)
    disk.completeNext()
  }
})
