/**
 * All coordinators of one shard, of every kind. The shard and its peers reach the coordinators only through this class. To
 * add a kind, write its `CoordinatorKind` and pass it to `#registerKind`.
 *
 * Owns: the ids by which coordinators know connections. Must not know: what the coordinators decide.
 * Invariant: coordinators on every shard are notified when a connection closes, after its last request.
 */
import type { BufferPool, Env } from '@millrace/base'
import { listArchivingGroups } from '@millrace/coordinator'
import type { Group, MarkerResponse, StoredGroup, StoredTransaction } from '@millrace/coordinator'
import type { Connection, Permissions } from '@millrace/net'
import type { Deadlines, Partition, TransactionMarker } from '@millrace/partition'
import type { ShardConfig } from '../config.ts'
import { markersInFlightMax, type StateBytes } from '../heap-shares.ts'
import type { ProducerBudget } from '../context/producer-budget.ts'
import type { TransactionVerifier } from '../transactions/transaction-verifier.ts'
import type { ProducerIds } from '../transactions/producer-ids.ts'
import { MarkerHold } from '../transactions/marker-hold.ts'
import { MarkerSender, type MarkerSenderOptions } from '../transactions/marker-sender.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import type { TopicTable } from '../view/topic-table.ts'
import type { EndOffsetDependencies } from './end-offsets.ts'
import {
  GroupConfigExpiry,
  type GroupConfigExpiryOptions,
  type GroupPresence,
} from './group-config-expiry.ts'
import { createGroupKind, type GroupCoordinatorTypes, createMarkerRequest } from './group-kind.ts'
import { IdleIds } from './idle-ids.ts'
import type { CoordinatorKind, CoordinatorTypes } from './runtime/coordinator-kind.ts'
import type { CoordinatorPeers, ForwardedCoordinatorCall } from './runtime/coordinator-router.ts'
import { CoordinatorRouter, awaitResponse } from './runtime/coordinator-router.ts'
import { CoordinatorRuntime } from './runtime/coordinator-runtime.ts'
import { CoordinatorTopic, type CoordinatorTopicDependencies } from './runtime/coordinator-topic.ts'
import { StateBudget } from './state-budget.ts'
import { createTransactionKind, type TxnCoordinatorTypes } from './transaction-kind.ts'
import { TransactionNotices } from './transaction-notices.ts'

interface ShardCoordinatorsOptions extends Pick<CoordinatorTopicDependencies, 'controller'> {
  readonly env: Pick<Env, 'clock' | 'entropy' | 'log' | 'timers'>
  readonly config: ShardConfig
  readonly cluster: Pick<ClusterView, 'image' | 'mayHaveNewLeader'>
  readonly topics: TopicTable
  readonly permissions: Permissions
  readonly deadlines: Deadlines
  readonly pool: BufferPool
  readonly verifier: Pick<TransactionVerifier, 'verify'>
  readonly producerIds: Pick<ProducerIds, 'take'>
  readonly sendMarkers: MarkerSenderOptions['send']
  readonly brokers: EndOffsetDependencies['brokers']
  readonly reportGroups: GroupConfigExpiryOptions['send']
  peers(): CoordinatorPeers
  /** The memory budget for producer state, which shares the heap with groups and transactional ids. */
  readonly producers: Pick<ProducerBudget, 'usedBytes' | 'makeRoom'>
}

/** How much heap a coordinator may need for each byte of its log, if no record is outdated. */
const STATE_BYTES_PER_LOG_BYTE = 5

export class ShardCoordinators {
  readonly groups: CoordinatorRouter<GroupCoordinatorTypes>
  readonly transactions: CoordinatorRouter<TxnCoordinatorTypes>
  readonly groupBudget: StateBudget
  readonly transactionBudget: StateBudget
  readonly notices: TransactionNotices
  readonly markerHold: MarkerHold
  readonly #idleIds: IdleIds
  readonly #markers: MarkerSender
  readonly #options: ShardCoordinatorsOptions
  readonly #shardCount: number
  /** The runtime of each kind, by the name of its topic. */
  readonly #runtimes = new Map<string, CoordinatorRuntime<CoordinatorTypes>>()
  /** Connections that already have a close listener. */
  readonly #watchedConnections = new WeakSet<Connection>()
  #isEvictionScheduled = false

  constructor(options: ShardCoordinatorsOptions) {
    const { env, config, producers } = options
    const heapBytes = config.shardHeapBytes ?? Infinity
    this.#options = options
    this.#shardCount = Math.max(1, config.shards)
    this.notices = new TransactionNotices(env.clock, env.log)
    const budgetOptions = {
      clock: env.clock,
      logger: env.log,
      heapBytes,
      onGrowth: () => this.makeRoomSoon(),
    }
    this.groupBudget = new StateBudget({
      ...budgetOptions,
      kind: 'groups',
      replicas: () => this.groups.runtime.coordinators(),
      others: () => ({
        producers: producers.usedBytes,
        transactions: this.transactionBudget.nonEvictableBytes,
      }),
    })
    this.transactionBudget = new StateBudget({
      ...budgetOptions,
      kind: 'transactions',
      replicas: () => this.transactions.runtime.coordinators(),
      others: () => ({ producers: producers.usedBytes, groups: this.groupBudget.reservedBytes }),
    })
    const configExpiry = this.#newConfigExpiry()
    this.#idleIds = new IdleIds(this.transactionBudget, heapBytes)
    this.groups = this.#registerKind(
      createGroupKind(config, {
        entropy: env.entropy,
        logger: env.log,
        brokers: options.brokers,
        permissions: options.permissions,
        verify: (write) => options.verifier.verify(write),
        image: () => options.cluster.image,
        admitNewGroup: (groupId) => configExpiry.admitNewGroup(groupId),
        budget: this.groupBudget,
      }),
    )
    this.#markers = new MarkerSender({
      clock: env.clock,
      timers: env.timers,
      deadlines: options.deadlines,
      logger: env.log,
      image: () => options.cluster.image,
      send: options.sendMarkers,
      inFlightMax: markersInFlightMax(heapBytes),
    })
    this.markerHold = new MarkerHold(this.#markers, options.deadlines, () =>
      [...this.transactions.runtime.coordinators()].flatMap(({ settled }) => settled ?? []),
    )
    this.transactions = this.#registerKind(
      createTransactionKind(config, {
        markers: this.markerHold,
        producerIds: options.producerIds,
        groupsTopic: this.groups.topic,
        notices: this.notices,
        budget: this.#idleIds.budget,
      }),
    )
  }

  /** The heap bytes reserved for groups and transactional ids. Idle ids are counted only if `withIdle` is set. */
  stateBytes(withIdle: boolean): StateBytes {
    const { groupBudget: groups, transactionBudget: ids } = this
    return {
      groups: groups.reservedBytes,
      transactions: withIdle ? ids.reservedBytes : ids.nonEvictableBytes,
    }
  }

  /** Estimates the heap that groups and transactional ids would need if this shard led all its replicas. */
  get failoverStateBytes(): number {
    const estimate = (budget: StateBudget, topic: string): number => {
      const all = [...this.#runtimes.get(topic)!.coordinators()]
      // Followers load no state, so only their logs show how much there may be.
      if (all.some(({ isActive }) => isActive)) return budget.reservedBytes
      return STATE_BYTES_PER_LOG_BYTE * all.reduce((sum, { logBytes }) => sum + logBytes, 0)
    }
    return (
      estimate(this.groupBudget, this.groups.topic.name) +
      estimate(this.transactionBudget, this.transactions.topic.name)
    )
  }

  /** Call when state may have grown. At the end of this event loop turn, idle state is evicted if memory is short. */
  makeRoomSoon(): void {
    const { env, config, deadlines, producers } = this.#options
    if (this.#isEvictionScheduled || config.shardHeapBytes === undefined) return
    this.#isEvictionScheduled = true
    env.timers.endOfTurn(() => {
      this.#isEvictionScheduled = false
      const coordinators = this.transactions.runtime.coordinators()
      if (this.#idleIds.evict([...coordinators], env.clock.wallMs()))
        deadlines.after(0, () => this.makeRoomSoon())
      producers.makeRoom()
    })
  }

  /** The groups that this shard coordinates, as stored in the log, each with its live state if it has members. */
  *storedGroups(): Generator<readonly [StoredGroup, Group | undefined]> {
    for (const { view } of this.groups.runtime.coordinators()) {
      if (view === null) continue
      for (const stored of view.groups()) yield [stored, view.live?.getNonEmptyGroup(stored.groupId)]
    }
  }

  /** The share groups that this shard coordinates, and that have records which wait for their dead letters. */
  archivingGroups(): string[] {
    return [...this.groups.runtime.coordinators()].flatMap(({ view }) =>
      view?.live ? listArchivingGroups(view.live) : [],
    )
  }

  *storedTransactions(): Generator<StoredTransaction> {
    for (const { view } of this.transactions.runtime.coordinators())
      if (view !== null) yield* view.transactions()
  }

  /**
   * Writes a transaction marker through the group coordinator, which must commit or discard the pending offsets.
   * @returns NONE once the marker is committed, or an error code; null unless the topic is `__consumer_offsets`
   */
  writeMarker({ topic, index }: Partition, marker: TransactionMarker): Promise<number> | null {
    if (topic !== this.groups.topic.name) return null
    const pending = awaitResponse(this.groups.runtime.handleCall(index, createMarkerRequest(marker)))
    return pending.then((response) => (response as MarkerResponse).errorCode)
  }

  /** Creates the partition's coordinator, if its topic has coordinators. Call this before the partition starts. */
  onOpened(partition: Partition): void {
    for (const runtime of this.#runtimes.values()) runtime.onPartitionOpened(partition)
  }

  onTopicsChanged(): void {
    for (const runtime of this.#runtimes.values()) runtime.onTopicsChanged()
    this.#markers.onTopicsChanged()
  }

  close(): void {
    for (const runtime of this.#runtimes.values()) runtime.close()
  }

  handleForwardedCall({ topic, partition, call }: ForwardedCoordinatorCall): Promise<object> {
    return awaitResponse(this.#runtimes.get(topic)!.handleCall(partition, call))
  }

  activePartitions(topic: string): number[] {
    return this.#runtimes.get(topic)!.activePartitions()
  }

  onConnectionClosed(connectionId: number): void {
    for (const runtime of this.#runtimes.values()) runtime.onConnectionClosed(connectionId)
  }

  /** Tells the coordinators that all connections of a dead shard have closed. */
  onShardLost(shard: number): void {
    for (const runtime of this.#runtimes.values()) {
      for (const id of runtime.connectionIds())
        if (id % this.#shardCount === shard) runtime.onConnectionClosed(id)
    }
  }

  #newConfigExpiry(): GroupConfigExpiry {
    const { env, config, cluster, deadlines, reportGroups } = this.#options
    return new GroupConfigExpiry({
      env,
      deadlines,
      retentionMs: config.groups.coordinator.configRetentionMs,
      image: () => cluster.image,
      presenceOf: (groupId) => this.#presenceOf(groupId),
      send: reportGroups,
    })
  }

  #presenceOf(groupId: string): GroupPresence | null {
    const { topic, runtime } = this.groups
    // Before the cluster's first consumer, every group is missing.
    if (!topic.exists)
      return this.#options.topics.ownShard === 0 ? { exists: false, coordinatorEpoch: -1 } : null
    const { settled, view } = runtime.coordinatorOf(topic.partitionOf(groupId)) ?? {}
    if (!settled || !view) return null
    return { exists: view.hasGroup(groupId), coordinatorEpoch: settled.partition.leaderEpoch }
  }

  #registerKind<T extends CoordinatorTypes>(kind: CoordinatorKind<T>): CoordinatorRouter<T> {
    const { env, cluster, topics, deadlines, pool, controller, peers } = this.#options
    const { clock, log: logger } = env
    const dependencies = {
      clock,
      logger,
      deadlines,
      pool,
      topics: () => cluster.image.topics,
      onLoaded: () => this.makeRoomSoon(),
      mayHaveNewLeader: cluster.mayHaveNewLeader.bind(cluster),
    }
    const runtime = new CoordinatorRuntime(kind, dependencies)
    this.#runtimes.set(kind.topic.name, runtime)
    return new CoordinatorRouter({
      runtime,
      topic: new CoordinatorTopic(kind.topic, { controller, logger, image: () => cluster.image }),
      topics,
      peers,
      connectionId: (connection) => this.#registerConnection(connection),
    })
  }

  /** Watches for the connection to close, and returns an id for it that is unique across the broker's shards. */
  #registerConnection(connection: Connection): number {
    const { topics, peers } = this.#options
    const connectionId = connection.id * this.#shardCount + topics.ownShard
    if (this.#watchedConnections.has(connection)) return connectionId
    this.#watchedConnections.add(connection)
    connection.whenClosed(() => {
      this.onConnectionClosed(connectionId)
      peers().connectionClosed(connectionId)
    })
    return connectionId
  }
}
