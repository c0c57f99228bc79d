import { expect, test } from 'vitest'
import { findCleanableRange } from '../../src/compaction/cleanable-range.ts'
import { SMALL } from '../rig.ts'

const UNDATED = { maxTimestamp: -1, firstTimestamp: () => -1 }

test.each([
  [{}, 2, 0.5, false],
  [{ minCleanableDirtyRatio: 0.49 }, 2, 0.5, true],
  [{ cleanupPolicy: ['delete'] }, 0, 0, false],
  [{ cleanedEndOffset: 9 }, 2, 1, true],
  [{ stableEndOffset: 20 }, 2, 0.5, false],
  [{ stableEndOffset: 19 }, 1, 0, false],
  [{ stableEndOffset: 0 }, 0, 0, false],
  [{ nowWallMs: -5 }, 2, 0.5, false],
  [{ minCompactionLagMs: 100 }, 2, 0.5, false],
  [{ minCompactionLagMs: 101 }, 1, 0, false],
  [{ maxCompactionLagMs: 100 }, 2, 0.5, false],
  [{ maxCompactionLagMs: 99 }, 2, 0.5, true],
  [{ maxCompactionLagMs: 0 }, 2, 0.5, true],
  [{ times: UNDATED, minCompactionLagMs: 41 }, 1, 0, false],
  [{ times: UNDATED, maxCompactionLagMs: 40 }, 2, 0.5, false],
])('of a clean, a dirty and an active segment, %j leaves %i to clean', (change, count, dirtyRatio, isDue) => {
  const times = { maxTimestamp: 0, firstTimestamp: () => 0, arrival: { read: () => 60 }, ...change.times }
  const segments = [0, 10, 20].map((baseOffset) => ({
    baseOffset,
    endOffset: baseOffset + 10,
    sizeBytes: 50,
    ...times,
  }))
  const config = {
    ...SMALL,
    cleanupPolicy: ['compact'],
    minCleanableDirtyRatio: 0.5,
    maxCompactionLagMs: -1,
    ...change,
  }
  const limits = { config, nowWallMs: 100, stableEndOffset: 30, cleanedEndOffset: 10, ...change }
  expect(findCleanableRange(segments, limits)).toEqual({ segments: count, dirtyRatio, isDue })
})
