/**
 * The memory that all coordinators of one shard may use together.
 *
 * A failover can make the shard the leader of all its partitions, and it must then load all of their groups. So the
 * partitions that it leads get only a proportional part of the budget. The rest is reserved for the partitions that it
 * follows.
 */
import type { Clock, Logger } from '@millrace/base'
import { stateBytesMax } from '../heap-shares.ts'

const WARNING_PAUSE_MS = 60_000

interface Replica {
  /** Whether this shard leads the partition. */
  readonly isActive: boolean
  readonly stateBytes: number
}

export interface StateBudgetOptions {
  readonly heapBytes: number
  readonly clock: Pick<Clock, 'monoMs'>
  readonly log: Pick<Logger, 'warn'>
  /** The shard's replicas of `__consumer_offsets` and `__transaction_state`. */
  readonly replicas: () => Iterable<Replica>
  /** Heap used by idempotent producers on the same shard. */
  readonly producerBytes: () => number
}

export class StateBudget {
  readonly #options: StateBudgetOptions
  #warnedAtMonoMs = -Infinity

  constructor(options: StateBudgetOptions) {
    this.#options = options
  }

  /** What the groups would take if the shard led all of its replicas. */
  get reservedBytes(): number {
    const { usedBytes, share } = this.#count()
    return usedBytes / share
  }

  use(): { readonly usedBytes: number; readonly maxBytes: number } {
    const { heapBytes, producerBytes } = this.#options
    const { usedBytes, share } = this.#count()
    return { usedBytes, maxBytes: Math.floor(stateBytesMax(heapBytes, producerBytes()) * share) }
  }

  /** @returns the used fraction of the budget. At 1 or more it logs a warning once a minute. */
  fill(): number {
    const { clock, log, heapBytes, producerBytes } = this.#options
    const use = this.use()
    if (use.usedBytes < use.maxBytes) return use.usedBytes / use.maxBytes
    if (clock.monoMs() - this.#warnedAtMonoMs >= WARNING_PAUSE_MS) {
      this.#warnedAtMonoMs = clock.monoMs()
      log.warn(
        { ...use, producerBytes: producerBytes() },
        'new groups, offsets and transactional ids are refused: delete unused groups, lower transactional.id.expiration.ms, or raise shard.heap.max.bytes',
      )
    }
    // Above 1, the result measures the extra margin that members of known groups may use. The margin is computed as if
    // producers used no memory, so that they can't shrink it.
    return 1 + (use.usedBytes - use.maxBytes) / (stateBytesMax(heapBytes, 0) * this.#count().share)
  }

  #count(): { readonly usedBytes: number; readonly share: number } {
    let [usedBytes, led, all] = [0, 0, 0]
    for (const { isActive, stateBytes } of this.#options.replicas()) {
      usedBytes += stateBytes
      if (isActive) led++
      all++
    }
    return { usedBytes, share: Math.max(1, led) / Math.max(1, all) }
  }
}
