/** Decides which segments retention removes, and by which rule. */
import { type Logger, type Offset, type TimestampMs, sumField } from '@millrace/base'
import type { LogConfig } from './log-config.ts'

export interface RetainedSegment {
  readonly sizeBytes: number
  readonly endOffset: Offset
  /** −1 if the segment has no timestamps. The file's modification time is then used, as in Kafka. */
  readonly maxTimestamp: TimestampMs
  /** @throws DiskError */
  modifiedMs(): number
}

export interface RetentionLimits {
  readonly config: LogConfig
  readonly nowWallMs: number
  readonly highWatermark: Offset
  readonly logStartOffset: Offset
  /** True for local retention, where the records stay in remote storage. Future timestamps then don't block deletion. */
  readonly isLocal?: boolean
  /** How far the clock that sets file modification times is behind the cluster's time. Default 0. */
  readonly machineBehindMs?: number
}

export type RetentionConfig = Pick<LogConfig, 'retentionMs' | 'retentionBytes'>

export type DeletionReason = 'retention.ms' | 'retention.bytes' | 'log start offset'

/**
 * Returns the rule that removes each deletable segment at the log's start. A segment is deletable if it lies below the
 * log start offset, is entirely older than `retention.ms`, or exceeds `retention.bytes`. Segments above the high
 * watermark stay. An active segment with records is deletable too, if they have all expired or if `retention.bytes` is
 * 0.
 * @param confirmsExpiry is asked about each segment that has expired by its `maxTimestamp`
 */
export function findDeletionReasons<Kept extends RetainedSegment>(
  segments: readonly Kept[],
  limits: RetentionLimits,
  confirmsExpiry: (segment: Kept, oldestMs: number) => boolean = () => true,
): DeletionReason[] {
  const { config, highWatermark } = limits
  let excessBytes = config.retentionBytes < 0 ? 0 : sumField(segments, 'sizeBytes') - config.retentionBytes
  const hasExpired = (segment: Kept): boolean =>
    isExpired(segment, limits) &&
    (limits.isLocal === true || confirmsExpiry(segment, limits.nowWallMs - config.retentionMs))
  const reasons: DeletionReason[] = []
  for (const segment of segments) {
    const isActive = reasons.length === segments.length - 1
    if (segment.endOffset > highWatermark || (isActive && segment.sizeBytes === 0)) break
    const isExcess = hasDeletePolicy(config) && config.retentionBytes >= 0 && excessBytes >= segment.sizeBytes
    if (isBelowStart(segment, limits, isActive)) reasons.push('log start offset')
    else if (hasExpired(segment) || blocksExpiredSegment(segments, reasons.length, limits))
      reasons.push('retention.ms')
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

function isExpired(segment: RetainedSegment, limits: RetentionLimits): boolean {
  const { config, nowWallMs, isLocal, machineBehindMs = 0 } = limits
  if (!expiresByTime(config)) return false
  const isDated = segment.maxTimestamp >= 0 && !(isLocal === true && segment.maxTimestamp > nowWallMs)
  const youngestMs = isDated ? segment.maxTimestamp : segment.modifiedMs() + machineBehindMs
  return isPastRetention(youngestMs, config, nowWallMs)
}

/** Whether `retention.ms` deletes a segment whose newest record has this time. */
export function isPastRetention(timestampMs: number, config: LogConfig, nowWallMs: number): boolean {
  return nowWallMs - timestampMs > config.retentionMs && expiresByTime(config)
}

function expiresByTime(config: LogConfig): boolean {
  return hasDeletePolicy(config) && config.retentionMs >= 0
}

/**
 * Whether compaction has emptied this segment, and the next segment with timestamps has expired. An emptied segment has
 * no timestamp and a new file, so it looks young. It would otherwise block the deletion of the expired segments after
 * it.
 */
function blocksExpiredSegment(
  segments: readonly RetainedSegment[],
  index: number,
  limits: RetentionLimits,
): boolean {
  if (segments[index]!.maxTimestamp >= 0 || !limits.config.cleanupPolicy.includes('compact')) return false
  const next = segments.slice(index).find(({ maxTimestamp }) => maxTimestamp >= 0)
  return next !== undefined && isExpired(next, limits)
}

function hasDeletePolicy(config: LogConfig): boolean {
  return config.cleanupPolicy.includes('delete')
}
