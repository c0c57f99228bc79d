/** Reads the data directory of a node that may be running, so any file may vanish meanwhile. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'

export const METADATA_LOG = '__cluster_metadata-0'

export interface DataFile {
  /** Relative to the data directory. */
  readonly file: string
  readonly kind: string
  readonly size: number
}

export function listFiles(data: string): DataFile[] {
  return readdirSync(data, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(data, join(parentPath, name)))
    .toSorted()
    .flatMap((file) => {
      const stats = statSync(join(data, file), { throwIfNoEntry: false })
      return stats === undefined ? [] : [{ file, kind: kindOf(file), size: stats.size }]
    })
}

/** The path without its numbers and ids. Each topic's segments are a kind, because different code reads them. */
function kindOf(file: string): string {
  const name = basename(file)
    .replaceAll(/\b([\da-f]{8,}|\d+)(-[\da-f]+\b)*\b/g, '*')
    .replace(/.*\.(deleted|tmp)$/, '*.$1')
  const directory = dirname(file)
  const isPartition = /-\d+$/.test(directory) && directory !== METADATA_LOG
  if (!isPartition) return join(directory, name)
  return join(name === '*.log' ? directory.replace(/\d+$/, '*') : 'PARTITION', name)
}

/** @returns null if the file is gone */
export function unlessGone<T>(use: () => T): T | null {
  try {
    return use()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

export function contentOf(...path: readonly string[]): Buffer | null {
  return unlessGone(() => readFileSync(join(...path)))
}

/** Follows the length fields, up to the first batch that does not fit. */
export function* batchesIn(bytes: Buffer): Generator<RecordBatchView> {
  for (let position = 0; position + RECORD_BATCH_HEADER_BYTES <= bytes.length;) {
    const batch = new RecordBatchView(bytes).at(bytes, position)
    if (batch.sizeInBytes < RECORD_BATCH_HEADER_BYTES || batch.end > bytes.length) return
    yield batch
    position = batch.end
  }
}
