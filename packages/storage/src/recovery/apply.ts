/**
 * Changes a log's segments and indexes for its recovery, and lists the changes, so that the first flush can make them durable.
 *
 * Must not know: why the log is changed. Invariant: a truncation deletes no intact batch. It sets such batches aside
 * (`set-aside.ts`), because the recovery point may be old or lost.
 */
import type { Disk, Offset } from '@millrace/base'
import { catchDiskError } from '../files/disk-step.ts'
import { FileSuffix, INDEX_SUFFIXES, segmentFileName } from '../files/file-name.ts'
import { fileSize } from '../files/transfer.ts'
import { readUnsyncedDeletions, removeSyncFailedMarker, writeSyncFailedMarker } from '../flush/failed-sync.ts'
import type { Segment } from '../segment/segment.ts'
import type { RecoveryInput } from './recovery-input.ts'
import { rewriteLogDirectory } from './renewal.ts'
import { copyAside, hasIntactBatch, moveAside } from './set-aside.ts'

/** The public fields are those of `RecoveryReport`. Every method can throw a DiskError. */
export class LogChanges {
  readonly removedFiles: string[] = []
  readonly asideFiles: string[] = []
  readonly writtenIndexes: Offset[] = []
  wasInDoubt = false
  cutBytes = 0
  cutReason: string | null = null
  readonly #disk: Disk
  readonly #input: RecoveryInput
  /** The deleted files listed in the `sync-failed` marker, kept in case the marker must be written again. */
  #unsyncedDeletions: readonly string[] = []

  constructor(disk: Disk, input: RecoveryInput) {
    this.#disk = disk
    this.#input = input
  }

  /** Rewrites the directory after a failed sync. The next flush then makes it durable, like any other unsynced data. */
  rewriteAfterFailedSync(): void {
    const { directory, recoveryPoint } = this.#input
    this.#unsyncedDeletions = readUnsyncedDeletions(this.#disk, directory)
    rewriteLogDirectory(this.#disk, directory, recoveryPoint)
    removeSyncFailedMarker(this.#disk, directory)
    this.wasInDoubt = true
  }

  /** Removes segments that lie below the log start offset. */
  removeExpired(bases: readonly Offset[]): void {
    this.#removeSegments(bases, 'expired')
  }

  /** Removes a file that no flush depends on, if it exists. */
  removeIfPresent(name: string): void {
    const path = `${this.#input.directory}/${name}`
    if (this.#disk.exists(path)) this.#disk.unlink(path)
  }

  /** Truncates the log before these segments, which are its last ones. */
  cutSegments(bases: readonly Offset[], reason: string): void {
    this.cutReason ??= reason
    for (const base of bases) this.cutBytes += fileSize(this.#disk, this.#pathOf(base, FileSuffix.log))
    this.#removeSegments(bases, 'cut')
  }

  /** Truncates the segment's file to `segment.sizeBytes`. */
  cutTail(segment: Segment, reason: string): void {
    const { file, logPath, sizeBytes } = segment
    this.cutReason = `${reason} at byte ${sizeBytes} of ${logPath}`
    this.cutBytes += this.#disk.size(file) - sizeBytes
    if (hasIntactBatch(this.#disk, logPath, sizeBytes)) this.#backUpTail(segment)
    this.#disk.truncate(file, sizeBytes)
  }

  /** Writes the indexes if the survey has loaded or rebuilt them. */
  writeIndexes(segment: Segment): void {
    if (!segment.offsetIndex.file.inMemory) return
    const isChanged = segment.finalizeIndexesThatFit()
    // After an unclean shutdown, even an unchanged index needs an fsync, because it may be only in the page cache.
    if (isChanged || !this.#input.cleanShutdown) this.writtenIndexes.push(segment.baseOffset)
  }

  /** Durably copies the tail that is about to be truncated, so that a power loss can't keep the truncation but lose the copy. */
  #backUpTail({ logPath, sizeBytes }: Segment): void {
    const disk = this.#disk
    const { directory } = this.#input
    const copy = copyAside(disk, logPath, sizeBytes)
    const error = catchDiskError(() => {
      disk.syncNow?.(copy)
      disk.syncNow?.(directory)
    })
    if (error === null) return void this.asideFiles.push(copy)
    // Delete the copy to free space for the `sync-failed` marker. The segment is untouched, so the next recovery retries.
    const unlinkError = catchDiskError(() => disk.unlink(copy))
    const removed = this.removedFiles.map((path) => path.slice(directory.length + 1))
    error.cause =
      writeSyncFailedMarker(disk, directory, [...this.#unsyncedDeletions, ...removed]) ??
      unlinkError ??
      undefined
    throw error
  }

  /** Removes from last to first, so that a crash leaves a shorter log without a gap. */
  #removeSegments(bases: readonly Offset[], why: 'expired' | 'cut'): void {
    for (const baseOffset of bases.toReversed()) {
      for (const suffix of [FileSuffix.log, ...INDEX_SUFFIXES]) {
        const path = this.#pathOf(baseOffset, suffix)
        if (!this.#disk.exists(path)) continue
        this.removedFiles.push(path)
        if (why === 'cut' && suffix === FileSuffix.log && hasIntactBatch(this.#disk, path, 0))
          this.asideFiles.push(moveAside(this.#disk, path))
        else this.#disk.unlink(path)
      }
    }
  }

  #pathOf(baseOffset: Offset, suffix: string): string {
    return `${this.#input.directory}/${segmentFileName(baseOffset, suffix)}`
  }
}
