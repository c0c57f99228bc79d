import type { NodeId, Offset } from '@millrace/base'
import type { EpochStart } from './message.ts'
import type { ReplicationSettings } from './replication-keys.ts'

/** What recovery found on disk. */
export interface LogSummary {
  readonly logStartOffset: Offset
  /** False if the log start is still being saved; `log-start-flushed` will follow. Default true. */
  readonly isStartFlushed?: boolean
  readonly logEndOffset: Offset
  /** The recovery point. */
  readonly flushedEndOffset: Offset
  /** The leader epochs in ascending order. A log that is not empty has at least one. */
  readonly epochs: readonly EpochStart[]
  /** The checkpointed high watermark. It may be above the log's end if records were lost. */
  readonly highWatermark: Offset
  /** The checkpointed offset up to which lost or corrupt records must be fetched again; null if none are missing. */
  readonly owedEndOffset: Offset | null
  /** The first corrupt offset; null if the log is intact. */
  readonly damagedFrom: Offset | null
}

export interface ReplicationConfig extends ReplicationSettings {
  /** While the disk is full, a follower fetches no records, and a leader hands over its leadership. */
  readonly isDiskFull?: boolean
  /** In a tiered log, the start offset is only the local one. Each replica advances its own, and ignores the leader's. */
  readonly isTiered?: boolean
  /** If set, a follower with a corrupt log waits for an in-place repair, instead of truncating and fetching again. */
  readonly awaitsRepair?: boolean
  /** Under `commit`, acknowledged records are flushed. Under the other policies they are only written. */
  readonly flushPolicy: 'commit' | 'interval' | 'os'
  /** `min.insync.replicas`; null if nothing sets it. See `minIsrOf`. */
  readonly minInsyncReplicas: number | null
  /** Pause after a failed proposal to the controller. */
  readonly proposalBackoffMs: number
}

/** The state of other brokers in the current metadata. It is queried while an event is handled, so changes need no event. */
export interface BrokerLiveness {
  /** A broker's epoch; null if it is fenced or in controlled shutdown (KIP-841). */
  eligibleEpoch(id: NodeId): number | null
  /** A broker's epoch, whatever its state; null if it is not registered. */
  brokerEpoch(id: NodeId): number | null
  /** Whether no controller has responded for a session timeout, so this broker's partitions may have new leaders. */
  isOwnSessionExpired(): boolean
  /** Whether this broker has lost its leaderships but can't receive metadata. The driver sends a `tick` on each change. */
  isMetadataStale?(): boolean
  /**
   * Whether the controller has demoted broker `id` for a fault that would delay commits if the broker stayed in the ISR as a
   * follower. The driver sends a `tick` when a broker is demoted.
   */
  isFaultyFollower?(id: NodeId): boolean
}

export interface ReplicaOptions {
  readonly id: NodeId
  readonly brokerEpoch: number
  readonly log: LogSummary
  readonly config: ReplicationConfig
  readonly brokers: BrokerLiveness
  /** Must exceed every fetch id and proposal id that this process has used for the partition. */
  readonly firstFetchId: number
  /**
   * True if this process has used the replica's log before, for example before its shard was restarted. No write was lost, so the
   * replica may keep leading in a leader epoch that is already in its log.
   *
   * If false, another process began any such epoch, and the epoch's last records may exist only on other replicas.
   */
  readonly resumesEpochs: boolean
}
