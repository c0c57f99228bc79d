/**
 * One follower as its leader sees it, in the current leader epoch.
 *
 * Invariant: an acknowledgement doesn't count if it is from another epoch, or if a newer fetch has already arrived. Records that
 * the follower has written but not acknowledged don't count as progress, and don't reduce its lag.
 */
import { NO_OFFSET } from '@millrace/base'
import type { NodeId, Offset } from '@millrace/base'
import { LogEndHistory } from './log-end-history.ts'
import type { FlushReport, FollowerFetch } from './message.ts'

const NO_EPOCH = -1

export class FollowerProgress {
  readonly id: NodeId
  /** The offset that the follower acknowledged; NO_OFFSET before its first fetch in this epoch. Corruption can lower it. */
  endOffset: Offset = NO_OFFSET
  /** Broker epoch of the process that fetched; −1 before the first fetch. */
  brokerEpoch = NO_EPOCH
  logStartOffset: Offset = NO_OFFSET
  /** The high watermark that the follower knows: the one from its last fetch, or the one that we have sent it since. */
  highWatermark: Offset = NO_OFFSET
  /** The high watermark that the follower reported in its last fetch. */
  reportedHighWatermark: Offset = NO_OFFSET
  /** The leader's log start offset as last sent to this follower. Reset when the follower's broker epoch changes. */
  sentStartOffset: Offset = NO_OFFSET
  /** The follower's fetch that is waiting for records. */
  waiting: FollowerFetch | null = null
  /** Whether the follower's last fetch reported a full disk. */
  isDiskFull = false
  #fetchId = -1
  /** The end of the follower's log at its last fetch. Up to here, that log is known to be a prefix of the leader's. */
  #writtenEndOffset: Offset = NO_OFFSET
  /** The time at which the follower was last caught up: it has every record that the leader had at that time. */
  #caughtUpAtMs: number
  readonly #leaderEndHistory = new LogEndHistory()
  #fetchedAtMs = -Infinity
  #leaderEndAtFetch: Offset = NO_OFFSET

  /** @param caughtUpAtMs the current time for members of the ISR, which are assumed to be caught up at first */
  constructor(id: NodeId, caughtUpAtMs: number) {
    this.id = id
    this.#caughtUpAtMs = caughtUpAtMs
  }

  /** @returns false if a newer fetch, or a fetch from a newer process, has overtaken this one */
  isNewestFetch({ brokerEpoch, fetchId }: FollowerFetch): boolean {
    if (brokerEpoch !== this.brokerEpoch) return brokerEpoch > this.brokerEpoch
    return fetchId > this.#fetchId
  }

  /** Registers a new fetch. Its offset is not an acknowledgement until `acceptFetchOffset` is called. */
  onFetchReceived({ brokerEpoch, fetchId, isDiskFull = false }: FollowerFetch): void {
    this.isDiskFull = isDiskFull
    this.waiting = null
    this.endOffset = NO_OFFSET
    this.#writtenEndOffset = NO_OFFSET
    if (brokerEpoch !== this.brokerEpoch) this.sentStartOffset = NO_OFFSET
    this.brokerEpoch = brokerEpoch
    this.#fetchId = fetchId
  }

  /** Counts the fetch offset as acknowledged. The follower's log must be known to be a prefix of the leader's. */
  acceptFetchOffset(fetch: FollowerFetch, leaderEndOffset: Offset, nowMs: number): void {
    this.#writtenEndOffset = readOffsetOf(fetch)
    this.logStartOffset = fetch.logStartOffset
    this.reportedHighWatermark = fetch.highWatermark
    // A follower with a full disk can't append, so its high watermark can't rise beyond its current log end offset. Once it is
    // there, treat it as up to date, so that a newer high watermark triggers no response.
    const knowsEnough = this.isDiskFull && fetch.highWatermark >= fetch.fetchOffset
    this.highWatermark = knowsEnough ? (Number.MAX_SAFE_INTEGER as Offset) : fetch.highWatermark
    this.#updateEndOffset(fetch.fetchOffset, leaderEndOffset, nowMs)
  }

  /** @returns false if the report is ignored: it is not for the latest accepted fetch, or its offset is out of range */
  applyFlushReport(report: FlushReport, leaderEndOffset: Offset, nowMs: number): boolean {
    const { brokerEpoch, fetchId, fetchOffset } = report
    if (brokerEpoch !== this.brokerEpoch || fetchId !== this.#fetchId) return false
    if (fetchOffset <= this.endOffset || fetchOffset > this.#writtenEndOffset) return false
    this.#updateEndOffset(fetchOffset, leaderEndOffset, nowMs)
    return true
  }

  /** A follower that is at the log end just before an append counts as caught up now, however long ago it fetched. */
  beforeLeaderAppend(leaderEndOffset: Offset, nowMs: number): void {
    if (this.endOffset === leaderEndOffset) this.#caughtUpAtMs = nowMs
  }

  /** Whether the follower has every record that the leader had `replica.lag.time.max.ms` ago. */
  isCaughtUp(leaderEndOffset: Offset, nowMs: number, lagTimeMaxMs: number): boolean {
    if (this.endOffset === leaderEndOffset) return true
    return !this.isDiskFull && nowMs - this.#caughtUpAtMs <= lagTimeMaxMs
  }

  #updateEndOffset(endOffset: Offset, leaderEndOffset: Offset, nowMs: number): void {
    this.endOffset = endOffset
    // Under steady appends a follower never reaches the log's end. If it has reached the end that the log had at its
    // previous fetch, it counts as caught up at the time of that fetch.
    if (endOffset >= leaderEndOffset) this.#caughtUpAtMs = nowMs
    else if (endOffset >= this.#leaderEndAtFetch && this.#fetchedAtMs > this.#caughtUpAtMs) {
      this.#caughtUpAtMs = this.#fetchedAtMs
    }
    // A follower may need many fetches to read a backlog. Look up when the leader's log ended at the offset that the follower has
    // now reached. The follower counts as caught up as of that time.
    this.#caughtUpAtMs = Math.max(this.#caughtUpAtMs, this.#leaderEndHistory.takeReached(endOffset))
    if (endOffset < leaderEndOffset) this.#leaderEndHistory.add(leaderEndOffset, nowMs)
    this.#fetchedAtMs = nowMs
    this.#leaderEndAtFetch = leaderEndOffset
  }
}

/** The offset at which the response to this fetch begins. */
export function readOffsetOf({ fetchOffset, writtenEndOffset = fetchOffset }: FollowerFetch): Offset {
  return writtenEndOffset > fetchOffset ? writtenEndOffset : fetchOffset
}
