import type { Disk } from '@millrace/base'
import { fileSize } from '../files/transfer.ts'

/** The size of all files in a directory and its subdirectories. @throws DiskError */
export function directoryBytes(disk: Disk, path: string): number {
  let bytes = 0
  for (const { name, kind } of disk.list(path))
    bytes += (kind === 'directory' ? directoryBytes : fileSize)(disk, `${path}/${name}`)
  return bytes
}
