/**
 * A log's compaction state, kept in a file beside its segments: when the last compaction ended, when the next tombstone
 * may be dropped, and up to which offset tombstones were dropped. Transaction markers count as tombstones here. The file
 * also has the `DeletedTail`, of any log.
 *
 * Must not know: when the file is written (`Flusher`), how a log is compacted or replicated.
 * Invariants: every dropped tombstone lies below `droppedTombstonesEnd`, and the log has no value that a tombstone
 * below that offset deletes. If a follower's log ends below `droppedTombstonesEnd`, this holds for the records that it
 * has copied so far.
 */
import { NO_TIMESTAMP } from '@millrace/base'
import type { Disk, Offset, TimestampMs } from '@millrace/base'
import { COMPACTION_CHECKPOINT } from '../files/file-name.ts'
import {
  COPY_SUFFIX,
  formatMirroredCheckpoint,
  type MirroredFormat,
  readMirroredCheckpoint,
} from '../files/mirrored-checkpoint.ts'
import type { SegmentState } from '../segment/segment.ts'

/** The end of what was deleted from a log's start, as far as it held only transaction markers and aborted records. */
export interface DeletedTail {
  readonly startOffset: Offset
  /** From here on, it held only markers. */
  readonly markersStartOffset: Offset
  /** The log start offset after the deletion. */
  readonly endOffset: Offset
}

/** The persisted compaction state. It is plain data, so that log recovery can return it from a worker thread. */
export interface CompactionState {
  /** The time at which the last compaction ended; `NO_TIMESTAMP` if there was none. */
  readonly compactedAt: TimestampMs
  readonly droppedTombstonesEnd: Offset
  /** The same without transaction markers. Undefined if it is equal or unknown. */
  readonly deletedKeysEnd?: Offset | undefined
  readonly deletedTail?: DeletedTail | undefined
  /** The earliest delete horizon of any tombstone in the cleaned segments; `NO_TIMESTAMP` if there is no tombstone. */
  readonly nextHorizon: TimestampMs
  /** The sizes of the cleaned segments, by `segmentSizeKey`. Used to detect a file reverted to an older version. */
  readonly segmentSizes?: ReadonlyMap<string, number> | undefined
  /** The status of the checkpoint file and its mirror copy when loaded. Unless both are intact, the next flush rewrites them. */
  readonly files?: { readonly sequence: number; readonly areIntact: boolean }
}

export const NEVER_COMPACTED: CompactionState = {
  compactedAt: NO_TIMESTAMP,
  droppedTombstonesEnd: 0 as Offset,
  nextHorizon: NO_TIMESTAMP,
}

const COMPACTED_AT = 'compacted-at-ms'
const NEXT_HORIZON = 'next-delete-horizon-ms'
const DROPPED_TOMBSTONES_END = 'dropped-tombstones-end-offset'
const DELETED_KEYS_END = 'deleted-keys-end-offset'
const DELETED_TAIL = [
  'deleted-tail-start-offset',
  'deleted-markers-start-offset',
  'deleted-tail-end-offset',
] as const
const SEGMENT_BYTES = 'segment-bytes'

const FORMAT: MirroredFormat = { fieldCount: 2, isEntryKept: false }

export const COMPACTION_FILES: readonly string[] = [
  COMPACTION_CHECKPOINT,
  COMPACTION_CHECKPOINT + COPY_SUFFIX,
]

type SegmentSize = Pick<SegmentState, 'baseOffset' | 'endOffset' | 'sizeBytes'>

function segmentSizeKey({ baseOffset, endOffset }: SegmentSize): string {
  return `${SEGMENT_BYTES}-${baseOffset}-${endOffset}`
}

/** A log without an intact file counts as never compacted. @throws DiskError */
export function readCompactionState(disk: Disk, directory: string): CompactionState {
  const { entries, sequence, isVerified, badPaths } = readMirroredCheckpoint(
    disk,
    `${directory}/${COMPACTION_CHECKPOINT}`,
    FORMAT,
  )
  const numbers = new Map(entries?.map(([name, value]) => [name!, Number(value)]))
  const sizes = [...numbers].filter(([name]) => name.startsWith(SEGMENT_BYTES))
  const [startOffset, markersStartOffset, endOffset] = DELETED_TAIL.map((name) => numbers.get(name))
  return {
    ...(endOffset !== undefined && {
      deletedTail: { startOffset, markersStartOffset, endOffset } as DeletedTail,
    }),
    ...(sizes.length > 0 && { segmentSizes: new Map(sizes) }),
    compactedAt: (numbers.get(COMPACTED_AT) ?? NO_TIMESTAMP) as TimestampMs,
    nextHorizon: (numbers.get(NEXT_HORIZON) ?? NO_TIMESTAMP) as TimestampMs,
    droppedTombstonesEnd: (numbers.get(DROPPED_TOMBSTONES_END) ?? 0) as Offset,
    deletedKeysEnd: numbers.get(DELETED_KEYS_END) as Offset | undefined,
    files: { sequence, areIntact: isVerified && badPaths.length === 0 },
  }
}

export class CompactionHistory {
  #state: CompactionState
  #version: number

  constructor(state: CompactionState) {
    this.#state = state
    this.#version = state.files?.areIntact === false ? 1 : 0
  }

  get compactedAt(): TimestampMs {
    return this.#state.compactedAt
  }

  get droppedTombstonesEnd(): Offset {
    return this.#state.droppedTombstonesEnd
  }

  get deletedKeysEnd(): Offset {
    return Math.min(this.#state.deletedKeysEnd ?? Infinity, this.droppedTombstonesEnd) as Offset
  }

  get deletedTail(): DeletedTail | undefined {
    return this.#state.deletedTail
  }

  get nextHorizon(): TimestampMs {
    return this.#state.nextHorizon
  }

  /** Incremented on every change. 0 means that the state still matches the checkpoint files as they were loaded. */
  get version(): number {
    return this.#version
  }

  serialize(): Buffer {
    const {
      compactedAt,
      droppedTombstonesEnd,
      nextHorizon,
      deletedTail: tail,
      segmentSizes = [],
    } = this.#state
    const entries: [string, number][] = [[DROPPED_TOMBSTONES_END, droppedTombstonesEnd]]
    if (this.deletedKeysEnd < droppedTombstonesEnd) entries.push([DELETED_KEYS_END, this.deletedKeysEnd])
    if (tail !== undefined)
      entries.push(
        [DELETED_TAIL[0], tail.startOffset],
        [DELETED_TAIL[1], tail.markersStartOffset],
        [DELETED_TAIL[2], tail.endOffset],
      )
    if (compactedAt >= 0) entries.push([COMPACTED_AT, compactedAt])
    if (nextHorizon >= 0) entries.push([NEXT_HORIZON, nextHorizon])
    return formatMirroredCheckpoint(
      [...entries, ...segmentSizes],
      FORMAT,
      (this.#state.files?.sequence ?? 0) + this.#version,
    )
  }

  onCompacted(compactedAt: TimestampMs, nextHorizon: TimestampMs): void {
    this.#update({ compactedAt, nextHorizon })
  }

  /**
   * Call after `onCompacted`. The sizes reveal a segment file that was reverted to an older version, which could bring back
   * deleted keys. A log that never had tombstones doesn't run that risk, so its sizes are not recorded.
   */
  recordSegmentSizes(cleaned: readonly SegmentSize[]): void {
    if (this.droppedTombstonesEnd === 0 && this.nextHorizon < 0) return
    this.#update({ segmentSizes: new Map(cleaned.map((each) => [segmentSizeKey(each), each.sizeBytes])) })
  }

  /** Whether the segment is larger than the last compaction left it. */
  hasGrown(segment: SegmentSize): boolean {
    return segment.sizeBytes > (this.#state.segmentSizes?.get(segmentSizeKey(segment)) ?? Infinity)
  }

  /** Updates a segment's recorded size if a repair or a compaction has made the segment larger. */
  onResized(segment: SegmentSize): void {
    if (!this.hasGrown(segment)) return
    this.#update({
      segmentSizes: new Map(this.#state.segmentSizes).set(segmentSizeKey(segment), segment.sizeBytes),
    })
  }

  /** Forgets the sizes of truncated segments, because the copies refetched from the leader may be larger. */
  onTruncated(endOffset: Offset): void {
    const sizes = [...(this.#state.segmentSizes ?? [])]
    const kept = sizes.filter(([name]) => Number(name.split('-').at(-1)) <= endOffset)
    if (kept.length < sizes.length) this.#update({ segmentSizes: new Map(kept) })
  }

  /**
   * Raises `droppedTombstonesEnd` and `deletedKeysEnd`. The change must be durable before the tombstones are removed.
   * @returns whether either has risen
   */
  markTombstonesDropped(endOffset: Offset, deletedKeysEnd: Offset = endOffset): boolean {
    if (endOffset <= this.droppedTombstonesEnd && deletedKeysEnd <= this.deletedKeysEnd) return false
    this.#update({
      droppedTombstonesEnd: Math.max(endOffset, this.droppedTombstonesEnd) as Offset,
      deletedKeysEnd: Math.max(deletedKeysEnd, this.deletedKeysEnd) as Offset,
    })
    return true
  }

  onStartDeleted(deletedTail: DeletedTail): void {
    this.#update({ deletedTail })
  }

  onLogReset(): void {
    this.#update({
      ...NEVER_COMPACTED,
      segmentSizes: undefined,
      deletedKeysEnd: undefined,
      deletedTail: undefined,
    })
  }

  /** Caps `droppedTombstonesEnd` at the log end offset, so that it doesn't cover records that the new leader appends. */
  onBecomeLeader(logEndOffset: Offset): void {
    if (this.droppedTombstonesEnd > logEndOffset) this.#update({ droppedTombstonesEnd: logEndOffset })
  }

  /**
   * Call this before appending records from a leader that has dropped its tombstones below `leaderDroppedEnd`.
   *
   * A follower whose log ends below that offset may hold a value whose tombstone it will now never receive.
   * @returns false if the follower must therefore truncate its log fully and fetch it again
   */
  tryFollowLeader(
    leaderDroppedEnd: Offset,
    log: { readonly isEmpty: boolean; readonly endOffset: Offset },
    leaderDeletedKeysEnd: Offset = leaderDroppedEnd,
  ): boolean {
    const localDroppedEnd = this.droppedTombstonesEnd
    const isBehind = log.endOffset < leaderDroppedEnd
    if (!log.isEmpty && isBehind && localDroppedEnd < leaderDroppedEnd) return false
    // The local `droppedTombstonesEnd` may come from an earlier leader and exceed the log end offset. Lowering it is safe: the
    // follower can't have missed a tombstone at offsets that it has not fetched yet.
    if (log.isEmpty || isBehind)
      this.#update({
        droppedTombstonesEnd: leaderDroppedEnd,
        deletedKeysEnd: leaderDeletedKeysEnd < leaderDroppedEnd ? leaderDeletedKeysEnd : undefined,
      })
    else if (localDroppedEnd > log.endOffset) this.#update({ droppedTombstonesEnd: log.endOffset })
    return true
  }

  #update(changes: Partial<CompactionState>): void {
    const fields = Object.keys(changes) as (keyof CompactionState)[]
    if (fields.every((field) => changes[field] === this.#state[field])) return
    this.#state = { ...this.#state, ...changes }
    this.#version++
  }
}
