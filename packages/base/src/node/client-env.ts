/** The real `Env` for clients. A separate module, so that clients don't load disk, thread pool or other server code. */
import { saltInThreadPool } from '@millrace/credentials'
import type { ClientEnv, Logger } from '../env.ts'
import { SIMULATED_ENV } from '../simulated-env.ts'
import { VERSION } from '../version.ts'
import { nodeClock } from './clock.ts'
import { silentLog } from './log.ts'
import { nodeNet } from './net.ts'
import { nodeHeartbeatThread } from './heartbeat-thread.ts'
import { platform } from './platform.ts'
import { nodeEntropy, nodeRng } from './random.ts'
import { nodeTimers } from './timers.ts'

export { SIMULATED_ENV }
export { retryWhileBusy } from './busy-files.ts'

export function nodeClientEnv({ log = silentLog }: { log?: Logger | undefined } = {}): ClientEnv {
  return createEnv(log, nodeHeartbeatThread)
}

/** Has no heartbeat thread, so that a bundle without consumers doesn't contain that thread's program. */
export function nodeProducerEnv(): ClientEnv {
  return createEnv(silentLog, undefined)
}

function createEnv(log: Logger, pulse: ClientEnv['pulse']): ClientEnv {
  const simulated = (globalThis as { [SIMULATED_ENV]?: () => ClientEnv })[SIMULATED_ENV]
  if (simulated !== undefined) return simulated()
  return {
    clock: nodeClock,
    // Clients with the same `timers` object share some timers.
    timers: platform.tiesIoToRequests ? { ...nodeTimers } : nodeTimers,
    rng: nodeRng(),
    entropy: nodeEntropy,
    net: nodeNet(),
    log,
    pulse: platform.hasThreadsAndFiles ? pulse : undefined,
    stateFiles: platform.hasThreadsAndFiles ? 'sqlite' : undefined,
    saltPassword: saltInThreadPool,
    softwareVersion: VERSION,
  }
}
