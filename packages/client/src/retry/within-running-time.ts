/** Limits an operation by the time for which this process has been running, so that a stall of the process doesn't fail it. */
import type { ClientEnv, TimerId } from '@millrace/base'
import type { CallScope } from './call-scope.ts'
import { whenAborted } from './when-aborted.ts'

/** If a timer fires this late, the process was stalled. */
const STALL_THRESHOLD_MS = 500

/** @param findError is called after `limitMs`, and returns the error to abort `run` with, or null to let it go on */
export async function withinRunningTime<T>(
  { clock, timers }: Pick<ClientEnv, 'clock' | 'timers'>,
  scope: CallScope,
  limitMs: number,
  findError: () => Error | null,
  run: (scope: CallScope) => Promise<T>,
): Promise<T> {
  const { signal } = scope
  signal?.throwIfAborted()
  const limit = new AbortController()
  const stopWaiting = signal && whenAborted(signal, () => limit.abort(signal.reason))
  const arm = (restMs: number): TimerId => {
    const stepMs = Math.min(restMs, STALL_THRESHOLD_MS)
    const dueAtMs = clock.monoMs() + stepMs
    return timers.after(stepMs, () => {
      // A late timer means that the process was stalled, so don't count this step against the limit.
      if (clock.monoMs() - dueAtMs > STALL_THRESHOLD_MS) timer = arm(restMs)
      else if (restMs > stepMs) timer = arm(restMs - stepMs)
      else
        timers.endOfTurn(() => {
          const error = findError()
          if (error !== null) limit.abort(error)
        })
    })
  }
  let timer = arm(limitMs)
  try {
    return await run({ ...scope, signal: limit.signal })
  } finally {
    timers.cancel(timer)
    stopWaiting?.()
  }
}
