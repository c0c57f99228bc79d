/**
 * This shard's connection to one shard of a leader broker. It carries the new fetches of all partitions that this shard
 * replicates from that leader shard.
 *
 * Owns: the connection and its backoff, the fetches that wait for this leader. Must not know: replicas.
 * Invariants: each fetch is completed at most once, with null if the connection ends. While any partition's fetch waits at the
 * leader, a Fetch request stays open there to carry the result. Responses from earlier connections are ignored.
 */
import {
  backoffMs,
  type BackoffOptions,
  type BufferPool,
  type Endpoint,
  type Env,
  isSameEndpoint,
  type NodeId,
  type TimerId,
} from '@millrace/base'
import { ConnectionError, nodeDeniedMessage, RequestTimeoutError } from '@millrace/net'
import type { ClientConnection, DialNode } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import type { FollowerFetch } from '@millrace/replication'
import type { FetchingReplica } from '../replica-fetch.ts'
import { type FetchChanges, NO_CHANGES, PendingFetches, type SentFetch } from './pending-fetches.ts'
import { ShardRoute, type ShardRouteOptions } from './shard-route.ts'

export type PartitionResponse = ResponseOf<'Fetch'>['responses'][number]['partitions'][number]

export interface LeaderLinkOptions extends Omit<ShardRouteOptions, 'dial'> {
  readonly env: Pick<Env, 'timers' | 'clock' | 'log'>
  readonly dialNode: DialNode
  readonly nodeId: NodeId
  /** Sent with each request, so that another cluster's broker rejects it if it has taken over the leader's address. */
  readonly clusterId: string
  readonly pool: BufferPool
  /** Whether leaders may choose this broker as a preferred read replica. Default: false. */
  readonly takesReaders?: () => boolean
  /** Whether a controller has just accepted a heartbeat of this broker. Default: false. */
  readonly reachesController?: () => boolean
  /** `response` is valid only during the call. It is null if no response arrived. */
  onResponse(sent: SentFetch, response: PartitionResponse | null): void
  /** Called when `lostAtMs` changes, including on a reconnect. */
  onLostChanged(): void
}

/** How long the leader parks a request while it has nothing to send. */
const MAX_WAIT_MS = 500
/** After this long without a byte of a response, the connection is broken or the leader is stalled. */
const SILENCE_MAX_MS = MAX_WAIT_MS + 1500
const CONNECT_TIMEOUT_MS = 1000
const BACKOFF: BackoffOptions = { initialMs: 10, maxMs: 500 }
/**
 * Response limits for one partition (`replica.fetch.max.bytes`) and in total. A MiB takes the leader 0.1 ms to read and
 * send, and the follower 0.35 ms to check and write, so a response blocks the event loop for 3 ms at most.
 *
 * The partition limit has room for several of the largest batches. With room for only one, each batch would cost a
 * round trip. The leader would also read the start of the next batch and then discard it.
 */
const PARTITION_BYTES_MAX = 4 * 1024 * 1024
const RESPONSE_BYTES_MAX = 8 * 1024 * 1024
/** On a slow network the response limit shrinks, but not below this. */
const RESPONSE_BYTES_MIN = 64 * 1024

export class LeaderLink {
  readonly leaderId: NodeId
  readonly #options: LeaderLinkOptions
  readonly #fetches = new PendingFetches()
  readonly #route: ShardRoute
  #connection: ClientConnection | null = null
  #dialling: { readonly endpoint: Endpoint; readonly attempt: AbortController } | null = null
  #failures = 0
  #failedAtMs = -Infinity
  #backoff: TimerId | null = null
  #requestsInFlight = 0
  #lastRequestMs = 0
  #responseBytesMax = RESPONSE_BYTES_MAX
  #lastUsedMs: number
  /** The time at which the leader closed the connection; null if it has been reached since, or its state is unknown. */
  #lostAtMs: number | null = null
  #isScheduled = false
  #isClosed = false

  constructor(options: LeaderLinkOptions) {
    this.leaderId = options.leaderId
    this.#options = options
    this.#route = new ShardRoute({ ...options, dial: (endpoint, signal) => this.#connect(endpoint, signal) })
    this.#lastUsedMs = options.env.clock.monoMs()
  }

  /** How long this link has had no fetches. */
  get idleMs(): number {
    return this.#fetches.isEmpty ? this.#options.env.clock.monoMs() - this.#lastUsedMs : 0
  }

  /**
   * Whether fetches failed recently, and no response has arrived since. A failure counts as recent for a shorter time if the link
   * has no pending fetches.
   */
  get isFailing(): boolean {
    const sinceMs = this.#options.env.clock.monoMs() - this.#failedAtMs
    return this.#failures > 0 && sinceMs < (this.#fetches.isEmpty ? BACKOFF.maxMs : 2 * SILENCE_MAX_MS)
  }

  get isConnected(): boolean {
    return this.#connection !== null
  }

  /** Whether the link has fetches to send, and its first attempt to connect has not ended yet. */
  get isOpening(): boolean {
    const hasFailed = this.#failures > 0 || this.#failedAtMs > -Infinity
    return this.#connection === null && !hasFailed && !this.#fetches.isEmpty
  }

  /**
   * The time at which the leader closed the connection, if every attempt to reconnect has been refused since; otherwise null. If
   * set, the leader's process is most likely dead, and the metadata will soon say so.
   */
  get lostAtMs(): number | null {
    return this.#lostAtMs
  }

  add(sent: SentFetch): void {
    this.#fetches.add(sent)
    this.#scheduleSend()
  }

  reportFlush(replica: FetchingReplica, fetch: FollowerFetch): void {
    this.#fetches.reportFlush(replica, fetch)
    this.#scheduleSend()
  }

  remove(replica: FetchingReplica): void {
    this.#fetches.remove(replica)
    this.#scheduleSend()
  }

  /**
   * Called when the metadata changes. Reconnects if the leader's address has changed.
   * @param isNewProcess whether the leader has registered again, which ends the backoff
   */
  onImage(isNewProcess: boolean): void {
    const { endpoint } = this.#route
    const current = this.#connection?.endpoint ?? this.#dialling?.endpoint
    const hasMoved = current !== undefined && endpoint !== null && !isSameEndpoint(current, endpoint)
    if (hasMoved) {
      this.#dialling?.attempt.abort(new Error('the leader listens elsewhere'))
      this.#connection?.close()
    }
    if (isNewProcess) this.#setLostAt(null)
    if (hasMoved || isNewProcess) this.#endBackoff()
  }

  /** Drops the pending fetches without completing them. */
  close(): void {
    this.#isClosed = true
    if (this.#backoff !== null) this.#options.env.timers.cancel(this.#backoff)
    this.#fetches.clear()
    this.#dialling?.attempt.abort(new Error('closed'))
    this.#connection?.close()
  }

  /** Sends at the end of the event loop turn, so that other partitions' fetches go into the same request. */
  #scheduleSend(): void {
    if (this.#isScheduled || this.#isClosed) return
    this.#isScheduled = true
    this.#options.env.timers.endOfTurn(() => {
      this.#isScheduled = false
      this.#sendPending()
    })
  }

  #sendPending(): void {
    if (this.#isClosed || this.#dialling !== null || this.#backoff !== null) return
    const connection = this.#connection
    if (connection === null) {
      if (this.#fetches.hasUnsent) this.#dial()
      return
    }
    const changes = this.#fetches.takeChanges(Math.min(PARTITION_BYTES_MAX, this.#responseBytesMax))
    const needsRenewal = this.#requestsInFlight === 0 && !this.#fetches.isEmpty
    if (changes.length === 0 && needsRenewal) changes.push(NO_CHANGES)
    for (const one of changes) this.#sendFetch(connection, one)
  }

  #dial(): void {
    const { endpoint } = this.#route
    if (endpoint === null) return this.#failAndBackOff(`broker ${this.leaderId} is not registered`)
    const attempt = new AbortController()
    this.#dialling = { endpoint, attempt }
    this.#connect(endpoint, attempt.signal).then(
      (connection) => this.#onConnected(connection),
      (error: unknown) => {
        this.#dialling = null
        this.#route.onDialFailed()
        // Only a refused connection suggests that the process is dead.
        if (!(error instanceof ConnectionError && error.reason === 'refused')) this.#setLostAt(null)
        if (!this.#isClosed) this.#failAndBackOff(String(error), this.#route.forwardedTo !== 0)
      },
    )
  }

  #connect(endpoint: Endpoint, signal: AbortSignal): Promise<ClientConnection> {
    const { dialNode, nodeId, pool } = this.#options
    return dialNode(endpoint, {
      pool,
      clientId: `broker-${nodeId}`,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      signal,
    })
  }

  #onConnected(connection: ClientConnection): void {
    this.#dialling = null
    if (this.#isClosed) return connection.close()
    this.#connection = connection
    this.#requestsInFlight = 0
    this.#setLostAt(null)
    connection.onceClosed((error) => {
      this.#connection = null
      this.#route.cancelProbe()
      if (error.reason === 'eof' || error.reason === 'reset')
        this.#setLostAt(this.#options.env.clock.monoMs())
      if (!this.#isClosed) this.#failAndBackOff(error.message)
    })
    this.#sendPending()
  }

  #setLostAt(atMs: number | null): void {
    if (atMs === this.#lostAtMs) return
    this.#lostAtMs = atMs
    if (!this.#isClosed) this.#options.onLostChanged()
  }

  /**
   * Completes all fetches with null, and backs off before the next connection attempt.
   * @param hasFallback the broker's port has yet to be tried, so the leader does not count as unreachable
   */
  #failAndBackOff(reason: string, hasFallback = false): void {
    const { env } = this.#options
    env.log.debug({ leader: this.leaderId, reason }, 'no connection to a leader')
    const pending = this.#fetches.takeAll()
    this.#failures++
    if (pending.length > 0 && !hasFallback) this.#failedAtMs = env.clock.monoMs()
    this.#backoff ??= env.timers.after(backoffMs(BACKOFF, this.#failures), () => {
      this.#backoff = null
      this.#sendPending()
    })
    for (const sent of pending) this.#options.onResponse(sent, null)
  }

  #endBackoff(): void {
    this.#failures = 0
    if (this.#backoff === null) return
    this.#options.env.timers.cancel(this.#backoff)
    this.#backoff = null
    this.#scheduleSend()
  }

  /** Sends a keep-alive while a slow response arrives. Otherwise the leader would consider this follower gone. */
  #maybeSendHeartbeat(connection: ClientConnection): void {
    this.#failedAtMs = -Infinity
    const { clock } = this.#options.env
    if (connection !== this.#connection || clock.monoMs() - this.#lastRequestMs < SILENCE_MAX_MS / 2) return
    this.#sendFetch(connection, NO_CHANGES, 0)
  }

  #sendFetch(
    connection: ClientConnection,
    { brokerEpoch, topics, forgottenTopicsData, flushReports }: FetchChanges,
    maxBytes = this.#responseBytesMax,
  ): void {
    const sentAtMs = this.#options.env.clock.monoMs()
    this.#requestsInFlight += 1
    this.#lastRequestMs = sentAtMs
    connection
      .requestPooled(
        'Fetch',
        {
          clusterId: this.#options.clusterId,
          replicaState: { replicaId: this.#options.nodeId, replicaEpoch: brokerEpoch },
          maxWaitMs: MAX_WAIT_MS,
          minBytes: 1,
          maxBytes,
          topics,
          forgottenTopicsData,
          flushReports,
          takesReaders: this.#options.takesReaders?.(),
          reachesController: this.#options.reachesController?.(),
          shardPort: this.#route.forwardedTo,
        },
        { timeoutMs: SILENCE_MAX_MS, onProgress: () => this.#maybeSendHeartbeat(connection) },
      )
      .then(
        ({ body, release }) => {
          // Ignore a response from a closed connection, because its fetches have already been failed.
          if (connection === this.#connection) {
            if (maxBytes > 0) this.#adaptResponseLimit(sentAtMs)
            this.#onResponse(connection, body)
          }
          release()
        },
        (error: unknown) => this.#onFailed(connection, error),
      )
  }

  /** Any failure closes the connection, which completes all pending fetches with null. */
  #onFailed(connection: ClientConnection, error: unknown): void {
    if (connection === this.#connection && error instanceof RequestTimeoutError) {
      this.#shrinkResponseLimit()
      this.#options.env.log.warn(
        { leader: this.leaderId, silenceMs: SILENCE_MAX_MS },
        'a leader does not respond',
      )
    }
    connection.close()
  }

  /** Adapts the response limit to the network's speed, because a slow response delays everything behind it. */
  #adaptResponseLimit(sentAtMs: number): void {
    if (this.#options.env.clock.monoMs() - sentAtMs > SILENCE_MAX_MS) this.#shrinkResponseLimit()
    else this.#responseBytesMax = Math.min(RESPONSE_BYTES_MAX, this.#responseBytesMax * 2)
  }

  #shrinkResponseLimit(): void {
    this.#responseBytesMax = Math.max(RESPONSE_BYTES_MIN, this.#responseBytesMax / 4)
  }

  #onResponse(connection: ClientConnection, { errorCode, responses }: ResponseOf<'Fetch'>): void {
    this.#requestsInFlight -= 1
    if (errorCode !== ErrorCode.NONE) {
      const isUnauthorized = errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
      const problem = isUnauthorized ? nodeDeniedMessage('a leader') : 'a leader rejects fetches'
      this.#options.env.log.error({ leader: this.leaderId, errorCode }, problem)
      return connection.close()
    }
    this.#lastUsedMs = this.#options.env.clock.monoMs()
    this.#failures = 0
    this.#route.maybeProbe(() => connection.close())
    for (const { topicId, partitions } of responses) {
      for (const response of partitions) {
        const sent = this.#fetches.takeCompleted(topicId, response.partitionIndex, response.fetchId)
        if (sent !== null) this.#options.onResponse(sent, response)
      }
    }
    this.#scheduleSend()
  }
}
