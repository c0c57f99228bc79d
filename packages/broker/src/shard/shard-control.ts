/**
 * What passes between the supervisor and a shard. The same calls reach a shard on the supervisor's own thread directly
 * and one on a worker thread as messages, so arguments and answers are cloneable.
 */
import type { NodeId, Offset, Uuid } from '@millrace/base'
import type { ImagePosition, MetadataRecord } from '@millrace/metadata'
import type { ShardConfig } from '../config.ts'
import type { ForwardedApi } from '../controller-channel.ts'
import type { Requester } from '@millrace/net'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { PartitionOffsets, TopicPartition } from '@millrace/storage'
import type { AnnouncedPorts, BrokerStanding } from '../view/cluster-view.ts'
import type { ShardMetrics } from './shard-metrics.ts'

/** Which shard has a partition of this broker. */
export interface Placement {
  readonly topicId: Uuid
  readonly partition: number
  readonly shard: number
}

/** What the data folder knows about a partition when a shard opens it. */
export interface StartingPoint extends TopicPartition {
  /** Its folder says that it is of this topic, and not of an older one of that name. */
  readonly isClaimed: boolean
  /** Everything below was durable. */
  readonly recoveryPoint: Offset
  /** null: where its first segment starts. */
  readonly logStartOffset: Offset | null
  /** It was closed properly: nothing has to be scanned. */
  readonly cleanShutdown: boolean
  readonly highWatermark: Offset
  /** Up to where it lacks committed records, after damage; null: it lacks none. */
  readonly owedEndOffset: Offset | null
  /** What is below was compacted. */
  readonly cleanedEndOffset: Offset
}

/** What the data folder's checkpoint files are to say about a partition; of what is left out, what is written down stays. */
export interface PartitionCheckpoint extends TopicPartition, PartitionOffsets {}

/** A log that is due for compaction. */
export interface DirtyLog extends TopicPartition {
  /** Share of what was written since the last one. */
  readonly dirtyRatio: number
}

export interface ShardUpdate {
  readonly records: readonly MetadataRecord[]
  readonly position: ImagePosition
  readonly controllerId: NodeId
  /** Of partitions of which these records gave this broker a replica. */
  readonly placements: readonly Placement[]
}

export interface ShardStart {
  readonly config: ShardConfig
  readonly shard: number
  /** The whole image so far, with all placements. */
  readonly metadata: ShardUpdate
  /** Of partitions that have a folder already. */
  readonly startingPoints: readonly StartingPoint[]
  /** The shard ran in this process before: nothing that it wrote is lost. */
  readonly isRestart: boolean
  /** Of the replication quotas, which all shards of the broker share. */
  readonly quotaMemory: SharedArrayBuffer
}

export interface ShardListen {
  /** The broker's own port; null when this shard does not listen on it. 0: the system chooses. */
  readonly brokerPort: number | null
  /** Of its listeners for clients, in their order; listened on wherever the broker's own is. */
  readonly clientPorts: readonly number[]
  /** Whether other shards listen on it, too. */
  readonly reusePort: boolean
  /** No other shard does so yet: who listens there already is another process. */
  readonly isFirst: boolean
  /** Whether native clients can reach this shard on a port of its own. */
  readonly ownPort: boolean
}

export interface ShardPorts {
  /** null: not listening there. */
  readonly brokerPort: number | null
  readonly ownPort: number | null
}

export interface ShardStopped {
  readonly checkpoints: readonly PartitionCheckpoint[]
  /** Every log was flushed and closed without an error. */
  readonly clean: boolean
}

export interface LeaderLoss {
  readonly shard: number
  readonly leaderId: NodeId
  /** False: it is there after all. */
  readonly isLost: boolean
}

/** What the supervisor asks of a shard, in this order: open, listen, announce, then
 * the rest as it comes, and in the end drain and close. */
export interface ShardControl {
  /** Opens and recovers the partitions. Resolves when all can be served. */
  open(): Promise<void>
  /** @throws with the reason when a port can't be had */
  listen(listen: ShardListen): Promise<ShardPorts>
  announce(ports: AnnouncedPorts): Promise<void>
  setStanding(standing: BrokerStanding): Promise<void>
  /** On a full disk replicas fetch no records, and leaders hand over. */
  setDiskFull(isFull: boolean): Promise<void>
  /** Another shard has lost its connections to a broker, or has one again. */
  leaderLost(loss: LeaderLoss): Promise<void>
  /** Resolves when the change is applied. */
  publish(update: ShardUpdate): Promise<void>
  checkpoints(): Promise<readonly PartitionCheckpoint[]>
  metrics(): Promise<ShardMetrics>
  /** Drops what retention allows, and rolls old segments. */
  applyRetention(): Promise<void>
  /** The log that has most to gain from compaction; null: none is due. */
  dirtiestLog(): Promise<DirtyLog | null>
  /** Resolves when it is through, which may take minutes. */
  cleanLog(partition: TopicPartition): Promise<void>
  /** Takes no more requests, answers those in flight, closes all connections. */
  drain(): Promise<void>
  /** Flushes and closes all logs. No shard may still forward requests to this one. */
  close(): Promise<ShardStopped>
}

/** What a shard asks of its supervisor. */
export interface SupervisorCalls {
  controllerRequest<N extends ForwardedApi>(call: ControllerCall<N>): Promise<ResponseInputOf<N>>
  /** Asks the active controller once; rejects when no answer comes. */
  alterPartition(request: RequestOf<'AlterPartition'>): Promise<ResponseInputOf<'AlterPartition'>>
  /** Asks the active controller once; rejects when no answer comes. */
  allocateProducerIds(
    request: RequestOf<'AllocateProducerIds'>,
  ): Promise<ResponseInputOf<'AllocateProducerIds'>>
  /** Answered by this broker, whose keys and settings are no shard's business. */
  describeConfigs(request: RequestOf<'DescribeConfigs'>): Promise<ResponseInputOf<'DescribeConfigs'>>
  /** The broker is out of session, and a partition that it leads has lost its followers. */
  lostFollowers(): Promise<void>
  /** This shard has lost its connections to a leader, whose process is most likely gone; or has one again. */
  leaderLost(loss: LeaderLoss): Promise<void>
  /** A write of this size found no space, on a thread of its own. */
  writeRefused(bytes: number): Promise<void>
  /** Makes these offsets durable now. */
  saveCheckpoint(checkpoint: PartitionCheckpoint): Promise<void>
  /** A log was fenced because of what the disk said; the rest of the data folder may be concerned, too. */
  logFailed(failure: LogFailure): Promise<void>
  /** Takes a partition out of the checkpoints, durably: before its folder loses its name. */
  forgetPartition(partition: TopicPartition): Promise<void>
  /** A partition's folder was renamed, to be emptied after `delayMs`. */
  folderRemoved(removed: RemovedFolder): Promise<void>
}

export interface RemovedFolder extends TopicPartition {
  /** Its new name. */
  readonly path: string
  readonly delayMs: number
}

/** What a `DiskError` says, as it passes between threads. */
export interface LogFailure {
  /** Of the file or folder. */
  readonly path: string
  readonly message: string
}

export interface ControllerCall<N extends ForwardedApi> {
  readonly api: N
  readonly request: RequestOf<N>
  readonly requester: Requester
}
