import type { SimDisk } from '@millrace/sim'
import { expect, test } from 'vitest'
import { acceptLoss, findLoss, type Log, trialDisk } from '../../src/index.ts'
import { batch, offset, openLog, readAll, write } from '../rig.ts'
import { CONFIG, segment, BATCH_BYTES, stored } from '../recovery/three-segments.ts'

const OPTIONS = { config: CONFIG, recoveryPoint: offset(9) }

async function repair(disk: SimDisk, isOnlyReplica: boolean): Promise<{ lost: number[][]; log: Log }> {
  const damaged = openLog(disk, OPTIONS)
  const loss = findLoss(disk, damaged, offset(0), isOnlyReplica)!
  const state = { isOver: false }
  const accepted = acceptLoss(disk, damaged, loss).finally(() => (state.isOver = true))
  while (!state.isOver) await Promise.resolve(disk.settle())
  await accepted
  disk.crash({ mode: 'none' })
  const log = openLog(disk, { ...OPTIONS, recoveryPoint: damaged.recoveryPoint })
  expect(findLoss(disk, log, offset(0), isOnlyReplica)).toBeNull()
  return { lost: loss.lost.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]), log }
}

const DAMAGE: readonly (readonly [string, (disk: SimDisk) => void, number, number])[] = [
  ['its last segment', (disk) => disk.deleteAtRest(segment(6)), 6, 8],
  [
    'half a batch at its end',
    (disk) => disk.replaceAtRest(segment(6), (bytes) => bytes.subarray(0, -5)),
    8,
    8,
  ],
  ['a segment in the middle', (disk) => disk.deleteAtRest(segment(3)), 3, 5],
  ['a bit of a record', (disk) => disk.flipBit(segment(0), 2 * BATCH_BYTES - 1, 0), 1, 1],
  ['all segments', (disk) => [0, 3, 6].forEach((base) => disk.deleteAtRest(segment(base))), 0, 8],
]

test.each(DAMAGE)(
  'the only replica that lost %s keeps all else, and uses no offset twice',
  async (_, damage, first, last) => {
    const before = readAll(openLog(stored(), OPTIONS))
    const disk = stored()
    damage(disk)
    const { lost, log } = await repair(disk, true)
    expect(lost).toEqual([[first, last]])
    const isLeft = ({ baseOffset }: { baseOffset: number }): boolean =>
      baseOffset < first || baseOffset > last
    expect(readAll(log).filter(isLeft)).toEqual(before.filter(isLeft))
    expect(log.leaderEpochs.map(({ startOffset }) => startOffset)).toEqual([0, 4, 8])
    expect(write(log, batch(), 3)).toBe(9)
  },
)

test.each(DAMAGE)('one of several replicas that lost %s ends there', async (_, damage, first, last) => {
  const disk = stored()
  damage(disk)
  const { lost, log } = await repair(disk, false)
  expect([lost, log.logEndOffset]).toEqual([[[first, 8]], first])
  expect(disk.files().some((path) => path.endsWith('.cut'))).toBe(last < 8)
})

test.each(DAMAGE)(
  'a repair on a trial disk of a log that lost %s changes no file',
  async (_, damage, first) => {
    const disk = stored()
    damage(disk)
    const contents = (): unknown => disk.files().map((path) => [path, disk.contentOf(path)])
    const before = contents()
    const trial = trialDisk(disk)
    const log = openLog(trial, OPTIONS)
    const loss = findLoss(trial, log, offset(0), true)!
    await acceptLoss(trial, log, loss)
    expect(loss.soundEndOffset).toBe(first)
    expect(findLoss(trial, openLog(trial, OPTIONS), offset(9), true)).toBeNull()
    expect(contents()).toEqual(before)
  },
)
