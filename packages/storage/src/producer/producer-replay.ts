/**
 * Rebuilds a log's producers from the latest usable snapshot and the headers of the batches after it. It only reads.
 *
 * Must not know: open logs, which snapshots can be trusted (the caller passes those).
 */
import type { BufferPool, Disk, Offset } from '@millrace/base'
import { type BatchVisitor, scanBatches } from '../segment/batch-scan.ts'
import { FileSuffix, segmentFileName } from '../files/file-name.ts'
import { OffsetIndex } from '../segment/offset-index.ts'
import type { OffsetPosition } from '../segment/offset-index.ts'
import { entryAfter } from './producer-entry.ts'
import type { ProducerEntry } from './producer-entry.ts'
import { limitProducers } from './producer-limit.ts'
import { readSnapshot } from './snapshot-file.ts'

export interface ProducerReplayOptions {
  readonly disk: Disk
  readonly directory: string
  readonly pool: BufferPool
  /** In order. */
  readonly segments: readonly ReplayedSegment[]
  /** Offsets of the snapshots that match this log. Those below its first segment are ignored. */
  readonly snapshots: readonly Offset[]
  /**
   * The current monotonic time; −1 if unknown. It becomes the last-seen time of producers that have no usable one.
   * These are producers known only from batches, or from a snapshot that an earlier process wrote with another clock.
   */
  readonly nowMs: number
  /** Called with the producer state at the start of each segment after the snapshot that was used. */
  readonly onSegment?: (baseOffset: Offset, entries: readonly ProducerEntry[]) => void
}

/** Only the batches in `[0, sizeBytes)` of the segment's file are replayed. */
export interface ReplayedSegment {
  readonly baseOffset: Offset
  readonly endOffset: Offset
  readonly sizeBytes: number
  /** Used to find the start position. If the segment is not open, its index is read from the folder. */
  readonly offsetIndex?: Pick<OffsetIndex, 'floor'>
}

export interface ReplayedProducers {
  readonly entries: readonly ProducerEntry[]
  /** No producer appended at or after this offset, as far as known. */
  readonly endOffset: Offset
  readonly damagedSnapshots: readonly Offset[]
  readonly scannedBytes: number
}

/** @throws DiskError */
export function replayProducers(options: ProducerReplayOptions): ReplayedProducers {
  const { segments, nowMs, onSegment } = options
  const { start, loaded, damagedSnapshots } = loadSnapshot(options)
  const entries = new Map(
    loaded.map((entry) => [entry.producerId, { ...entry, lastSeenMs: seenMs(entry, nowMs) }]),
  )
  let endOffset = start
  let scannedBytes = 0
  for (const segment of segments) {
    if (segment.baseOffset > start) onSegment?.(segment.baseOffset, [...entries.values()])
    if (segment.endOffset <= start) continue
    scannedBytes += scanSegment(options, segment, start, (batch) => {
      const { baseOffset, producerId } = batch
      if (producerId < 0 || baseOffset < start) return null
      entries.set(producerId, entryAfter(entries.get(producerId), batch, nowMs))
      limitProducers(entries)
      endOffset = (batch.lastOffset + 1) as Offset
      return null
    })
  }
  return { entries: [...entries.values()], endOffset, damagedSnapshots, scannedBytes }
}

/** A snapshot written by a recovery has no last-seen times. */
function seenMs({ lastSeenMs }: ProducerEntry, nowMs: number): number {
  return lastSeenMs < 0 ? nowMs : Math.min(lastSeenMs, nowMs)
}

interface LoadedSnapshot {
  /** The snapshot's offset, or the log's first offset if there is no snapshot. */
  readonly start: Offset
  readonly loaded: readonly ProducerEntry[]
  readonly damagedSnapshots: readonly Offset[]
}

function loadSnapshot({ disk, directory, segments, snapshots }: ProducerReplayOptions): LoadedSnapshot {
  const first = segments[0]?.baseOffset ?? (0 as Offset)
  const damagedSnapshots: Offset[] = []
  for (const offset of snapshots.filter((each) => each >= first).toSorted((a, b) => b - a)) {
    const loaded = readSnapshot(disk, directory, offset)
    if (loaded !== null) return { start: offset, loaded, damagedSnapshots }
    damagedSnapshots.push(offset)
  }
  return { start: first, loaded: [], damagedSnapshots }
}

const LYING_INDEX = 'index entry without a batch'

/**
 * @param start batches before this offset may be skipped
 * @returns the number of bytes scanned
 */
function scanSegment(
  { disk, directory, pool }: ProducerReplayOptions,
  segment: ReplayedSegment,
  start: Offset,
  visit: BatchVisitor,
): number {
  const { baseOffset, sizeBytes } = segment
  const entry = baseOffset < start ? indexEntry(disk, directory, segment, start) : null
  const file = disk.open(`${directory}/${segmentFileName(baseOffset, FileSuffix.log)}`, 'read')
  const scan = (from: number, visitor: BatchVisitor): string | null =>
    scanBatches({ disk, pool, file, from, to: sizeBytes, verifyFrom: Infinity }, visitor).problem
  try {
    if (entry !== null) {
      let isConfirmed = false
      scan(entry.position, (batch, position) => {
        isConfirmed ||= batch.lastOffset === entry.offset
        return isConfirmed ? visit(batch, position) : LYING_INDEX
      })
      if (isConfirmed) return sizeBytes - entry.position
    }
    scan(0, visit)
    return sizeBytes
  } finally {
    disk.close(file)
  }
}

function indexEntry(
  disk: Disk,
  directory: string,
  { baseOffset, offsetIndex }: ReplayedSegment,
  start: Offset,
): OffsetPosition | null {
  if (offsetIndex !== undefined) return offsetIndex.floor(start)
  const path = `${directory}/${segmentFileName(baseOffset, FileSuffix.offsetIndex)}`
  const opened = OffsetIndex.open(disk, path, baseOffset)
  try {
    return opened.floor(start)
  } finally {
    opened.file.close()
  }
}
