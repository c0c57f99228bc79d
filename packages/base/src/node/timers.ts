import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import type { TimerId, Timers } from '../env.ts'

/** Longest delay that Node's timers take; anything longer would fire at once. */
const DELAY_MS_MAX = 2 ** 31 - 1

/**
 * Captured when this module loads. Fake timers in tests later replace the functions of `globalThis` and `node:timers`,
 * and a client with frozen timers would neither send nor fail.
 */
const real = { clearTimeout, setImmediate, setTimeout }

/** The timers of this thread's event loop. */
export const nodeTimers: Timers = {
  after: (delayMs, callback) =>
    real.setTimeout(callback, Math.max(0, Math.min(delayMs, DELAY_MS_MAX))) as unknown as TimerId,
  cancel: (timer) => real.clearTimeout(timer as unknown as NodeJS.Timeout),
  // Node runs `setImmediate` callbacks right after its poll phase, so all sockets that were ready have been read by
  // then.
  endOfTurn: (callback) => void real.setImmediate(callback),
}
