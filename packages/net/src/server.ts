/**
 * One shard's server: accepts connections and serves them. It may have several listeners, such as the broker's shared port
 * and the shard's own.
 *
 * Owns: listeners, connections, their limits and deadlines. Must not know: what an API does.
 * Invariants: one timer watches all deadlines; after `close` the ports are free and no connection is left.
 */
import {
  BufferPool,
  type Closer,
  type Conn,
  type ConnEvents,
  type Endpoint,
  type Env,
  type ListenOptions,
  type TimerId,
  PendingConnections,
} from '@millrace/base'
import { admitConnection } from './admission.ts'
import type { ConnectionHost } from './connection-host.ts'
import { claimsToBeNode, type ClientCounter, ConnectionQuota, type QuotaSlot } from './connection-quota.ts'
import { type ListenerSecurity, NO_SECURITY } from './listener-security.ts'
import type { AuthenticatorFactory } from './authenticator.ts'
import { RequestMemory } from './memory-budget.ts'
import type { SentBytes } from './range-writer.ts'
import type { Dispatch, Requester } from './request-context.ts'
import type { RequestMetrics } from './request-metrics.ts'
import { ServerConnection } from './server-connection.ts'
import { type ServerLimits, serverLimitsArea } from './server-limits.ts'
import { UnauthenticatedMemory } from './unauthenticated-memory.ts'
import { type TransitionClient, TransitionClients } from './transition-clients.ts'

const SWEEP_MS = 1000
const POOLED_BYTES_MAX = 32 * 1024 * 1024

export interface ServerOptions {
  readonly env: Pick<Env, 'net' | 'clock' | 'timers' | 'log'>
  readonly dispatch: Dispatch
  /**
   * Runs after requests were dispatched and before their memory is reused. Any bytes that are still needed must be written
   * or copied now. Runs at most once per read of a connection.
   */
  readonly beforeReuse?: () => void
  /** No request is dispatched while this returns true. It is asked for every request. Call `resume` when it changes back. */
  readonly isHeld?: () => boolean
  readonly limits?: Partial<ServerLimits>
  /** Limits the clients of this and other servers together. Default: only `limits` apply. */
  readonly clientCounter?: ClientCounter | undefined
  /** Memory for frames that span reads. Default: a pool of the server's own. */
  readonly pool?: BufferPool
  /** Counts requests and measures their phases. Default: no metrics. */
  readonly metrics?: RequestMetrics | undefined
  /** Whether the requester may take one of the connections that are reserved for nodes. Default: if it claims to be a node. */
  readonly isNode?: ((requester: Requester) => boolean) | undefined
  /** Needed if a listener has SASL. */
  readonly logins?: AuthenticatorFactory | undefined
  /** With `required`, a lower request size limit applies until the peer has authenticated. */
  readonly authentication?: 'required' | 'none'
}

export interface ListenerOptions extends ListenOptions {
  readonly name: string
  /** Default: PLAINTEXT. */
  readonly security?: ListenerSecurity | undefined
}

export class Server {
  readonly #env: ServerOptions['env']
  readonly #host: ConnectionHost<ServerConnection>
  readonly #authenticated: boolean
  readonly #closers = new Set<Closer>()
  readonly #connections = new Map<ServerConnection, QuotaSlot | null>()
  /** Unauthenticated connections. They have no slot in the quota, so they can't displace other connections. */
  readonly #awaitingAuth = new PendingConnections<ServerConnection>()
  readonly #quota: ConnectionQuota
  readonly #held = new Set<ServerConnection>()
  #turnEnd: ServerConnection[] = []
  #sweepTimer: TimerId | null = null
  #nextId = 1
  #rejectedCount = 0
  /** The newest reason among the rejections that are not logged yet. */
  #rejectionReason: string | undefined
  #closing = false
  #onLastClosed: (() => void) | null = null

  constructor(options: ServerOptions) {
    const { env, limits, pool, dispatch, beforeReuse, metrics = null, isNode = claimsToBeNode } = options
    const { isHeld = () => false } = options
    const allLimits = { ...serverLimitsArea.defaults, ...limits }
    this.#env = env
    this.#authenticated = options.authentication !== 'required'
    this.#quota = new ConnectionQuota(allLimits, options.clientCounter)
    const memory = new RequestMemory(allLimits.requestMemoryBytesMax, () =>
      env.timers.endOfTurn(() => memory.resumeWaiting()),
    )
    this.#host = {
      limits: allLimits,
      clock: env.clock,
      logger: env.log,
      pool: pool ?? new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX }),
      memory,
      unauthenticated: new UnauthenticatedMemory(),
      logins: options.logins,
      transitionClients: new TransitionClients(env.clock),
      inFlightProduce: { bytes: 0 },
      dispatch,
      metrics,
      sent: { copied: 0, bySendfile: 0 },
      beforeReuse: beforeReuse ?? (() => {}),
      holds: (connection) => {
        if (!isHeld()) return false
        this.#held.add(connection)
        return true
      },
      admitToQuota: (connection, requester) => this.#admitToQuota(connection, isNode(requester)),
      onAuthenticated: (connection) => {
        if (this.#awaitingAuth.remove(connection)) this.#acquireQuotaSlot(connection)
      },
      scheduleTurnEnd: (connection) => this.#scheduleTurnEnd(connection),
      onConnectionClosed: (connection) => this.#removeConnection(connection),
    }
  }

  get sentBytes(): Readonly<SentBytes> {
    return this.#host.sent
  }

  transitionClients(): TransitionClient[] {
    return this.#host.transitionClients.list()
  }

  get connectionCount(): number {
    return this.#connections.size
  }

  /**
   * @returns the address that it listens on, with the real port if 0 was requested
   * @throws NetError when the port is in use, not permitted, …
   */
  listen(options: ListenerOptions): Promise<Endpoint> {
    const { promise, resolve, reject } = Promise.withResolvers<Endpoint>()
    const closer = this.#env.net.listen(this.listenOptions(options), {
      onReady: resolve,
      onError: (error) => {
        this.#closers.delete(closer)
        reject(error)
      },
      onConnection: (conn) => this.serve(conn, options.name, options.security),
    })
    this.#closers.add(closer)
    return promise
  }

  /** The options for `Net.listen`, including the listener's TLS. */
  listenOptions({ security, ...options }: Omit<ListenerOptions, 'name'>): ListenOptions {
    if (security?.tls === undefined) return options
    const { handshakeTimeoutMs } = this.#host.limits
    const isOptional = security.isInTransition === true
    return { ...options, tls: { settings: security.tls, isOptional, handshakeTimeoutMs } }
  }

  /** Serves a connection that was accepted elsewhere. @returns the handlers for its events */
  serve(conn: Conn, listener: string, security = NO_SECURITY): ConnEvents {
    const admission = admitConnection(listener, security, conn.tls)
    if (this.#closing || typeof admission === 'string') {
      if (typeof admission === 'string') this.#countRejection(admission)
      conn.destroy()
      return IGNORE_EVENTS
    }
    const authenticated = admission.authenticated && this.#authenticated
    const connection = new ServerConnection(this.#nextId, conn, { ...admission, authenticated }, this.#host)
    this.#nextId += 1
    if (authenticated) this.#acquireQuotaSlot(connection)
    else this.#trackUnauthenticated(connection)
    this.#sweepTimer ??= this.#env.timers.after(SWEEP_MS, () => this.#sweepConnections())
    return connection
  }

  /** Goes on with the requests that `isHeld` has held. */
  resume(): void {
    for (const connection of this.#held) this.#scheduleTurnEnd(connection)
    this.#held.clear()
  }

  /**
   * Stops accepting, lets requests in flight be answered for at most `deadlineMs`, closes all connections.
   * Resolves when the last one is gone and the ports are free.
   */
  async close(deadlineMs: number): Promise<void> {
    this.#closing = true
    const { clock, timers } = this.#env
    const portsFree = [...this.#closers].map((closer) => new Promise<void>((done) => closer.close(done)))
    this.#closers.clear()
    if (this.#connections.size === 0 && this.#sweepTimer !== null) timers.cancel(this.#sweepTimer)
    const startedAtMs = clock.monoMs()
    for (const connection of this.#connections.keys()) connection.drain()
    const deadline = timers.after(deadlineMs, () => {
      const left = this.#connections.size
      this.#env.log.warn(
        { connections: left, afterMs: clock.monoMs() - startedAtMs },
        'closing busy connections',
      )
      for (const connection of this.#connections.keys()) connection.destroy()
    })
    if (this.#connections.size > 0) await new Promise<void>((done) => (this.#onLastClosed = done))
    timers.cancel(deadline)
    await Promise.all(portsFree)
  }

  /**
   * Frees response memory by closing one stalled client: the one with the most unsent bytes among those that have read
   * nothing for `stallTimeoutMs`. The client retries when it resumes.
   */
  closeStalled(stallTimeoutMs: number): void {
    const nowMs = this.#env.clock.monoMs()
    let chosen: ServerConnection | null = null
    for (const [connection, slot] of this.#connections) {
      if (slot?.kind === 'node' || connection.stalledMs(nowMs) < stallTimeoutMs) continue
      if (chosen === null || connection.unsentBytes > chosen.unsentBytes) chosen = connection
    }
    chosen?.close(
      `the client read nothing for ${stallTimeoutMs} ms, and others need the memory of its responses`,
    )
  }

  #acquireQuotaSlot(connection: ServerConnection): void {
    const onEvicted = (): void => {
      this.#rejectedCount += 1
      connection.destroy()
    }
    const peer = { ip: connection.remote.host, principal: connection.principal }
    this.#connections.set(connection, this.#quota.acquire(peer, onEvicted))
  }

  #trackUnauthenticated(connection: ServerConnection): void {
    this.#connections.set(connection, null)
    const evicted = this.#awaitingAuth.add(connection, connection.remote.host)
    if (evicted === null) return
    this.#countRejection('too many authentications are unfinished')
    evicted.destroy()
  }

  #countRejection(reason: string): void {
    this.#rejectedCount += 1
    this.#rejectionReason = reason
    if (!this.#closing) this.#sweepTimer ??= this.#env.timers.after(SWEEP_MS, () => this.#sweepConnections())
  }

  #scheduleTurnEnd(connection: ServerConnection): void {
    if (this.#turnEnd.push(connection) > 1) return
    this.#env.timers.endOfTurn(() => {
      const connections = this.#turnEnd
      this.#turnEnd = []
      for (const due of connections) due.onTurnEnd()
    })
  }

  #sweepConnections(): void {
    const nowMs = this.#env.clock.monoMs()
    for (const connection of this.#connections.keys()) connection.closeIfTimedOut(nowMs)
    if (this.#rejectedCount > 0) {
      this.#env.log.warn(
        {
          refused: this.#rejectedCount,
          connections: this.#connections.size,
          reason: this.#rejectionReason,
          largestHolder: this.#quota.largestHolder,
        },
        'rejected connections',
      )
      this.#rejectionReason = undefined
      this.#rejectedCount = 0
    }
    const watching = this.#connections.size > 0 || this.#rejectedCount > 0
    this.#sweepTimer = watching ? this.#env.timers.after(SWEEP_MS, () => this.#sweepConnections()) : null
  }

  #admitToQuota(connection: ServerConnection, isNode: boolean): boolean {
    const slot = this.#connections.get(connection)
    if (slot && this.#quota.confirmSlot(slot, isNode)) return true
    // Only count the rejection. The sweep logs one line for all of them, so a flood of connections can't flood the log.
    this.#countRejection('max.connections or max.connections.per.ip is reached')
    return false
  }

  #removeConnection(connection: ServerConnection): void {
    const slot = this.#connections.get(connection)
    if (slot) this.#quota.release(slot)
    else this.#awaitingAuth.remove(connection)
    this.#connections.delete(connection)
    this.#held.delete(connection)
    this.#host.unauthenticated.forget(connection)
    // Keep the sweep timer while there are connections, or rejections that are not logged yet.
    if (this.#connections.size > 0 || (this.#rejectedCount > 0 && !this.#closing)) return
    if (this.#sweepTimer !== null) this.#env.timers.cancel(this.#sweepTimer)
    this.#sweepTimer = null
    this.#onLastClosed?.()
  }
}

const IGNORE_EVENTS: ConnEvents = { onData() {}, onClose() {} }
