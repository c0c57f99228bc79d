/** The defaults that a webhook gives its run. The application's own options take precedence. */
import { isObject } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import { WebhookError } from './webhook-error.ts'

type Options = Readonly<Record<string, unknown>>
type ErrorFunction = (error: unknown) => unknown

const RUN_DEFAULTS = { concurrency: 16, order: 'key', timeoutMs: 30_000, onFailure: 'dead-letter' }
const ATTEMPTS = 10
const OUTAGE_MAX_MS = 600_000

/** Passes invalid options on unchanged, because the run's own checks name the remedy. @throws ConfigError */
export function completeRunOptions(method: string, given: Options): Options {
  if (method !== 'run') throw new ConfigError(`a webhook is a handler for run, not for ${method}`)
  const { retry = {}, breaker = {} } = given as Record<string, Options | undefined>
  const lacksLimit = isObject(breaker) && breaker['check'] === undefined
  return {
    ...withDefaults(RUN_DEFAULTS, given),
    retry: isObject(retry) ? completeRetry(retry) : retry,
    breaker: lacksLimit ? withDefaults({ outageMaxMs: OUTAGE_MAX_MS }, breaker) : breaker,
  }
}

function completeRetry(given: Options): Options {
  const retry = withDefaults({ attempts: ATTEMPTS, afterMs: retryAfterMsOf }, given)
  const { when, afterMs } = given
  // An error for which `when` returns false would bypass the circuit breaker.
  if (isPlainFunction(when)) retry['when'] = (error: unknown) => isOutage(error) || when(error)
  if (isPlainFunction(afterMs)) retry['afterMs'] = (error: unknown) => afterMs(error) ?? retryAfterMsOf(error)
  return retry
}

function withDefaults(defaults: Options, given: Options): Record<string, unknown> {
  return {
    ...defaults,
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
  }
}

/** False for an async function, which the run rejects. */
function isPlainFunction(value: unknown): value is ErrorFunction {
  return Object.prototype.toString.call(value) === '[object Function]'
}

function isOutage(error: unknown): boolean {
  return error instanceof WebhookError && error.code === 'WEBHOOK_UNAVAILABLE'
}

function retryAfterMsOf(error: unknown): number | undefined {
  return error instanceof WebhookError ? error.retryAfterMs : undefined
}
