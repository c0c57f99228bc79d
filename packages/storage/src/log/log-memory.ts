/**
 * What an open log knows and its files don't, so that another thread of the same process can go on where this one has stopped.
 *
 * Invariant: the files don't change between `carry` and `resume`, except by a clean close.
 */
import type { Offset, ProducerId } from '@millrace/base'
import type { CarriedCompaction, LogCompaction } from '../compaction/log-compaction.ts'
import type { DelayedRemoval } from '../files/delayed-removals.ts'
import type { LogComponents } from './log-components.ts'

/** It is cloneable. Times are on the monotonic clock, unless noted. */
export interface CarriedLog {
  /** The time of each remembered producer's last append. */
  readonly producers: ReadonlyMap<ProducerId, number>
  readonly activeSinceMs: number
  /** The wall time of the last append to each segment that has no timestamps, by base offset. */
  readonly appendTimes: ReadonlyMap<Offset, number>
  readonly unlinks: readonly DelayedRemoval[]
  readonly compaction: CarriedCompaction
}

export class LogMemory {
  readonly #parts: LogComponents
  readonly #compaction: LogCompaction

  constructor(parts: LogComponents, compaction: LogCompaction) {
    this.#parts = parts
    this.#compaction = compaction
  }

  /** Call this just before the log is closed. */
  carry(): CarriedLog {
    const { producers, appender, segments, dropped } = this.#parts
    const undated = segments.all.filter(({ appendedAtMs }) => appendedAtMs > -Infinity)
    return {
      producers: new Map(producers.table.entries.map((entry) => [entry.producerId, entry.lastSeenMs])),
      activeSinceMs: appender.activeSinceMs,
      appendTimes: new Map(undated.map(({ baseOffset, appendedAtMs }) => [baseOffset, appendedAtMs])),
      unlinks: dropped.pendingUnlinks.waiting,
      compaction: this.#compaction.carry(),
    }
  }

  /** Call this just after the log was opened. */
  resume(carried: CarriedLog): void {
    const { producers, appender, segments, dropped } = this.#parts
    // A snapshot may still list producers that have expired since it was written.
    const remembered = producers.table.entries.flatMap((entry) => {
      const lastSeenMs = carried.producers.get(entry.producerId)
      return lastSeenMs === undefined ? [] : { ...entry, lastSeenMs }
    })
    producers.table.replaceAll(remembered)
    appender.activeSinceMs = carried.activeSinceMs
    for (const segment of segments.all)
      segment.appendedAtMs = carried.appendTimes.get(segment.baseOffset) ?? -Infinity
    for (const { path, dueMs } of carried.unlinks) dropped.pendingUnlinks.add(path, dueMs)
    this.#compaction.resume(carried.compaction)
  }
}
