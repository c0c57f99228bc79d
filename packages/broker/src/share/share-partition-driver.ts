/**
 * Runs one share-partition for one leader epoch: sends its requests to the coordinator, expires its locks, has its dead
 * letters written, and decides which waiting session acquires next.
 *
 * Waiting sessions form a queue. When records are available, only the first is woken. After it has acquired or passed, the next
 * one is woken, as long as records are left. A new fetch queues behind those that wait, so a busy member can't starve the others.
 *
 * Must not know: requests, connections, which shard a session is on.
 * Invariant: while records can be acquired and sessions wait, one of them has been woken or a wake-up is scheduled.
 */
import type { BufferPool, LeaderEpoch, Offset, Timers } from '@millrace/base'
import type { ShareGroupSettings } from '@millrace/metadata'
import type { Deadline, Deadlines, FetchWatcher, Partition } from '@millrace/partition'
import { AcknowledgeType, ErrorCode } from '@millrace/protocol'
import type { BatchCache } from './batch-cache.ts'
import type { AcknowledgementRun, ShareError } from './core/acknowledgements.ts'
import { Acquisition } from './core/acquisition.ts'
import { DeadLetterRounds } from './core/dead-letter-rounds.ts'
import { type ArchivingRun, type InFlightRecords, notAcquiredError } from './core/in-flight-records.ts'
import { type DeliveryTicket, NOT_LEADER, SharePartition } from './core/share-partition.ts'
import type { StateRequest } from './core/share-partition.ts'
import type { DeadLetterWriter } from './dead-letter-writer.ts'
import { findLogBounds, type LogBoundsDependencies } from './log-bounds.ts'
import {
  type AcquireCall,
  type AcquireResult,
  type SessionIdentity,
  shareError,
  type Wake,
} from './share-calls.ts'
import type { ShareMemoryAccount } from './share-memory.ts'
import type { ShareNotices } from './share-notices.ts'
import { ShareReader } from './share-reader.ts'
import type { ShareStateClient, StateKey } from './share-state-client.ts'

export interface DriverDependencies extends LogBoundsDependencies {
  readonly timers: Pick<Timers, 'endOfTurn'>
  readonly deadlines: Deadlines
  readonly pool: BufferPool
  readonly batches: BatchCache
  readonly states: ShareStateClient
  readonly deadLetters: DeadLetterWriter
  readonly memory: ShareMemoryAccount
  readonly notices: ShareNotices
  settingsOf(groupId: string): ShareGroupSettings
  /** Whether this shard still has the partition, in the driver's leader epoch. */
  isCurrent(driver: SharePartitionDriver): boolean
  wake(shard: number, wake: Wake): void
  onClosed(driver: SharePartitionDriver): void
}

/** What is left of a fetch's limits. */
export interface FetchBudget {
  records: number
  bytes: number
  atLeastOneBatch: boolean
}

interface Member extends Omit<SessionIdentity, 'groupId'> {
  readonly ticket: DeliveryTicket
  /** True from a wake-up until the session acquires or passes. */
  isWoken: boolean
}

const EMPTY: AcquireResult = { kind: 'empty' }
const PENDING: AcquireResult = { kind: 'pending' }
/** The lock limit while the shard's memory is short. Members then finish the lowest offsets, which frees ranges. */
const SHORT_MEMORY_LOCKS_MAX = 16

export class SharePartitionDriver {
  readonly groupId: string
  readonly partition: Partition
  readonly key: StateKey
  lastPrincipal: string | null = null
  readonly #dependencies: DriverDependencies
  readonly #core: SharePartition<(error: ShareError | null) => void>
  readonly #rounds = new DeadLetterRounds()
  readonly #reader: ShareReader
  /** The sessions that use the share-partition, by session id. */
  readonly #members = new Map<number, Member>()
  /** The sessions that wait for records, in order of arrival. */
  readonly #queue = new Set<Member>()
  /** The sessions that wait for a response from the coordinator. */
  readonly #blocked = new Set<Member>()
  #watcher: DriverWatcher | null = null
  #deadline: Deadline | null = null
  #countedRanges = 0
  /** The first unfinished record that the log has deleted, until a member is told. */
  #deletedOffset: Offset | null = null
  /** True from `resume` until the coordinator has responded with the state. */
  #isResuming = false
  #shouldWake = false
  #isStepScheduled = false
  #isClosed = false

  constructor(groupId: string, partition: Partition, dependencies: DriverDependencies) {
    const leaderEpoch: LeaderEpoch = partition.image.leaderEpoch
    this.groupId = groupId
    this.partition = partition
    this.key = { topicId: partition.topicId, partition: partition.index, leaderEpoch }
    this.#dependencies = dependencies
    this.#core = new SharePartition(leaderEpoch)
    this.#reader = new ShareReader(partition, dependencies.pool, dependencies.batches)
    dependencies.memory.add('sharePartitions', 1, groupId)
    this.#scheduleStep()
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get acquiredCount(): number {
    return this.#core.records?.acquiredCount ?? 0
  }

  /** Null while the state is not loaded. */
  get inFlight(): Pick<InFlightRecords, 'endOffset' | 'unfinished'> | null {
    return this.#core.records
  }

  /** Whether nothing is being written, neither the state nor dead letters. */
  get isStored(): boolean {
    return this.#core.isStored && !this.#rounds.isInFlight
  }

  /** Whether the stored state may have records that wait for their dead letters. */
  get #mayBeArchiving(): boolean {
    return this.#isResuming || (this.#core.records?.archivingRangeCount ?? 0) > 0
  }

  /** Loads the state although no session fetches, so that its archiving records get their dead letters. */
  resume(): void {
    if (this.#core.records !== null) return
    this.#isResuming = true
    this.#core.newTicket()
    this.#scheduleStep()
  }

  hasSession(sessionId: number): boolean {
    return this.#members.has(sessionId)
  }

  /** Subtracts what it acquires from `budget`. */
  acquire(call: AcquireCall, budget: FetchBudget, settings: ShareGroupSettings): AcquireResult {
    const core = this.#core
    const nowMs = this.#dependencies.clock.monoMs()
    const member = this.#members.get(call.session.sessionId) ?? this.#join(call.session)
    const { isWoken } = member
    member.isWoken = false
    this.#scheduleStep()
    const isReady = core.isReadyFor(member.ticket, nowMs)
    if (core.lastErrorCode === ErrorCode.FENCED_LEADER_EPOCH) return { kind: 'failed', error: NOT_LEADER }
    if (!isReady) return this.#block(member)
    if (budget.records <= 0) {
      this.#shouldWake ||= isWoken
      return EMPTY
    }
    const hasAvailable = this.#hasAvailable(settings)
    // Java's client would throw at this error.
    if (this.#deletedOffset !== null && call.handlesDeliveryLimit) return this.#reportDeleted(member)
    if (hasAvailable) {
      if (!core.mayDeliver(member.ticket, call.fetchId, nowMs)) return this.#block(member)
      const [first = member] = this.#queue
      if (isWoken || !call.mayWait || first === member) {
        const result = this.#read(call, budget, settings, nowMs)
        if (result !== EMPTY) {
          this.#queue.delete(member)
          return result
        }
      } else this.#shouldWake = true
    }
    if (call.mayWait) {
      this.#queue.add(member)
      this.#watch(settings)
    }
    return EMPTY
  }

  /** Applies all of the runs, or none. */
  acknowledge(
    memberId: string,
    runs: readonly AcknowledgementRun[],
  ): ShareError | null | Promise<ShareError | null> {
    const { clock, memory, notices, settingsOf } = this.#dependencies
    const { records } = this.#core
    if (records === null) return notAcquiredError(runs[0]!.firstOffset)
    const settings = settingsOf(this.groupId)
    if (!settings.isRenewEnabled && runs.some(isRenewal))
      return {
        errorCode: ErrorCode.INVALID_RECORD_STATE,
        errorMessage: 'share.renew.acknowledge.enable is false',
      }
    const error = records.checkAcknowledgements(memberId, runs) ?? memory.checkGrowth(records, runs)
    if (error !== null) return error
    const nowMs = clock.monoMs()
    notices.onAcknowledged(runs, records.startOffset)
    const { archived } = records.acknowledge(runs, settings, nowMs + settings.recordLockDurationMs)
    notices.counts.archived += archived
    this.#onRecordsChanged()
    if (runs.every(isRenewal)) return null
    // Wait even if nothing has changed: the offsets may be below a start offset that is not stored yet.
    return new Promise((resolve) => this.#core.awaitCommit(resolve, nowMs))
  }

  /** An estimate. @throws DiskError */
  availableBytes(): number {
    const { log, highWatermark } = this.partition
    const { records } = this.#core
    if (records === null) return Infinity
    const offset = records.nextAvailable() as Offset
    if (offset >= highWatermark) return 0
    // Records that are delivered again, or come from tiered storage, have waited long enough.
    return offset < Math.max(records.endOffset, log.logStartOffset) ? Infinity : log.bytesFrom(offset)
  }

  pass(sessionId: number): void {
    const member = this.#members.get(sessionId)
    if (member !== undefined) member.isWoken = false
    this.#scheduleWake()
  }

  leave({ sessionId, memberId }: Omit<SessionIdentity, 'groupId'>, releasesLocks: boolean): void {
    const { memory, notices, settingsOf } = this.#dependencies
    const member = this.#members.get(sessionId)
    if (member !== undefined) {
      this.#members.delete(sessionId)
      this.#queue.delete(member)
      this.#blocked.delete(member)
      memory.add('members', -1)
    }
    const { records } = this.#core
    // The member's next session inherits its locks (KAFKA-19950).
    const hasSuccessor = (): boolean =>
      [...this.#members.values()].some((other) => other.memberId === memberId)
    if (releasesLocks && records !== null && !hasSuccessor()) {
      const { archived } = records.releaseMember(memberId, settingsOf(this.groupId))
      notices.counts.archived += archived
    }
    this.#onRecordsChanged()
  }

  /** The shard's connections have closed with it. */
  onShardLost(shard: number): void {
    for (const member of this.#members.values()) if (member.shard === shard) this.leave(member, true)
  }

  /** Fails the waiting acknowledgements, and wakes all waiting sessions, which then look the partition up again. */
  close(): void {
    if (this.#isClosed) return
    const { deadlines, memory, onClosed } = this.#dependencies
    this.#isClosed = true
    onClosed(this)
    this.#core.unload(NOT_LEADER)
    this.#reportOutcomes()
    this.#countRanges()
    this.#reader.dropCached()
    this.#watcher?.close()
    if (this.#deadline !== null) deadlines.cancel(this.#deadline)
    memory.add('members', -this.#members.size)
    memory.add('sharePartitions', -1, this.groupId)
    for (const member of [...this.#blocked, ...this.#queue]) this.#wake(member)
  }

  #join({ sessionId, memberId, shard }: SessionIdentity): Member {
    const member = { sessionId, memberId, shard, ticket: this.#core.newTicket(), isWoken: false }
    this.#members.set(sessionId, member)
    this.#dependencies.memory.add('members', 1)
    return member
  }

  /** A fetch waits beyond its own deadline only for a coordinator that has not failed. */
  #block(member: Member): AcquireResult {
    this.#queue.delete(member)
    this.#blocked.add(member)
    return this.#core.lastErrorCode === ErrorCode.NONE ? PENDING : EMPTY
  }

  #reportDeleted(member: Member): AcquireResult {
    const deletedOffset = this.#deletedOffset!
    this.#deletedOffset = null
    this.#queue.delete(member)
    this.#shouldWake = true
    return { kind: 'failed', error: shareError(ErrorCode.OFFSET_OUT_OF_RANGE), deletedOffset }
  }

  #hasAvailable(settings: ShareGroupSettings): boolean {
    const { records } = this.#core
    if (records === null) return false
    const { logStartOffset } = this.partition
    if (logStartOffset > records.startOffset) {
      const firstOffset = records.nextAvailable() as Offset
      if (firstOffset < logStartOffset) this.#deletedOffset ??= firstOffset
      this.#dependencies.notices.onDeleted(this, records.onLogStart(logStartOffset))
    }
    if (records.nextAvailable() >= this.#endOffset(settings)) return false
    if (!this.#dependencies.memory.hasTooManyArchiving(records))
      return records.acquiredCount < this.#locksMax(settings)
    if (this.#rounds.isStuck) this.#dependencies.notices.onStalled(this)
    return false
  }

  #locksMax({ recordLocksMax }: ShareGroupSettings): number {
    return this.#dependencies.memory.isShort ? SHORT_MEMORY_LOCKS_MAX : recordLocksMax
  }

  #endOffset({ isolationLevel }: ShareGroupSettings): Offset {
    return isolationLevel === 'read_committed'
      ? this.partition.lastStableOffset
      : this.partition.highWatermark
  }

  #read(call: AcquireCall, budget: FetchBudget, settings: ShareGroupSettings, nowMs: number): AcquireResult {
    const records: InFlightRecords = this.#core.records!
    const { version } = records
    const { session, client, handlesDeliveryLimit, batchSize } = call
    this.lastPrincipal = client.principal
    const expiresAtMs = nowMs + settings.recordLockDurationMs
    const acquisition = new Acquisition(
      { memberId: session.memberId, client, expiresAtMs, handlesDeliveryLimit, recordCount: 0 },
      {
        maxRecords: budget.records,
        isRecordLimit: call.isRecordLimit || this.#dependencies.memory.isShort,
        batchSize,
        deliveryCountLimit: settings.deliveryCountLimit,
        recordLocksMax: this.#locksMax(settings),
        lockedCount: records.acquiredCount,
      },
    )
    const read = this.#reader.read({
      records,
      acquisition,
      endOffset: this.#endOffset(settings),
      isCommittedOnly: settings.isolationLevel === 'read_committed',
      maxBytes: budget.bytes,
      principal: client.principal,
      atLeastOneBatch: budget.atLeastOneBatch,
    })
    // A read without progress wakes nobody, because the next session would fare no better, unless this response was just full.
    if (acquisition.count > 0 || records.version !== version || !budget.atLeastOneBatch)
      this.#onRecordsChanged()
    if (read === null) return EMPTY
    if ('errorCode' in read) return { kind: 'failed', error: read }
    budget.records -= acquisition.count
    budget.bytes -= read.length
    budget.atLeastOneBatch = false
    this.partition.traffic.bytesOut += read.length
    return { kind: 'acquired', records: read, ranges: acquisition.ranges }
  }

  #watch({ isolationLevel }: ShareGroupSettings): void {
    this.#watcher ??= new DriverWatcher(() => this.#scheduleWake())
    this.#watcher.isCommittedOnly = isolationLevel === 'read_committed'
    this.partition.watch(this.#watcher, 1)
  }

  #onRecordsChanged(): void {
    this.#countRanges()
    this.#scheduleWake()
  }

  #countRanges(): void {
    const count = this.#core.records?.rangeCount ?? 0
    this.#dependencies.memory.add('ranges', count - this.#countedRanges)
    this.#countedRanges = count
  }

  #scheduleWake(): void {
    this.#shouldWake = true
    this.#scheduleStep()
  }

  /** All changes of one event loop turn share a step, and so a write. */
  #scheduleStep(): void {
    if (this.#isStepScheduled) return
    this.#isStepScheduled = true
    this.#dependencies.timers.endOfTurn(this.#step)
  }

  readonly #step = (): void => {
    this.#isStepScheduled = false
    if (this.#isClosed) return
    const core = this.#core
    const { clock, isCurrent } = this.#dependencies
    if (!isCurrent(this)) return this.close()
    const nowMs = clock.monoMs()
    this.#expireLocks(nowMs)
    this.#maybeWriteDeadLetters(nowMs)
    if (this.#shouldWake) this.#wakeNext()
    core.expireWaits(nowMs)
    this.#reportOutcomes()
    this.#countRanges()
    if (this.#isUnused) return this.close()
    this.#reader.dropCached(core.records?.startOffset)
    const request = core.takeRequest(nowMs)
    if (request !== null) void this.#send(request)
    this.#armDeadline(nowMs)
  }

  /** Dead letters that are stuck don't keep a share-partition in memory. `DeadLetterSweep` resumes it later. */
  get #isUnused(): boolean {
    if (this.#members.size > 0 || this.acquiredCount > 0 || !this.isStored) return false
    return !this.#mayBeArchiving || this.#rounds.isStuck || this.#core.lastErrorCode !== ErrorCode.NONE
  }

  #maybeWriteDeadLetters(nowMs: number): void {
    const { notices, settingsOf } = this.#dependencies
    const { records, storedVersion } = this.#core
    if (
      records !== null &&
      records.archivingRangeCount > 0 &&
      settingsOf(this.groupId).deadLetterTopic === 'none'
    ) {
      notices.onDeadLettersDropped(this, this.#rounds.discard(records))
      this.#shouldWake = true
    }
    const runs = this.#rounds.take(records, storedVersion, nowMs)
    if (runs !== null) void this.#writeDeadLetters(runs)
  }

  async #writeDeadLetters(runs: readonly ArchivingRun[]): Promise<void> {
    const { deadLetters, clock } = this.#dependencies
    const outcome = await deadLetters.write(this, runs)
    if (this.#isClosed) return
    this.#rounds.onOutcome(outcome, clock.monoMs())
    this.#onRecordsChanged()
  }

  #expireLocks(nowMs: number): void {
    const { notices, settingsOf } = this.#dependencies
    const { records } = this.#core
    if (records === null || nowMs < records.nextExpiryMs) return
    const { released, archived } = records.expireLocks(nowMs, settingsOf(this.groupId))
    notices.onLocksExpired(released)
    notices.counts.archived += archived
    this.#shouldWake = true
  }

  #wakeNext(): void {
    this.#shouldWake = false
    const [first] = this.#queue
    if (first === undefined) return
    const settings = this.#dependencies.settingsOf(this.groupId)
    this.#watch(settings)
    if (this.#hasAvailable(settings)) this.#wake(first)
  }

  #wake(member: Member): void {
    const { topicId, partition } = this.key
    this.#queue.delete(member)
    this.#blocked.delete(member)
    member.isWoken = true
    this.#dependencies.wake(member.shard, { sessionId: member.sessionId, topicId, partition })
  }

  #reportOutcomes(): void {
    for (const [resolve, error] of this.#core.takeOutcomes()) resolve(error)
  }

  /** A deadline that is too early stays, because one needless step costs less than moving it after each change. */
  #armDeadline(nowMs: number): void {
    const { deadlines } = this.#dependencies
    const { requestDueMs, waitDueMs, records } = this.#core
    const dueMs = Math.min(requestDueMs, waitDueMs, this.#rounds.dueMs, records?.nextExpiryMs ?? Infinity)
    if (dueMs >= (this.#deadline?.dueMs ?? Infinity)) return
    if (this.#deadline !== null) deadlines.cancel(this.#deadline)
    this.#deadline = deadlines.after(Math.max(1, Math.ceil(dueMs - nowMs)), () => {
      this.#deadline = null
      this.#scheduleStep()
    })
  }

  async #send(request: StateRequest): Promise<void> {
    const { states, clock, memory, notices, settingsOf } = this.#dependencies
    const { groupId, key, partition } = this
    const core = this.#core
    const result = await (request.kind === 'write'
      ? states.write(groupId, key, request.state)
      : states.read(groupId, key))
    const bounds =
      request.kind === 'load' && typeof result !== 'number' && !this.#isClosed
        ? await findLogBounds(partition, result, settingsOf(groupId).offsetReset, this.#dependencies)
        : null
    if (this.#isClosed) return
    const nowMs = clock.monoMs()
    const hadRecords = core.records !== null
    if (result === ErrorCode.NONE) core.onWritten()
    else if (typeof result === 'number') core.onFailed(result, nowMs)
    else if (bounds === null) core.onValidated(result, nowMs)
    else if (typeof bounds === 'number') core.onFailed(bounds, nowMs)
    else if (!memory.admitsRanges(result.stateBatches.length)) {
      notices.onMemoryShort(this, memory.usage)
      core.onFailed(ErrorCode.UNKNOWN_SERVER_ERROR, nowMs)
    } else {
      core.onLoaded(result, bounds, nowMs)
      this.#isResuming = false
      // Such a start offset only means "from the beginning", so the deleted records are no loss.
      if (result.startOffset === 0 && result.writtenLeaderEpoch < 0)
        core.records!.onLogStart(partition.logStartOffset)
    }
    notices.onStateResult(this, core.lastErrorCode)
    this.#countRanges()
    this.#reportOutcomes()
    // Without a state, the queued sessions must ask for it to be loaded again.
    const woken =
      hadRecords && core.records === null ? [...this.#blocked, ...this.#queue] : [...this.#blocked]
    for (const member of woken) this.#wake(member)
    this.#scheduleStep()
  }
}

function isRenewal({ type }: AcknowledgementRun): boolean {
  return type === AcknowledgeType.RENEW
}

/** An idle partition keeps its watchers, so a closed one must not refer to the driver. */
class DriverWatcher implements FetchWatcher {
  isCommittedOnly = false
  #listener: (() => void) | null

  constructor(listener: () => void) {
    this.#listener = listener
  }

  get isClosed(): boolean {
    return this.#listener === null
  }

  onChange(): void {
    this.#listener?.()
  }

  close(): void {
    this.#listener = null
  }
}
