/**
 * The connections of one client. They are opened on first use and reopened with backoff.
 *
 * A lane is a named set of connections, with at most one connection per broker. Requests that must not wait for each other use
 * different lanes. In Kafka's protocol, a connection's responses arrive in request order, so a Fetch that is waiting for data
 * would block every later request. On the native wire, lanes with a traffic class may share their connection (`SharedConnections`).
 *
 * Must not know: topics, retries of requests.
 */
import { backoffMs, type BackoffOptions, type ClientEnv, type Endpoint, formatEndpoint } from '@millrace/base'
import { ClosedError, ConnectionError, TimeoutError } from '../errors.ts'
import type { ClientEvents } from '../observe/client-events.ts'
import { LinkEvents } from '../observe/link-events.ts'
import { delay } from '../retry/call-scope.ts'
import { whenAborted } from '../retry/when-aborted.ts'
import type { TrafficClass } from './connection-sharing.ts'
import type { DialOptions, Link, Wire } from './link.ts'
import type { SharedConnections } from './shared-connections.ts'
import { SilenceDetector } from './silence-detector.ts'
import { WatchedLink } from './watched-link.ts'

export interface ConnectionPoolOptions extends DialOptions {
  readonly env: Pick<ClientEnv, 'clock' | 'timers' | 'rng'>
  readonly dial: SharedConnections['dial']
  readonly events: ClientEvents
  readonly reconnectBackoff: BackoffOptions
  /** Called repeatedly while an endpoint does not respond to pending requests or a connection attempt. */
  readonly onSilent: (endpoint: Endpoint) => void
}

interface AcquireOptions {
  readonly connectTimeoutMs?: number
  readonly trafficClass?: TrafficClass | undefined
}

/** A failed connection attempt explains a wait until the next attempt has been due for this long. */
const DIAL_FAILURE_AGE_MS_MAX = 2000

interface ConnectionSlot {
  readonly endpoint: Endpoint
  readonly watch: SilenceDetector
  link: WatchedLink | null
  opening: Promise<Link> | null
  /** Aborts the connection attempt in progress. */
  dialling: AbortController | null
  /** Consecutive failed connection attempts. */
  failures: number
  /** The error of the last connection attempt; undefined if it succeeded. */
  dialError?: Error | undefined
  /** After a failure, the earliest time for the next dial. */
  retryAtMs: number
}

export class ConnectionPool {
  readonly #options: ConnectionPoolOptions
  readonly #slots = new Map<string, ConnectionSlot>()
  readonly #closing = new AbortController()
  /** The protocol (native or Kafka) that the first connection negotiated. All brokers of a cluster use the same one. */
  #wire: Wire | null = null
  #hasConnected = false

  constructor(options: ConnectionPoolOptions) {
    this.#options = options
  }

  /** Whether a broker has ever responded. */
  get hasConnected(): boolean {
    return this.#hasConnected
  }

  get wire(): Wire | null {
    return this.#wire
  }

  /** Returns the open connection, or opens one. Concurrent callers share one connection attempt. */
  acquire(
    lane: string,
    endpoint: Endpoint,
    { connectTimeoutMs = this.#options.connectTimeoutMs, trafficClass }: AcquireOptions = {},
  ): Promise<Link> {
    if (this.#closing.signal.aborted) return Promise.reject(new ClosedError('client'))
    const slot = this.#getOrCreateSlot(lane, endpoint)
    if (slot.link?.isOpen === true) return Promise.resolve(slot.link)
    slot.opening ??= this.#open(slot, endpoint, connectTimeoutMs, trafficClass).finally(
      () => (slot.opening = null),
    )
    return slot.opening
  }

  /** Returns the connection if it is open and responsive, otherwise null. Never opens a connection. */
  peek(lane: string, endpoint: Endpoint): Link | null {
    const slot = this.#slots.get(slotKey(lane, endpoint))
    return slot?.link?.isOpen === true && !slot.watch.isSilent ? slot.link : null
  }

  /** Whether requests or a connection attempt are pending for this address, in any lane, and nothing is received. */
  isSilent(endpoint: Endpoint): boolean {
    return this.#slotsForEndpoint(endpoint).some(({ watch }) => watch.isSilent)
  }

  /** Describes the longest silence of at least `silentMsMin`, at `endpoint` or at any address. */
  findSilence(silentMsMin: number, endpoint?: Endpoint): Error | undefined {
    const [slot] = this.#slotsForEndpoint(endpoint)
      .filter(({ watch }) => watch.silentMs >= silentMsMin)
      .toSorted((one, other) => other.watch.silentMs - one.watch.silentMs)
    if (slot === undefined) return undefined
    const awaited = slot.dialling === null ? 'a request' : 'an attempt to connect'
    return new TimeoutError(
      `${formatEndpoint(slot.endpoint)} has not responded to ${awaited} for ${Math.round(slot.watch.silentMs)} ms`,
    )
  }

  /** The error of a connection attempt that has just failed, at `endpoint` or at any address. */
  findDialFailure(endpoint?: Endpoint): Error | undefined {
    const sinceMs = this.#options.env.clock.monoMs() - DIAL_FAILURE_AGE_MS_MAX
    return this.#slotsForEndpoint(endpoint).find(
      ({ dialError, retryAtMs }) => dialError && retryAtMs > sinceMs,
    )?.dialError
  }

  /** Whether connecting to this address fails or hangs, and has never succeeded. */
  isUnreached(endpoint: Endpoint): boolean {
    const slots = this.#slotsForEndpoint(endpoint)
    return (
      slots.every(({ link }) => link === null) &&
      slots.some(({ failures, watch }) => failures > 0 || watch.isSilent)
    )
  }

  /** Whether a new request would wait for throttling to end or, on Kafka's in-order protocol, for earlier responses. */
  isBlocked(lane: string, endpoint: Endpoint): boolean {
    const slot = this.#slots.get(slotKey(lane, endpoint))
    if (slot?.link?.isOpen !== true) return false
    const isMuted = slot.link.mutedUntilMs > this.#options.env.clock.monoMs()
    return isMuted || (slot.link.wire === 'kafka' && slot.watch.isWaiting)
  }

  /** Closes all connections to an address and aborts its dials. Waiting requests fail. */
  closeEndpoint(endpoint: Endpoint): void {
    const message = `${formatEndpoint(endpoint)} does not respond, and the cluster no longer lists it`
    for (const { link, dialling } of this.#slotsForEndpoint(endpoint)) {
      link?.close()
      dialling?.abort(new ConnectionError(message, undefined, false))
    }
  }

  closeLane(lane: string): void {
    for (const [key, slot] of this.#slots) {
      if (!key.startsWith(`${lane} `)) continue
      this.#slots.delete(key)
      slot.link?.close()
      void slot.opening?.then(
        (link) => link.close(),
        () => undefined,
      )
    }
  }

  /** Closes each open connection as soon as no request waits on it. The pool stays usable. */
  disconnect(): void {
    for (const { link, watch } of this.#slots.values()) watch.onceIdle(() => link?.close())
  }

  close(): void {
    this.#closing.abort(new ClosedError('client'))
    for (const slot of this.#slots.values()) slot.link?.close()
    this.#slots.clear()
  }

  #getOrCreateSlot(lane: string, endpoint: Endpoint): ConnectionSlot {
    const key = slotKey(lane, endpoint)
    let slot = this.#slots.get(key)
    if (slot === undefined) {
      const { env, onSilent } = this.#options
      const watch = new SilenceDetector(env, () => onSilent(endpoint))
      slot = { endpoint, watch, link: null, opening: null, dialling: null, failures: 0, retryAtMs: 0 }
      this.#slots.set(key, slot)
    }
    return slot
  }

  /** @param endpoint undefined for all addresses */
  #slotsForEndpoint(endpoint: Endpoint | undefined): ConnectionSlot[] {
    const suffix = endpoint === undefined ? '' : slotKey('', endpoint)
    return [...this.#slots].flatMap(([key, slot]) => (key.endsWith(suffix) ? [slot] : []))
  }

  async #open(
    slot: ConnectionSlot,
    endpoint: Endpoint,
    connectTimeoutMs: number,
    trafficClass: TrafficClass | undefined,
  ): Promise<Link> {
    const { env, dial, reconnectBackoff, clientId, wire } = this.#options
    const { signal } = this.#closing
    const waitMs = slot.retryAtMs - env.clock.monoMs()
    if (waitMs > 0) await delay(env.timers, waitMs, signal)
    const dialling = (slot.dialling = new AbortController())
    // A new connection does not inherit the throttle of the previous one.
    slot.watch.setThrottledUntil(-Infinity)
    const stopWaiting = whenAborted(signal, () => dialling.abort(signal.reason))
    const events = new LinkEvents(this.#options.events, env.clock, endpoint)
    try {
      const options = { clientId, wire: this.#wire ?? wire, connectTimeoutMs, signal: dialling.signal }
      const link = await slot.watch.monitor(() => dial(endpoint, options, trafficClass))
      if (signal.aborted) {
        link.close()
        throw new ClosedError('client')
      }
      this.#wire ??= link.wire
      this.#hasConnected = true
      slot.link = new WatchedLink(link, slot.watch, events)
      slot.failures = 0
      slot.dialError = undefined
      events.onOpen(link)
      return slot.link
    } catch (error) {
      // Renegotiate the protocol next time: the broker may have been upgraded, or the address may be different.
      this.#wire = null
      slot.failures++
      slot.dialError = error as Error
      slot.retryAtMs = env.clock.monoMs() + backoffMs(reconnectBackoff, slot.failures, env.rng.u32())
      if (!signal.aborted) events.onDialFailed(error as Error)
      throw error
    } finally {
      stopWaiting()
      slot.dialling = null
    }
  }
}

function slotKey(lane: string, endpoint: Endpoint): string {
  return `${lane} ${formatEndpoint(endpoint)}`
}
