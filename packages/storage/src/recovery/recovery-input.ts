import type { Offset } from '@millrace/base'

/**
 * Recovery settings for a log that other replicas can repair. With them, recovery verifies every batch that it reads, and reports
 * a gap or a read error as corruption.
 */
export interface RepairPolicy {
  /**
   * A bad batch above the recovery point is reported (`Corruption.mayBeTorn`) instead of truncated, because it may have been
   * acknowledged. The leader epoch checkpoint must cover all acknowledged batches, as it does under `flush.policy=commit`.
   */
  readonly keepsTornTail: boolean
  /**
   * Whether a batch above the recovery point is bad if its leader epoch differs from the checkpoint's. `keepsTornTail` implies
   * that. Without it, the log is truncated at such a batch.
   */
  readonly checksTailEpochs?: boolean | undefined
}

export interface RecoveryInput {
  /** `DIR/<topic>-<partition>` */
  readonly directory: string
  /** All records below this offset were durable. */
  readonly recoveryPoint: Offset
  /** The last process shut down cleanly, so all records were durable. */
  readonly cleanShutdown: boolean
  /** The checkpointed log start offset. If null, the log starts with its first segment. */
  readonly logStartOffset: Offset | null
  readonly indexIntervalBytes: number
  /** Whether offsets may be missing between the batches of a segment, as in a topic that Kafka has compacted. */
  readonly gapsAllowed: boolean
  readonly repair?: RepairPolicy | undefined
  /** False for a log that no producer appends to. Default true. */
  readonly tracksProducers?: boolean
  /** Limits how many producers whose transaction has completed are recovered. The newest are kept. Default: no limit. */
  readonly endedProducersMax?: number | undefined
}
