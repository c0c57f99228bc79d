import { expect, test } from 'vitest'
import { BackupPoint } from '../../src/core/backup-point.ts'
import { NO_HEAD } from '../../src/core/partition-view.ts'

const producers = [0, -1, 7].map((currentTxnFirstOffset, producerId) => ({
  producerId,
  producerEpoch: 3,
  currentTxnFirstOffset,
}))
const log = { logEndOffset: 10, oldestOpenTransaction: {}, producers }

test('a backup aborts the transactions that were open at its point, with markers after its records', () => {
  const point = new BackupPoint('a', 5, 0)
  point.cut(log)
  const earlier = { producerId: 9, producerEpoch: 0, firstOffset: 1, markerOffset: 2 }
  point.complete({ ...NO_HEAD, manifestKey: 'm', endOffset: 10, aborted: [earlier] })
  expect(point.head.isRestored).toBe(true)
  expect(point.head.aborted).toEqual([
    earlier,
    { producerId: 0, producerEpoch: 3, firstOffset: 0, markerOffset: 10 },
    { producerId: 2, producerEpoch: 3, firstOffset: 7, markerOffset: 11 },
  ])
})

test('a backup without records aborts nothing', () => {
  const point = new BackupPoint('a', 5, 0)
  point.cut(log)
  point.complete(NO_HEAD)
  expect(point.head).toEqual({ ...NO_HEAD, isRestored: true })
  expect(NO_HEAD).toMatchObject({ isTiered: false, isRestored: false })
})
