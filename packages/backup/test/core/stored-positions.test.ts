import { ZERO_UUID } from '@millrace/base'
import { expect, test } from 'vitest'
import { positionIn, StoredPositions } from '../../src/core/stored-positions.ts'

const key = { group: 'g', topic: 't', partition: 0 }
const record =
  (type: string) =>
  (offset: number | null, topicId: string = 'id') => ({
    type,
    key,
    value: offset === null ? null : { offset, metadata: '', topicId },
  })
const [commit, former] = [record('OffsetCommit'), record('FormerOffset')]

test.for([
  ['an expired offset counts', [commit(5), former(5), commit(null)], [5]],
  ['a later commit takes precedence', [former(5), commit(2)], [2]],
  ['a commit stays when the expired offset is dropped', [former(5), commit(9), former(null)], [9]],
  ['a deleted group has no position', [former(5), commit(null), former(null)], []],
  ['an offset in an earlier topic does not count', [former(5, 'earlier')], []],
  ['the mark of a deleted topic does not count', [former(0, ZERO_UUID)], []],
  ['a commit without a topic id counts', [commit(3, ZERO_UUID)], [3]],
] as const)('%s', ([, records, expected]) => {
  const positions = new StoredPositions()
  for (const one of records) positions.replay(positionIn(one, 't', 'id')!)
  expect(positions.list().map(({ position }) => position.offset)).toEqual(expected)
})
