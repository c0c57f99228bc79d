/**
 * The broker's main thread. It registers the broker, starts and connects the shards, sends them metadata, restarts dead
 * ones, saves checkpoints, and stops everything in order. No records pass through it.
 *
 * Owns: shards, shard map. Must not know: what a shard does with a request.
 * Invariants: every shard gets every metadata update once, in commit order; a restarted shard first gets the whole image. A
 * request that changes the metadata is answered only when every serving shard has applied the change, or one is blocked.
 */
import { type Endpoint, type Env, type JobRunner, NO_OFFSET, type Offset, type Uuid } from '@millrace/base'
import { describeConfigs, imageRecords, isSecurityRecord } from '@millrace/metadata'
import type { TransitionClient } from '@millrace/net'
import type { MetadataImage, MetadataRecord } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { LeftoverJournals, newEvictorMemory } from '@millrace/storage'
import type { LogDirectory } from '@millrace/storage'
import { ClockMonitor } from '../clock/clock-monitor.ts'
import type { BrokerDependencies } from '../connections.ts'
import type { BrokerConfig, ShardConfig } from '../config.ts'
import { ControllerRoute } from '../controller/controller-route.ts'
import { ControllerLink } from '../controller/controller-link.ts'
import type { ForwardedApi } from '../controller-channel.ts'
import { replicasMax } from '../heap-shares.ts'
import { BrokerStoppedError } from '../lifecycle/broker-registration-error.ts'
import { BrokerLifecycle } from '../lifecycle/broker-lifecycle.ts'
import type { LifecycleState } from '../lifecycle/broker-lifecycle.ts'
import { ShutdownWatch } from '../lifecycle/shutdown-watch.ts'
import type { MetadataUpdate } from '../metadata-publisher.ts'
import { newQuotaMemory } from '@millrace/partition'
import { newBudgetMemory } from '../quotas/shared-budgets.ts'
import { type LimitMemory, newLimitMemory } from '../context/limit-memory.ts'
import { newSecurityMemory, storeSecurityOffset } from '../context/security-barrier.ts'
import { clearCounts } from '../context/shared-counts.ts'
import type { ShardCloseResult, ShardControl } from '../shard/shard-control.ts'
import type { ControllerCall, LeaderLoss, SupervisorCalls } from '../context/supervisor-calls.ts'
import type { SecurityUpdate, ShardStartOptions, ShardUpdate } from '../context/shard-start.ts'
import type { ShardMetrics } from '../shard/shard-metrics.ts'
import type { ScrubResult, ScrubStep, StorageReport } from '../shard/storage-report.ts'
import type { BrokerSessionState } from '../view/cluster-view.ts'
import { CheckpointWriter } from './checkpoint-writer.ts'
import { HealthMonitor } from './health-monitor.ts'
import { Housekeeping } from './housekeeping.ts'
import type { LaunchedShard, ShardLauncher } from './shard-launcher.ts'
import { ShardMap } from './shard-map.ts'
import { ShardPool } from './shard-pool.ts'
import { closeShards, killShards } from './shard-shutdown.ts'
import { ShardSlot } from './shard-slot.ts'
import { isReplicaAssigned, type StrayUsage } from './stray-directories.ts'
import { BrokerPorts } from './broker-ports.ts'
import { PartitionDirectories } from './partition-directories.ts'
import { LazyRegistry } from './lazy-registry.ts'

export interface SupervisorOptions extends BrokerDependencies {
  readonly env: Env
  readonly config: BrokerConfig
  readonly launcher: ShardLauncher
  /** Runs the schema registry's parsing jobs. Default: `env.jobs`. */
  readonly schemaJobs?: JobRunner
}

const ALTER_PARTITION_VERSION = 3
const ALLOCATE_PRODUCER_IDS_VERSION = 0

export class Supervisor {
  readonly registry: LazyRegistry
  readonly healthMonitor: HealthMonitor
  readonly clocks: ClockMonitor
  readonly #options: SupervisorOptions
  readonly #slots: readonly ShardSlot[]
  readonly #pool: ShardPool
  readonly #shardMap: ShardMap
  readonly #checkpoints: CheckpointWriter
  readonly #housekeeping: Housekeeping
  readonly #journals: LeftoverJournals
  readonly #directories: PartitionDirectories
  readonly #ports: BrokerPorts
  readonly #brokerKeys: BrokerConfig['brokerKeys']
  readonly #shardConfig: ShardConfig
  readonly #lifecycle: BrokerLifecycle
  readonly #controller: ControllerLink
  readonly #shutdown: ShutdownWatch
  readonly #quotaMemory = newQuotaMemory()
  readonly #budgetMemory = newBudgetMemory()
  readonly #evictorMemory = newEvictorMemory()
  readonly #limitMemory: LimitMemory
  readonly #securityMemory = newSecurityMemory()
  #securityOffset = 0 as Offset
  #image: MetadataImage
  #unsubscribe: () => void = () => {}
  #sessionState: BrokerSessionState = 'in-session'
  #leaseEndMs = -Infinity
  #starting: Promise<Endpoint> | null = null
  /** False until the shards are launched. Until then, a deleted partition has no shard that would remove its directory. */
  #isPlaced = false
  #isStarted = false

  constructor(options: SupervisorOptions) {
    const { env, config, directory, metadata, quorum } = options
    const { brokerKeys, ...shardConfig } = config
    this.#brokerKeys = brokerKeys
    this.#shardConfig = shardConfig
    this.#limitMemory = newLimitMemory(config.shards)
    const count = Math.max(1, config.shards)
    this.#slots = Array.from({ length: count }, (_, index) => new ShardSlot(index))
    this.healthMonitor = new HealthMonitor(options, this.#slots)
    this.clocks = new ClockMonitor(options, (time) => {
      for (const slot of this.#slots) void slot.callUnqueued((shard) => shard.setTime(time))
    })
    // Heartbeats have their own controller connection, so that a large forwarded request can't delay them.
    const heartbeats = controllerRoute(options, 0)
    this.#lifecycle = new BrokerLifecycle({
      ...options,
      controller: heartbeats,
      health: this.healthMonitor,
      clocks: this.clocks,
      onSession: (isOver) => this.#setSessionState(isOver ? 'session-over' : 'in-session'),
      onLease: (endMs) => this.#extendLease(endMs),
    })
    const route = controllerRoute(options, OLD_CONTROLLER_GRACE_MS)
    this.#controller = new ControllerLink({ env, config, quorum, route })
    this.#options = options
    this.#shutdown = options.shutdown ?? new ShutdownWatch(env, options.flushes)
    this.#shardMap = new ShardMap(config.nodeId, count, replicasMax(config.shardHeapBytes ?? Infinity))
    this.#image = metadata.current().image
    this.#ports = new BrokerPorts(env.net, config, this.#slots)
    const checkpoints = new CheckpointWriter(directory)
    this.#checkpoints = checkpoints
    this.#journals = new LeftoverJournals(env, directory, (log) =>
      isReplicaAssigned(this.#image, config.nodeId, log),
    )
    this.#directories = new PartitionDirectories({
      env,
      config,
      directory,
      checkpoints,
      map: this.#shardMap,
      journals: this.#journals,
      image: () => this.#image,
    })
    this.#housekeeping = new Housekeeping(env, config, this.#slots, checkpoints, this.#directories)
    this.registry = new LazyRegistry(
      {
        env: { ...env, jobs: options.schemaJobs ?? env.jobs },
        config,
        controller: this.#controller,
        image: () => this.#image,
        hasLease: () => env.clock.monoMs() < this.#leaseEndMs,
      },
      this.#slots,
    )
    this.#pool = new ShardPool({
      ...options,
      calls: this.#newCalls(),
      slots: this.#slots,
      ports: this.#ports,
      journals: this.#journals,
      directories: this.#directories,
      startOptions: () => this.#startOptions(),
      catchUp: (slot) => this.#catchUp(slot),
      onEnded: (shard) => clearCounts(this.#limitMemory.counts, shard),
    })
  }

  #newCalls(): SupervisorCalls {
    const options = this.#options
    const checkpoints = this.#checkpoints
    return {
      callRegistry: (call) => this.registry.call(call),
      schemaIds: (subject) => this.registry.idsOf(subject),
      controllerRequest: (call) => this.#controllerRequest(call),
      alterPartition: (request) =>
        this.#controller.requestOnce('AlterPartition', request, ALTER_PARTITION_VERSION),
      allocateProducerIds: (request) =>
        this.#controller.requestOnce('AllocateProducerIds', request, ALLOCATE_PRODUCER_IDS_VERSION),
      alterRemoteState: (request) => this.#controller.requestOnce('AlterRemoteState', request, 0),
      expireGroupConfigs: (request) => this.#controller.requestOnce('ExpireGroupConfigs', request, 0),
      describeConfigs: (request) => this.#describeConfigs(request),
      scrub: async (request) =>
        (await options.scrub?.(request)) ?? { errorCode: ErrorCode.UNSUPPORTED_VERSION },
      describeSecurity: async () => (await options.describeSecurity?.()) ?? null,
      lostFollowers: async () => {
        if (this.#sessionState === 'session-over') this.#setSessionState('replaced')
      },
      writeRefused: async (bytes) => options.space?.onNoSpace(bytes),
      leaderLost: async (loss) => this.#notifyOtherShards(loss),
      saveCheckpoint: (checkpoint) => checkpoints.saveCheckpoint(checkpoint),
      logFailed: (failure) => checkpoints.logFailed(failure),
      forgetPartition: (partition) => checkpoints.forgetPartition(partition),
      directoryRemoved: (removed) => {
        this.#shardMap.directoryRemoved(removed)
        return checkpoints.directoryRemoved(removed)
      },
    }
  }

  /** Why this broker is not serving, in one line; null while it serves. */
  get notServingReason(): string | null {
    const { state } = this.#lifecycle
    if (state !== 'running') return NOT_SERVING_REASONS[state]
    const { stallReason } = this.healthMonitor
    if (stallReason !== null) return stallReason
    if (this.#image.brokers.get(this.#options.config.nodeId)?.fenced !== false)
      return 'fenced: the controller has not heard from this broker for a session'
    for (const { index, crashLoop, crashRemedy } of this.#slots) {
      const deaths = crashLoop.consecutiveCrashes(this.#options.env.clock.monoMs())
      if (deaths > 0)
        return `shard ${index} keeps dying, ${deaths} times in a row: ${crashRemedy ?? 'the log says why'}`
    }
    const downShards = this.#slots.filter(({ isServing }) => !isServing).map(({ index }) => index)
    return downShards.length === 0 ? null : `shard ${downShards.join(', ')} died and is being started again`
  }

  get strayUsage(): StrayUsage {
    return this.#directories.strayUsage
  }

  listOffsets(request: RequestOf<'ListOffsets'>): Promise<ResponseInputOf<'ListOffsets'> | null> {
    return this.callAnyShard((shard) => shard.listOffsets(request))
  }

  /** @returns null while no shard is serving */
  async callAnyShard<Result>(call: (shard: ShardControl) => Promise<Result>): Promise<Result | null> {
    const [slot] = this.healthMonitor.responsiveSlots
    return slot === undefined ? null : await this.healthMonitor.awaitUnlessBlocked(slot.callUnqueued(call))
  }

  async transitionClients(): Promise<TransitionClient[]> {
    const byShard = await this.#callResponsiveShards((shard) => shard.transitionClients())
    return [...byShard.values()].flat()
  }

  async scrubLog(step: ScrubStep): Promise<ScrubResult | null> {
    const owner = this.#shardMap.shardOf(step.topicId, step.partition)
    const slot = this.healthMonitor.responsiveSlots.find(({ index }) => index === owner)
    return (await slot?.callUnqueued((shard) => shard.scrubLog(step))) ?? null
  }

  async storageReports(): Promise<StorageReport[]> {
    return [...(await this.#callResponsiveShards((shard) => shard.storageReport())).values()]
  }

  metrics(): Promise<ReadonlyMap<number, ShardMetrics>> {
    return this.#callResponsiveShards((shard) => shard.metrics())
  }

  /** @returns the responses by shard number. Shards that are blocked or down are left out. */
  async #callResponsiveShards<T>(call: (shard: LaunchedShard) => Promise<T>): Promise<Map<number, T>> {
    const slots = this.healthMonitor.responsiveSlots
    const responses = await Promise.all(
      slots.map((slot) => this.healthMonitor.awaitUnlessBlocked(slot.callUnqueued(call))),
    )
    return new Map(
      responses.flatMap((response, at) => (response === null ? [] : [[slots[at]!.index, response]])),
    )
  }

  /**
   * @returns the address that the broker listens on
   * @throws NetError if it can't listen, BrokerRegistrationError, BrokerStoppedError, or a shard's error at its start
   */
  start(): Promise<Endpoint> {
    this.#starting ??= this.#start()
    return this.#starting
  }

  /** Hands the leaderships over, then drains and closes everything. Aborts an unfinished start. */
  async stop(): Promise<void> {
    if (!this.#isStarted) this.#lifecycle.stop()
    const endpoint = await this.#starting?.catch(() => {
      // The caller of `start` gets the error, and the failed start has closed everything.
      return null
    })
    if (endpoint === undefined || endpoint === null) return
    await this.#lifecycle.shutDown()
    await this.#drainAndClose()
  }

  async #start(): Promise<Endpoint> {
    const { metadata } = this.#options
    this.#unsubscribe = metadata.subscribe((update) => this.#publish(update))
    this.#image = metadata.current().image
    this.#lifecycle.onApplied(this.#image.position.lastOffset)
    try {
      await this.#register()
      await this.#startShards()
      this.#pool.becomeRunning()
      this.#housekeeping.start(this.#image.topics.size > 0)
      this.#options.space?.onChange(() => this.#publishDiskState())
      this.#publishDiskState()
      await this.#lifecycle.unfence()
      await this.#whenMetadataApplied()
    } catch (error) {
      const cause = await this.#pool.causeOf(error)
      await this.#abandonStart(error)
      throw cause
    }
    this.#isStarted = true
    this.healthMonitor.metadata = {
      receivedOffset: () => metadata.current().image.position.lastOffset,
      sentOffset: () => this.#image.position.lastOffset,
    }
    return this.#ports.endpoint
  }

  /** Registers the broker. Afterwards the image has everything that was committed before the registration. */
  async #register(): Promise<void> {
    // Claim the ports first, because the registration announces them before the shards listen.
    await this.#lifecycle.register(await this.#ports.claim())
  }

  async #startShards(): Promise<void> {
    await this.#journals.replay(null)
    const claimed = await this.#directories.setStraysAside(() => () => true)
    this.#shardMap.update(this.#image)
    this.#isPlaced = true
    await this.#pool.open(this.#directories.recoveryCheckpoints(claimed))
    await this.#ports.listen()
    this.#ports.releaseClaims()
  }

  async #abandonStart(error: unknown): Promise<void> {
    const { directory, identity } = this.#options
    const wasRunning = this.#pool.state === 'running'
    this.#pool.state = 'stopping'
    this.#ports.releaseClaims()
    this.#lifecycle.stop()
    if (wasRunning && error instanceof BrokerStoppedError) return this.#drainAndClose()
    this.#housekeeping.stop()
    this.registry.close()
    this.#controller.close()
    this.#unsubscribe()
    // The shards may still write to their logs, and the caller unlocks the data directory afterwards.
    const launched = this.#slots.flatMap(({ shard }) => shard ?? [])
    await this.#shutdown.run('ending the shards', Promise.all(launched.map((shard) => shard.kill())))
    // No log was opened, so the previous clean shutdown still holds: write its marker again.
    if (launched.length === 0 && directory.cleanShutdown) {
      const { brokerEpoch } = this.#lifecycle
      await closeCleanly(directory, brokerEpoch >= 0 ? brokerEpoch : identity.previousBrokerEpoch)
    }
  }

  /** Drains connections, flushes and closes all logs, writes the checkpoints and the clean-shutdown marker. */
  async #drainAndClose(): Promise<void> {
    const { config } = this.#options
    this.#pool.state = 'stopping'
    // Unsubscribe first to avoid a deadlock. A metadata update would queue behind `drain`. But `drain` waits for
    // requests, and a request may be waiting for that update.
    this.#unsubscribe()
    this.#housekeeping.stop()
    this.registry.close()
    const closing = closeShards(this.#slots, {
      watch: this.#shutdown,
      drainTimeoutMs: config.drainTimeoutMs,
      onDrained: () => this.#controller.close(),
    })
    // The threads must end even if a shard fails to close. The next step throws that error.
    await Promise.allSettled([closing])
    await killShards(this.#slots, this.#shutdown)
    await this.#shutdown.run('writing the checkpoints', this.#saveFinalState(await closing))
  }

  async #saveFinalState(closed: readonly ShardCloseResult[]): Promise<void> {
    const { directory, env } = this.#options
    for (const { checkpoints } of closed) this.#checkpoints.stageOffsets(checkpoints)
    await this.clocks.saveCheckpoint()
    if (closed.every(({ clean }) => clean)) {
      await this.#journals.removeAll()
      await closeCleanly(directory, this.#lifecycle.brokerEpoch)
    } else {
      env.log.warn({}, 'not everything could be flushed: the next start will scan the ends of the logs')
      await this.#checkpoints.write()
    }
  }

  #startOptions(): Omit<ShardStartOptions, 'shard' | 'startingPoints' | 'isRestart'> {
    const { position, controllerId } = this.#image
    const placements = this.#shardMap.allPlacements()
    const records = [...imageRecords(this.#image)]
    return {
      config: this.#shardConfig,
      metadata: { records, position, controllerId, placements },
      securityOffset: this.#securityOffset,
      securityMemory: this.#securityMemory,
      time: this.clocks.time,
      quotaMemory: this.#quotaMemory,
      budgetMemory: this.#budgetMemory,
      evictorMemory: this.#evictorMemory,
      limitMemory: this.#limitMemory,
    }
  }

  /** Bypasses the queue, so that `open` follows at once. Until then, the shard would reject forwarded requests for lack of metadata. */
  #catchUp(slot: ShardSlot): void {
    void slot.callUnqueued((shard) => shard.setLeaseEnd(this.#leaseEndMs))
    void slot.callUnqueued((shard) => shard.setSessionState(this.#sessionState))
    void slot.callUnqueued((shard) => shard.setDiskFull(this.#options.space?.isFull ?? false))
  }

  /** Resolves when every shard has applied the update. */
  async #publish({ image, records }: MetadataUpdate): Promise<void> {
    const placements = this.#isPlaced ? this.#shardMap.updateTopics(image, affectedTopicIds(records)) : []
    this.#image = image
    const { position, controllerId } = image
    this.#publishSecurity({ records: records.filter(isSecurityRecord), offset: position.lastOffset })
    const others = records.filter((record) => !isSecurityRecord(record))
    const update: ShardUpdate = { records: others, position, controllerId, placements }
    const published = this.#slots.map((slot) => this.#publishTo(slot, update))
    this.#lifecycle.onImage(image)
    this.#housekeeping.onImage(image)
    await Promise.all(published)
    this.#lifecycle.onApplied(position.lastOffset)
  }

  async #publishTo(slot: ShardSlot, update: ShardUpdate): Promise<void> {
    const onFailed = (error: unknown): void => this.#onPublishFailed(slot, error)
    // A thread may take seconds to start, and the lease would expire meanwhile. A shard without partitions needs no lease, and it
    // applies its queued updates before it listens.
    if (slot.isOpening && this.#shardMap.isEmpty(slot.index))
      void slot.callQueued((shard) => shard.publish(update)).catch(onFailed)
    else await slot.publish(update).catch(onFailed)
  }

  /** No shard serves with the older users and ACLs once this returns. The queue is bypassed, so that a slow call holds no request. */
  #publishSecurity(update: SecurityUpdate): void {
    if (update.records.length === 0) return
    this.#securityOffset = update.offset
    storeSecurityOffset(this.#securityMemory, update.offset)
    for (const slot of this.#slots)
      slot
        .callUnqueued((shard) => shard.publishSecurity(update))
        .catch((error: unknown) => this.#onPublishFailed(slot, error))
  }

  #setSessionState(sessionState: BrokerSessionState): void {
    this.#sessionState = sessionState
    if (sessionState === 'replaced')
      this.#options.env.log.warn({}, 'cut off: no controller responds, and followers have gone')
    for (const slot of this.#slots) void slot.callUnqueued((shard) => shard.setSessionState(sessionState))
  }

  #extendLease(endMs: number): void {
    this.#leaseEndMs = endMs
    // Bypass the shard's call queue, so that a slow call can't delay the renewal until the lease expires.
    for (const slot of this.#slots) void slot.callUnqueued((shard) => shard.setLeaseEnd(endMs))
  }

  #publishDiskState(): void {
    if (this.#pool.state !== 'running') return
    const isFull = this.#options.space?.isFull ?? false
    this.#housekeeping.setDiskFull(isFull)
    for (const slot of this.#slots) void slot.callQueued((shard) => shard.setDiskFull(isFull))
  }

  #notifyOtherShards(loss: LeaderLoss): void {
    for (const slot of this.#slots)
      if (slot.index !== loss.shard) void slot.callQueued((shard) => shard.leaderLost(loss))
  }

  async #controllerRequest<N extends ForwardedApi>({
    api,
    request,
    requester,
  }: ControllerCall<N>): Promise<ResponseInputOf<N>> {
    // Only changes of rights have this field. It is set once for all attempts, so that the controller can tell if they are delayed.
    const fields = request as { readonly knownOffset?: Offset }
    const knownOffset = this.#image.position.lastOffset
    const body = fields.knownOffset === NO_OFFSET ? ({ ...fields, knownOffset } as RequestOf<N>) : request
    const response = await this.#controller.request(api, body, requester)
    await this.#whenMetadataApplied()
    return response
  }

  async #describeConfigs(request: RequestOf<'DescribeConfigs'>): Promise<ResponseInputOf<'DescribeConfigs'>> {
    const { nodeId: id, staticEntries } = this.#options.config
    return describeConfigs(request, this.#image, { id, keys: this.#brokerKeys, staticEntries })
  }

  async #whenMetadataApplied(): Promise<void> {
    const applied = this.#slots.map((slot) => slot.whenMetadataApplied())
    await this.healthMonitor.awaitUnlessBlocked(Promise.all(applied))
  }

  /** A shard that can't apply the metadata must stop serving. */
  #onPublishFailed(slot: ShardSlot, error: unknown): void {
    if (slot.shard === null || this.#pool.state === 'stopping') return
    this.#options.env.log.error({ shard: slot.index, error }, 'a shard could not apply a change of metadata')
    this.#pool.kill(slot, error as Error)
  }
}

const NOT_SERVING_REASONS: Readonly<Record<Exclude<LifecycleState, 'running'>, string>> = {
  starting: 'starting',
  registering: 'not registered: no controller has accepted this broker yet',
  'catching-up': 'registered, but still reading the metadata',
  recovering: 'registered, but still opening its partitions',
  unfencing: 'fenced: the controller has not let this broker serve yet',
  'shutting-down': 'stopping',
  stopped: 'stopping',
}

/**
 * How long requests to the old controller may keep waiting once there is a new one. This only has to cover the network
 * delay. A live controller answers all requests as soon as it loses leadership, usually before the election ends. A
 * stopped or cut-off controller never responds, and a longer wait would only delay clients.
 */
const OLD_CONTROLLER_GRACE_MS = 150

function controllerRoute(options: SupervisorOptions, retireMs: number): ControllerRoute {
  const { env, dialNode, config, quorum, localController } = options
  const { nodeId, heartbeatIntervalMs } = config
  const connectTimeoutMs = 3 * heartbeatIntervalMs
  return new ControllerRoute({ env, dialNode, nodeId, quorum, localController, connectTimeoutMs, retireMs })
}

function affectedTopicIds(records: readonly MetadataRecord[]): Set<Uuid> {
  const topics = new Set<Uuid>()
  for (const record of records) if ('topicId' in record) topics.add(record.topicId)
  return topics
}

function closeCleanly(directory: LogDirectory, brokerEpoch: number): Promise<void> {
  return new Promise((resolve, reject) =>
    directory.close(brokerEpoch, (error) => (error === null ? resolve() : reject(error))),
  )
}
