import { expect, it } from 'vitest'
import { firstPart, OutputLedger, Share } from '../../src/transform/output-ledger.ts'

const offsetsOf = (entries) => entries.map(({ offset }) => offset)

/** The ledger is exactly full. */
function rig() {
  const [ledger, share, other] = [new OutputLedger(400_000), new Share(), new Share()]
  for (const offset of [3, 1, 4, 2]) ledger.add({ share, offset, bytes: 99_000 })
  ledger.add({ share: other, offset: 9, bytes: 4000 })
  return { ledger, share, other, below: (offset) => ledger.below(new Map([[share, offset]])) }
}

it('a full ledger holds back large partitions until a commit, except the message that they wait for', () => {
  const { ledger, share, other, below } = rig()
  expect(
    [
      [share, 1, true],
      [share, 1, false],
      [share, 5, true],
      [other, 10, false],
    ].map((args) => ledger.holdsBack(...args)),
  ).toEqual([false, true, true, false])
  ledger.onCommitted(below(3))
  expect([ledger.isFull(share), share]).toMatchObject([
    false,
    { bytes: 198_000, lowestOffset: 3, highestOffset: 4 },
  ])
})

it('keeps no output from where a run stops, nor for a removed partition', () => {
  const { ledger, share, below } = rig()
  ledger.stopAt(share, 3)
  ledger.add({ share, offset: 3, bytes: 1 })
  expect([offsetsOf(below(9)), share.highestOffset]).toEqual([[1, 2], 2])
  ledger.remove(share)
  ledger.add({ share, offset: 0, bytes: 1 })
  expect([below(9), ledger.size]).toEqual([[], 1])
})

it('a part has the lowest offsets, and commits none of the rest', () => {
  const { share, below } = rig()
  const { entries, rest, endOffsets } = firstPart(below(9), 2)
  expect([offsetsOf(entries), offsetsOf(rest), endOffsets.get(share)]).toEqual([[1, 2], [3, 4], 3])
  expect(offsetsOf(firstPart(below(9), 4).entries)).toEqual([3, 1, 4, 2])
})
