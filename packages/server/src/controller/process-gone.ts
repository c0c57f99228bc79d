/**
 * Tests whether the process that listened at an address has exited. It counts as exited only if its port refuses two connections
 * in a row, a moment apart. A timeout, an unreachable host or a slow response proves nothing, because the network may be at
 * fault.
 */
import type { Endpoint, Net, Timers } from '@millrace/base'
import { probeEndpoint } from './probe-endpoint.ts'

interface ProbeEnv {
  readonly net: Net
  readonly timers: Timers
}

/** A short timeout suffices, because a running machine accepts or refuses a connection immediately. */
const DIAL_TIMEOUT_MS = 250
const REDIAL_PAUSE_MS = 30
const REFUSALS_NEEDED = 2
/** Allow extra attempts: a killed process closes its sockets one by one, so its port may briefly still accept. */
const ATTEMPTS_MAX = 5

/** Probes the port repeatedly. Returns false if in doubt. */
export async function isProcessGone(env: ProbeEnv, endpoint: Endpoint): Promise<boolean> {
  let refusals = 0
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (attempt > 0) await new Promise<void>((resolve) => env.timers.after(REDIAL_PAUSE_MS, resolve))
    refusals = (await probeEndpoint(env, endpoint, DIAL_TIMEOUT_MS)) === 'refused' ? refusals + 1 : 0
    if (refusals === REFUSALS_NEEDED) return true
  }
  return false
}
