/** Writes the scrubber's progress, and the corruption that any reader of a log has found. */
import type { ScrubStatus } from '../../scrub/node-scrub.ts'
import { type Exposition, labelText } from './exposition.ts'
import { scrubMetrics } from './metric-table.ts'

export function writeScrubMetrics(out: Exposition, status: ScrubStatus): void {
  for (const count of ['found', 'repaired', 'unrepaired'] as const) {
    out.begin(scrubMetrics[count])
    for (const log of ['partitions', 'metadata'] as const)
      out.add(scrubMetrics[count], status[log][count], labelText({ log }))
  }
  const { partitions, pass } = status
  out.single(scrubMetrics.lost, partitions.lost)
  out.single(scrubMetrics.copiedBytes, partitions.copiedBytes)
  out.single(scrubMetrics.uncleanable, status.uncleanablePartitions)
  out.single(scrubMetrics.bytes, status.scrubbedBytes)
  out.single(scrubMetrics.progress, pass === null ? 1 : pass.doneBytes / Math.max(1, pass.totalBytes))
  out.single(scrubMetrics.skipped, status.skippedCount)
  out.single(scrubMetrics.age, status.ageMs / 1000)
  if (status.isEnabled) out.single(scrubMetrics.interval, status.intervalMs / 1000)
}
