/**
 * Settings for real clusters in tests that are not about timeouts. On a busy machine a process can stall for seconds.
 * With the defaults, such a stall fences brokers or ends the epoch of the active controller.
 */

/** A broker that stops or is killed is still noticed at once, because its port refuses connections. */
export const PATIENT_WITH_BROKERS = {
  'broker.session.timeout.ms': 30_000,
  'broker.fault.timeout.ms': 60_000,
  'metadata.propagation.timeout.ms': 20_000,
} as const

/** For tests in which no controller has to take over from another. */
export const PATIENT = { ...PATIENT_WITH_BROKERS, 'controller.quorum.fetch.timeout.ms': 20_000 } as const

/** Leaves out the keys that an earlier release would reject as unknown. */
export function forEarlierRelease(settings: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(settings).filter(([key]) => key !== 'broker.fault.timeout.ms'))
}
