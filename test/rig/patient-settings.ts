/**
 * Settings for real clusters in tests that are not about timeouts. On a busy machine a process can stall for seconds.
 * With the defaults, such a stall fences or demotes brokers, shrinks ISRs, or ends the epoch of the active controller.
 */
import { WAIT_MS } from './time-limits.ts'

/** A broker that stops or is killed is still noticed at once, because its port refuses connections. */
export const PATIENT_WITH_BROKERS = {
  'broker.session.timeout.ms': 30_000,
  'broker.fault.timeout.ms': WAIT_MS,
  'clock.max.skew.ms': WAIT_MS,
  'replica.lag.time.max.ms': 30_000,
  'metadata.propagation.timeout.ms': 20_000,
} as const

/** For tests in which a controller has to take over from one that is paused or cut off. */
export const PATIENT_WITH_FAILOVER = {
  ...PATIENT_WITH_BROKERS,
  'controller.quorum.fetch.timeout.ms': 4000,
} as const

/** For tests in which no controller has to take over from another. */
export const PATIENT = { ...PATIENT_WITH_BROKERS, 'controller.quorum.fetch.timeout.ms': 20_000 } as const

/** Options of our clients. A single request keeps its limit, so that a client still leaves a node that is cut off. */
export const PATIENT_CLIENT = { noBrokerTimeoutMs: WAIT_MS, apiTimeoutMs: WAIT_MS } as const
