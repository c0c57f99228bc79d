/**
 * Decides which requests a member of a share group sends to which broker. The driver calls `poll` after every change. As in the
 * scheduler, these are plain calls instead of events and effects, because they happen for every record.
 *
 * Invariant: the fetches in flight together ask for no more records than the member has free places, so it holds none that another
 * member could process. Only an overdue fetch stops counting, and an idle one, which asks for a single record. A session fetches only
 * while those of higher priority levels have nothing.
 *
 * A session has one request at a time, so a fetch that waits for records delays acknowledgements. It also keeps its places from
 * other brokers. Its wait is therefore a fraction of the time for which nothing has happened.
 */
import { assert } from '@millrace/base'
import type { AcquisitionLock, FinalAcknowledgement, SharePartition } from './acquisition-lock.ts'
import { ShareSession } from './share-session.ts'
import type { OnLockEnded, ShareRequest } from './share-session.ts'

const WAIT_MS_MIN = 20
/** Closing waits for the fetch in flight, so even a high `maxWaitMs` is capped. */
const WAIT_MS_MAX = 1000
const WAIT_FRACTION = 0.25
/** While some brokers have a backlog, the others are asked for one record at this interval, without a wait. */
const PROBE_INTERVAL_MS = 25
/** After this long without a record, a session that has no locks waits in an idle fetch instead of polling. */
const IDLE_AFTER_MS = 2000
const IDLE_WAIT_MS_MAX = 10_000

export class ShareSessions {
  /** When to call `poll` again; Infinity if no timer is needed. */
  wakeAtMs = Infinity
  readonly #maxWaitMs: number
  readonly #onLockEnded: OnLockEnded
  readonly #mayIdle: boolean
  readonly #sessions: ShareSession[] = []
  #fetchTurn = 0
  /** Since when the member has had a free place without a break. */
  #freeSinceMs = Infinity
  /** The last time at which any broker had a backlog. */
  #backlogAtMs = -Infinity

  /** @param minBytes above 1, a broker may hold a record back for the whole wait, so no fetch waits longer than `maxWaitMs` */
  constructor(maxWaitMs: number, onLockEnded: OnLockEnded, minBytes = 1) {
    this.#maxWaitMs = Math.min(maxWaitMs, WAIT_MS_MAX)
    this.#onLockEnded = onLockEnded
    this.#mayIdle = minBytes <= 1
  }

  get all(): readonly ShareSession[] {
    return this.#sessions
  }

  of(nodeId: number, level = 0): ShareSession {
    for (const session of this.#sessions)
      if (session.nodeId === nodeId && session.level === level) return session
    this.#sessions.push(new ShareSession(nodeId, level, this.#onLockEnded))
    return this.#sessions.at(-1)!
  }

  /** @param byLeader the partitions to fetch from, by the node id of their leader */
  setPartitions(byLeader: ReadonlyMap<number, readonly SharePartition[]>): void {
    const leaders = new Map<string, number>()
    for (const [nodeId, partitions] of byLeader)
      for (const { key, level } of partitions) leaders.set(key, this.of(nodeId, level).nodeId)
    for (const session of this.#sessions) {
      const { nodeId, level } = session
      session.setPartitions(byLeader.get(nodeId)?.filter((each) => each.level === level) ?? [])
      session.setLeaders(leaders)
    }
  }

  /** Does nothing if the lock is lost. */
  acknowledge(lock: AcquisitionLock, type: FinalAcknowledgement, nowMs: number): void {
    assert(lock.acknowledgement === null, 'a record was acknowledged twice')
    lock.acknowledgement = type
    if (!lock.hasEnded) this.of(lock.nodeId, lock.partition.level).acknowledge(lock, nowMs)
  }

  /**
   * @param places how many more records the member could start now
   * @returns the requests to send
   */
  poll(nowMs: number, places: number): ShareRequest[] {
    const sessions = this.all
    const requests: ShareRequest[] = []
    const maySend = (session: ShareSession): boolean => !session.isBusy && nowMs >= session.retryAtMs
    this.wakeAtMs = Infinity
    for (const session of sessions) {
      session.expireLocks(nowMs)
      if (maySend(session) && session.needsAcknowledgeRequest(nowMs))
        requests.push(session.startAcknowledge(nowMs))
    }
    const usable = sessions.filter(
      (each) => each.hasPartitions && nowMs >= each.retryAtMs && !each.isOverdue(nowMs),
    )
    this.#freeSinceMs = places > 0 ? Math.min(this.#freeSinceMs, nowMs) : Infinity
    if (places > 0) requests.push(...this.#startFetches(nowMs, places, usable))
    for (const session of sessions) {
      if (maySend(session) && session.isFlushDue(nowMs)) requests.push(session.startAcknowledge(nowMs))
      this.wakeAtMs = Math.min(this.wakeAtMs, session.wakeAtMs(nowMs))
    }
    return requests
  }

  #startFetches(nowMs: number, places: number, sessions: readonly ShareSession[]): ShareRequest[] {
    const requests: ShareRequest[] = []
    const mayFetch = (session: ShareSession): boolean =>
      sessions.every((other) => other.level >= session.level || this.#hasNothingAhead(other, session, nowMs))
    const backlogs = sessions.filter(({ hasBacklog }) => hasBacklog)
    const backlogCount = backlogs.filter(({ level }) =>
      backlogs.every((other) => other.level >= level),
    ).length
    if (backlogCount > 0 || this.#backlogAtMs === -Infinity) this.#backlogAtMs = nowMs
    let free = places
    for (const session of this.#sessions) free -= session.reservedCount(nowMs)
    const quietMs = this.#mayIdle ? nowMs - this.#backlogAtMs : 0
    const available = sessions
      .filter(({ isBusy }) => !isBusy)
      .sort((one, other) => one.fetchTurn - other.fetchTurn)
    for (const session of available) {
      if (free <= 0) break
      if (!mayFetch(session)) continue
      // Lower levels take a waiting fetch as proof that there is nothing. That is wrong if jobs have arrived while nobody asked.
      const isStale =
        session.fetchedAtMs < this.#freeSinceMs && sessions.some(({ level }) => level > session.level)
      if (!isStale && quietMs >= IDLE_AFTER_MS && session.isOpen && session.lockCount === 0) {
        session.fetchTurn = ++this.#fetchTurn
        requests.push(session.startIdleFetch(nowMs, Math.min(quietMs, IDLE_WAIT_MS_MAX)))
        continue
      }
      const isProbe = backlogCount > 0 && !session.hasBacklog
      if (isProbe && nowMs < session.fetchedAtMs + PROBE_INTERVAL_MS) {
        this.wakeAtMs = Math.min(this.wakeAtMs, session.fetchedAtMs + PROBE_INTERVAL_MS)
        continue
      }
      const fairCount =
        backlogCount > 0 ? Math.ceil(places / backlogCount) : Math.floor(places / sessions.length)
      const maxRecords = Math.min(free, isProbe ? 1 : Math.max(1, fairCount))
      const lingers = session.hasBacklog && session.hasUnsentAcknowledgements && !session.isFlushDue(nowMs)
      const isInHurry = lingers || isStale || (backlogCount > 0 && sessions.length > 1)
      const maxWaitMs = isInHurry ? 0 : this.#waitMs(nowMs, session, places, sessions.length)
      free -= maxRecords
      session.fetchTurn = ++this.#fetchTurn
      requests.push(session.startFetch(nowMs, maxRecords, maxWaitMs, !lingers))
    }
    return requests
  }

  /** Whether a session of a higher level is waiting, or has found nothing just now, or while the lower one was waiting for its turn. */
  #hasNothingAhead(
    { emptiness, fetchTurn, fetchedAtMs }: ShareSession,
    lower: ShareSession,
    nowMs: number,
  ): boolean {
    const hasHadTurn = fetchTurn > lower.fetchTurn && fetchedAtMs >= this.#freeSinceMs
    return (
      emptiness === 'waiting' ||
      (emptiness === 'empty' && (hasHadTurn || nowMs < fetchedAtMs + PROBE_INTERVAL_MS))
    )
  }

  #waitMs(nowMs: number, session: ShareSession, places: number, brokerCount: number): number {
    // The response also confirms the acknowledgements.
    if (session.hasUnsentAcknowledgements) return WAIT_MS_MIN
    const quietMs = Math.min(session.heldForMs(nowMs), brokerCount > 1 ? nowMs - this.#backlogAtMs : Infinity)
    // With fewer places than brokers, the brokers take turns. A whole round must fit into `maxWaitMs`.
    const limitMs = this.#maxWaitMs / Math.ceil(brokerCount / places)
    return Math.max(
      WAIT_MS_MIN,
      Math.floor(Math.min(quietMs * WAIT_FRACTION, limitMs, session.lockTimeoutMs / 6)),
    )
  }
}
