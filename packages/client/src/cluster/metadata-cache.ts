/**
 * What a client knows about the cluster: brokers, topics and partition leaders. A pure data structure;
 * `MetadataRefresher` does the fetching and timing.
 *
 * Invariant: for one topic id, a partition's leader epoch never falls, provided that responses carry epochs. So a stale
 * response from a lagging broker never replaces a newer one (KIP-320).
 */
import { ErrorCode } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import { NO_LEADER_EPOCH, NO_NODE, TopicMap } from '@millrace/base'
import type { Endpoint, LeaderEpoch, NodeId, Uuid } from '@millrace/base'
import type { TopicPartition } from './topic-partition.ts'

export type MetadataResponse = ResponseOf<'Metadata'>
type MetadataTopic = MetadataResponse['topics'][number]

const TRUSTED_EPOCHS_VERSION = 9

/** A topic in the `MetadataCache`. */
export interface TopicMetadata {
  readonly name: string
  /** Zero if the broker does not report topic ids (Metadata before v10). */
  readonly topicId: Uuid
  readonly isInternal: boolean
  /** Indexed by partition number, without gaps. */
  readonly partitions: readonly PartitionMetadata[]
}

/** A partition in the `MetadataCache`. */
export interface PartitionMetadata {
  readonly partition: number
  /** `NO_NODE` while the partition has no leader. */
  readonly leader: NodeId
  /** −1 if the brokers are too old to report it. */
  readonly leaderEpoch: LeaderEpoch
  readonly replicas: readonly NodeId[]
  readonly isr: readonly NodeId[]
  /** Direct port of the leader's thread for this partition; 0 if it is unknown, or if there is none. */
  readonly shardPort: number
}

/** A broker in the `MetadataCache`. */
export interface BrokerMetadata extends Endpoint {
  readonly nodeId: NodeId
  readonly rack: string | null
}

/** The current leader, as reported in the response to a produce or fetch that went to the wrong broker. */
export interface LeaderHint {
  readonly topic: string
  readonly partition: number
  readonly leader: NodeId
  readonly leaderEpoch: LeaderEpoch
}

/** What a client last learned about brokers, topics and leaders. */
export class MetadataCache {
  readonly #brokers = new Map<NodeId, BrokerMetadata>()
  readonly #topics = new TopicMap<TopicMetadata>()
  readonly #errors = new Map<string, number>()
  #controllerId: NodeId = NO_NODE
  #shardPortsHaveTls = false
  #clusterId: string | null = null
  #version = 0

  /** Increases when brokers, topics or partitions change, so that a caller knows when to look at the leaders again. @unpublished */
  get version(): number {
    return this.#version
  }

  /** The controller's node id; `NO_NODE` before the first metadata response. */
  get controllerId(): NodeId {
    return this.#controllerId
  }

  /** Whether the brokers' per-shard ports use TLS. If false while the client uses TLS, a proxy is terminating TLS. */
  get shardPortsHaveTls(): boolean {
    return this.#shardPortsHaveTls
  }

  get clusterId(): string | null {
    return this.#clusterId
  }

  /** The known brokers; empty before the first metadata response. */
  get brokers(): readonly BrokerMetadata[] {
    return [...this.#brokers.values()]
  }

  /** Undefined if the broker is not cached. */
  broker(nodeId: NodeId): BrokerMetadata | undefined {
    return this.#brokers.get(nodeId)
  }

  /** Whether this address is a broker's main port, or the direct port of a partition's leader. */
  isAt({ host, port }: Endpoint): boolean {
    for (const broker of this.#brokers.values()) if (broker.host === host && broker.port === port) return true
    for (const { partitions } of this.#topics.values()) {
      for (const { leader, shardPort } of partitions) {
        if (shardPort === port && this.#brokers.get(leader)?.host === host) return true
      }
    }
    return false
  }

  /** Undefined if the topic is not cached. */
  topic(name: string): TopicMetadata | undefined {
    return this.#topics.get(name)
  }

  /** The error code that the last response gave for a topic; NONE when it had none. */
  topicError(name: string): number {
    return this.#errors.get(name) ?? ErrorCode.NONE
  }

  /** Undefined if the partition is not cached. */
  partition(topic: string, partition: number): PartitionMetadata | undefined {
    return this.#topics.get(topic)?.partitions[partition]
  }

  /** Whether the metadata shows that the topic or the partition does not exist. */
  isMissing(topic: string, partition: number): boolean {
    const known = this.#topics.get(topic)
    if (known !== undefined) return partition >= known.partitions.length
    return this.topicError(topic) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  }

  /** Drops the stored error of a topic that is no longer requested. */
  forgetError(topic: string): void {
    this.#errors.delete(topic)
  }

  /** Applies a response: replaces all brokers, and updates the topics that it lists. */
  update(response: MetadataResponse): void {
    this.#controllerId = response.controllerId
    this.#clusterId = response.clusterId
    this.#shardPortsHaveTls = response.shardPortsHaveTls
    const before = this.#describeBrokers()
    this.#brokers.clear()
    for (const { nodeId, host, port, rack } of response.brokers) {
      this.#brokers.set(nodeId, { nodeId, host, port, rack })
    }
    if (this.#describeBrokers() !== before) this.#version++
    for (const topic of response.topics) {
      if (topic.name !== null) this.#updateTopic(topic.name, topic)
    }
  }

  /** @returns whether the hint was newer than the cache */
  applyLeaderHint({ topic, partition, leader, leaderEpoch }: LeaderHint): boolean {
    const current = this.partition(topic, partition)
    if (current === undefined || leaderEpoch <= current.leaderEpoch) return false
    this.#replacePartition(topic, { ...current, leader, leaderEpoch, shardPort: 0 })
    return true
  }

  /**
   * Stores the direct port that a leader has named in a response, because the request had reached another shard.
   * @param leaderEpoch the epoch that the request was routed by
   * @unpublished
   */
  applyShardHint({ topic, partition }: TopicPartition, leaderEpoch: number, shardPort: number): void {
    const current = this.partition(topic, partition)
    if (current?.leaderEpoch === leaderEpoch && current.shardPort !== shardPort)
      this.#replacePartition(topic, { ...current, shardPort })
  }

  /**
   * Routes a partition to its leader's main port, after an error that suggests a wrong route. The shard may have stopped, and
   * another broker on the same host may have taken over its port. Metadata without a direct port would not correct that.
   * @unpublished
   */
  forgetShardPort({ topic, partition }: TopicPartition): void {
    const current = this.partition(topic, partition)
    if (current !== undefined && current.shardPort !== 0)
      this.#replacePartition(topic, { ...current, shardPort: 0 })
  }

  /** Adds the brokers that a response lists with its leader hints. The last metadata may not have them yet. */
  addBrokers(brokers: readonly BrokerMetadata[]): void {
    if (brokers.length > 0) this.#version++
    for (const broker of brokers) this.#brokers.set(broker.nodeId, broker)
  }

  #replacePartition(topic: string, replacement: PartitionMetadata): void {
    const known = this.#topics.get(topic)!
    // Change the array in place. A response can have a hint for each partition, and a copy for each would take quadratic time.
    const partitions = known.partitions as PartitionMetadata[]
    partitions[replacement.partition] = replacement
    // Callers cache what they derive from a topic by its identity.
    this.#topics.set(topic, { ...known })
    this.#version++
  }

  #describeBrokers(): string {
    return `${this.#shardPortsHaveTls} ${JSON.stringify(this.brokers)}`
  }

  #updateTopic(name: string, topic: MetadataTopic): void {
    if (topic.errorCode === ErrorCode.NONE) this.#errors.delete(name)
    else this.#errors.set(name, topic.errorCode)
    const before = this.#topics.get(name)
    if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && before !== undefined) {
      this.#topics.delete(name)
      this.#version++
    }
    if (topic.errorCode !== ErrorCode.NONE) return
    const sameTopic = before !== undefined && before.topicId === topic.topicId
    const partitions = mergePartitions(sameTopic ? before.partitions : [], topic.partitions)
    if (!sameTopic || partitions.some((each, at) => !hasSameRoute(each, before.partitions[at])))
      this.#version++
    this.#topics.set(name, { name, topicId: topic.topicId, isInternal: topic.isInternal, partitions })
  }
}

/**
 * Before version 9, brokers may report a stale leader epoch (KAFKA-9212), and requests with that epoch are rejected. So
 * the epochs of such responses are dropped.
 *
 * @param version the response's API version
 */
export function dropUnreliableEpochs(response: MetadataResponse, version: number): MetadataResponse {
  if (version >= TRUSTED_EPOCHS_VERSION) return response
  const topics = response.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((partition) => ({ ...partition, leaderEpoch: NO_LEADER_EPOCH })),
  }))
  return { ...response, topics }
}

function hasSameRoute(one: PartitionMetadata, other: PartitionMetadata | undefined): boolean {
  return (
    one.leader === other?.leader &&
    one.leaderEpoch === other.leaderEpoch &&
    one.shardPort === other.shardPort &&
    one.isr.length === other.isr.length &&
    one.isr.every((nodeId, at) => nodeId === other.isr[at])
  )
}

function mergePartitions(
  before: readonly PartitionMetadata[],
  reported: MetadataTopic['partitions'],
): readonly PartitionMetadata[] {
  const merged: PartitionMetadata[] = [...before]
  const ordered = reported.toSorted((left, right) => left.partitionIndex - right.partitionIndex)
  for (const { partitionIndex, leaderId, leaderEpoch, replicaNodes, isrNodes, shardPort } of ordered) {
    // A hole would make the array sparse, so ignore the partitions after a skipped number.
    if (partitionIndex > merged.length) break
    const known = merged[partitionIndex]
    // A response without an epoch can't be compared, so it is accepted. Old brokers send such responses during an upgrade.
    if (known !== undefined && leaderEpoch >= 0 && leaderEpoch < known.leaderEpoch) continue
    // A broker knows only its own direct ports, so keep the one that the leader has named.
    const hasSameLeader = known?.leader === leaderId && known.leaderEpoch === leaderEpoch
    merged[partitionIndex] = {
      partition: partitionIndex,
      leader: leaderId,
      leaderEpoch,
      replicas: replicaNodes,
      isr: isrNodes,
      shardPort: shardPort === 0 && hasSameLeader ? known.shardPort : shardPort,
    }
  }
  return merged
}
