/**
 * The hands of one replica: carries out on its log, and through its dependencies, what the replication core decides, and
 * tells the core what happened.
 *
 * Owns: the core, and the order of what happens to it. Must not know: requests, connections, records.
 * Invariants: effects are carried out in their order, and one event's before the next event; a flush counts for the
 * generation that was current when it began; nothing happens after `stop`.
 */
import { DiskError, NO_LEADER_EPOCH } from '@millrace/base'
import type { BufferPool, LeaderEpoch, NodeId, Offset, Uuid } from '@millrace/base'
import { isThrottled } from '@millrace/metadata'
import type { PartitionImage } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { PartitionReplica } from '@millrace/replication'
import type {
  AckWait,
  AlterPartitionAnswer,
  AppendRefusal,
  FetchAnswer,
  FetchedRecords,
  FollowerDescription,
  FollowerFetch,
  PartitionState,
  ReplicaRole,
  ReplicationConfig,
  ReplicationEffect,
  ReplicationEvent,
} from '@millrace/replication'
import type { Log } from '@millrace/storage'
import type { Deadline } from '../deadlines.ts'
import type { TopicSettings } from '../topic-settings.ts'
import type { TopicTraffic } from '../topic-traffic.ts'
import { LogCuts } from './log-cuts.ts'
import { summaryOf } from './log-summary.ts'
import type { FetchingReplica, ReplicaFetchWaiter, ReplicaRead, ServingReplica } from './replica-fetch.ts'
import { ReplicaFlusher } from './replica-flusher.ts'
import type { ReplicaCheckpoint, ReplicaEvents, ReplicaDependencies } from './replica-dependencies.ts'
import { type ReadRange, SharedReads } from './shared-reads.ts'
import { WaitingFetches } from './waiting-fetches.ts'

/** What the core acts on, and who of the replicas is new. */
export type ReplicaImage = PartitionState & Pick<PartitionImage, 'addingReplicas'>

export interface ReplicaDriverOptions {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly log: Log
  readonly image: ReplicaImage
  readonly settings: TopicSettings
  readonly checkpoint: ReplicaCheckpoint
  /** See `ReplicaOptions`. */
  readonly resumesEpochs: boolean
  readonly dependencies: ReplicaDependencies
  readonly events: ReplicaEvents
  readonly traffic?: TopicTraffic
}

const PROPOSAL_BACKOFF_MS = 50
const NO_TOMBSTONES = 0 as Offset
/** A follower whose disk was full tries again. */
const REOPEN_PAUSE_MS = 1000
/** Fetch ids rise over all replicas of a process, restarted shards included: more than one can use in between. */
const FETCH_IDS_PER_MS = 1000

export class ReplicaDriver implements FetchingReplica, ServingReplica {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly log: Log
  readonly #dependencies: ReplicaDependencies
  readonly #events: ReplicaEvents
  readonly #traffic: TopicTraffic | null
  readonly #flusher: ReplicaFlusher
  readonly #cuts: LogCuts
  readonly #reads: SharedReads
  #core: PartitionReplica
  #image: ReplicaImage
  #settings: TopicSettings
  #checkpoint: ReplicaCheckpoint
  readonly #queue: ReplicationEvent[] = []
  #isStepping = false
  #isStopped = false
  /** It was elected, and has not told yet that it serves. */
  #isToServe = false
  #reopening: Deadline | null = null
  #reopensAfterCut = false
  /** A flush was asked for since there are records. */
  #isClaimed = false
  /** Not on disk yet, whichever core has heard of it. */
  #unflushedStartOffset: Offset | null = null
  readonly #waiting = new WaitingFetches()

  constructor(options: ReplicaDriverOptions) {
    this.topic = options.topic
    this.topicId = options.topicId
    this.index = options.index
    this.log = options.log
    this.#dependencies = options.dependencies
    this.#events = options.events
    this.#traffic = options.traffic ?? null
    this.#image = options.image
    this.#settings = options.settings
    this.#checkpoint = options.checkpoint
    this.#flusher = this.#newFlusher()
    this.#cuts = this.#newCuts()
    this.#reads = new SharedReads(options.log)
    this.#core = this.#newCore(options.resumesEpochs)
  }

  /** Takes the role that the metadata gives it. */
  start(): void {
    // A core that takes the place of another has not heard of it.
    if (this.log.failure !== null) this.logFailed()
    this.#step({ kind: 'metadata', partition: this.#image })
  }

  get role(): ReplicaRole {
    return this.#core.role
  }

  get isLeader(): boolean {
    return this.#core.role === 'leader'
  }

  /** It leads, and its epoch has begun; or it is the only replica there is, and what is sound of its log can be read. */
  get isServing(): boolean {
    return this.#core.leaderRefusal(NO_LEADER_EPOCH) === null || this.isStranded
  }

  /** The only replica, whose log has failed: nobody else could lead. */
  get isStranded(): boolean {
    const { nodeId } = this.#dependencies
    return this.log.failure !== null && !this.#hasPeers && this.#image.leader === nodeId && !this.#isStopped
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

  get isInSync(): boolean {
    return this.#image.isr.includes(this.#dependencies.nodeId)
  }

  get isThrottledAsLeader(): boolean {
    return isThrottled(this.#settings.throttledAsLeader, this.index)
  }

  get isThrottledAsFollower(): boolean {
    return isThrottled(this.#settings.throttledAsFollower, this.index)
  }

  get isHighWatermarkCurrent(): boolean {
    return this.#core.isHighWatermarkCurrent || this.isStranded
  }

  /** As their leader sees them; none elsewhere. */
  followers(): FollowerDescription[] {
    return this.#core.followers()
  }

  get wantsTick(): boolean {
    return this.#core.wantsTick
  }

  get hasUntoldHighWatermark(): boolean {
    return this.#core.hasUntoldHighWatermark
  }

  appendRefusal(requiredAcks: number): AppendRefusal | null {
    return this.#core.appendRefusal(requiredAcks)
  }

  /**
   * The metadata has another state of the partition. What is staged must have been written.
   * @param settings that came with it, to be told to `reconfigure` as well; null: they are as they were
   */
  update(image: ReplicaImage, settings: TopicSettings | null = null): void {
    const hadPeers = this.#hasPeers
    this.#image = image
    if (settings !== null) this.#settings = settings
    // Nobody has what is damaged here any more.
    if (hadPeers && !this.#hasPeers && this.log.corruption !== null) return this.reopen()
    this.#step({ kind: 'metadata', partition: image, ...(settings !== null && { config: this.#config() }) })
  }

  reconfigure(settings: TopicSettings): void {
    this.#settings = settings
    this.log.updateConfig(settings.logConfig)
    this.#step({ kind: 'config', config: this.#config() })
    // What came under another policy may not be due at all.
    if (this.log.recoveryPoint < this.log.logEndOffset) this.#flushByPolicy()
  }

  /** The disk has become full, or has room again. */
  onSpaceChanged(): void {
    this.#step({ kind: 'config', config: this.#config() })
  }

  /** Batches were written as leader, up to the log's end. */
  appended(waits: readonly AckWait[]): void {
    const { leaderEpoch } = this
    this.#step({ kind: 'appended', leaderEpoch, endOffset: this.log.logEndOffset, waits })
    this.#flushByPolicy()
  }

  /** @param waits for all that are in sync to follow */
  logStartAdvanced(waits: readonly AckWait[] = []): void {
    const { logStartOffset } = this.log
    this.#step({ kind: 'log-start-advanced', logStartOffset, waits })
    // It is on its way to the disk: this tells when it is there.
    this.#advanceLogStart(logStartOffset)
  }

  logFailed(): void {
    this.#step({ kind: 'log-failed' })
  }

  /** A read found damage. An only replica has nobody to get it from again, and goes on with what is sound. */
  damaged(offset: Offset): void {
    if (this.#hasPeers) this.#step({ kind: 'damaged', offset })
  }

  tick(): void {
    this.#step({ kind: 'tick' })
  }

  tellHighWatermark(): void {
    this.#step({ kind: 'tell-high-watermark' })
  }

  onAlterPartitionAnswer(requestId: number, answer: AlterPartitionAnswer | null): void {
    this.#step({ kind: 'alter-partition-answer', requestId, answer })
  }

  onFetchAnswer(fetchId: number, answer: FetchAnswer | null): void {
    const mayGoOn =
      answer?.kind !== 'records' ||
      answer.records === null ||
      this.log.mayFollow(answer.droppedTombstonesEnd ?? NO_TOMBSTONES)
    if (mayGoOn) return this.#step({ kind: 'fetch-answer', fetchId, answer })
    const { logStartOffset } = answer
    this.#step({ kind: 'fetch-answer', fetchId, answer: { kind: 'deletions-missed', logStartOffset } })
  }

  onReplicaFetch(fetch: FollowerFetch, waiter: ReplicaFetchWaiter): void {
    if (this.#waiting.add(fetch, waiter)) this.#step({ kind: 'fetch', fetch })
  }

  onReplicaFetchDropped(replicaId: NodeId, fetchId: number): void {
    if (this.#waiting.take(replicaId, fetchId) !== null)
      this.#step({ kind: 'fetch-dropped', replicaId, fetchId })
  }

  readForReplica(leaderEpoch: LeaderEpoch, range: ReadRange, pool: BufferPool): ReplicaRead {
    if (!this.isLeader || leaderEpoch !== this.leaderEpoch)
      return { kind: 'failed', errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }
    const { corruption: known } = this.log
    try {
      const read = this.#reads.read(leaderEpoch, range, pool)
      if (read.kind === 'ok') {
        if (this.#traffic !== null) this.#traffic.replicationBytesOut += read.records.length
        const { droppedTombstonesEnd } = this.log
        return { kind: 'ok', records: read.records, droppedTombstonesEnd, release: () => read.release() }
      }
      if (read.kind === 'out-of-range') return { kind: 'failed', errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }
      // A new replica of a damaged one asks again and again.
      if (read.corruption !== known)
        this.#dependencies.logger.error({ ...read.corruption }, 'corrupt batch, not replicated')
      this.damaged(read.corruption.offset)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#dependencies.logger.error({ ...this.#name, error }, 'read failed')
    }
    return { kind: 'failed', errorCode: ErrorCode.KAFKA_STORAGE_ERROR }
  }

  /** Another process of this broker has its place in the cluster, by its epoch: the replica begins anew with its log. */
  reopen(): void {
    if (this.#isStopped) return
    // Nothing can be appended before the cut is on disk, and only this core knows of it.
    this.#reopensAfterCut = this.#cuts.isUnderWay
    if (this.#reopensAfterCut) return
    this.#quit()
    this.#checkpoint = { highWatermark: this.#core.highWatermark, owedEndOffset: this.#core.owedEndOffset }
    this.#core = this.#newCore(true)
    this.start()
  }

  /** The replica is no longer here, or the broker stops. */
  stop(): void {
    if (this.#isStopped) return
    this.#quit()
    this.#flusher.stop()
    this.#isStopped = true
  }

  #quit(): void {
    this.#step({ kind: 'stop' })
    const { deadlines, ticks } = this.#dependencies
    if (this.#reopening !== null) deadlines.cancel(this.#reopening)
    this.#reopening = null
    this.#waiting.clear()
    ticks.forget(this)
  }

  get #name(): { topic: string; partition: number } {
    return { topic: this.topic, partition: this.index }
  }

  /** Others may have what this log lacks: not those that are being added, before they are in sync. */
  get #hasPeers(): boolean {
    const { replicas, isr, addingReplicas } = this.#image
    const { nodeId } = this.#dependencies
    return replicas.some((id) => id !== nodeId && (isr.includes(id) || !addingReplicas.includes(id)))
  }

  #newFlusher(): ReplicaFlusher {
    const { log } = this
    const { deadlines, logger } = this.#dependencies
    return new ReplicaFlusher({
      log,
      name: this.#name,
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
      onLogFailed: () => this.logFailed(),
    })
  }

  #newCuts(): LogCuts {
    const { logger, deadlines } = this.#dependencies
    return new LogCuts({
      log: this.log,
      name: this.#name,
      logger,
      deadlines,
      saveCheckpoint: () => this.#dependencies.saveCheckpoint(this),
      begins: () => {
        const core = this.#core
        return () => core === this.#core && !this.#isStopped
      },
      onCut: (cut) => this.#onCutEnded({ kind: 'truncated', ...cut }),
      onLogFailed: () => this.#onCutEnded({ kind: 'log-failed' }),
    })
  }

  #onCutEnded(event: ReplicationEvent): void {
    if (this.#reopensAfterCut) this.reopen()
    else this.#step(event)
  }

  #newCore(resumesEpochs: boolean): PartitionReplica {
    const { nodeId, brokers, clock, brokerEpoch } = this.#dependencies
    return new PartitionReplica({
      id: nodeId,
      brokerEpoch: brokerEpoch(),
      log: {
        ...summaryOf(this.log, this.#checkpoint, this.#hasPeers),
        isStartFlushed: this.#unflushedStartOffset === null,
      },
      config: this.#config(),
      brokers,
      firstFetchId: Math.floor(clock.monoMs() * FETCH_IDS_PER_MS),
      resumesEpochs,
    })
  }

  #config(): ReplicationConfig {
    const { flushPolicy, minInsyncReplicas } = this.#settings
    const { replicaLagTimeMaxMs } = this.#dependencies
    const isDiskFull = this.#dependencies.isDiskFull?.() ?? false
    return {
      flushPolicy,
      minInsyncReplicas,
      replicaLagTimeMaxMs,
      isDiskFull,
      proposalBackoffMs: PROPOSAL_BACKOFF_MS,
    }
  }

  /* ------------------------------------------------ events and effects */

  /** What an effect leads to while it is carried out waits for its turn. */
  #step(event: ReplicationEvent): void {
    if (this.#isStopped) return
    if (this.#isStepping) {
      this.#queue.push(event)
      return
    }
    this.#isStepping = true
    this.#stepOnce(event)
    while (this.#queue.length > 0) this.#stepOnce(this.#queue.shift()!)
    this.#isStepping = false
    if (this.#isToServe && this.isLeader && this.isServing) {
      this.#isToServe = false
      this.#events.onServing()
    }
    this.#dependencies.ticks.consider(this)
    if (this.#core.isDoubted) this.#dependencies.onDoubted()
  }

  #stepOnce(event: ReplicationEvent): void {
    for (const effect of this.#core.step(this.#dependencies.clock.monoMs(), event)) this.#carryOut(effect)
  }

  #carryOut(effect: ReplicationEffect): void {
    const { fetches, proposals, logger } = this.#dependencies
    switch (effect.kind) {
      case 'role':
        this.#isToServe = effect.role === 'leader'
        return this.#events.onRole(effect.role)
      case 'refuse-leadership':
        if (this.isStranded) return
        // The node reports a full disk once, for all its partitions.
        if (effect.reason !== 'disk-full')
          logger.error({ ...this.#name, reason: effect.reason }, 'this replica must not lead')
        return proposals.refuseLeadership(this, effect.leaderEpoch, effect.reason)
      case 'fault':
        return logger.error({ ...this.#name, why: effect.why }, 'the replica stops rather than lies')
      case 'assign-epoch-start':
        return this.log.assignEpochStart(effect.leaderEpoch)
      case 'flush':
        return this.#flusher.flush()
      case 'append-fetched':
        return this.#appendFetched(effect.records)
      case 'truncate':
        return this.#cuts.truncate(effect)
      case 'restart-log':
        return this.#cuts.restart(effect)
      case 'advance-log-start':
        // Else the records in which it lies could not be written.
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
      case 'cancel-fetch':
        return fetches.cancel(this)
      case 'respond-fetch': {
        const { replicaId, fetchId, reply } = effect
        return this.#waiting.take(replicaId, fetchId)?.respond(this, fetchId, reply)
      }
      case 'alter-partition':
        return proposals.alterPartition(this, effect)
    }
  }

  #appendFetched({ data, endOffset }: FetchedRecords): void {
    const batches = data as Buffer
    try {
      this.log.appendAsFollower(batches)
      this.log.writeStaged()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return this.#onAppendFailed(error)
    }
    this.#events.onFetched(endOffset, batches.length)
    this.#flushByPolicy()
  }

  /** Those that are flushed to be acknowledged the core sees to. */
  #flushByPolicy(): void {
    const { flushPolicy, flushMs } = this.#settings
    if (flushPolicy === 'interval') this.#flusher.flushWithin(flushMs)
    if (flushPolicy !== 'os' || (this.#isClaimed && !this.log.hasUnflushedSegments)) return
    // By any policy: records in a folder that does not say durably whose they are nobody believes after a power cut, and a
    // broker that was killed reads all again that was not flushed.
    this.#isClaimed = true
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
      this.#dependencies.deadlines.after(REOPEN_PAUSE_MS, () => {
        // Meanwhile the log may have begun anew.
        if (isLatest()) this.#advanceLogStart(this.log.logStartOffset)
      })
    })
  }

  /** The core counts on what could not be written, so it begins anew with what is there. */
  #onAppendFailed(error: DiskError): void {
    this.#dependencies.logger.error({ ...this.#name, error }, 'what was fetched could not be written')
    if (this.log.failure !== null) return this.logFailed()
    this.#step({ kind: 'stop' })
    this.#reopening ??= this.#dependencies.deadlines.after(REOPEN_PAUSE_MS, () => {
      this.#reopening = null
      this.reopen()
    })
  }
}
