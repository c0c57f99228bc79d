import { AcknowledgeType } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { InFlightRecords } from '../../src/share/core/in-flight-records.ts'
import { ShareMemory } from '../../src/share/share-memory.ts'

it('as memory fills, members are rejected first, then large states, and last the acknowledgements that split ranges', () => {
  const memory = new ShareMemory(120_000)
  const stateBatches = [{ firstOffset: 0, lastOffset: 99, deliveryState: 0, deliveryCount: 1 }]
  const records = InFlightRecords.fromStored({ startOffset: 0, stateBatches, discardedCount: 0 }, Infinity)
  const run = (firstOffset: number, endOffset: number) => ({
    firstOffset,
    endOffset,
    type: AcknowledgeType.ACCEPT,
  })
  const scattered = Array.from({ length: 50 }, (_, at) => run(2 * at, 2 * at + 1))
  const verdictsAfter = (ranges: number): boolean[] => {
    memory.add('ranges', ranges)
    return [memory.admitsMembers, memory.admitsRanges(1000), memory.checkGrowth(records, scattered) === null]
  }
  expect([700, 100, 200, 500].map(verdictsAfter)).toEqual([
    [true, true, true],
    [false, true, true],
    [false, false, true],
    [false, false, false],
  ])
  expect([memory.admitsRanges(3), memory.checkGrowth(records, [run(0, 50)])]).toEqual([true, null])
})
