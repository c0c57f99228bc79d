/** How a directory is synced. Windows needs write access for it, and not all of its file systems support it. */
import { constants } from 'node:fs'
import { platform } from './platform.ts'

const UNSUPPORTED: ReadonlySet<string> = new Set([
  'EPERM',
  'EACCES',
  'EBUSY',
  'EISDIR',
  'EINVAL',
  'ENOTSUP',
  'EBADF',
])

export function directorySyncFlags(): number {
  return platform.syncsReadOnlyFiles ? constants.O_RDONLY | constants.O_DIRECTORY : constants.O_RDWR
}

/** Whether the error of the open or the sync only means that this directory can't be synced. An I/O error never does. */
export function lacksDirectorySync(error: unknown): boolean {
  return !platform.syncsReadOnlyFiles && UNSUPPORTED.has((error as NodeJS.ErrnoException).code ?? '')
}
