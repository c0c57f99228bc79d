/**
 * A replica of the metadata log: the driver of the core in `@millrace/raft`.
 *
 * Owns: the log's directory, the connections to other replicas, the committed image, and on the leader the image that
 * includes uncommitted records.
 * Must not know: how records are decided, how images are used.
 * Invariants: an image is published only when its records are committed; images are published in record order, each
 * exactly once; the core handles one event at a time, to the end; after a failed write or sync this replica stops,
 * because the state of the disk is unknown.
 */
import { assert, messageOf, NO_NODE, type NodeId, type Offset } from '@millrace/base'
import { MetadataImage, type MetadataRecord } from '@millrace/metadata'
import {
  type RaftEffect,
  type RaftEvent,
  type RaftNode,
  type RaftRequest,
  type RaftResponse,
  type RaftRole,
  raftErrorResponse,
  type VoterSet,
} from '@millrace/raft'
import { AppliedWaits } from './commit/applied-waits.ts'
import { CommitApplier } from './commit/commit-applier.ts'
import { describeQuorum, FetchTimeTable } from './peers/describe-quorum.ts'
import { EffectRunner } from './effect-runner.ts'
import { BootstrapGuard, throwIfDuplicateCluster } from './peers/bootstrap-guard.ts'
import { IMAGE_LEASE_MS, ImageAge } from './commit/image-age.ts'
import { ImagePublisher, type UpdateListener } from './commit/image-publisher.ts'
import { InboundRequests } from './peers/inbound-requests.ts'
import { LeaderAppends } from './commit/leader-appends.ts'
import { LogStore } from './log/log-store.ts'
import { MetadataLogError } from './metadata-log-error.ts'
import type { MetadataQuorumOptions, QuorumLeader } from './metadata-quorum-options.ts'
import { newRaftNode } from './new-raft-node.ts'
import { METADATA_LOG_DIR } from './metadata-topic.ts'
import { NotControllerError } from './not-controller-error.ts'
import type { ResponseCallback } from './peers/peer-connection.ts'
import { PeerConnections } from './peers/peer-connections.ts'
import { createQuorumHandlers, type QuorumHandlers } from './peers/quorum-handlers.ts'
import { type RecoveredLog, recoverMetadataLog } from './log/recovered-log.ts'
import { throwIfMetadataStale, RestoreGuard } from './peers/restore-guard.ts'
import { OnlineRepair } from './repair/online-repair.ts'
import { RepairSource } from './repair/repair-source.ts'
import { SnapshotStore } from './snapshot/snapshot-store.ts'

const CHECK_DISK_ADVICE = 'Whether the last changes are stored is unknown. Check the disk and restart.'
const DIVERGENCE_ADVICE = 'This node stops, because its metadata would diverge from the others.'

type Leadership = Omit<Extract<RaftEffect, { readonly kind: 'leadership' }>, 'kind'>

export class MetadataQuorum {
  /** Request handlers for the controller listener. */
  readonly handlers: QuorumHandlers
  /** @unpublished */
  readonly founding: BootstrapGuard
  readonly #options: MetadataQuorumOptions
  readonly #node: RaftNode
  readonly #store: LogStore
  readonly #snapshots: SnapshotStore
  readonly #publisher: ImagePublisher
  readonly #applier: CommitApplier
  readonly #inbound: InboundRequests
  readonly #peers: PeerConnections
  readonly #runner: EffectRunner
  readonly #repair: OnlineRepair
  readonly #repairSource: RepairSource
  readonly #appends: LeaderAppends
  readonly #appliedWaits: AppliedWaits
  readonly #fetchTimes: FetchTimeTable
  readonly #imageAge: ImageAge
  readonly #leaderListeners = new Set<() => void>()
  #leadership: Leadership
  /** The leadership state last reported to listeners. */
  #announcedLeadership = ''
  readonly #events: RaftEvent[] = []
  #isStepping = false
  #isStarted = false
  #isClosing = false
  #failure: MetadataLogError | null = null

  private constructor(options: MetadataQuorumOptions, recovered: RecoveredLog, empty: MetadataImage) {
    const { env, clusterId, nodeId, config } = options
    const { log, snapshot } = recovered
    this.#options = options
    this.#node = newRaftNode(options, recovered)
    this.#leadership = {
      role: 'unattached',
      leadership: { epoch: this.#node.epoch, leaderId: NO_NODE, leaderEndpoint: null },
      epochStartOffset: null,
    }
    this.#store = new LogStore({
      log,
      files: recovered.files,
      tail: recovered.tail,
      timers: env.timers,
      canVote: options.canVote,
      onFlushed: (generation, endOffset) => this.#dispatch({ kind: 'flushed', generation, endOffset }),
      onFailed: (error) => this.#fail('cluster metadata could not be flushed', error),
    })
    this.#publisher = new ImagePublisher({
      image: snapshot?.image ?? empty,
      onApplied: (offset) => this.#dispatch({ kind: 'applied', offset }),
      onListenerFailed: (error) =>
        this.#fail('committed metadata could not be applied', error, DIVERGENCE_ADVICE),
    })
    this.#applier = new CommitApplier({
      store: this.#store,
      timers: env.timers,
      publisher: this.#publisher,
      voters: snapshot?.voters ?? null,
      onProgress: (bytes) => this.#onUpdateApplied(bytes),
      onUnreadable: (error) => this.#fail('committed metadata could not be read', error, DIVERGENCE_ADVICE),
    })
    this.#snapshots = this.#createSnapshotStore(log.directory, empty)
    this.#inbound = new InboundRequests({
      clusterId,
      notRunningResponse: (request) => this.#buildNotRunningResponse(request),
      onRequest: (id, request) => this.#onRequest(id, request),
      onDropped: (id) => this.#dispatch({ kind: 'request-dropped', id }),
    })
    this.founding = this.#createBootstrapGuard(recovered)
    this.#peers = new PeerConnections({
      env,
      dialNode: options.dialNode,
      logger: env.log,
      clusterId,
      nodeId,
      requestTimeoutMs: config.requestTimeoutMs,
      heldFeatureLevel: config.heldFeatureLevel,
      founding: this.founding,
      committed: () => this.#store.committed,
      // Every replica watches the leader. The leader watches all peers, to notice at once when it loses voters.
      isWatched: (id) => id === this.leader.id || this.#leadership.role === 'leader',
      onGone: (id) => this.#dispatch({ kind: 'peer-gone', id }),
    })
    this.#runner = this.#createRunner(recovered)
    this.#repair = this.#createRepair(recovered, empty)
    this.#repairSource = new RepairSource(this.#node, this.#store)
    this.#appends = this.#createAppends()
    this.#appliedWaits = new AppliedWaits(env.timers)
    this.#fetchTimes = new FetchTimeTable(env.clock)
    this.#imageAge = new ImageAge(env.clock)
    this.handlers = createQuorumHandlers({
      inbound: this.#inbound,
      founding: this.founding,
      restore: this.#createRestoreGuard(),
      requestTimeoutMs: config.requestTimeoutMs,
      describe: (request) => describeQuorum(request, this.#describeIfLeader()),
    })
  }

  /**
   * Recovers log and snapshot. The image starts at the snapshot, because later records may not be committed.
   * @throws MetadataLogError if the only voter has lost records, or a newer version wrote the log; SecondFoundingError,
   * StaleMetadataError, DamagedFileError, DiskError
   * @unpublished
   */
  static async open(options: MetadataQuorumOptions): Promise<MetadataQuorum> {
    const { env, dataDirectory, clusterId, canVote, config } = options
    const empty = MetadataImage.empty(clusterId)
    const directory = `${dataDirectory}/${METADATA_LOG_DIR}`
    throwIfDuplicateCluster(env.disk, directory)
    throwIfMetadataStale(env.disk, directory)
    const recovered = await recoverMetadataLog({
      disk: env.disk,
      clock: env.clock,
      logger: env.log,
      directory,
      segmentBytes: config.segmentBytes,
      empty,
      canVote,
      hasPeers: options.bootstrapVoters.some(({ id }) => id !== options.nodeId),
    })
    return new MetadataQuorum(options, recovered, empty)
  }

  /** Starts taking part in the quorum. */
  start(): void {
    assert(!this.#isStarted && !this.#isClosing, 'a replica of the metadata log is started once')
    this.#isStarted = true
    this.#inbound.open()
    this.#isStepping = true
    this.#runner.run(this.#node.start())
    this.#isStepping = false
    this.#dispatch()
  }

  /* ------------------------------------------------------------ state */

  /** The committed image, as applied here. Its `controllerId` is the last known leader. */
  get image(): MetadataImage {
    return this.#publisher.image
  }

  /** The committed image, and the offset after its last record. */
  current(): { readonly image: MetadataImage; readonly endOffset: Offset } {
    return { image: this.#publisher.image, endOffset: this.#publisher.endOffset }
  }

  /**
   * How long this replica has been unable to confirm that `image` is up to date. The age is 0 until the replica
   * first hears from a leader.
   */
  get imageAgeMs(): number {
    return this.isActive ? 0 : this.#imageAge.ageMs
  }

  /** Whether `image` has every record that was committed `IMAGE_LEASE_MS` ago. */
  get hasImageLease(): boolean {
    this.#confirmLeadership()
    return this.#imageAge.hasCaughtUp && this.#imageAge.ageMs < IMAGE_LEASE_MS
  }

  get leader(): QuorumLeader {
    const { leaderId: id, epoch, leaderEndpoint: endpoint } = this.#leadership.leadership
    return { id, epoch, endpoint }
  }

  /** The newest voter set in the log, or the configured voters if the log has none. */
  get voters(): VoterSet {
    return this.#node.voters
  }

  /**
   * One line that says why the quorum can't rely on this replica's vote yet; null if it can.
   * @unpublished
   */
  get voterNotReadyReason(): string | null {
    if (this.isActive) return null
    if (this.#node.hasLostRecords) return 'catching up: this controller is fetching metadata that was corrupt'
    const { id, epoch } = this.leader
    if (id === NO_NODE) return 'catching up: this controller has found no active controller yet'
    // A new leader knows its high watermark only after it has committed a record of its own epoch.
    if (!this.#imageAge.hasCaughtUp || this.image.position.epoch !== epoch)
      return 'catching up: this controller is still reading the metadata'
    const { nodeId, directoryId } = this.#options
    const isCommitted = this.#applier.voters?.has({ id: nodeId, directoryId }) ?? true
    return this.#node.isVoter && isCommitted ? null : 'this controller is not a voter yet'
  }

  /** Whether this replica is the active controller: it leads, and has applied a voter set and all records of earlier leaders. */
  get isActive(): boolean {
    const { role, epochStartOffset } = this.#leadership
    const isReady = role === 'leader' && this.#failure === null && !this.#isClosing
    if (this.#applier.voters === null) return false
    return isReady && epochStartOffset !== null && this.#publisher.endOffset > epochStartOffset
  }

  /**
   * The image that includes uncommitted appends. The controller computes its next records from it. Only the
   * active controller has one.
   */
  get latestImage(): MetadataImage {
    assert(this.isActive, 'only the active leader has a latest image')
    return this.#appends.latestImage
  }

  /**
   * Calls the listener for every later commit, in order, exactly once. If the listener returns a promise, the commit
   * counts as applied when it resolves; it must not reject. @returns a function that unsubscribes
   */
  subscribe(listener: UpdateListener): () => void {
    return this.#publisher.subscribe(listener)
  }

  /** Calls the listener when leader, epoch or `isActive` changes. @returns a function that unsubscribes */
  onLeaderChange(listener: () => void): () => void {
    this.#leaderListeners.add(listener)
    return () => this.#leaderListeners.delete(listener)
  }

  /**
   * How often this process has found its metadata files corrupt, and how often it has repaired them.
   * @unpublished
   */
  get corruptionCounts(): { readonly found: number; readonly repaired: number } {
    const { found, repaired } = this.#repair
    return { found, repaired: repaired - Number(this.#node.hasLostRecords) }
  }

  /**
   * Verifies and repairs the log, the snapshot, the checkpoints and the quorum state. Ends early if this replica stops.
   * @param throttle is awaited after each read of about 256 KiB
   * @throws what `throttle` throws; a DiskError that does not indicate corruption, such as EMFILE; LogChangedError
   * @unpublished
   */
  async scrub(throttle: (bytes: number) => Promise<void>): Promise<void> {
    assert(this.#isStarted, 'only a started replica is scrubbed')
    await this.#repair.scrub(throttle)
  }

  /* ------------------------------------------------------------ deciding */

  /**
   * Atomically appends records that the caller computed from `latestImage`. The resulting image is published before the promise
   * resolves.
   * @returns the offset of the last record, once all are committed
   * @throws NotControllerError if this replica is not the active controller, or stopped leading before the outcome was known. In
   *   the second case, the next leader may still commit the records.
   * @throws DiskError if the disk is full. Nothing was changed.
   * @throws MetadataLogError if the disk has failed. Every later call throws it too.
   */
  append(records: readonly MetadataRecord[]): Promise<Offset> {
    const committed = Promise.withResolvers<Offset>()
    try {
      if (!this.isActive)
        throw this.#failure ?? new NotControllerError('this node is not the active controller')
      this.#appends.add(records, committed)
      this.#appends.writeQueued()
    } catch (error) {
      committed.reject(error)
    }
    return committed.promise
  }

  /**
   * Waits until all appends so far are committed. Call it before sending a response that is based on `latestImage`.
   * @throws like `append`, if they will never be committed
   */
  settled(): Promise<void> {
    return this.#appends.waitForCommit()
  }

  /**
   * On the leader: waits until all of these replicas have applied the record at `offset`.
   * @returns false after `timeoutMs`, or if this replica is not the leader or stops leading
   */
  whenApplied(offset: Offset, nodes: readonly NodeId[], timeoutMs: number): Promise<boolean> {
    if (this.#leadership.role !== 'leader' || this.#failure !== null) return Promise.resolve(false)
    return this.#appliedWaits.wait(offset, nodes, timeoutMs, this.#node.appliedOffsets())
  }

  /* ------------------------------------------------------------ shutdown */

  /** Hands over leadership and stops running in elections. Resolves when the voters were notified or timed out. */
  async resign(): Promise<void> {
    if (!this.#isStarted || this.#isClosing || this.#failure !== null) return
    this.#dispatch({ kind: 'resign' })
    await new Promise<void>((resolve) => this.#runner.whenResignationSent(resolve))
  }

  /**
   * Waits for the pending flush, then releases everything. Appends with an unknown outcome are rejected.
   * @throws DiskError if something could not be made durable
   */
  async close(): Promise<void> {
    if (this.#isClosing) return
    this.#isClosing = true
    await this.#repair.close()
    let failure: unknown = null
    try {
      if (this.#failure === null) await this.#store.flushNow()
    } catch (error) {
      failure = error
    }
    this.#stop(this.#failure ?? new MetadataLogError('the metadata log is closed'))
    await this.#store.close()
    if (failure !== null) throw failure
  }

  /** Stops all activity, and rejects pending appends with `reason`. */
  #stop(reason: MetadataLogError): void {
    this.#failure = reason
    this.#events.length = 0
    this.#runner.stop()
    void this.#repair.close()
    this.#store.stop()
    this.#applier.close()
    this.#inbound.close()
    this.#peers.close()
    this.#snapshots.close()
    this.#appliedWaits.cancelAll()
    this.#appends.rejectAll(reason)
    this.#announceLeadership()
  }

  /** Halts the node, because records that it has reported as durable may be lost. A restart recovers the log. */
  #fail(problem: string, error: unknown, advice = CHECK_DISK_ADVICE): void {
    if (this.#failure !== null) return
    const cause = messageOf(error)
    const failure = new MetadataLogError(`${problem} (${cause}). ${advice}`)
    this.#options.env.log.error({ error, directory: this.#store.log.directory }, failure.message)
    this.#stop(failure)
    if (!this.#isClosing) this.#options.env.host.halt(failure.message)
  }

  /* ------------------------------------------------------------ events */

  #dispatch(...events: readonly RaftEvent[]): void {
    if (this.#failure !== null || !this.#isStarted) return
    for (const event of events) this.#events.push(event)
    if (this.#isStepping) return
    this.#isStepping = true
    for (let event = this.#events.shift(); event !== undefined; event = this.#events.shift()) {
      this.#runner.run(this.#node.step(event))
      if (event.kind === 'request' && event.request.kind === 'fetch') this.#onFetch(event.request)
      if (event.kind === 'applied') this.#checkAppliedWaits()
    }
    this.#isStepping = false
    this.#runDeferredWork()
  }

  /** Runs the work that had to wait until the core is idle. */
  #runDeferredWork(): void {
    this.#appends.writeQueued()
    this.#announceLeadership()
  }

  #onRequest(id: number, request: RaftRequest): void {
    const effect = this.#repairSource.handleRepairFetch(id, request, this.#runner.isIdle)
    if (effect === null) this.#dispatch({ kind: 'request', id, request })
    else this.#runner.run([effect])
  }

  #send(effect: Extract<RaftEffect, { readonly kind: 'send' }>, onResponse: ResponseCallback): void {
    const { nodeId, env } = this.#options
    const sentAtMs = env.clock.monoMs()
    if (effect.to.id !== nodeId || effect.request.kind !== 'fetch')
      return this.#peers.send(effect, (response) => {
        onResponse(response)
        if (response?.kind === 'fetch')
          this.#imageAge.onFetched(response, this.#publisher.endOffset, sentAtMs)
      })
    const response = this.#repairSource.fetchSetAsideBatches(effect.request)
    env.timers.endOfTurn(() => onResponse(response))
  }

  #onFetch(request: Parameters<FetchTimeTable['onFetch']>[0]): void {
    if (this.#leadership.role !== 'leader') return
    this.#fetchTimes.onFetch(request, this.#node.logEndOffset)
    if (request.epoch === this.#node.epoch && this.voters.has(request.replica))
      this.#imageAge.onVoterFetch(request.replica.id)
    this.#checkAppliedWaits()
  }

  #confirmLeadership(): void {
    if (this.isActive)
      this.#imageAge.onLeading(
        this.#options.nodeId,
        this.voters.voters.map(({ id }) => id),
      )
  }

  #checkAppliedWaits(): void {
    if (!this.#appliedWaits.isEmpty) this.#appliedWaits.onProgress(this.#node.appliedOffsets())
  }

  #onUpdateApplied(appliedBytes: number): void {
    this.#store.onApplied(this.#publisher.endOffset, this.#node.epoch)
    this.#snapshots.onApplied(appliedBytes)
    this.#repairSource.maybeFreeBatches()
    if (!this.#isStepping && this.#runner.isIdle) this.#runDeferredWork()
  }

  #onLeadership({ role, leadership, epochStartOffset }: Leadership): void {
    const wasLeader = this.#leadership.role === 'leader'
    const hasLost = wasLeader && (role !== 'leader' || leadership.epoch !== this.#leadership.leadership.epoch)
    this.#confirmLeadership()
    this.#leadership = { role, leadership, epochStartOffset }
    this.#publisher.setController(leadership.leaderId)
    if (!hasLost) return
    this.#fetchTimes.clear()
    this.#appliedWaits.cancelAll()
    this.#appends.rejectAll(new NotControllerError('the leadership of the metadata quorum was lost'))
  }

  #announceLeadership(): void {
    const { role, leadership } = this.#leadership
    const state = `${role} ${leadership.leaderId} ${leadership.epoch} ${this.isActive}`
    if (state === this.#announcedLeadership) return
    this.#announcedLeadership = state
    this.#logLeadership(role)
    for (const listener of this.#leaderListeners) listener()
  }

  #logLeadership(role: RaftRole): void {
    const { leaderId, epoch } = this.#leadership.leadership
    this.#options.env.log.info({ role, leaderId, epoch, isActive: this.isActive }, 'metadata quorum')
  }

  /* ------------------------------------------------------------ parts */

  #createSnapshotStore(directory: string, empty: MetadataImage): SnapshotStore {
    const { env, config } = this.#options
    return new SnapshotStore({
      disk: env.disk,
      clock: env.clock,
      timers: env.timers,
      logger: env.log,
      directory,
      empty,
      snapshotBytes: config.snapshotBytes,
      snapshotIntervalMs: config.snapshotIntervalMs,
      current: () => ({
        image: this.#publisher.image,
        voters: this.#applier.voters,
        history: this.#store.tail.history.filter(
          ({ startOffset }) => startOffset < this.#publisher.endOffset,
        ),
      }),
      onCreated: (snapshotId) => this.#dispatch({ kind: 'snapshot-created', snapshotId }),
    })
  }

  #createBootstrapGuard({ log, existedAtMs }: RecoveredLog): BootstrapGuard {
    const { env, clusterId } = this.#options
    return new BootstrapGuard({
      env,
      clusterId,
      directory: log.directory,
      voters: () => this.#node.voters,
      existedAtMs: () =>
        (existedAtMs ??= this.#applier.voters === null ? null : this.image.position.timestampMs),
      onSecondFounding: (error) => this.#fail('the cluster exists twice', error, error.remedy),
    })
  }

  #createRestoreGuard(): RestoreGuard {
    return new RestoreGuard({
      ...this.#options,
      store: this.#store,
      leaderEpoch: () =>
        this.#leadership.role === 'leader' && this.#failure === null ? this.leader.epoch : null,
      image: () => this.image,
      resign: () => this.#dispatch({ kind: 'resign' }),
      onStale: (error) => this.#fail('the metadata is stale', error, error.remedy),
    })
  }

  #createRunner({ stateFile }: RecoveredLog): EffectRunner {
    const { env } = this.#options
    return new EffectRunner({
      env,
      logger: env.log,
      store: this.#store,
      stateFile,
      snapshots: this.#snapshots,
      peers: { send: (effect, onResponse) => this.#send(effect, onResponse) },
      inbound: this.#inbound,
      applier: this.#applier,
      dispatch: (...events) => this.#dispatch(...events),
      onLeadership: (effect) => this.#onLeadership(effect),
      onCorrupt: (problem) => this.#repair.onCorrupt(problem),
      onSnapshotRequested: () => this.#repair.onSnapshotRequested(),
      onFailed: (problem, error) => this.#fail(problem, error),
    })
  }

  #createRepair({ stateFile, wasCorrupt }: RecoveredLog, empty: MetadataImage): OnlineRepair {
    return new OnlineRepair({
      env: this.#options.env,
      store: this.#store,
      stateFile,
      snapshots: this.#snapshots,
      runner: this.#runner,
      empty,
      wasCorrupt,
      appliedEndOffset: () => this.#publisher.endOffset,
      generation: () => this.#node.generation,
      dispatch: (...events) => this.#dispatch(...events),
      onFailed: (problem, error) => this.#fail(problem, error),
    })
  }

  #createAppends(): LeaderAppends {
    return new LeaderAppends({
      clock: this.#options.env.clock,
      store: this.#store,
      applier: this.#applier,
      committedImage: () => this.#publisher.image,
      epoch: () => this.leader.epoch,
      isCoreIdle: () => !this.#isStepping && this.#runner.isIdle,
      propose: (recordCount, proposal) => this.#dispatch({ kind: 'propose', recordCount, proposal }),
      onNoSpace: () => this.#dispatch({ kind: 'append-refused' }),
      onDiskFailed: (error) => this.#fail('cluster metadata could not be written', error),
    })
  }

  /** Reports our epoch and no leader, so that the sender can try another replica without waiting for a timeout. */
  #buildNotRunningResponse(request: RaftRequest): RaftResponse {
    const { nodeId: id, directoryId } = this.#options
    const claim = { epoch: this.#node.epoch, leaderId: NO_NODE, leaderEndpoint: null }
    return raftErrorResponse(request, 'NOT_LEADER_OR_FOLLOWER', claim, { id, directoryId })
  }

  #describeIfLeader(): Parameters<typeof describeQuorum>[1] {
    if (this.#leadership.role !== 'leader' || this.#failure !== null) return null
    return {
      description: this.#node.describeQuorum(),
      times: this.#fetchTimes,
      voters: this.#node.voters,
      nowMs: this.#options.env.clock.wallMs(),
    }
  }
}
