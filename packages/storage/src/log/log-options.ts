import type { Clock, Disk, DiskError, Logger, Offset, Uuid } from '@millrace/base'
import type { DiskCallback } from '../files/disk-step.ts'
import type { RecentWrites } from '../segment/recent-writes.ts'
import type { FollowerPageEvictor } from '../flush/follower-page-evictor.ts'
import type { VerifiedRanges } from '../integrity/verified-ranges.ts'
import type { Journal } from '../journal/journal.ts'
import type { LogConfig } from './log-config.ts'
import type { RecoveryInput, RepairPolicy } from '../recovery/recovery-input.ts'
import type { RecoveryReport } from '../recovery/recovery-report.ts'
import type { EndedProducers } from '../transaction/ended-producers.ts'
import type { TxnIndexCache } from '../transaction/txn-index-cache.ts'

export interface LogOptions {
  readonly disk: Disk
  readonly clock: Clock
  /** `DIR/<topic>-<partition>`; created if missing. */
  readonly directory: string
  readonly topicId: Uuid
  /** The directory's topic id was already checked, so `partition.metadata` is not read again. Default false. */
  readonly isClaimed?: boolean
  readonly config: LogConfig
  /** Everything below this offset was durable. Missing or damaged data there is a loss, not a torn tail. */
  readonly recoveryPoint: Offset
  /** Whether the data directory had a clean-shutdown marker. If so, no segment is scanned. */
  readonly cleanShutdown: boolean
  /** The checkpointed log start offset. */
  readonly logStartOffset?: Offset
  /** The checkpointed offset below which the log is compacted. Default 0. */
  readonly cleanedEndOffset?: Offset
  /** The result of `recoverSegments`, if a worker has already run it. Otherwise `Log.open` runs recovery. */
  readonly recovery?: RecoveryReport
  readonly repair?: RepairPolicy | undefined
  readonly checkpoints: LogCheckpoints
  /** Lets small flushes of many logs share one fsync. After a crash, replay the journal before recovering this log. */
  readonly journal?: Journal | undefined
  /** Limits what busy followers keep in the page cache. Default: no limit. */
  readonly followerPages?: FollowerPageEvictor | undefined
  /** Serves reads of the log's last small write from memory. Default: all reads go to the file. */
  readonly recentWrites?: RecentWrites
  /** Lets large reads skip batches that were verified recently. Default: each read verifies its batches. */
  readonly verifiedRanges?: VerifiedRanges
  /** Limits how many producers with completed transactions are remembered across a shard's logs. Default: no limit. */
  readonly endedProducers?: EndedProducers | undefined
  /** Limits the indexes of aborted transactions that a shard's logs keep in memory. Default: a limit for this log alone. */
  readonly txnIndexCache?: TxnIndexCache | undefined
  /** Whether there is memory for one more closed segment. Default: no limit. */
  readonly admitSegment?: (() => boolean) | undefined
  readonly logger: Logger
  /** Called when a disk error stops all appends. `error.path` is in the log's directory, or is the data directory. */
  readonly onFailed?: (error: DiskError) => void
  /** False for a log that no producer appends to. Default true. */
  readonly tracksProducers?: boolean
  /** How long an idle producer is remembered (`producer.id.expiration.ms`). Default 86,400,000. */
  readonly producerIdExpirationMs?: number
}

export interface CheckpointedLog {
  readonly recoveryPoint: Offset
  readonly logStartOffset: Offset
  readonly compaction: { readonly cleanedEndOffset: Offset }
  readonly isTruncating: boolean
}

/** Makes a log's offsets durable. It is a `LogDirectory`, or a proxy for one in another thread. */
export interface LogCheckpoints {
  /** Makes `log.recoveryPoint` durable after a truncation has lowered it. `done` runs later. */
  persistRecoveryPoint(log: CheckpointedLog, done: DiskCallback): void
  /** Makes `log.logStartOffset` durable after retention or DeleteRecords has raised it. `done` runs later. */
  persistLogStartOffset(log: CheckpointedLog, done: DiskCallback): void
}

export function recoveryInputOf(options: LogOptions): RecoveryInput {
  return {
    directory: options.directory,
    recoveryPoint: options.recoveryPoint,
    cleanShutdown: options.cleanShutdown,
    logStartOffset: options.logStartOffset ?? null,
    indexIntervalBytes: options.config.indexIntervalBytes,
    gapsAllowed: options.config.cleanupPolicy.includes('compact'),
    repair: options.repair,
    tracksProducers: options.tracksProducers ?? true,
    endedProducersMax: options.endedProducers?.replayMax,
  }
}
