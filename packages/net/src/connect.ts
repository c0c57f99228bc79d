/**
 * Opens a client connection: dials, and negotiates the wire and the API versions. `auto` starts on Kafka's wire and
 * switches to the native one if the server offers it. That costs a second dial, so callers may remember the wire and ask
 * for it next time.
 */
import {
  BufferPool,
  clientSoftware,
  messageOf,
  type ClientEnv,
  type Dialler,
  type Endpoint,
} from '@millrace/base'
import {
  apis,
  ErrorCode,
  errorInfo,
  NATIVE_CLIENT_NAME,
  NATIVE_WIRE_VERSION,
  type ResponseOf,
} from '@millrace/protocol'
import { ClientConnection, type DialOptions } from './client-connection.ts'
import { ConnectionError, RequestTimeoutError } from './connection-error.ts'
import { KAFKA_WIRE, NATIVE_WIRE, type Wire, type WireName } from './wire.ts'

const RESPONSE_BYTES_MAX = 256 * 1024 * 1024
const POOLED_BYTES_MAX = 16 * 1024 * 1024
/**
 * Version 5 only adds the check of the broker's identity (KIP-1242), which we don't ask for: our clients go on with a replaced
 * cluster.
 */
const API_VERSIONS_VERSION = 4

export interface ConnectOptions {
  readonly env: Pick<ClientEnv, 'timers' | 'clock' | 'softwareVersion'> & { readonly net: Dialler }
  readonly endpoint: Endpoint
  readonly clientId: string | null
  readonly wire: WireName | 'auto'
  /** Covers all dials and the version negotiation. */
  readonly connectTimeoutMs: number
  readonly signal?: AbortSignal | undefined
  /** Memory for responses that span reads. Default: a pool of the connection's own. */
  readonly pool?: BufferPool | undefined
  readonly responseBytesMax?: number | undefined
}

/** @throws ConnectionError, or the signal's reason */
export async function connect(options: ConnectOptions): Promise<ClientConnection> {
  const attempt = new ConnectAttempt(options)
  try {
    if (options.wire !== 'auto')
      return await attempt.open(options.wire === 'native' ? NATIVE_WIRE : KAFKA_WIRE)
    const kafka = await attempt.open(KAFKA_WIRE)
    if (attempt.nativeWire !== NATIVE_WIRE_VERSION) return kafka
    kafka.close()
    return await attempt.open(NATIVE_WIRE)
  } finally {
    attempt.end()
  }
}

/** One call of `connect`. Its deadline and signal abort whichever step is running. */
class ConnectAttempt {
  /** Version of the native wire that the server offered; 0 if it offered none. */
  nativeWire = 0
  readonly #options: ConnectOptions
  readonly #dialOptions: DialOptions
  readonly #deadlineMs: number
  #current: ClientConnection | null = null
  readonly #onAbort = (): void => this.#current?.close()

  constructor(options: ConnectOptions) {
    const { env, endpoint, clientId, pool, responseBytesMax } = options
    this.#options = options
    this.#deadlineMs = env.clock.monoMs() + options.connectTimeoutMs
    this.#dialOptions = {
      env,
      endpoint,
      clientId,
      pool: pool ?? new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX }),
      frameBytesMax: responseBytesMax ?? RESPONSE_BYTES_MAX,
    }
    options.signal?.addEventListener('abort', this.#onAbort, { once: true })
  }

  end(): void {
    this.#options.signal?.removeEventListener('abort', this.#onAbort)
  }

  async open(wire: Wire): Promise<ClientConnection> {
    this.#options.signal?.throwIfAborted()
    const { timers } = this.#options.env
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const connection = this.#dial(wire, resolve)
    this.#current = connection
    connection.onceClosed(reject)
    const timer = timers.after(this.#remainingMs(), () =>
      connection.closeWith(new ConnectionError('timeout', connection.endpoint)),
    )
    try {
      await promise
      const response = await this.#negotiateVersions(connection)
      if (response.errorCode !== ErrorCode.NONE)
        throw createApiVersionsError(response.errorCode, connection.endpoint)
      connection.useVersions(response.apiKeys)
      this.nativeWire = response.nativeWire
      return connection
    } catch (error) {
      connection.close()
      this.#options.signal?.throwIfAborted()
      throw this.#explainError(error, wire)
    } finally {
      timers.cancel(timer)
    }
  }

  /** Starts to connect. A malformed address, such as one from a broker's response, is reported as `unreachable`. */
  #dial(wire: Wire, onOpen: () => void): ClientConnection {
    try {
      return new ClientConnection(wire, this.#dialOptions, onOpen)
    } catch (error) {
      const reason = messageOf(error)
      throw new ConnectionError('unreachable', this.#dialOptions.endpoint, reason)
    }
  }

  /** Asks in `API_VERSIONS_VERSION` first. If the server rejects that, asks again in the version that it names, or in version 0. */
  async #negotiateVersions(connection: ClientConnection): Promise<ResponseOf<'ApiVersions'>> {
    const response = await this.#sendApiVersions(connection, API_VERSIONS_VERSION)
    if (response.errorCode !== ErrorCode.UNSUPPORTED_VERSION) return response
    const served = response.apiKeys.find(({ apiKey }) => apiKey === apis.ApiVersions.key)
    return this.#sendApiVersions(connection, Math.min(served?.maxVersion ?? 0, API_VERSIONS_VERSION))
  }

  async #sendApiVersions(connection: ClientConnection, version: number): Promise<ResponseOf<'ApiVersions'>> {
    const body = clientSoftware(NATIVE_CLIENT_NAME, this.#options.env)
    return connection.request('ApiVersions', body, { version, timeoutMs: this.#remainingMs() })
  }

  #remainingMs(): number {
    return Math.max(0, this.#deadlineMs - this.#options.env.clock.monoMs())
  }

  #explainError(error: unknown, wire: Wire): unknown {
    // The request timeout and the connect timeout expire together, so report both as a connection timeout. The request
    // times out if the server is suspended, because such a server accepts connections but never responds.
    if (error instanceof RequestTimeoutError) return new ConnectionError('timeout', error.endpoint)
    if (!(error instanceof ConnectionError) || (error.reason !== 'eof' && error.reason !== 'reset'))
      return error
    const dialect = wire === NATIVE_WIRE ? "Millrace's native wire" : "Kafka's protocol"
    return new ConnectionError(error.reason, error.endpoint, `the server hung up: does it speak ${dialect}?`)
  }
}

function createApiVersionsError(errorCode: number, endpoint: Endpoint): ConnectionError {
  if (errorCode === ErrorCode.THROTTLING_QUOTA_EXCEEDED) {
    const detail = 'the broker has as many connections as max.connections and max.connections.per.ip allow'
    return new ConnectionError('refused', endpoint, detail)
  }
  const detail = `ApiVersions failed with error ${errorInfo(errorCode).name}`
  return new ConnectionError('corrupt', endpoint, detail)
}
