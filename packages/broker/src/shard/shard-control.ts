/**
 * The supervisor's calls to a shard. The same calls reach a shard on the supervisor's own thread directly
 * and one on a worker thread as messages, so arguments and responses are cloneable.
 */
import type { NodeId } from '@millrace/base'
import type { TransitionClient } from '@millrace/net'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { FlushSample, TopicPartition } from '@millrace/storage'
import type { ClusterTime } from '../clock/time-estimate.ts'
import type {
  AppendOutcome,
  SchemasAppendRequest,
  SchemasPosition,
  SchemasReadResult,
} from '../context/registry-calls.ts'
import type { SecurityUpdate, ShardUpdate } from '../context/shard-start.ts'
import type { LeaderLoss, PartitionCheckpoint } from '../context/supervisor-calls.ts'
import type { AnnouncedPorts, BrokerSessionState, ClusterView } from '../view/cluster-view.ts'
import type { DirtyLog } from './log-cleaner.ts'
import type { ShardMetrics } from './shard-metrics.ts'
import type { ScrubResult, ScrubStep, StorageReport } from './storage-report.ts'
import type { WaitingCalls, WaitingCallsQuery } from './waiting-calls.ts'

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
export type HealthVerdict = Pick<ClusterView, 'demoted' | 'isMetadataStale'>

export interface HealthReport {
  readonly unreachable: readonly NodeId[]
  /** See `PartitionHost.createdCount`. */
  readonly createdCount: number
  /** The fsync latencies of the shard's worker thread; absent for a shard on the main thread. */
  readonly flushes?: FlushSample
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
  /** May be called before `open`, and while another call runs. */
  publishSecurity(update: SecurityUpdate): Promise<void>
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
  /** Deletes expired segments, of all partitions or of those with a replica on these brokers. A long pass continues after the call returns. */
  applyRetention(onlyReplicasOn?: readonly NodeId[]): Promise<void>
  /** The log that has most to gain from compaction; null if none is due. */
  dirtiestLog(): Promise<DirtyLog | null>
  /** Resolves when the compaction is done, which may take minutes. */
  cleanLog(partition: TopicPartition): Promise<void>
  /** Checks about 1 MiB of a log. Null if the log is not open. */
  scrubLog(step: ScrubStep): Promise<ScrubResult | null>
  storageReport(): Promise<StorageReport>
  /** Stops accepting requests, completes those in flight, and closes all connections. */
  drain(): Promise<void>
  /** Flushes and closes all logs. Call it only after all other shards have stopped forwarding requests to this shard. */
  close(): Promise<ShardCloseResult>
}

/** The supervisor's calls to a shard that has its own thread. */
export type ShardThreadCalls<PeerPort> = ShardControl & {
  /** See `FlushMonitor.progress`. */
  flushProgress(): Promise<number>
  connectPeer(peer: { readonly shard: number; readonly port: PeerPort }): void
}
