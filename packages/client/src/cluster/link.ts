/** The protocol-independent interface to one broker connection. `createNetDial` opens real connections. */
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import type { Endpoint } from '@millrace/base'

/** The wire protocol: `native` is Millrace's own, and `kafka` works with any Kafka-compatible broker. */
export type Wire = 'native' | 'kafka'

export interface SendOptions {
  /** How long to wait for the response. For a request without a response, how long to wait until the OS accepts it. */
  readonly timeoutMs: number
}

/** Options of one request on a `Link`. */
export interface RequestOptions extends SendOptions {
  readonly signal?: AbortSignal | undefined
  /** The API version. Default: the highest that both sides speak. */
  readonly version?: number | undefined
  /**
   * If set, the link may read the response into a pooled buffer, and then calls this function. Call `recycle` when you no longer
   * need the response, to return the buffer to the pool. A link may ignore this option.
   */
  readonly onPooled?: ((recycle: () => void) => void) | undefined
  /** Called with the response's size before the request resolves. Implementations may ignore this option. */
  readonly onResponseBytes?: ((bytes: number) => void) | undefined
  /** By default, a timeout closes the connection. @unpublished */
  readonly staysOpenOnTimeout?: boolean | undefined
}

/** An open connection to one broker. */
export interface Link {
  /** The negotiated wire protocol. */
  readonly wire: Wire
  readonly isOpen: boolean
  /** The highest version of an API that both sides speak; null if the broker lacks the API. Optional. */
  versionOf?(api: ApiName): number | null
  /**
   * End of the broker's throttling of this connection (KIP-219), on the monotonic clock. Requests are held until then,
   * and their timeouts start afterwards. A past time or undefined means no throttling.
   */
  readonly mutedUntilMs?: number | undefined
  /**
   * Sends at once and resolves with the response; requests may be in flight together.
   *
   * @throws ConnectionError when the connection breaks before the response, TimeoutError when no response comes in time
   */
  request<Name extends ApiName>(
    api: Name,
    body: RequestInputOf<Name>,
    options: RequestOptions,
  ): Promise<ResponseOf<Name>>
  /**
   * Sends a request that gets no response (Produce with `acks: 0`); resolves once the operating system has taken it.
   *
   * @throws ConnectionError if the connection breaks first, or on a timeout, which closes the connection
   */
  send<Name extends ApiName>(api: Name, body: RequestInputOf<Name>, options: SendOptions): Promise<void>
  /** Calls the listener once when the connection has ended; the error is null after `close`. Optional. */
  onceClosed?(listener: (error: Error | null) => void): void
  /** Closes the connection; requests in flight reject. */
  close(): void
}

/** Options for opening a `Link`. */
export interface DialOptions {
  readonly clientId: string
  /** The wire protocol. `auto` uses Millrace's native protocol if the broker supports it, otherwise Kafka's. */
  readonly wire: Wire | 'auto'
  readonly connectTimeoutMs: number
  readonly signal?: AbortSignal | undefined
}

/** The default version of a request on this link; Infinity if the link does not report versions. */
export function versionOf(link: Link, api: ApiName): number {
  return link.versionOf?.(api) ?? Infinity
}

/** Opens a connection and negotiates versions. Rejects with a `ConnectionError` that names the address. */
export type Dial = (endpoint: Endpoint, options: DialOptions) => Promise<Link>
