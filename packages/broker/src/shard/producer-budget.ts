/**
 * The memory that idempotent producers may use in all logs of one shard. Beyond this budget new producers are refused.
 * No producer is evicted to make room, because the log would then not recognize that producer's retry, and would store
 * the batch twice.
 *
 * Followers keep the same state as their leader and count it, so a failover adds nothing. But followers can't refuse a
 * producer. So a shard must leave room for the partitions that it follows. With a replication factor of three, the
 * partitions that it leads get only a third of its budget.
 */
import type { Clock, Logger } from '@millrace/base'
import type { PartitionImage } from '@millrace/metadata'
import { stateBytesMax } from '../heap-shares.ts'

/**
 * A producer's entry takes about 870 bytes once it remembers five batches. The full size is counted from the first batch
 * on, because a known producer's later batches are never refused.
 */
const PRODUCER_BYTES = 1000
/**
 * How often the producers in all logs are recounted. Recounting for each new producer would be too slow, because one
 * request can bring a new producer to every partition.
 */
const RECOUNT_PAUSE_MS = 100
const WARNING_PAUSE_MS = 60_000

interface Replica {
  readonly isLed: boolean
  readonly image: Pick<PartitionImage, 'replicas' | 'leader'>
  readonly log: { readonly producerCount: number }
}

interface ProducerBudgetOptions {
  readonly heapBytes: number
  readonly clock: Pick<Clock, 'monoMs'>
  readonly log: Pick<Logger, 'warn'>
  /** All replicas of the shard, led or followed. */
  readonly partitions: () => Iterable<Replica>
  /** Heap used by groups on the same shard. */
  readonly groupBytes: () => number
}

export class ProducerBudget {
  readonly #options: ProducerBudgetOptions
  /** Entries in all logs of the shard. */
  #held = 0
  /** Entries in the partitions that this shard leads as preferred leader, times their number of replicas. */
  #spread = 0
  #countedAtMonoMs = -Infinity
  #warnedAtMonoMs = -Infinity

  constructor(options: ProducerBudgetOptions) {
    this.#options = options
  }

  get usedBytes(): number {
    this.#maybeRecount()
    return Math.max(this.#held, this.#spread) * PRODUCER_BYTES
  }

  use(): { readonly usedBytes: number; readonly maxBytes: number } {
    const { heapBytes, groupBytes } = this.#options
    return { usedBytes: this.usedBytes, maxBytes: stateBytesMax(heapBytes, groupBytes()) }
  }

  /** @returns whether there is room for one more producer in this partition; if so, it is counted */
  admit(partition: Replica): boolean {
    if (this.warnIfFull()) return false
    this.#add(partition, 1)
    return true
  }

  /** Warns once a minute at most. @returns whether the budget is used up */
  warnIfFull(): boolean {
    const { clock, log, groupBytes } = this.#options
    const use = this.use()
    if (use.usedBytes < use.maxBytes) return false
    if (clock.monoMs() - this.#warnedAtMonoMs >= WARNING_PAUSE_MS) {
      this.#warnedAtMonoMs = clock.monoMs()
      log.warn(
        { ...use, groupBytes: groupBytes() },
        'new idempotent producers are refused: raise shard.heap.max.bytes, or lower producer.id.expiration.ms',
      )
    }
    return true
  }

  #maybeRecount(): void {
    const nowMs = this.#options.clock.monoMs()
    if (nowMs - this.#countedAtMonoMs < RECOUNT_PAUSE_MS) return
    this.#countedAtMonoMs = nowMs
    this.#held = 0
    this.#spread = 0
    for (const partition of this.#options.partitions()) this.#add(partition, partition.log.producerCount)
  }

  #add({ isLed, image: { replicas, leader } }: Replica, producers: number): void {
    this.#held += producers
    // Leaderships gained in a failover don't count here, or the failover itself would use up the budget.
    if (isLed && leader === replicas[0]) this.#spread += producers * replicas.length
  }
}
