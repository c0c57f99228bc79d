/**
 * An empty file that says that a log starts at offset 0. It saves a new log's start offset without a flush of its own, because the
 * log's first flush syncs the directory anyway. The checkpoint of log start offsets gets the log only seconds later.
 *
 * The checkpoint has precedence, and is durable before any segment is deleted. So a marker does no harm if it outlives segment
 * 0, as under a release that doesn't know it.
 */
import type { Disk } from '@millrace/base'
import { catchDiskError } from './disk-step.ts'
import { isOutOfSpace } from './out-of-space.ts'

export const START_MARKER = 'log-starts-at-0'

/** Does not sync. Does nothing on a full disk, where the log must still open. @throws DiskError */
export function writeStartMarker(disk: Disk, directory: string): void {
  const error = catchDiskError(() => disk.close(disk.open(`${directory}/${START_MARKER}`, 'create')))
  if (error !== null && !isOutOfSpace(error)) throw error
}

/** Call this before segment 0 is deleted. Does not sync. @throws DiskError */
export function removeStartMarker(disk: Disk, directory: string): void {
  const path = `${directory}/${START_MARKER}`
  if (disk.exists(path)) disk.unlink(path)
}
