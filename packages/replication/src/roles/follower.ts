/**
 * Follower side of one partition in one leader epoch. It fetches from its log's end, acknowledges what is flushed, truncates
 * where its log diverges from the leader's, and follows the leader's high watermark and log start.
 *
 * Owns: the one fetch in flight. Must not know: other followers, the ISR.
 * Invariants: it fetches ahead (before the previous records are flushed) only up to a size limit, and only after the leader has
 * confirmed that their logs match. It truncates below the high watermark only after corruption, or if an unclean election may
 * have replaced its records (`mayHaveDiverged`). A response that orders a truncation never raises the high watermark
 * (KAFKA-14704).
 */
import { NO_NODE, NO_OFFSET } from '@millrace/base'
import type { LeaderEpoch, NodeId, Offset } from '@millrace/base'
import type { RestartReason, TruncationReason } from '../effect.ts'
import type { EpochEnd, FetchResult, FetchedRecords, FollowerFetch } from '../message.ts'
import { isKnownToMatchLeader, mayHaveDiverged } from '../log-match.ts'
import { LeaderRecoveryState } from '../partition-state.ts'
import type { PartitionState } from '../partition-state.ts'
import type { Replica } from '../replica.ts'
import { UnflushedResponses } from '../unflushed-responses.ts'

/** A response of this size takes long enough to flush that the follower fetches the next one meanwhile. */
const LARGE_RESPONSE_BYTES = 64 * 1024
const SLOW_FLUSH_MS = 20

export interface DroppedRange {
  readonly from: Offset
  readonly endOffset: Offset
}

export class Follower {
  readonly kind = 'follower'
  readonly leaderEpoch: LeaderEpoch
  readonly leaderId: NodeId
  readonly #replica: Replica
  readonly #takeOffline: (why: string) => void
  #partition: PartitionState
  #fetchId: number | null = null
  /** True from sending a fetch until a response confirms that this log matches the leader's. */
  #isFetchUnconfirmed = false
  /** The latest fetch, pending or not. Its `fetchOffset` is the last acknowledged offset. Null after a truncation. */
  #lastFetch: FollowerFetch | null = null
  /** Whether the last response confirmed that this log matches the leader's. */
  #canReportFlushes = false
  readonly #unflushed = new UnflushedResponses()
  #fetchedAtMs = 0
  /** When the flush in progress began. */
  #flushStartMs = 0
  #lastFlushDurationMs = Infinity
  /**
   * Whether the leader is likely to have more records before the current flush ends. If not, the follower does not fetch during
   * the flush: that would gain nothing, and would require an extra `FlushReport`.
   */
  #expectsMoreRecords = true
  #reportedDiskFull = false
  /** The last fetch failed: the next tick tries again. */
  #isBackingOff = false
  #hasStopped = false
  /** Whether this follower has emptied the log, which also clears the producer state. */
  #hasResetLog = false
  /** Whether this follower has accepted a response since it last truncated the log. */
  #hasAcceptedResponse = false
  /** The leader's high watermark and log start. This replica follows both, as far as its own log reaches. */
  #leaderHighWatermark: Offset = NO_OFFSET
  #leaderLogStartOffset: Offset = NO_OFFSET
  /** The leader's log start offset, from the first response that confirmed that this log matches the leader's. */
  #leaderFirstStartOffset: Offset | null = null
  /** If true, this log keeps its records below the leader's log start offset. See `ReplicationConfig.isTiered`. */
  #isLeaderTiered = false
  /** The offset to fetch from when this log is empty and the leader's log starts inside a batch. */
  #startInsideBatch: Offset | null = null

  /** @param takeOffline takes the partition offline for this leader epoch */
  constructor(replica: Replica, partition: PartitionState, takeOffline: (why: string) => void) {
    this.#replica = replica
    this.leaderEpoch = partition.leaderEpoch
    this.leaderId = partition.leader
    this.#partition = partition
    this.#takeOffline = takeOffline
  }

  get wantsTick(): boolean {
    return this.#isBackingOff || (!this.#expectsMoreRecords && !this.#replica.log.isFlushed)
  }

  get wantsPromptTick(): boolean {
    return this.#isBackingOff
  }

  /**
   * Whether the leader has committed records without this replica, which must therefore have left the ISR. The local metadata may
   * not show that, because a hung disk also blocks metadata updates.
   */
  get isLeftBehind(): boolean {
    return this.#leaderHighWatermark > this.#replica.acknowledgedEndOffset
  }

  get droppedByLeader(): DroppedRange | null {
    const from = this.#leaderFirstStartOffset
    return from === null ? null : { from, endOffset: this.#leaderLogStartOffset }
  }

  onEnter(): void {
    const { log } = this.#replica
    // Flush the records that were written under another role or flush policy, because nothing else will flush them.
    if (this.#replica.flushesBeforeAck && !log.isFlushed && !log.isTruncating) this.#replica.requestFlush()
    this.#maybeFetch()
    this.#maybeReportFlush()
  }

  onMetadata(partition: PartitionState): void {
    this.#partition = partition
  }

  onConfig(): void {
    // If the disk has filled up or has space again, replace the pending fetch to tell the leader. The leader might
    // otherwise hold the old fetch for ever.
    if (this.#reportedDiskFull !== (this.#replica.config.isDiskFull ?? false)) this.#fetchId = null
    this.onEnter()
  }

  onTick(): void {
    this.#isBackingOff = false
    // Keep fetching during a slow flush. A hung disk also blocks metadata updates, so only a fetch response can tell this replica
    // that it has left the ISR (see `isLeftBehind`).
    if (this.#replica.nowMs - this.#flushStartMs >= SLOW_FLUSH_MS) this.#expectsMoreRecords = true
    this.#maybeFetch()
  }

  onLeave(): void {
    if (this.#fetchId !== null) this.#replica.emit({ kind: 'cancel-fetch' })
  }

  onTruncated(): void {
    this.#lastFetch = null
    this.#hasAcceptedResponse = false
    this.#unflushed.clear()
    this.#maybeFetch()
  }

  onFlushed(): void {
    const { nowMs } = this.#replica
    this.#lastFlushDurationMs = nowMs - this.#flushStartMs
    this.#flushStartMs = nowMs
    this.#unflushed.onFlushed(this.#replica.log.flushedEndOffset)
    this.#applyLeaderOffsets()
    this.#maybeFetch()
    this.#maybeReportFlush()
  }

  onLogStartFlushed(): void {
    // Fetch again to report our new log start offset, or the leader would redirect consumers here for deleted records.
    if (this.#lastFetch !== null && this.#lastFetch.logStartOffset < this.#replica.log.logStartOffset) {
      this.onLeave()
      this.#fetchId = null
    }
    this.#maybeFetch()
  }

  /** Cancels the pending fetch, because its records would be appended after the damaged ones. */
  onCorruption(): void {
    this.onLeave()
    this.#fetchId = null
    this.#leaderHighWatermark = NO_OFFSET
    this.#maybeFetch()
  }

  onFetchResponse(fetchId: number, response: FetchResult | null, isLogCommitted = false): void {
    if (fetchId !== this.#fetchId) return
    this.#fetchId = null
    this.#canReportFlushes = response?.kind === 'records'
    switch (response?.kind) {
      case undefined:
        this.#isBackingOff = true
        return
      case 'records':
        this.#onRecords(response, isLogCommitted || response.hasComparedDeleted === true)
        break
      case 'diverging':
        this.#onDiverging(response.end, response.logStartOffset)
        break
      case 'deletions-missed':
        this.#restartLog(response.logStartOffset, 'deletions-missed')
        break
      case 'error':
        if (response.error === 'OFFSET_OUT_OF_RANGE') this.#onOutOfRange(response.logStartOffset)
        else this.#isBackingOff = true
    }
    this.#maybeFetch()
  }

  #maybeFetch(): void {
    const replica = this.#replica
    const { log, id: replicaId, brokerEpoch } = replica
    if (
      this.#hasStopped ||
      this.leaderId === NO_NODE ||
      this.#fetchId !== null ||
      this.#isBackingOff ||
      log.isTruncating
    )
      return
    // Truncate the damaged part only now that there is a leader to fetch it from. Without a leader, this log may be the
    // only copy.
    if (log.damagedFrom !== null) return this.#truncateCorruptTail(log.damagedFrom)
    if (log.endsWithEmptyEpoch) return this.#truncate(log.logEndOffset, 'empty-epoch')
    // Wait until the log start is flushed. Otherwise a crash could restore records that an unclean election has replaced.
    if (!log.isStartFlushed && (replica.flushesBeforeAck || this.#mayHaveDiverged)) return
    const isAhead = replica.flushesBeforeAck && !log.isFlushed
    if (isAhead && !this.#mayFetchAhead) return
    this.#fetchId = replica.nextFetchId()
    this.#fetchedAtMs = replica.nowMs
    this.#reportedDiskFull = replica.config.isDiskFull ?? false
    this.#lastFetch = {
      replicaId,
      brokerEpoch,
      fetchId: this.#fetchId,
      leaderEpoch: this.leaderEpoch,
      fetchOffset: this.#startInsideBatch ?? replica.acknowledgedEndOffset,
      lastFetchedEpoch: log.lastRecordEpoch,
      logStartOffset: this.#needsResponseToJoinIsr ? NO_OFFSET : log.logStartOffset,
      highWatermark: this.#highWatermarkToReport(isAhead),
      writtenEndOffset: isAhead ? log.logEndOffset : undefined,
      isDiskFull: this.#reportedDiskFull || undefined,
    }
    this.#isFetchUnconfirmed = true
    replica.emit({ kind: 'fetch', leaderId: this.leaderId, fetch: this.#lastFetch })
  }

  #highWatermarkToReport(isAhead: boolean): Offset {
    const { log } = this.#replica
    if (this.#needsResponseToJoinIsr) return NO_OFFSET
    // The last response may have been lost, and with it a tiered leader's new log start offset. Report a low high watermark,
    // which makes the leader send its log start offset again.
    if (this.#isLeaderTiered && this.#isFetchUnconfirmed) return log.logStartOffset
    // When fetching ahead of a flush, report the high watermark that the leader last sent, so that the leader doesn't send it
    // again. This replica adopts that high watermark when the flush ends.
    return isAhead && this.#leaderHighWatermark > log.highWatermark
      ? this.#leaderHighWatermark
      : log.highWatermark
  }

  get #mayFetchAhead(): boolean {
    const { log, config } = this.#replica
    if (!this.#expectsMoreRecords) return false
    if (!this.#canReportFlushes || !this.#unflushed.hasRoom || config.isDiskFull === true) return false
    // Don't fetch during the flush while our log start offset is behind the leader's. Until the flush ends, the leader would
    // respond to every fetch at once, just to repeat its log start offset.
    if (this.#leaderLogStartOffset > (this.#isLeaderTiered ? log.highWatermark : log.logStartOffset))
      return false
    // Don't fetch ahead if that would lower the fetch offset, which the leader would take for data loss. It can happen after the
    // flush policy has changed, because the old policy acknowledged unflushed records.
    return this.#lastFetch !== null && log.flushedEndOffset >= this.#lastFetch.fetchOffset
  }

  /** Reports the records flushed since the latest fetch. Fetching again instead would make the leader send records twice. */
  #maybeReportFlush(): void {
    const { log, acknowledgedEndOffset } = this.#replica
    const last = this.#lastFetch
    if (last?.writtenEndOffset === undefined || log.isTruncating || log.damagedFrom !== null) return
    const fetchOffset = minOffset(acknowledgedEndOffset, last.writtenEndOffset)
    if (fetchOffset <= last.fetchOffset) return
    this.#lastFetch = { ...last, fetchOffset }
    this.#replica.emit({ kind: 'report-flush', leaderId: this.leaderId, fetch: this.#lastFetch })
  }

  get #isUncleanElection(): boolean {
    return this.#partition.leaderRecoveryState === LeaderRecoveryState.recovering
  }

  get #mayHaveDiverged(): boolean {
    return mayHaveDiverged(this.#partition, this.#replica.id)
  }

  /**
   * Whether the fetch must omit its log start and high watermark, which forces the leader to respond before it adds us to the
   * ISR. That is needed if an unclean election may have replaced our records. An empty log needs it too, because that response
   * has the producers of the records before the log's start.
   */
  get #needsResponseToJoinIsr(): boolean {
    const { logStartOffset, logEndOffset } = this.#replica.log
    const mayLackProducers = !this.#hasAcceptedResponse && logStartOffset === logEndOffset && logEndOffset > 0
    return mayLackProducers || (this.#mayHaveDiverged && !this.#isKnownToMatch)
  }

  get #isKnownToMatch(): boolean {
    const wasAccepted = this.#leaderLogStartOffset !== NO_OFFSET
    return wasAccepted || isKnownToMatchLeader(this.#replica.log, this.#partition, this.#replica.id)
  }

  /**
   * Whether the leader could not check this log for divergence, because this log is empty or ends exactly at the leader's log
   * start offset. An empty log needs no check if this follower emptied it.
   */
  #isLogEndUnverified(leaderLogStartOffset: Offset): boolean {
    const { logStartOffset, logEndOffset } = this.#replica.log
    return logStartOffset === logEndOffset ? !this.#hasResetLog : leaderLogStartOffset === logEndOffset
  }

  #onRecords(response: FetchResult & { readonly kind: 'records' }, isLogCommitted: boolean): void {
    const { records, highWatermark, logStartOffset, isTiered = false, producers = null } = response
    const replica = this.#replica
    const isUnverified = !isLogCommitted && this.#isLogEndUnverified(logStartOffset)
    if (isUnverified && !this.#isKnownToMatch) return this.#restartLog(logStartOffset)
    if (records !== null && this.#shouldRestartAtBatch(records, logStartOffset))
      return this.#restartAtBatch(records.baseOffset)
    if (records !== null && !this.#canAppend(records)) {
      this.#isBackingOff = true
      return
    }
    this.#hasAcceptedResponse = true
    if (producers !== null) replica.emit({ kind: 'adopt-producers', producers })
    if (records !== null) {
      this.#startInsideBatch = null
      if (replica.flushesBeforeAck) this.#updateExpectsMore(records)
      replica.log.appendFetched(records)
      replica.emit({ kind: 'append-fetched', records })
      if (replica.flushesBeforeAck) {
        this.#unflushed.add(records)
        replica.requestFlush()
      }
    }
    if (highWatermark > this.#leaderHighWatermark) this.#leaderHighWatermark = highWatermark
    if (logStartOffset > this.#leaderLogStartOffset) this.#leaderLogStartOffset = logStartOffset
    this.#isLeaderTiered = isTiered
    this.#isFetchUnconfirmed = false
    this.#leaderFirstStartOffset ??= logStartOffset
    if (this.#mayHaveDiverged && highWatermark !== NO_OFFSET)
      replica.log.acceptLoss(this.#leaderHighWatermark)
    this.#applyLeaderOffsets()
  }

  /** Estimates whether fetching ahead is worthwhile. Call it before the records are appended. */
  #updateExpectsMore({ sizeBytes }: FetchedRecords): void {
    const { log, nowMs } = this.#replica
    const cameSoon = !log.isFlushed || nowMs - this.#fetchedAtMs <= this.#lastFlushDurationMs
    this.#expectsMoreRecords = cameSoon || sizeBytes >= LARGE_RESPONSE_BYTES
    if (log.isFlushed) this.#flushStartMs = nowMs
  }

  /**
   * Advances our log start offset and high watermark to the leader's, as far as this log reaches (KIP-392).
   *
   * The log start offset must move first. Our records below the leader's log start offset were never compared with the leader's,
   * so they may differ from the committed records. Raising the high watermark first would make them readable.
   */
  #applyLeaderOffsets(): void {
    const replica = this.#replica
    const highWatermark = minOffset(this.#leaderHighWatermark, replica.acknowledgedEndOffset)
    const logStartOffset = minOffset(this.#leaderLogStartOffset, replica.acknowledgedEndOffset)
    if (this.#isLeaderTiered) replica.raiseHighWatermark(logStartOffset)
    else if (replica.log.advanceLogStart(logStartOffset)) {
      replica.emit({ kind: 'advance-log-start', offset: logStartOffset })
    }
    replica.raiseHighWatermark(highWatermark)
    this.#maybeClearOwedEndOffset(highWatermark)
  }

  /**
   * Clears `owedEndOffset` once a damaged log has been refilled far enough. Both conditions must hold:
   *
   * - The log reaches a high watermark that the leader reported after the truncation. It then has all that this leader
   *   committed.
   * - The log passes the start of this epoch. It then has all that earlier leaders committed.
   */
  #maybeClearOwedEndOffset(highWatermark: Offset): void {
    const { log, acknowledgedEndOffset } = this.#replica
    if (highWatermark < 0 || highWatermark < this.#leaderHighWatermark) return
    const isPastEpochStart =
      log.lastRecordEpoch === this.leaderEpoch && acknowledgedEndOffset > log.startOffsetOf(this.leaderEpoch)
    if (isPastEpochStart) log.acceptLoss(highWatermark)
  }

  /**
   * Whether the fetched records have valid offsets and leader epochs to follow the log's last record. This is not an assertion,
   * because the records come from the network.
   */
  #canAppend({ baseOffset, endOffset, epochs }: FetchedRecords): boolean {
    const { log } = this.#replica
    let lastEpoch: number = log.lastRecordEpoch
    let lastStart: number = baseOffset - 1
    for (const { epoch, startOffset } of epochs) {
      const isInOrder = epoch >= lastEpoch && epoch <= this.leaderEpoch && startOffset > lastStart
      if (!isInOrder || startOffset >= endOffset) return false
      lastEpoch = epoch
      lastStart = startOffset
    }
    // The batch may start past the log end, because compaction leaves gaps in the offsets.
    return baseOffset >= log.logEndOffset && epochs[0]?.startOffset === baseOffset
  }

  #onDiverging(end: EpochEnd, leaderLogStartOffset: Offset): void {
    const { log } = this.#replica
    const offset = log.truncationOffset(end)
    if (offset < log.highWatermark && !this.#mayHaveDiverged) {
      this.#hasStopped = true
      this.#takeOffline(
        `the leader's log diverges from this one below the high watermark ${log.highWatermark}`,
      )
    } else if (offset >= log.logEndOffset) {
      this.#isBackingOff = true
    } else if (offset < log.logStartOffset) {
      this.#restartLog(leaderLogStartOffset)
    } else {
      this.#truncate(offset, offset < log.highWatermark ? 'unclean' : 'divergence')
    }
  }

  /**
   * Whether to accept a fetched batch that begins before this log's end. That happens when DeleteRecords has put the
   * leader's log start inside a batch. The batch is accepted if this log is empty. It is also accepted if this log lies
   * wholly below the leader's start, where a divergence can no longer be detected.
   */
  #shouldRestartAtBatch({ baseOffset, endOffset }: FetchedRecords, leaderLogStartOffset: Offset): boolean {
    const { logStartOffset, logEndOffset, highWatermark } = this.#replica.log
    const isAcross = baseOffset >= 0 && baseOffset < logEndOffset && endOffset > logEndOffset
    const isDeleted =
      leaderLogStartOffset >= logEndOffset && (baseOffset >= highWatermark || this.#isUncleanElection)
    return isAcross && (logStartOffset === logEndOffset || isDeleted)
  }

  /**
   * Restarts the log at the base offset of a batch that `#shouldRestartAtBatch` accepted. The next fetch still asks for the old
   * log end, because the leader rejects offsets below its log start.
   */
  #restartAtBatch(baseOffset: Offset): void {
    const { logEndOffset } = this.#replica.log
    this.#restartLog(baseOffset)
    this.#startInsideBatch = logEndOffset
  }

  /** If the leader has deleted the records that come next, this log restarts at the leader's start. */
  #onOutOfRange(leaderLogStartOffset: Offset): void {
    if (leaderLogStartOffset > this.#replica.log.logEndOffset) this.#restartLog(leaderLogStartOffset)
    else this.#isBackingOff = true
  }

  #truncateCorruptTail(offset: Offset): void {
    const { log, config } = this.#replica
    if (config.awaitsRepair === true) return
    if (offset <= log.logStartOffset) this.#truncate(log.logStartOffset, 'damage')
    else this.#truncate(minOffset(offset, log.logEndOffset), 'damage')
  }

  #truncate(offset: Offset, reason: TruncationReason): void {
    const { log } = this.#replica
    const mayCutCommitted = reason === 'damage' || reason === 'unclean'
    const { highWatermark } = log
    const generation = log.beginTruncation(offset, mayCutCommitted)
    // The truncated records need not be fetched again: the leader lacks them, and it has every committed record.
    if (reason === 'unclean' || reason === 'divergence') log.acceptLoss(offset)
    this.#replica.emit({ kind: 'truncate', generation, offset, reason })
    if (log.highWatermark !== highWatermark) {
      this.#replica.emit({ kind: 'high-watermark', offset: log.highWatermark })
    }
  }

  #restartLog(offset: Offset, why: RestartReason = 'records-deleted'): void {
    const { log } = this.#replica
    this.#startInsideBatch = null
    // A replica that a reassignment is adding may still have an old log, with records from before an unclean election. The first
    // reset of the log removes those records. So only that reset can count as unclean on these grounds, and only if its reason is
    // `records-deleted`.
    const isOldDirectory = this.#mayHaveDiverged && why === 'records-deleted' && !this.#hasResetLog
    const isUnclean = (this.#isUncleanElection || isOldDirectory) && offset < log.highWatermark
    this.#hasResetLog = true
    const reason = isUnclean ? 'unclean' : why
    const generation = log.beginRestart(offset, reason !== 'records-deleted')
    if (isUnclean) log.acceptLoss(log.highWatermark)
    this.#replica.emit({ kind: 'restart-log', generation, offset, reason })
    this.#replica.emit({ kind: 'high-watermark', offset: log.highWatermark })
  }
}

function minOffset(a: Offset, b: Offset): Offset {
  return a < b ? a : b
}
