/** Everything that a replica's driver talks to, apart from its log. */
import type { Clock, DurationHistogram, LeaderEpoch, Logger, NodeId, Offset, Uuid } from '@millrace/base'
import type {
  FetchResult,
  AckError,
  AckWait,
  AlterPartitionResult,
  BrokerLiveness,
  DeclineReason,
  PartitionReplica,
  ReplicaRole,
  ReplicationEffect,
  ReplicationSettings,
} from '@millrace/replication'
import type { Log } from '@millrace/storage'
import type { Deadlines } from '../deadlines.ts'
import type { ReplicaFetchSender } from './replica-fetch.ts'
import type { ReplicaLinger } from './replica-linger.ts'

/** What all replicas of a shard share. */
export interface ReplicaDependencies {
  readonly nodeId: NodeId
  /** This process's broker epoch in the current metadata. */
  brokerEpoch(): number
  readonly brokers: BrokerLiveness
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly logger: Logger
  readonly flushTimes?: DurationHistogram
  readonly fetches: ReplicaFetchSender
  readonly proposals: PartitionProposals
  readonly ticks: TickScheduler
  /** Delays small appends to replicate them together. Default: every append is replicated at once. */
  readonly linger?: ReplicaLinger
  readonly config: ReplicationSettings
  isDiskFull?(): boolean
  /** Called repeatedly while a leader suspects that it has been replaced. */
  onLeadershipInDoubt(): void
  /** Durably saves this replica's checkpoint. */
  saveCheckpoint(replica: CheckpointedReplica): Promise<void>
}

export interface CheckpointedReplica extends ReplicaCheckpoint {
  readonly topic: string
  readonly index: number
  readonly log: Log
}

export interface ProposingReplica {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly leaderEpoch: LeaderEpoch
  /** @param result null if the controller did not respond */
  onAlterPartitionResult(requestId: number, result: AlterPartitionResult | null): void
}

/** The requests that leaders send to the controller. */
export interface PartitionProposals {
  alterPartition(
    replica: ProposingReplica,
    proposal: ReplicationEffect & { readonly kind: 'alter-partition' },
  ): void
  declineLeadership(replica: ProposingReplica, leaderEpoch: LeaderEpoch, reason: DeclineReason): void
}

export interface TickedReplica {
  readonly tickNeed: PartitionReplica['tickNeed']
  readonly hasUnsentHighWatermark: boolean
  tick(): void
  sendHighWatermark(): void
}

export interface TickScheduler {
  /** Call whenever the replica's `tickNeed` or `hasUnsentHighWatermark` may have changed. */
  reschedule(replica: TickedReplica): void
  forget(replica: TickedReplica): void
}

export interface ReplicaEvents {
  onRole(role: ReplicaRole): void
  /** The leader epoch has begun, and the replica takes appends. Called once after each `onRole('leader')`. */
  onServing(): void
  onHighWatermark(offset: Offset): void
  /** Records fetched from the leader were written. */
  onFetched(endOffset: Offset, bytes: number): void
  onReleased(waits: readonly AckWait[]): void
  onFailed(waits: readonly AckWait[], error: AckError): void
}

/** Keeps a replica stopped while its log is recovered from remote storage, and calls the driver's `reopen` afterwards. */
export interface ReplicaRecovery {
  /** Whether a running replica must stop for a recovery. */
  readonly needsRecovery: boolean
  /** Whether remote storage may have records below the log's start. */
  readonly isTiered: boolean
  /** Whether remote storage is known to have the log's last record. */
  readonly isUploaded: boolean
  /** Starts a recovery if one is needed. Called whenever the replica starts. @returns whether a recovery is running */
  maybeStart(): boolean
  /** Called for each fetch response, before the replication state machine sees it. */
  shouldDropResponse(result: FetchResult, isLeaderTiered: boolean): boolean
}

/** The replica state that is saved in checkpoint files, and read back when the replica is opened. */
export interface ReplicaCheckpoint {
  readonly highWatermark: Offset
  readonly owedEndOffset: Offset | null
}
