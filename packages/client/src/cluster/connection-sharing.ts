/** The types with which clients and lanes say what they may share. `SharedConnections` has the rule. */

/**
 * Requests of different classes never share a connection. So neither records nor the throttling that they cause delay a heartbeat.
 * `group` is for heartbeats and commits, and `control` for all other small requests.
 */
export type TrafficClass = 'control' | 'group' | 'produce' | 'fetch'

/** What a consumer passes on to the clients that it creates. */
export interface ConnectionSharing {
  /** Stands for the process, or for the simulated machine. */
  readonly process: object
  /** Stands for the consumer. */
  readonly owner: object
  /** Whether `produce` lanes share too. A transform's output doesn't, so that it never waits behind another client's records. */
  readonly includesProduce: boolean
}
