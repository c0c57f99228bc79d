/**
 * Cleans up the files of operations that a stop interrupted: dropping segments, swapping in compacted ones, and
 * replacing checkpoints. It runs once before a log is opened. After a crash in between, the next run finishes the work.
 */
import type { BufferPool, Disk, Offset } from '@millrace/base'
import { scanBatches } from '../segment/batch-scan.ts'
import {
  FileSuffix,
  INDEX_SUFFIXES,
  parentDirOf,
  parseSegmentFileName,
  segmentFileName,
  SYNC_FAILED_MARKER,
} from '../files/file-name.ts'
import type { SegmentFileName } from '../files/file-name.ts'
import { restoreOriginalNames } from './renewal.ts'
import { hasIntactBatch, moveAside } from './set-aside.ts'
import { withFile } from '../files/transfer.ts'
import { TEMPORARY_SUFFIX } from '../flush/replace-file.ts'

export interface CleanupResult {
  /** Base offsets of the complete segments, in ascending order. */
  readonly segments: Offset[]
  /** Names of the files that were removed or renamed. */
  readonly cleared: string[]
  /** Paths of compaction output files that were renamed instead of deleted, as they may hold the only copy of some records. */
  readonly aside: string[]
  /** Names of all remaining files. Later steps use them instead of listing each of thousands of directories again. */
  readonly names: ReadonlySet<string>
  /** A sync of the directory or of a file in it failed, so the visible state may not be on disk. */
  readonly isInDoubt: boolean
}

/** @returns what remains in the directory: every segment in it has its final name */
export function cleanUpLeftoverFiles(
  disk: Disk,
  directory: string,
  pool: BufferPool,
  kept: readonly string[] = [],
): CleanupResult {
  const cleared: string[] = []
  const names = new Set(restoreAndListFiles(disk, directory))
  const unlink = (name: string) => {
    disk.unlink(`${directory}/${name}`)
    names.delete(name)
    cleared.push(name)
  }
  const aside: string[] = []
  const setAside = (name: string) => {
    aside.push(moveAside(disk, `${directory}/${name}`))
    names.delete(name)
    cleared.push(name)
  }
  const files: (SegmentFileName & { readonly name: string })[] = []
  for (const name of names) {
    const parsed = parseSegmentFileName(name)
    if (parsed !== null) files.push({ ...parsed, name })
    else if (name.endsWith(TEMPORARY_SUFFIX)) unlink(name)
  }
  const segments = new Set(files.filter(isSegmentLog).map((file) => file.baseOffset))
  // A compaction makes all its `.cleaned` files before it renames the first to `.swap`. So if a `.cleaned` file is
  // left, the `.swap` files from its base offset on are incomplete, and the segments that they would replace still
  // exist.
  const cleaned = files.filter(({ stage }) => stage === FileSuffix.cleaned)
  const incompleteFrom = Math.min(Infinity, ...cleaned.map((file) => file.baseOffset))
  for (const { name, stage, suffix, baseOffset } of files) {
    if (stage === FileSuffix.deleted) unlink(name)
    if (stage !== FileSuffix.swap && stage !== FileSuffix.cleaned) continue
    const path = `${directory}/${name}`
    if (suffix !== FileSuffix.log) unlink(name)
    else if (stage === FileSuffix.cleaned || baseOffset >= incompleteFrom) {
      // Keep the compacted file if the original segment is missing, as can happen in a copy of a running broker's directory.
      if (segments.has(baseOffset) || !hasIntactBatch(disk, path, 0)) unlink(name)
      else setAside(name)
    } else if (segments.has(baseOffset) && !isSwapFileComplete(disk, path, pool, segments)) setAside(name)
    else {
      finishSwap(disk, directory, pool, { baseOffset, segments, names, unlink })
      cleared.push(name)
    }
  }
  for (const { name, stage, suffix, baseOffset } of files) {
    const isOrphan = stage === '' && INDEX_SUFFIXES.includes(suffix) && !segments.has(baseOffset)
    if (isOrphan && (segments.size === 0 || !kept.includes(name))) unlink(name)
  }
  const isInDoubt = names.has(SYNC_FAILED_MARKER)
  return { segments: [...segments].toSorted((a, b) => a - b), cleared, aside, names, isInDoubt }
}

function restoreAndListFiles(disk: Disk, directory: string): string[] {
  const names = disk.list(directory).map(({ name }) => name)
  if (!names.some((name) => name.endsWith(FileSuffix.renamed))) return names
  restoreOriginalNames(disk, directory)
  return disk.list(directory).map(({ name }) => name)
}

function isSegmentLog({ suffix, stage }: SegmentFileName): boolean {
  return suffix === FileSuffix.log && stage === ''
}

/** Whether all batches of a compacted copy are intact, and it does not end inside a segment that it would replace. */
function isSwapFileComplete(
  disk: Disk,
  path: string,
  pool: BufferPool,
  segments: ReadonlySet<Offset>,
): boolean {
  let endOffset: number = parseSegmentFileName(path.slice(path.lastIndexOf('/') + 1))!.baseOffset
  const { problem } = withFile(disk, path, 'read', (file) =>
    scanBatches({ disk, file, pool, from: 0, to: disk.size(file), verifyFrom: 0 }, (batch) => {
      endOffset = batch.lastOffset + 1
      return null
    }),
  )
  const last = [...segments]
    .filter((base) => base < endOffset)
    .reduce((a, b) => (a > b ? a : b), -1 as Offset)
  if (problem !== null || last < 0) return false
  const scan = withFile(
    disk,
    `${parentDirOf(path)}/${segmentFileName(last, FileSuffix.log)}`,
    'read',
    (file) =>
      scanBatches({ disk, file, pool, from: 0, to: disk.size(file), verifyFrom: Infinity }, (batch) =>
        batch.baseOffset >= endOffset ? 'not-in-copy' : null,
      ),
  )
  return scan.stop === null
}

interface InterruptedSwap {
  readonly baseOffset: Offset
  readonly segments: Set<Offset>
  readonly names: Set<string>
  unlink(name: string): void
}

/** Drops the segments that the compacted one covers, then gives it its final name. Its indexes are rebuilt later. */
function finishSwap(
  disk: Disk,
  directory: string,
  pool: BufferPool,
  { baseOffset, segments, names, unlink }: InterruptedSwap,
): void {
  const name = segmentFileName(baseOffset, FileSuffix.log)
  const path = `${directory}/${name}${FileSuffix.swap}`
  const file = disk.open(path, 'read')
  let endOffset: number = baseOffset
  try {
    scanBatches({ disk, file, pool, from: 0, to: disk.size(file), verifyFrom: Infinity }, (batch) => {
      endOffset = batch.lastOffset + 1
      return null
    })
  } finally {
    disk.close(file)
  }
  for (const replaced of segments) {
    if (replaced < baseOffset || (replaced >= endOffset && replaced !== baseOffset)) continue
    unlink(segmentFileName(replaced, FileSuffix.log))
    segments.delete(replaced)
  }
  // The old segment's indexes would be wrong for the new one. The other replaced segments' indexes are removed later as
  // orphans.
  for (const suffix of INDEX_SUFFIXES) {
    if (names.has(segmentFileName(baseOffset, suffix))) unlink(segmentFileName(baseOffset, suffix))
  }
  disk.rename(path, `${directory}/${name}`)
  names.delete(name + FileSuffix.swap)
  names.add(name)
  segments.add(baseOffset)
}
