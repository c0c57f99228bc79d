/**
 * The follower that one partition is read from, because its leader named it for the consumer's rack (KIP-392). Pure: times are
 * arguments.
 */
import { NO_NODE } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import type { BrokerMetadata, MetadataCache, TopicPartition } from '@millrace/client'

/** How long a partition is read from its leader after the follower failed. */
const AVOID_MS = 30_000

export class ReadReplica {
  #follower: NodeId = NO_NODE
  /** The leader that named the follower. */
  #leader: NodeId = NO_NODE
  #expiresAtMs = 0
  #avoidedUntilMs = 0

  get isFollower(): boolean {
    return this.#follower !== NO_NODE
  }

  /** While this is true, requests leave the rack out: the leader would name the same follower again, and send no records. */
  isAvoided(nowMs: number): boolean {
    return nowMs < this.#avoidedUntilMs
  }

  onNamed(follower: NodeId, leader: NodeId, expiresAtMs: number): void {
    this.#follower = follower
    this.#leader = leader
    this.#expiresAtMs = expiresAtMs
  }

  /** Drops a follower that is no longer a good choice. @returns the follower for the next fetch; undefined for the leader */
  choose(
    { topic, partition }: TopicPartition,
    metadata: MetadataCache,
    nowMs: number,
  ): BrokerMetadata | undefined {
    if (!this.isFollower) return undefined
    const known = metadata.partition(topic, partition)
    const broker = metadata.broker(this.#follower)
    if (known?.leader !== this.#leader || nowMs >= this.#expiresAtMs) this.forget()
    else if (broker === undefined || !known.isr.includes(this.#follower)) this.avoid(nowMs)
    return this.isFollower ? broker : undefined
  }

  /** Drops the follower, so that the next fetch goes to the leader, which may name a follower again. */
  forget(): void {
    this.#follower = NO_NODE
  }

  /** Drops the follower, and reads from the leader for `AVOID_MS`. */
  avoid(nowMs: number): void {
    this.forget()
    this.#avoidedUntilMs = nowMs + AVOID_MS
  }
}
