/**
 * One thread's work, as the supervisor controls it: the shard applies metadata to its parts, reports on them, and stops
 * them in order. A request stays on this thread, from the socket to the log and back.
 *
 * Must not know: whether it runs on the supervisor's thread or on its own.
 * Invariant: metadata is applied in commit order, except that users, ACLs and quotas overtake the rest.
 */
import type { Env, NodeId } from '@millrace/base'
import type { Dispatch, TransitionClient } from '@millrace/net'
import { isSecurityRecord, MetadataDelta } from '@millrace/metadata'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { TopicPartition } from '@millrace/storage'
import type { ClusterTime } from '../clock/time-estimate.ts'
import { transactionMetrics } from './transaction-metrics.ts'
import type { Port } from '../thread/port.ts'
import type { DirtyLog } from './log-cleaner.ts'
import { LogReporter } from './log-reporter.ts'
import { EventLoopMonitor } from './event-loop-monitor.ts'
import { RetentionPass } from './retention-pass.ts'
import { buildCommitTable, buildPartitionTable, type ShardMetrics } from './shard-metrics.ts'
import type {
  HealthReport,
  HealthVerdict,
  ShardControl,
  ShardListenOptions,
  ShardPorts,
  ShardCloseResult,
} from './shard-control.ts'
import type { LeaderLoss, PartitionCheckpoint, SupervisorCalls } from '../context/supervisor-calls.ts'
import type { SecurityUpdate, ShardStartOptions, ShardUpdate } from '../context/shard-start.ts'
import type { AnnouncedPorts, BrokerSessionState } from '../view/cluster-view.ts'
import { ShardContext } from '../context/shard-context.ts'
import { ShardReplication } from './shard-replication.ts'
import { ShardRequests } from './shard-requests.ts'
import { ShardStorage } from './shard-storage.ts'
import { scrubLog, type ScrubResult, type ScrubStep, type StorageReport } from './storage-report.ts'
import type {
  AppendOutcome,
  SchemasAppendRequest,
  SchemasPosition,
  SchemasReadResult,
} from '../context/registry-calls.ts'
import { FormerSchemasLeaders } from '../registry/former-schemas-leaders.ts'
import { appendSchemas, readSchemas } from '../registry/schemas-partition.ts'
import { readWaitingCalls, type WaitingCalls, type WaitingCallsQuery } from './waiting-calls.ts'

export class Shard implements ShardControl {
  /** Handles one Kafka or native protocol request. Call `writeStaged` before the request's memory is reused. */
  readonly dispatch: Dispatch
  readonly #context: ShardContext
  readonly #formerSchemasLeaders: FormerSchemasLeaders
  readonly #logReporter: LogReporter
  readonly #eventLoopMonitor: EventLoopMonitor
  readonly #retention: RetentionPass
  readonly #replication: ShardReplication
  readonly #storage: ShardStorage
  readonly #requests: ShardRequests

  constructor(env: Env, start: ShardStartOptions, supervisor: SupervisorCalls) {
    const context = new ShardContext(env, start, supervisor)
    this.#context = context
    this.#formerSchemasLeaders = new FormerSchemasLeaders(env.clock, start.config.sessionTimeoutMs)
    this.#logReporter = new LogReporter(context)
    this.#eventLoopMonitor = new EventLoopMonitor(context.env)
    this.#retention = new RetentionPass(context)
    this.#replication = new ShardReplication(context)
    const replicas = this.#replication.replicaDependencies()
    this.#storage = new ShardStorage(
      context,
      replicas,
      () => this.#requests.coordinators,
      (partition) => this.#requests.shareGroups.unfinishedJobs.findFirst(partition),
    )
    this.#requests = new ShardRequests(context, this.#storage, this.#replication.serving)
    this.dispatch = this.#requests.dispatch
    this.#applySecurity({
      records: start.metadata.records.filter(isSecurityRecord),
      offset: start.securityOffset,
    })
  }

  async open(): Promise<void> {
    const { start, cluster } = this.#context
    const { position, controllerId, placements } = start.metadata
    const records = start.metadata.records.filter((record) => !isSecurityRecord(record))
    cluster.image = new MetadataDelta(cluster.image).replayAll(records).apply(position).with({ controllerId })
    this.#replication.onImage(cluster.image)
    this.#replication.configureQuotas()
    await this.#storage.host.openAll(cluster.image, placements, start.isRestart)
    this.#requests.shareGroups.deadLetterSweep.start()
    this.#logReporter.report()
    this.#storage.bucket.onImage()
    this.#requests.backups.onImage()
  }

  writeStaged(): void {
    this.#storage.stagedWrites.writeAll()
  }

  listen(ports: ShardListenOptions): Promise<ShardPorts> {
    return this.#requests.listen(ports)
  }

  async announce(ports: AnnouncedPorts): Promise<void> {
    this.#context.cluster.ports = ports
  }

  async setSessionState(sessionState: BrokerSessionState): Promise<void> {
    this.#context.cluster.sessionState = sessionState
    if (sessionState === 'session-over') this.#tickLeaders()
  }

  async checkHealth({ demoted, isMetadataStale }: HealthVerdict): Promise<HealthReport> {
    const { cluster } = this.#context
    const isChange =
      isMetadataStale !== cluster.isMetadataStale ||
      [...demoted.keys(), ...cluster.demoted.keys()].some((id) => demoted.get(id) !== cluster.demoted.get(id))
    cluster.demoted = demoted
    cluster.isMetadataStale = isMetadataStale
    if (isChange) this.#tickLeaders()
    const { createdCount } = this.#storage.host
    return { unreachable: this.#replication.unreachableBrokers(), createdCount }
  }

  #tickLeaders(): void {
    for (const { replica } of this.#storage.host.partitions()) if (replica.isLeader) replica.tick()
  }

  async setLeaseEnd(endMs: number): Promise<void> {
    const { cluster, env } = this.#context
    cluster.isLeaseOver = () => env.clock.monoMs() >= endMs
    // If half of the lease passes without a renewal, this broker reports in its follower fetches that it can't reach the
    // controller. It reports so early because the leaders that it fetches from must know before their own leases expire.
    const halfwayMs = (env.clock.monoMs() + endMs) / 2
    cluster.reachesController = () => env.clock.monoMs() < halfwayMs
  }

  async setTime(time: ClusterTime): Promise<void> {
    this.#context.time = time
  }

  async setDiskFull(isFull: boolean): Promise<void> {
    if (isFull === this.#replication.isDiskFull) return
    this.#replication.isDiskFull = isFull
    for (const { replica } of this.#storage.host.partitions()) replica.onSpaceChanged()
  }

  async leaderLost({ leaderId, isLost }: LeaderLoss): Promise<void> {
    this.#replication.lostLeaders.onReported(leaderId, isLost)
    this.#context.metadataWaits.onChange()
  }

  async publish({ records, position, controllerId, placements }: ShardUpdate): Promise<void> {
    const { cluster, metadataWaits } = this.#context
    const delta = new MetadataDelta(cluster.image).replayAll(records)
    const image = delta.apply(position).with({ controllerId })
    this.#formerSchemasLeaders.onImage(cluster.image, image)
    cluster.image = image
    this.#replication.onImage(image)
    if (delta.configs.changedBrokers.size > 0) this.#replication.configureQuotas()
    this.#requests.backups.restoreJobs.onTopicsDeleted(delta.topics.deleted.keys())
    const applied = this.#storage.host.apply(delta, image, placements)
    if (!delta.topics.isEmpty) {
      this.#requests.coordinators.onTopicsChanged()
      this.#requests.shareGroups.partitions.onTopicsChanged()
    }
    this.#replication.onThrottlesChanged()
    this.#storage.bucket.onImage()
    this.#requests.backups.onImage()
    this.#logReporter.onRecords(records)
    metadataWaits.onChange()
    await applied
  }

  async publishSecurity(update: SecurityUpdate): Promise<void> {
    this.#applySecurity(update)
  }

  #applySecurity({ records, offset }: SecurityUpdate): void {
    const { cluster, securityBarrier } = this.#context
    const delta = new MetadataDelta(cluster.image).replayAll(records)
    cluster.image = cluster.image.with({ security: delta.security.apply() })
    if (delta.security.credentials.size > 0) this.#requests.logins.onUsersChanged()
    this.#requests.clientQuotas.onQuotas(cluster.image.security.quotas)
    securityBarrier.onApplied(offset)
    this.#requests.server.resume()
  }

  async checkpoints(): Promise<readonly PartitionCheckpoint[]> {
    return this.#storage.host.checkpoints()
  }

  async metrics(): Promise<ShardMetrics> {
    const { env, permissions, topics, config } = this.#context
    const { timers, clock } = env
    return {
      connections: this.#requests.server.connectionCount,
      sentBytes: { ...this.#requests.server.sentBytes },
      logins: this.#requests.logins.counts,
      requests: this.#requests.requestMetrics?.values() ?? [],
      quotas: this.#requests.clientQuotas.metrics(),
      scheduleHolds: this.#requests.scheduleHolds.list(),
      refusals: permissions.denialCount,
      flushTimes: this.#replication.flushTimes,
      loopDelays: this.#eventLoopMonitor.pollDelays(),
      traffic: topics.traffic(),
      formerTraffic: topics.formerTraffic,
      partitions: await buildPartitionTable(this.#storage.host.partitions(), timers),
      unopenedReplicas: this.#storage.host.unopenedCount,
      groupState: this.#requests.coordinators.groupBudget.memoryUsage(),
      transactionState: this.#requests.coordinators.transactionBudget.memoryUsage(),
      producerState: this.#storage.producerBudget.memoryUsage(),
      transactionCounts: {
        ...this.#requests.coordinators.notices.counts,
        droppedProducers: this.#storage.producerBudget.droppedCount,
      },
      shareGroups: this.#requests.shareGroups.metrics(),
      commits: await buildCommitTable(this.#requests.coordinators.storedGroups(), timers, clock.monoMs()),
      transactions: transactionMetrics(
        this.#requests.coordinators.storedTransactions(),
        clock.wallMs(),
        config.transactions.coordinator.maxTimeoutMs,
      ),
    }
  }

  async transitionClients(): Promise<readonly TransitionClient[]> {
    return this.#requests.server.transitionClients()
  }

  listOffsets(request: RequestOf<'ListOffsets'>): Promise<ResponseInputOf<'ListOffsets'>> {
    return this.#requests.brokerRequests.send(this.#context.config.nodeId, 'ListOffsets', request, 0)
  }

  describeShareOffsets(
    request: RequestOf<'DescribeShareGroupOffsets'>,
  ): Promise<ResponseInputOf<'DescribeShareGroupOffsets'>> {
    return this.#requests.brokerRequests.send(
      this.#context.config.nodeId,
      'DescribeShareGroupOffsets',
      request,
      0,
    )
  }

  readWaitingCalls(query: WaitingCallsQuery): Promise<WaitingCalls | null> {
    return readWaitingCalls(this.#requests.brokerRequests, query)
  }

  readSchemas(position: SchemasPosition): Promise<SchemasReadResult> {
    return readSchemas(this.#requests.brokerRequests, position)
  }

  appendSchemas(append: SchemasAppendRequest): Promise<AppendOutcome | null> {
    return appendSchemas(
      this.#context.topics,
      this.#formerSchemasLeaders,
      append,
      this.#context.env.clock.wallMs(),
    )
  }

  async applyRetention(onlyReplicasOn?: readonly NodeId[]): Promise<void> {
    this.#retention.begin(this.#storage.host.partitions(), onlyReplicasOn)
    // Check the producer budget periodically, because a shard with only followers never checks it on a produce request.
    this.#storage.producerBudget.warnIfFull()
    this.#requests.coordinators.makeRoomSoon()
  }

  async dirtiestLog(): Promise<DirtyLog | null> {
    return this.#storage.cleaner.findDirtiestLog()
  }

  cleanLog(partition: TopicPartition): Promise<void> {
    return this.#storage.cleaner.clean(partition)
  }

  scrubLog(step: ScrubStep): Promise<ScrubResult | null> {
    return scrubLog(this.#context.topics, step)
  }

  async storageReport(): Promise<StorageReport> {
    const { host, cleaner, repairCounts } = this.#storage
    const partitions = [...host.partitions()]
    return {
      repairs: { ...repairCounts },
      ranges: partitions.flatMap(({ topic, index, repair }) =>
        repair.listUnrepairedRanges().map((range) => ({ ...range, topic, partition: index })),
      ),
      uncleanablePartitions: partitions.filter((partition) => cleaner.isUncleanable(partition)).length,
    }
  }

  connectPeer(shard: number, port: Port): void {
    this.#requests.peers.connect(shard, this.#context.securityBarrier.guard(port))
  }

  drain(): Promise<void> {
    return this.#requests.drain()
  }

  async close(): Promise<ShardCloseResult> {
    this.#requests.logins.close()
    this.#requests.shareGroups.deadLetterSweep.close()
    this.#requests.shareGroups.partitions.close()
    this.#requests.peers.close()
    this.#logReporter.close()
    this.#replication.stopOutgoingRequests()
    this.#requests.brokerRequests.close()
    const stopped = await this.#storage.close()
    this.#replication.close()
    this.#eventLoopMonitor.close()
    this.#context.deadlines.close()
    return stopped
  }
}
