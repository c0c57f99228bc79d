/** The configuration of a topic in the shapes that its partitions use. */
import { NO_LIMIT, type NodeId, type TimestampMs } from '@millrace/base'
import { throttledPartitions } from '@millrace/metadata'
import type { ThrottledPartitions, TopicConfig } from '@millrace/metadata'
import type { BatchLimits, SchemaRule } from '@millrace/record'
import type { LogConfig, RetentionConfig } from '@millrace/storage'

/**
 * When an append counts as done.
 * - `commit`: acks=all is answered after fdatasync; consumers see what is flushed.
 * - `interval`: flushed in the background `flushMs` after the first unflushed write; responses and consumers don't wait.
 * - `os`: left to the operating system (Kafka's default), unless `flushMs` or `flushMessages` set a limit.
 */
type FlushPolicy = 'commit' | 'interval' | 'os'

export interface TopicSettings {
  readonly flushPolicy: FlushPolicy
  /** The longest delay of a flush in the background; null: no limit. */
  readonly flushMs: number | null
  /** This many unflushed records start a flush in the background. */
  readonly flushMessages: number
  /** Null if nothing sets it. See `minIsrOf`. */
  readonly minInsyncReplicas: number | null
  /** Batch limits without the timestamp bounds, which depend on the current time. */
  readonly batchLimits: BatchLimits
  /** Which parts of a record (key, value) must use a schema that is registered under the topic's subject. */
  readonly schemaParts: readonly SchemaRule['part'][]
  /** How far from the broker's clock timestamps may lie; null: not checked. */
  readonly timestampBeforeMaxMs: number | null
  readonly timestampAfterMaxMs: number | null
  readonly logConfig: LogConfig
  /** `remote.storage.enable` and `remote.log.copy.disable` */
  readonly isTiered: boolean
  readonly isCopyDisabled: boolean
  /** `unclean.leader.election.enable`: the partition stays available instead of waiting for lost records. */
  readonly acceptsLoss: boolean
  /** How much of a tiered partition stays on disk. */
  readonly localRetention: RetentionConfig
  /** Whether `retention.ms` is a default, which stops at the first job that a share group has not finished. */
  readonly keepsUnfinishedJobs: boolean
  /** The partitions that are throttled on this broker, as leader and as follower (KIP-73). */
  readonly throttledAsLeader: ThrottledPartitions
  readonly throttledAsFollower: ThrottledPartitions
}

/** Limit on a decompressed batch, which is held in memory. A larger `max.message.bytes` raises it. */
const DECOMPRESSED_BYTES_MAX = 64 * 1024 * 1024

/** The flush delay of the `interval` policy when `flush.ms` is not set. */
const DEFAULT_FLUSH_MS = 1000

/** Setting `local.retention.*` to this value means "use `retention.*`". */
const SAME_AS_RETENTION = -2

export function topicSettings(
  config: TopicConfig,
  brokerId: NodeId,
  keepsUnfinishedJobs = false,
): TopicSettings {
  const flushMessages = config['flush.messages']
  // With `flush.messages=1`, Kafka flushes each append before it responds, as our `commit` policy does.
  const flushPolicy = flushMessages === 1 ? 'commit' : config['flush.policy']
  // With LogAppendTime the producer's timestamps are replaced anyway.
  const checksTimes = config['message.timestamp.type'] === 'CreateTime'
  const isTiered = config['remote.storage.enable']
  // A tiered topic is never compacted, even if the brokers' default has changed since it was created.
  const cleanupPolicy = config['cleanup.policy'].filter((policy) => !isTiered || policy !== 'compact')
  const isCompacted = cleanupPolicy.includes('compact')
  return {
    flushPolicy,
    flushMs: limitOrNull(config['flush.ms']) ?? (flushPolicy === 'interval' ? DEFAULT_FLUSH_MS : null),
    flushMessages,
    minInsyncReplicas: config['min.insync.replicas'],
    batchLimits: {
      maxBatchBytes: config['max.message.bytes'],
      maxDecompressedBytes: Math.max(DECOMPRESSED_BYTES_MAX, config['max.message.bytes']),
      maxDecompressedRecordBytes: config['max.decompressed.message.bytes'],
      requireKey: isCompacted,
    },
    schemaParts: (['key', 'value'] as const).filter((part) => config[`confluent.${part}.schema.validation`]),
    timestampBeforeMaxMs: checksTimes ? limitOrNull(config['message.timestamp.before.max.ms']) : null,
    timestampAfterMaxMs: checksTimes ? limitOrNull(config['message.timestamp.after.max.ms']) : null,
    logConfig: {
      segmentBytes: config['segment.bytes'],
      // The active segment is never compacted, so it must roll within the compaction lag.
      segmentMs: isCompacted
        ? Math.min(config['segment.ms'], config['max.compaction.lag.ms'])
        : config['segment.ms'],
      segmentIndexBytes: config['segment.index.bytes'],
      indexIntervalBytes: config['index.interval.bytes'],
      retentionMs: config['retention.ms'],
      retentionBytes: config['retention.bytes'],
      fileDeleteDelayMs: config['file.delete.delay.ms'],
      messageTimestampType: config['message.timestamp.type'],
      cleanupPolicy,
      deleteRetentionMs: config['delete.retention.ms'],
      minCompactionLagMs: config['min.compaction.lag.ms'],
      maxCompactionLagMs: config['max.compaction.lag.ms'],
      minCleanableDirtyRatio: config['min.cleanable.dirty.ratio'],
    },
    isTiered,
    isCopyDisabled: config['remote.log.copy.disable'],
    acceptsLoss: config['unclean.leader.election.enable'],
    localRetention: {
      retentionMs: resolveLocalRetention(config['local.retention.ms'], config['retention.ms']),
      retentionBytes: resolveLocalRetention(config['local.retention.bytes'], config['retention.bytes']),
    },
    keepsUnfinishedJobs,
    throttledAsLeader: throttledPartitions(config['leader.replication.throttled.replicas'], brokerId),
    throttledAsFollower: throttledPartitions(config['follower.replication.throttled.replicas'], brokerId),
  }
}

export function batchLimitsAt(
  settings: TopicSettings,
  nowWallMs: number,
  machineMs = nowWallMs,
): BatchLimits {
  const { batchLimits, timestampBeforeMaxMs, timestampAfterMaxMs } = settings
  if (timestampBeforeMaxMs === null && timestampAfterMaxMs === null) return batchLimits
  // Accept a timestamp that is valid by the cluster time or by this machine's clock. When all machine clocks jump, the cluster
  // time follows a moment later, and producers must not fail meanwhile.
  const earliestMs = Math.min(nowWallMs, machineMs)
  const latestMs = Math.max(nowWallMs, machineMs)
  // Omit unset bounds instead of using extreme values, because any bound makes the validation check every record.
  return {
    ...batchLimits,
    ...(timestampBeforeMaxMs !== null && {
      minTimestamp: (earliestMs - timestampBeforeMaxMs) as TimestampMs,
    }),
    ...(timestampAfterMaxMs !== null && { maxTimestamp: (latestMs + timestampAfterMaxMs) as TimestampMs }),
  }
}

function resolveLocalRetention(local: number, total: number): number {
  return local === SAME_AS_RETENTION ? total : local
}

function limitOrNull(value: number): number | null {
  return value === NO_LIMIT ? null : value
}
