/**
 * Drains and closes a broker's shards. One that hangs is left behind, so that the others still flush their logs.
 *
 * Invariant: a shard that has not reported a clean close never counts as clean.
 */
import type { ShutdownWatch } from '../lifecycle/shutdown-watch.ts'
import type { ShardCloseResult } from '../shard/shard-control.ts'
import type { LaunchedShard } from './shard-launcher.ts'
import type { ShardSlot } from './shard-slot.ts'

interface ShardShutdownOptions {
  readonly watch: ShutdownWatch
  readonly drainTimeoutMs: number
  /** Called when no shard serves requests any more. */
  onDrained(): void
}

const NOT_CLOSED: ShardCloseResult = { checkpoints: [], clean: false }

export async function closeShards(
  slots: readonly ShardSlot[],
  { watch, drainTimeoutMs, onDrained }: ShardShutdownOptions,
): Promise<ShardCloseResult[]> {
  const drain = (slot: ShardSlot): Promise<void | null> => {
    const drained = slot.callQueued((shard) => shard.drain())
    // Followers go on flushing during a drain, so syncs are no progress here.
    return watch.run(`draining shard ${slot.index}`, drained, {
      graceMs: drainTimeoutMs,
      progress: async () => null,
    })
  }
  // The shards share the disk and the thread pool, so one's syncs may wait for all of another's.
  const progressByShard = new Map<number, number>()
  const progressOfAll = async (slot: ShardSlot): Promise<number | null> => {
    const own = await slot.callUnqueued((shard) => shard.flushProgress!())
    if (own === null) return null
    return [...progressByShard.set(slot.index, own).values()].reduce((sum, progress) => sum + progress)
  }
  const close = (slot: ShardSlot): Promise<ShardCloseResult | null> => {
    const closed = slot.callQueued((shard) => shard.close())
    return watch.run(`flushing the logs of shard ${slot.index}`, closed, {
      progress: slot.shard?.flushProgress && (() => progressOfAll(slot)),
    })
  }
  // Drain all shards before closing any, because they still forward requests to each other.
  const drained = await Promise.all(slots.map(drain))
  onDrained()
  return Promise.all(
    slots.map(async (slot, at) => (drained[at] === null ? null : await close(slot)) ?? NOT_CLOSED),
  )
}

/** Ends the shards' threads, with a time limit. */
export async function killShards(slots: readonly ShardSlot[], watch: ShutdownWatch): Promise<void> {
  const kill = (index: number, shard: LaunchedShard): Promise<void> =>
    watch.awaitThreadEnd(`shard ${index}`, shard.kill())
  await Promise.all(slots.flatMap(({ index, shard }) => (shard === null ? [] : kill(index, shard))))
}
