/**
 * The share-partitions of the partitions that this shard leads. One is loaded when a session first fetches from it, and dropped when
 * it has no sessions, no locks, no unstored changes and no dead letters to write.
 *
 * Must not know: requests, which shard a session is on.
 * Invariant: a share-partition is used only with the `Partition` object and the leader epoch that it was created for.
 */
import { DiskError, getOrInsert } from '@millrace/base'
import { Partition } from '@millrace/partition'
import { ErrorCode } from '@millrace/protocol'
import type { ClusterView } from '../view/cluster-view.ts'
import { leaderPartitionOrError, type TopicTable } from '../view/topic-table.ts'
import type { ShareError } from './core/acknowledgements.ts'
import { NOT_LEADER } from './core/share-partition.ts'
import { partitionKey, shareError } from './share-calls.ts'
import type { AcknowledgeCall, AcquireCall, AcquireResult } from './share-calls.ts'
import type { SessionPartitions, ShareOwner, TopicIdPartition } from './share-calls.ts'
import { NO_MEMORY_MESSAGE, type ShareMemory, ShareMemoryAccount } from './share-memory.ts'
import { type DriverDependencies, SharePartitionDriver } from './share-partition-driver.ts'

export interface SharePartitionsOptions extends Omit<
  DriverDependencies,
  'memory' | 'isCurrent' | 'onClosed'
> {
  readonly memory: ShareMemory
  readonly topics: TopicTable
  readonly cluster: Pick<ClusterView, 'mayHaveNewLeader'>
}

export class SharePartitions implements ShareOwner {
  readonly #options: SharePartitionsOptions
  readonly #driverDependencies: Omit<DriverDependencies, 'memory'>
  /** By `partitionKey`, then by group. */
  readonly #drivers = new Map<string, Map<string, SharePartitionDriver>>()

  constructor(options: SharePartitionsOptions) {
    this.#options = options
    this.#driverDependencies = {
      ...options,
      isCurrent: (driver) => this.#isCurrent(driver),
      onClosed: ({ key, groupId }) => {
        const byGroup = this.#drivers.get(partitionKey(key))!
        byGroup.delete(groupId)
        if (byGroup.size === 0) this.#drivers.delete(partitionKey(key))
      },
    }
  }

  *values(): Generator<SharePartitionDriver> {
    for (const byGroup of this.#drivers.values()) yield* byGroup.values()
  }

  find(groupId: string, id: TopicIdPartition): SharePartitionDriver | undefined {
    const driver = this.#drivers.get(partitionKey(id))?.get(groupId)
    if (driver === undefined || this.#isCurrent(driver)) return driver
    driver.close()
    return undefined
  }

  acquire(call: AcquireCall): AcquireResult[] {
    const { session, partitions, maxRecords: records, maxBytes: bytes, atLeastOneBatch } = call
    const settings = this.#options.settingsOf(session.groupId)
    const budget = { records, bytes, atLeastOneBatch }
    return partitions.map((id) => {
      const driver = this.#driverForFetch(call, id)
      return 'errorCode' in driver
        ? { kind: 'failed', error: driver }
        : driver.acquire(call, budget, settings)
    })
  }

  acknowledge({ session, partitions }: AcknowledgeCall): Promise<(ShareError | null)[]> {
    const results = partitions.map(async (acknowledged) => {
      const driver = this.find(session.groupId, acknowledged)
      if (driver !== undefined) return driver.acknowledge(session.memberId, acknowledged.runs)
      // Kafka responds the same for a share-partition that it has not loaded.
      const led = this.#leaderOrError(acknowledged)
      return led instanceof Partition ? shareError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) : led
    })
    return Promise.all(results)
  }

  availableBytes({ session, partitions }: SessionPartitions): number {
    try {
      return partitions.reduce(
        (sum, id) => sum + (this.find(session.groupId, id)?.availableBytes() ?? Infinity),
        0,
      )
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      // The fetch goes on to read the log, which reports the error.
      return Infinity
    }
  }

  pass({ session, partitions }: SessionPartitions): void {
    for (const id of partitions) this.find(session.groupId, id)?.pass(session.sessionId)
  }

  leave({ session, partitions, releasesLocks }: Parameters<ShareOwner['leave']>[0]): void {
    for (const id of partitions) this.find(session.groupId, id)?.leave(session, releasesLocks)
  }

  /**
   * Loads a share-partition that has archiving records, if there is memory for it.
   * @param principal is charged for that memory
   */
  resume(groupId: string, partition: Partition, principal: string): void {
    const driver = this.find(groupId, { topicId: partition.topicId, partition: partition.index })
    if (driver !== undefined) driver.resume()
    else if (this.#options.memory.admitsMembers(principal))
      this.#create(groupId, partition, principal).resume()
  }

  onTopicsChanged(): void {
    for (const driver of this.values()) if (!this.#isCurrent(driver)) driver.close()
  }

  onShardLost(shard: number): void {
    for (const driver of this.values()) driver.onShardLost(shard)
  }

  close(): void {
    for (const driver of this.values()) driver.close()
  }

  #driverForFetch(
    { session, client: { principal } }: AcquireCall,
    id: TopicIdPartition,
  ): SharePartitionDriver | ShareError {
    const { cluster, memory, notices } = this.#options
    const { groupId, sessionId } = session
    const partition = this.#leaderOrError(id)
    if (!(partition instanceof Partition)) return partition
    if (cluster.mayHaveNewLeader(partition)) return NOT_LEADER
    const driver = this.find(groupId, id)
    if (driver?.hasSession(sessionId) === true || memory.admitsMembers(principal))
      return driver ?? this.#create(groupId, partition, principal)
    notices.onMemoryShort({ groupId, partition }, memory.usage)
    // Java's consumer logs this error and fetches again. It throws at most others.
    return { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: NO_MEMORY_MESSAGE }
  }

  #leaderOrError({ topicId, partition }: TopicIdPartition): Partition | ShareError {
    const topic = this.#options.topics.byId(topicId)
    const led = topic === undefined ? ErrorCode.UNKNOWN_TOPIC_ID : leaderPartitionOrError(topic, partition)
    return typeof led === 'number' ? shareError(led) : led
  }

  #create(groupId: string, partition: Partition, principal: string): SharePartitionDriver {
    this.find(groupId, { topicId: partition.topicId, partition: partition.index })?.close()
    const memory = new ShareMemoryAccount(this.#options.memory, principal)
    const driver = new SharePartitionDriver(groupId, partition, { ...this.#driverDependencies, memory })
    getOrInsert(this.#drivers, partitionKey(driver.key), () => new Map()).set(groupId, driver)
    return driver
  }

  #isCurrent({ partition, key }: SharePartitionDriver): boolean {
    const slot = this.#options.topics.byId(key.topicId)?.slots[key.partition]
    return slot === partition && partition.image.leaderEpoch === key.leaderEpoch
  }
}
