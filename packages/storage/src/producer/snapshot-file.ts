/** The `.snapshot` files of a log's folder. */
import type { Disk, Offset } from '@millrace/base'
import { diskErrorOf } from '../files/disk-step.ts'
import { FileSuffix, segmentFileName } from '../files/file-name.ts'
import { isOutOfSpace } from '../files/out-of-space.ts'
import { readFile, writeFile } from '../files/transfer.ts'
import { formatProducerSnapshot, parseProducerSnapshot, type ProducerSnapshot } from './producer-snapshot.ts'

export function snapshotPath(directory: string, offset: Offset): string {
  return `${directory}/${segmentFileName(offset, FileSuffix.producerSnapshot)}`
}

/** @returns null when there is none, or it is damaged. @throws DiskError */
export function readSnapshot(disk: Disk, directory: string, offset: Offset): ProducerSnapshot | null {
  const bytes = readFile(disk, snapshotPath(directory, offset))
  return bytes === null ? null : parseProducerSnapshot(bytes)
}

/** Does not sync. @returns false if there was no space. @throws DiskError */
export function writeSnapshot(
  disk: Disk,
  directory: string,
  offset: Offset,
  snapshot: ProducerSnapshot,
): boolean {
  const path = snapshotPath(directory, offset)
  const error = diskErrorOf(() => writeFile(disk, path, formatProducerSnapshot(snapshot)))
  if (error === null) return true
  // Remove the partial file. Readers would detect it by its checksum, but it is of no use.
  if (disk.exists(path)) disk.unlink(path)
  if (isOutOfSpace(error)) return false
  throw error
}
