import { setTimeout as delay } from 'node:timers/promises'
import { WAIT_MS } from './time-limits.ts'

const POLL_MS = 500

/** Repeats assertions until they hold. @throws their last error when the time is up */
export async function eventually<T>(check: () => T | Promise<T>, timeoutMs = WAIT_MS): Promise<T> {
  const deadline = performance.now() + timeoutMs
  for (;;) {
    try {
      return await check()
    } catch (error) {
      // Only the last attempt counts.
      if (performance.now() > deadline) throw error
    }
    await delay(POLL_MS)
  }
}
