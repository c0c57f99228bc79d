/** Logs when a node's certificates are replaced, unusable or expiring. Listeners and dialers reload them silently. */
import { type Env, LogLimiter, type NodeTls, type TimerId } from '@millrace/base'
import type { Certificates, Lifetime } from '@millrace/credentials'

const CHECK_INTERVAL_MS = 2000
const HOUR_MS = 3_600_000
const EXPIRY_NOTICE_MS = 30 * 24 * HOUR_MS

export class CertificateMonitor {
  readonly listener: string
  readonly #env: Pick<Env, 'clock' | 'timers' | 'log'>
  readonly #tls: NodeTls
  #last: Certificates
  /** One log rate limiter per active warning, keyed by the warning's text. */
  #logLimiters = new Map<string, LogLimiter>()
  #timer: TimerId | null = null

  constructor(env: Pick<Env, 'clock' | 'timers' | 'log'>, listener: string, tls: NodeTls) {
    this.#env = env
    this.listener = listener
    this.#tls = tls
    this.#last = tls.certificates()
    this.#checkCertificates()
  }

  /** The validity periods of the certificates in use, as of the last check. */
  get lifetimes(): readonly Lifetime[] {
    return this.#last.lifetimes
  }

  stop(): void {
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
  }

  #checkCertificates(): void {
    const { clock, timers, log } = this.#env
    const { listener } = this
    const last = this.#last
    const now = (this.#last = this.#tls.certificates())
    if (now.fingerprint !== last.fingerprint)
      log.info({ listener, subject: now.subject }, 'loaded new certificates')
    if (now.subject !== last.subject) {
      const message =
        "the certificate's subject has changed. If it maps to another principal, list both in super.users"
      log.warn({ listener, before: last.subject, subject: now.subject }, message)
    }
    const warnings = now.lifetimes.flatMap((lifetime) => expiryWarning(lifetime, clock.wallMs()) ?? [])
    // Warn only if two checks in a row see the same problem. During a renewal, one check may run when only one of the key file
    // and the certificate file has been replaced.
    if (now.problem !== null && now.problem === last.problem)
      warnings.push(`the earlier certificates stay in use: ${now.problem}`)
    this.#logLimiters = new Map(warnings.map((warning) => [warning, this.#maybeWarn(warning)]))
    this.#timer = timers.after(CHECK_INTERVAL_MS, () => this.#checkCertificates())
  }

  /** Logs the warning at most once an hour. @returns its rate limiter, to keep for the next check */
  #maybeWarn(warning: string): LogLimiter {
    const limiter = this.#logLimiters.get(warning) ?? new LogLimiter(HOUR_MS)
    if (limiter.shouldLog(this.#env.clock.monoMs())) this.#env.log.warn({ listener: this.listener }, warning)
    return limiter
  }
}

/**
 * Returns the time from which the node warns that a certificate must be renewed: 30 days before expiry, or after 80% of its
 * lifetime if that is later. The second rule leaves time for a short-lived certificate to be renewed automatically before any
 * warning.
 */
export function renewalDueMs({ fromMs, untilMs }: Lifetime): number {
  return untilMs - Math.min(EXPIRY_NOTICE_MS, (untilMs - fromMs) / 5)
}

export function expiryWarning(lifetime: Lifetime, wallMs: number): string | null {
  const { kind, name, fromMs, untilMs } = lifetime
  const what = `the ${kind} ${kind === 'revocation list' ? 'of ' : ''}${name}`
  if (wallMs < fromMs)
    return `${what} is not valid before ${new Date(fromMs).toISOString()}: check this machine's clock`
  if (wallMs < renewalDueMs(lifetime)) return null
  return `${what} ${wallMs < untilMs ? 'expires' : 'expired'} at ${new Date(untilMs).toISOString()}: renew it`
}
