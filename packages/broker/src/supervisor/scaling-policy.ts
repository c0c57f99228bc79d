/**
 * Decides how many shards a broker uses, and which partitions leave an overloaded shard. It is a pure state machine.
 *
 * Load is a thread's CPU time. Event loop utilization would also count the time that the thread waits for a core, and more
 * threads don't help with that.
 *
 * Must not know: how a shard is started, how a partition is moved.
 * Invariants: between one and `shardsMax` shards are in use. Either the broker's state fits on one shard with room to spare,
 * so that any placement is safe, or all shards that can start are in use and share it evenly.
 */
import { assert } from '@millrace/base'
import type { PartitionWork, ShardLoad } from '../shard/shard-control.ts'
import type { PartitionId } from '../context/shard-start.ts'

export interface ScalingConfig {
  readonly shardsMax: number
  /** How long a shard must be overloaded. */
  readonly upMs: number
  /** The period over which the load must be low. */
  readonly downMs: number
}

type SpreadReason = 'load' | 'memory' | 'low load' | 'failed start'

export type ScalingDecision =
  /** Spread all partitions evenly over the first `shardCount` shards. */
  | { readonly kind: 'spread'; readonly shardCount: number; readonly reason: SpreadReason }
  /** Move these partitions to another shard, which may be a new one. */
  | {
      readonly kind: 'offload'
      readonly from: number
      readonly to: number
      readonly partitions: readonly PartitionId[]
    }

interface ShardState {
  readonly load: ShardLoad
  /** The fraction of a core that the shard used between its last two reports; null after the first. */
  readonly utilization: number | null
  readonly overloadedSinceMs: number
}

/** Utilizations. A shard below `SPARE` can take half of an overloaded shard's work. */
const SATURATED = 0.9
const OVERLOADED = 0.7
const SPARE = 0.35
/** Fewer shards are used if the remaining ones would stay below this utilization. */
const QUIET = 0.3
/** Shares of one shard's capacity. The rest is for what arrives while partitions move. */
const MEMORY_HIGH = 0.4
const MEMORY_LOW = 0.2
/** A partition is hot if it causes this share of its shard's work. */
const HOT_SHARE = 0.4
/** How long no shard is added after one has failed to start. */
const START_BACKOFF_MS = 60_000

/** @param memoryShare what the broker holds, as a share of what one shard can */
export function needsAllShards(memoryShare: number): boolean {
  return memoryShare >= MEMORY_HIGH
}

export class ScalingPolicy {
  readonly #config: ScalingConfig
  readonly #shards = new Map<number, ShardState>()
  #shardCount: number
  #replicaShare = 0
  #isMemoryBound = false
  /** Null unless a shard has failed to start a moment ago. */
  #startFailedAtMs: number | null = null
  /** The period that decides whether to scale down, with the CPU time of all shards and their highest memory share in it. */
  #period: { readonly startMs: number; cpuMs: number; memoryShare: number } | null = null

  constructor(config: ScalingConfig, shardCount: number) {
    assert(
      shardCount >= 1 && shardCount <= config.shardsMax,
      'a broker uses between one and all of its shards',
    )
    this.#config = config
    this.#shardCount = shardCount
  }

  get shardCount(): number {
    return this.#shardCount
  }

  /** Whether the shard's next report should list the work of its partitions. */
  wantsWork(shard: number): boolean {
    return (this.#shards.get(shard)?.overloadedSinceMs ?? Infinity) < Infinity
  }

  /** Call before replicas are placed. @param share the broker's replicas, as a share of what one shard can hold */
  onReplicas(share: number): ScalingDecision | null {
    this.#replicaShare = share
    return this.#checkMemory()
  }

  /** @param isMoving whether an earlier decision is being carried out. The load then says little about its result. */
  onLoad(shard: number, load: ShardLoad, isMoving: boolean): ScalingDecision | null {
    const last = this.#shards.get(shard)
    if (last !== undefined && load.atMs <= last.load.atMs) return null
    if (load.atMs - (this.#startFailedAtMs ?? Infinity) >= START_BACKOFF_MS) this.#startFailedAtMs = null
    const cpuMs = last === undefined ? 0 : load.cpuMs - last.load.cpuMs
    const utilization = last === undefined ? null : cpuMs / (load.atMs - last.load.atMs)
    const isOverloaded = !isMoving && last !== undefined && utilization! >= OVERLOADED
    const overloadedSinceMs = isOverloaded ? Math.min(last.overloadedSinceMs, last.load.atMs) : Infinity
    this.#shards.set(shard, { load, utilization, overloadedSinceMs })
    this.#period ??= { startMs: load.atMs, cpuMs: 0, memoryShare: 0 }
    this.#period.cpuMs += cpuMs
    const forMemory = this.#checkMemory()
    if (forMemory !== null || isMoving) {
      this.#period = null
      return forMemory
    }
    if (this.#isMemoryBound || load.atMs - overloadedSinceMs < this.#config.upMs || load.work === null)
      return this.#maybeScaleDown(load.atMs)
    this.#period = null
    return this.#relieve(shard, utilization!, load.work)
  }

  /** The shard has ended. Its successor's CPU time starts at 0. */
  onShardEnded(shard: number): void {
    this.#shards.delete(shard)
  }

  /** A shard has run out of heap, so the reports have understated what the broker holds. */
  onOutOfMemory(): ScalingDecision {
    this.#isMemoryBound = true
    this.#period = null
    return this.#spread(this.#config.shardsMax, 'memory')
  }

  /** An added shard could not start, and has no partitions. */
  onStartFailed(shard: number, nowMs: number): ScalingDecision | null {
    this.#startFailedAtMs = nowMs
    if (shard >= this.#shardCount) return null
    this.#isMemoryBound = false
    return this.#spread(shard, 'failed start')
  }

  #checkMemory(): ScalingDecision | null {
    let stateShare = 0
    for (const { load } of this.#shards.values()) stateShare += load.memoryShare
    const share = Math.max(stateShare, this.#replicaShare)
    if (this.#period !== null) this.#period.memoryShare = Math.max(this.#period.memoryShare, share)
    if (this.#isMemoryBound || this.#startFailedAtMs !== null || !needsAllShards(share)) return null
    this.#isMemoryBound = true
    return this.#spread(this.#config.shardsMax, 'memory')
  }

  #relieve(from: number, utilization: number, work: readonly PartitionWork[]): ScalingDecision | null {
    // A single partition can't be split.
    if (work.length === 1) return null
    const sorted = work.toSorted((a, b) => b.bytes - a.bytes)
    const totalBytes = sorted.reduce((sum, { bytes }) => sum + bytes, 0)
    let to = this.#findSpareShard(from)
    if (to === null) {
      if (this.#shardCount === this.#config.shardsMax || this.#startFailedAtMs !== null) return null
      if ((sorted[0]?.bytes ?? 0) <= HOT_SHARE * totalBytes)
        return this.#spread(this.#shardCount * (utilization >= SATURATED ? 4 : 2), 'load')
      to = this.#shardCount++
    }
    if (sorted.length === 0) return null
    let heavy = 1
    for (let bytes = sorted[0]!.bytes; bytes + sorted[heavy]!.bytes <= totalBytes / 2; heavy++)
      bytes += sorted[heavy]!.bytes
    // The heaviest partitions stay, so that they are not paused. But shard 0 has the connections that were opened before
    // other shards ran, and those can't move. Their requests would still wait behind the heavy partitions.
    const moved = from === 0 ? sorted.slice(0, heavy) : sorted.slice(heavy)
    this.#restartMeasuring()
    return {
      kind: 'offload',
      from,
      to,
      partitions: moved.map(({ topicId, partition }) => ({ topicId, partition })),
    }
  }

  #findSpareShard(except: number): number | null {
    let [spare, least]: [number | null, number] = [null, SPARE]
    for (const [shard, { utilization }] of this.#shards)
      if (shard !== except && shard < this.#shardCount && utilization !== null && utilization < least)
        [spare, least] = [shard, utilization]
    return spare
  }

  #maybeScaleDown(nowMs: number): ScalingDecision | null {
    const { startMs, cpuMs, memoryShare } = this.#period!
    if (nowMs - startMs < this.#config.downMs) return null
    this.#period = null
    // Only a whole period counts, because no shard reports the state of partitions that are moving or being loaded.
    if (memoryShare >= MEMORY_LOW) return null
    this.#isMemoryBound = false
    const needed = Math.max(1, Math.ceil(cpuMs / (nowMs - startMs) / QUIET))
    // Saving only a few shards is not worth the moves.
    return needed <= this.#shardCount / 2 ? this.#spread(needed, 'low load') : null
  }

  #spread(wanted: number, reason: SpreadReason): ScalingDecision {
    this.#shardCount = Math.min(wanted, this.#config.shardsMax)
    this.#restartMeasuring()
    return { kind: 'spread', shardCount: this.#shardCount, reason }
  }

  #restartMeasuring(): void {
    for (const [shard, state] of this.#shards)
      this.#shards.set(shard, { ...state, overloadedSinceMs: Infinity })
  }
}
