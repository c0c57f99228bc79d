import type { LoginRules } from '@millrace/http/login'

/**
 * The dashboard's login options. The inherited `refusal` callback, which can deny a user access, is called at login, on each
 * request, and every second.
 */
export interface DashboardLogin extends LoginRules {
  /** A session ends when no browser has shown the page for this long. Default 30 minutes. */
  readonly idleMs?: number | undefined
  /** The maximum lifetime of a session, even an active one. Default 12 hours. */
  readonly maxMs?: number | undefined
  /**
   * Returns a text that changes with the principal's password and ACLs. A session then forgets all that it has read from the
   * cluster. It is called on each request, and every second.
   */
  readonly rightsOf?: ((principal: string) => string) | undefined
}
