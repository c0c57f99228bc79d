/** Drives `decideRetry`: runs an operation until it succeeds, fails permanently, runs out of time or is aborted. */
import { type BackoffOptions, messageOf } from '@millrace/base'
import type { ClientEnv } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { BrokerError, TimeoutError } from '../errors.ts'
import type { ClientEvents } from '../observe/client-events.ts'
import { delay } from './call-scope.ts'
import type { CallScope } from './call-scope.ts'
import { decideRetry, type RetryPause } from './retry-policy.ts'
import { whenAborted } from './when-aborted.ts'
import { withinScope } from './within-scope.ts'

export interface RetryContext {
  readonly env: Pick<ClientEnv, 'clock' | 'timers' | 'rng'>
  readonly events?: ClientEvents
  readonly backoff: BackoffOptions
  /** Overrides `backoff`. */
  readonly pause?: RetryPause | undefined
  /** How long to retry while there is no active controller. */
  readonly noControllerTimeoutMs: number
  /** Explains a timeout that comes before any attempt has failed. Only the message uses it, because it may concern another call. */
  readonly findCause?: () => Error | undefined
  /** Aborts when the client is closed, which ends a backoff at once. */
  readonly closed?: AbortSignal
}

/**
 * @param what names the operation in a timeout's message, such as `create topics`
 * @param attempt gets a signal that aborts when the caller's signal does, or at the deadline
 * @throws TimeoutError with the last failure as its cause, the caller's abort reason, or what the last attempt threw
 */
export async function runWithRetries<T>(
  { env, events, backoff, pause, noControllerTimeoutMs, findCause, closed }: RetryContext,
  what: string,
  scope: CallScope,
  attempt: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const startMs = env.clock.monoMs()
  let attempts = 0
  let lastError: unknown
  const timedOut = (): TimeoutError =>
    createTimeoutError(what, env.clock.monoMs() - startMs, attempts, lastError, findCause)
  return await withinScope(env, scope, timedOut, async (signal) => {
    for (;;) {
      attempts++
      try {
        return await attempt(signal)
      } catch (error) {
        signal.throwIfAborted()
        lastError = error
        const [nowMs, random] = [env.clock.monoMs(), env.rng.u32()]
        const deadlineMs = isNotControllerError(error)
          ? Math.min(scope.deadlineMs, startMs + noControllerTimeoutMs)
          : scope.deadlineMs
        const decision = decideRetry(backoff, { error, attempts, nowMs, deadlineMs, random }, pause)
        if (decision.kind === 'fail') throw error
        if (decision.kind === 'timeout') throw timedOut()
        // Don't retry once the client is closed: closing is what made the attempt fail.
        closed?.throwIfAborted()
        events?.publish('retry', {
          operation: what,
          attempts,
          delayMs: decision.delayMs,
          error: error as Error,
        })
        await backOff(env.timers, decision.delayMs, closed === undefined ? [signal] : [signal, closed])
      }
    }
  })
}

/** @throws the reason of the first signal that aborts */
async function backOff(
  timers: ClientEnv['timers'],
  delayMs: number,
  signals: readonly AbortSignal[],
): Promise<void> {
  for (const signal of signals) signal.throwIfAborted()
  const any = new AbortController()
  const stops = signals.map((signal) => whenAborted(signal, () => any.abort(signal.reason)))
  try {
    await delay(timers, delayMs, any.signal)
  } finally {
    for (const stop of stops) stop()
  }
}

function isNotControllerError(error: unknown): boolean {
  return error instanceof BrokerError && error.errorCode === ErrorCode.NOT_CONTROLLER
}

function createTimeoutError(
  what: string,
  elapsedMs: number,
  attempts: number,
  error: unknown,
  findCause: RetryContext['findCause'],
): TimeoutError {
  const tries = attempts === 1 ? 'one try' : `${attempts} tries`
  const reason = error ?? findCause?.()
  const last = reason === undefined ? 'No broker has responded' : `Last: ${messageOf(reason)}`
  return new TimeoutError(`${what} did not succeed in ${Math.round(elapsedMs)} ms (${tries}). ${last}`, error)
}
