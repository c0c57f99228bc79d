/**
 * The share sessions of one shard. A session lives on the shard of the connection that opened it, so it needs no forwarding for most
 * clients, and its shard is never stopped for lack of use. Each shard tells the others which sessions it has. They forward requests
 * that arrive on other connections, as franz-go's acknowledgements do.
 *
 * Must not know: how records are acquired.
 * Invariants: a session ends with its connection. Opening a session ends its predecessor on any shard.
 */
import { type Clock, getOrInsert, PrincipalUsage } from '@millrace/base'
import { type Connection, holderOf, type Requester } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { SharedCounts } from '../context/shared-counts.ts'
import type { ShareError } from './core/acknowledgements.ts'
import { partitionKey, type TopicIdPartition, type Wake } from './share-calls.ts'
import type { ShareNotices } from './share-notices.ts'
import type { ShareRouter } from './share-router.ts'
import { type SessionPartition, sessionKey, type ShareSession } from './share-session.ts'

/** The sessions of another shard. */
export interface PeerSessions {
  /** When each was opened, by `sessionKey`. */
  readonly openTimes: ReadonlyMap<string, number>
  /** Tells that shard about a session of this one. @param openedAtMs null if it has ended */
  announce(key: string, openedAtMs: number | null): void
}

export interface ShareSessionsOptions {
  readonly clock: Pick<Clock, 'monoMs'>
  readonly ownShard: number
  readonly shardsMax: number
  /** `group.share.max.share.sessions`, for the whole broker. */
  readonly sessionsMax: number
  readonly counts: SharedCounts
  readonly bytesMax: number
  readonly router: ShareRouter
  readonly notices: Pick<ShareNotices, 'onSessionRejected'>
  readonly peers: ReadonlyMap<number, PeerSessions>
  isDraining(): boolean
}

const SESSION_BYTES = 2000
/** It includes what a waiting fetch needs for the partition. */
const PARTITION_BYTES = 400
/** How many forgotten partitions a session remembers. If its connection closes, locks on earlier ones must expire instead. */
const FORGOTTEN_MAX = 256
const EPOCH_MAX = 0x7fffffff
const COUNT_NAME = 'share sessions'

const TOO_MANY_SESSIONS: ShareError = {
  errorCode: ErrorCode.SHARE_SESSION_LIMIT_REACHED,
  errorMessage:
    'the broker has no room for the share session: close unused workers, or raise group.share.max.share.sessions',
}
const NO_MEMORY: ShareError = {
  errorCode: ErrorCode.SHARE_SESSION_LIMIT_REACHED,
  errorMessage: 'the broker has no memory for the share session: raise shard.heap.max.bytes',
}

export class ShareSessions {
  readonly #options: ShareSessionsOptions
  readonly #bytes = new PrincipalUsage()
  readonly #byKey = new Map<string, ShareSession>()
  readonly #byId = new Map<number, ShareSession>()
  readonly #byConnection = new WeakMap<Connection, Set<ShareSession>>()
  #openedCount = 0

  constructor(options: ShareSessionsOptions) {
    this.#options = options
  }

  get size(): number {
    return this.#byKey.size
  }

  get usedBytes(): number {
    return this.#bytes.total
  }

  values(): Iterable<ShareSession> {
    return this.#byKey.values()
  }

  get(key: string): ShareSession | undefined {
    return this.#byKey.get(key)
  }

  /** Replaces the member's session. The new one has no partitions yet, and inherits the member's locks. */
  open(
    groupId: string,
    memberId: string,
    connection: Connection,
    requester: Requester,
  ): ShareSession | ShareError {
    const { clock, ownShard: shard, shardsMax, sessionsMax, counts, peers } = this.#options
    const key = sessionKey(groupId, memberId)
    this.onOpened(key, Infinity)
    let openedAtMs = clock.monoMs()
    let replacedCount = 0
    for (const { openTimes } of peers.values()) {
      replacedCount += Number(openTimes.has(key))
      // The clock may be too coarse to tell the session from its predecessor.
      openedAtMs = Math.max(openedAtMs, (openTimes.get(key) ?? -Infinity) + 0.001)
    }
    const holder = holderOf(requester)
    // Clients open one session on a connection, and without authentication they get exactly Kafka's limit. A connection that opens
    // more counts as a principal of its own, so that it leaves the reserve to them.
    const countedFor = this.#sessionsOf(connection).size === 0 ? requester.principal : holder
    if (!this.#hasMemory(holder, sessionBytes(key))) return this.#reject(holder, NO_MEMORY)
    if (!counts.tryAdd(COUNT_NAME, countedFor, sessionsMax, replacedCount))
      return this.#reject(holder, TOO_MANY_SESSIONS)
    const sessionId = this.#openedCount++ * shardsMax + shard
    const session: ShareSession = {
      identity: { groupId, memberId, sessionId, shard },
      key,
      openedAtMs,
      connection,
      holder,
      countedFor,
      partitions: new Map(),
      forgotten: new Map(),
      nextEpoch: 0,
      fetchCount: 0,
      fetch: null,
      state: 'open',
    }
    this.#byKey.set(key, session)
    this.#byId.set(sessionId, session)
    this.#sessionsOf(connection).add(session)
    this.#bytes.add(holder, sessionBytes(key))
    for (const peer of peers.values()) peer.announce(key, openedAtMs)
    return session
  }

  /** @returns false if the epoch is not the expected one */
  tryAdvanceEpoch(session: ShareSession, epoch: number): boolean {
    if (epoch !== session.nextEpoch) return false
    session.nextEpoch = epoch === EPOCH_MAX ? 1 : epoch + 1
    return true
  }

  /** Adds partitions, even unknown ones: the client may have newer metadata, and will not name them again. */
  add(session: ShareSession, added: readonly TopicIdPartition[]): ShareError | null {
    for (const { topicId, partition } of added) {
      const key = partitionKey({ topicId, partition })
      if (session.partitions.has(key)) continue
      this.#dropForgotten(session, key)
      if (!this.#hasMemory(session.holder, PARTITION_BYTES)) {
        this.close(session, 'replaced')
        return this.#reject(session.holder, NO_MEMORY)
      }
      session.partitions.set(key, { topicId, partition, wasAsked: false, errorCode: ErrorCode.NONE })
      this.#bytes.add(session.holder, PARTITION_BYTES)
    }
    return null
  }

  /** The member keeps its locks on these partitions, and may still acknowledge the records. */
  forget(session: ShareSession, forgotten: readonly TopicIdPartition[]): void {
    const removed = forgotten.filter((id) => session.partitions.delete(partitionKey(id)))
    for (const id of removed) {
      session.forgotten.set(partitionKey(id), id)
      if (session.forgotten.size > FORGOTTEN_MAX)
        this.#dropForgotten(session, session.forgotten.keys().next().value!)
    }
    this.#leave(session, removed, false)
  }

  close(session: ShareSession, state: 'replaced' | 'released'): void {
    if (session.state !== 'open') return
    const { key, identity, connection, partitions, forgotten } = session
    session.state = state
    session.fetch?.stop()
    this.#byKey.delete(key)
    this.#options.counts.remove(COUNT_NAME, session.countedFor)
    this.#byId.delete(identity.sessionId)
    this.#sessionsOf(connection).delete(session)
    this.#bytes.add(session.holder, -sessionBytes(key) - (partitions.size + forgotten.size) * PARTITION_BYTES)
    for (const peer of this.#options.peers.values()) peer.announce(key, null)
    const releasesLocks = state === 'released'
    this.#leave(
      session,
      [...partitions.values(), ...(releasesLocks ? forgotten.values() : [])],
      releasesLocks,
    )
  }

  /** Ends this shard's session with the key, unless the news is late and that session is the successor. */
  onOpened(key: string, openedAtMs: number): void {
    const session = this.#byKey.get(key)
    if (session !== undefined && session.openedAtMs < openedAtMs) this.close(session, 'replaced')
  }

  /** A session that has ended need not pass, because its `leave` wakes the next one. */
  onWoken(wake: Wake): void {
    const session = this.#byId.get(wake.sessionId)
    const partition = session?.partitions.get(partitionKey(wake))
    if (partition !== undefined && session!.fetch?.onWoken(partition) !== true)
      this.pass(session!, [partition])
  }

  pass({ identity: session }: ShareSession, woken: readonly SessionPartition[]): void {
    void this.#options.router.toAll(woken, (owner, partitions) => owner?.pass({ session, partitions }))
  }

  /** A shard has died, so its share-partitions wake no more fetches. */
  onShardLost(): void {
    for (const { fetch, partitions } of this.#byKey.values())
      for (const partition of partitions.values()) fetch?.onWoken(partition)
  }

  /** Completes all waiting fetches, because the shard is about to stop. */
  drain(): void {
    for (const { fetch } of this.#byKey.values()) fetch?.stop()
  }

  #dropForgotten({ forgotten, holder }: ShareSession, key: string): void {
    if (forgotten.delete(key)) this.#bytes.add(holder, -PARTITION_BYTES)
  }

  #hasMemory(holder: string, bytes: number): boolean {
    return this.#bytes.admits(holder, bytes, { limit: this.#options.bytesMax })
  }

  #reject(holder: string, error: ShareError): ShareError {
    this.#options.notices.onSessionRejected(holder, error.errorMessage!, this.#bytes)
    return error
  }

  #leave(
    { identity: session }: ShareSession,
    left: readonly TopicIdPartition[],
    releasesLocks: boolean,
  ): void {
    if (left.length === 0) return
    void this.#options.router.toAll(left, (owner, partitions) =>
      owner?.leave({ session, partitions, releasesLocks }),
    )
  }

  #sessionsOf(connection: Connection): Set<ShareSession> {
    return getOrInsert(this.#byConnection, connection, () => {
      const sessions = new Set<ShareSession>()
      connection.whenClosed(() => {
        // A broker's shutdown is not a failed delivery, so it must not bring records to their delivery limit.
        for (const session of sessions)
          this.close(session, this.#options.isDraining() ? 'replaced' : 'released')
      })
      return sessions
    })
  }
}

function sessionBytes(key: string): number {
  return SESSION_BYTES + 4 * key.length
}
