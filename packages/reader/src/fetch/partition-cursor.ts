/**
 * A reader's state in one partition: what it will deliver next, what it will fetch next, and where it stops. Pure
 * state; every transition is a method.
 *
 * Invariants: `position ≤ fetchOffset`; everything fetched under an older `generation` is dropped; a paused, failed or
 * finished partition is not fetched.
 */
import { NO_LEADER_EPOCH, NO_NODE } from '@millrace/base'
import type { LeaderEpoch, NodeId, Uuid } from '@millrace/base'
import { partitionName } from '@millrace/client'
import type { EpochStart, ReadProgress } from '@millrace/member'
import type { Position } from '../position.ts'
import { BlockingTransaction } from './blocking-transaction.ts'
import { ReadReplica } from './read-replica.ts'
import type { RepairWait } from './repair-wait.ts'
import { SkippedRecordCounter } from './skipped-record-counter.ts'

const UNKNOWN = -1
/** The lag is unknown (null) if the end offset was reported longer ago than this. */
const END_OFFSET_AGE_MS_MAX = 6_000
/** The lag is reported as unknown once the partition's fetches have been failing for longer than this. */
const FAILING_MS_MAX = 1_000
const EPOCH_HISTORY_MAX = 8

/** What keeps a cursor for a fetch, or for several fetches of one session. */
export interface CursorHolder {
  /** The time of the last response. It has confirmed the end offsets of the partitions that it omitted. */
  readonly confirmedAtMs: number
  /** Releases the cursor as soon as no fetch is in flight for it. */
  onChanged(cursor: PartitionCursor): void
}

export class PartitionCursor {
  readonly topic: string
  readonly partition: number
  /** `topic-partition`. */
  readonly name: string
  readonly readReplica = new ReadReplica()
  readonly heldBack = new BlockingTransaction()
  readonly skippedAhead = new SkippedRecordCounter()
  /** Increases with every seek, pause and failure. */
  generation = 0
  /** Increases whenever the position jumps: by a seek, a reset or a truncated log. */
  seekCount = 0
  /** The leader epochs of recently delivered records, oldest first. */
  epochs: readonly EpochStart[] = []
  /** The offset at which reading began if the start was `latest`; −1 for any other start. */
  startOffset = UNKNOWN
  /** Whether the application asked to start at `latest`. For a new partition, the group member chooses an earlier offset. */
  startsNearEnd = false
  /** Whether any record of the partition has been delivered or skipped. */
  hasDelivered = false
  /** See `ReadProgress.skipped`. */
  skipped: ReadProgress['skipped']
  /** The reader does not have the partition any more. */
  isRemoved = false
  /** Offset of the next record to deliver; −1 until the start is known. */
  position = UNKNOWN
  fetchOffset = UNKNOWN
  /** Reading stops before this offset; Infinity if it never stops. */
  endOffset = Infinity
  /** The end of the readable records at the last fetch: high watermark or last stable offset. −1 until a broker reports it. */
  readableEnd = UNKNOWN
  /** Leader epoch of the last fetched batch. The broker compares it with its own history (KIP-595). */
  lastFetchedEpoch: LeaderEpoch = NO_LEADER_EPOCH
  /** Id of the topic that the offsets belong to; null if brokers give no ids. */
  topicId: Uuid | null = null
  /** The leader at the time of the last fetch. */
  leader: NodeId = NO_NODE
  /** The leader epoch at the time of the last fetch; −1 if brokers don't report it. */
  leaderEpoch: LeaderEpoch = NO_LEADER_EPOCH
  /** A token for the lookup in flight, or the holder; null if another lookup or fetch may start. */
  request: object | null = null
  /** Unlike `request`, it is not cleared by a seek. */
  holder: CursorHolder | null = null
  /** How many partitions may share this partition's offset lookup. It is lowered each time a combined lookup times out. */
  lookupSizeMax = Infinity
  /** Sequence number of the last fetch in which this partition came first. */
  lastTurn = 0
  /**
   * Whether the partition has just been assigned. The fetches in flight don't include it, so it gets an extra fetch instead of
   * waiting for them to return.
   */
  isNewcomer = false
  /** Consecutive failures, the time of the first, and the time of the next attempt. Times are on the monotonic clock. */
  failures = 0
  failingSinceMs = 0
  retryAtMs = 0
  lastError: Error | null = null
  /** Retry state for the most recent corrupt batch; null if there has been none since the last seek. */
  repairWait: RepairWait | null = null
  /** The time since which brokers have reported the partition as missing; Infinity if they don't. */
  missingSinceMs = Infinity
  /** The partition's byte limit in the next fetch, set by `AssignedPartition`. With 0, the partition is not fetched. */
  fetchBytesMax = Infinity
  /** The time at which `fetchBytesMax` last became 0. */
  blockedSinceMs = -Infinity
  /**
   * If true, the partition is fetched only when it has no records in the prefetch queue. A pause sets this flag, because another
   * pause may follow and would discard whatever was prefetched. It is cleared once the application has consumed one whole
   * response.
   */
  isSparing = false
  /** See `GroupWork.readsFromBeginning`. */
  readsFromBeginning = false
  /** Whether a broker has served a fetch at the position, even without records. A seek clears it. */
  isPositionConfirmed = false
  /**
   * In a compacted topic: the log's end when reading began; undefined before that. Only dropped tombstones from here on count as
   * missed, because every new reader passes earlier ones, whose values are long gone.
   */
  sinceOffset: number | undefined
  /** The reader's set of changed cursors. The fetcher looks only at those. */
  changes: Set<PartitionCursor> | null = null
  #start: Position | null
  #requestedUntil: Position | null
  #until: Position | null
  /** Paused by the application. */
  #isPaused = false
  /** Stopped by the group. The application cannot resume it. */
  #isStopped = false
  #hasFailed = false
  #awaitsSchema = false
  #readableEndAtMs = -Infinity
  /** Whether each response to the holder confirms `readableEnd`. */
  #followsHolder = false
  /** Leader epoch of the record before `position`; −1 if nothing was delivered since the last seek. */
  #deliveredEpoch: LeaderEpoch = NO_LEADER_EPOCH
  /** The offset after the last delivered message or batch; −1 if there was none since the position last jumped. */
  #deliveredEnd = UNKNOWN

  constructor(topic: string, partition: number, start: Position, until: Position | undefined) {
    this.topic = topic
    this.partition = partition
    this.name = partitionName(this)
    this.#start = start
    this.#requestedUntil = until ?? null
    this.#until = this.#requestedUntil
  }

  /** The start position that still has to be resolved to an offset; null once the offset is known. */
  get unresolvedStart(): Position | null {
    return this.position === UNKNOWN ? this.#start : null
  }

  /** The stop position that still has to be looked up; null if there is none. */
  get unresolvedEnd(): Position | null {
    return this.#until
  }

  /** The time at which a broker last reported `readableEnd`, or confirmed it by omitting the partition from a response. */
  get readableEndAtMs(): number {
    return Math.max(this.#readableEndAtMs, this.#followsHolder ? this.holder!.confirmedAtMs : -Infinity)
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Whether delivery is paused, by the application or by the group. */
  get isPaused(): boolean {
    return this.#isPaused || this.#isStopped
  }

  /** Nothing more will be delivered, except after a seek. */
  get isFinished(): boolean {
    return this.#until === null && this.position !== UNKNOWN && this.position >= this.endOffset
  }

  /**
   * The number of records from `offset` to the end of the readable records. Null if either offset is unknown, or the end offset
   * that the broker reported is stale. Transaction markers and aborted records are left out once they have been fetched.
   */
  lagFrom(offset: number, nowMs: number): number | null {
    const isFailing = this.failures > 0 && !this.isPaused && nowMs - this.failingSinceMs > FAILING_MS_MAX
    if (offset === UNKNOWN || isFailing || nowMs - this.readableEndAtMs > END_OFFSET_AGE_MS_MAX) return null
    return Math.max(0, this.readableEnd - offset - this.skippedAhead.countFrom(this.position))
  }

  /** @param offset negative if a new leader does not know the end yet */
  onReadableEnd(offset: number, atMs: number): void {
    if (offset < 0 || atMs < this.readableEndAtMs) return
    if (this.#followsHolder && offset !== this.readableEnd) {
      this.#followsHolder = false
      this.markChanged()
    }
    this.readableEnd = offset
    this.#readableEndAtMs = atMs
  }

  canFetch(nowMs: number): boolean {
    return (
      this.fetchOffset !== UNKNOWN &&
      this.#until === null &&
      this.fetchOffset < this.endOffset &&
      this.request === null &&
      !this.isPaused &&
      this.fetchBytesMax > 0 &&
      !this.#awaitsSchema &&
      !this.#hasFailed &&
      nowMs >= this.retryAtMs
    )
  }

  needsOffsetLookup(nowMs: number): boolean {
    return (
      (this.unresolvedStart !== null || this.#until !== null) &&
      this.request === null &&
      !this.#hasFailed &&
      nowMs >= this.retryAtMs
    )
  }

  /** Call it after any change that may allow, forbid or alter a fetch or an offset lookup. */
  markChanged(): void {
    this.changes?.add(this)
  }

  onStartResolved(offset: number): void {
    if ((this.#start === 'latest' || this.startsNearEnd) && this.seekCount === 0) this.startOffset = offset
    this.position = offset
    this.fetchOffset = offset
    this.lookupSizeMax = Infinity
  }

  /** @returns whether the new end is lower than the known one, which means that records were lost */
  onEndResolved(offset: number): boolean {
    const hasShrunk = this.endOffset !== Infinity && offset < this.endOffset
    // The end never increases: records appended since the first lookup stay beyond it.
    this.endOffset = Math.min(this.endOffset, offset)
    this.#until = null
    this.lookupSizeMax = Infinity
    return hasShrunk
  }

  /**
   * Schedules a new lookup of the stop offset if all records were fetched without reaching it. The log may have lost
   * records since the first lookup. If `until` is an explicit offset, the log may not have reached it yet, so the
   * reader waits instead.
   */
  recheckEndIfCaughtUp(): void {
    const until = this.#requestedUntil
    const isExplicitOffset = typeof until === 'object' && until !== null && 'offset' in until
    const isBehind = this.readableEnd !== UNKNOWN && this.readableEnd < this.endOffset
    if (isBehind && this.fetchOffset >= this.readableEnd && !isExplicitOffset) this.#until = until
  }

  onFetched(nextOffset: number, lastEpoch: LeaderEpoch): void {
    this.fetchOffset = nextOffset
    this.lastFetchedEpoch = lastEpoch
    this.#start = null
  }

  /** Everything below `offset` was delivered or skipped. @param epoch leader epoch of the last record before it */
  advanceTo(offset: number, epoch: LeaderEpoch): void {
    if (offset <= this.position) return
    this.#moveTo(offset, epoch)
    this.#deliveredEnd = offset
  }

  /** Like `advanceTo`, for offsets that hold no message: transaction markers, and aborted or compacted records. */
  skipTo(offset: number, epoch: LeaderEpoch): void {
    if (offset <= this.position) return
    this.#moveTo(offset, epoch)
    if (this.#deliveredEnd !== UNKNOWN) this.skipped = { offset: this.#deliveredEnd, endOffset: offset }
  }

  /** Like `skipTo`, for offsets below the log start offset. Fetching continues there. */
  skipDeleted(logStartOffset: number): void {
    this.skipTo(logStartOffset, NO_LEADER_EPOCH)
    this.recover()
  }

  /** Starts at a committed offset. The leader compares the epoch with its history, and reports a truncation (KIP-320). */
  resumeAt(offset: number, epoch: LeaderEpoch): void {
    this.onStartResolved(offset)
    this.#beginEpoch(offset, epoch)
    this.lastFetchedEpoch = epoch
  }

  clearStopPosition(): void {
    this.#requestedUntil = null
    this.#until = null
    this.endOffset = Infinity
    this.#discardFetched()
  }

  remove(): void {
    this.isRemoved = true
    this.markChanged()
    this.stopDelivery()
  }

  seek(to: Position): void {
    this.#restart(to)
  }

  /** Discards what was fetched after a truncation to `offset`. @param epoch leader epoch of the last surviving record */
  onLogTruncated(offset: number, epoch: LeaderEpoch): void {
    if (offset < this.position) this.#onJump()
    this.position = Math.min(this.position, offset)
    this.epochs = []
    this.#beginEpoch(this.position, epoch)
    this.#discardFetched()
  }

  /**
   * The requested start position, if it is `earliest`, `latest` or a time. Null if it is an offset, or once records have been
   * fetched.
   */
  get symbolicStart(): Position | null {
    return this.#start !== null && !(typeof this.#start === 'object' && 'offset' in this.#start)
      ? this.#start
      : null
  }

  /** Drops the fetched records, to free their memory for other partitions. Resuming fetches them again. */
  pause(): void {
    this.isSparing = true
    this.#setPauseState(true, this.#isStopped)
  }

  resume(): void {
    this.#setPauseState(false, this.#isStopped)
  }

  /** Pauses the partition on behalf of the group member. Only `startDelivery` undoes this; `resume` does not. */
  stopDelivery(): void {
    this.#setPauseState(this.#isPaused, true)
  }

  /** Undoes `stopDelivery`. A pause by the application stays in effect. */
  startDelivery(): void {
    this.#setPauseState(this.#isPaused, false)
  }

  /** Stops fetching until the error is reported or the reset is done. Records fetched earlier are delivered first. */
  fail(): void {
    this.#hasFailed = true
  }

  /** Clears the failure after its error was reported, so that fetching restarts from the current position. */
  recover(): void {
    this.failures = 0
    this.retryAtMs = 0
    this.#discardFetched()
    this.#recheckEndIfPassed()
  }

  /** Drops the fetched records, and fetches nothing until `endSchemaWait`, a seek, a pause or a recovery. */
  beginSchemaWait(): void {
    this.#discardFetched()
    this.#awaitsSchema = true
  }

  endSchemaWait(): void {
    this.markChanged()
    this.#awaitsSchema = false
  }

  onHeld(holder: CursorHolder): void {
    this.unfollowHolder(this.holder)
    this.request = this.holder = holder
  }

  /** Call it when the holder's session has the same end offset as `readableEnd`. */
  followHolder(holder: CursorHolder): void {
    if (holder === this.holder) this.#followsHolder = true
  }

  unfollowHolder(holder: CursorHolder | null): void {
    if (holder !== this.holder) return
    this.#readableEndAtMs = this.readableEndAtMs
    this.#followsHolder = false
  }

  onReleased(holder: CursorHolder): void {
    this.unfollowHolder(holder)
    if (holder === this.holder) this.holder = null
    this.onRequestEnd(holder)
  }

  onRequestEnd(request: object): void {
    if (this.request === request) this.request = null
    this.markChanged()
  }

  onSuccess(): void {
    this.failures = 0
    this.retryAtMs = 0
  }

  /** Cancels the backoff if the leader has changed since the failed fetch. */
  onLeader(leader: NodeId, leaderEpoch: LeaderEpoch, nowMs: number): void {
    // Keep the backoff while an offset lookup is due, because lookups don't record which leader they asked.
    if (this.unresolvedStart !== null || this.#until !== null) return
    if (leader !== this.leader || leaderEpoch !== this.leaderEpoch)
      this.retryAtMs = Math.min(this.retryAtMs, nowMs)
  }

  /**
   * Called before a retry. If the retry is late, for example because the partition was paused, the delay is not counted as time
   * for which the partition has been failing.
   */
  onRetry(nowMs: number): void {
    if (this.failures === 0) return
    const idleMs = nowMs - this.retryAtMs
    this.failingSinceMs += idleMs
    this.missingSinceMs += idleMs
    this.retryAtMs = nowMs
  }

  onFailure(nowMs: number): void {
    if (this.failures++ > 0) return
    this.failingSinceMs = nowMs
    this.missingSinceMs = Infinity
  }

  #moveTo(offset: number, epoch: LeaderEpoch): void {
    if (epoch !== this.#deliveredEpoch) this.#beginEpoch(this.position + 1, epoch)
    this.position = offset
    this.hasDelivered = true
  }

  #onJump(): void {
    this.seekCount++
    this.#deliveredEnd = UNKNOWN
    this.skipped = undefined
  }

  #beginEpoch(offset: number, leaderEpoch: LeaderEpoch): void {
    this.epochs = [...this.epochs.slice(1 - EPOCH_HISTORY_MAX), { offset, leaderEpoch }]
    this.#deliveredEpoch = leaderEpoch
  }

  #setPauseState(isPaused: boolean, isStopped: boolean): void {
    const wasPaused = this.isPaused
    this.#isPaused = isPaused
    this.#isStopped = isStopped
    this.markChanged()
    if (this.isPaused === wasPaused) return
    if (!wasPaused) this.#discardFetched()
    // A failure during the pause was not reported, so retry now.
    else if (this.#hasFailed) this.recover()
  }

  #discardFetched(): void {
    this.generation++
    this.markChanged()
    this.#awaitsSchema = false
    // An error that is still queued is discarded along with the fetched records. It recurs if its cause persists.
    this.#hasFailed = false
    this.fetchOffset = this.position
    this.skippedAhead.clear()
    // Send the delivered epoch, so that the leader notices if the log was truncated and has grown again since.
    this.lastFetchedEpoch = this.#deliveredEpoch
  }

  #restart(start: Position): void {
    this.#start = start
    // The request in flight is obsolete and may take long, so don't wait for it.
    this.request = null
    this.repairWait = null
    this.isPositionConfirmed = false
    this.sinceOffset = undefined
    const isOffset = typeof start === 'object' && 'offset' in start
    this.position = isOffset ? start.offset : UNKNOWN
    this.#onJump()
    this.epochs = []
    this.#deliveredEpoch = NO_LEADER_EPOCH
    this.failures = 0
    this.retryAtMs = 0
    this.#discardFetched()
    this.#recheckEndIfPassed()
  }

  /** If the position is past the known end offset, schedules a new lookup to tell whether it is really out of range. */
  #recheckEndIfPassed(): void {
    if (this.#requestedUntil === 'latest' && this.position > this.endOffset)
      this.#until = this.#requestedUntil
  }
}
