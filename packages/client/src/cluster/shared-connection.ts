/**
 * One connection that several lanes use. Each lane gets a link that behaves like a connection of its own: closing it, or a timeout
 * on it, fails only that lane's requests.
 *
 * Invariant: the connection closes when its last lane does.
 */
import { formatEndpoint } from '@millrace/base'
import type { Endpoint } from '@millrace/base'
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import { ConnectionError, TimeoutError } from '../errors.ts'
import { whenAborted } from '../retry/when-aborted.ts'
import { versionOf } from './link.ts'
import type { Link, RequestOptions, SendOptions, Wire } from './link.ts'

export class SharedConnection {
  readonly link: Link
  readonly endpoint: Endpoint
  /** Whether a request has timed out. The peer may be gone, so each lane leaves as soon as it has no request in flight. */
  isDraining = false
  readonly #lanes = new Set<LaneLink>()
  readonly #onRetired: () => void
  #isRetired = false

  /** @param onRetired called, possibly more than once, when the connection takes no more lanes */
  constructor(link: Link, endpoint: Endpoint, onRetired: () => void) {
    this.link = link
    this.endpoint = endpoint
    this.#onRetired = onRetired
    link.onceClosed?.((error) => {
      this.retire()
      for (const lane of this.#lanes) lane.onClosed(error)
    })
  }

  get takesLanes(): boolean {
    return !this.#isRetired && this.link.isOpen
  }

  get laneCount(): number {
    return this.#lanes.size
  }

  addLane(): Link {
    const lane = new LaneLink(this)
    this.#lanes.add(lane)
    return lane
  }

  removeLane(lane: LaneLink): void {
    this.#lanes.delete(lane)
    if (this.#lanes.size > 0) return
    this.retire()
    this.link.close()
  }

  retire(): void {
    this.#isRetired = true
    this.#onRetired()
  }

  drain(): void {
    this.retire()
    this.isDraining = true
    for (const lane of this.#lanes) lane.closeIfIdle()
  }
}

class LaneLink implements Link {
  readonly #connection: SharedConnection
  /** Each controller abandons one request in flight. */
  readonly #inFlight = new Set<AbortController>()
  readonly #closeListeners: ((error: Error | null) => void)[] = []
  /** Null until the link has closed. */
  #closed: { readonly error: Error | null } | null = null

  constructor(connection: SharedConnection) {
    this.#connection = connection
  }

  get wire(): Wire {
    return this.#connection.link.wire
  }

  get isOpen(): boolean {
    return this.#closed === null && this.#connection.link.isOpen
  }

  get mutedUntilMs(): number {
    return this.#connection.link.mutedUntilMs ?? -Infinity
  }

  versionOf(api: ApiName): number {
    return versionOf(this.#connection.link, api)
  }

  async request<Name extends ApiName>(
    api: Name,
    body: RequestInputOf<Name>,
    options: RequestOptions,
  ): Promise<ResponseOf<Name>> {
    const { signal } = options
    signal?.throwIfAborted()
    if (this.#closed !== null) throw this.#createClosedError()
    const abandon = new AbortController()
    const stopWaiting = signal && whenAborted(signal, () => abandon.abort(signal.reason))
    this.#inFlight.add(abandon)
    try {
      const limits = { ...options, signal: abandon.signal, staysOpenOnTimeout: true }
      return await this.#connection.link.request(api, body, limits)
    } catch (error) {
      if (error instanceof TimeoutError && !abandon.signal.aborted) {
        this.close()
        this.#connection.drain()
      }
      throw error
    } finally {
      stopWaiting?.()
      this.#inFlight.delete(abandon)
      if (this.#connection.isDraining) this.closeIfIdle()
    }
  }

  send<Name extends ApiName>(api: Name, body: RequestInputOf<Name>, options: SendOptions): Promise<void> {
    if (this.#closed !== null) return Promise.reject(this.#createClosedError())
    return this.#connection.link.send(api, body, options)
  }

  onceClosed(listener: (error: Error | null) => void): void {
    const closed = this.#closed
    if (closed === null) this.#closeListeners.push(listener)
    else queueMicrotask(() => listener(closed.error))
  }

  close(): void {
    if (this.#closed !== null) return
    // The lane may be giving up on a silent broker, and must then get another connection. Also, the broker holds abandoned
    // requests, such as long polls, which must not pile up on one connection.
    if (this.#inFlight.size > 0) this.#connection.retire()
    for (const abandon of this.#inFlight) abandon.abort(this.#createClosedError())
    this.#connection.removeLane(this)
    this.onClosed(null)
  }

  closeIfIdle(): void {
    if (this.#inFlight.size === 0) this.close()
  }

  onClosed(error: Error | null): void {
    this.#closed ??= { error }
    for (const listener of this.#closeListeners.splice(0)) listener(error)
  }

  #createClosedError(): Error {
    const address = formatEndpoint(this.#connection.endpoint)
    return this.#closed?.error ?? new ConnectionError(`the connection to ${address} was closed by this side`)
  }
}
