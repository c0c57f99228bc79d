/** Implements `Link` with `net`'s client connection, and adds advice to its errors. */
import { BufferPool, formatEndpoint } from '@millrace/base'
import type { ClientEnv, Endpoint, TlsDialler } from '@millrace/base'
import {
  connect,
  ConnectionError as NetConnectionError,
  RequestTimeoutError,
  UnsupportedApiError,
} from '@millrace/net'
import type { ClientConnection } from '@millrace/net'
import { EncodeError, UnsupportedFieldError } from '@millrace/protocol'
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import { AuthenticationError, ConfigError, ConnectionError, MillraceError, TimeoutError } from '../errors.ts'
import {
  respondsWithoutCertificate,
  hasCertificate,
  REJECTED_CERTIFICATE_TEXT,
} from '../security/rejected-certificate.ts'
import { wasClosedByServer, diagnoseTlsMismatch } from '../security/wrong-port.ts'
import type { Dial, DialOptions, Link, RequestOptions, SendOptions, Wire } from './link.ts'

/** Pool size for frames that span several reads. The connections of one client share the pool. */
const POOLED_BYTES_MAX = 16 * 1024 * 1024

/** @param tls undefined for plaintext */
export function createNetDial(env: ClientEnv, tls: TlsDialler | undefined): Dial {
  const pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })
  const hasTls = tls !== undefined
  const net = tls ?? env.net
  const { clock, timers, softwareVersion } = env
  let hasConnected = false
  const dial = async (endpoint: Endpoint, dialOptions: DialOptions, isServerUp: boolean): Promise<Link> => {
    const { clientId, wire, connectTimeoutMs, signal } = dialOptions
    try {
      const options = { endpoint, clientId, wire, connectTimeoutMs, signal, pool }
      const link = new NetLink(
        await connect({ ...options, env: { net, clock, timers, softwareVersion } }),
        timers,
      )
      hasConnected = true
      return link
    } catch (error) {
      if (!(error instanceof NetConnectionError)) throw toClientError(error, endpoint)
      const address = formatEndpoint(endpoint)
      if (isServerUp && wasClosedByServer(error))
        throw new AuthenticationError('TLS', `${address}: ${REJECTED_CERTIFICATE_TEXT}`, error)
      const advice = await diagnoseTlsMismatch(env, endpoint, error, hasTls)
      signal?.throwIfAborted()
      if (advice !== null) throw new AuthenticationError('TLS', `${address}: ${advice}`, error)
      if (error.reason === 'untrusted') throw toClientError(error, endpoint)
      if (!wasClosedByServer(error) || tls === undefined || !hasCertificate(tls.options()))
        throw new ConnectionError(error.message, error, false)
      // The server may have rejected the client certificate, but proxies and overloaded servers close connections in the same
      // way. So blame the certificate only if this client has never connected, and the server does respond without a certificate.
      // Even then, dial once more first, in case the server has only just started.
      if (!hasConnected && (await respondsWithoutCertificate(env, endpoint, tls.options())))
        return await dial(endpoint, dialOptions, true)
      const text = `${address}: the server hung up: it is restarting or full, or it rejects this client's certificate`
      throw new ConnectionError(text, error, false)
    }
  }
  return (endpoint, dialOptions) => dial(endpoint, dialOptions, false)
}

class NetLink implements Link {
  readonly #connection: ClientConnection
  readonly #timers: ClientEnv['timers']

  constructor(connection: ClientConnection, timers: ClientEnv['timers']) {
    this.#connection = connection
    this.#timers = timers
  }

  get wire(): Wire {
    return this.#connection.wire
  }

  get isOpen(): boolean {
    return this.#connection.failure === null
  }

  versionOf(api: ApiName): number | null {
    return this.#connection.versionOf(api)
  }

  get mutedUntilMs(): number {
    return this.#connection.mutedUntilMs
  }

  async request<Name extends ApiName>(
    api: Name,
    body: RequestInputOf<Name>,
    options: RequestOptions,
  ): Promise<ResponseOf<Name>> {
    try {
      if (options.onPooled === undefined) return await this.#connection.request(api, body, options)
      const response = await this.#connection.requestPooled(api, body, options)
      options.onPooled(response.release)
      return response.body
    } catch (error) {
      // A peer that is silent for this long may be gone. Close, so that later requests don't each wait for a timeout.
      if (error instanceof RequestTimeoutError && options.staysOpenOnTimeout !== true)
        this.#connection.close()
      throw toClientError(error, this.#connection.endpoint)
    }
  }

  async send<Name extends ApiName>(
    api: Name,
    body: RequestInputOf<Name>,
    { timeoutMs }: SendOptions,
  ): Promise<void> {
    const { endpoint } = this.#connection
    const detail = `nothing was read there for ${timeoutMs} ms`
    const timer = this.#timers.after(timeoutMs, () =>
      this.#connection.closeWith(new NetConnectionError('timeout', endpoint, detail)),
    )
    try {
      await this.#connection.send(api, body)
    } catch (error) {
      throw toClientError(error, endpoint)
    } finally {
      this.#timers.cancel(timer)
    }
  }

  onceClosed(listener: (error: Error | null) => void): void {
    this.#connection.onceClosed((error) =>
      listener(error.reason === 'local' ? null : new ConnectionError(error.message, error)),
    )
  }

  close(): void {
    this.#connection.close()
  }
}

function toClientError(error: unknown, endpoint: Endpoint): unknown {
  if (error instanceof NetConnectionError) {
    return error.reason === 'untrusted'
      ? new AuthenticationError('TLS', error.message, error)
      : new ConnectionError(error.message, error)
  }
  if (error instanceof RequestTimeoutError) return new TimeoutError(error.message, error)
  if (error instanceof UnsupportedApiError || error instanceof UnsupportedFieldError) {
    const advice = 'the broker is too old for this call'
    return new MillraceError(
      'UNSUPPORTED_VERSION',
      `${formatEndpoint(endpoint)}: ${error.message}: ${advice}`,
      false,
      error,
    )
  }
  // The application's arguments reach the encoder unchecked, so an encoding error means a bad argument.
  if (error instanceof EncodeError) return new ConfigError(`the request cannot be encoded: ${error.message}`)
  return error
}
