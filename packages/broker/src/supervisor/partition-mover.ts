/**
 * Moves open partitions from one shard to another, while clients use them:
 *
 * 1. The source flushes their logs, so that closing them is quick.
 * 2. Every shard holds new requests for them, and the source waits until it has answered the earlier ones.
 * 3. The source closes the logs. The target opens them, and goes on in the same leader epoch.
 * 4. Every shard learns the new placement, and passes on the requests that it has held.
 *
 * The partitions of a dead shard need only the second half of step 3, and step 4.
 *
 * Must not know: why partitions move.
 * Invariants: until step 3 the move can be abandoned, and is if a shard is slow or dies. No metadata is published during step 3.
 * The shard map changes as soon as the logs are closed, so a shard that is restarted opens exactly its own logs.
 * Every wait has a time limit while metadata is paused or requests are held. A shard that exceeds it in step 3 finishes the
 * step later, from its own queue, before it applies more metadata.
 */
import type { Env } from '@millrace/base'
import type { BrokerConfig } from '../config.ts'
import type { ReleasedPartition } from '../shard/shard-control.ts'
import type { PartitionId, ShardPlacement } from '../context/shard-start.ts'
import { endsWithin } from '../thread/ends-within.ts'
import type { CheckpointWriter } from './checkpoint-writer.ts'
import type { PartitionDirectories } from './partition-directories.ts'
import type { ShardMap } from './shard-map.ts'
import type { ShardSlot } from './shard-slot.ts'

export interface PartitionMoverOptions {
  readonly env: Pick<Env, 'timers'>
  readonly config: Pick<BrokerConfig, 'faultTimeoutMs'>
  /** The shards that run. */
  readonly slots: readonly ShardSlot[]
  readonly map: ShardMap
  readonly checkpoints: CheckpointWriter
  readonly directories: Pick<PartitionDirectories, 'checkpointsAfterCrash' | 'setDeletedDirsAside'>
  /** Delays metadata updates until `work` has ended. */
  withMetadataPaused<T>(work: () => Promise<T>): Promise<T>
  /** Restarts a shard that may have done only part of a step. */
  onFailed(slot: ShardSlot, error: Error): void
}

interface Handover {
  readonly count: number
  /** Resolves when every shard has passed on the requests that it held. */
  readonly resumed: Promise<unknown>
}

/** How long the source waits for its pending requests. The partitions that still have some stay. */
const SETTLE_TIMEOUT_MS = 500
/** How long a shard may take for each other step that can be abandoned. */
const STEP_TIMEOUT_MS = 500

export class PartitionMover {
  readonly #options: PartitionMoverOptions
  #isClosed = false

  constructor(options: PartitionMoverOptions) {
    this.#options = options
  }

  /** Abandons the move that has not reached step 3, and all later ones. */
  close(): void {
    this.#isClosed = true
  }

  /** @returns how many of the partitions have moved */
  async move(source: ShardSlot, target: ShardSlot, wanted: readonly PartitionId[]): Promise<number> {
    const { timers } = this.#options.env
    const partitions = (await source.callUnqueued((shard) => shard.prepareMove(wanted))) ?? []
    const slots = [...this.#options.slots]
    const shards = slots.map(({ shard }) => shard)
    // A shard that has started since would not hold its requests.
    const mayGoOn = (): boolean =>
      !this.#isClosed && this.#options.slots.every((slot, at) => slot.isServing && slot.shard === shards[at])
    if (partitions.length === 0 || !slots.includes(target) || !mayGoOn()) return 0
    const hold = { source: source.index, partitions }
    const held = slots.map((slot) => slot.callUnqueued((shard) => shard.holdRequests(hold)))
    let handover: Handover | null = null
    try {
      if (!(await endsWithin(timers, STEP_TIMEOUT_MS, held))) return 0
      const settled = source.callUnqueued((shard) =>
        shard.settleMove({ partitions, timeoutMs: SETTLE_TIMEOUT_MS }),
      )
      if (!(await endsWithin(timers, SETTLE_TIMEOUT_MS + STEP_TIMEOUT_MS, [settled]))) return 0
      handover = await this.#options.withMetadataPaused(async () => {
        const applied = slots.map((slot) => slot.whenMetadataApplied())
        const isReady = (await endsWithin(timers, STEP_TIMEOUT_MS, applied)) && mayGoOn()
        return isReady ? this.#handOver(source, target, partitions) : null
      })
      // Metadata need not wait for a slow shard here, but the next move must.
      await handover?.resumed
      return handover?.count ?? 0
    } finally {
      // Bypass the queues: a slow call in one of them may be why the move is abandoned.
      if (handover === null)
        for (const slot of slots) void slot.callUnqueued((shard) => shard.resumeRequests([]))
    }
  }

  /**
   * Gives a dead shard's partitions to the shards on which they belong, if those serve. Otherwise a shard that has too much to
   * hold would crash again before it could hand anything over.
   */
  async moveFromDead(dead: ShardSlot): Promise<void> {
    const { map, slots, directories } = this.#options
    const { timers } = this.#options.env
    // A partition may have the name of a deleted one, whose directory only the dead shard knew of.
    await directories.setDeletedDirsAside(dead)
    await this.#options.withMetadataPaused(async () => {
      // A shard that is blocked must not keep the dead one from restarting.
      const applied = slots.map((slot) => slot.whenMetadataApplied())
      if (!(await endsWithin(timers, STEP_TIMEOUT_MS, applied))) return
      if (this.#isClosed || map.pendingRemovalsOf(dead.index).size > 0) return
      const adopted = map.pendingMovesFrom(dead.index).map(async ({ target, partitions }) => {
        const slot = slots.find(({ index }) => index === target)
        if (slot?.isServing === true) await this.#adopt(slot, directories.checkpointsAfterCrash(partitions))
      })
      await Promise.all(adopted)
    })
  }

  async #handOver(
    source: ShardSlot,
    target: ShardSlot,
    partitions: readonly PartitionId[],
  ): Promise<Handover> {
    const release = { partitions, target: target.index }
    const releasing = source
      .callQueued((shard) => shard.releasePartitions(release))
      .catch(this.#restart(source))
      .then((released) => released ?? [])
    if (!(await this.#endsInTime(releasing))) {
      // The source is blocked. When it goes on, it takes back what it has closed.
      void source
        .callQueued(async (shard) => shard.adoptPartitions(await releasing))
        .catch(this.#restart(source))
      return this.#resume([])
    }
    const released = await releasing
    this.#options.checkpoints.onMoved(released)
    return this.#adopt(target, released)
  }

  async #adopt(target: ShardSlot, released: readonly ReleasedPartition[]): Promise<Handover> {
    const placements: ShardPlacement[] = released.map(({ topicId, partition }) => ({
      topicId,
      partition,
      shard: target.index,
    }))
    for (const placement of placements) this.#options.map.onMoved(placement)
    // The calls are queued, because they must follow `open` if a shard has just been restarted. Nothing waits for a restarted
    // shard, which may recover its logs for minutes.
    const adopted = target.callQueued((shard) => shard.adoptPartitions(released)).catch(this.#restart(target))
    if (target.isServing) await this.#endsInTime(adopted)
    return this.#resume(placements)
  }

  #resume(placements: readonly ShardPlacement[]): Handover {
    const resumed = this.#options.slots.map((slot) =>
      slot.callQueued((shard) => shard.resumeRequests(placements)).catch(this.#restart(slot)),
    )
    return { count: placements.length, resumed: Promise.all(resumed) }
  }

  /** A shard itself waits for its disk for at most `faultTimeoutMs`. If it takes longer, its thread is blocked. */
  #endsInTime(step: Promise<unknown>): Promise<boolean> {
    const { env, config } = this.#options
    return endsWithin(env.timers, config.faultTimeoutMs + STEP_TIMEOUT_MS, [step])
  }

  #restart(slot: ShardSlot): (error: Error) => null {
    return (error) => {
      this.#options.onFailed(slot, error)
      return null
    }
  }
}
