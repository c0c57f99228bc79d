import { MetadataImage } from '@millrace/metadata'
import { expect, test } from 'vitest'
import { checkpointName, newestBackupKey } from '../../../tiering/src/keys.ts'
import { backupStatus } from '../../src/store/checkpoint.ts'
import { idOf, STORE, storeOf } from '../rig.ts'

const keyOf = (number, isPartial = false) =>
  checkpointName({
    storeId: STORE,
    number,
    atMs: 1000 * number,
    writtenAtMs: 0,
    cutId: idOf('c'),
    isBackup: true,
    isPartial,
  }).key

function statusOf(fields, size = 1) {
  const remoteStore = storeOf({ backedUpSinceMs: 500, ...fields })
  return backupStatus({ remoteStore, topics: { size } }, 10_000)
}

test('the age counts from the newest complete backup, whatever partial one follows', () => {
  const partial = { key: keyOf(5, true), staleCount: 30, stale: ['first'] }
  expect(statusOf({ backupKey: keyOf(3), partial, problem: 'partial' })).toEqual({
    isBackedUp: true,
    backupId: `${STORE}/3`,
    backupAtMs: 3000,
    ageMs: 7000,
    problem: 'partial',
    partial: { backupId: `${STORE}/5`, backupAtMs: 5000, staleCount: 30, stale: ['first'] },
    verification: null,
    taskProblems: [],
  })
  expect([partial, null].map((one) => newestBackupKey({ backupKey: 'complete', partial: one }))).toEqual([
    partial.key,
    'complete',
  ])
  expect(statusOf({ partial, backedUpSinceMs: -1 })).toMatchObject({
    isBackedUp: false,
    ageMs: 0,
    partial: null,
  })
  expect(statusOf({})).toMatchObject({ backupId: null, backupAtMs: -1, ageMs: 9500, problem: null })
  expect([statusOf({}, 0), statusOf({ backupKey: keyOf(11) })].map(({ ageMs }) => ageMs)).toEqual([0, 0])
  expect(backupStatus(MetadataImage.empty(''), 0).problem).toBeNull()
})

test('verification shows its age, and its losses among the problems', () => {
  const verification = { sinceMs: 2000, lost: [], loss: '' }
  expect(statusOf({ verification })).toMatchObject({
    verification: { backupId: null, backupAtMs: -1, ageMs: 8000, lostCount: 0 },
    taskProblems: [],
  })
  const cleanup = { task: 'cleanup', message: 'denied' }
  const damaged = { ...verification, lost: [{}, {}], loss: 'orders-0: gone' }
  expect(statusOf({ verification: damaged, verifiedKey: keyOf(4), taskProblems: [cleanup] })).toMatchObject({
    verification: { backupId: `${STORE}/4`, backupAtMs: 4000, ageMs: 6000, lostCount: 2 },
    taskProblems: [
      cleanup,
      { task: 'verification', message: expect.stringMatching(/2 partitions.*orders-0: gone/) },
    ],
  })
})
