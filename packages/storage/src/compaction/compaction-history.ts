/**
 * A log's compaction state, kept in a file beside its segments: when the last compaction ended, when the next tombstone
 * may be dropped, and up to which offset tombstones were dropped. Transaction markers count as tombstones here.
 *
 * Must not know: when the file is written (`Flusher`), how a log is compacted or replicated.
 * Invariants: every dropped tombstone lies below `droppedTombstonesEnd`, and the log has no value that a tombstone
 * below that offset deletes. If a follower's log ends below `droppedTombstonesEnd`, this holds for the records that it
 * has copied so far.
 */
import { NO_TIMESTAMP } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import { formatCheckpoint, parseCheckpoint, parseCount } from '../files/checkpoint-file.ts'

/** Plain data, so that a recovery in another thread can return it. */
export interface CompactionRecord {
  /** The time at which the last compaction ended; `NO_TIMESTAMP` if there was none. */
  readonly compactedAt: TimestampMs
  readonly droppedTombstonesEnd: Offset
  /** The time at which the first tombstone of the cleaned part may be dropped; `NO_TIMESTAMP` if it has none. */
  readonly nextHorizon: TimestampMs
}

export const NEVER_COMPACTED: CompactionRecord = {
  compactedAt: NO_TIMESTAMP,
  droppedTombstonesEnd: 0 as Offset,
  nextHorizon: NO_TIMESTAMP,
}

const COMPACTED_AT = 'compacted-at-ms'
const NEXT_HORIZON = 'next-delete-horizon-ms'
const DROPPED_TOMBSTONES_END = 'dropped-tombstones-end-offset'

/** @returns null when the file is damaged */
export function parseCompactionRecord(bytes: Buffer): CompactionRecord | null {
  const entries = parseCheckpoint(bytes, 2)
  if (entries === null) return null
  const numbers = new Map(entries.map(([name, value]) => [name!, parseCount(value!)]))
  const droppedTombstonesEnd = numbers.get(DROPPED_TOMBSTONES_END)
  if (droppedTombstonesEnd === undefined || droppedTombstonesEnd === null) return null
  const compactedAt = (numbers.get(COMPACTED_AT) ?? NO_TIMESTAMP) as TimestampMs
  const nextHorizon = (numbers.get(NEXT_HORIZON) ?? NO_TIMESTAMP) as TimestampMs
  return { compactedAt, nextHorizon, droppedTombstonesEnd: droppedTombstonesEnd as Offset }
}

export class CompactionHistory {
  #record: CompactionRecord
  #version = 0

  constructor(record: CompactionRecord) {
    this.#record = record
  }

  get compactedAt(): TimestampMs {
    return this.#record.compactedAt
  }

  get droppedTombstonesEnd(): Offset {
    return this.#record.droppedTombstonesEnd
  }

  get nextHorizon(): TimestampMs {
    return this.#record.nextHorizon
  }

  /** Rises with every change. Version 0 is the state that was read from the file. */
  get version(): number {
    return this.#version
  }

  format(): Buffer {
    const { compactedAt, droppedTombstonesEnd, nextHorizon } = this.#record
    const entries: [string, number][] = [[DROPPED_TOMBSTONES_END, droppedTombstonesEnd]]
    if (compactedAt >= 0) entries.push([COMPACTED_AT, compactedAt])
    if (nextHorizon >= 0) entries.push([NEXT_HORIZON, nextHorizon])
    return formatCheckpoint(entries)
  }

  onCompacted(compactedAt: TimestampMs, nextHorizon: TimestampMs): void {
    this.#change({ compactedAt, nextHorizon })
  }

  /** Raises `droppedTombstonesEnd`. The change must be durable before the tombstones are removed. */
  dropsTombstonesBelow(endOffset: Offset): void {
    if (endOffset > this.droppedTombstonesEnd) this.#change({ droppedTombstonesEnd: endOffset })
  }

  /** The log was emptied to start over. */
  onRestarted(): void {
    this.#change(NEVER_COMPACTED)
  }

  /**
   * Lowers `droppedTombstonesEnd` to the log's end. A leader appends new records from there on, and no tombstone among
   * them has been dropped.
   */
  onLeading(logEndOffset: Offset): void {
    if (this.droppedTombstonesEnd > logEndOffset) this.#change({ droppedTombstonesEnd: logEndOffset })
  }

  /**
   * Call this before appending records from a leader that has dropped its tombstones below `leadersEnd`.
   *
   * A log that ends below that offset may have copied a value earlier, when the leader's log was less compacted. The
   * tombstone that deletes this value may be dropped by now and would never arrive, so the log has to start over.
   * @returns whether the log may continue
   */
  mayFollow(leadersEnd: Offset, log: { readonly isEmpty: boolean; readonly endOffset: Offset }): boolean {
    const own = this.droppedTombstonesEnd
    const isBehind = log.endOffset < leadersEnd
    if (!log.isEmpty && isBehind && own < leadersEnd) return false
    // `own` may come from an earlier leader and lie past the log's end. It is safe to lower it: the log has not copied
    // the offsets past its end, so it can't have missed a tombstone among them.
    if (log.isEmpty || isBehind) this.#change({ droppedTombstonesEnd: leadersEnd })
    else if (own > log.endOffset) this.#change({ droppedTombstonesEnd: log.endOffset })
    return true
  }

  #change(changes: Partial<CompactionRecord>): void {
    const fields = Object.keys(changes) as (keyof CompactionRecord)[]
    if (fields.every((field) => changes[field] === this.#record[field])) return
    this.#record = { ...this.#record, ...changes }
    this.#version++
  }
}
