// @module-tag volume
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { findUnplaceablePartition, planDrain, planRebalance } from '../../src/placement/plan.ts'
import type { Placement } from '../../src/placement/layout.ts'
import { sharesByBroker } from '../../src/placement/shares.ts'
import { findImbalance } from '../../src/placement/imbalance.ts'
import { applied, brokersOf, gapOf, measured, striped } from './clusters.ts'

const IDS = [0, 1, 2, 3, 4, 5, 6]

/** Any replicas, on up to seven brokers that may be leaving, closed, or without a rack. */
const anyCluster = fc
  .record({
    rackCount: fc.integer({ min: 1, max: 4 }),
    used: fc.integer({ min: 4, max: 7 }),
    factor: fc.integer({ min: 1, max: 4 }),
  })
  .chain(({ rackCount, used, factor }) =>
    fc.tuple(
      fc.array(
        fc.record({
          rack: fc.constantFrom(...['a', 'b', 'c', null].slice(0, rackCount)),
          isClosed: fc.nat(15).map((n) => n === 7),
        }),
        { minLength: 2, maxLength: 7 },
      ),
      fc.array(
        fc.record({
          topic: fc.constantFrom('a', 'b', 'c'),
          replicas: fc.shuffledSubarray(IDS.slice(0, used), { minLength: 1, maxLength: factor }),
          bytes: fc.oneof(fc.constant(0), fc.nat(1e8), fc.nat(1e9)),
        }),
        { maxLength: 60, size: 'max' },
      ),
    ),
  )
  .map(([brokers, partitions]): Placement => ({
    brokers: brokers.map((broker, id) => ({ id, ...broker })),
    partitions: partitions.map((each, partition) => ({ partition, ...each })),
  }))
  .filter((cluster) => findUnplaceablePartition(cluster) === undefined)

function always<Value>(values: fc.Arbitrary<Value>, check: (value: Value) => void): void {
  fc.assert(fc.property(values, check), { numRuns: runs(200, 40) })
}

const rebalanced = (cluster: Placement): Placement => applied(cluster, planRebalance(cluster))
const times = (length: number, bytes: number): number[] => Array.from({ length }, () => bytes)

describe('a rebalance of any cluster', () => {
  test('keeps the number of replicas, each on its own broker, and adds none to a closed or leaving one', () => {
    always(anyCluster, (cluster) => {
      for (const [index, { replicas }] of rebalanced(cluster).partitions.entries()) {
        const before = cluster.partitions[index]!.replicas
        assert.deepEqual([replicas.length, new Set(replicas).size], [before.length, before.length])
        for (const id of replicas) assert(!cluster.brokers[id]!.isClosed || before.includes(id))
      }
    })
  })

  test('puts no two replicas into one rack while another rack could take one', () => {
    always(anyCluster, (cluster) => {
      for (const { replicas } of rebalanced(cluster).partitions) {
        const racks = new Set(replicas.map((id) => cluster.brokers[id]!.rack))
        assert(
          racks.size === replicas.length ||
            cluster.brokers.every(({ rack, isClosed }) => isClosed || racks.has(rack)),
        )
      }
    })
  })

  test('leaves nothing to move, and nothing to warn of', () => {
    always(anyCluster, (cluster) => {
      const after = rebalanced(cluster)
      assert.deepEqual(planRebalance(after), [])
      assert.equal(findImbalance(after), null)
    })
  })

  test('does not depend on the order of brokers and partitions', () => {
    always(anyCluster, (cluster) => {
      const reversed = { brokers: cluster.brokers.toReversed(), partitions: cluster.partitions.toReversed() }
      assert.deepEqual(planRebalance(reversed), planRebalance(cluster))
    })
  })
})

describe('from three brokers to five', () => {
  const sizes = fc.array(fc.integer({ min: 5e8, max: 15e8 }), { minLength: 30, maxLength: 60 })
  const grown = fc.tuple(sizes, sizes, fc.integer({ min: 1, max: 3 })).map(([one, other, factor]) => ({
    brokers: brokersOf(5),
    partitions: [
      ...striped('one', one, factor, 3),
      ...striped('other', other, factor, 3),
      ...striped('empty', times(50, 0), 3, 3),
    ],
  }))

  test('bytes end within 10 % and leaders within one, with copies near the lower bound', () => {
    always(grown, (cluster) => {
      const found = measured(cluster, planRebalance(cluster))
      assert(found.spread <= 0.1 && found.leaderGap <= 1, JSON.stringify(found))
      assert(
        found.copies <= 1.15 * found.copiesBound && found.bytes <= 1.2 * found.bytesBound,
        JSON.stringify(found),
      )
    })
  })

  test('a few more writes start no second rebalance', () => {
    always(grown, (cluster) => {
      const partitions = rebalanced(cluster).partitions.map((each) =>
        each.replicas.includes(0) ? { ...each, bytes: Math.round(each.bytes * 1.01) } : each,
      )
      assert.deepEqual(planRebalance({ ...cluster, partitions }), [])
    })
  })

  test("each topic's replicas and leaders are spread too", () => {
    const topics = [1e9, 1e8, 0].map((bytes) => striped(`of-${bytes}`, times(20, bytes), 3, 3))
    const { brokers, partitions } = rebalanced({ brokers: brokersOf(5), partitions: topics.flat() })
    for (const topic of Map.groupBy(partitions, (each) => each.topic).values()) {
      const shares = [...sharesByBroker({ brokers, partitions: topic }).values()]
      expect(shares.map(({ replicas }) => replicas)).toEqual(times(5, 12))
      expect(gapOf(shares.map(({ leaders }) => leaders))).toBeLessThanOrEqual(2)
    }
  })

  test("a new broker's leaderships would fail over to all others", () => {
    const { partitions } = rebalanced({
      brokers: brokersOf(5),
      partitions: striped('t', times(100, 1e9), 3, 3),
    })
    const led = partitions.filter(({ replicas }) => replicas[0] === 3)
    const successions = [0, 1, 2, 4].map((id) => led.filter(({ replicas }) => replicas[1] === id).length)
    expect(Math.min(...successions)).toBeGreaterThan(0)
    expect(Math.max(...successions)).toBeLessThan(led.length * 0.4)
  })

  test('leaders end within one even if each partition has one replica', () => {
    always(fc.noBias(sizes), (one) => {
      const cluster = { brokers: brokersOf(5), partitions: striped('one', one, 1, 3) }
      assert(measured(cluster, planRebalance(cluster)).leaderGap <= 1)
    })
  })
})

test('uneven leaders are noticed, and mended without a copy', () => {
  const partitions = times(30, 1e9).map((bytes, partition) => ({
    topic: 't',
    partition,
    bytes,
    replicas: [0, 1, 2],
  }))
  const cluster = { brokers: brokersOf(3), partitions }
  expect(findImbalance(cluster)).toMatchObject({ kind: 'leaders', most: { id: 0, value: 30 } })
  const moves = planRebalance(cluster)
  expect(moves).toHaveLength(20)
  expect(measured(cluster, moves)).toMatchObject({ copies: 0, leaderGap: 0 })
})

describe('a drain', () => {
  const targets = (cluster: Placement): string =>
    planDrain(cluster)
      .map(({ replicas }) => replicas)
      .join(' ')

  test('replaces the leaving replicas in their positions, and no others', () => {
    always(anyCluster, (cluster) => {
      const stays = (id: number): boolean => id < cluster.brokers.length
      for (const [index, { replicas }] of applied(cluster, planDrain(cluster)).partitions.entries()) {
        assert(replicas.every(stays) && new Set(replicas).size === replicas.length)
        assert(cluster.partitions[index]!.replicas.every((id, at) => !stays(id) || replicas[at] === id))
      }
    })
  })

  test('spreads by bytes, and empty partitions by count', () => {
    const partitions = [1e6, 2e6, 30e6, 20e6, 0, 0].map((bytes, partition) => ({
      topic: bytes > 0 ? 'a' : 'b',
      partition,
      bytes,
      replicas: [9],
    }))
    expect(targets({ brokers: brokersOf(2), partitions })).toBe('1 1 0 1 0 1')
  })

  test('prefers a free rack to an empty broker, and shares a rack if it must', () => {
    const partitions = [[9, 0], [1], [1]].map((replicas, partition) => ({
      topic: 't',
      partition,
      bytes: 1e9,
      replicas,
    }))
    expect(targets({ brokers: brokersOf(3, 2), partitions })).toBe('1,0')
    expect(targets({ brokers: brokersOf(3, 1), partitions })).toBe('2,0')
  })

  test('is refused with fewer brokers than replicas', () => {
    expect(() => planDrain({ brokers: brokersOf(2), partitions: striped('t', [0], 3, 3) })).toThrow(
      'too few brokers',
    )
  })
})
