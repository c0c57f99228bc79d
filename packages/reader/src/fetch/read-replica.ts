/** A partition's preferred read replica: the follower that the leader chose for the consumer's rack (KIP-392). Reads no clock. */
import { NO_NODE } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import type { BrokerMetadata, MetadataCache, TopicPartition } from '@millrace/client'

/** How long a partition is read from its leader after the follower failed. */
const FOLLOWER_BACKOFF_MS = 30_000

export class ReadReplica {
  #follower: NodeId = NO_NODE
  /** The leader that named the follower. */
  #leader: NodeId = NO_NODE
  #expiresAtMs = 0
  #avoidedUntilMs = 0

  get isFollower(): boolean {
    return this.#follower !== NO_NODE
  }

  /** Whether the follower failed recently. Fetches then omit the rack, so that the leader doesn't redirect them again. */
  isAvoided(nowMs: number): boolean {
    return nowMs < this.#avoidedUntilMs
  }

  /** The time at which the follower, or the avoidance of one, expires; Infinity if there is neither. */
  nextExpiryMs(nowMs: number): number {
    if (this.isFollower) return this.#expiresAtMs
    return this.isAvoided(nowMs) ? this.#avoidedUntilMs : Infinity
  }

  setPreferredFollower(follower: NodeId, leader: NodeId, expiresAtMs: number): void {
    this.#follower = follower
    this.#leader = leader
    this.#expiresAtMs = expiresAtMs
  }

  /** Returns the follower for the next fetch, or undefined to use the leader. Drops an expired or out-of-sync follower. */
  selectFollower(
    { topic, partition }: TopicPartition,
    metadata: MetadataCache,
    nowMs: number,
  ): BrokerMetadata | undefined {
    if (!this.isFollower) return undefined
    const known = metadata.partition(topic, partition)
    const broker = metadata.broker(this.#follower)
    if (known?.leader !== this.#leader || nowMs >= this.#expiresAtMs) this.clearFollower()
    else if (broker === undefined || !known.isr.includes(this.#follower)) this.avoidFollower(nowMs)
    return this.isFollower ? broker : undefined
  }

  /** Drops the follower, so that the next fetch goes to the leader, which may name a follower again. */
  clearFollower(): void {
    this.#follower = NO_NODE
  }

  avoidFollower(nowMs: number): void {
    this.clearFollower()
    this.#avoidedUntilMs = nowMs + FOLLOWER_BACKOFF_MS
  }
}
