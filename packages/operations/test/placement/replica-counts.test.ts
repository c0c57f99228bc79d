import { expect, test } from 'vitest'
import { planReplicationFactor } from '../../src/placement/replica-counts.ts'

/** @param racks one letter for each broker, from broker 1 on; a capital letter for a closed broker */
function plan(
  racks: string,
  assignments: number[][],
  factor: number,
  isr?: number[],
): number[][] | undefined {
  const brokers = racks.split('').map((rack, at) => ({
    id: at + 1,
    rack: rack.toLowerCase(),
    isClosed: rack < 'a',
  }))
  const partitions = assignments.map((replicas, partition) => ({
    ...{ topic: 't', partition, bytes: 0 },
    ...{ replicas, isr: isr ?? replicas },
  }))
  return planReplicationFactor({ brokers, partitions }, partitions, factor)?.map(({ replicas }) => replicas)
}

test('new replicas go to other racks, then to the open brokers with the fewest, and the leader stays first', () => {
  expect(plan('aabc', [[2]], 3)).toEqual([[2, 3, 4]])
  expect(plan('aaaA', [[1], [1], [2, 1]], 2)).toEqual([
    [1, 3],
    [1, 2],
  ])
  expect(plan('aaA', [[1]], 3)).toBeUndefined()
})

test('the replicas that are removed first are on closed brokers, then out of sync, then in a shared rack', () => {
  expect(plan('Abc', [[1, 2, 3]], 2, [1, 2])).toEqual([[2, 3]])
  expect(plan('aab', [[1, 2, 3]], 2, [1, 2])).toEqual([[1, 2]])
  expect(plan('aab', [[1, 2, 3]], 2)).toEqual([[1, 3]])
})
