/**
 * Decides what the first flush of a newly opened log must sync. After an unclean stop, existing data may be only in the
 * page cache. Nothing is synced before that flush is asked for.
 */
import type { Offset } from '@millrace/base'
import { parentDirOf, PARTITION_METADATA } from '../files/file-name.ts'
import type { Flusher } from '../flush/flusher.ts'
import { snapshotPath } from '../producer/snapshot-file.ts'
import type { RecoveryReport } from '../recovery/recovery-report.ts'
import type { LogOptions } from './log-options.ts'
import type { SegmentList } from './segment-list.ts'

export interface OpenedLog {
  readonly directory: string
  readonly cleanShutdown: boolean
  readonly segments: SegmentList
  readonly flusher: Flusher
}

export function initialRecoveryPoint(
  { cleanShutdown, recoveryPoint }: LogOptions,
  recovery: RecoveryReport,
): Offset {
  const durableEnd = cleanShutdown ? Infinity : Math.max(recoveryPoint, recovery.logStartOffset)
  return Math.min(durableEnd, recovery.logEndOffset) as Offset
}

/** Whether the log's files are all durable: it was closed cleanly, and recovery has changed none of them. */
export function isUnchangedSinceClose(cleanShutdown: boolean, recovery: RecoveryReport): boolean {
  const { segments, producers, clearedFiles, removedFiles, writtenIndexes } = recovery
  const { removedSnapshots, writtenSnapshots } = producers
  const changes = [clearedFiles, removedFiles, writtenIndexes, removedSnapshots, writtenSnapshots]
  return (
    cleanShutdown &&
    !recovery.wasInDoubt &&
    recovery.corruption === null &&
    !producers.hasRebuiltTxnIndexes &&
    segments.length > 0 &&
    // A log that has never had records has no leader epoch checkpoint.
    (recovery.epochsSaved || recovery.logEndOffset === 0) &&
    changes.every(({ length }) => length === 0)
  )
}

/** Makes the first flush fsync every file and directory that may not be durable, including those that recovery wrote. */
export function markUnsyncedFiles(
  { directory, cleanShutdown, segments, flusher }: OpenedLog,
  { writtenIndexes, removedFiles, wasInDoubt, producers, asideFiles }: RecoveryReport,
): void {
  flusher.markDirectoryDirty(directory)
  flusher.markDirectoryDirty(parentDirOf(directory))
  flusher.markRemoved(removedFiles)
  for (const path of asideFiles) flusher.markFileDirty(path)
  flusher.markRemoved(producers.removedSnapshots.map((offset) => snapshotPath(directory, offset)))
  for (const segment of segments.all) {
    const isAbove = !cleanShutdown && segment.endOffset > flusher.recoveryPoint
    if (isAbove || wasInDoubt || writtenIndexes.includes(segment.baseOffset))
      flusher.markSegmentDirty(segment)
  }
  for (const offset of producers.writtenSnapshots) flusher.markFileDirty(snapshotPath(directory, offset))
  if (!cleanShutdown) flusher.markSegmentDirty(segments.active)
  if (cleanShutdown && !wasInDoubt) return
  flusher.markFileDirty(`${directory}/${PARTITION_METADATA}`)
  // The latest producer snapshot may be unsynced, although no snapshot lies above the recovery point. It may have been taken
  // after the last flush, exactly at the recovery point.
  const snapshots = wasInDoubt ? producers.snapshots : producers.snapshots.slice(-1)
  for (const offset of snapshots) flusher.markFileDirty(snapshotPath(directory, offset))
}
