/** Opens the files of the metadata log, or replaces all of them. Must not know: why they are replaced. */
import { type Clock, type Disk, DiskError, type Logger, type Offset } from '@millrace/base'
import {
  copyAside,
  DEFAULT_LOG_CONFIG,
  type EpochEntry,
  syncFailureCounter,
  isPartitionFile,
  LEADER_EPOCH_CHECKPOINT,
  LeaderEpochCache,
  Log,
  type LogConfig,
  moveAside,
  parseSegmentFileName,
  readRedundantFile,
  rewriteDirEntry,
  replaceFile,
  segmentFileName,
  awaitDiskStep,
  syncDirectory,
} from '@millrace/storage'
import { METADATA_TOPIC_ID } from '../metadata-topic.ts'
import { listSnapshots, snapshotFileName } from '../snapshot/snapshot-file.ts'
import type { RecoveryPoint } from './recovery-point.ts'

export interface LogFiles {
  readonly disk: Disk
  readonly clock: Clock
  readonly logger: Logger
  readonly directory: string
  readonly segmentBytes: number
  readonly recoveryPoint: RecoveryPoint
}

export interface LogContent {
  /** The first offset of the new log: 0, or the end offset of a snapshot on disk. */
  readonly startOffset: Offset
  readonly endOffset: Offset
  readonly batches: Buffer
}

/** Whether the error indicates a bad sector or a missing file, as opposed to a problem such as too many open files. */
export function isUnreadableFile(error: unknown): error is DiskError {
  return error instanceof DiskError && (error.code === 'EIO' || error.code === 'ENOENT')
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

/** @throws DiskError, TopicIdMismatchError */
export function openLog({ disk, clock, logger, directory, segmentBytes, recoveryPoint }: LogFiles): Log {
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

/** Closes a log that has failed or is about to be replaced. Errors no longer matter, so they are only logged. */
export async function closeLogQuietly({ logger }: LogFiles, log: Log): Promise<void> {
  const error = await new Promise<DiskError | null>((resolve) => log.close(resolve))
  if (error !== null) logger.info({ error }, 'the metadata log was not closed cleanly')
}

/** Lists the segments in ascending order. @throws DiskError */
export function listSegments({ disk, directory }: LogFiles): { path: string; baseOffset: Offset }[] {
  return disk
    .list(directory)
    .flatMap(({ name }) => {
      const parsed = parseSegmentFileName(name)
      return parsed?.suffix === '.log' && parsed.stage === ''
        ? [{ path: `${directory}/${name}`, baseOffset: parsed.baseOffset }]
        : []
    })
    .toSorted((a, b) => a.baseOffset - b.baseOffset)
}

/** @returns no entries if the checkpoint is missing or invalid. @throws DiskError */
export function readEpochCheckpoint({ disk, directory }: LogFiles): readonly EpochEntry[] {
  const bytes = readRedundantFile(disk, `${directory}/${LEADER_EPOCH_CHECKPOINT}`)
  return (bytes === null ? null : LeaderEpochCache.parse(bytes)) ?? []
}

/**
 * Replaces a closed log with one segment. The old segments are deleted only once the new one is durable, so a crash loses no
 * batch.
 * @param keepOldSegments set the old segments aside, because they have intact records that `content` lacks
 * @throws DiskError; the call may be repeated
 */
export async function rewriteLog(
  files: LogFiles,
  content: LogContent,
  keepOldSegments = false,
): Promise<Log> {
  const { disk, directory, recoveryPoint } = files
  const syncDirEntries = () =>
    awaitDiskStep((done) => syncDirectory(disk, directory, syncFailureCounter(disk, directory), done))
  const name = segmentFileName(content.startOffset, '.log')
  const path = `${directory}/${name}`
  const old = listSegments(files).map((segment) => segment.path)
  // Make the snapshots' directory entries durable. A killed process or a failed sync may have left them only in the cache.
  if (syncFailureCounter(disk, directory) > 0)
    for (const id of listSnapshots(disk, directory))
      rewriteDirEntry(disk, `${directory}/${snapshotFileName(id)}`)
  for (const entry of disk.list(directory)) {
    const derived = `${directory}/${entry.name}`
    if (isPartitionFile(entry.name) && !old.includes(derived)) disk.unlink(derived)
  }
  if (keepOldSegments && old.includes(path)) backUpSegment(files, path)
  await syncDirEntries()
  await awaitDiskStep((done) => replaceFile(disk, directory, name, content.batches, done))
  for (const replaced of old.filter((each) => each !== path)) {
    if (keepOldSegments) moveAside(disk, replaced)
    else disk.unlink(replaced)
  }
  await syncDirEntries()
  await awaitDiskStep((done) =>
    recoveryPoint.persistRecoveryPoint({ recoveryPoint: content.endOffset }, done),
  )
  await awaitDiskStep((done) =>
    recoveryPoint.persistLogStartOffset({ logStartOffset: content.startOffset }, done),
  )
  return openLog(files)
}

function backUpSegment({ disk, logger }: LogFiles, path: string): void {
  try {
    const copy = copyAside(disk, path, 0)
    disk.syncNow?.(copy)
  } catch (error) {
    // Skip the backup if the file is unreadable. Otherwise a segment with a bad sector could never be repaired.
    if (!isUnreadableFile(error)) throw error
    logger.warn({ error }, 'no copy of the corrupt metadata segment was kept')
  }
}
