/** How many shards the brokers of a seed have. */
import { seededRng } from '@millrace/base'

export interface ShardPlan {
  /**
   * Values of the setting `shards`, used in rotation by the brokers and by each broker's starts. Default: 0, which is one shard
   * on the main thread.
   */
  readonly shards?: readonly number[]
  /** Whether only the brokers' listeners can be reached, and not their shards' own ports. */
  readonly hasFirewall?: boolean
}

const COUNTS = [0, 1, 2, 3, 7, 4, 5]

/** The count that `withShards` has set. */
let forced: number | undefined

/** A quarter of the seeds have shard threads. The remainder chooses them, so that 16 consecutive seeds have every kind. */
export function drawShards(seed: number): ShardPlan {
  const plan = drawCounts(seed)
  return plan.shards !== undefined && seededRng(seed).fork('firewall').below(4) === 0
    ? { ...plan, hasFirewall: true }
    : plan
}

function drawCounts(seed: number): ShardPlan {
  if (forced !== undefined) return { shards: [forced] }
  const rng = seededRng(seed).fork('shards')
  const mixed = Array.from({ length: 4 }, () => COUNTS[rng.below(COUNTS.length)]!)
  const shards = [[2 + rng.below(2)], [2 + rng.below(6)], mixed, [7]][(seed % 16) - 12]
  return shards === undefined ? {} : { shards }
}

/** Gives all brokers this many shards while `run` runs. Without a count, the seed decides. */
export async function withShards<T>(count: number | undefined, run: () => Promise<T>): Promise<T> {
  const before = forced
  forced = count
  try {
    return await run()
  } finally {
    forced = before
  }
}
