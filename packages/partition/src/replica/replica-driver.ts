/**
 * Drives one replica. It feeds events to the replication state machine (the core), and carries out the effects that the core
 * returns, using the log and `ReplicaDependencies`.
 *
 * Owns: the core, and the order of its events. Must not know: requests, connections, records.
 * Invariants: effects are carried out in order, and before the next event. A completed flush is reported with the generation
 * number that was current when the flush began, so that the core can ignore stale flushes. Nothing happens after `stop`.
 */
import { DiskError, NO_LEADER_EPOCH } from '@millrace/base'
import type { BufferPool, LeaderEpoch, NodeId, Offset, Uuid } from '@millrace/base'
import { isThrottled } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { LeaderRecoveryState, PartitionReplica } from '@millrace/replication'
import type {
  AckWait,
  AlterPartitionResult,
  AppendRejection,
  FetchResult,
  FetchedRecords,
  FlushReport,
  FollowerDescription,
  FollowerFetch,
  ReplicaRole,
  ReplicationConfig,
  ReplicationEffect,
  ReplicationEvent,
} from '@millrace/replication'
import type { Corruption, EarlierProducer, Log } from '@millrace/storage'
import type { Deadline } from '../deadlines.ts'
import type { TopicSettings } from '../topic-settings.ts'
import type { TopicTraffic } from '../topic-traffic.ts'
import { LogTruncations } from './log-truncations.ts'
import { hasPeers, summarizeLog } from './log-summary.ts'
import type { FetchingReplica, ReplicaFetchWaiter, ReplicaRead, ServingReplica } from './replica-fetch.ts'
import type { ReplicaDriverOptions, ReplicaImage } from './replica-driver-options.ts'
import { describeDeclineReason } from './replica-error.ts'
import { ReplicaFlusher } from './replica-flusher.ts'
import type {
  ReplicaCheckpoint,
  ReplicaEvents,
  ReplicaDependencies,
  ReplicaRecovery,
} from './replica-dependencies.ts'
import { bypassesLinger } from './replica-linger.ts'
import { type ReadRange, SharedReads } from './shared-reads.ts'
import { readForFollower } from './replica-read.ts'
import { toReplicationConfig } from './replication-config.ts'
import { WaitingFetches } from './waiting-fetches.ts'

const UNCLEAN_ELECTION_WARNING =
  'this replica leads a partition that recovers from an unclean election. If this is its first leaderEpoch since then, move groups that had read past logEndOffset back, with `millrace group reset-offsets`'
const NO_TOMBSTONES = 0 as Offset
const DISK_FULL_RETRY_MS = 1000
/** The first fetch id is the monotonic time in ms times this factor, so that ids keep rising across shard restarts. */
const FETCH_IDS_PER_MS = 1000
/** A follower counts as having consumers for this long after a consumer's fetch. Longer than a fetch's wait time. */
const READER_TIMEOUT_MS = 30_000

export class ReplicaDriver implements FetchingReplica, ServingReplica {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly log: Log
  readonly #dependencies: ReplicaDependencies
  readonly #events: ReplicaEvents
  readonly #traffic: TopicTraffic | null
  readonly #recovery: ReplicaRecovery | undefined
  readonly #flusher: ReplicaFlusher
  readonly #truncations: LogTruncations
  readonly #reads: SharedReads
  #core: PartitionReplica
  #image: ReplicaImage
  #settings: TopicSettings
  #checkpoint: ReplicaCheckpoint
  readonly #queue: ReplicationEvent[] = []
  /** The event for appends that are written to the log, but not replicated until `replica.linger.ms` has passed. */
  #lingeringAppend: (ReplicationEvent & { readonly kind: 'appended' }) | null = null
  /** Whether this process has used the log before. See `ReplicaOptions.resumesEpochs`. */
  #resumesEpochs: boolean
  #isStepping = false
  #isStopped = false
  /** This replica was elected, and has not emitted the `onServing` event yet. */
  #isServingPending = false
  #reopenDeadline: Deadline | null = null
  #reopensAfterTruncation = false
  /** A flush has been requested since the first records were written. */
  #hasRequestedFlush = false
  /** A log start offset that is not on disk yet. It is kept here so that it survives when the core is replaced. */
  #unflushedStartOffset: Offset | null = null
  #lastConsumerFetchMs: number | null = null
  readonly #waitingFetches = new WaitingFetches()

  constructor(options: ReplicaDriverOptions) {
    this.topic = options.topic
    this.topicId = options.topicId
    this.index = options.index
    this.log = options.log
    this.#dependencies = options.dependencies
    this.#events = options.events
    this.#traffic = options.traffic ?? null
    this.#recovery = options.recovery
    this.#resumesEpochs = options.resumesEpochs
    this.#image = options.image
    this.#settings = options.settings
    this.#checkpoint = options.checkpoint
    this.#flusher = this.#newFlusher()
    this.#truncations = this.#newTruncations()
    this.#reads = new SharedReads(options.log)
    this.#core = this.#newCore()
  }

  /** Becomes leader or follower, as the metadata says. */
  start(): void {
    if (this.#recovery?.maybeStart() === true) return this.#step({ kind: 'stop' })
    this.#resumesEpochs = true
    // `reopen` creates a new state machine, which doesn't know that the log has already failed.
    if (this.log.failure !== null) this.onLogFailed()
    this.#step({ kind: 'metadata', partition: this.#image })
  }

  get role(): ReplicaRole {
    return this.#core.role
  }

  get isLeader(): boolean {
    return this.#core.role === 'leader'
  }

  /**
   * Whether this replica serves clients: it leads and its epoch has begun. A partition's only replica goes on serving the intact
   * part of its log after the log has failed.
   */
  get isServing(): boolean {
    return this.#core.checkLeadership(NO_LEADER_EPOCH) === null || this.isFailedSoleReplica
  }

  get isFailedSoleReplica(): boolean {
    const { nodeId } = this.#dependencies
    return this.log.failure !== null && !this.hasPeers && this.#image.leader === nodeId && !this.#isStopped
  }

  get leaderEpoch(): LeaderEpoch {
    return this.#core.leaderEpoch
  }

  get highWatermark(): Offset {
    return this.#core.highWatermark
  }

  get owedEndOffset(): Offset | null {
    return this.#core.owedEndOffset
  }

  get refusalToLead(): PartitionReplica['refusalToLead'] {
    return this.#core.refusalToLead
  }

  get isInSync(): boolean {
    return this.#image.isr.includes(this.#dependencies.nodeId)
  }

  get isTiered(): boolean {
    return this.#recovery?.isTiered === true
  }

  get isThrottledAsLeader(): boolean {
    return isThrottled(this.#settings.throttledAsLeader, this.index)
  }

  get isThrottledAsFollower(): boolean {
    return isThrottled(this.#settings.throttledAsFollower, this.index)
  }

  get isHighWatermarkCurrent(): boolean {
    return this.#core.isHighWatermarkCurrent || this.isFailedSoleReplica
  }

  /** The followers as this leader sees them; empty if it does not lead. */
  followers(): FollowerDescription[] {
    return this.#core.followers()
  }

  get followersStartOffset(): number {
    return this.#core.followersStartOffset
  }

  readableFollowers(offset: Offset): NodeId[] {
    return this.#core.readableFollowers(offset)
  }

  /**
   * Whether consumers may fetch from this follower. False while the log ends below the high watermark, which a
   * failed write can cause.
   */
  get isReadableFollower(): boolean {
    return this.#core.isReadableFollower && this.highWatermark <= this.log.logEndOffset
  }

  get droppedByLeader(): PartitionReplica['droppedByLeader'] {
    return this.#core.droppedByLeader
  }

  get mayDropAsFollower(): boolean {
    return this.#core.mayDropAsFollower && this.log.failure === null
  }

  get awaitsHighWatermark(): boolean {
    return this.#core.awaitsHighWatermark
  }

  get hasReaders(): boolean {
    return (
      this.#lastConsumerFetchMs !== null &&
      this.#dependencies.clock.monoMs() - this.#lastConsumerFetchMs < READER_TIMEOUT_MS
    )
  }

  /** A consumer fetches from this follower. */
  onFollowerRead(): void {
    this.#lastConsumerFetchMs = this.#dependencies.clock.monoMs()
  }

  get tickNeed(): PartitionReplica['tickNeed'] {
    return this.#core.tickNeed
  }

  get hasUnsentHighWatermark(): boolean {
    return this.#core.hasUnsentHighWatermark
  }

  checkAppend(requiredAcks: number): AppendRejection | null {
    return this.#core.checkAppend(requiredAcks)
  }

  /**
   * Applies a change of the partition's metadata. Staged batches must have been written.
   * @param settings the topic's new settings, or null if unchanged. The caller must also pass them to `reconfigure`.
   */
  update(image: ReplicaImage, settings: TopicSettings | null = null): void {
    const hadPeers = this.hasPeers
    this.#image = image
    if (settings !== null) this.#settings = settings
    // The last other replica was removed, so the corrupt records can't be fetched again. Restart without waiting for them.
    if (hadPeers && !this.hasPeers && this.log.corruption !== null) return this.reopen()
    if (this.#recovery?.needsRecovery === true) return this.reopen()
    this.#step({
      kind: 'metadata',
      partition: image,
      ...(settings !== null && { config: this.#buildConfig() }),
    })
  }

  reconfigure(settings: TopicSettings): void {
    this.#settings = settings
    this.log.updateConfig(settings.logConfig)
    this.#step({ kind: 'config', config: this.#buildConfig() })
    // Records written under the old flush policy may have no flush scheduled.
    if (this.log.recoveryPoint < this.log.logEndOffset) this.#flushByPolicy()
  }

  /** The disk has become full, or has room again. */
  onSpaceChanged(): void {
    this.#step({ kind: 'config', config: this.#buildConfig() })
  }

  /** Called after the leader has written batches. @param lingerBytes their size if replication may be delayed, else null */
  onAppended(waits: readonly AckWait[], lingerBytes: number | null = null): void {
    const { leaderEpoch } = this
    const { linger } = this.#dependencies
    const all = this.#lingeringAppend?.waits.concat(waits) ?? waits
    this.#lingeringAppend = { kind: 'appended', leaderEpoch, endOffset: this.log.logEndOffset, waits: all }
    if (linger === undefined || lingerBytes === null || this.#image.isr.length === 1) this.endLinger()
    else linger.add(this, waits.length, lingerBytes)
    this.#flushByPolicy()
  }

  endLinger(): void {
    const event = this.#lingeringAppend
    this.#lingeringAppend = null
    if (event !== null) this.#step(event)
  }

  /** @param waits released when all in-sync replicas have the new log start offset */
  onLogStartAdvanced(waits: readonly AckWait[] = []): void {
    const { logStartOffset } = this.log
    this.#step({ kind: 'log-start-advanced', logStartOffset, waits })
    // The caller has already raised the log start offset. This call is only needed to notify the state machine once the new
    // offset is durable.
    this.#advanceLogStart(logStartOffset)
  }

  onLogFailed(): void {
    this.#step({ kind: 'log-failed' })
  }

  /** Truncates a follower's log at this corruption, to fetch the rest again. A leader only steps down. */
  resyncFrom({ path, position, offset, reason }: Corruption): void {
    this.log.markCorrupt({ path, position, offset, reason })
    this.#step({ kind: 'damaged', offset })
    for (const awaitsRepair of [false, true])
      this.#step({ kind: 'config', config: { ...this.#buildConfig(), awaitsRepair } })
  }

  tick(): void {
    this.#step({ kind: 'tick' })
  }

  sendHighWatermark(): void {
    this.#step({ kind: 'tell-high-watermark' })
  }

  onAlterPartitionResult(requestId: number, answer: AlterPartitionResult | null): void {
    this.#step({ kind: 'alter-partition-answer', requestId, answer })
  }

  onFetchResult(fetchId: number, answer: FetchResult | null, isLeaderTiered = false): void {
    if (answer !== null && this.#recovery?.shouldDropResponse(answer, isLeaderTiered) === true)
      return this.#recovery.needsRecovery ? this.reopen() : this.onFetchResult(fetchId, null)
    const mayGoOn =
      answer?.kind !== 'records' ||
      answer.records === null ||
      this.log.compaction.tryFollowLeader(answer.droppedTombstonesEnd ?? NO_TOMBSTONES, answer.deletedKeysEnd)
    if (!mayGoOn) answer = { kind: 'deletions-missed', logStartOffset: answer!.logStartOffset }
    this.#step({ kind: 'fetch-answer', fetchId, answer, isLogCommitted: this.#recovery?.isUploaded === true })
  }

  onReplicaFetch(fetch: FollowerFetch, waiter: ReplicaFetchWaiter): void {
    if (this.#waitingFetches.add(fetch, waiter)) this.#step({ kind: 'fetch', fetch })
  }

  onFlushReport(report: FlushReport): void {
    this.#step({ kind: 'flush-report', report })
  }

  onReplicaFetchDropped(replicaId: NodeId, fetchId: number): void {
    if (this.#waitingFetches.take(replicaId, fetchId) !== null)
      this.#step({ kind: 'fetch-dropped', replicaId, fetchId })
  }

  readForReplica(leaderEpoch: LeaderEpoch, range: ReadRange, pool: BufferPool): ReplicaRead {
    if (!this.isLeader || leaderEpoch !== this.leaderEpoch)
      return { kind: 'failed', errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }
    const read = readForFollower(this.#reads, this, this.#dependencies.logger, { leaderEpoch, range, pool })
    if (read.kind === 'ok' && this.#traffic !== null) this.#traffic.replicationBytesOut += read.records.length
    return read
  }

  /** Restarts the replica with a new state machine on the same log, for example because the broker has a new epoch. */
  reopen(): void {
    if (this.#isStopped) return
    // Wait until a pending truncation is durable. A new state machine would not know of it, and could append too early.
    this.#reopensAfterTruncation = this.#truncations.isInProgress
    if (this.#reopensAfterTruncation) return
    this.#stopCore()
    this.#checkpoint = { highWatermark: this.#core.highWatermark, owedEndOffset: this.#core.owedEndOffset }
    this.#core = this.#newCore()
    this.start()
  }

  /** Stops for good, because the replica was removed from this shard or the broker is shutting down. */
  stop(): void {
    if (this.#isStopped) return
    this.#stopCore()
    this.#flusher.stop()
    this.#isStopped = true
  }

  #stopCore(): void {
    this.#step({ kind: 'stop' })
    const { deadlines, ticks } = this.#dependencies
    if (this.#reopenDeadline !== null) deadlines.cancel(this.#reopenDeadline)
    this.#reopenDeadline = null
    this.#waitingFetches.clear()
    ticks.forget(this)
  }

  get #logFields(): { topic: string; partition: number } {
    return { topic: this.topic, partition: this.index }
  }

  get hasPeers(): boolean {
    return hasPeers(this.#image, this.#dependencies.nodeId)
  }

  #newFlusher(): ReplicaFlusher {
    const { log } = this
    const { deadlines, logger } = this.#dependencies
    return new ReplicaFlusher({
      log,
      name: this.#logFields,
      deadlines,
      logger,
      begins: () => {
        const core = this.#core
        const { generation, logEndOffset: endOffset } = core
        const { clock, flushTimes } = this.#dependencies
        const beganAtMs = clock.monoMs()
        return () => {
          flushTimes?.add(clock.monoMs() - beganAtMs)
          if (core === this.#core) this.#step({ kind: 'flushed', generation, endOffset })
        }
      },
      onLogFailed: () => this.onLogFailed(),
    })
  }

  #newTruncations(): LogTruncations {
    const { logger, deadlines } = this.#dependencies
    return new LogTruncations({
      log: this.log,
      name: this.#logFields,
      logger,
      deadlines,
      saveCheckpoint: () => this.#dependencies.saveCheckpoint(this),
      onBegin: () => {
        const core = this.#core
        return () => core === this.#core && !this.#isStopped
      },
      onTruncated: (truncation) => this.#onTruncationEnded({ kind: 'truncated', ...truncation }),
      onLogFailed: () => this.#onTruncationEnded({ kind: 'log-failed' }),
    })
  }

  #onTruncationEnded(event: ReplicationEvent): void {
    if (this.#reopensAfterTruncation) this.reopen()
    else this.#step(event)
  }

  #newCore(): PartitionReplica {
    const { nodeId, brokers, clock, brokerEpoch } = this.#dependencies
    return new PartitionReplica({
      id: nodeId,
      brokerEpoch: brokerEpoch(),
      log: {
        ...summarizeLog(this.log, this.#checkpoint, this.hasPeers),
        isStartFlushed: this.#unflushedStartOffset === null,
      },
      config: this.#buildConfig(),
      brokers,
      firstFetchId: Math.floor(clock.monoMs() * FETCH_IDS_PER_MS),
      resumesEpochs: this.#resumesEpochs,
    })
  }

  #buildConfig(): ReplicationConfig {
    return toReplicationConfig(this.#dependencies, this.#settings, this.isTiered)
  }

  /* ------------------------------------------------ events and effects */

  /** Events that an effect causes are queued until the current event is finished. */
  #step(event: ReplicationEvent): void {
    if (this.#isStopped) return
    if (this.#lingeringAppend !== null && !bypassesLinger(event, this.leaderEpoch)) this.endLinger()
    if (this.#isStepping) {
      this.#queue.push(event)
      return
    }
    this.#isStepping = true
    this.#stepOnce(event)
    while (this.#queue.length > 0) this.#stepOnce(this.#queue.shift()!)
    this.#isStepping = false
    if (this.#isServingPending && this.isLeader && this.isServing) {
      this.#isServingPending = false
      this.#events.onServing()
    }
    this.#dependencies.ticks.reschedule(this)
    if (this.#core.isLeadershipInDoubt) this.#dependencies.onLeadershipInDoubt()
  }

  #stepOnce(event: ReplicationEvent): void {
    for (const effect of this.#core.step(this.#dependencies.clock.monoMs(), event)) this.#applyEffect(effect)
  }

  #applyEffect(effect: ReplicationEffect): void {
    const { fetches, proposals, logger } = this.#dependencies
    switch (effect.kind) {
      case 'role':
        this.#isServingPending = effect.role === 'leader'
        return this.#events.onRole(effect.role)
      case 'refuse-leadership':
        if (this.isFailedSoleReplica) return
        // Don't log a full disk here. The node logs it once for all partitions.
        if (effect.reason !== 'disk-full')
          logger.error({ ...this.#logFields, reason: effect.reason }, describeDeclineReason(effect.reason))
        return proposals.declineLeadership(this, effect.leaderEpoch, effect.reason)
      case 'fault':
        return logger.error(
          { ...this.#logFields, why: effect.why },
          'the replica goes offline to avoid serving wrong data',
        )
      case 'assign-epoch-start':
        if (this.#image.leaderRecoveryState === LeaderRecoveryState.recovering)
          logger.warn(
            { ...this.#logFields, leaderEpoch: effect.leaderEpoch, logEndOffset: effect.startOffset },
            UNCLEAN_ELECTION_WARNING,
          )
        return this.log.assignEpochStart(effect.leaderEpoch)
      case 'flush':
        return this.#flusher.flush()
      case 'append-fetched':
        return this.#appendFetched(effect.records)
      case 'adopt-producers':
        return this.log.producerTransfer.adopt(effect.producers as EarlierProducer[])
      case 'truncate':
        return this.#truncations.truncate(effect)
      case 'restart-log':
        return this.#truncations.restartLog(effect)
      case 'advance-log-start':
        // After a failed write, the new start offset can be past the end of our log.
        if (effect.offset <= this.log.logEndOffset) this.#advanceLogStart(effect.offset)
        return
      case 'high-watermark':
        return this.#events.onHighWatermark(effect.offset)
      case 'release':
        return this.#events.onReleased(effect.waits)
      case 'fail':
        return this.#events.onFailed(effect.waits, effect.error)
      case 'fetch':
        return fetches.fetch(this, effect.leaderId, effect.fetch)
      case 'report-flush':
        return fetches.reportFlush(this, effect.leaderId, effect.fetch)
      case 'cancel-fetch':
        return fetches.cancel(this)
      case 'respond-fetch': {
        const { replicaId, fetchId, reply } = effect
        return this.#waitingFetches.take(replicaId, fetchId)?.respond(this, fetchId, reply)
      }
      case 'alter-partition':
        return proposals.alterPartition(this, effect)
    }
  }

  #appendFetched({ data, endOffset, arrivedMs }: FetchedRecords): void {
    const batches = data as Buffer
    try {
      this.log.appendAsFollower(batches, this.hasReaders, arrivedMs)
      this.log.writeStaged()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return this.#onAppendFailed(error)
    }
    this.#events.onFetched(endOffset, batches.length)
    this.#flushByPolicy()
  }

  /** Flushes as the policies `interval` and `os` require. Under the policy `commit`, the core asks for flushes itself. */
  #flushByPolicy(): void {
    const { flushPolicy, flushMs, flushMessages } = this.#settings
    if (flushPolicy === 'commit') return
    if (this.log.logEndOffset - this.log.recoveryPoint >= flushMessages) return this.#flusher.flush()
    if (flushMs !== null) this.#flusher.flushWithin(flushMs)
    if (flushPolicy !== 'os' || (this.#hasRequestedFlush && !this.log.hasUnflushedSegments)) return
    // Even the policy `os` flushes in two cases. The flush after the first write makes the topic id durable; without
    // it, the records would not be trusted after a power cut. The flush after each full segment shortens recovery,
    // which must scan everything that was not flushed.
    this.#hasRequestedFlush = true
    this.#flusher.flush()
  }

  #advanceLogStart(logStartOffset: Offset): void {
    this.#unflushedStartOffset = logStartOffset
    const isLatest = (): boolean => logStartOffset === this.#unflushedStartOffset && !this.#isStopped
    this.log.advanceLogStart(logStartOffset, (error) => {
      if (!isLatest() || this.log.failure !== null) return
      if (error === null) {
        this.#unflushedStartOffset = null
        return this.#step({ kind: 'log-start-flushed', logStartOffset })
      }
      this.#dependencies.deadlines.after(DISK_FULL_RETRY_MS, () => {
        // Read the start offset again, because the log may have been emptied and started over meanwhile.
        if (isLatest()) this.#advanceLogStart(this.log.logStartOffset)
      })
    })
  }

  /**
   * Handles a failed write of fetched records. The replication state machine assumes that they were written, so it is stopped,
   * and restarted after a delay from the log's real state.
   */
  #onAppendFailed(error: DiskError): void {
    this.#dependencies.logger.error({ ...this.#logFields, error }, 'fetched records could not be written')
    if (this.log.failure !== null) return this.onLogFailed()
    this.#step({ kind: 'stop' })
    this.#reopenDeadline ??= this.#dependencies.deadlines.after(DISK_FULL_RETRY_MS, () => {
      this.#reopenDeadline = null
      this.reopen()
    })
  }
}
