/** Backups of a simulated disk. */
import type { SimDisk } from '@millrace/sim'
import { writeFully } from '@millrace/storage'

export type Backup = ReadonlyMap<string, Buffer>

export function backUp(disk: SimDisk): Backup {
  return new Map(disk.files().map((path) => [path, disk.contentOf(path)]))
}

/** Replaces all files. No process may run on the disk. */
export function restore(disk: SimDisk, backup: Backup): void {
  for (const path of disk.files()) disk.unlink(path)
  for (const [path, bytes] of backup) {
    disk.mkdir(path.slice(0, path.lastIndexOf('/')))
    const file = disk.open(path, 'create')
    writeFully(disk, file, path, bytes, 0)
    disk.close(file)
  }
  disk.crash({ mode: 'all' })
}
