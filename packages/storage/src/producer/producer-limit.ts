/**
 * Limits how many producers a log remembers. A client can make up any number of producer ids, and each entry stays for
 * a day, survives recovery, and is in every snapshot.
 */
import type { ProducerId } from '@millrace/base'
import type { ProducerEntry } from './producer-entry.ts'

export const PRODUCERS_MAX = 100_000
/** The share of producers evicted at once. Each eviction scans all entries, so it should happen rarely. */
const FORGOTTEN_SHARE = 0.25

/** Above the limit, evicts the producers that have been idle longest, as if they had expired. */
export function limitProducers(entries: Map<ProducerId, ProducerEntry>, producersMax = PRODUCERS_MAX): void {
  if (entries.size <= producersMax) return
  const lastOffsets = Float64Array.from(entries.values(), lastOffsetOf).sort()
  const oldestKept = lastOffsets[entries.size - Math.ceil(producersMax * (1 - FORGOTTEN_SHARE))]!
  for (const entry of entries.values()) {
    const isOld = lastOffsetOf(entry) < oldestKept
    if (isOld && entry.currentTxnFirstOffset < 0) entries.delete(entry.producerId)
  }
}

function lastOffsetOf({ batches }: ProducerEntry): number {
  return batches.at(-1)?.lastOffset ?? -1
}
