import { describe, expect, it } from 'vitest'
import type { Uuid } from '@millrace/base'
import { type ScalingDecision, ScalingPolicy } from '../../src/supervisor/scaling-policy.ts'

interface Activity {
  readonly cpu?: number
  readonly memory?: number
  /** The work of partitions 0, 1, … */
  readonly work?: readonly number[]
}

const EVEN = [1, 1, 1, 1, 1, 1]
const topicId = 'flights' as Uuid

/** A policy whose shards report twice a second. */
class Rig {
  readonly policy: ScalingPolicy
  readonly #cpuMs: number[] = []
  #nowMs = 0

  constructor(shardCount = 1) {
    this.policy = new ScalingPolicy({ shardsMax: 7, upMs: 3000, downMs: 60_000 }, shardCount)
  }

  /** Stops at the first decision. Shards that `shards` omits are idle. */
  run(seconds: number, shards: readonly Activity[], isMoving = false): ScalingDecision | null {
    for (let step = 0; step < seconds * 2; step++) {
      this.#nowMs += 500
      for (let shard = 0; shard < this.policy.shardCount; shard++) {
        const { cpu = 0, memory = 0, work = EVEN } = shards[shard] ?? {}
        const cpuMs = (this.#cpuMs[shard] = (this.#cpuMs[shard] ?? 0) + cpu * 500)
        const listed = work.map((bytes, partition) => ({ topicId, partition, bytes }))
        const load = {
          atMs: this.#nowMs,
          cpuMs,
          memoryShare: memory,
          work: this.policy.wantsWork(shard) ? listed : null,
        }
        const decision = this.policy.onLoad(shard, load, isMoving)
        if (decision !== null) return decision
      }
    }
    return null
  }
}

const all = (activity: Activity): Activity[] => Array.from({ length: 7 }, () => activity)
const ids = (...partitions: number[]) => partitions.map((partition) => ({ topicId, partition }))

describe('ScalingPolicy', () => {
  it('keeps one shard through bursts, moderate load, and the load of its own moves', () => {
    const rig = new Rig()
    for (let burst = 0; burst < 20; burst++) {
      expect(rig.run(2.5, [{ cpu: 1 }])).toBeNull()
      expect(rig.run(0.5, [{ cpu: 0.2 }])).toBeNull()
    }
    expect(rig.run(600, [{ cpu: 0.65 }])).toBeNull()
    expect(rig.run(60, [{ cpu: 1 }], true)).toBeNull()
  })

  it('doubles the shards under sustained load, quadruples them when saturated, and stops at the maximum', () => {
    const rig = new Rig()
    expect(rig.run(4, all({ cpu: 0.75 }))).toEqual({ kind: 'spread', shardCount: 2, reason: 'load' })
    expect(rig.run(4, all({ cpu: 1 }))).toEqual({ kind: 'spread', shardCount: 7, reason: 'load' })
    expect(rig.run(600, all({ cpu: 1 }))).toBeNull()
  })

  it('starts no shard for a single hot partition', () => {
    expect(new Rig().run(600, [{ cpu: 1, work: [100] }])).toBeNull()
  })

  it("takes a hot partition away from shard 0's connections, and its neighbours away from it elsewhere", () => {
    const rig = new Rig()
    const hot = { cpu: 1, work: [1, 100, 2] }
    expect(rig.run(4, [hot])).toEqual({ kind: 'offload', from: 0, to: 1, partitions: ids(1) })
    expect(rig.run(5, [{ cpu: 0.1 }, hot])).toEqual({
      kind: 'offload',
      from: 1,
      to: 0,
      partitions: ids(2, 0),
    })
    expect(rig.policy.shardCount).toBe(2)
  })

  it('gives half of the work to a shard with spare CPU before it starts another', () => {
    const shards = [{ cpu: 0.5 }, { cpu: 1 }, { cpu: 0.3 }, { cpu: 0.1 }]
    expect(new Rig(4).run(4, shards)).toEqual({ kind: 'offload', from: 1, to: 3, partitions: ids(3, 4, 5) })
  })

  it('gives shards back after a long time with little load', () => {
    const rig = new Rig(7)
    expect(rig.run(600, all({ cpu: 0.2 }))).toBeNull()
    expect(rig.run(125, all({ cpu: 0.07 }))).toMatchObject({ kind: 'spread', reason: 'low load' })
    expect(rig.run(59, [])).toBeNull()
    expect(rig.run(3, [])).toEqual({ kind: 'spread', shardCount: 1, reason: 'low load' })
    expect(rig.run(600, [])).toBeNull()
  })

  it('uses all shards evenly while their state together would crowd one, even during a move', () => {
    const rig = new Rig()
    expect(rig.run(60, [{ memory: 0.39 }])).toBeNull()
    expect(rig.run(0.5, [{ memory: 0.4 }], true)).toEqual({ kind: 'spread', shardCount: 7, reason: 'memory' })
    expect(rig.run(600, all({ memory: 0.03 }))).toBeNull()
    expect(rig.run(600, [{ memory: 0.3, cpu: 1 }])).toBeNull()
    expect(rig.run(125, all({ memory: 0.02 }))).toMatchObject({ shardCount: 1 })
  })

  it.each([{ cpu: 1 }, { memory: 0.5 }])(
    'adds no shard for a minute after one has failed to start: %j',
    (busy) => {
      const rig = new Rig()
      expect(rig.run(4, [busy])).toMatchObject({ kind: 'spread' })
      expect(rig.policy.onStartFailed(1, 4000)).toEqual({
        kind: 'spread',
        shardCount: 1,
        reason: 'failed start',
      })
      expect(rig.policy.onStartFailed(2, 4000)).toBeNull()
      expect(rig.run(55, [busy])).toBeNull()
      expect(rig.run(10, [busy])).toMatchObject({ kind: 'spread' })
    },
  )

  it('uses all shards before it gets many replicas, and keeps them', () => {
    const rig = new Rig()
    expect(rig.policy.onReplicas(0.1)).toBeNull()
    expect(rig.policy.onReplicas(3)).toEqual({ kind: 'spread', shardCount: 7, reason: 'memory' })
    expect(rig.run(600, [])).toBeNull()
  })
})
