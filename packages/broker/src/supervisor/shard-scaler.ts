/**
 * Carries out the decisions of `ScalingPolicy`: starts shards, and moves partitions a few at a time.
 *
 * Must not know: what a load means, how a partition is handed over.
 * Invariants: one move runs at a time. A shard is launched before the shard map places anything on it.
 */
import { backoffMs, type BackoffOptions, type Env, type TimerId } from '@millrace/base'
import type { MetadataRecord } from '@millrace/metadata'
import type { BrokerConfig } from '../config.ts'
import { replicasMax } from '../heap-shares.ts'
import type { ShardLoad } from '../shard/shard-control.ts'
import { endsWithin } from '../thread/ends-within.ts'
import { PartitionMover, type PartitionMoverOptions } from './partition-mover.ts'
import { needsAllShards, type ScalingDecision, ScalingPolicy } from './scaling-policy.ts'
import type { ShardCountFile } from './shard-count-file.ts'
import type { ShardPool } from './shard-pool.ts'
import type { ShardSlot } from './shard-slot.ts'

export interface ShardScalerOptions extends Omit<PartitionMoverOptions, 'slots' | 'onFailed'> {
  readonly env: Pick<Env, 'clock' | 'timers' | 'log'>
  readonly config: BrokerConfig
  readonly pool: ShardPool
  readonly countFile: ShardCountFile
}

/** Clients wait while a batch of partitions moves, and each partition adds a few fsyncs to that. */
const PARTITIONS_PER_MOVE = 16
/** For partitions that could not move. */
const RETRY_BACKOFF: BackoffOptions = { initialMs: 500, maxMs: 30_000 }
/** How long a dead shard's restart waits for the shards that should take some of its partitions. */
const START_TIMEOUT_MS = 5000

export class ShardScaler {
  readonly #options: ShardScalerOptions
  readonly #policy: ScalingPolicy
  readonly #mover: PartitionMover
  /** The running pass over everything that is left to do. */
  #pass: Promise<void> | null = null
  #isPassOutdated = false
  #isMoving = false
  #ignoresLoad = false
  /** Resolves when all work that pauses metadata has ended. */
  #exclusive: Promise<unknown> = Promise.resolve()
  #retryTimer: TimerId | null = null
  #retries = 0
  #saved: Promise<void>
  /** The broker's replicas, as a share of what one shard can hold. */
  #replicaShare = 0
  #isClosed = false

  constructor(options: ShardScalerOptions) {
    const { config, pool, countFile } = options
    this.#options = options
    this.#policy = new ScalingPolicy({ ...config.scaling, shardsMax: config.shards }, pool.slots.length)
    this.#mover = new PartitionMover({
      ...options,
      slots: pool.slots,
      withMetadataPaused: (work) => this.#exclusively(work),
      onFailed: (slot, error) => pool.kill(slot, error),
    })
    this.#saved = countFile.save(pool.slots.length)
  }

  wantsWork(shard: number): boolean {
    return this.#policy.wantsWork(shard)
  }

  onLoad(shard: number, load: ShardLoad): void {
    if (this.#isClosed || this.#ignoresLoad) return
    this.#carryOut(this.#policy.onLoad(shard, load, this.#isMoving))
  }

  onShardEnded(shard: number): void {
    this.#policy.onShardEnded(shard)
  }

  onOutOfMemory(): void {
    // Wait, because no shard may be launched during a move.
    void this.#exclusively(async () => this.#isClosed || this.#carryOut(this.#policy.onOutOfMemory()))
  }

  /** Call when a dead shard's logs may be opened again, before it restarts. */
  async beforeRestart(slot: ShardSlot): Promise<void> {
    const { env, pool, map } = this.#options
    if (map.pendingMovesFrom(slot.index).length === 0) return
    await endsWithin(env.timers, START_TIMEOUT_MS, [pool.whenStarted()])
    if (!this.#isClosed) await this.#mover.moveFromDead(slot)
  }

  onStartFailed(shard: number): void {
    if (!this.#isClosed) this.#carryOut(this.#policy.onStartFailed(shard, this.#options.env.clock.monoMs()))
  }

  /** Starts the shards that the records' new replicas need. Call it before they are placed. */
  beforeMetadata(records: readonly MetadataRecord[]): void {
    const { config, map } = this.#options
    if (this.#isClosed) return
    let count = map.replicaCount
    for (const record of records) {
      const isAssignment = record.type === 'PartitionRecord' || record.type === 'PartitionChangeRecord'
      if (isAssignment && record.replicas?.includes(config.nodeId) === true) count++
    }
    this.#replicaShare = count / replicasMax(config.shardHeapBytes ?? Infinity)
    this.#carryOut(this.#policy.onReplicas(this.#replicaShare))
  }

  /** Metadata would wait for a shard that is still starting, so it gets new partitions only if the others lack the memory. */
  takesNewPartitions(shard: number): boolean {
    const slot = this.#options.pool.slots.find(({ index }) => index === shard)
    return slot?.hasServed === true || needsAllShards(this.#replicaShare)
  }

  /** Resolves when each partition has a shard. The calls that end its move may still be in that shard's queue. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#mover.close()
    this.#cancelRetry()
    await this.#exclusive
  }

  /** Resolves when the number of shards is on disk. */
  whenSaved(): Promise<void> {
    return this.#saved
  }

  #carryOut(decision: ScalingDecision | null): void {
    if (decision === null) return
    const { env, pool, map, countFile } = this.#options
    const { shardCount } = this.#policy
    pool.setShardCount(shardCount)
    this.#saved = countFile.save(shardCount)
    if (decision.kind === 'spread') {
      env.log.info({ shards: shardCount, reason: decision.reason }, 'changing the number of shards in use')
      map.spreadOver(shardCount)
    } else {
      const { from, to, partitions } = decision
      env.log.info(
        { shards: shardCount, from, to, partitions: partitions.length },
        'relieving an overloaded shard',
      )
      map.pin(partitions, to)
    }
    this.#retries = 0
    this.#startPass()
  }

  #startPass(): void {
    this.#cancelRetry()
    this.#isPassOutdated = this.#pass !== null
    if (this.#pass !== null) return
    const { env } = this.#options
    this.#pass = this.#runPass()
      .catch((error: unknown) => {
        env.log.error({ error }, 'moving partitions between shards failed; it will be tried again')
        return false
      })
      .then((isDone) => {
        this.#pass = null
        this.#isMoving = false
        if (this.#isClosed) return
        if (this.#isPassOutdated) this.#startPass()
        else if (!isDone)
          this.#retryTimer = env.timers.after(backoffMs(RETRY_BACKOFF, ++this.#retries), () =>
            this.#startPass(),
          )
      })
  }

  /** @returns false if something is left to do */
  async #runPass(): Promise<boolean> {
    const { env, pool, map } = this.#options
    // Retries must not keep the policy from measuring, because some partitions may be unable to move for a long time.
    this.#isMoving = this.#retries === 0
    await pool.whenStarted()
    const passStartMs = env.clock.monoMs()
    let movedInAll = 0
    for (const { source, target, partitions } of map.pendingMoves(PARTITIONS_PER_MOVE)) {
      if (this.#isClosed || this.#isPassOutdated) return false
      const startMs = env.clock.monoMs()
      const moved = await this.#mover.move(pool.slotOf(source), pool.slotOf(target), partitions)
      movedInAll += moved
      const tookMs = Math.ceil(env.clock.monoMs() - startMs)
      env.log.debug({ source, target, moved, left: partitions.length - moved, tookMs }, 'moved partitions')
      // Let clients catch up between two pauses.
      await new Promise<void>((resolve) => void env.timers.after(Math.min(tookMs, 200), resolve))
    }
    const left = map.pendingMoves().reduce((sum, { partitions }) => sum + partitions.length, 0)
    if (movedInAll > 0)
      env.log.info(
        { moved: movedInAll, left, tookMs: Math.ceil(env.clock.monoMs() - passStartMs) },
        'partitions have moved between shards',
      )
    return left === 0
  }

  /** Keeps shards from being launched meanwhile, and placements from changing. */
  #exclusively<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#exclusive.then(async () => {
      this.#ignoresLoad = true
      try {
        return await this.#options.withMetadataPaused(work)
      } finally {
        this.#ignoresLoad = false
      }
    })
    this.#exclusive = Promise.allSettled([result])
    return result
  }

  #cancelRetry(): void {
    if (this.#retryTimer !== null) this.#options.env.timers.cancel(this.#retryTimer)
    this.#retryTimer = null
  }
}
