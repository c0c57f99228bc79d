/**
 * Recovers the metadata log's folder after a stop: the log, the latest snapshot and the vote.
 *
 * Invariant: everything returned is durable. That takes work: a killed process may have left unflushed bytes, and after
 * a failed sync, bytes and file names may be visible without being on disk (`storage/src/flush/failed-sync.ts`).
 */
import { type Clock, type Disk, DiskError, type Logger, type Offset } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { LogSummary, QuorumState } from '@millrace/raft'
import {
  DamagedFileError,
  DEFAULT_LOG_CONFIG,
  type DiskDone,
  failedSyncs,
  Log,
  type LogConfig,
  takeNamesBack,
  verifyChecksums,
} from '@millrace/storage'
import { firstMetadataMs, readLogSummary } from './log-summary-reader.ts'
import { MetadataLogError } from '../metadata-log-error.ts'
import { unreadable } from './metadata-log-reader.ts'
import { METADATA_TOPIC_ID } from '../metadata-topic.ts'
import { QuorumStateFile } from './quorum-state-file.ts'
import { RecoveryPoint } from './recovery-point.ts'
import { listSnapshots, removeUnfinishedSnapshots } from '../snapshot/snapshot-file.ts'
import type { SnapshotContent } from '../snapshot/snapshot-reader.ts'
import { loadLatestSnapshot } from '../snapshot/snapshot-store.ts'

export interface RecoveryOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly logger: Logger
  /** The log's folder; created if missing. */
  readonly directory: string
  readonly segmentBytes: number
  /** The empty image that a snapshot is loaded into. */
  readonly empty: MetadataImage
  /** A voter must not drop a damaged part of its log, because others rely on it. An observer may. */
  readonly canVote: boolean
}

export interface RecoveredLog {
  readonly log: Log
  readonly recoveryPoint: RecoveryPoint
  readonly stateFile: QuorumStateFile
  readonly quorumState: QuorumState | null
  readonly snapshot: SnapshotContent | null
  readonly summary: LogSummary
  /** The time of an active controller's record, or of the snapshot; null without either. Each proves that a voter set is committed. */
  readonly existedAtMs: number | null
}

/** Turns retention off: only snapshots allow records to be deleted. */
function logConfig(segmentBytes: number): LogConfig {
  return {
    ...DEFAULT_LOG_CONFIG,
    segmentBytes,
    retentionMs: -1,
    retentionBytes: -1,
    segmentMs: 2 ** 47,
    fileDeleteDelayMs: 0,
  }
}

/** @throws MetadataLogError if the log is damaged, or written by a newer version; DamagedFileError, DiskError */
export async function recoverMetadataLog(options: RecoveryOptions): Promise<RecoveredLog> {
  const { disk, directory } = options
  disk.mkdir(directory)
  takeNamesBack(disk, directory)
  const recoveryPoint = new RecoveryPoint(disk, directory)
  // After a failed sync, the checkpoints may be readable but not on disk. Write them again before opening the log,
  // which deletes everything below the checkpointed start offset.
  if (failedSyncs(disk, directory) > 0) await completion((done) => recoveryPoint.renew(done))
  const stateFile = new QuorumStateFile(disk, directory)
  const quorumState = readQuorumState(stateFile, options)
  removeUnfinishedSnapshots(disk, directory)
  const log = openMetadataLog(options, recoveryPoint)
  try {
    const snapshot = reconcile(options, log)
    await completion((done) => log.flush(done))
    await completion((done) => recoveryPoint.persistRecoveryPoint(log, done))
    // Write the vote again, because other replicas rely on it. An earlier sync of the file may have failed without
    // leaving a trace.
    if (quorumState !== null) await completion((done) => stateFile.write(quorumState, done))
    const summary = readLogSummary(log, snapshot)
    const existedAtMs = firstMetadataMs(log) ?? snapshot?.image.position.timestampMs ?? null
    return { log, recoveryPoint, stateFile, quorumState, snapshot, summary, existedAtMs }
  } catch (error) {
    await closeAfter(error, log)
    throw error
  }
}

/** @throws DiskError */
export function openMetadataLog(
  { disk, clock, logger, directory, segmentBytes }: RecoveryOptions,
  recoveryPoint: RecoveryPoint,
): Log {
  const { logStartOffset } = recoveryPoint
  return Log.open({
    disk,
    clock,
    directory,
    topicId: METADATA_TOPIC_ID,
    config: logConfig(segmentBytes),
    recoveryPoint: recoveryPoint.offset,
    cleanShutdown: false,
    ...(logStartOffset === null ? {} : { logStartOffset }),
    checkpoints: recoveryPoint,
    tracksProducers: false,
    logger,
  })
}

/** @returns null if there is no file, or if an observer's file is damaged (an observer has no vote to lose) */
function readQuorumState(file: QuorumStateFile, { canVote, logger }: RecoveryOptions): QuorumState | null {
  try {
    return file.read()
  } catch (error) {
    if (canVote || !(error instanceof DamagedFileError)) throw error
    logger.error({ error }, 'the quorum state file is damaged: this observer looks for the leader again')
    return null
  }
}

/**
 * Makes the log consistent with the latest snapshot. @returns the snapshot that the log continues, null when it begins
 * at 0
 */
function reconcile(options: RecoveryOptions, log: Log): SnapshotContent | null {
  const { disk, directory, canVote, logger } = options
  const snapshot = loadLatestSnapshot(options, listSnapshots(disk, directory))
  // A flipped bit must not spread to other replicas.
  verifyChecksums(log)
  const { corruption } = log
  if (corruption !== null && canVote)
    throw unreadable(log, corruption.offset, `${corruption.path}: ${corruption.reason}`)
  // Only the log before the first damage counts. Find that point now and truncate once, because a second truncation
  // would have to wait for the first.
  const soundEnd = Math.min(corruption?.offset ?? log.logEndOffset, log.logEndOffset) as Offset
  if (corruption !== null)
    logger.error({ ...corruption }, 'the metadata log is damaged: its end is fetched again from the leader')
  if (snapshot !== null && isBehind(log, soundEnd, snapshot)) {
    // Either the process stopped after fetching the snapshot and before emptying the log, or the log is damaged below
    // the snapshot's end.
    log.truncateFullyAndStartAt(snapshot.snapshotId.endOffset)
    return snapshot
  }
  const isContinued = log.logStartOffset <= (snapshot?.snapshotId.endOffset ?? 0)
  if (isContinued) {
    if (corruption !== null) log.truncateTo(soundEnd)
    return snapshot
  }
  const problem = `no snapshot is left that reaches its start at ${log.logStartOffset}`
  if (canVote) throw unreadable(log, log.logStartOffset, problem)
  logger.error({ directory }, `the metadata log can't be used, ${problem}: all of it is fetched again`)
  log.truncateFullyAndStartAt(0 as Offset)
  return null
}

/** Whether the intact log (below `soundEnd`) ends before the snapshot or diverges from it. Kafka has the same rule. */
function isBehind(log: Log, soundEnd: Offset, { snapshotId }: SnapshotContent): boolean {
  if (soundEnd < snapshotId.endOffset) return true
  const last = log.leaderEpochs.findLast(({ startOffset }) => startOffset < soundEnd)
  return last !== undefined && last.epoch < snapshotId.epoch
}

/**
 * Closes the log after a `MetadataLogError` or `DiskError`. A failure to close is ignored, because the first error
 * explains it.
 */
async function closeAfter(error: unknown, log: Log): Promise<void> {
  if (!(error instanceof MetadataLogError || error instanceof DiskError)) return
  await new Promise<void>((resolve) => log.close(() => resolve()))
}

function completion(start: (done: DiskDone) => void): Promise<void> {
  return new Promise((resolve, reject) => start((error) => (error === null ? resolve() : reject(error))))
}
