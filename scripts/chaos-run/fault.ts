/** The faults that can be injected into a running cluster. */

export const SLOW_SYNC_MS = 800

/** By name: what it does, and to what: any node, a broker, a partition's leader, or all of them. */
export const FAULTS = {
  kill: { about: 'SIGKILL to one node, started again later', to: 'node' },
  stop: { about: 'SIGTERM to one node, started again later', to: 'node' },
  pause: { about: 'one node stands still (SIGSTOP), and goes on later', to: 'node' },
  partition: { about: 'one node is cut off from all others, in both directions', to: 'node' },
  oneway: { about: 'what one node sends arrives nowhere; what is sent to it does', to: 'node' },
  slow: { about: 'the links of one node to all others are slow and narrow', to: 'node' },
  'full-disk': { about: 'the disk of one broker is full for a while; also called fill', to: 'broker' },
  clock: { about: 'the wall clock of one node jumps, and back later', to: 'node' },
  'restart-all': { about: 'SIGKILL to all nodes at once, all started again', to: 'all' },
  rolling: { about: 'all brokers are stopped and started one after another', to: 'all' },
  wipe: { about: 'one node is killed and comes back with an empty disk', to: 'node' },
  corrupt: { about: 'a bit flips in a segment of one running broker', to: 'broker' },
  'hung-disk': { about: 'no sync of one node completes for a while', to: 'node' },
  'slow-disk': { about: `each sync of one node takes ${SLOW_SYNC_MS} ms for a while`, to: 'node' },
  'isolated-leader': {
    about: 'a leader is cut off from the other brokers, but not from controllers or clients',
    to: 'leader',
  },
  'clock-year': { about: 'the wall clock of one node is a year ahead or behind for a while', to: 'node' },
} as const satisfies Readonly<Record<string, { about: string; to: 'node' | 'broker' | 'leader' | 'all' }>>

export type FaultKind = keyof typeof FAULTS

export function isFaultKind(name: string): name is FaultKind {
  return Object.hasOwn(FAULTS, name)
}

/**
 * Targets that are resolved when the fault starts: the leader of a workload partition, or the active controller.
 */
export const ROLES = ['leader', 'controller'] as const
export type Role = (typeof ROLES)[number]

/** One fault of a run. */
export interface PlannedFault {
  readonly atMs: number
  readonly kind: FaultKind
  /** A node's name or a `Role`; null: all of them. */
  readonly aim: string | null
  /** Until what was done is undone. */
  readonly durationMs: number
  /** How far the clock jumps in a `clock` or `clock-year` fault; 0 for other faults. */
  readonly skewMs: number
}
