/**
 * The calls between the supervisor and a shard. The same calls reach a shard on the supervisor's own thread directly
 * and one on a worker thread as messages, so arguments and responses are cloneable.
 */
import type { NodeId, Offset, Uuid } from '@millrace/base'
import type { ImagePosition, MetadataRecord } from '@millrace/metadata'
import type { ClusterTime } from '../clock/time-estimate.ts'
import type { ShardConfig } from '../config.ts'
import type { ForwardedApi } from '../controller-channel.ts'
import type { Requester, TransitionClient } from '@millrace/net'
import type { NodeSecurityReport, RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { FlushSample, JournalFile, PartitionOffsets, TopicPartition } from '@millrace/storage'
import type { AnnouncedPorts, BrokerSessionState, ClusterView } from '../view/cluster-view.ts'
import type { ShardMetrics } from './shard-metrics.ts'
import type { ScrubResult, ScrubStep, StorageReport } from './storage-report.ts'
import type { RegistryResponse } from '@millrace/registry'
import type {
  AppendOutcome,
  BrokerRegistryCall,
  SchemasAppendRequest,
  SchemasPosition,
  SchemasReadResult,
  SubjectIds,
} from '../registry/registry-calls.ts'
import type { MovedSharePartition } from '../share/core/share-partition.ts'
import type { WaitingCalls, WaitingCallsQuery } from './waiting-calls.ts'

export interface PartitionId {
  readonly topicId: Uuid
  readonly partition: number
}

export interface ShardPlacement extends PartitionId {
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

/** A partition's offsets for the checkpoint files. Fields that are left out keep their saved value. */
export interface PartitionCheckpoint extends TopicPartition, PartitionOffsets {}

/** A partition whose log no shard has open, so that any shard can open it. */
export interface ReleasedPartition extends RecoveryCheckpoint, PartitionId {
  readonly sharePartitions?: readonly MovedSharePartition[]
}

/** A log that is due for compaction. */
export interface DirtyLog extends TopicPartition {
  /** The fraction of the log that was written since the last compaction. */
  readonly dirtyRatio: number
}

export interface ShardUpdate {
  readonly records: readonly MetadataRecord[]
  readonly position: ImagePosition
  readonly controllerId: NodeId
  /** Placements of the replicas that these records add to this broker. */
  readonly placements: readonly ShardPlacement[]
}

export interface ShardStartOptions {
  readonly config: ShardConfig
  readonly shard: number
  /** The complete current metadata, and the shard of each of this broker's partitions. */
  readonly metadata: ShardUpdate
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
}

export interface ShardListenOptions {
  /** The broker's port, or 0 to let the system choose; null if this shard does not listen on it. */
  readonly brokerPort: number | null
  /** One port per entry of `clientListeners`. Ignored if `brokerPort` is null. */
  readonly clientPorts: readonly number[]
  /** Whether other shards listen on the same ports. */
  readonly reusePort: boolean
  /** Whether this is the first shard to listen. If so, a port that is in use belongs to another process. */
  readonly isFirst: boolean
  /** Whether native clients can reach this shard on a port of its own. */
  readonly ownPort: boolean
}

export interface ShardPorts {
  /** Null if the shard does not listen on the broker's port. */
  readonly brokerPort: number | null
  readonly ownPort: number | null
}

export interface ShardCloseResult {
  readonly checkpoints: readonly PartitionCheckpoint[]
  /** Every log was flushed and closed without an error. */
  readonly clean: boolean
}

/** The cluster health that the supervisor learns from the controller's heartbeat responses. */
export interface HealthVerdict extends Pick<ClusterView, 'demoted' | 'isMetadataStale'> {
  /** Whether the report should have `ShardLoad.work`. */
  readonly wantsWork?: boolean
}

export interface PartitionWork extends PartitionId {
  /** See `Partition.workBytes`. */
  readonly bytes: number
}

export interface ShardLoad {
  /** On the monotonic clock. */
  readonly atMs: number
  /** The CPU time of the shard's thread so far. */
  readonly cpuMs: number
  /** How much of its limit on state, or on connections, the shard uses. */
  readonly memoryShare: number
  /** The partitions that have had work since the last report; null unless the supervisor has asked. */
  readonly work: readonly PartitionWork[] | null
}

export interface HealthReport {
  readonly unreachable: readonly NodeId[]
  /** The fsync latencies of the shard's worker thread; absent for a shard on the main thread. */
  readonly flushes?: FlushSample
  /** Absent if the number of shards is fixed. */
  readonly load?: ShardLoad
}

export interface LeaderLoss {
  readonly shard: number
  readonly leaderId: NodeId
  /** False if the leader is reachable again. */
  readonly isLost: boolean
}

/** The supervisor's calls to a shard. Order: `open`, `listen`, `announce`, any others, `drain`, `close`. */
export interface ShardControl {
  /** Opens and recovers the partitions. Resolves when all can be served. */
  open(): Promise<void>
  /** @throws if a port can't be bound */
  listen(listen: ShardListenOptions): Promise<ShardPorts>
  announce(ports: AnnouncedPorts): Promise<void>
  setSessionState(sessionState: BrokerSessionState): Promise<void>
  /** The end of the broker's `LeaderLease`, on the monotonic clock that all threads share. */
  setLeaseEnd(endMs: number): Promise<void>
  /** Updates the cluster time, from which the shard derives its wall clock. May be called before `open`. */
  setTime(time: ClusterTime): Promise<void>
  /** While the disk is full, followers fetch no records and leaders hand over their leadership. */
  setDiskFull(isFull: boolean): Promise<void>
  /** Passes broker demotions to the shard, and returns its health. A slow response means that its thread is blocked. */
  checkHealth(verdict: HealthVerdict): Promise<HealthReport>
  /** Another shard has lost its connections to a broker, or has reconnected. */
  leaderLost(loss: LeaderLoss): Promise<void>
  publish(update: ShardUpdate): Promise<void>
  checkpoints(): Promise<readonly PartitionCheckpoint[]>
  metrics(): Promise<ShardMetrics>
  transitionClients(): Promise<readonly TransitionClient[]>
  /** Runs ListOffsets across all shards of this broker, as the node's own principal. */
  listOffsets(request: RequestOf<'ListOffsets'>): Promise<ResponseInputOf<'ListOffsets'>>
  /** Likewise runs DescribeShareGroupOffsets. */
  describeShareOffsets(
    request: RequestOf<'DescribeShareGroupOffsets'>,
  ): Promise<ResponseInputOf<'DescribeShareGroupOffsets'>>
  /** Reads a schedule topic from its leaders, which may be any brokers. */
  readWaitingCalls(query: WaitingCallsQuery): Promise<WaitingCalls | null>
  /** Reads the registry's log from its leader, which may be any broker. */
  readSchemas(position: SchemasPosition): Promise<SchemasReadResult>
  /** Appends records to `_schemas`. Returns null if this shard does not lead that partition. */
  appendSchemas(append: SchemasAppendRequest): Promise<AppendOutcome | null>
  /** Deletes expired segments, and rolls old ones. A long pass continues after the call returns. */
  applyRetention(): Promise<void>
  /** The log that has most to gain from compaction; null if none is due. */
  dirtiestLog(): Promise<DirtyLog | null>
  /** Resolves when the compaction is done, which may take minutes. */
  cleanLog(partition: TopicPartition): Promise<void>
  /** Checks about 1 MiB of a log. Null if the log is not open. */
  scrubLog(step: ScrubStep): Promise<ScrubResult | null>
  storageReport(): Promise<StorageReport>
  /** Flushes the logs of those partitions that may be able to move, and returns them. `PartitionMover` lists the steps. */
  prepareMove(partitions: readonly PartitionId[]): Promise<readonly PartitionId[]>
  /** Holds new requests for the partitions. Resolves when the source has received all earlier ones. */
  holdRequests(move: { readonly source: number; readonly partitions: readonly PartitionId[] }): Promise<void>
  /** Resolves when the partitions have no pending requests, or after the timeout. */
  settleMove(move: { readonly partitions: readonly PartitionId[]; readonly timeoutMs: number }): Promise<void>
  /** Closes those of the partitions that can move now. */
  releasePartitions(move: {
    readonly partitions: readonly PartitionId[]
    readonly target: number
  }): Promise<readonly ReleasedPartition[]>
  adoptPartitions(partitions: readonly ReleasedPartition[]): Promise<void>
  /** Ends `holdRequests`. @param placements those of the partitions that have moved */
  resumeRequests(placements: readonly ShardPlacement[]): Promise<void>
  /** Stops or resumes listening on the ports that all shards share. Open connections stay. */
  setAccepting(isAccepting: boolean): Promise<void>
  /** Like `drain`, but does nothing and returns false if the shard has a connection, or works on a backup. */
  drainIfUnused(): Promise<boolean>
  /** Stops accepting requests, completes those in flight, and closes all connections. */
  drain(): Promise<void>
  /** Flushes and closes all logs. Call it only after all other shards have stopped forwarding requests to this shard. */
  close(): Promise<ShardCloseResult>
}

/** A shard's calls to its supervisor. */
export interface SupervisorCalls {
  controllerRequest<N extends ForwardedApi>(call: ControllerCall<N>): Promise<ResponseInputOf<N>>
  /** Sends one request to the active controller, and rejects if no response arrives. */
  alterPartition(request: RequestOf<'AlterPartition'>): Promise<ResponseInputOf<'AlterPartition'>>
  /** Sends one request to the active controller, and rejects if no response arrives. */
  allocateProducerIds(
    request: RequestOf<'AllocateProducerIds'>,
  ): Promise<ResponseInputOf<'AllocateProducerIds'>>
  /** Sends one request to the active controller, and rejects if no response arrives. */
  alterRemoteState(request: RequestOf<'AlterRemoteState'>): Promise<ResponseInputOf<'AlterRemoteState'>>
  /** Handled by the supervisor, because shards don't have the broker's config definitions and values. */
  describeConfigs(request: RequestOf<'DescribeConfigs'>): Promise<ResponseInputOf<'DescribeConfigs'>>
  /** Returns the node's security report; null if the process that hosts the broker provides none. */
  describeSecurity(): Promise<NodeSecurityReport | null>
  scrub(request: RequestOf<'Scrub'>): Promise<ResponseInputOf<'Scrub'>>
  callRegistry(call: BrokerRegistryCall): Promise<RegistryResponse>
  /** Lists a subject's schema ids, including all that were acknowledged before this call. Null if the registry is unavailable. */
  schemaIds(subject: string): Promise<SubjectIds | null>
  /** Reports that the broker's session has expired, and that the followers of a partition that it leads have stopped fetching. */
  lostFollowers(): Promise<void>
  /** Reports that this shard has lost its connections to a leader broker, or has reconnected to it. */
  leaderLost(loss: LeaderLoss): Promise<void>
  /** A write of this size on a worker thread failed because the disk is full. */
  writeRefused(bytes: number): Promise<void>
  /** Writes these offsets to the checkpoint files immediately, and resolves when they are durable. */
  saveCheckpoint(checkpoint: PartitionCheckpoint): Promise<void>
  /** Reports that a disk error took a log offline. The error may affect the rest of the data directory too. */
  logFailed(failure: LogFailure): Promise<void>
  /** Durably removes a partition from the checkpoints. Call it before renaming the directory. */
  forgetPartition(partition: TopicPartition): Promise<void>
  /** A partition's directory was renamed, to be emptied after `delayMs`. */
  directoryRemoved(removed: RemovedDirectory): Promise<void>
}

export interface RemovedDirectory extends TopicPartition {
  /** The directory's path after the rename. */
  readonly path: string
  readonly delayMs: number
}

/** A `DiskError` in a form that can pass between threads. */
export interface LogFailure {
  /** The file or directory that failed. */
  readonly path: string
  readonly message: string
}

export interface ControllerCall<N extends ForwardedApi> {
  readonly api: N
  readonly request: RequestOf<N>
  readonly requester: Requester
}
