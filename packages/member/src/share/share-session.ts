/**
 * A member's share session with one broker, for one priority level: its epoch, its partitions, its acquisition locks and their acknowledgements.
 *
 * Must not know: other brokers, record bytes, connections.
 * Invariants: at most one request is in flight. Every lock ends exactly once, either confirmed or lost. A lock is reported lost
 * no later than the broker lets it expire.
 */
import { assert, getOrInsert } from '@millrace/base'
import type { Offset, Uuid } from '@millrace/base'
import { AcknowledgeType, ErrorCode, ShareSessionEpoch } from '@millrace/protocol'
import type { AcquisitionLock, LockLoss, SharePartition } from './acquisition-lock.ts'

interface AcknowledgementBatch {
  readonly firstOffset: Offset
  lastOffset: Offset
  readonly acknowledgeTypes: [number]
}

export interface ShareRequest {
  readonly nodeId: number
  readonly level: number
  readonly shareSessionEpoch: number
  readonly isRenewAck: boolean
  readonly topics: {
    readonly topicId: Uuid
    readonly partitions: {
      readonly partitionIndex: number
      readonly acknowledgementBatches: AcknowledgementBatch[]
    }[]
  }[]
  /** The further fields of a ShareFetch; null for a ShareAcknowledge. */
  readonly fetch: {
    readonly maxRecords: number
    readonly maxWaitMs: number
    readonly forgottenTopicsData: { readonly topicId: Uuid; readonly partitions: number[] }[]
  } | null
}

/** @param loss null if the broker has confirmed the lock's acknowledgement */
export type OnLockEnded = (lock: AcquisitionLock, loss: LockLoss | null) => void

interface SentRequest {
  readonly sentAtMs: number
  readonly maxRecords: number
  readonly maxWaitMs: number
  /** Whether the request is an idle fetch, which reserves no place. */
  isIdle: boolean
  readonly overdueAtMs: number
  /** By partition key. */
  readonly locks: ReadonlyMap<string, readonly AcquisitionLock[]>
  readonly renewed: ReadonlySet<AcquisitionLock>
}

/**
 * A request with acknowledgements waits for the broker's disk, and blocks the session meanwhile. So while there is a backlog, they
 * are collected for this long, or up to this count.
 */
const LINGER_MS = 25
const LINGER_COUNT_MAX = 500
/** If a response is this late, the places that its fetch has reserved go to other brokers. */
const OVERDUE_AFTER_MS = 1000
const RETRY_BACKOFF_MS = 100
const INT32_MAX = 2 ** 31 - 1
/** After these errors, the broker no longer has any of the partition's locks. */
const LEADERSHIP_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
])

export class ShareSession {
  readonly nodeId: number
  readonly level: number
  /** Whether the last fetch acquired records. */
  hasBacklog = false
  /** Orders the sessions by their last fetch. */
  fetchTurn = 0
  fetchedAtMs = -Infinity
  /** No request is sent before this time. */
  retryAtMs = -Infinity
  /** Every fetch response replaces this default of Kafka. */
  lockTimeoutMs = 30_000
  readonly #onLockEnded: OnLockEnded
  /** The leader of each partition that the member fetches from, by key. */
  #leaders: ReadonlyMap<string, number> = new Map()
  #epoch: number = ShareSessionEpoch.OPEN
  #sent: SentRequest | null = null
  /** The partitions to fetch from, and those that the broker's side of the session has; by key. */
  #wanted: ReadonlyMap<string, SharePartition> = new Map()
  #known: ReadonlyMap<string, SharePartition> = new Map()
  readonly #locksByPartition = new Map<string, Map<number, AcquisitionLock>>()
  /** All locks, by ascending `renewedAtMs`. */
  readonly #locks = new Set<AcquisitionLock>()
  /** The locks whose acknowledgement is not in flight. */
  readonly #unsent = new Set<AcquisitionLock>()
  /**
   * A broker rejects all of a partition's acknowledgements if one lock is gone, and doesn't say which. The locks of such a request
   * wait here, and are sent one at a time.
   */
  readonly #doubtful = new Set<AcquisitionLock>()
  #flushAtMs = Infinity
  #acquiredAtMs = -Infinity

  constructor(nodeId: number, level: number, onLockEnded: OnLockEnded) {
    this.nodeId = nodeId
    this.level = level
    this.#onLockEnded = onLockEnded
  }

  get isBusy(): boolean {
    return this.#sent !== null
  }

  get isOpen(): boolean {
    return this.#epoch !== ShareSessionEpoch.OPEN
  }

  /** Whether an idle fetch is in flight. The session then has no locks, so ending it costs at most the delivery of a record that is on its way. */
  get isIdle(): boolean {
    return this.#sent?.isIdle === true
  }

  /** Whether the partitions have changed since the last fetch. */
  get isOutdated(): boolean {
    return this.#wanted !== this.#known
  }

  /** Whether the last fetch has found nothing. @returns `waiting` if the broker will respond as soon as it has a record */
  get emptiness(): 'unknown' | 'empty' | 'waiting' {
    if (this.hasBacklog || !this.isOpen) return 'unknown'
    if (this.#sent === null || this.#sent.maxRecords === 0) return 'empty'
    return this.#sent.maxWaitMs > 0 ? 'waiting' : 'unknown'
  }

  get hasPartitions(): boolean {
    return this.#wanted.size > 0
  }

  get lockCount(): number {
    return this.#locks.size
  }

  get hasUnsentAcknowledgements(): boolean {
    return this.#unsent.size > 0
  }

  /** The next time at which the session needs attention, other than for a fetch. */
  wakeAtMs(nowMs: number): number {
    const renewedAtMs = this.#oldestRenewalMs
    const expiresAtMs = renewedAtMs + this.lockTimeoutMs
    if (this.#sent !== null)
      return Math.min(expiresAtMs, this.isOverdue(nowMs) ? Infinity : this.#sent.overdueAtMs)
    if (nowMs < this.retryAtMs) return Math.min(expiresAtMs, this.retryAtMs)
    return Math.min(renewedAtMs + this.lockTimeoutMs / 3, this.#flushAtMs)
  }

  isOverdue(nowMs: number): boolean {
    return this.#sent !== null && nowMs >= this.#sent.overdueAtMs
  }

  /** How many records the fetch in flight may acquire. */
  reservedCount(nowMs: number): number {
    return this.#sent === null || this.#sent.isIdle || this.isOverdue(nowMs) ? 0 : this.#sent.maxRecords
  }

  /** For how long the newest lock has been held; Infinity if there is none. */
  heldForMs(nowMs: number): number {
    return this.#locks.size === 0 ? Infinity : nowMs - this.#acquiredAtMs
  }

  isFlushDue(nowMs: number): boolean {
    return nowMs >= this.#flushAtMs
  }

  /** Whether a ShareAcknowledge must come before the next fetch, because a fetch can't carry what is due. */
  needsAcknowledgeRequest(nowMs: number): boolean {
    if (this.#doubtful.size > 0 || nowMs >= this.#oldestRenewalMs + this.lockTimeoutMs / 3) return true
    // Naming a partition in a fetch would add it to the session.
    return (
      this.#unsent.size > 0 &&
      [...this.#locksByPartition].some(
        ([key, locks]) =>
          !this.#wanted.has(key) && [...locks.values()].some((lock) => this.#unsent.has(lock)),
      )
    )
  }

  setPartitions(partitions: readonly SharePartition[]): void {
    if (partitions.length === this.#wanted.size && partitions.every(({ key }) => this.#wanted.has(key)))
      return
    this.#wanted = new Map(partitions.map((partition) => [partition.key, partition]))
    if (partitions.length === 0) this.hasBacklog = false
  }

  setLeaders(leaders: ReadonlyMap<string, number>): void {
    this.#leaders = leaders
    this.#loseMovedLocks()
  }

  acknowledge(lock: AcquisitionLock, nowMs: number): void {
    this.#unsent.add(lock)
    // The process may be about to crash again. A record that stayed unacknowledged through several crashes would be suspected.
    const isUrgent = lock.deliveryCount > 1 || this.#unsent.size >= LINGER_COUNT_MAX
    this.#flushAtMs = Math.min(this.#flushAtMs, isUrgent ? nowMs : nowMs + LINGER_MS)
  }

  expireLocks(nowMs: number): void {
    for (const lock of this.#locks) {
      if (nowMs < lock.renewedAtMs + this.lockTimeoutMs) return
      this.#endLock(lock, 'expired')
    }
  }

  loseLocks(isLost: (key: string) => boolean, loss: LockLoss): void {
    for (const [key, locks] of this.#locksByPartition)
      if (isLost(key)) for (const lock of locks.values()) this.#endLock(lock, loss)
  }

  /* ------------------------------------------------ requests */

  startFetch(
    nowMs: number,
    maxRecords: number,
    maxWaitMs: number,
    withAcknowledgements: boolean,
  ): ShareRequest {
    const [wanted, known] = [this.#wanted, this.#known]
    const added = wanted === known ? [] : [...wanted.values()].filter(({ key }) => !known.has(key))
    const removed = wanted === known ? [] : [...known.values()].filter(({ key }) => !wanted.has(key))
    const forgottenTopicsData = [...Map.groupBy(removed, ({ topicId }) => topicId)].map(([topicId, all]) => ({
      topicId,
      partitions: all.map(({ partition }) => partition),
    }))
    this.#known = wanted
    this.fetchedAtMs = nowMs
    const locks = withAcknowledgements ? [...this.#unsent] : []
    return this.#start(nowMs, locks, added, { maxRecords, maxWaitMs, forgottenTopicsData })
  }

  /** Waits for a single record. The wait counts against its lock, so it is at most a third of the lock's duration. */
  startIdleFetch(nowMs: number, maxWaitMs: number): ShareRequest {
    const request = this.startFetch(nowMs, 1, Math.floor(Math.min(maxWaitMs, this.lockTimeoutMs / 3)), false)
    this.#sent!.isIdle = true
    return request
  }

  startAcknowledge(nowMs: number): ShareRequest {
    const [doubtful] = this.#doubtful
    if (doubtful !== undefined) return this.#start(nowMs, [doubtful], [], null)
    const locks = new Set(this.#unsent)
    // Renew younger locks along with the one that is due, so that they need no request of their own.
    if (nowMs >= this.#oldestRenewalMs + this.lockTimeoutMs / 3)
      for (const lock of this.#locks) if (nowMs >= lock.renewedAtMs + this.lockTimeoutMs / 6) locks.add(lock)
    return this.#start(nowMs, [...locks], [], null)
  }

  startClose(nowMs: number): ShareRequest {
    return { ...this.#start(nowMs, [], [], null), shareSessionEpoch: ShareSessionEpoch.CLOSE }
  }

  /**
   * Called for a response without a top-level error.
   * @param errorCodeOf the result of a partition's acknowledgements
   * @param acquired the new locks, if the request was a fetch
   */
  onResponse(
    nowMs: number,
    errorCodeOf: (key: string) => number,
    acquired: readonly AcquisitionLock[],
  ): void {
    const sent = this.#sent
    assert(sent !== null, 'a response came without a request')
    this.#sent = null
    this.#epoch = this.#epoch === INT32_MAX ? 1 : this.#epoch + 1
    for (const [key, locks] of sent.locks) this.#onAcknowledged(nowMs, sent, locks, errorCodeOf(key))
    if (sent.maxRecords > 0) this.hasBacklog = acquired.length > 0
    if (acquired.length > 0) this.#acquiredAtMs = nowMs
    for (const lock of acquired) {
      const earlier = this.#locksByPartition.get(lock.partition.key)?.get(lock.offset)
      if (earlier !== undefined) this.#endLock(earlier, 'acquired-again')
      getOrInsert(this.#locksByPartition, lock.partition.key, () => new Map()).set(lock.offset, lock)
      lock.renewedAtMs = sent.sentAtMs
      this.#locks.add(lock)
    }
    // The leader may have changed while the response was on its way.
    if (acquired.length > 0) this.#loseMovedLocks()
  }

  /** Called if the broker has failed to fetch from a partition. */
  onFetchError(key: string, errorCode: number): void {
    if (LEADERSHIP_ERRORS.has(errorCode)) this.loseLocks((each) => each === key, errorCode)
  }

  /** The broker has ended the session, or the connection is gone. Either releases all locks. */
  onEnded(retryAtMs: number): void {
    this.#sent = null
    this.#epoch = ShareSessionEpoch.OPEN
    this.#known = new Map()
    this.hasBacklog = false
    this.retryAtMs = retryAtMs
    this.loseLocks(() => true, 'session-ended')
  }

  /** Locks are not replicated, so a new leader delivers these records again. */
  #loseMovedLocks(): void {
    this.loseLocks((key) => (this.#leaders.get(key) ?? this.nodeId) !== this.nodeId, 'leader-changed')
  }

  get #oldestRenewalMs(): number {
    for (const lock of this.#locks) return lock.renewedAtMs
    return Infinity
  }

  #start(
    nowMs: number,
    locks: readonly AcquisitionLock[],
    added: readonly SharePartition[],
    fetch: ShareRequest['fetch'],
  ): ShareRequest {
    assert(this.#sent === null, 'a share session has one request at a time')
    const byPartition = Map.groupBy(locks, ({ partition }) => partition.key)
    const renewed = new Set(locks.filter(({ acknowledgement }) => acknowledgement === null))
    for (const lock of locks) this.#unsent.delete(lock)
    if (this.#unsent.size === 0) this.#flushAtMs = Infinity
    const overdueAtMs = nowMs + (fetch?.maxWaitMs ?? 0) + OVERDUE_AFTER_MS
    this.#sent = {
      sentAtMs: nowMs,
      maxRecords: fetch?.maxRecords ?? 0,
      maxWaitMs: fetch?.maxWaitMs ?? 0,
      isIdle: false,
      overdueAtMs,
      locks: byPartition,
      renewed,
    }
    const named = [
      ...added.filter(({ key }) => !byPartition.has(key)),
      ...[...byPartition.values()].map((ofPartition) => ofPartition[0]!.partition),
    ]
    const topics = [...Map.groupBy(named, ({ topicId }) => topicId)].map(([topicId, partitions]) => ({
      topicId,
      partitions: partitions.map(({ key, partition }) => ({
        partitionIndex: partition,
        acknowledgementBatches: toBatches(byPartition.get(key) ?? []),
      })),
    }))
    return {
      nodeId: this.nodeId,
      level: this.level,
      shareSessionEpoch: this.#epoch,
      isRenewAck: renewed.size > 0,
      topics,
      fetch,
    }
  }

  #onAcknowledged(
    nowMs: number,
    sent: SentRequest,
    locks: readonly AcquisitionLock[],
    errorCode: number,
  ): void {
    const { key } = locks[0]!.partition
    if (LEADERSHIP_ERRORS.has(errorCode)) return this.loseLocks((each) => each === key, errorCode)
    const isRejected = errorCode === ErrorCode.INVALID_RECORD_STATE || errorCode === ErrorCode.INVALID_REQUEST
    for (const lock of locks) {
      if (lock.hasEnded) continue
      if (errorCode === ErrorCode.NONE) this.#onApplied(lock, sent)
      else if (isRejected && locks.length === 1) this.#endLock(lock, errorCode)
      else if (isRejected) this.#doubtful.add(lock)
      else {
        // The broker could not store the change. It may still hold the lock, so try again until the lock expires.
        this.retryAtMs = nowMs + RETRY_BACKOFF_MS
        if (lock.acknowledgement !== null) this.acknowledge(lock, nowMs)
      }
    }
  }

  #onApplied(lock: AcquisitionLock, { renewed, sentAtMs }: SentRequest): void {
    if (!renewed.has(lock)) return this.#endLock(lock, null)
    lock.renewedAtMs = sentAtMs
    this.#doubtful.delete(lock)
    this.#locks.delete(lock)
    this.#locks.add(lock)
  }

  #endLock(lock: AcquisitionLock, loss: LockLoss | null): void {
    assert(!lock.hasEnded, 'a lock ended twice')
    lock.hasEnded = true
    const ofPartition = this.#locksByPartition.get(lock.partition.key)!
    ofPartition.delete(lock.offset)
    if (ofPartition.size === 0) this.#locksByPartition.delete(lock.partition.key)
    this.#locks.delete(lock)
    this.#doubtful.delete(lock)
    if (this.#unsent.delete(lock) && this.#unsent.size === 0) this.#flushAtMs = Infinity
    this.#onLockEnded(lock, loss)
  }
}

/** Returns ascending ranges with one type each. A lock without an acknowledgement is renewed. */
function toBatches(locks: readonly AcquisitionLock[]): AcknowledgementBatch[] {
  const batches: AcknowledgementBatch[] = []
  for (const { offset, lastOffset, acknowledgement } of locks.toSorted(
    (one, other) => one.offset - other.offset,
  )) {
    const type = acknowledgement ?? AcknowledgeType.RENEW
    const last = batches.at(-1)
    if (last?.lastOffset === offset - 1 && last.acknowledgeTypes[0] === type)
      last.lastOffset = lastOffset as Offset
    else
      batches.push({
        firstOffset: offset as Offset,
        lastOffset: lastOffset as Offset,
        acknowledgeTypes: [type],
      })
  }
  return batches
}
