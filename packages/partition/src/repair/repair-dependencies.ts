import type { Clock, Logger, NodeId, Offset } from '@millrace/base'
import type { RequestOf } from '@millrace/protocol'
import type { CopiedBatches } from '@millrace/storage'
import type { RemoteDependencies, RemotePartition } from '@millrace/tiering'
import type { Deadlines } from '../deadlines.ts'
import type { ReplicaDriver } from '../replica/replica-driver.ts'

/** The parts of `Partition` that a repair uses. */
export interface RepairedPartition extends RemotePartition {
  readonly replica: ReplicaDriver
}

/** Batches read from another replica for a repair. The ReadReplica response documents the fields. */
export interface ReplicaBatches extends CopiedBatches {
  readonly isComplete: boolean
  readonly logStartOffset: Offset
  readonly logEndOffset: Offset
}

/** A shard's repair counters since startup. Each corrupt range, and each segment with a corrupt index, counts once. */
export interface RepairCounts {
  found: number
  repaired: number
  copiedBytes: number
}

export interface ReopenOptions {
  readonly whileClosed?: () => void | Promise<void>
  /** Whether recovery may truncate a tail that looks like a torn write. Set when no other copy has those batches. */
  readonly cutsTornTail?: boolean
  /**
   * Whether that tail begins at a batch whose leader epoch differs from the checkpoint's. Set only if the leader has all committed
   * records, because the checkpoint may be at fault: it lags if the batch was written under another flush policy.
   */
  readonly checksTailEpochs?: boolean
}

export interface RepairServices {
  readonly counts: RepairCounts
  /** Rejects if the broker gives no usable response. */
  readReplica(broker: NodeId, request: RequestOf<'ReadReplica'>): Promise<ReplicaBatches>
  /** Closes the partition at once, and replaces it with one that has recovered the log again. */
  reopen(partition: RepairedPartition, options: ReopenOptions): void
}

export interface RepairDependencies extends RepairServices {
  readonly nodeId: NodeId
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly logger: Logger
  readonly remote: RemoteDependencies | undefined
}
