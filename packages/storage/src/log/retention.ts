/** Decides which segments retention removes, and by which rule. */
import { type Clock, type Logger, type Offset, type TimestampMs, sumField } from '@millrace/base'
import type { ArrivalTime } from '../segment/arrival-time.ts'
import type { LogConfig } from './log-config.ts'

export interface RetainedSegment {
  readonly sizeBytes: number
  readonly endOffset: Offset
  /** −1 if the segment has no timestamps. */
  readonly maxTimestamp: TimestampMs
  readonly arrival: Pick<ArrivalTime, 'read'>
}

export interface RetentionLimits {
  readonly config: LogConfig
  readonly nowWallMs: number
  readonly clock: Clock
  readonly highWatermark: Offset
  readonly logStartOffset: Offset
  /** True for local retention, where the records stay in remote storage. Old timestamps are then enough for a deletion. */
  readonly isLocal?: boolean
}

export type RetentionConfig = Pick<LogConfig, 'retentionMs' | 'retentionBytes'>

export type DeletionReason = 'retention.ms' | 'retention.bytes' | 'log start offset'

/**
 * Returns the rule that removes each deletable segment at the log's start. A segment is deletable if it lies below the
 * log start offset, has expired, or exceeds `retention.bytes`. It expires when both its newest timestamp and its arrival are older
 * than `retention.ms`. Segments above the high watermark stay. An active segment with records is deletable too, if they have all
 * expired or if `retention.bytes` is 0.
 * @throws DiskError
 */
export function findDeletionReasons(
  segments: readonly RetainedSegment[],
  limits: RetentionLimits,
): DeletionReason[] {
  const { config, highWatermark } = limits
  let excessBytes = config.retentionBytes < 0 ? 0 : sumField(segments, 'sizeBytes') - config.retentionBytes
  correctArrivalTimes(segments, limits)
  const reasons: DeletionReason[] = []
  for (const segment of segments) {
    const isActive = reasons.length === segments.length - 1
    if (segment.endOffset > highWatermark || (isActive && segment.sizeBytes === 0)) break
    const isExcess = hasDeletePolicy(config) && config.retentionBytes >= 0 && excessBytes >= segment.sizeBytes
    if (isBelowStart(segment, limits, isActive)) reasons.push('log start offset')
    else if (isExpired(segment, limits)) reasons.push('retention.ms')
    else if (isExcess) reasons.push('retention.bytes')
    else break
    excessBytes -= segment.sizeBytes
  }
  return reasons
}

/** Logs which segments are about to be removed and why, so that an operator can find out where records went. */
export function logSegmentDeletion(
  logger: Logger,
  directory: string,
  segments: readonly RetainedSegment[],
  reasons: readonly DeletionReason[],
  isLocal: boolean,
): void {
  const removed = segments.slice(0, reasons.length)
  const rule = [...new Set(reasons)].join(', ')
  const fields = {
    directory,
    segments: removed.length,
    bytes: sumField(removed, 'sizeBytes'),
    [isLocal ? 'localStartOffset' : 'logStartOffset']: removed.at(-1)!.endOffset,
    rule: isLocal ? rule.replaceAll('retention.', 'local.retention.') : rule,
  }
  logger.info(
    fields,
    isLocal
      ? 'the oldest segments of a tiered log were deleted from the local disk'
      : 'retention removed the oldest segments',
  )
}

function isBelowStart(
  segment: RetainedSegment,
  { logStartOffset }: RetentionLimits,
  isActive: boolean,
): boolean {
  return !isActive && segment.endOffset <= logStartOffset
}

function isExpired({ maxTimestamp, arrival }: RetainedSegment, limits: RetentionLimits): boolean {
  if (limits.isLocal !== true)
    return isPastRetention(maxTimestamp, limits) && isPastRetention(arrival.read(limits.clock), limits)
  const isDated = maxTimestamp >= 0 && maxTimestamp <= limits.nowWallMs
  return (
    expiresByTime(limits.config) &&
    isPastRetention(isDated ? maxTimestamp : arrival.read(limits.clock), limits)
  )
}

/** Reading corrects a time in the future. Otherwise each such segment would begin to age only when the one before it is deleted. */
function correctArrivalTimes(segments: readonly RetainedSegment[], limits: RetentionLimits): void {
  for (const { sizeBytes, maxTimestamp, arrival } of segments) {
    if (sizeBytes === 0 || !isPastRetention(maxTimestamp, limits)) return
    arrival.read(limits.clock)
  }
}

function isPastRetention(timestampMs: number, { config, nowWallMs }: RetentionLimits): boolean {
  return nowWallMs - timestampMs > config.retentionMs && expiresByTime(config)
}

export function expiresByTime(config: LogConfig): boolean {
  return hasDeletePolicy(config) && config.retentionMs >= 0
}

function hasDeletePolicy(config: LogConfig): boolean {
  return config.cleanupPolicy.includes('delete')
}
