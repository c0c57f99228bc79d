/** Validates a run's rate limit, circuit breaker and retry-after options, and applies their defaults. */
import { isAsyncFunction } from 'node:util/types'
import { isObject } from '@millrace/base'
import { ConfigError, requireBetween, withDefaults } from '@millrace/client'
import type { ThrottleConfig } from '@millrace/member'
import type { BreakerOptions, HandlerOptions, RateLimitOptions, RetryOptions } from './run-options.ts'

export interface ThrottleSettings extends ThrottleConfig {
  readonly afterMs: RetryOptions['afterMs']
  readonly check: BreakerOptions['check']
}

const INT32_MAX = 2 ** 31 - 1
const HOUR_MS = 3_600_000
const BREAKER_DEFAULTS = { failures: 5, probeMaxMs: 5000, outageMaxMs: Infinity }

export const BREAKER_OPTION_NAMES: readonly string[] = Object.keys({
  ...BREAKER_DEFAULTS,
  check: true,
} satisfies Record<keyof BreakerOptions, unknown>)
export const RATE_LIMIT_OPTION_NAMES: readonly string[] = Object.keys({
  max: true,
  perMs: true,
} satisfies Record<keyof RateLimitOptions, true>)

/** @returns null if the run has no throttle @throws ConfigError that names the option and the remedy */
export function resolveThrottle({
  rateLimit,
  breaker = false,
  retry,
}: HandlerOptions): ThrottleSettings | null {
  const { afterMs, afterMaxMs = HOUR_MS } = retry ?? {}
  requireBetween('retry.afterMaxMs', afterMaxMs, 1, INT32_MAX)
  if (afterMs !== undefined && typeof afterMs !== 'function')
    throw new ConfigError(
      'retry.afterMs must be a function, such as (error) => error.retryAfterMs. For a fixed wait, set retry.backoffMs',
    )
  if (isAsyncFunction(afterMs))
    throw new ConfigError('retry.afterMs must not be async: return the number itself')
  if (rateLimit === undefined && breaker === false && afterMs === undefined) return null
  return {
    rateLimit: rateLimit === undefined ? null : resolveRateLimit(rateLimit),
    ...resolveBreaker(breaker),
    afterMs,
    afterMaxMs,
  }
}

function resolveRateLimit(limit: RateLimitOptions): RateLimitOptions {
  if (!isObject(limit) || !('max' in limit && 'perMs' in limit))
    throw new ConfigError(
      `rateLimit must have max and perMs, such as { max: 100, perMs: 1000 }, not ${JSON.stringify(limit)}`,
    )
  const { max, perMs } = limit
  requireBetween('rateLimit.max', max, 1, INT32_MAX)
  requireBetween('rateLimit.perMs', perMs, 1, 24 * 24 * HOUR_MS)
  return { max, perMs }
}

function resolveBreaker(options: false | BreakerOptions): Pick<ThrottleSettings, 'breaker' | 'check'> {
  if (options === false) return { breaker: null, check: undefined }
  // Without `check`, one bad message can block the run for `outageMaxMs`. That option therefore has no default: the application
  // must choose it.
  if (!isObject(options as unknown) || (options.check ?? options.outageMaxMs) === undefined)
    throw new ConfigError(
      "breaker needs a check to tell an outage from a bad message, such as { check: () => pool.query('select 1') }. If you have none, say how long the run may wait while it can't tell: { outageMaxMs: 600_000 }",
    )
  const { failures, probeMaxMs, outageMaxMs } = withDefaults(BREAKER_DEFAULTS, options)
  const { check } = options
  requireBetween('breaker.failures', failures, 1, 10_000)
  requireBetween('breaker.probeMaxMs', probeMaxMs, 1, INT32_MAX)
  if (outageMaxMs !== Infinity) requireBetween('breaker.outageMaxMs', outageMaxMs, 1, INT32_MAX)
  if (check !== undefined && typeof check !== 'function')
    throw new ConfigError("breaker.check must be a function, such as () => pool.query('select 1')")
  if (check !== undefined && options.outageMaxMs !== undefined)
    throw new ConfigError(
      'with breaker.check, an outage lasts until the check passes: leave out breaker.outageMaxMs',
    )
  return { breaker: { failures, probeMaxMs, outageMaxMs, hasCheck: check !== undefined }, check }
}
