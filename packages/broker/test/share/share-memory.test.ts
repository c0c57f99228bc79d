import { AcknowledgeType, DeliveryState } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { InFlightRecords } from '../../src/share/core/in-flight-records.ts'
import { ShareMemory, ShareMemoryAccount } from '../../src/share/share-memory.ts'

it('as memory fills, members are rejected first, then large states, and last the acknowledgements that split ranges', () => {
  const shard = new ShareMemory(120_000)
  const [memory, other] = ['User:a', 'User:b'].map((principal) => new ShareMemoryAccount(shard, principal))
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
    return [
      shard.admitsMembers('User:a'),
      memory.admitsRanges(1000),
      memory.checkGrowth(records, scattered) === null,
    ]
  }
  expect([700, 100, 200, 500].map(verdictsAfter)).toEqual([
    [true, true, true],
    [false, true, true],
    [false, false, true],
    [false, false, false],
  ])
  expect([memory.admitsRanges(3), memory.checkGrowth(records, [run(0, 50)])]).toEqual([true, null])

  // None of this applies to a principal that holds little.
  expect([shard.admitsMembers('User:b'), other.isShort, other.checkGrowth(records, scattered)]).toEqual([
    true,
    false,
    null,
  ])
  other.add('sharePartitions', 6)
  expect([shard.admitsMembers('User:b'), other.isShort]).toEqual([false, true])
})

it("a principal far beyond the limit takes no more waiting dead letters, and leaves another's reserve", () => {
  const shard = new ShareMemory(120_000)
  const [memory, other] = ['User:a', 'User:b'].map((principal) => new ShareMemoryAccount(shard, principal))
  const stateBatches = [
    { firstOffset: 0, lastOffset: 0, deliveryState: DeliveryState.ARCHIVING, deliveryCount: 1 },
  ]
  const records = InFlightRecords.fromStored({ startOffset: 0, stateBatches, discardedCount: 0 }, Infinity)
  memory.add('ranges', 3000)
  other.add('sharePartitions', 1)
  expect([memory.hasTooManyArchiving(records), other.hasTooManyArchiving(records)]).toEqual([true, false])
  expect([memory.admitsRanges(100), other.admitsRanges(100)]).toEqual([false, true])
})
