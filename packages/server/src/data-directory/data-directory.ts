/** Prepares the data directory before anything reads it: it must exist, be writable, and be locked by this process. */
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { nodeDisk, retryWhileBusy } from '@millrace/base/node'
import { shrinkReserve, ensureStartReserve } from '@millrace/storage'
import { type DataDirectoryLock, lockDataDirectory, removeStaleLock } from './data-directory-lock.ts'
import { createDiskFullError, StartupError } from '../startup/startup-error.ts'

export { StartupError }

const FILE_IN_THE_WAY = 'it, or a part of its path, is a file'

/**
 * Makes the directory when it is missing, and locks it.
 * @param isServed see `lockDataDirectory`
 * @throws StartupError DATA_FOLDER_UNWRITABLE, DATA_FOLDER_IN_USE
 */
export function claimDataDirectory(path: string, isServed = false): DataDirectoryLock {
  try {
    makeDirectory(path)
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK)
    return lockWithReserve(path, isServed)
  } catch (error) {
    if (error instanceof StartupError) throw error
    if ((error as NodeJS.ErrnoException).code === 'ENOSPC') throw createDiskFullError(path, error as Error)
    throw createUnwritableError(path, describeFsError(error))
  }
}

/** Locks the directory. If the disk is too full to write the lock file, frees space from the reserve file first. */
function lockWithReserve(path: string, isServed: boolean): DataDirectoryLock {
  const disk = nodeDisk()
  for (let isFirstTry = true; ; isFirstTry = false) {
    try {
      return lockDataDirectory(path, isServed)
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code !== 'ENOSPC' && code !== 'EDQUOT') throw error
      if (isFirstTry) {
        // If another node runs in this directory, this call throws before any of that node's files is touched.
        removeStaleLock(path, isServed)
        if (existsSync(join(path, 'meta.properties'))) ensureStartReserve(disk, path)
      }
      if (!shrinkReserve(disk, path) && !isFirstTry) throw createDiskFullError(path, error as Error)
    }
  }
}

/**
 * Changes the cluster id in the directory of a stopped node from `from` to `to`. Any other id is left alone.
 * @throws StartupError DATA_FOLDER_UNWRITABLE
 */
export function renameCluster(path: string, from: string, to: string): void {
  const file = join(path, 'meta.properties')
  if (!existsSync(file)) return
  try {
    const known = readFileSync(file, 'utf8')
    const renamed = known.replace(`cluster.id=${from}\n`, `cluster.id=${to}\n`)
    if (renamed === known) return
    // Write a new file and rename it, so that an interruption can't leave half a file. The next start adds the new
    // checksum.
    writeFileSync(`${file}.new`, renamed.replace(/^#crc32c=.*/, '#'), { flush: true })
    retryWhileBusy(() => renameSync(`${file}.new`, file))
  } catch (error) {
    throw createUnwritableError(path, describeFsError(error))
  }
}

/**
 * Creates the directory and its parents without the `recursive` option of `mkdirSync`. With that option, the call never
 * returns if a parent allows no new entries, as in /proc.
 */
function makeDirectory(path: string, target = path): void {
  if (existsSync(path)) {
    if (!statSync(path).isDirectory()) throw createUnwritableError(target, FILE_IN_THE_WAY)
    return
  }
  const parent = dirname(path)
  if (parent !== path) makeDirectory(parent, target)
  try {
    mkdirSync(path)
  } catch (error) {
    // Nodes started together may share a parent directory, and another node may just have created it.
    if (!existsSync(path)) throw error
  }
}

function createUnwritableError(path: string, reason: string): StartupError {
  return new StartupError(
    'DATA_FOLDER_UNWRITABLE',
    `data directory ${path} cannot be used: ${reason}`,
    'Choose another directory with --data, or make this one writable for the user that runs the broker.',
  )
}

function describeFsError(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException
  switch (code) {
    case 'EACCES':
    case 'EPERM':
      return 'permission denied'
    case 'EROFS':
      return 'the file system is read-only'
    case 'ENOENT':
      return 'it cannot be created there'
    case 'ENOTDIR':
    case 'EEXIST':
      return FILE_IN_THE_WAY
    case 'ENOSPC':
      return 'the disk is full'
    default:
      return message
  }
}
