/** A run as data: drawn from a seed, and perhaps shrunk. */
import type { FaultEvent } from '../fault/fault-event.ts'
import type { Operation } from '../workload/operation.ts'
import type { SwarmConfig } from './swarm-config.ts'

export interface Scenario {
  readonly seed: number
  readonly config: SwarmConfig
  readonly operations: readonly Operation[]
  readonly faults: readonly FaultEvent[]
  /** A description for the reader of the file. */
  readonly about?: string
  /** Where it was found. The simulator does not use this. */
  readonly found?: { readonly gitHash: string; readonly violation: string }
}
