/** A client's TLS and SASL, for both its own connections and those of the heartbeat thread. */
import { messageOf, OPTION_PHRASES, TlsOptionsError } from '@millrace/base'
import type {
  ClientEnv,
  Endpoint,
  HeartbeatThread,
  HeartbeatTask,
  SaslSecret,
  TlsDialler,
  TlsOptions,
} from '@millrace/base'
import { saltOnThisThread } from '@millrace/credentials'
import type { Credential } from '@millrace/net'
import { bootstrapProtocol } from '../bootstrap.ts'
import type { ClientOptions, ResolvedClientOptions } from '../client-options.ts'
import type { Dial, DialOptions, Link, RequestOptions } from '../cluster/link.ts'
import { createNetDial } from '../cluster/net-dial.ts'
import { AuthenticationError, ConfigError, ConnectionError } from '../errors.ts'
import type { Warnings } from '../observe/warnings.ts'
import { isRetriable } from '../retry/retry-policy.ts'
import { Credentials } from './credentials.ts'
import { type CustomLogin, isCustomLogin, logInCustom } from './custom-login.ts'
import { authenticateLink } from './authenticate-link.ts'
import { SessionLink } from './session-link.ts'
import { resolveTlsOption } from './ssl-option.ts'

type Timeouts = Pick<ResolvedClientOptions, 'connectTimeoutMs' | 'requestTimeoutMs'>

export class ClientSecurity {
  /** Opens a connection that is ready for requests. */
  readonly dial: Dial
  readonly hasTls: boolean
  readonly hasLogin: boolean
  /** The SASL user name; null without SASL or with token authentication. */
  readonly username: string | null
  readonly #env: ClientEnv
  readonly #warnings: Warnings
  readonly #timeouts: Timeouts
  /** Undefined without TLS, or if the application has its own `dial`. */
  readonly #tls: TlsDialler | undefined
  readonly #hasCustomDial: boolean
  /** The secret of the last successful authentication. */
  #acceptedSecret: SaslSecret | undefined
  /** The security that authenticates the connection of this client's heartbeats, and so has the freshest secret for them. */
  #heartbeatSecurity: ClientSecurity = this
  #hasStartedAuth = false
  readonly #hasCustomSasl: boolean
  #hasCustomSaslSucceeded = false

  /** @throws ConfigError */
  constructor(env: ClientEnv, options: ClientOptions, timeouts: Timeouts, warnings: Warnings) {
    const { sasl } = options
    const protocol = bootstrapProtocol(options.bootstrap) ?? ''
    const tls = resolveTlsOption(options) ?? protocol.endsWith('SSL')
    if (protocol.endsWith('SSL') && tls === false)
      throw new ConfigError(`bootstrap begins with ${protocol}://, but tls is false: leave out one of them`)
    if (protocol.startsWith('SASL') && sasl === undefined)
      throw new ConfigError(
        `bootstrap begins with ${protocol}://, which needs authentication: ${OPTION_PHRASES.addSasl}`,
      )
    this.#env = env
    this.#warnings = warnings
    this.#timeouts = timeouts
    this.hasTls = tls !== false
    this.hasLogin = sasl !== undefined
    this.#hasCustomSasl = sasl !== undefined && isCustomLogin(sasl)
    this.username =
      sasl !== undefined && 'username' in sasl && typeof sasl.username === 'string' ? sasl.username : null
    this.#hasCustomDial = options.dial !== undefined
    this.#tls =
      tls === false || this.#hasCustomDial ? undefined : createTlsDialler(env, tls === true ? {} : tls)
    const dial = options.dial ?? createNetDial(env, this.#tls)
    const credentials = sasl === undefined ? null : new Credentials(env, sasl, timeouts.connectTimeoutMs)
    this.dial =
      credentials === null
        ? dial
        : async (endpoint, dialOptions) =>
            this.#openSession(await dial(endpoint, dialOptions), endpoint, credentials, dialOptions)
  }

  /** Whether a SASL exchange has ever started, which proves that a broker is reachable. */
  get hasStartedAuth(): boolean {
    return this.#hasStartedAuth
  }

  /** Called when a lane gets a shared connection. @param opener the security of the client that has opened it */
  onSharedConnection(opener: ClientSecurity, carriesHeartbeats: boolean): void {
    this.#acceptedSecret ??= opener.#acceptedSecret
    this.#hasCustomSaslSucceeded ||= opener.#hasCustomSaslSucceeded
    if (carriesHeartbeats) this.#heartbeatSecurity = opener
  }

  /** The client's env, with heartbeat threads that use the client's TLS and SASL settings. */
  createSecuredEnv(): ClientEnv {
    const { pulse } = this.#env
    if (pulse === undefined || (!this.hasTls && !this.hasLogin)) return this.#env
    // Disable the heartbeat thread if the application supplies `dial`, a SASL mechanism or `checkServerIdentity`. Functions can't
    // be passed to a thread, and connecting without them could expose the credentials.
    const needsFunction =
      this.#hasCustomDial || this.#hasCustomSasl || this.#tls?.options().checkServerIdentity !== undefined
    return { ...this.#env, pulse: needsFunction ? undefined : () => this.#withHeartbeatSecurity(pulse()) }
  }

  get #heartbeatSecret(): SaslSecret | undefined {
    const security = this.#heartbeatSecurity
    return security.#acceptedSecret
  }

  async #openSession(
    link: Link,
    endpoint: Endpoint,
    credentials: Credentials,
    { signal }: DialOptions,
  ): Promise<Link> {
    this.#hasStartedAuth = true
    const { connectTimeoutMs, requestTimeoutMs } = this.#timeouts
    const authenticateWith = async (
      credential: Credential | CustomLogin,
      limits: RequestOptions,
    ): Promise<number> => {
      const { entropy, timers, saltPassword = saltOnThisThread } = this.#env
      if (isCustomLogin(credential)) {
        const hasWorked = this.#hasCustomSaslSucceeded
        const lifetimeMs = await logInCustom(credential, { link, endpoint, timers, limits, hasWorked })
        this.#hasCustomSaslSucceeded = true
        return lifetimeMs
      }
      const lifetimeMs = await authenticateLink({ link, endpoint, entropy, saltPassword, credential, limits })
      this.#acceptedSecret = credential.secret
      return lifetimeMs
    }
    try {
      const first = await this.#nextCredential(credentials, signal)
      const lifetimeMs = await authenticateWith(first, { timeoutMs: connectTimeoutMs, signal })
      if (lifetimeMs === Infinity) return link
      return new SessionLink(link, {
        env: this.#env,
        warnings: this.#warnings,
        lifetimeMs,
        nextCredential: (closing) => credentials.getCredential(closing),
        // Re-authentication waits behind the requests in flight, so it gets the longer request timeout.
        logIn: (credential) => authenticateWith(credential, { timeoutMs: requestTimeoutMs }),
      })
    } catch (error) {
      link.close()
      if (
        error instanceof AuthenticationError &&
        this.#acceptedSecret !== undefined &&
        this.username !== null
      ) {
        const advice =
          'These credentials have worked before. If the password was changed, create a client with the new one'
        throw new AuthenticationError('SASL', `${error.message}. ${advice}`)
      }
      throw isRetriable(error)
        ? new ConnectionError(`authentication did not finish: ${messageOf(error)}`, error, false)
        : error
    }
  }

  /**
   * Gets the credential to authenticate with. If the token callback has worked before, its failure is retriable, so
   * that a short outage of the issuer does not end a consumer.
   */
  async #nextCredential(
    credentials: Credentials,
    signal: AbortSignal | undefined,
  ): Promise<Credential | CustomLogin> {
    try {
      return await credentials.getCredential(signal)
    } catch (error) {
      if (this.#acceptedSecret === undefined || !(error instanceof AuthenticationError)) throw error
      throw new ConnectionError(error.message, error, false)
    }
  }

  /**
   * Wraps the heartbeat thread so that it gets the TLS options and credentials in advance. It could not ask for them later,
   * because the application's thread may be busy. If a token or certificate has been renewed, the next call of `beat` passes it
   * on.
   */
  #withHeartbeatSecurity(pulse: HeartbeatThread): HeartbeatThread {
    let running: HeartbeatTask | null = null
    const begin = (task: HeartbeatTask): void => {
      running = { ...task, tls: this.#tls?.options(), login: this.#heartbeatSecret }
      pulse.begin(running)
    }
    return {
      begin,
      beat: () => {
        pulse.beat()
        if (running === null) return
        if (running.login !== this.#heartbeatSecret || running.tls !== this.#tls?.options()) begin(running)
      },
      end: () => {
        running = null
        pulse.end()
      },
    }
  }
}

function createTlsDialler({ net }: ClientEnv, options: TlsOptions): TlsDialler {
  if (net.withTls === undefined) throw new ConfigError('the network of this env has no TLS: leave out tls')
  try {
    return net.withTls(options)
  } catch (error) {
    if (error instanceof TlsOptionsError) throw new ConfigError(error.message)
    throw error
  }
}
