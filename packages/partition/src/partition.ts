/**
 * The client-facing side of a partition with a replica on this shard: appends in order, reads below the high watermark, and
 * waiting requests. Leadership, commits and replication belong to the replica (`ReplicaDriver`).
 *
 * Owns: the order of appends (validation included), waiting produce requests, the watches of fetches. Must not know:
 * requests, connections, other shards.
 * Invariants: batches reach the log in the order of the `append` calls, and only in the leader epoch that accepted them.
 * The exception is a batch that waits for its transaction's coordinator, which other producers may overtake.
 * Staged bytes stay in the caller's memory until `writeStaged`. That runs before the memory is reused, and before the
 * metadata gives the replica another role.
 */
import { expiryMs, DiskError } from '@millrace/base'
import type { BufferPool, Clock, LeaderEpoch, Logger, NodeId, Offset, Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { PartitionImage } from '@millrace/metadata'
import type { AckError, AckWait, ReplicaRole } from '@millrace/replication'
import type { AbortedTransaction, Log } from '@millrace/storage'
import { ReplicaDriver } from './replica/replica-driver.ts'
import { errorCodeOf } from './replica/replica-error.ts'
import type { ReplicaCheckpoint, ReplicaEvents, ReplicaDependencies } from './replica/replica-dependencies.ts'
import { FailoverGrace, RETRY_SAME_BROKER } from './failover-grace.ts'
import { InternalAppends } from './internal-appends.ts'
import type { PartitionObserver } from './partition-observer.ts'
import { PartitionRetention, type UnfinishedJob } from './partition-retention.ts'
import { PartitionTransactions } from './partition-transactions.ts'
import { batchLimitsAt } from './topic-settings.ts'
import type { TopicSettings } from './topic-settings.ts'
import { TopicTraffic } from './topic-traffic.ts'
import { AcknowledgedEnd } from './acknowledged-end.ts'
import type { Append } from './append.ts'
import { isSchemaError, rejectInvalidBatch } from './batch-rejection.ts'
import { EarlyAppends } from './early-appends.ts'
import type { BatchValidator } from './batch-validator.ts'
import { RemoteLog, type RemoteLogDependencies } from './remote-log.ts'
import type { RepairServices } from './repair/repair-dependencies.ts'
import { ReplicaRepair } from './repair/replica-repair.ts'
import type { SchemaValidator } from './schemas/schema-validator.ts'
import { FetchNotifier, type FetchWatcher } from './fetch-notifier.ts'
import { StagedAppends } from './staged-appends.ts'
import type { StagedWrites } from './staged-writes.ts'
import { ValidationQueue } from './validation-queue.ts'
import type { AsyncValidation, ValidationResult } from './validation-queue.ts'
import { VerificationQueue } from './verification-queue.ts'
import type { WaitingBytes } from './waiting-bytes.ts'
import { WrittenBytes } from './written-bytes.ts'

/** What all partitions of a shard share. */
export interface PartitionDependencies {
  readonly clock: Clock
  readonly stagedWrites: StagedWrites
  readonly validator: BatchValidator
  readonly schemas: SchemaValidator
  readonly waitingBytes: WaitingBytes
  readonly logger: Logger
  readonly replicas: ReplicaDependencies
  readonly repair: RepairServices
  /** If omitted, the partition never uses remote storage. */
  readonly remote?: RemoteLogDependencies
  /** Whether the shard has memory for one more producer. `isKnown`: the log knows the producer from an ended transaction. */
  admitProducer(partition: Partition, append: Append, isKnown: boolean): boolean
  /** Asks the group coordinators. @returns a job at offset Infinity if all are finished; null if that is not known */
  findUnfinishedJob(partition: Partition): Promise<UnfinishedJob | null>
}

export interface PartitionOptions {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly log: Log
  readonly image: PartitionImage
  readonly settings: TopicSettings
  readonly checkpoint: ReplicaCheckpoint
  /** Whether this process has used the log before (see `ReplicaOptions`). */
  readonly resumesEpochs: boolean
  readonly dependencies: PartitionDependencies
  /** Counters shared by the topic's partitions on this shard. Default: unshared counters. */
  readonly traffic?: TopicTraffic
}

export type PartitionRead =
  | { readonly kind: 'ok'; readonly records: Buffer; readonly nextOffset: Offset; release(): void }
  /** `corruptEndOffset` is set if no intact copy of the next records exists. Reads can go on from there. */
  | { readonly kind: 'failed'; readonly errorCode: number; readonly corruptEndOffset?: Offset }

/** A pending acknowledgement. The replica returns it through `onReleased` or `onFailed`. */
type AckWaiter = AckWait & Pick<Append, 'succeed' | 'fail'>

export class Partition implements ReplicaEvents {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly log: Log
  readonly replica: ReplicaDriver
  readonly traffic: TopicTraffic
  readonly own: InternalAppends
  readonly transactions: PartitionTransactions
  readonly remote: RemoteLog | null
  readonly retention: PartitionRetention
  readonly repair: ReplicaRepair
  readonly #dependencies: PartitionDependencies
  readonly #validationQueue: ValidationQueue
  #verificationQueue: VerificationQueue | null = null
  readonly #earlyAppends: EarlyAppends
  readonly #grace: FailoverGrace
  readonly #acknowledged: AcknowledgedEnd
  readonly #staged: StagedAppends
  #image: PartitionImage
  #settings: TopicSettings
  /** Bytes written above the high watermark. They are reported to waiting fetches when the high watermark passes them. */
  readonly #uncommittedBytes = new WrittenBytes()
  readonly #fetchNotifier = new FetchNotifier(this)
  readonly #observers: PartitionObserver[] = []
  #closed = false
  #closeErrorCode: number | null = null

  /** The partition is neither leader nor follower until `start` is called. */
  constructor(options: PartitionOptions) {
    this.topic = options.topic
    this.topicId = options.topicId
    this.index = options.index
    this.log = options.log
    this.#image = options.image
    this.#settings = options.settings
    this.#dependencies = options.dependencies
    this.traffic = options.traffic ?? new TopicTraffic()
    const { clock, logger, replicas, stagedWrites, waitingBytes } = options.dependencies
    this.transactions = new PartitionTransactions(this.log)
    this.own = new InternalAppends(this, this.#uncommittedBytes, logger, clock)
    this.#grace = new FailoverGrace(clock)
    this.#validationQueue = new ValidationQueue(waitingBytes, (append, batch, verdict) => {
      // The ISR may have shrunk while the batch waited.
      const rejection = this.replica.checkAppend(append.requiredAcks)
      if (rejection !== null) return this.#grace.rejectRetriably(append, errorCodeOf(rejection))
      this.#onValidated(append, batch, verdict)
      // Staged batches are normally written after a connection's read. This callback runs outside of any read, so it
      // must schedule the write.
      stagedWrites.scheduleWrite()
    })
    this.#earlyAppends = new EarlyAppends(replicas.deadlines, waitingBytes, (append) =>
      this.#grace.rejectRetriably(
        append,
        this.#closeErrorCode ?? ErrorCode.NOT_LEADER_OR_FOLLOWER,
        this.#notLeaderMessage,
      ),
    )
    this.#acknowledged = new AcknowledgedEnd(replicas.deadlines, () => this.#fetchNotifier.invalidate())
    const { remote } = options.dependencies
    const findUnfinishedJob = () => this.#dependencies.findUnfinishedJob(this)
    this.retention = new PartitionRetention({ partition: this, clock, logger, findUnfinishedJob })
    this.remote = remote === undefined ? null : new RemoteLog(this, remote, this.retention)
    if (this.remote !== null) this.addObserver(this.remote)
    this.replica = new ReplicaDriver({
      ...options,
      recovery: this.remote?.recovery,
      dependencies: replicas,
      traffic: this.traffic,
      events: this,
    })
    const { nodeId, deadlines } = replicas
    this.repair = new ReplicaRepair(this, {
      ...options.dependencies.repair,
      nodeId,
      deadlines,
      clock,
      logger,
      remote,
    })
    this.#staged = new StagedAppends({
      replica: this.replica,
      traffic: this.traffic,
      grace: this.#grace,
      acknowledged: this.#acknowledged,
      unread: this.#uncommittedBytes,
      stagedWrites,
      logger,
      admitProducer: (append, isKnown) => this.#dependencies.admitProducer(this, append, isKnown),
      isFenced: () =>
        remote?.store()?.topicRestores.some(({ fencedId }) => fencedId === this.topicId) === true,
      sequencesStartOffset: () => this.#image.head?.origin?.nextOffset,
    })
  }

  /** Add observers before `start`, or they miss the initial leadership notification. */
  addObserver(observer: PartitionObserver): void {
    this.#observers.push(observer)
  }

  /** Starts the replica as leader or follower, as the metadata says. */
  start(): void {
    this.replica.start()
  }

  /** The partition's state in the metadata. */
  get image(): PartitionImage {
    return this.#image
  }

  get settings(): TopicSettings {
    return this.#settings
  }

  /** The first offset that clients see. The records below `log.logStartOffset` are in remote storage. */
  get logStartOffset(): Offset {
    return this.remote?.logStartOffset ?? this.log.logStartOffset
  }

  /** Whether this replica is the leader and is ready to serve clients. */
  get isLed(): boolean {
    return this.replica.isServing && !this.#closed
  }

  get leaderEpoch(): LeaderEpoch {
    return this.replica.leaderEpoch
  }

  /** End of what consumers may read: what every in-sync replica has. */
  get highWatermark(): Offset {
    return this.replica.highWatermark
  }

  /** End of what consumers with isolation level read_committed may read. `log.oldestOpenTransaction` tells why it lags. */
  get lastStableOffset(): Offset {
    return this.log.lastStableOffset(this.replica.highWatermark)
  }

  /** False while a new leader's high watermark may be below one that its predecessor reported (KIP-207). */
  get isHighWatermarkCurrent(): boolean {
    return this.replica.isHighWatermarkCurrent
  }

  /** `max.message.bytes` */
  get maxBatchBytes(): number {
    return this.#settings.batchLimits.maxBatchBytes
  }

  get isOnlyReplica(): boolean {
    return this.#image.replicas.length === 1
  }

  /** Whether records above the high watermark have been acknowledged to producers. */
  get hasUncommittedAcks(): boolean {
    return this.#acknowledged.endOffset > this.highWatermark
  }

  /**
   * Waits until the high watermark has passed all records that were acknowledged to producers. Use it for requests whose response
   * depends on the partition's end offset.
   * @returns a promise that always resolves, at the latest after a short timeout; null if there is nothing to wait for
   */
  whenReadable(): Promise<void> | null {
    // Write the staged batches first, to include produce requests that arrived in the same socket read.
    this.writeStaged()
    return this.hasUncommittedAcks ? this.#acknowledged.whenReadable(this.isOnlyReplica) : null
  }

  /** Appends one batch. `append` settles when the response can be sent, which is at once if the batch is rejected. */
  append(batch: Buffer, append: Append): void {
    if (!this.isLed) {
      if (!this.#mayLeadSoon || !this.#earlyAppends.tryHold(batch, append))
        this.#grace.rejectRetriably(append, ErrorCode.NOT_LEADER_OR_FOLLOWER, this.#notLeaderMessage)
      return
    }
    if (this.log.failure !== null) return append.fail(ErrorCode.KAFKA_STORAGE_ERROR, this.log.failure.message)
    this.#releaseEarlyAppends()
    const rejection = this.replica.checkAppend(append.requiredAcks)
    if (rejection !== null) {
      append.includesLogStart = rejection === 'NOT_ENOUGH_REPLICAS'
      return this.#grace.rejectRetriably(append, errorCodeOf(rejection))
    }
    const outcome = this.#validate(batch, append.scheduleOwner)
    const isPending = typeof outcome === 'function'
    if (!isPending && this.#validationQueue.isEmpty) return this.#onValidated(append, batch, outcome)
    const validate = isPending ? outcome : () => Promise.resolve(outcome)
    if (this.#validationQueue.push(append, batch, validate)) return
    this.#grace.rejectRetriably(append, RETRY_SAME_BROKER, 'too many batches wait for their validation')
  }

  /** Reads whole batches from `offset`, which must be in the log. `atLeastOneBatch` lets the first exceed `maxBytes`. */
  read(
    offset: Offset,
    maxBytes: number,
    endOffset: Offset,
    atLeastOneBatch: boolean,
    pool: BufferPool,
  ): PartitionRead {
    try {
      const read = this.log.read({ offset, maxBytes, endOffset, atLeastOneBatch, pool, skipsEmpty: true })
      if (read.kind === 'ok') return read
      if (read.kind === 'out-of-range') return { kind: 'failed', errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }
      const lost = this.repair
        .listUnrepairedRanges()
        .find((range) => range.startOffset <= offset && offset < range.endOffset)
      // Tell the reader where the lost range ends, so that it can skip the range. Don't do so if recovery has stopped at
      // corruption, because the records after the range can't be read then either.
      if (lost?.isLost === true && this.log.corruption === null)
        return { kind: 'failed', errorCode: ErrorCode.CORRUPT_MESSAGE, corruptEndOffset: lost.endOffset }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#dependencies.logger.error({ topic: this.topic, partition: this.index, error }, 'read failed')
      this.repair.reportSuspectRange(offset)
    }
    return { kind: 'failed', errorCode: ErrorCode.KAFKA_STORAGE_ERROR }
  }

  /** The aborted transactions that overlap `[from, endOffset)`; null if their index can't be read. */
  abortedTransactions(from: Offset, endOffset: Offset): readonly AbortedTransaction[] | null {
    try {
      return this.log.abortedTransactions(from, endOffset)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#dependencies.logger.error({ topic: this.topic, partition: this.index, error }, 'read failed')
      return null
    }
  }

  /** Writes all staged batches in one call. If that fails, all of their appends fail. */
  writeStaged(): void {
    this.#staged.writeStaged()
  }

  /**
   * Applies a change of the partition's replicas, ISR or leader.
   * @param settings the topic's new settings, or null if unchanged. The caller must also pass them to `reconfigure`.
   */
  update(image: PartitionImage, settings: TopicSettings | null = null): void {
    this.writeStaged()
    const { leaderEpoch } = this.#image
    const { isTiered } = this.replica
    this.#image = image
    this.replica.update(image, settings)
    if (settings === null && this.replica.isTiered !== isTiered) this.replica.reconfigure(this.#settings)
    if (this.replica.isInSync) this.#fetchNotifier.invalidate()
    else this.wakeFetches()
    if (image.leaderEpoch !== leaderEpoch) this.#earlyAppends.reset()
    if (this.isLed) this.#releaseEarlyAppends()
    else if (image.leaderEpoch !== leaderEpoch && image.leader !== this.#nodeId)
      this.#earlyAppends.rejectAll()
  }

  reconfigure(settings: TopicSettings): void {
    this.#settings = settings
    this.replica.reconfigure(settings)
  }

  /**
   * Deletes what the topic's retention allows. An untiered follower deletes only segments below the log start that its
   * leader gave it.
   *
   * As in Kafka, an old active segment rolls on the next append and not here. Rolling it here would leave one segment
   * behind for each import of old records.
   * @param needsSpace whether another replica's disk is full
   */
  applyRetention(needsSpace = false): void {
    if (this.#closed || this.remote?.recovery.isFilling === true) return
    this.retention.apply(needsSpace || this.#dependencies.replicas.isDiskFull?.() === true)
  }

  /** Deletes the segments below `limitOffset` that are past local retention, unless a running backup needs them. */
  deleteExpiredSegments(limitOffset: Offset): void {
    const endOffset = Math.min(limitOffset, this.remote?.keptOffset ?? Infinity) as Offset
    const nowWallMs = expiryMs(this.#dependencies.clock)
    const { logStartOffset } = this.log
    const rule = this.remote?.isTiered === true ? this.#settings.localRetention : undefined
    try {
      this.log.releaseDeletedRecords(this.#dependencies.replicas.isDiskFull?.() === true)
      this.log.applyRetention(nowWallMs, endOffset, rule)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#dependencies.logger.error({ topic: this.topic, partition: this.index, error }, 'retention failed')
    }
    if (this.log.logStartOffset !== logStartOffset) this.#onLocalStartAdvanced()
  }

  /** Drops the local records below `offset`, which is at most the high watermark. */
  advanceLocalStart(offset: Offset): void {
    this.log.advanceLogStart(offset)
    this.#onLocalStartAdvanced()
  }

  #onLocalStartAdvanced(): void {
    this.replica.onLogStartAdvanced()
    this.#fetchNotifier.onOffsetsMoved(this.highWatermark, this.lastStableOffset, 0)
  }

  /**
   * @param timeoutMs how long to wait for the other replicas
   * @returns an error code; NONE once neither a crash nor a leader change can bring the deleted records back
   */
  async deleteRecords(before: Offset, timeoutMs: number): Promise<number> {
    // Raising the start in the metadata hides the records from readers, and leaves them on disk for the backup.
    if (this.remote !== null && (this.remote.isTiered || before > this.remote.keptOffset))
      return this.remote.deleteRecords(before, timeoutMs)
    const stored = new Promise<DiskError | null>((resolve) => this.log.advanceLogStart(before, resolve))
    const followed = new Promise<number>((resolve) => {
      const { deadlines } = this.#dependencies.replicas
      const deadline = deadlines.after(timeoutMs, () => resolve(ErrorCode.REQUEST_TIMED_OUT))
      const settle = (errorCode: number): void => {
        deadlines.cancel(deadline)
        resolve(errorCode)
      }
      const wait: AckWaiter = { endOffset: before, succeed: () => settle(ErrorCode.NONE), fail: settle }
      this.replica.onLogStartAdvanced([wait])
    })
    this.#fetchNotifier.onOffsetsMoved(this.highWatermark, this.lastStableOffset, 0)
    // Delete the records from remote storage too, or a remote log recovery would bring them back.
    const remoteDeletion =
      this.remote?.hasRecordsBelow(before) === true && this.remote.deleteRecords(before, timeoutMs)
    const errorCode = (await stored) === null ? await followed : ErrorCode.KAFKA_STORAGE_ERROR
    return errorCode === ErrorCode.NONE && remoteDeletion !== false ? await remoteDeletion : errorCode
  }

  /** See `FetchNotifier.watch`. */
  watch(watcher: FetchWatcher, bytes: number): void {
    this.#fetchNotifier.watch(watcher, bytes)
  }

  /** Makes the waiting fetches read this partition again. */
  wakeFetches(): void {
    this.#fetchNotifier.wake()
  }

  /** Fails all pending requests with `errorCode`, because this shard no longer has the partition. */
  close(errorCode: number): void {
    if (this.#closed) return
    this.#staged.close()
    this.#closed = true
    this.#closeErrorCode = errorCode
    this.repair.close()
    this.remote?.close()
    this.replica.stop()
    this.#dependencies.schemas.release(this)
    this.#validationQueue.clear((append) => append.fail(errorCode, null))
    this.#verificationQueue?.clear(errorCode)
    this.#earlyAppends.rejectAll()
    this.#acknowledged.reset()
    this.wakeFetches()
  }

  /* ------------------------------------------------ events of the replica */

  onRole(role: ReplicaRole): void {
    this.#grace.onRole(role)
    this.transactions.onRoleChanged()
    this.#verificationQueue?.clear(this.#closeErrorCode ?? ErrorCode.NOT_LEADER_OR_FOLLOWER)
    for (const observer of this.#observers) observer.onLeadershipLost?.()
    if (role === 'leader') return this.#fetchNotifier.invalidate()
    this.#acknowledged.reset()
    this.#validationQueue.clear((append) => append.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER, null))
    this.wakeFetches()
  }

  onServing(): void {
    for (const observer of this.#observers) observer.onLeadershipGained?.()
  }

  onHighWatermark(offset: Offset): void {
    this.#fetchNotifier.onOffsetsMoved(
      offset,
      this.log.lastStableOffset(offset),
      this.#uncommittedBytes.takeBelow(offset),
    )
    this.#acknowledged.onHighWatermark(offset)
    for (const observer of this.#observers) observer.onHighWatermark?.(offset)
  }

  onFetched(endOffset: Offset, bytes: number): void {
    this.traffic.replicationBytesIn += bytes
    this.#uncommittedBytes.add(endOffset, bytes)
  }

  onReleased(waits: readonly AckWait[]): void {
    for (const wait of waits) (wait as AckWaiter).succeed()
  }

  onFailed(waits: readonly AckWait[], error: AckError): void {
    const errorCode = this.#closeErrorCode ?? errorCodeOf(error)
    for (const wait of waits) (wait as AckWaiter).fail(errorCode, null)
  }

  /* ------------------------------------------------ appends */

  get #nodeId(): NodeId {
    return this.#dependencies.replicas.nodeId
  }

  /**
   * Whether this replica can be elected leader, or was just elected. False if it was the leader a moment ago, because appends
   * that arrive then most likely come from clients with stale metadata.
   */
  get #mayLeadSoon(): boolean {
    if (this.#closed || this.log.failure !== null || !this.#image.isr.includes(this.#nodeId)) return false
    return !this.#grace.hasLedRecently
  }

  get #notLeaderMessage(): string | null {
    const isFilling = this.#image.leader === this.#nodeId && this.remote?.recovery.isFilling === true
    return isFilling
      ? 'the leader waits for its records from object storage: see `millrace backup status`'
      : null
  }

  /** Appends the batches that were held until this replica became leader, so that later ones can't overtake them. */
  #releaseEarlyAppends(): void {
    if (this.#earlyAppends.isEmpty) return
    this.#earlyAppends.release((batch, append) => this.append(batch, append))
    this.#dependencies.stagedWrites.scheduleWrite()
  }

  #validate(batch: Buffer, owner: string | null): ValidationResult | AsyncValidation {
    const { validator, schemas, clock } = this.#dependencies
    const { schemaParts } = this.#settings
    const limits = batchLimitsAt(this.#settings, clock.wallMs(), clock.machineMs?.())
    const outcome =
      schemaParts.length > 0
        ? schemas.validate(batch, limits, schemas.acquireSubjects(this, schemaParts))
        : validator.begin(batch, limits, this.#validationQueue.isEmpty)
    return owner === null ? outcome : validator.withOwner(outcome, batch, owner, limits)
  }

  #onValidated(append: Append, batch: Buffer, verdict: ValidationResult): void {
    if (verdict !== null && Buffer.isBuffer(verdict)) this.#onValidated(append, verdict, null)
    else if (verdict === null && append.transaction === null) this.#staged.stage(append, batch)
    else if (verdict === null) (this.#verificationQueue ??= this.#newVerificationQueue()).admit(append, batch)
    else if (verdict instanceof Error) this.#grace.rejectRetriably(append, RETRY_SAME_BROKER, verdict.message)
    // A retry of a stored batch must succeed, even if its schema was deleted or validation was enabled since.
    else if (isSchemaError(verdict) && this.#staged.isDuplicate(append, batch))
      this.#staged.stage(append, batch)
    else rejectInvalidBatch(append, verdict)
  }

  #newVerificationQueue(): VerificationQueue {
    const { waitingBytes, stagedWrites } = this.#dependencies
    return new VerificationQueue({
      isOutOfSequence: (append, batch) => this.#staged.isOutOfSequence(append, batch),
      transactions: this.transactions,
      grace: this.#grace,
      shardBytes: waitingBytes,
      checkReplica: ({ requiredAcks }) => {
        const rejection = this.replica.checkAppend(requiredAcks)
        return rejection === null ? ErrorCode.NONE : errorCodeOf(rejection)
      },
      stage: (append, batch) => this.#staged.stage(append, batch),
      onReleased: () => stagedWrites.scheduleWrite(),
    })
  }
}
