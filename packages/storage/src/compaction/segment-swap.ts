/**
 * Replaces segments with their compacted copy, so that a crash at any step leaves the old ones or the new one.
 * `recovery/leftover-file.ts` finishes an interrupted swap.
 *
 * | step | after a crash at this point |
 * |---|---|
 * | `.cleaned` files are on disk | they are deleted |
 * | renamed to `.swap`; the directory synced | the old segments stay, or are replaced at the next start |
 * | the old files unlinked, and still open for readers; the directory synced | they are replaced at the next start |
 * | `.swap` loses its suffix, and readers switch to it; the directory synced | nothing is left to do |
 *
 * The `.txnindex` files are deleted with the old segments. The new one is written afterwards, or by recovery.
 *
 * Must not know: what is in the files. `LogCompaction` keeps other code from changing the log meanwhile.
 */
import type { Disk, Offset } from '@millrace/base'
import { awaitDiskStep, catchDiskError } from '../files/disk-step.ts'
import { FileSuffix, INDEX_SUFFIXES, segmentFileName } from '../files/file-name.ts'
import { isOutOfDescriptors } from '../files/out-of-space.ts'
import { syncFailureCounter, syncDirectory } from '../flush/failed-sync.ts'
import { storeArrivalTime } from '../segment/arrival-time.ts'
import { AbandonedCleaningError } from './cleaning-error.ts'

export interface SegmentSwapOptions {
  readonly disk: Disk
  readonly directory: string
  /** Base offsets of the old segments, in order. The new segment takes the name of the first. */
  readonly replaced: readonly Offset[]
  /** Called just before these files are unlinked. */
  onRemoved(paths: readonly string[]): void
  /** Called once the new segment has its final name, and again if it throws for lack of descriptors. */
  onReplaced(): void
  /** Whether the log has been removed, in which case the swap must not touch any more files. */
  isAbandoned(): boolean
}

const SUFFIXES = [...INDEX_SUFFIXES, FileSuffix.log]

/** @throws DiskError, after which the next start repairs the directory; AbandonedCleaningError */
export async function swapSegments(options: SegmentSwapOptions): Promise<void> {
  const { disk, directory, replaced, isAbandoned } = options
  const [base] = replaced as [Offset]
  const rename = (from: string, to: string): void => {
    for (const path of segmentFilePaths(directory, base))
      if (disk.exists(path + from)) disk.rename(path + from, path + to)
  }
  const steps = [
    () => rename(FileSuffix.cleaned, FileSuffix.swap),
    () => {
      const paths = replaced
        .flatMap((old) => segmentFilePaths(directory, old))
        .filter((path) => disk.exists(path))
      options.onRemoved(paths)
      for (const path of paths) disk.unlink(path)
    },
    () => {
      rename(FileSuffix.swap, '')
      options.onReplaced()
    },
  ]
  for (let step = 0; step < steps.length;) {
    if (isAbandoned()) throw new AbandonedCleaningError(`${directory} is gone`)
    const syncFailuresBefore = syncFailureCounter(disk, directory)
    const error = catchDiskError(steps[step]!)
    // A swap can't be undone, so a step that lacks a descriptor is repeated. The sync waits until one is free.
    if (error === null) step++
    else if (!isOutOfDescriptors(error)) throw error
    await awaitDiskStep((done) => syncDirectory(disk, directory, syncFailuresBefore, done))
  }
}

/**
 * Makes the bytes of a compacted segment durable before it is renamed.
 * @param arrivedMs of the segments that it replaces, so that compaction doesn't renew their retention. @throws DiskError
 */
export async function syncCleanedFiles(
  disk: Disk,
  directory: string,
  base: Offset,
  arrivedMs: number,
): Promise<void> {
  for (const path of segmentFilePaths(directory, base).map((each) => each + FileSuffix.cleaned)) {
    if (!disk.exists(path)) continue
    const file = disk.open(path, 'write')
    try {
      storeArrivalTime(disk, file, arrivedMs)
      await awaitDiskStep((done) => disk.sync(file, done))
    } finally {
      disk.close(file)
    }
  }
}

/**
 * Deletes the `.cleaned` files of an unwanted or abandoned copy. Leaving them could lose data if the next compaction
 * crashes during its swap. Recovery would see the old `.cleaned` files and treat that compaction as incomplete. It
 * would then delete the `.swap` files, although the old segments are gone.
 * @throws DiskError
 */
export function removeCleanedFiles(disk: Disk, directory: string): void {
  for (const { name } of disk.list(directory))
    if (name.endsWith(FileSuffix.cleaned)) disk.unlink(`${directory}/${name}`)
}

function segmentFilePaths(directory: string, base: Offset): string[] {
  return SUFFIXES.map((suffix) => `${directory}/${segmentFileName(base, suffix)}`)
}
