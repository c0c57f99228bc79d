/** Decides how much of a log can be cleaned, and whether cleaning is due. Pure. */
import type { Clock, Offset, TimestampMs } from '@millrace/base'
import type { LogConfig } from '../log/log-config.ts'
import type { ArrivalTime } from '../segment/arrival-time.ts'

export interface TimestampedSegment {
  readonly baseOffset: Offset
  readonly endOffset: Offset
  readonly sizeBytes: number
  /** −1 if the segment has no timestamps. */
  readonly maxTimestamp: TimestampMs
  /** The largest timestamp in the segment's first batch. @throws DiskError */
  firstTimestamp(): TimestampMs
  readonly arrival: Pick<ArrivalTime, 'read'>
}

export interface CleaningLimits {
  readonly config: LogConfig
  readonly nowWallMs: number
  readonly clock: Clock
  /** Records from this offset on may still be truncated, or belong to an open transaction. */
  readonly stableEndOffset: Offset
  /** All records below this offset were cleaned by an earlier run. */
  readonly cleanedEndOffset: Offset
}

export interface CleanableRange {
  /** Number of segments, from the log's start, that can be cleaned. It includes those that were cleaned before. */
  readonly segments: number
  /** The share of the range's bytes that was written since the last cleaning. */
  readonly dirtyRatio: number
  /** True if the ratio exceeds `min.cleanable.dirty.ratio`, or `max.compaction.lag.ms` has passed. */
  readonly isDue: boolean
}

const EMPTY_RANGE: CleanableRange = { segments: 0, dirtyRatio: 0, isDue: false }

/** The range never includes the active segment. */
export function findCleanableRange(
  segments: readonly TimestampedSegment[],
  limits: CleaningLimits,
): CleanableRange {
  const { config, stableEndOffset, cleanedEndOffset } = limits
  if (!config.cleanupPolicy.includes('compact')) return EMPTY_RANGE
  let count = 0
  let cleanBytes = 0
  let dirtyBytes = 0
  let isOverdue = false
  for (const segment of segments.slice(0, -1)) {
    const isDirty = segment.endOffset > cleanedEndOffset
    if (segment.endOffset > stableEndOffset) break
    if (isDirty && isWithinMinLag(segment, limits, config.minCompactionLagMs)) break
    count++
    if (isDirty) dirtyBytes += segment.sizeBytes
    else cleanBytes += segment.sizeBytes
    isOverdue ||= isDirty && exceedsMaxLag(segment, limits, config.maxCompactionLagMs)
  }
  if (dirtyBytes === 0) return { ...EMPTY_RANGE, segments: count }
  const dirtyRatio = dirtyBytes / (cleanBytes + dirtyBytes)
  return { segments: count, dirtyRatio, isDue: isOverdue || dirtyRatio > config.minCleanableDirtyRatio }
}

function isWithinMinLag(
  segment: TimestampedSegment,
  { nowWallMs, clock }: CleaningLimits,
  minLagMs: number,
): boolean {
  if (minLagMs <= 0) return false
  const youngestMs = segment.maxTimestamp >= 0 ? segment.maxTimestamp : segment.arrival.read(clock)
  return youngestMs > nowWallMs - minLagMs
}

function exceedsMaxLag(
  segment: TimestampedSegment,
  { nowWallMs, clock }: CleaningLimits,
  maxLagMs: number,
): boolean {
  if (maxLagMs < 0) return false
  const firstMs = segment.firstTimestamp()
  return nowWallMs - (firstMs >= 0 ? firstMs : segment.arrival.read(clock)) > maxLagMs
}
