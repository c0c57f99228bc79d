/** Options for opening a replica of the metadata quorum. */
import type { Endpoint, Env, NodeId, Uuid } from '@millrace/base'

export type QuorumEnv = Pick<Env, 'clock' | 'timers' | 'rng' | 'entropy' | 'net' | 'disk' | 'log' | 'host'>

export interface QuorumConfig {
  /** A follower looks for a new leader if its leader has not answered for this long. */
  readonly fetchTimeoutMs: number
  /** An undecided election is retried after one to two times this long. */
  readonly electionTimeoutMs: number
  /** Longest pause after a lost election. */
  readonly electionBackoffMaxMs: number
  /** Timeout of a request to a peer. Fetches may take `fetchMaxWaitMs` longer. */
  readonly requestTimeoutMs: number
  /** How long the leader holds a fetch while it has no new records. */
  readonly fetchMaxWaitMs: number
  /** Log bytes since the last snapshot after which the next is written. */
  readonly snapshotBytes: number
  /** Time after which a snapshot is written if there are new records. */
  readonly snapshotIntervalMs: number
  /** Size of a segment of the metadata log. */
  readonly segmentBytes: number
  /** Whether a controller that is not a voter asks to become one (KIP-853). */
  readonly autoJoin: boolean
}

/** A configured voter: a founding member of the quorum, and the address to try first. */
export interface BootstrapVoter extends Endpoint {
  readonly id: NodeId
}

export interface MetadataQuorumOptions {
  readonly env: QuorumEnv
  /** Data folder; the log is in its subfolder `__cluster_metadata-0`. */
  readonly dataDirectory: string
  readonly clusterId: string
  readonly nodeId: NodeId
  /** Id of the data folder. */
  readonly directoryId: Uuid
  /** True for controllers; brokers only observe. */
  readonly canVote: boolean
  readonly bootstrapVoters: readonly BootstrapVoter[]
  /** Where others reach this controller; null for observers. */
  readonly listener: Endpoint | null
  readonly config: QuorumConfig
}

/** The quorum's leader, as far as this replica knows. */
export interface QuorumLeader {
  /** NO_NODE while unknown. */
  readonly id: NodeId
  readonly epoch: number
  readonly endpoint: Endpoint | null
}
