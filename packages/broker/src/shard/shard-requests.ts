/**
 * The parts of a shard that serve requests: listeners, authentication, quotas, handlers, coordinators and peer channels.
 *
 * Must not know: how metadata arrives, how logs are opened.
 * Invariant: batches staged from a connection's read are written before that memory is reused.
 */
import { ShardBackups } from '@millrace/backup/shard'
import type { Endpoint } from '@millrace/base'
import { createDispatch, permissionStep, RequestMetrics, Server } from '@millrace/net'
import type { Dispatch } from '@millrace/net'
import { SaslAuthenticator } from '@millrace/login'
import type { ListenerConfig } from '../config.ts'
import type { ControllerChannel, ForwardedApi } from '../controller-channel.ts'
import { ShardCoordinators } from '../coordinator/shard-coordinators.ts'
import { ConsumerFetches } from '../fetch/consumer-fetches.ts'
import { LocalSource, type LocalSourceDependencies } from '../fetch/local-source.ts'
import { PartitionWatches } from '../fetch/partition-watches.ts'
import { RequestRotations } from '../fetch/request-rotations.ts'
import { BatchRing } from '../forwarding/batch-ring.ts'
import { ShardPeers } from '../forwarding/shard-peers.ts'
import { brokerHandlers, type LocalHandlers, localHandlers } from '../handlers/index.ts'
import { Redirections } from '../fetch/redirections.ts'
import { TopicCreation } from '../handlers/topic-creation.ts'
import { UnsentRecords } from '../unsent-records.ts'
import type { ReplicaServing } from '../replica-fetch/replica-serving.ts'
import { ProducerIds } from '../transactions/producer-ids.ts'
import { appendMarker } from '../handlers/write-txn-markers.ts'
import { BrokerRequests } from '../context/broker-requests.ts'
import { TransactionVerifier } from '../transactions/transaction-verifier.ts'
import { ClientQuotas } from '../quotas/client-quotas.ts'
import { ScheduleHolds } from '../quotas/schedule-holds.ts'
import { ShardShareGroups } from '../share/shard-share-groups.ts'
import { brokerClientCounter } from './client-counter.ts'
import type { ShardListenOptions, ShardPorts } from './shard-control.ts'
import type { ShardContext } from '../context/shard-context.ts'
import type { ShardStorage } from './shard-storage.ts'

/** Under memory pressure, a client that has not read its responses for this long is disconnected. */
const STALLED_MS = 10_000

export class ShardRequests {
  readonly dispatch: Dispatch
  readonly server: Server
  readonly logins: SaslAuthenticator
  readonly clientQuotas: ClientQuotas
  readonly scheduleHolds: ScheduleHolds
  readonly coordinators: ShardCoordinators
  readonly shareGroups: ShardShareGroups
  readonly peers: ShardPeers
  readonly brokerRequests: BrokerRequests
  readonly backups: ShardBackups
  readonly requestMetrics: RequestMetrics | null
  readonly #context: ShardContext
  readonly #storage: ShardStorage
  readonly #replicaServing: ReplicaServing
  readonly #unsentRecords: UnsentRecords
  readonly #consumerFetches: ConsumerFetches
  readonly #producerIds: ProducerIds
  readonly #verifier: TransactionVerifier

  constructor(context: ShardContext, storage: ShardStorage, replicaServing: ReplicaServing) {
    const { env, config, topics, pool, cluster, deadlines, permissions } = context
    this.#context = context
    this.#storage = storage
    this.#replicaServing = replicaServing
    this.requestMetrics = config.measuresRequests === true ? new RequestMetrics() : null
    this.clientQuotas = this.#newClientQuotas()
    this.scheduleHolds = new ScheduleHolds(this.#context.cluster)
    this.brokerRequests = this.#newBrokerRequests(() => handlers)
    this.#verifier = this.#newVerifier()
    this.#producerIds = this.#newProducerIds()
    this.coordinators = this.#newCoordinators()
    this.#unsentRecords = this.#newUnsentRecords()
    this.backups = new ShardBackups({
      context,
      brokers: this.brokerRequests,
      markerHold: this.coordinators.markerHold,
      remoteStorage: storage.bucket,
    })
    const reads = this.#readDependencies()
    const watches = new PartitionWatches()
    this.#consumerFetches = this.#newConsumerFetches(reads, watches)
    this.shareGroups = this.#newShareGroups()
    const local = this.#localHandlers()
    this.peers = new ShardPeers({
      timers: env.timers,
      handlers: local,
      disk: env.disk,
      reads,
      watches,
      coordinators: this.coordinators,
      shareGroups: this.shareGroups,
      replicaServing,
      timed: (requester, work) => this.clientQuotas.runAndChargeTime(requester, work),
      ring: new BatchRing(config.bufferPoolBytesMax),
      stagedWrites: storage.stagedWrites,
      onPressure: () => this.server.closeStalled(STALLED_MS),
    })
    const handlers = brokerHandlers(local, {
      shards: config.shards > 1 ? { topics, cluster, peers: this.peers } : null,
      coordinators: this.coordinators,
      deadlines,
      controller: this.#newControllerChannel(),
      permissions,
      allowsTopicDeletion: config.allowsTopicDeletion,
      shareLag: { brokers: this.brokerRequests, cluster, logger: env.log },
    })
    this.logins = new SaslAuthenticator(env, { image: () => cluster.image, node: config.security })
    this.dispatch = createDispatch('broker', handlers, [
      this.#consumerFetches.sessionStep,
      this.clientQuotas.createDispatchStep(permissionStep(permissions)),
    ])
    this.server = new Server({
      env,
      pool,
      logins: this.logins,
      isNode: (requester) => permissions.isNode(requester),
      limits: {
        ...config.limits,
        ...(config.shardConnectionsMax !== undefined && { connectionsMax: config.shardConnectionsMax }),
        heapBytes: config.shardHeapBytes ?? Infinity,
      },
      clientCounter: config.shards > 1 ? brokerClientCounter(context) : undefined,
      dispatch: this.dispatch,
      isHeld: () => context.securityBarrier.isBehind,
      beforeReuse: () => storage.stagedWrites.writeAll(),
      metrics: this.requestMetrics ?? undefined,
    })
  }

  async listen({
    brokerPort,
    clientPorts,
    ownPort,
    reusePort,
    isFirst,
  }: ShardListenOptions): Promise<ShardPorts> {
    const { listener, clientListeners } = this.#context.config
    const shared = { reusePort, isFirst }
    const broker = brokerPort === null ? null : await this.#listen(listener, brokerPort, shared)
    if (broker !== null) {
      for (const [at, port] of clientPorts.entries()) await this.#listen(clientListeners[at]!, port, shared)
    }
    const own = ownPort ? await this.#listen(listener, 0) : null
    return { brokerPort: broker?.port ?? null, ownPort: own?.port ?? null }
  }

  async drain(): Promise<void> {
    const { config, metadataWaits } = this.#context
    this.#context.isDraining = true
    this.logins.close()
    const closed = this.server.close(config.drainTimeoutMs)
    this.#replicaServing.drain()
    this.clientQuotas.drain()
    this.backups.drain()
    this.coordinators.close()
    metadataWaits.drain()
    this.#consumerFetches.drain()
    this.shareGroups.drain()
    this.#unsentRecords.completeAllWaits()
    await closed
  }

  #listen(
    { name, host, security }: ListenerConfig,
    port: number,
    shared: Pick<ShardListenOptions, 'reusePort' | 'isFirst'> = { reusePort: false, isFirst: false },
  ): Promise<Endpoint> {
    this.logins.prepareListener(name, security)
    return this.server.listen({ host, port, name, security, ...shared })
  }

  #readDependencies(): LocalSourceDependencies {
    const { env, config, topics, pool, cluster } = this.#context
    return {
      logger: env.log,
      config,
      topics,
      pool,
      cluster,
      unsentRecords: this.#unsentRecords,
      redirections: new Redirections(env.clock),
      isDraining: () => this.#context.isDraining,
    }
  }

  #newConsumerFetches(reads: LocalSourceDependencies, watches: PartitionWatches): ConsumerFetches {
    const { env, config, topics, cluster, permissions, deadlines } = this.#context
    const local = new LocalSource(reads, watches.onChange)
    return new ConsumerFetches({
      clock: env.clock,
      timers: env.timers,
      heapBytes: config.shardHeapBytes ?? Infinity,
      otherBytes: () =>
        this.#storage.producerBudget.usedBytes +
        this.coordinators.failoverStateBytes +
        this.shareGroups.usedBytes,
      sessionsMax: config.fetchSessionsMax,
      counts: this.#context.counts,
      topics,
      cluster,
      permissions,
      deadlines,
      watches,
      rotations: new RequestRotations(this.#context.limitMemory.fetchRotations),
      responseBytesMax: config.fetchResponseBytesMax,
      sourceOf: (shard) => (shard === topics.ownShard ? local : this.peers.fetchSource(shard)),
      writeStaged: () => this.#storage.stagedWrites.writeAll(),
    })
  }

  #newShareGroups(): ShardShareGroups {
    const { deadlines, config } = this.#context
    const topicCreation = new TopicCreation(this.#newControllerChannel(), deadlines, config)
    return new ShardShareGroups(this.#context, {
      quotas: this.clientQuotas,
      createTopic: async (name, requester, configs) =>
        (await topicCreation.create([name], { requester }, configs)).get(name)!,
      archivingGroups: () => this.coordinators.archivingGroups(),
      brokers: this.brokerRequests,
      unsentRecords: this.#unsentRecords,
      whenCurrent: (shard) => this.peers.whenDelivered(shard),
    })
  }

  #localHandlers(): LocalHandlers {
    const { config, env, topics, pool, cluster, permissions, deadlines, metadataWaits, supervisor } =
      this.#context
    const controller = this.#newControllerChannel()
    return localHandlers({
      env,
      clock: env.clock,
      topics,
      pool,
      config,
      cluster,
      permissions,
      deadlines,
      clientQuotas: this.clientQuotas,
      scheduleHolds: this.scheduleHolds,
      consumerFetches: this.#consumerFetches,
      compactionOf: (partition) => this.#storage.cleaner.compactionState(partition),
      replicaServing: this.#replicaServing,
      peers: () => this.peers,
      shareHandlers: this.shareGroups.handlers,
      sharePartitions: this.shareGroups.partitions,
      backups: this.backups,
      verifier: this.#verifier,
      writeMarker: (partition, marker) =>
        this.coordinators.writeMarker(partition, marker) ?? appendMarker(partition, marker),
      producerIds: this.#producerIds,
      metadataWaits,
      topicCreation: new TopicCreation(controller, deadlines, config),
      groupsTopic: this.coordinators.groups.topic,
      transactionsTopic: this.coordinators.transactions.topic,
      transactions: this.coordinators.transactions,
      describeConfigs: (request) => supervisor.describeConfigs(request),
      scrub: (request) => supervisor.scrub(request),
      describeSecurity: () => supervisor.describeSecurity(),
      callRegistry: (call) => supervisor.callRegistry(call),
    })
  }

  #newBrokerRequests(handlers: () => ReturnType<typeof brokerHandlers>): BrokerRequests {
    const { config, env, dialNode, cluster } = this.#context
    const { nodeId } = config
    return new BrokerRequests({
      nodeId,
      clock: env.clock,
      dialNode,
      image: () => cluster.image,
      handlers,
      onProduced: () => this.#storage.stagedWrites.scheduleWrite(),
    })
  }

  #newVerifier(): TransactionVerifier {
    const { config, env, deadlines, cluster } = this.#context
    return new TransactionVerifier({
      nodeId: config.nodeId,
      timers: env.timers,
      deadlines,
      logger: env.log,
      image: () => cluster.image,
      send: (broker, request, timeoutMs) =>
        this.brokerRequests.send(broker, 'AddPartitionsToTxn', request, timeoutMs),
    })
  }

  #newProducerIds(): ProducerIds {
    const { env, supervisor, config } = this.#context
    const { clock, log } = env
    const allocate = () =>
      supervisor.allocateProducerIds({ brokerId: config.nodeId, brokerEpoch: this.#context.brokerEpoch })
    return new ProducerIds({ clock, logger: log, allocate })
  }

  #newClientQuotas(): ClientQuotas {
    const { env, config, deadlines, start, permissions } = this.#context
    return new ClientQuotas({
      env,
      config: config.quotas,
      deadlines,
      memory: start.budgetMemory,
      onHeldServed: () => this.#storage.stagedWrites.scheduleWrite(),
      isNode: (requester) => permissions.isNode(requester),
    })
  }

  #newControllerChannel(): ControllerChannel<ForwardedApi> {
    const { supervisor, permissions } = this.#context
    const request: ControllerChannel<ForwardedApi>['request'] = (api, body, requester) =>
      supervisor.controllerRequest({ api, request: body, requester: permissions.markForwarded(requester) })
    return { request }
  }

  #newCoordinators(): ShardCoordinators {
    const { env, config, cluster, topics, permissions, deadlines, pool } = this.#context
    return new ShardCoordinators({
      env,
      config,
      cluster,
      topics,
      permissions,
      deadlines,
      pool,
      controller: this.#newControllerChannel(),
      reportGroups: (report) => this.#context.supervisor.expireGroupConfigs(report),
      producerIds: this.#producerIds,
      sendMarkers: (broker, request, timeoutMs) =>
        this.brokerRequests.send(broker, 'WriteTxnMarkers', request, timeoutMs),
      brokers: () => this.brokerRequests,
      peers: () => this.peers,
      producers: this.#storage.producerBudget,
      verifier: this.#verifier,
    })
  }

  #newUnsentRecords(): UnsentRecords {
    const { config, deadlines, env } = this.#context
    return new UnsentRecords({
      responseBytesMax: config.fetchResponseBytesMax,
      deadlines,
      timers: env.timers,
      onPressure: () => {
        this.server.closeStalled(STALLED_MS)
        this.peers.signalPressure()
      },
    })
  }
}
