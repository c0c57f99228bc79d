import type { Timers } from '@millrace/base'

/** @returns false if some of the calls are still pending after the timeout. They go on. */
export async function endsWithin(
  timers: Timers,
  timeoutMs: number,
  calls: readonly Promise<unknown>[],
): Promise<boolean> {
  const late = Promise.withResolvers<boolean>()
  const timer = timers.after(timeoutMs, () => late.resolve(false))
  try {
    return await Promise.race([Promise.all(calls).then(() => true), late.promise])
  } finally {
    timers.cancel(timer)
  }
}
