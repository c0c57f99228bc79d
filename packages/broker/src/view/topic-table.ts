/**
 * The table in which every request looks up its partitions. For one shard, a partition is either here, on another shard of
 * this broker, only on other brokers, or unavailable.
 */
import { getOrInsert, NO_LEADER_EPOCH, ZERO_UUID } from '@millrace/base'
import type { LeaderEpoch, Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { Partition, TopicTraffic } from '@millrace/partition'
import { leaderEpochError } from './leader-epoch-check.ts'

/** Why this shard can't serve a partition, as a protocol error code. */
export interface UnavailableSlot {
  readonly errorCode: number
}

interface OtherShardSlot {
  readonly shard: number
}

export type PartitionSlot = Partition | OtherShardSlot | UnavailableSlot

export interface TopicEntry {
  readonly name: string
  readonly id: Uuid
  /** By partition index. */
  readonly slots: PartitionSlot[]
}

export class TopicTable {
  /** Total traffic of deleted topics. */
  readonly formerTraffic = new TopicTraffic()
  readonly #traffic = new Map<TopicEntry, TopicTraffic>()
  readonly #byName = new Map<string, TopicEntry>()
  readonly #byId = new Map<Uuid, TopicEntry>()
  readonly #ownShard: number

  constructor(ownShard: number) {
    this.#ownShard = ownShard
  }

  get ownShard(): number {
    return this.#ownShard
  }

  byName(name: string): TopicEntry | undefined {
    return this.#byName.get(name)
  }

  byId(id: Uuid): TopicEntry | undefined {
    return this.#byId.get(id)
  }

  /** Looks up by id if the request has one (Fetch from version 13 on), otherwise by name. */
  find(name: string, id: Uuid): TopicEntry | undefined {
    return id === ZERO_UUID ? this.#byName.get(name) : this.#byId.get(id)
  }

  /** @returns the shard that has this broker's replica of the partition; −1 if there is none */
  shardOf(topic: TopicEntry | undefined, index: number): number {
    const slot = topic?.slots[index]
    if (slot instanceof Partition) return this.#ownShard
    return slot !== undefined && 'shard' in slot ? slot.shard : -1
  }

  add(topic: TopicEntry): void {
    this.#byName.set(topic.name, topic)
    this.#byId.set(topic.id, topic)
  }

  /** Removes a topic. If a newer topic already has the same name, the lookup by name keeps that newer topic. */
  remove(topic: TopicEntry): void {
    this.#byId.delete(topic.id)
    if (this.#byName.get(topic.name) === topic) this.#byName.delete(topic.name)
    const traffic = this.#traffic.get(topic)
    if (traffic === undefined) return
    this.formerTraffic.add(traffic)
    this.#traffic.delete(topic)
  }

  /** The counters that a topic's partitions share. They last until the topic is deleted. */
  getOrCreateTraffic(topic: TopicEntry): TopicTraffic {
    return getOrInsert(this.#traffic, topic, () => new TopicTraffic())
  }

  traffic(): (readonly [topic: string, traffic: TopicTraffic])[] {
    return [...this.#traffic].map(([{ name }, traffic]) => [name, traffic])
  }

  values(): IterableIterator<TopicEntry> {
    return this.#byId.values()
  }
}

/**
 * @param claimedEpoch the leader epoch that the client knows, or −1. Followers check it too, so that the client learns
 *   which side is behind.
 * @returns the partition when this shard leads it, else the protocol error code that says why not
 */
export function leaderPartitionOrError(
  topic: TopicEntry | undefined,
  index: number,
  claimedEpoch: LeaderEpoch = NO_LEADER_EPOCH,
): Partition | number {
  const slot = topic?.slots[index]
  if (slot instanceof Partition) {
    const epochError = leaderEpochError(claimedEpoch, slot.leaderEpoch)
    if (epochError !== ErrorCode.NONE) return epochError
    return slot.isLed ? slot : ErrorCode.NOT_LEADER_OR_FOLLOWER
  }
  if (slot === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  return 'errorCode' in slot ? slot.errorCode : ErrorCode.NOT_LEADER_OR_FOLLOWER
}

/**
 * Like `leaderPartitionOrError`, but also returns a follower's partition. A follower decides by itself whether to reject an
 * append, because it may be about to lead.
 */
export function localPartitionOrError(topic: TopicEntry | undefined, index: number): Partition | number {
  const slot = topic?.slots[index]
  return slot instanceof Partition ? slot : leaderPartitionOrError(topic, index)
}
