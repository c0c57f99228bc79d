/**
 * The sessions of logged-in users. Each session has its own `Workspace`, and keeps the user's password or token in memory until
 * the session ends.
 *
 * Invariants: there are at most `SESSIONS_MAX` sessions. The credentials of an active session were verified within the last
 * `REAUTH_INTERVAL_MS`, unless no broker was able to check them. No timer runs while there are no sessions.
 */
import { hash, randomBytes } from 'node:crypto'
import type { SaslOptions } from '@millrace/client'
import type { HttpAuthenticator } from '@millrace/http/login'
import { Workspace, type WorkspaceOptions } from '../workspace.ts'
import type { DashboardLogin } from './login-options.ts'

const SESSIONS_MAX = 64
const SESSIONS_PER_USER_MAX = 8
const REAUTH_INTERVAL_MS = 10_000
const SWEEP_MS = 1000
const IDLE_MS = 1_800_000
const LIFETIME_MS = 43_200_000

export type SharedOptions = Pick<WorkspaceOptions, 'connection' | 'schemaRegistry' | 'isReadOnly' | 'logger'>

/** The two secrets of a session. A request needs both. */
export interface SessionSecrets {
  readonly cookie: string
  readonly key: string
}

export interface Session {
  readonly id: string
  readonly principal: string
  readonly workspace: Workspace
}

/** Times are by the wall clock, so that a session also ages while the machine sleeps. */
interface OpenSession extends Session {
  workspace: Workspace
  /** The result of `rightsOf` when the workspace was created. */
  rights: string | undefined
  readonly newWorkspace: () => Workspace
  readonly sasl: SaslOptions
  readonly startedAt: number
  usedAt: number
  checkedAt: number
  checking: Promise<void> | null
}

export class Sessions {
  readonly #loginOptions: DashboardLogin
  readonly #shared: SharedOptions
  readonly #authenticator: HttpAuthenticator
  readonly #openSessions = new Map<string, OpenSession>()
  /** Why recent sessions ended, by session id, oldest first. The login page shows the reason. */
  readonly #endReasons = new Map<string, string>()
  readonly #closing = new Set<Promise<void>>()
  #timer: NodeJS.Timeout | null = null

  constructor(login: DashboardLogin, shared: SharedOptions, authenticator: HttpAuthenticator) {
    this.#loginOptions = login
    this.#shared = shared
    this.#authenticator = authenticator
  }

  get lifetimeMs(): number {
    return this.#loginOptions.maxMs ?? LIFETIME_MS
  }

  start(user: string, sasl: SaslOptions): SessionSecrets {
    const secrets = {
      cookie: randomBytes(32).toString('base64url'),
      key: randomBytes(32).toString('base64url'),
    }
    const principal = `User:${user}`
    const connection = { ...this.#shared.connection, sasl }
    const onRefused = (): void => void (session.checkedAt = 0)
    const newWorkspace = (): Workspace => new Workspace({ ...this.#shared, connection, user, onRefused })
    const now = Date.now()
    const session: OpenSession = {
      id: sessionIdOf(secrets),
      principal,
      workspace: newWorkspace(),
      rights: this.#loginOptions.rightsOf?.(principal),
      newWorkspace,
      sasl,
      startedAt: now,
      usedAt: now,
      checkedAt: now,
      checking: null,
    }
    this.#evictIfFull(principal)
    this.#openSessions.set(session.id, session)
    this.#timer ??= setInterval(() => this.#sweep(), SWEEP_MS).unref()
    return secrets
  }

  /** Looks up a session without checking that it is still valid. */
  find(secrets: SessionSecrets): Session | undefined {
    return this.#openSessions.get(sessionIdOf(secrets))
  }

  /** Marks the session as used, or ends it if it has expired or its credentials are no longer accepted. */
  async revalidate(secrets: SessionSecrets): Promise<void> {
    const session = this.#openSessions.get(sessionIdOf(secrets))
    if (session === undefined || this.#endIfInvalid(session)) return
    session.usedAt = Date.now()
    this.#followRights(session)
    await this.#maybeReauthenticate(session)
  }

  /** Returns null if the session is not among the recently ended ones. */
  endReasonOf(secrets: SessionSecrets): string | null {
    return this.#endReasons.get(sessionIdOf(secrets)) ?? null
  }

  end(session: Session, reason: string): void {
    const { id, principal } = session
    if (!this.#openSessions.delete(id)) return
    this.#shared.logger.info({ principal, reason }, 'a session of the dashboard ended')
    this.#endReasons.set(id, reason)
    if (this.#endReasons.size > SESSIONS_MAX) this.#endReasons.delete(this.#endReasons.keys().next().value!)
    this.#closeWorkspace(session)
    if (this.#openSessions.size > 0 || this.#timer === null) return
    clearInterval(this.#timer)
    this.#timer = null
  }

  async close(): Promise<void> {
    for (const session of this.#openSessions.values()) this.end(session, 'The dashboard has stopped.')
    await Promise.all(this.#closing)
  }

  #closeWorkspace({ principal, workspace }: Session): void {
    const closing = workspace
      .close()
      .catch((error: unknown) =>
        this.#shared.logger.warn({ principal, error }, "a session's clients did not close cleanly"),
      )
      .finally(() => this.#closing.delete(closing))
    this.#closing.add(closing)
  }

  /** A workspace keeps what it has read with the user's earlier rights, so it is replaced. The page reconnects by itself. */
  #followRights(session: OpenSession): void {
    const rights = this.#loginOptions.rightsOf?.(session.principal)
    if (rights === session.rights) return
    this.#closeWorkspace(session)
    session.workspace = session.newWorkspace()
    session.rights = rights
    session.checkedAt = 0
  }

  /**
   * At the per-user or total limit, ends the least recently used session of the user who has the most. That way, one user's
   * repeated logins can't evict other users.
   */
  #evictIfFull(principal: string): void {
    const byUse = [...this.#openSessions.values()].toSorted((one, other) => one.usedAt - other.usedAt)
    const byUser = Map.groupBy(byUse, (session) => session.principal)
    const own = byUser.get(principal) ?? []
    if (own.length < SESSIONS_PER_USER_MAX && byUse.length < SESSIONS_MAX) return
    const [most] = [own, ...byUser.values()].toSorted((one, other) => other.length - one.length)
    this.end(most![0]!, 'Your session was closed to make room for a newer one.')
  }

  #sweep(): void {
    for (const session of this.#openSessions.values()) {
      const { isInUse } = session.workspace
      if (isInUse) session.usedAt = Date.now()
      if (this.#endIfInvalid(session) || !isInUse) continue
      this.#followRights(session)
      void this.#maybeReauthenticate(session)
    }
  }

  #endIfInvalid(session: OpenSession): boolean {
    const { idleMs = IDLE_MS, refusal } = this.#loginOptions
    const now = Date.now()
    const isIdle = !session.workspace.isInUse && now - session.usedAt >= idleMs
    const isOld = now - session.startedAt >= this.lifetimeMs
    const reason = isIdle || isOld ? 'Your session has expired.' : (refusal?.(session.principal) ?? null)
    if (reason !== null) this.end(session, reason)
    return reason !== null
  }

  async #maybeReauthenticate(session: OpenSession): Promise<void> {
    if (Math.abs(Date.now() - session.checkedAt) < REAUTH_INTERVAL_MS) return
    session.checking ??= this.#reauthenticate(session)
    await session.checking
  }

  async #reauthenticate(session: OpenSession): Promise<void> {
    const { sasl } = session
    // If no broker can verify the credentials, keep the session: the dashboard is needed most during an outage.
    const isValid = await this.#authenticator.isStillAccepted(sasl).catch(() => true)
    session.checking = null
    session.checkedAt = Date.now()
    const secret = sasl.mechanism === 'oauthbearer' ? 'token' : 'password'
    if (!isValid) this.end(session, `The cluster no longer accepts your ${secret}.`)
  }
}

/** Sessions are looked up by hash, so that timing reveals nothing about the secrets. */
function sessionIdOf({ cookie, key }: SessionSecrets): string {
  return hash('sha256', `${cookie} ${key}`)
}
