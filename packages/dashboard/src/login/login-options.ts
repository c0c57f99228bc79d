/** How a dashboard logs its visitors in. */
export interface DashboardLogin {
  /** What the brokers offer: `SCRAM-SHA-512`, `SCRAM-SHA-256`, `PLAIN` or `OAUTHBEARER`, in upper or lower case. */
  readonly mechanisms: readonly string[]
  /** The claim of a token that names its user. Default `sub`. */
  readonly userClaim?: string | undefined
  /** Accepts passwords and tokens over plain HTTP from other machines. Default false. */
  readonly allowInsecure?: boolean | undefined
  /** A session ends when no browser has shown the page for this long. Default 30 minutes. */
  readonly idleMs?: number | undefined
  /** A session ends after this long in any case. Default 12 hours. */
  readonly maxMs?: number | undefined
  /**
   * Says why a principal, such as `User:ann`, may not use the dashboard; null if it may. It is asked at the login, at
   * each request, and every second. Brokers see the dashboard's address, so refuse a user if an ACL of theirs names a host.
   */
  readonly refusal?: ((principal: string) => string | null) | undefined
  /** Advice that is shown if a login can't reach the brokers. */
  readonly unreachableHint?: string | undefined
}
