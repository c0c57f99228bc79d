/** Checks that a data folder holds no foreign data that could be mistaken for partitions. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { IDENTITY_FILES, isPartitionFile, parsePartitionFolderName } from '@millrace/storage'
import { StartupError } from '../startup/startup-error.ts'

/**
 * A node treats sub-folders named like partitions as its own, and sets aside those it does not need. In a folder that
 * the node has never used, such sub-folders could be anything: a user's projects, or the brokers' folders of `millrace
 * dev`.
 * @throws StartupError DATA_FOLDER_FOREIGN
 */
export function requireOwnFolder(path: string): void {
  if (IDENTITY_FILES.some((name) => existsSync(join(path, name)))) return
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (!entry.isDirectory() || parsePartitionFolderName(entry.name) === null) continue
    const content = readdirSync(join(path, entry.name))
    if (content.length === 0 || content.some(isPartitionFile)) continue
    throw new StartupError(
      'DATA_FOLDER_FOREIGN',
      `data folder ${path} has other things in it: ${entry.name} is no partition, though it is named like one`,
      'Choose a folder of its own with --data; it is made when it is missing.',
    )
  }
}
