/**
 * A member of a share group (KIP-932): drives `ShareSessions`, and passes the acquired records on.
 *
 * It fetches from all partitions of its topics, not only from those that the coordinator assigns to it, which brokers allow.
 * Otherwise a member that is busy, paused or dead would hold up its partitions while other members are idle.
 *
 * A fetch can't prefer some of its session's partitions, so each priority level has its own sessions. A broker keeps one session for
 * each member id, and doesn't check whether the id has joined, so the lower levels use further ids.
 */
import { backoffMs, messageOf, randomUuid } from '@millrace/base'
import type { TimerId } from '@millrace/base'
import { BrokerError, ConnectionError, isRetriable, MillraceError, partitionName } from '@millrace/client'
import type { Cluster, Link, TopicPartition } from '@millrace/client'
import { sharePartitionKey, ShareSessions } from '@millrace/member'
import type {
  AcquisitionLock,
  FinalAcknowledgement,
  LockLoss,
  SharePartition,
  ShareRequest,
  ShareSession,
} from '@millrace/member'
import { ErrorCode, ShareAcquireMode, ShareSessionEpoch } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import type { ResolvedConsumerOptions } from '../consumer-options.ts'
import { OffsetOutOfRangeError } from '../errors.ts'
import { FetchStatus } from '../fetch/fetch-status.ts'
import type { GroupReaderStatus, ReaderWait } from '../reader-status.ts'
import { WARN_AFTER_MS } from '../wait-timeout.ts'
import { splitAcquiredRecords } from './acquired-records.ts'
import type { Acquired } from './acquired-records.ts'
import { ShareLeaders } from './share-leaders.ts'
import type { ShareTopics } from './share-leaders.ts'
import { ShareMembership } from './share-membership.ts'

export interface ShareConsumerOptions {
  readonly cluster: Cluster
  readonly group: string
  readonly topics: ShareTopics
  /** Makes the group ready for this member. Called before each attempt to join. */
  readonly prepare: (signal: AbortSignal) => Promise<void>
  /** Called after each join, before anything is fetched. */
  readonly confirm: (signal: AbortSignal) => Promise<void>
  readonly fetch: ResolvedConsumerOptions
  readonly lane: string
  /** How long a broker or the coordinator may keep failing. See `WaitTimeout`. */
  readonly giveUpMs: number
}

/** What processes a share consumer's records. */
export interface ShareWork {
  /** How many more records could start now, and when to ask again if nothing else happens. */
  demand(nowMs: number): { readonly places: number; readonly wakeAtMs: number }
  /** The work must acknowledge each lock, unless it is lost first. */
  onAcquired(acquired: readonly Acquired[]): void
  /** @param loss null if the broker has confirmed the acknowledgement */
  onLockEnded(lock: AcquisitionLock, loss: LockLoss | null): void
  /** Called for an error that retrying can't fix. The work should close the consumer. */
  onError(error: Error): void
}

type FetchedPartition = ResponseOf<'ShareFetch'>['responses'][number]['partitions'][number]
type ShareResponse = ResponseOf<'ShareFetch'> | ResponseOf<'ShareAcknowledge'>

const SESSION_BACKOFF = { initialMs: 50, maxMs: 2000 }

export class ShareConsumer {
  /** The group's delivery limit, if the brokers report it. Such brokers never archive a record that this member has acquired. */
  deliveryCountLimit: number | null = null
  readonly #options: ShareConsumerOptions
  readonly #work: ShareWork
  readonly #sessions: ShareSessions
  readonly #leaders: ShareLeaders
  readonly #membership: ShareMembership
  readonly #fetchStatus: FetchStatus
  /** The connection of each open session. A session ends with its connection. */
  readonly #links = new Map<ShareSession, Link>()
  /** The request in flight of each session. The result of any other request is dropped. */
  readonly #requests = new Map<ShareSession, ShareRequest>()
  /** The member id of each priority level. */
  readonly #memberIds: string[]
  /** What is failing, by node id, partition key or `coordinator`. */
  readonly #waits = new Map<
    number | string,
    ReaderWait & { readonly sinceMs: number; readonly failures: number }
  >()
  readonly #joined = Promise.withResolvers<void>()
  readonly #drained = Promise.withResolvers<void>()
  readonly #ending = new AbortController()
  #heartbeats: Promise<void> | null = null
  #isClosing = false
  #isPollScheduled = false
  #timer: TimerId | null = null
  #timerAtMs = Infinity
  #respondedAt: number | null = null
  #confirmedAt: number | null = null

  constructor(options: ShareConsumerOptions, work: ShareWork) {
    const { cluster, topics, fetch } = options
    this.#options = options
    this.#work = work
    this.#fetchStatus = new FetchStatus(cluster, true)
    const onLockEnded: ShareWork['onLockEnded'] = (lock, loss) => {
      if (loss === null) this.#confirmedAt = this.#respondedAt
      work.onLockEnded(lock, loss)
    }
    this.#sessions = new ShareSessions(fetch.maxWaitMs, onLockEnded, fetch.minBytes)
    this.#leaders = new ShareLeaders(cluster, topics, () => this.pollSoon())
    this.#membership = new ShareMembership({
      ...options,
      topics: () =>
        topics.subscribed.filter(
          (topic) => topics.isRequired(topic) || cluster.metadata.topic(topic) !== undefined,
        ),
      rack: fetch.rack,
      onHeartbeat: () => this.#onHeartbeat(),
      onRetry: (error) => void this.#onFailure('coordinator', 'coordinator', error),
    })
    this.#memberIds = [this.#membership.memberId]
  }

  get partitions(): TopicPartition[] {
    return [...this.#leaders.partitions.values()].map(({ topic, partition }) => ({ topic, partition }))
  }

  status(): Omit<GroupReaderStatus, 'lag'> {
    const { isJoined, memberId } = this.#membership
    const waiting = [...this.#waits.values()].map(
      ({ sinceMs: _sinceMs, failures: _failures, ...wait }) => wait,
    )
    const times = { lastAnswerAt: this.#respondedAt, lastCommitAt: this.#confirmedAt }
    return { joined: isJoined, memberId, ...times, waiting, lastReset: this.#fetchStatus.lastReset }
  }

  /** Resolves when the member has joined. Errors go to `ShareWork.onError`. */
  join(): Promise<void> {
    this.#heartbeats = this.#membership
      .run(this.#ending.signal)
      .catch((error: unknown) => this.#work.onError(error as Error))
    return this.#joined.promise
  }

  acknowledge(lock: AcquisitionLock, type: FinalAcknowledgement): void {
    this.#sessions.acknowledge(lock, type, this.#options.cluster.env.clock.monoMs())
    this.pollSoon()
  }

  onPausesChanged(): void {
    this.#leaders.onPausesChanged()
    this.pollSoon()
  }

  /** Call it when the work's demand may have changed. Deferring lets one request serve all handlers that end in this turn. */
  pollSoon(): void {
    if (this.#isPollScheduled || this.#heartbeats === null) return
    this.#isPollScheduled = true
    this.#options.cluster.env.timers.endOfTurn(this.#poll)
  }

  /** Stops fetching. Resolves when all locks have ended, and all sessions are closed. */
  drain(): Promise<void> {
    this.#isClosing = true
    if (this.#heartbeats === null) this.#drained.resolve()
    this.pollSoon()
    return this.#drained.promise
  }

  /** Closes the connections, which releases the remaining locks, and leaves the group. */
  async close(): Promise<void> {
    this.#ending.abort()
    this.#setTimer(Infinity, 0)
    for (const session of this.#sessions.all) this.#endSession(session, Infinity)
    await this.#heartbeats
  }

  #onHeartbeat(): void {
    this.#respondedAt = this.#options.cluster.env.clock.wallMs()
    this.#onSuccess('coordinator')
    // A new partition shows only in the metadata, unless it is assigned to this member.
    this.#leaders.onHeartbeat()
    this.#joined.resolve()
    this.pollSoon()
  }

  readonly #poll = (): void => {
    this.#isPollScheduled = false
    if (this.#ending.signal.aborted) return
    const nowMs = this.#options.cluster.env.clock.monoMs()
    const byLeader = this.#leaders.takeChanges(nowMs)
    if (byLeader !== null) this.#setPartitions(byLeader)
    // Only closing its connection ends the wait of a fetch.
    for (const session of this.#sessions.all)
      if (session.isIdle && (session.isOutdated || this.#isClosing)) this.#endSession(session, nowMs)
    const { places, wakeAtMs } = this.#work.demand(nowMs)
    const mayFetch = this.#membership.wasAssigned && !this.#isClosing
    for (const request of this.#sessions.poll(nowMs, mayFetch ? places : 0)) void this.#send(request)
    if (this.#isClosing) this.#closeIdleSessions(nowMs)
    const atMs = Math.min(wakeAtMs, this.#sessions.wakeAtMs, this.#leaders.wakeAtMs)
    if (atMs < this.#timerAtMs) this.#setTimer(atMs, nowMs)
  }

  #setPartitions(byLeader: ReadonlyMap<number, readonly SharePartition[]>): void {
    const { missing, partitions } = this.#leaders
    this.#sessions.setPartitions(byLeader)
    this.#membership.maybeResubscribe()
    for (const key of this.#waits.keys())
      if (typeof key === 'number' ? !byLeader.has(key) : key.includes(':') && !partitions.has(key))
        this.#onSuccess(key)
    if (missing === null) return this.#onSuccess('metadata')
    const { topic, partition } = missing
    if (partition === undefined)
      this.#reportWait('metadata', 'topic', `topic ${topic} does not exist`, missing)
    else
      this.#reportWait('metadata', 'leader', `${partitionName({ topic, partition })} has no leader`, missing)
  }

  #closeIdleSessions(nowMs: number): void {
    const sessions = this.#sessions.all
    for (const session of sessions)
      if (session.isOpen && !session.isBusy && session.lockCount === 0)
        void this.#send(session.startClose(nowMs))
    if (sessions.every(({ isOpen, isBusy }) => !isOpen && !isBusy)) this.#drained.resolve()
  }

  #setTimer(atMs: number, nowMs: number): void {
    const { timers } = this.#options.cluster.env
    if (this.#timer !== null) timers.cancel(this.#timer)
    this.#timer = null
    this.#timerAtMs = atMs
    if (atMs === Infinity) return
    this.#timer = timers.after(Math.max(1, Math.ceil(atMs - nowMs)), () => {
      this.#timer = null
      this.#timerAtMs = Infinity
      // After a pause of the process, responses that renew locks may be waiting to be read.
      this.pollSoon()
    })
  }

  /* ------------------------------------------------ requests */

  async #send(request: ShareRequest): Promise<void> {
    const { nodeId } = request
    const { clock, rng } = this.#options.cluster.env
    const session = this.#sessions.of(nodeId, request.level)
    let recycle = (): void => undefined
    let response: ShareResponse
    this.#requests.set(session, request)
    try {
      response = await this.#exchange(session, request, (given) => (recycle = given))
    } catch (error) {
      if (this.#requests.get(session) !== request) return
      const failures = this.#onFailure(nodeId, 'broker', error as Error)
      this.#endSession(session, clock.monoMs() + backoffMs(SESSION_BACKOFF, failures, rng.u32()))
      this.#leaders.refreshSoon()
      return this.pollSoon()
    }
    if (this.#requests.get(session) !== request) return
    this.#respondedAt = clock.wallMs()
    this.#onSuccess(nodeId)
    if (request.shareSessionEpoch === ShareSessionEpoch.CLOSE) this.#endSession(session, Infinity)
    else this.#onResponse(session, response)
    recycle()
    this.pollSoon()
  }

  /** @throws if the session has ended */
  async #exchange(
    session: ShareSession,
    request: ShareRequest,
    onPooled: (recycle: () => void) => void,
  ): Promise<ShareResponse> {
    const { cluster, group, fetch: limits } = this.#options
    const { nodeId, level, fetch, ...fields } = request
    const link = this.#links.get(session) ?? (await this.#connect(session))
    const memberId = (this.#memberIds[level] ??= randomUuid(cluster.env.entropy))
    const body = { groupId: group, memberId, ...fields }
    const timeoutMs = cluster.options.requestTimeoutMs + (fetch?.maxWaitMs ?? 0)
    const response =
      fetch === null
        ? await link.request('ShareAcknowledge', body, { timeoutMs })
        : await link.request(
            'ShareFetch',
            {
              ...body,
              ...fetch,
              minBytes: 1,
              maxBytes: limits.maxBytes,
              batchSize: fetch.maxRecords,
              shareAcquireMode: ShareAcquireMode.RECORD_LIMIT,
              handlesDeliveryLimit: true,
            },
            { timeoutMs, onPooled },
          )
    if (response.errorCode !== ErrorCode.NONE) {
      const what = `use the share session of group ${group} on broker ${nodeId}`
      throw new BrokerError(response.errorCode, what, response.errorMessage, cluster.needs('read', { group }))
    }
    return response
  }

  async #connect(session: ShareSession): Promise<Link> {
    const { cluster } = this.#options
    const broker = cluster.metadata.brokers.find(({ nodeId }) => nodeId === session.nodeId)
    if (broker === undefined)
      throw new ConnectionError(`the cluster no longer lists broker ${session.nodeId}`)
    const link = await cluster.link(broker, { lane: this.#laneOf(session), signal: this.#ending.signal })
    this.#links.set(session, link)
    link.onceClosed?.(() => {
      // A request in flight fails by itself.
      if (this.#links.get(session) !== link || session.isBusy) return
      this.#endSession(session, cluster.env.clock.monoMs() + SESSION_BACKOFF.initialMs)
      this.pollSoon()
    })
    return link
  }

  /** Also closes the connection, so that the broker releases the locks now, and not when they expire. */
  #endSession(session: ShareSession, retryAtMs: number): void {
    this.#links.delete(session)
    this.#requests.delete(session)
    this.#options.cluster.closeLane(this.#laneOf(session))
    session.onEnded(retryAtMs)
  }

  #laneOf({ nodeId, level }: ShareSession): string {
    return `${this.#options.lane}-${nodeId}-${level}`
  }

  #onResponse(session: ShareSession, response: ShareResponse): void {
    const { cluster, fetch } = this.#options
    const { nodeId } = session
    const nowMs = cluster.env.clock.monoMs()
    const acknowledgeErrors = new Map<string, number>()
    const acquired: Acquired[] = []
    for (const { topicId, partitions } of response.responses) {
      for (const result of partitions) {
        const key = sharePartitionKey(topicId, result.partitionIndex)
        const isFetch = 'acquiredRecords' in result
        const errorCode = isFetch ? result.acknowledgeErrorCode : result.errorCode
        const partition = this.#leaders.partitions.get(key)
        acknowledgeErrors.set(key, errorCode)
        if (errorCode !== ErrorCode.NONE) this.#leaders.refreshSoon()
        if (!isFetch || partition === undefined) continue
        this.#onFetchResult(partition, result, nowMs)
        for (const each of splitAcquiredRecords(nodeId, partition, result, fetch)) acquired.push(each)
      }
    }
    if (response.acquisitionLockTimeoutMs > 0) session.lockTimeoutMs = response.acquisitionLockTimeoutMs
    if ('deliveryCountLimit' in response && response.deliveryCountLimit > 0)
      this.deliveryCountLimit = response.deliveryCountLimit
    const errorCodeOf = (key: string): number => acknowledgeErrors.get(key) ?? ErrorCode.UNKNOWN_SERVER_ERROR
    session.onResponse(
      nowMs,
      errorCodeOf,
      acquired.map(({ lock }) => lock),
    )
    if ('deliveryCountLimit' in response)
      for (const { topicId, partitions } of response.responses)
        for (const { partitionIndex, errorCode } of partitions)
          if (errorCode !== ErrorCode.NONE)
            session.onFetchError(sharePartitionKey(topicId, partitionIndex), errorCode)
    if (acquired.length > 0) this.#work.onAcquired(acquired.filter(({ lock }) => !lock.hasEnded))
  }

  #onFetchResult(
    { key, topic, partition }: SharePartition,
    { errorCode, errorMessage, deletedOffset }: FetchedPartition,
    nowMs: number,
  ): void {
    if (errorCode === ErrorCode.NONE) {
      this.#leaders.onFetched(key)
      return this.#onSuccess(key)
    }
    if (deletedOffset >= 0)
      return this.#options.fetch.offsetReset === 'error'
        ? this.#work.onError(new OffsetOutOfRangeError({ topic, partition }, deletedOffset))
        : this.#fetchStatus.onOutOfRange({ topic, partition, fetchOffset: deletedOffset }, 'earliest')
    const what = `fetch from ${partitionName({ topic, partition })}`
    const error = new BrokerError(
      errorCode,
      what,
      errorMessage,
      this.#options.cluster.needs('read', { topic }),
    )
    this.#leaders.onFetchFailed(key, nowMs)
    // Brokers pass on many errors of the group's state, which end by themselves.
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) this.#work.onError(error)
    else this.#reportWait(key, 'leader', error.message, { topic, partition })
  }

  /* ------------------------------------------------ outages */

  /** @returns the number of failures in a row */
  #onFailure(key: number | string, what: ReaderWait['for'], error: Error): number {
    const { cluster, giveUpMs } = this.#options
    const { sinceMs, failures } = this.#reportWait(key, what, messageOf(error))
    const mayPass =
      isRetriable(error) || (error instanceof MillraceError && error.code === 'UNKNOWN_SERVER_ERROR')
    if (!mayPass || cluster.env.clock.monoMs() - sinceMs >= giveUpMs) this.#work.onError(error)
    return failures
  }

  #reportWait(
    key: number | string,
    what: ReaderWait['for'],
    message: string,
    place: Pick<ReaderWait, 'topic' | 'partition'> = {},
  ): { readonly sinceMs: number; readonly failures: number } {
    const { cluster, group } = this.#options
    const { clock } = cluster.env
    const { since = clock.wallMs(), sinceMs = clock.monoMs(), failures = 0 } = this.#waits.get(key) ?? {}
    const wait = { for: what, since, message, ...place, sinceMs, failures: failures + 1 }
    this.#waits.set(key, wait)
    if (clock.monoMs() - sinceMs >= WARN_AFTER_MS)
      cluster.warnings.warn(`share:${group}:${key}`, `a worker of group ${group} is waiting: ${message}`)
    return wait
  }

  #onSuccess(key: number | string): void {
    if (this.#waits.delete(key)) this.#options.cluster.warnings.clear(`share:${this.#options.group}:${key}`)
  }
}
