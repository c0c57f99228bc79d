import { performance } from 'node:perf_hooks'
import type { Clock } from '../env.ts'

/** Captured when this module loads, so that fake timers in tests can't replace it. */
const now = performance.now.bind(performance)

/** The clocks of this machine. */
export const nodeClock: Clock = {
  monoMs: () => now(),
  // Not captured: a test that fakes the date expects its records to carry that date.
  wallMs: () => Date.now(),
  idleMs: () => performance.nodeTiming.idleTime,
}
