/** Applies the defaults of a run's rate limit, circuit breaker and retry-after options. */
import { applyDefaults } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { ThrottleConfig } from '@millrace/member'
import { BREAKER_OPTIONS, RETRY_OPTIONS } from './run-options.ts'
import type { BreakerOptions, HandlerOptions, RetryOptions } from './run-options.ts'

export interface ThrottleSettings extends ThrottleConfig {
  readonly afterMs: RetryOptions['afterMs']
  readonly check: BreakerOptions['check']
}

/** @returns null if the run has no throttle @throws ConfigError that names the option and the remedy */
export function resolveThrottle({
  rateLimit,
  breaker = false,
  retry,
}: HandlerOptions): ThrottleSettings | null {
  const afterMs = retry?.afterMs
  if (rateLimit === undefined && breaker === false && afterMs === undefined) return null
  return {
    rateLimit: rateLimit === undefined ? null : { max: rateLimit.max, perMs: rateLimit.perMs },
    ...resolveBreaker(breaker),
    afterMs,
    afterMaxMs: applyDefaults(RETRY_OPTIONS, retry).afterMaxMs,
  }
}

function resolveBreaker(options: false | BreakerOptions): Pick<ThrottleSettings, 'breaker' | 'check'> {
  if (options === false) return { breaker: null, check: undefined }
  // Without `check`, one bad message can block the run for `outageMaxMs`. That option therefore has no default: the application
  // must choose it.
  if ((options.check ?? options.outageMaxMs) === undefined)
    throw new ConfigError(
      "breaker needs a check to tell an outage from a bad message, such as { check: () => pool.query('select 1') }. If you have none, say how long the run may wait while it can't tell: { outageMaxMs: 600_000 }",
    )
  const { check } = options
  if (check !== undefined && options.outageMaxMs !== undefined)
    throw new ConfigError(
      'with breaker.check, an outage lasts until the check passes: leave out breaker.outageMaxMs',
    )
  return { breaker: { ...applyDefaults(BREAKER_OPTIONS, options), hasCheck: check !== undefined }, check }
}
