/**
 * Opens one shard's logs in the broker's data directory, starting from their checkpoints. Recovery runs in the maintenance
 * pool if there may be much to scan.
 *
 * Owns: the checkpoints as of the shard's start. Must not know: metadata, requests.
 */
import { DiskError } from '@millrace/base'
import type { Env, Offset, Uuid } from '@millrace/base'
import {
  truncateSegmentFiles,
  findPartitionDirectory,
  FollowerPageEvictor,
  RecentWrites,
  VerifiedRanges,
  isSmallLog,
  Log,
  makePartitionDirectory,
  NEW_LOG_RECOVERY,
  readPartitionMetadata,
  recoverSegments,
  replayJournalInto,
  requireTopicIdFile,
  retiredDirectoryPath,
  TxnIndexCache,
  partitionName,
} from '@millrace/storage'
import type {
  EndedProducers,
  Journal,
  LogCheckpoints,
  LogConfig,
  PartitionOffsets,
  RecoveryReport,
  RepairPolicy,
  TopicPartition,
} from '@millrace/storage'
import type { CheckpointedReplica, ReplicaCheckpoint } from '@millrace/partition'
import type { ShardConfig } from '../config.ts'
import { txnIndexBytesMax } from '../heap-shares.ts'
import { closedLogCheckpoint } from './log-checkpoints.ts'
import type { SegmentBudget } from '../context/segment-budget.ts'
import type { PartitionCheckpoint } from '../context/supervisor-calls.ts'
import type { RecoveryCheckpoint } from '../context/shard-start.ts'

export interface LogOpenerOptions {
  readonly env: Pick<Env, 'disk' | 'clock' | 'jobs' | 'log'>
  readonly config: Pick<
    ShardConfig,
    'dataDirectory' | 'jobThreads' | 'producerIdExpirationMs' | 'followerCacheBytes' | 'shardHeapBytes'
  >
  readonly startingPoints: readonly RecoveryCheckpoint[]
  readonly journal?: Journal | undefined
  readonly evictorMemory?: SharedArrayBuffer
  readonly endedProducers?: EndedProducers
  readonly segments?: Pick<SegmentBudget, 'admit'>
  readonly saveCheckpoint: (checkpoint: PartitionCheckpoint) => Promise<void>
  readonly onFailed: (error: DiskError) => void
}

export interface LogIdentity extends TopicPartition {
  readonly topicId: Uuid
}

/** With this many logs or more, small logs are recovered inline. A pool job for each would double the startup time. */
const MANY_LOGS = 100

export class LogOpener {
  readonly #options: LogOpenerOptions
  readonly #followerPages: FollowerPageEvictor | undefined
  readonly #recentWrites = new RecentWrites()
  readonly #verifiedRanges = new VerifiedRanges()
  readonly #txnIndexCache: TxnIndexCache
  readonly #recoveryCheckpoints: Map<string, RecoveryCheckpoint & { readonly isReopened?: boolean }>

  constructor(options: LogOpenerOptions) {
    this.#options = options
    const { disk, clock } = options.env
    const keptBytes = options.config.followerCacheBytes
    this.#followerPages =
      keptBytes < 0
        ? undefined
        : new FollowerPageEvictor({ disk, clock, keptBytes, memory: options.evictorMemory })
    this.#txnIndexCache = new TxnIndexCache(txnIndexBytesMax(options.config.shardHeapBytes ?? Infinity))
    this.#recoveryCheckpoints = new Map(options.startingPoints.map((point) => [partitionName(point), point]))
  }

  /** Opens a log that was there when the shard started. @throws DiskError, TopicIdMismatchError, DamagedFileError */
  async recover(identity: LogIdentity, config: LogConfig, repair?: RepairPolicy): Promise<Log> {
    const { env } = this.#options
    const recoverInPool = this.#options.config.jobThreads.maintenance > 0
    const saved = this.#recoveryCheckpoints.get(partitionName(identity))
    if (saved === undefined) return this.#open(identity, config, NEW_LOG_CHECKPOINT)
    const point = { ...saved, repair }
    const { dataDirectory } = this.#options.config
    const name = findPartitionDirectory(env.disk, dataDirectory, identity)
    for (const journal of point.journals ?? [])
      await replayJournalInto(env, dataDirectory, journal, name ?? partitionName(identity))
    // The directory is missing if a crash came after the topic was created but before its log was.
    if (name === null) return this.#open(identity, config, point)
    const directory = `${dataDirectory}/${name}`
    // A missing topic id means corruption here. Directories that merely lost the id in a power failure were moved aside before
    // the shard started.
    if (!point.isClaimed) requireTopicIdFile(env.disk, directory, identity.topicId)
    const { recoveryPoint, logStartOffset, cleanShutdown } = point
    // A log that is reopened after a repair may need its indexes and producer state rebuilt, even if it was closed cleanly.
    if ((cleanShutdown && point.isReopened !== true) || !recoverInPool)
      return this.#open(identity, config, point)
    if (this.#recoveryCheckpoints.size >= MANY_LOGS && isSmallLog(env.disk, directory))
      return this.#open(identity, config, point)
    const recovery = await env.jobs.run(recoverSegments, {
      directory,
      recoveryPoint,
      cleanShutdown,
      logStartOffset,
      indexIntervalBytes: config.indexIntervalBytes,
      repair,
      gapsAllowed: config.cleanupPolicy.includes('compact'),
      endedProducersMax: this.#options.endedProducers?.replayMax,
    })
    return this.#open(identity, config, point, recovery)
  }

  /** Remembers a closed log's offsets as the checkpoint for its next `recover`. */
  onClosed(replica: CheckpointedReplica, cleanShutdown: boolean): void {
    const point = closedLogCheckpoint(replica, cleanShutdown)
    this.#recoveryCheckpoints.set(partitionName(point), { ...point, isReopened: true })
  }

  /** Drops the checkpoint of a log that was removed. */
  forget(identity: TopicPartition): void {
    this.#recoveryCheckpoints.delete(partitionName(identity))
  }

  /**
   * Returns the checkpoint to recover a log from. That is the checkpoint saved by the log's last `onClosed` call or, if there was
   * no such call, the checkpoint that the shard started with.
   */
  checkpointOf(identity: TopicPartition): ReplicaCheckpoint {
    return this.#recoveryCheckpoints.get(partitionName(identity)) ?? NEW_LOG_CHECKPOINT
  }

  /** Opens the log of a new partition. @throws DiskError, TopicIdMismatchError */
  create(identity: LogIdentity, config: LogConfig): Log {
    // Discard any checkpoint left by an earlier partition with the same name.
    this.forget(identity)
    // The directory may exist if a crash came before the broker learned that it has the partition.
    const directoryExists = this.#findDirectory(identity) !== null
    return this.#open(identity, config, NEW_LOG_CHECKPOINT, directoryExists ? undefined : NEW_LOG_RECOVERY)
  }

  /**
   * Renames the directory of a log that could not be opened, to mark it for deletion.
   * @returns the new path; null if there is no directory, or it belongs to another topic
   * @throws DiskError
   */
  removeUnopened(identity: LogIdentity): string | null {
    const { disk } = this.#options.env
    const directory = this.#findMatchingDirectory(identity)
    if (directory === null) return null
    const path = retiredDirectoryPath(directory, identity.topicId, 'delete', (taken) => disk.exists(taken))
    disk.rename(directory, path)
    return path
  }

  /** Frees the disk space of a log that is being removed and is no longer in use. @throws DiskError */
  discardRecords(identity: LogIdentity): void {
    const directory = this.#findMatchingDirectory(identity)
    if (directory !== null) truncateSegmentFiles(this.#options.env.disk, directory)
  }

  #open(
    identity: LogIdentity,
    config: LogConfig,
    point: Omit<RecoveryCheckpoint, keyof TopicPartition> & { readonly repair?: RepairPolicy | undefined },
    recovery?: RecoveryReport,
  ): Log {
    const { recoveryPoint, logStartOffset, cleanShutdown, isClaimed, cleanedEndOffset } = point
    const { env, onFailed } = this.#options
    const { dataDirectory } = this.#options.config
    const directory =
      this.#findDirectory(identity) ??
      `${dataDirectory}/${makePartitionDirectory(env.disk, dataDirectory, identity)}`
    return Log.open({
      disk: env.disk,
      clock: env.clock,
      directory,
      topicId: identity.topicId,
      isClaimed,
      config,
      recoveryPoint,
      cleanShutdown,
      cleanedEndOffset,
      ...(logStartOffset !== null && { logStartOffset }),
      ...(recovery !== undefined && { recovery }),
      repair: point.repair,
      checkpoints: this.#createCheckpointWriter(identity, directory),
      journal: this.#options.journal,
      followerPages: this.#followerPages,
      recentWrites: this.#recentWrites,
      verifiedRanges: this.#verifiedRanges,
      endedProducers: this.#options.endedProducers,
      admitSegment: () => this.#options.segments?.admit(identity.topic) ?? true,
      txnIndexCache: this.#txnIndexCache,
      producerIdExpirationMs: this.#options.config.producerIdExpirationMs,
      logger: env.log,
      onFailed,
    })
  }

  /** @returns null if there is no directory, or it belongs to another topic. @throws DiskError */
  #findMatchingDirectory(identity: LogIdentity): string | null {
    const { disk } = this.#options.env
    const directory = this.#findDirectory(identity)
    if (directory === null) return null
    return (readPartitionMetadata(disk, directory) ?? identity.topicId) === identity.topicId
      ? directory
      : null
  }

  /** @returns null if there is no directory. @throws DiskError */
  #findDirectory(identity: LogIdentity): string | null {
    const { env, config } = this.#options
    const name = findPartitionDirectory(env.disk, config.dataDirectory, identity)
    return name === null ? null : `${config.dataDirectory}/${name}`
  }

  /**
   * Saves a log's checkpoints through the supervisor, which owns the files. During a truncation the recovery point and the log
   * start offset are saved separately, because the order in which they reach the disk matters.
   */
  #createCheckpointWriter(identity: LogIdentity, directory: string): LogCheckpoints {
    const { topic, partition } = identity
    const persist = (offsets: PartitionOffsets, done: (error: DiskError | null) => void): void => {
      this.#options.saveCheckpoint({ topic, partition, ...offsets }).then(
        () => done(null),
        (error: Error & { readonly code?: string }) =>
          done(new DiskError(error.code ?? 'EIO', directory, `checkpoint (${error.message})`)),
      )
    }
    return {
      // Also save `cleanedEndOffset`. A truncation may have lowered it, because the records that replace truncated ones
      // are not compacted.
      persistRecoveryPoint: ({ recoveryPoint, compaction: { cleanedEndOffset } }, done) =>
        persist({ recoveryPoint, cleanedEndOffset }, done),
      // Also save the recovery point. The producer state of the deleted segments is now only in a snapshot, and
      // recovery ignores snapshots above the recovery point.
      persistLogStartOffset: ({ logStartOffset, recoveryPoint, isTruncating }, done) =>
        persist(isTruncating ? { logStartOffset } : { logStartOffset, recoveryPoint }, done),
    }
  }
}

const NEW_LOG_CHECKPOINT = {
  isClaimed: false,
  recoveryPoint: 0 as Offset,
  logStartOffset: null,
  cleanShutdown: false,
  highWatermark: 0 as Offset,
  owedEndOffset: null,
  cleanedEndOffset: 0 as Offset,
}
