/** Checks the offset checkpoints of data directories as a broker does at startup, and changes nothing. */
import { readdirSync } from 'node:fs'
import { basename, dirname, relative } from 'node:path'
import { isDesktopFile } from '@millrace/base'
import { nodeDisk } from '@millrace/base/node'
import { DamagedFileError, OffsetCheckpoint } from '@millrace/storage'
import { METADATA_LOG_DIR } from './expected-log.ts'
import { withFileErrors } from './file-errors.ts'

/**
 * @param root if this is a partition directory, the checkpoints in its parent are not checked
 * @param partitionDirs the partition directories at or below `root`
 * @returns a message with the path and the remedy for each corrupt file
 */
export function checkCheckpoints(root: string, partitionDirs: readonly string[]): string[] {
  const below = partitionDirs.filter((dir) => relative(root, dir) !== '')
  // The metadata log keeps its checkpoints in its own directory.
  const metadataDirs = partitionDirs.filter((dir) => basename(dir) === METADATA_LOG_DIR)
  return [...new Set([...below.map((dir) => dirname(dir)), ...metadataDirs])].flatMap((dataDir) =>
    withFileErrors(dataDir, () =>
      readdirSync(dataDir)
        .filter((name) => name.endsWith('-offset-checkpoint') && !isDesktopFile(name))
        .flatMap((name) => findCorruption(dataDir, name) ?? []),
    ),
  )
}

function findCorruption(dataDir: string, name: string): string | null {
  try {
    OffsetCheckpoint.open(nodeDisk(), dataDir, name)
    return null
  } catch (error) {
    if (error instanceof DamagedFileError) return error.message
    throw error
  }
}
