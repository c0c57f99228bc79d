/**
 * One follower as its leader sees it, in the current leader epoch.
 *
 * Invariant: acknowledgements from other epochs, or from overtaken fetches, don't count.
 */
import { NO_OFFSET } from '@millrace/base'
import type { NodeId, Offset } from '@millrace/base'
import { EndHistory } from './end-history.ts'
import type { FollowerFetch } from './message.ts'

const NO_EPOCH = -1

export class FollowerProgress {
  readonly id: NodeId
  /** The offset that it acknowledged; NO_OFFSET before its first fetch in this epoch. It can fall after damage. */
  endOffset: Offset = NO_OFFSET
  /** Broker epoch of the process that fetched; −1 before the first fetch. */
  brokerEpoch = NO_EPOCH
  logStartOffset: Offset = NO_OFFSET
  /** The high watermark that it reported, or was sent since. */
  highWatermark: Offset = NO_OFFSET
  /** Its parked fetch. */
  waiting: FollowerFetch | null = null
  /** From its last fetch. */
  isDiskFull = false
  #fetchId = -1
  /** The follower has every record that the leader had at this time. It is the latest such time. */
  #caughtUpAtMs: number
  readonly #leaderEnds = new EndHistory()
  #fetchedAtMs = -Infinity
  #leaderEndAtFetch: Offset = NO_OFFSET

  /** @param caughtUpAtMs members of the ISR get the benefit of the doubt */
  constructor(id: NodeId, caughtUpAtMs: number) {
    this.id = id
    this.#caughtUpAtMs = caughtUpAtMs
  }

  /** @returns false if a newer fetch, or a fetch from a newer process, has overtaken this one */
  isNews({ brokerEpoch, fetchId }: FollowerFetch): boolean {
    if (brokerEpoch !== this.brokerEpoch) return brokerEpoch > this.brokerEpoch
    return fetchId > this.#fetchId
  }

  /** A fetch arrived. Its offset does not count until `acknowledged`. */
  arrived({ brokerEpoch, fetchId, isDiskFull = false }: FollowerFetch): void {
    this.isDiskFull = isDiskFull
    this.waiting = null
    this.endOffset = NO_OFFSET
    this.brokerEpoch = brokerEpoch
    this.#fetchId = fetchId
  }

  /** The fetch shows that the follower's log is a prefix of the leader's. */
  acknowledged(fetch: FollowerFetch, leaderEndOffset: Offset, nowMs: number): void {
    this.endOffset = fetch.fetchOffset
    this.logStartOffset = fetch.logStartOffset
    // A log that can't grow has no use for a high watermark beyond its end.
    const knowsEnough = this.isDiskFull && fetch.highWatermark >= fetch.fetchOffset
    this.highWatermark = knowsEnough ? (Number.MAX_SAFE_INTEGER as Offset) : fetch.highWatermark
    // Under steady appends a follower is never at the end. It keeps up if it has all that existed at its previous fetch.
    if (fetch.fetchOffset >= leaderEndOffset) this.#caughtUpAtMs = nowMs
    else if (fetch.fetchOffset >= this.#leaderEndAtFetch && this.#fetchedAtMs > this.#caughtUpAtMs) {
      this.#caughtUpAtMs = this.#fetchedAtMs
    }
    // A backlog may take many fetches. What counts is the age of the records that the follower has reached.
    this.#caughtUpAtMs = Math.max(this.#caughtUpAtMs, this.#leaderEnds.takeReached(fetch.fetchOffset))
    if (fetch.fetchOffset < leaderEndOffset) this.#leaderEnds.add(leaderEndOffset, nowMs)
    this.#fetchedAtMs = nowMs
    this.#leaderEndAtFetch = leaderEndOffset
  }

  /** The leader is about to append. A follower that waits at the end is caught up, however long ago it fetched. */
  endMoves(leaderEndOffset: Offset, nowMs: number): void {
    if (this.endOffset === leaderEndOffset) this.#caughtUpAtMs = nowMs
  }

  /** `replica.lag.time.max.ms`: the follower has everything that the leader had that long ago. */
  keepsUp(leaderEndOffset: Offset, nowMs: number, lagTimeMaxMs: number): boolean {
    if (this.endOffset === leaderEndOffset) return true
    return !this.isDiskFull && nowMs - this.#caughtUpAtMs <= lagTimeMaxMs
  }
}
