/**
 * A sequence of fetches to one broker, with one in flight at a time, and the cursors that they are for. While the broker keeps a
 * fetch session, a cursor stays in the slot from one fetch to the next. It leaves when a response lists it or when it changes, and
 * returns through `FetchCandidates` if it can still be fetched. So an idle partition costs nothing for each fetch.
 *
 * Owns: the session, and its cursors' `request` and `holder`. Must not know: when to fetch, what a response means for a cursor.
 * Invariant: in each request, the session wants exactly the partitions of the cursors in the slot.
 */
import { NO_NODE } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import { versionOf } from '@millrace/client'
import type { Link, MetadataCache } from '@millrace/client'
import type { ResponseOf } from '@millrace/protocol'
import { partitionFetchOf, readableEnd } from './fetch-request.ts'
import type { FetchedPartition, FetchLimits, FetchResult, FetchTarget } from './fetch-request.ts'
import { FetchSession } from './fetch-session.ts'
import type { SessionRequest } from './fetch-session.ts'
import type { CursorHolder, PartitionCursor } from './partition-cursor.ts'

export class FetchSlot implements CursorHolder {
  confirmedAtMs = -Infinity
  /** The leader of one of the slot's partitions. */
  leader: NodeId = NO_NODE
  readonly #limits: FetchLimits
  readonly #wantsSession: boolean
  readonly #session = new FetchSession<FetchTarget>()
  readonly #targets = new Map<PartitionCursor, FetchTarget>()
  /** The cursors that are fetched from a follower, and those whose follower has recently failed. */
  readonly #atFollower = new Set<PartitionCursor>()
  readonly #avoidingFollower = new Set<PartitionCursor>()
  /** The earliest time at which one of those choices expires. */
  #expiresAtMs = Infinity
  /** The targets that joined for the fetch in flight; null if there is no such fetch. */
  #joined: readonly FetchTarget[] | null = null
  /** The cursors that leave when the fetch in flight ends. */
  readonly #leaving = new Set<PartitionCursor>()
  /** The joined cursors that the response has omitted, each with the end offset that the omission implies. */
  readonly #omitted = new Map<PartitionCursor, number>()
  /** The connection of the last request. */
  #link: Link | null = null

  /** @param wantsSession false for a slot that is used for one fetch only */
  constructor(limits: FetchLimits, wantsSession: boolean) {
    this.#limits = limits
    this.#wantsSession = wantsSession
  }

  get isInFlight(): boolean {
    return this.#joined !== null
  }

  get cursorCount(): number {
    return this.#targets.size
  }

  /** The number of partitions that the broker has in the slot's session; 0 without a session. */
  get sessionSize(): number {
    return this.#session.isOpen ? this.#session.size : 0
  }

  get isAtFollower(): boolean {
    return this.#atFollower.size > 0
  }

  get avoidsFollower(): boolean {
    return this.#avoidingFollower.size > 0
  }

  get closingRequest(): SessionRequest['fields'] | null {
    return this.#session.closingRequest()
  }

  /** Begins a fetch for the cursors in the slot, and for those that join it now. */
  begin(joined: readonly FetchTarget[], nowMs: number): void {
    this.#joined = joined
    for (const target of joined) {
      const { cursor } = target
      const { readReplica } = cursor
      cursor.onHeld(this)
      this.#targets.set(cursor, target)
      if (readReplica.isFollower) this.#atFollower.add(cursor)
      if (readReplica.isAvoided(nowMs)) this.#avoidingFollower.add(cursor)
      this.#expiresAtMs = Math.min(this.#expiresAtMs, readReplica.nextExpiryMs(nowMs))
    }
    this.leader = joined[0]?.cursor.leader ?? this.leader
  }

  buildRequest(link: Link, metadata: MetadataCache): SessionRequest {
    for (const target of this.#joined!) {
      const { cursor, topicId } = target
      this.#session.set(cursor.topic, topicId, partitionFetchOf(cursor, metadata, this.#limits), target)
    }
    // A session at Millrace ends with its connection. One at Apache Kafka stays until a full fetch replaces it.
    if (link !== this.#link && link.wire === 'native') this.#session.discard()
    else if (link !== this.#link) this.#session.restart()
    this.#link = link
    return this.#session.nextRequest(
      versionOf(link, 'Fetch'),
      this.#wantsSession && this.#mayHaveIdlePartitions(),
    )
  }

  /** @returns the partitions that the response has news about: those that it lists, in order, and those that have just joined */
  onResponse(response: ResponseOf<'Fetch'>, nowMs: number): FetchResult {
    const matched = this.#session.onResponse(response)
    if (matched.kind === 'void') {
      for (const { cursor } of this.#joined!) this.onChanged(cursor)
      return new Map()
    }
    const result = new Map<FetchTarget, FetchedPartition | undefined>(matched.listed)
    if (matched.kind === 'full') {
      for (const target of this.#targets.values()) if (!result.has(target)) result.set(target, undefined)
    }
    for (const { cursor } of result.keys()) this.onChanged(cursor)
    this.confirmedAtMs = nowMs
    for (const target of this.#joined!) {
      if (result.has(target)) continue
      const { cursor } = target
      const unchanged = this.#session.unchangedResponse(cursor.topic, cursor.partition)
      // The broker believes that it has reported a partition, but no such report has arrived.
      if (unchanged === null) this.#session.restart()
      else {
        this.#omitted.set(cursor, readableEnd(unchanged, this.#limits))
        result.set(target, unchanged)
      }
    }
    return result
  }

  /** @returns the partitions that the failed fetch was for */
  onFailure(): FetchTarget[] {
    this.#session.restart()
    return [...this.#targets.values()]
  }

  /** Ends the fetch, after the cursors have been updated with its outcome. */
  end(): void {
    this.#joined = null
    for (const [cursor, endOffset] of this.#omitted) {
      // Later omissions confirm the cursor's end offset only if it is the broker's. A leader may be unsure, and a follower behind.
      const isSettled = endOffset >= 0 && endOffset === cursor.readableEnd && cursor.unresolvedEnd === null
      if (isSettled) cursor.followHolder(this)
      else this.#leaving.add(cursor)
    }
    if (!this.#session.isOpen) this.releaseAll()
    for (const cursor of this.#leaving) this.#release(cursor)
    this.#omitted.clear()
    this.#leaving.clear()
  }

  onChanged(cursor: PartitionCursor): void {
    if (!this.isInFlight) return this.#release(cursor)
    cursor.unfollowHolder(this)
    this.#leaving.add(cursor)
  }

  /** Releases the cursors if it is time to choose between leader and follower again. Call it only between fetches. */
  releaseIfExpired(nowMs: number): void {
    if (nowMs >= this.#expiresAtMs) this.releaseAll()
  }

  /** Makes all cursors available to other fetches. Call it only between fetches. */
  releaseAll(): void {
    for (const cursor of this.#targets.keys()) this.#release(cursor)
    this.#expiresAtMs = Infinity
  }

  /** A session saves nothing for a single partition, or for partitions that are read only up to an end offset. */
  #mayHaveIdlePartitions(): boolean {
    for (const { endOffset } of this.#targets.keys())
      if (endOffset === Infinity) return this.#targets.size > 1
    return false
  }

  #release(cursor: PartitionCursor): void {
    if (!this.#targets.delete(cursor)) return
    this.#atFollower.delete(cursor)
    this.#avoidingFollower.delete(cursor)
    this.#session.remove(cursor.topic, cursor.partition)
    cursor.onReleased(this)
  }
}
