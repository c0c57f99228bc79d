/**
 * The memory that all coordinators of one shard may use together.
 *
 * A failover can make the shard the leader of every partition that it has a replica of, and loading can't refuse anything. So the
 * partitions that it leads get only their part of the budget, and the rest is kept free for the others.
 */
import type { Clock, Log } from '@millrace/base'

/** Members may add a quarter to it. The other half of the heap is for partitions, requests and garbage. */
const HEAP_SHARE = 0.4
const WARNING_PAUSE_MS = 60_000

interface Replica {
  /** Whether this shard leads it. */
  readonly isActive: boolean
  readonly stateBytes: number
}

interface StateBudgetOptions {
  readonly heapBytes: number
  readonly clock: Pick<Clock, 'monoMs'>
  readonly log: Pick<Log, 'warn'>
  /** The shard's replicas of `__consumer_offsets`. */
  readonly replicas: () => Iterable<Replica>
}

export class StateBudget {
  readonly #options: StateBudgetOptions
  #warnedAtMonoMs = -Infinity

  constructor(options: StateBudgetOptions) {
    this.#options = options
  }

  use(): { readonly usedBytes: number; readonly maxBytes: number } {
    let [usedBytes, led, all] = [0, 0, 0]
    for (const { isActive, stateBytes } of this.#options.replicas()) {
      usedBytes += stateBytes
      if (isActive) led++
      all++
    }
    const share = Math.max(1, led) / Math.max(1, all)
    return { usedBytes, maxBytes: Math.floor(this.#options.heapBytes * HEAP_SHARE * share) }
  }

  /** @returns the part of the budget that is used; from 1 on it warns once a minute */
  fill(): number {
    const { clock, log } = this.#options
    const use = this.use()
    if (use.usedBytes >= use.maxBytes && clock.monoMs() - this.#warnedAtMonoMs >= WARNING_PAUSE_MS) {
      this.#warnedAtMonoMs = clock.monoMs()
      log.warn(use, 'new groups and offsets are refused: delete unused groups, or raise shard.heap.max.bytes')
    }
    return use.usedBytes / use.maxBytes
  }
}
