/** Drives a run's throttle: calls the application's `retry.afterMs` and `breaker.check`, and reports when throttling starts or ends. */
import { inspect } from 'node:util'
import type { TimerId } from '@millrace/base'
import { ClosedError, describeError, TimeoutError } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { Throttle } from '@millrace/member'
import type { CircuitBreaker } from '@millrace/member'
import type { ThrottleReason } from '@millrace/protocol'
import { CallerContext } from '@millrace/reader'
import type { MessageTask } from './attempts.ts'
import type { ThrottleSettings } from './throttle-settings.ts'

/** Why a run is throttled. */
export interface BrakeStatus {
  /** The cause, in order of precedence: an open circuit breaker, a delay from `retry.afterMs`, or the rate limit. */
  readonly reason: 'breaker' | 'retry-after' | 'rate-limit'
  /** How long this reason has applied so far. */
  readonly forMs: number
  /** The message of the latest error that caused the throttling; null for the rate limit. */
  readonly error: string | null
}

export interface RunThrottleOptions {
  readonly cluster: Cluster
  readonly group: string
  readonly settings: ThrottleSettings
  /** Called when the circuit breaker's health check has ended, so that attempts may resume. */
  readonly onChecked: () => void
}

const CHECK_TIMEOUT_MS = 10_000
/** A warning is repeated after this long. `retry.afterMs` causes one only if it holds a message back for as long. */
const WARNING_INTERVAL_MS = 60_000

export class RunThrottle {
  readonly core: Throttle
  readonly #options: RunThrottleOptions
  /** The async context of the application code that started the run. Health checks are called in this context. */
  readonly #context = new CallerContext()
  readonly #errors = new Map<ThrottleReason, unknown>()
  #reason: ThrottleReason | null = null
  #sinceMs = 0
  #warnedAtMs = -Infinity
  #timer: TimerId | null = null
  #timerAtMs = Infinity
  #abortHealthCheck: ((reason: Error) => void) | null = null
  #isClosed = false

  constructor(options: RunThrottleOptions) {
    this.#options = options
    this.core = new Throttle(options.settings)
  }

  get reason(): ThrottleReason | null {
    return this.#reason
  }

  get status(): BrakeStatus | null {
    const reason = this.#reason
    if (reason === null) return null
    const error = this.#errors.has(reason) ? describeError(this.#errors.get(reason)).message : null
    return { reason, forMs: Math.round(this.#nowMs - this.#sinceMs), error }
  }

  /** @returns the retry time if `retry.afterMs` gives a delay and the failure does not count as an attempt; otherwise null */
  onRetryAfter(task: MessageTask, error: unknown): number | null {
    const delayMs = this.#getRetryAfterMs(task, error)
    if (delayMs === null) return null
    this.#errors.set('retry-after', error)
    const atMs = this.core.onRetryAfter(task, delayMs, this.#nowMs)
    this.core.update(this.#nowMs)
    const heldMs = (atMs ?? 0) - (task.jobs[0]!.failedAtMs ?? Infinity)
    if (heldMs >= WARNING_INTERVAL_MS && this.#mayWarn) {
      const text = `group ${this.#options.group} pauses for Retry-After (retry.afterMs), which holds a message back for ${Math.round(heldMs / 1000)} s in all: ${describeError(error).message}`
      this.#warn(text, error)
    }
    return atMs
  }

  /** @returns whether the failure counts against the task's attempts */
  onFailed(task: MessageTask, error: unknown, isOutage: boolean): boolean {
    const { breaker } = this.core
    if (breaker === null) return true
    this.#errors.set('breaker', error)
    const counts = breaker.onFailed(task, this.#nowMs, isOutage)
    this.core.update(this.#nowMs)
    return counts
  }

  /** Reports a changed throttle reason and schedules the next update or health check. Called after each dispatch. */
  update(): void {
    if (this.#isClosed) return
    const { core } = this
    const nowMs = this.#nowMs
    core.update(nowMs)
    const reason = core.reasonAt(nowMs)
    if (reason !== this.#reason) this.#setReason(reason, nowMs)
    if (reason === 'breaker' && this.#mayWarn) this.#warnOfBreaker(nowMs)
    const atMs = Math.min(core.nextReasonChangeAtMs(nowMs), core.breaker?.nextHealthCheckAtMs ?? Infinity)
    if (atMs < this.#timerAtMs) this.#setTimer(atMs, nowMs)
  }

  close(): void {
    this.#isClosed = true
    if (this.#timer !== null) this.#options.cluster.env.timers.cancel(this.#timer)
    this.#abortHealthCheck?.(new ClosedError('reader'))
    if (this.#reason !== null) this.#setReason(null, this.#nowMs)
  }

  get #nowMs(): number {
    return this.#options.cluster.env.clock.monoMs()
  }

  get #mayWarn(): boolean {
    return this.#nowMs - this.#warnedAtMs >= WARNING_INTERVAL_MS
  }

  #setTimer(atMs: number, nowMs: number): void {
    const { timers } = this.#options.cluster.env
    if (this.#timer !== null) timers.cancel(this.#timer)
    this.#timerAtMs = atMs
    this.#timer = timers.after(Math.max(1, Math.ceil(atMs - nowMs)), () => {
      this.#timer = null
      this.#timerAtMs = Infinity
      const { breaker } = this.core
      if (breaker !== null && breaker.nextHealthCheckAtMs <= this.#nowMs) void this.#runHealthCheck(breaker)
      this.update()
    })
  }

  #setReason(reason: ThrottleReason | null, nowMs: number): void {
    const { cluster, group } = this.#options
    this.#reason = reason
    this.#sinceMs = nowMs
    const error = reason === null ? null : (this.#errors.get(reason) ?? null)
    cluster.events.publish('brake', { group, reason, error })
  }

  #warnOfBreaker(nowMs: number): void {
    const { group, settings } = this.#options
    const error = this.#errors.get('breaker')
    const seconds = Math.round((nowMs - this.#sinceMs) / 1000)
    const state = seconds === 0 ? 'is open' : `has been open for ${seconds} s`
    const until =
      settings.check === undefined
        ? 'an attempt succeeds. If a bad message has no other beside it, this looks the same: set breaker.check to tell them apart'
        : 'breaker.check passes'
    const text = `the circuit breaker of group ${group} ${state}: ${describeError(error).message}. The run waits until ${until}`
    this.#warn(text, error)
  }

  #warn(text: string, error: unknown): void {
    const { cluster, group } = this.#options
    this.#warnedAtMs = this.#nowMs
    // Use a unique key, because without a logger only the first warning for each key is printed.
    cluster.warnings.warn(`run:breaker:${group}:${this.#warnedAtMs}`, text, { group, error })
  }

  /** Calls the application's `retry.afterMs`. Returns null if that throws or gives no valid delay. */
  #getRetryAfterMs(task: MessageTask, error: unknown): number | null {
    const { warnings } = this.#options.cluster
    const afterMs = task.jobs[0]!.kind.route.settings.throttle?.afterMs
    try {
      const delayMs: unknown = afterMs?.(error) ?? null
      if (delayMs === null || (typeof delayMs === 'number' && !Number.isNaN(delayMs))) return delayMs
      const text = `retry.afterMs has returned ${inspect(delayMs)}, so the failure is an ordinary one: return milliseconds as a number, or undefined`
      warnings.warn('run:afterMs:value', text)
    } catch (thrown) {
      const text = `retry.afterMs has thrown, so the failure is an ordinary one: ${describeError(thrown).message}`
      warnings.warn('run:afterMs', text, { error: thrown })
    }
    return null
  }

  async #runHealthCheck(breaker: CircuitBreaker): Promise<void> {
    const { cluster, settings, onChecked } = this.#options
    const { timers } = cluster.env
    const tick = breaker.onCheckStarted()
    const [abort, aborted] = [new AbortController(), Promise.withResolvers<never>()]
    const abortCheck = (this.#abortHealthCheck = (reason): void => {
      aborted.reject(reason)
      abort.abort(reason)
    })
    const timer = timers.after(CHECK_TIMEOUT_MS, () =>
      abortCheck(new TimeoutError(`breaker.check did not finish in ${CHECK_TIMEOUT_MS} ms`)),
    )
    const call = async (): Promise<void> => {
      if ((await this.#context.call(settings.check!, { signal: abort.signal }, undefined)) === false)
        throw new Error('breaker.check has returned false')
    }
    let hasPassed = true
    try {
      await Promise.race([call(), aborted.promise])
    } catch (error) {
      // The application's health check throws while the outage continues, so keep the error for the status.
      this.#errors.set('breaker', error)
      hasPassed = false
    }
    timers.cancel(timer)
    this.#abortHealthCheck = null
    if (this.#isClosed) return
    breaker.onChecked(tick, hasPassed, this.#nowMs)
    this.update()
    onChecked()
  }
}
