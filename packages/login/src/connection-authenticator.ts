/**
 * SASL authentication and re-authentication of one connection (KIP-43, KIP-152, KIP-368). It sees each request before any
 * other step.
 *
 *     new ──SaslHandshake──▶ exchanging ──grant──▶ in-session ──SaslHandshake──▶ exchanging …
 *
 * Owns: the state, and the session. Must not know: what a mechanism's messages mean.
 * Invariants: outside a session only a new connection's ApiVersions passes. While a step is being decided, the connection
 * reads no frame. Re-authentication keeps the mechanism and the user. The first failure ends the connection.
 */
import { asBuffer, assert, type Env, messageOf, type TimerId } from '@millrace/base'
import type { ScramCredentialImage } from '@millrace/metadata'
import { hasTls } from '@millrace/net'
import type {
  HandlerResponse,
  ConnectedContext,
  Dispatch,
  Authenticator,
  SaslPeer,
  SaslMechanism,
  SaslSettings,
} from '@millrace/net'
import { type DecodedRequest, ErrorCode, NO_RESPONSE, type RequestOf } from '@millrace/protocol'
import type { CheckOwner } from './credential-check-queue.ts'
import type { FailureLog } from './failure-log.ts'
import {
  type AuthSuccess,
  type Mechanism,
  retriableFailure,
  createRejection,
  type AuthRejection,
  type SaslStep,
} from './mechanism.ts'
import { scramKeys } from './scram/scram-keys.ts'
import type { UserStore } from './user-store.ts'

export interface AuthCounts {
  logins: number
  /** Authentications of clients that are too old to re-authenticate. */
  loginsWithoutRenewal: number
  failedLogins: number
  renewals: number
  failedRenewals: number
  /** Connections that were closed because they sent a request after their session had expired. */
  expiredSessions: number
}

export interface ListenerAuthContext {
  readonly env: Pick<Env, 'clock' | 'timers' | 'log'>
  readonly settings: SaslSettings
  readonly users: Pick<UserStore, 'statusOf' | 'isReserved'>
  readonly counts: AuthCounts
  readonly failures: FailureLog
  begin(mechanism: SaslMechanism, owner: CheckOwner): Mechanism
}

interface Session {
  readonly user: string
  readonly credential: ScramCredentialImage | undefined
  /** The credential with the password that the peer has asked to store for its own user. It knows that password too. */
  nextCredential?: ScramCredentialImage
  /** When the session expires, on the monotonic clock; Infinity if it never does. */
  readonly endMs: number
  /** When the connection will be closed because the user's password has changed; Infinity if it has not. */
  graceEndMs: number
}

/** `transitional`: `security.transition` admitted the connection without authentication. */
type State = 'new' | 'exchanging' | 'deciding' | 'in-session' | 'transitional' | 'ended'
type Reply = HandlerResponse | Promise<HandlerResponse>

/**
 * Keeps an unauthenticated client from filling memory with responses that it never reads. A normal client needs at most 5 frames:
 * 2 ApiVersions requests, 1 handshake and 2 SASL messages.
 */
const FRAMES_BEFORE_AUTH_MAX = 10
const NO_BYTES = new Uint8Array(0)

export class ConnectionAuthenticator implements Authenticator, CheckOwner {
  cancel: (() => void) | null = null
  readonly #peer: SaslPeer
  readonly #listenerContext: ListenerAuthContext
  /** Whether `security.transition` lets the peer skip authentication. */
  readonly #isAuthOptional: boolean
  #state: State = 'new'
  readonly #deadlineMs: number
  #framesBeforeAuth = 0
  #mechanismName: SaslMechanism | null = null
  #mechanism: Mechanism | null = null
  /** Set after SaslHandshake v0, with which SASL messages are sent as bare frames without a request header. */
  #usesRawFrames = false
  #supportsReauth = false
  #session: Session | null = null
  #isFailureReported = false
  #failureDelayTimer: TimerId | null = null

  constructor(peer: SaslPeer, host: ListenerAuthContext) {
    this.#peer = peer
    this.#listenerContext = host
    this.#isAuthOptional = peer.isTransitional
    this.#deadlineMs = this.#isAuthOptional ? Infinity : host.env.clock.monoMs() + host.settings.timeoutMs
  }

  get address(): string {
    return this.#peer.remote.host
  }

  get isBusy(): boolean {
    return this.#state === 'deciding' || this.#state === 'ended'
  }

  takeFrame(frame: Buffer): boolean {
    if (this.#session !== null || this.#state === 'transitional') return false
    this.#framesBeforeAuth += 1
    if (this.#framesBeforeAuth > FRAMES_BEFORE_AUTH_MAX && !this.#isAuthOptional)
      this.abort('too many requests before authentication')
    else if (this.#usesRawFrames) void this.#onMessage(frame)
    else return false
    return true
  }

  dispatch(request: DecodedRequest, context: ConnectedContext, next: Dispatch): ReturnType<Dispatch> {
    assert(!this.isBusy, 'a request was taken while a login was being decided, or after its end')
    const { api } = request
    if (this.#isAuthOptional && this.#state === 'new' && api !== 'ApiVersions' && api !== 'SaslHandshake')
      this.#state = 'transitional'
    const state = this.#state
    if (state === 'in-session') {
      if (api === 'SaslHandshake' && this.#canStartReauth(request.version)) return this.#onHandshake(request)
      if (request.api === 'AlterUserScramCredentials') this.#noteOwnPassword(request.body)
      return this.#hasExpired() ? this.#expireSession() : next(request, context)
    }
    if (state === 'transitional' || (state === 'new' && api === 'ApiVersions')) return next(request, context)
    if (state === 'new' && api === 'SaslHandshake') return this.#onHandshake(request)
    if (state === 'exchanging' && api === 'SaslAuthenticate') {
      this.#supportsReauth = request.version >= 1
      return this.#onMessage((request.body as RequestOf<'SaslAuthenticate'>).authBytes)
    }
    const rejection = createRejection(
      `the client sent ${api} ${state === 'new' ? 'without' : 'during'} authentication`,
    )
    const errorCode = ErrorCode.ILLEGAL_SASL_STATE
    if (api === 'SaslHandshake') return this.#fail(rejection, { errorCode, mechanisms: [] })
    if (api === 'SaslAuthenticate') return this.#fail(rejection, { errorCode, authBytes: NO_BYTES })
    return this.#fail(rejection, NO_RESPONSE)
  }

  onTick(nowMs: number): void {
    if (this.#session === null) {
      if (nowMs > this.#deadlineMs)
        this.abort(`no authentication within ${this.#listenerContext.settings.timeoutMs} ms`)
    } else if (nowMs >= this.#session.graceEndMs) this.#revokeSession("the user's password has changed")
  }

  onUsersChanged(): void {
    const session = this.#session
    if (session?.credential === undefined) return
    const { users, env, settings } = this.#listenerContext
    const status = users.statusOf(session.credential)
    if (status === 'deleted') return this.#revokeSession('the user was deleted')
    const nowMs = env.clock.monoMs()
    const isCurrent =
      status === 'same' || (session.nextCredential && users.statusOf(session.nextCredential)) === 'same'
    session.graceEndMs = isCurrent ? Infinity : Math.min(session.graceEndMs, nowMs + settings.graceMs)
    this.onTick(nowMs)
  }

  abort(reason: string): void {
    this.#reportFailure(createRejection(reason))
    this.#closeConnection()
  }

  onClosed(): void {
    this.#state = 'ended'
    this.cancel?.()
    if (this.#failureDelayTimer !== null) this.#listenerContext.env.timers.cancel(this.#failureDelayTimer)
  }

  /** A user who changes its own password keeps this connection, to get the response and to change its other mechanism too. */
  #noteOwnPassword({ upsertions }: RequestOf<'AlterUserScramCredentials'>): void {
    const session = this.#session!
    const { credential } = session
    if (credential === undefined) return
    const own = upsertions.find(
      ({ name, mechanism }) => name === credential.name && mechanism === credential.mechanism,
    )
    if (own === undefined) return
    const { storedKey } = scramKeys(own.mechanism, own.saltedPassword)
    session.nextCredential = { ...credential, storedKey: asBuffer(storedKey) }
  }

  /**
   * Kafka allows only one re-authentication per second. There is no such limit here, because kafkajs re-authenticates before
   * every request if the session is shorter than 10 s.
   */
  #canStartReauth(version: number): boolean {
    return version >= 1 && this.#session!.endMs !== Infinity
  }

  #hasExpired(): boolean {
    const { endMs } = this.#session!
    return endMs !== Infinity && this.#listenerContext.env.clock.monoMs() > endMs
  }

  #expireSession(): HandlerResponse {
    this.#listenerContext.counts.expiredSessions += 1
    this.#state = 'ended'
    this.#peer.close('the session has expired, and the client did not renew it', 'session-expired')
    return NO_RESPONSE
  }

  #onHandshake({ body, version }: DecodedRequest): Reply {
    const { settings } = this.#listenerContext
    const wanted = (body as RequestOf<'SaslHandshake'>).mechanism
    const { nodeLogin } = this.#peer.security
    const mechanisms = [...new Set([...settings.mechanisms, ...(nodeLogin ? [nodeLogin.mechanism] : [])])]
    const name = mechanisms.find((offered) => offered === wanted)
    if (name === undefined) {
      const errorCode = ErrorCode.UNSUPPORTED_SASL_MECHANISM
      return this.#fail(createRejection('the listener does not offer the mechanism'), {
        errorCode,
        mechanisms,
      })
    }
    const isSwitch = this.#mechanismName !== null && this.#mechanismName !== name
    // As in Kafka, a change of mechanism is rejected at the first SaslAuthenticate, not in the handshake response.
    this.#mechanism = isSwitch
      ? () => rejectionWithReason('re-authentication must keep the mechanism')
      : this.#listenerContext.begin(name, this)
    this.#mechanismName ??= name
    this.#usesRawFrames = version === 0 && this.#peer.wire === 'kafka'
    this.#state = 'exchanging'
    return { errorCode: ErrorCode.NONE, mechanisms }
  }

  #onMessage(message: Buffer): Reply {
    assert(this.#mechanism !== null, 'a message reached a login outside an exchange')
    const step = this.#mechanism(message)
    if (!(step instanceof Promise)) return this.#onStep(step)
    this.#state = 'deciding'
    return (
      step
        // The credential check rejects if its job thread can't start or is stopped. Let the client retry.
        .catch((error: unknown) => retriableFailure(`the check failed: ${messageOf(error)}`))
        .then((later) => (this.#state === 'ended' ? NO_RESPONSE : this.#onStep(later)))
    )
  }

  #onStep(step: SaslStep): Reply {
    switch (step.kind) {
      case 'challenge':
        if (step.refusal !== undefined) this.#reportFailure(step.refusal)
        this.#state = 'exchanging'
        return this.#reply(step.reply, 0)
      case 'grant':
        return this.#onAuthenticated(step)
      case 'postponement':
        this.abort(step.reason)
        return NO_RESPONSE
      case 'refusal': {
        const errorMessage =
          step.message ?? defaultFailureMessage(this.#mechanismName!, this.#session !== null)
        const response = {
          errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
          errorMessage,
          authBytes: NO_BYTES,
        }
        return this.#fail(step, this.#usesRawFrames ? NO_RESPONSE : response)
      }
    }
  }

  #onAuthenticated({ user, credential, reply, lifetimeMs = Infinity }: AuthSuccess): Reply {
    assert(!this.#isFailureReported, 'a login was granted after a failure')
    const { env, settings, users, counts } = this.#listenerContext
    if (this.#session !== null && this.#session.user !== user)
      return this.#onStep(rejectionWithReason('re-authentication must keep the user'))
    if (credential !== undefined && users.statusOf(credential) !== 'same')
      return this.#onStep(createRejection('the password was changed or deleted during authentication', user))
    if ((credential !== undefined || this.#mechanismName === 'OAUTHBEARER') && users.isReserved(user))
      return this.#onStep(createRejection("a stored user or a token can't have the name of the nodes", user))
    const { nodeLogin, protocol } = this.#peer.security
    const isNode = nodeLogin?.username === user && nodeLogin.mechanism === this.#mechanismName
    if (!isNode && !settings.mechanisms.includes(this.#mechanismName!))
      return this.#onStep(createRejection('only nodes may use the mechanism on this listener', user))
    // A node's session never expires: its user comes from the configuration, so re-authentication would change nothing.
    const limitMs = isNode ? Infinity : (settings.sessionMsMax.get(this.#mechanismName!) ?? Infinity)
    const sessionMs = Math.ceil(Math.min(lifetimeMs, limitMs))
    if (this.#session !== null) counts.renewals += 1
    else {
      counts.logins += 1
      if (!this.#supportsReauth) counts.loginsWithoutRenewal += 1
    }
    this.#session = { user, credential, endMs: env.clock.monoMs() + sessionMs, graceEndMs: Infinity }
    this.#mechanism = null
    this.#state = 'in-session'
    this.#peer.isStoredUser = credential !== undefined
    this.#peer.principal = `User:${user}`
    this.#peer.isTransitional &&= hasTls(protocol) && !this.#peer.isEncrypted
    this.#peer.authenticated = true
    return this.#reply(reply, sessionMs === Infinity ? 0 : Math.min(sessionMs, Number.MAX_SAFE_INTEGER))
  }

  #reply(text: string, sessionLifetimeMs: number): HandlerResponse {
    const authBytes = Buffer.from(text)
    if (!this.#usesRawFrames) return { errorCode: ErrorCode.NONE, authBytes, sessionLifetimeMs }
    this.#peer.sendRawFrame(authBytes)
    return NO_RESPONSE
  }

  /** Fails authentication: responds after a delay that slows password guessing (KIP-306), then closes the connection. */
  #fail(rejection: AuthRejection, response: HandlerResponse): Promise<HandlerResponse> {
    const { env, settings } = this.#listenerContext
    this.#reportFailure(rejection)
    this.#state = 'ended'
    return new Promise((resolve) => {
      this.#failureDelayTimer = env.timers.after(settings.failureDelayMs, () => {
        this.#failureDelayTimer = null
        this.#peer.drain()
        resolve(response)
      })
    })
  }

  #reportFailure({ reason, user = this.#session?.user }: AuthRejection): void {
    if (this.#isFailureReported) return
    this.#isFailureReported = true
    const { counts, failures } = this.#listenerContext
    const { listener, remote } = this.#peer
    if (this.#session === null) counts.failedLogins += 1
    else counts.failedRenewals += 1
    failures.warn(
      { listener, remote, mechanism: this.#mechanismName ?? undefined, user, reason },
      'authentication failed',
    )
  }

  #revokeSession(reason: string): void {
    const { listener, remote } = this.#peer
    const { user } = this.#session!
    if (this.#state !== 'ended')
      this.#listenerContext.failures.warn({ listener, remote, user, reason }, 'a session ended')
    this.#closeConnection()
  }

  #closeConnection(): void {
    this.#state = 'ended'
    this.#peer.destroy()
  }
}

function rejectionWithReason(reason: string): AuthRejection {
  return { ...createRejection(reason), message: `Authentication failed: ${reason}` }
}

/** Uses Kafka's wording, which people search for. It does not distinguish a wrong password from an unknown user. */
function defaultFailureMessage(mechanism: SaslMechanism, isRenewal: boolean): string {
  if (mechanism === 'PLAIN') return 'Authentication failed: Invalid username or password'
  const during = isRenewal ? 're-authentication' : 'authentication'
  return `Authentication failed during ${during} due to invalid credentials with SASL mechanism ${mechanism}`
}
