/**
 * Decides when a run's next attempt may start, given its rate limit, any retry-after delay and its circuit breaker. The
 * scheduler queries it, and the driver reports each attempt.
 *
 * Must not know: messages, errors, timers, the group.
 */
import { backoffMs, getOrInsert } from '@millrace/base'
import type { ThrottleReason } from '@millrace/protocol'
import { CircuitBreaker } from './circuit-breaker.ts'
import type { BreakerConfig } from './circuit-breaker.ts'
import { RateLimiter } from './rate-limiter.ts'
import type { RateLimit } from './rate-limiter.ts'
import type { Task } from './task.ts'

export interface ThrottleConfig {
  readonly rateLimit: RateLimit | null
  readonly breaker: BreakerConfig | null
  /**
   * The longest retry-after delay. Once a message has been getting retry-after errors for this long, further
   * ones count as failed attempts.
   */
  readonly afterMaxMs: number
}

/** A run at its rate limit waits often and briefly. It is reported as rate-limited until this long after the last wait. */
const RATE_LIMITED_STATUS_MS = 1000
/** If throttling lasts longer than this, a revoked partition is released without finishing its waiting jobs. */
const HANDOVER_WAIT_MS = 1000
/** Extra backoff for a message that gets another retry-after error, so that other messages run first after the delay. */
const REPEAT_BACKOFF = { initialMs: 100, maxMs: 5000 }

export class Throttle {
  readonly breaker: CircuitBreaker | null
  /** Whether throttling would delay a revocation too long: the breaker is open, or the wait is long. Set by `update`. */
  isStalled = false
  readonly #config: ThrottleConfig
  readonly #rateLimiter: RateLimiter | null
  readonly #retryAfters = new WeakMap<object, { readonly sinceMs: number; count: number }>()
  #retryAfterUntilMs = -Infinity
  #rateLimitedUntilMs = -Infinity

  constructor(config: ThrottleConfig) {
    this.#config = config
    this.#rateLimiter = config.rateLimit && new RateLimiter(config.rateLimit)
    this.breaker = config.breaker && new CircuitBreaker(config.breaker)
  }

  /** No attempt may start before this time; Infinity while the circuit breaker waits for a health check to pass. */
  get blockedUntilMs(): number {
    return Math.max(
      this.#retryAfterUntilMs,
      this.#rateLimitedUntilMs,
      this.breaker?.blockedUntilMs ?? -Infinity,
    )
  }

  /** The time at which the current throttle reason expires; Infinity if there is none, or it does not expire by itself. */
  nextReasonChangeAtMs(nowMs: number): number {
    const reason = this.reasonAt(nowMs)
    if (reason === 'retry-after') return this.#retryAfterUntilMs
    return reason === 'rate-limit' ? this.#rateLimitedUntilMs + RATE_LIMITED_STATUS_MS : Infinity
  }

  reasonAt(nowMs: number): ThrottleReason | null {
    if (this.breaker?.isOpen === true) return 'breaker'
    if (nowMs < this.#retryAfterUntilMs) return 'retry-after'
    return nowMs < this.#rateLimitedUntilMs + RATE_LIMITED_STATUS_MS ? 'rate-limit' : null
  }

  update(nowMs: number): void {
    this.isStalled = this.breaker?.isOpen === true || this.blockedUntilMs - nowMs > HANDOVER_WAIT_MS
  }

  /** Whether the rate limit lets the task start now. If not, raises `blockedUntilMs` to the time when it does. */
  checkRateLimit({ jobs }: Task, nowMs: number): boolean {
    const atMs = this.#rateLimiter?.earliestStartMs(jobs.length, nowMs) ?? nowMs
    if (atMs > nowMs) this.#rateLimitedUntilMs = atMs
    return atMs <= nowMs
  }

  /** How many new messages could start now, and when to ask again. A worker acquires no more, so that it hoards none. */
  allowedStarts(nowMs: number): { readonly count: number; readonly changesAtMs: number } {
    if (nowMs < this.#retryAfterUntilMs) return { count: 0, changesAtMs: this.#retryAfterUntilMs }
    const allowed = this.#rateLimiter?.allowance(nowMs) ?? { count: Infinity, changesAtMs: Infinity }
    if (allowed.count <= 0) this.#rateLimitedUntilMs = allowed.changesAtMs
    const probeAtMs = this.breaker?.blockedUntilMs ?? -Infinity
    if (probeAtMs === -Infinity) return allowed
    // Without a health check, the circuit breaker needs an untried message for its next probe.
    return { ...allowed, count: Math.min(allowed.count, probeAtMs === Infinity ? 0 : 1) }
  }

  /** Called when the handler starts on a task that has passed `checkRateLimit`. */
  onStarted(task: Task, nowMs: number): void {
    this.#rateLimiter?.recordStarts(task.jobs.length, nowMs)
    this.breaker?.onStarted(task, nowMs)
  }

  /**
   * The task's error asks for a retry-after delay, which pauses the whole run.
   * @returns when to retry the task; null after `afterMaxMs` of such errors, when this counts as an ordinary failure
   */
  onRetryAfter({ jobs }: Task, delayMs: number, nowMs: number): number | null {
    const { afterMaxMs } = this.#config
    const untilMs = nowMs + Math.min(Math.max(0, delayMs), afterMaxMs)
    this.#retryAfterUntilMs = Math.max(this.#retryAfterUntilMs, untilMs)
    const retryAfters = getOrInsert(this.#retryAfters, jobs[0]!.throttleKey, () => ({
      sinceMs: nowMs,
      count: 0,
    }))
    if (nowMs - retryAfters.sinceMs >= afterMaxMs) return null
    return retryAfters.count++ === 0 ? untilMs : untilMs + backoffMs(REPEAT_BACKOFF, retryAfters.count - 1)
  }
}
