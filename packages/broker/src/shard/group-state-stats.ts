/** Sums the state store statistics in a group's commit metadata. That metadata is untrusted, so the result's size is capped. */
import type { StateStatistics } from '@millrace/protocol'

/** The most stores that a run can have, including the internal ones. */
const STORES_MAX = 32

export interface GroupStateStats {
  readonly group: string
  readonly stores: Map<string, { keys: number; bytes: number }>
  /** The lowest event time of all partitions, in milliseconds since 1970; null if none has one. */
  eventTime: number | null
  late: number
  /** In a scheduler, the earliest due time of all partitions; null if nothing is scheduled. */
  nextDueAt: number | null
  /** The number of partitions that are being restored. */
  restoring: number
  /** The lowest restore progress of any partition, in percent; 100 if no partition is being restored. */
  restorePercent: number
}

export function emptyGroupStats(group: string): GroupStateStats {
  return {
    group,
    stores: new Map(),
    eventTime: null,
    late: 0,
    nextDueAt: null,
    restoring: 0,
    restorePercent: 100,
  }
}

/** @param hasMembers false for an empty group, whose restore progress is stale and is ignored */
export function addPartitionStats(sum: GroupStateStats, stats: StateStatistics, hasMembers: boolean): void {
  const { stores, eventTime, late, restorePercent } = stats
  for (const { name, keys, bytes } of stores) {
    const known = sum.stores.get(name)
    if (known === undefined && sum.stores.size === STORES_MAX) continue
    sum.stores.set(name, { keys: keys + (known?.keys ?? 0), bytes: bytes + (known?.bytes ?? 0) })
  }
  if (eventTime !== null) sum.eventTime = Math.min(eventTime, sum.eventTime ?? eventTime)
  sum.late += late
  if (restorePercent === null || !hasMembers) return
  sum.restoring++
  sum.restorePercent = Math.min(sum.restorePercent, restorePercent)
}
