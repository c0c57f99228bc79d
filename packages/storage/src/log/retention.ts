/** Which segments a log need not keep any longer, and why: sizes and times in, rules out. */
import type { Logger, Offset, TimestampMs } from '@millrace/base'
import type { LogConfig } from './log-config.ts'

export interface RetainedSegment {
  readonly sizeBytes: number
  readonly endOffset: Offset
  /** −1 without any: what counts then is when its file was written, as in Kafka. */
  readonly maxTimestamp: TimestampMs
  /** Wall time. @throws DiskError */
  modifiedMs(): number
}

export interface RetentionLimits {
  readonly config: LogConfig
  readonly nowWallMs: number
  readonly highWatermark: Offset
  readonly logStartOffset: Offset
}

/** Why a segment goes: the keys of the topic, or its records lie below the log start offset. */
export type RetentionRule = 'retention.ms' | 'retention.bytes' | 'log start offset'

/**
 * Segments from the start of the log that fell out of it, each by the rule that says so: below the log start offset, all
 * older than `retention.ms`, or beyond `retention.bytes`. None above the high watermark. The last segment may be among
 * them, when it has records and all expired, or nothing is to be retained (`retention.bytes=0`).
 */
export function deletableSegments(
  segments: readonly RetainedSegment[],
  limits: RetentionLimits,
): RetentionRule[] {
  const { config, highWatermark } = limits
  let excessBytes = config.retentionBytes < 0 ? 0 : totalBytes(segments) - config.retentionBytes
  const rules: RetentionRule[] = []
  for (const segment of segments) {
    const isActive = rules.length === segments.length - 1
    if (segment.endOffset > highWatermark || (isActive && segment.sizeBytes === 0)) break
    const isExcess = deletes(config) && config.retentionBytes >= 0 && excessBytes >= segment.sizeBytes
    if (isBelowStart(segment, limits, isActive)) rules.push('log start offset')
    else if (isExpired(segment, limits) || isEmptiedBeforeExpired(segments, rules.length, limits))
      rules.push('retention.ms')
    else if (isExcess) rules.push('retention.bytes')
    else break
    excessBytes -= segment.sizeBytes
  }
  return rules
}

/** Tells the broker's log which segments go by these rules, before they do: somebody will ask where the records are. */
export function reportRemoval(
  logger: Logger,
  directory: string,
  segments: readonly RetainedSegment[],
  rules: readonly RetentionRule[],
): void {
  const removed = segments.slice(0, rules.length)
  const fields = {
    directory,
    segments: removed.length,
    bytes: totalBytes(removed),
    logStartOffset: removed.at(-1)!.endOffset,
    rule: [...new Set(rules)].join(', '),
  }
  logger.info(fields, 'retention removed the oldest segments')
}

function isBelowStart(
  segment: RetainedSegment,
  { logStartOffset }: RetentionLimits,
  isActive: boolean,
): boolean {
  return !isActive && segment.endOffset <= logStartOffset
}

function isExpired(segment: RetainedSegment, { config, nowWallMs }: RetentionLimits): boolean {
  if (!deletes(config) || config.retentionMs < 0) return false
  const youngestMs = segment.maxTimestamp >= 0 ? segment.maxTimestamp : segment.modifiedMs()
  return nowWallMs - youngestMs > config.retentionMs
}

/** A segment that compaction has emptied has no timestamp and a new file. It must not keep the expired ones behind it. */
function isEmptiedBeforeExpired(
  segments: readonly RetainedSegment[],
  index: number,
  limits: RetentionLimits,
): boolean {
  if (segments[index]!.maxTimestamp >= 0 || !limits.config.cleanupPolicy.includes('compact')) return false
  const next = segments.slice(index).find(({ maxTimestamp }) => maxTimestamp >= 0)
  return next !== undefined && isExpired(next, limits)
}

function deletes(config: LogConfig): boolean {
  return config.cleanupPolicy.includes('delete')
}

function totalBytes(segments: readonly RetainedSegment[]): number {
  let sum = 0
  for (const { sizeBytes } of segments) sum += sizeBytes
  return sum
}
