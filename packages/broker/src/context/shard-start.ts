/** What a shard starts with. It reaches a worker thread as a message, so all of it is cloneable. */
import type { NodeId, Offset, Uuid } from '@millrace/base'
import type { ImagePosition, MetadataRecord } from '@millrace/metadata'
import type { JournalFile, TopicPartition } from '@millrace/storage'
import type { ClusterTime } from '../clock/time-estimate.ts'
import type { ShardConfig } from '../config.ts'
import type { LimitMemory } from './limit-memory.ts'

export interface ShardPlacement {
  readonly topicId: Uuid
  readonly partition: number
  readonly shard: number
}

/** A partition's checkpointed state, from which a shard opens its log. */
export interface RecoveryCheckpoint extends TopicPartition {
  /** Whether the partition's directory has this topic's id, rather than that of an older topic with the same name. */
  readonly isClaimed: boolean
  /** All records below this offset were durable. */
  readonly recoveryPoint: Offset
  /** Null if the log starts where its first segment does. */
  readonly logStartOffset: Offset | null
  /** The log was closed cleanly, so nothing has to be scanned. */
  readonly cleanShutdown: boolean
  readonly highWatermark: Offset
  /** If committed records were lost to corruption, the end offset that the log must reach again; otherwise null. */
  readonly owedEndOffset: Offset | null
  /** Records below this offset were compacted. */
  readonly cleanedEndOffset: Offset
  /** Flush journals that could not be replayed into the directory yet. Default: none. */
  readonly journals?: readonly JournalFile[]
}

export interface ShardUpdate {
  readonly records: readonly MetadataRecord[]
  readonly position: ImagePosition
  readonly controllerId: NodeId
  /** Placements of the replicas that these records add to this broker. */
  readonly placements: readonly ShardPlacement[]
}

/** A change of users, ACLs or quotas. It overtakes the other metadata: see `SecurityBarrier`. */
export interface SecurityUpdate {
  readonly records: readonly MetadataRecord[]
  readonly offset: Offset
}

export interface ShardStartOptions {
  readonly config: ShardConfig
  readonly shard: number
  /** The complete current metadata, and the shard of each of this broker's partitions. */
  readonly metadata: ShardUpdate
  /** The offset of the last `SecurityUpdate` that `metadata` includes; 0 if there was none. */
  readonly securityOffset: Offset
  /** For `SecurityBarrier`. */
  readonly securityMemory: SharedArrayBuffer
  /** The checkpoints of the partitions that already have a directory. */
  readonly startingPoints: readonly RecoveryCheckpoint[]
  /** Whether the shard has run in this process before. If so, nothing that it wrote has been lost. */
  readonly isRestart: boolean
  readonly time: ClusterTime
  /** Memory of the replication quotas, which all shards of the broker share. */
  readonly quotaMemory: SharedArrayBuffer
  /** The usage of client quotas, shared by all shards of the broker. */
  readonly budgetMemory: SharedArrayBuffer
  /** The count behind `replica.page.cache.bytes`, shared by all shards of the broker. */
  readonly evictorMemory: SharedArrayBuffer
  /** Default: the shard shares these limits with no other. */
  readonly limitMemory?: LimitMemory
}
