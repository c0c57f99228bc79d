/**
 * The logs of one partition's replicas on their brokers' disks. Once a cluster is at rest, a batch that several
 * replicas have must be the same byte for byte, except in compacted topics.
 */
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import type { DiskContent } from './metadata-files.ts'
import { compactedDivergence } from './compacted-replicas.ts'
import { readBatches } from './logged-batch.ts'

export interface ReplicaFiles {
  readonly node: number
  readonly disk: DiskContent
}

const SEGMENT = /\/(\d{20})\.log$/

/**
 * @param from batches that end below this offset are not compared
 * @param isCompacted the topic is or was compacted, so records are compared instead of bytes
 * @returns a description of the first difference between two replicas; null if there is none
 */
export function replicaDivergence(
  name: string,
  replicas: readonly ReplicaFiles[],
  from: number,
  isCompacted: boolean,
): string | null {
  // In the middle of a compaction's swap, some of a replica's records are in no `.log` file.
  const isSwap = (path: string): boolean =>
    path.startsWith(`${DATA_FOLDER}/${name}/`) && path.endsWith('.swap')
  const logs = replicas
    .filter(({ disk }) => !disk.files().some(isSwap))
    .map(({ node, disk }) => ({ node, batches: batchesOf(disk, name, from) }))
  if (isCompacted) return compactedDivergence(name, logs)
  const seen = new Map<number, { readonly node: number; readonly bytes: Buffer }>()
  for (const { node, batches } of logs) {
    for (const [baseOffset, bytes] of batches) {
      const other = seen.get(baseOffset)
      if (other === undefined) seen.set(baseOffset, { node, bytes })
      else if (!other.bytes.equals(bytes)) {
        return `${name}: the batch at ${baseOffset} differs between nodes ${other.node} and ${node}`
      }
    }
  }
  return null
}

/** @returns a `.deleted` file, or a segment that ends at or below this offset; null if there is none */
export function fileBelow(disk: DiskContent, name: string, offset: number): string | null {
  const files = disk.files().filter((path) => path.startsWith(`${DATA_FOLDER}/${name}/`))
  const dropped = files.find((path) => path.endsWith('.deleted'))
  if (dropped !== undefined) return dropped
  const segments = files.filter((path) => SEGMENT.test(path)).toSorted()
  const next = segments.at(1)
  return next !== undefined && Number(SEGMENT.exec(next)![1]) <= offset ? segments[0]! : null
}

/** Bytes of each batch that has records at `from` or later, by base offset. */
export function batchesOf(disk: DiskContent, name: string, from: number): Map<number, Buffer> {
  const folder = `${DATA_FOLDER}/${name}`
  const found = new Map<number, Buffer>()
  for (const path of disk.files()) {
    if (!path.startsWith(`${folder}/`) || !SEGMENT.test(path)) continue
    const bytes = disk.contentOf(path)
    for (const { baseOffset, lastOffset, position, endPosition } of readBatches(bytes, 0, false).batches) {
      if (lastOffset >= from) found.set(baseOffset, bytes.subarray(position, endPosition))
    }
  }
  return found
}
