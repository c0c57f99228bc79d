import { setTimeout as delay } from 'node:timers/promises'

/** Waits for this long, or until the signal aborts. */
export async function rest(ms: number, signal: AbortSignal): Promise<void> {
  if (ms <= 0 || signal.aborted) return
  try {
    await delay(ms, undefined, { signal })
  } catch (error) {
    // An abort only ends the wait.
    if (!signal.aborted) throw error
  }
}
