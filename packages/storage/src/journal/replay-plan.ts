/**
 * Compares the entries of one ticket (`journal-user.ts`) with their segment, and decides which a replay may write. Read-only.
 *
 * A ticket alone does not prove that its entries are the newest bytes. An older release ignores the journal and may have
 * written to the log, and the files of a copy may be from different moments.
 *
 * Must not know: journal files, checkpoints.
 * Invariant: no entry that may be written overlaps an intact batch that differs from it.
 */
import { BufferPool } from '@millrace/base'
import type { Disk, FileId, Offset } from '@millrace/base'
import { RecordBatchView } from '@millrace/record'
import { FileSuffix, parseSegmentFileName, segmentFileName } from '../files/file-name.ts'
import { fileSize, readFully, withFile } from '../files/transfer.ts'
import { scanBatches } from '../segment/batch-scan.ts'
import type { BatchVisitor } from '../segment/batch-scan.ts'
import type { JournalEntry } from './journal-format.ts'

export interface ReplayPlan {
  /** The prefix of the journal entries that can safely be written to the segment. */
  readonly writable: readonly JournalEntry[]
  /** Whether some bytes of the `writable` entries are missing from the segment. */
  readonly isLacking: boolean
  /** Why the remaining journal entries can't be written; null if there are none, or the log has deleted their records. */
  readonly obstacle: ReplayBlocker | null
}

export const ReplayBlocker = {
  noFolder: "the partition's directory is missing",
  noSegment: 'their segment is missing',
  hole: 'the records before them are missing',
  newer: 'the log has other records in their place',
  foreign: 'they have no ticket, and do not continue the log',
} as const
export type ReplayBlocker = (typeof ReplayBlocker)[keyof typeof ReplayBlocker]

export const NOTHING_TO_WRITE: ReplayPlan = { writable: [], isLacking: false, obstacle: null }

const POOLED_BYTES_MAX = 2 ** 20

/** @param entries the journal entries of one ticket, sorted by position in the segment. @throws DiskError */
export function planReplay(
  disk: Disk,
  directory: string,
  entries: readonly JournalEntry[],
  hasTicket: boolean,
): ReplayPlan {
  const { baseOffset } = entries[0]!
  const pathOf = (base: Offset): string => `${directory}/${segmentFileName(base, FileSuffix.log)}`
  const bases = disk.list(directory).flatMap(({ name }) => {
    const parsed = parseSegmentFileName(name)
    return parsed?.suffix === FileSuffix.log && parsed.stage === '' ? [parsed.baseOffset] : []
  })
  const later = bases.filter((base) => base > baseOffset)
  // Compaction can have replaced the segment only if it was rolled and its journal ticket has ended.
  const mayBeCompacted = !hasTicket && later.length > 0
  if (!bases.includes(baseOffset)) {
    const isExpired = later.length > 0 && later.length === bases.length
    return { ...NOTHING_TO_WRITE, obstacle: isExpired || mayBeCompacted ? null : ReplayBlocker.noSegment }
  }
  const nextBase = later.find((base) => fileSize(disk, pathOf(base)) > 0) ?? Infinity
  return withFile(disk, pathOf(baseOffset), 'read', (file) => {
    const segment = new SegmentComparer(disk, file)
    const { count, firstLacking, obstacle } = segment.compare(entries, nextBase)
    const plan = { writable: entries.slice(0, count), isLacking: firstLacking !== null, obstacle }
    // An older release ignores the journal, so it may have compacted the segment and left the ticket in place. Compaction moves
    // batches to earlier file positions, so the journal entries must not be written in that case.
    const lacking = later.length > 0 && firstLacking !== null ? entries[firstLacking]! : null
    if (hasTicket && lacking !== null && segment.hasOffsetAtEarlierPosition(lacking))
      return { ...NOTHING_TO_WRITE, obstacle: ReplayBlocker.newer }
    if (hasTicket) return plan
    if (obstacle === ReplayBlocker.newer)
      return { ...NOTHING_TO_WRITE, obstacle: mayBeCompacted ? null : obstacle }
    if (firstLacking === null || segment.isContinuedBy(entries.slice(firstLacking))) return plan
    return { ...NOTHING_TO_WRITE, obstacle: ReplayBlocker.foreign }
  })
}

/** @param entries sorted by position in the segment */
export function offsetRangeOf(entries: readonly JournalEntry[]): { firstOffset: Offset; endOffset: Offset } {
  const { baseOffset: firstOffset } = new RecordBatchView(entries[0]!.bytes)
  return { firstOffset, endOffset: (batchesOf(entries.at(-1)!).at(-1)!.lastOffset + 1) as Offset }
}

function batchesOf({ bytes }: JournalEntry): RecordBatchView[] {
  const batches = [new RecordBatchView(bytes)]
  while (batches.at(-1)!.end < bytes.length) batches.push(new RecordBatchView(bytes, batches.at(-1)!.end))
  return batches
}

class SegmentComparer {
  readonly #disk: Disk
  readonly #file: FileId
  readonly #size: number
  readonly #pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })

  constructor(disk: Disk, file: FileId) {
    this.#disk = disk
    this.#file = file
    this.#size = disk.size(file)
  }

  /** @returns how many journal entries can be written, the index of the first that is missing, and what blocks the rest */
  compare(
    entries: readonly JournalEntry[],
    nextBase: number,
  ): { count: number; firstLacking: number | null; obstacle: ReplayBlocker | null } {
    let size = this.#size
    let firstLacking: number | null = null
    let isScanned = false
    for (const [count, entry] of entries.entries()) {
      const { position, bytes } = entry
      if (position > size) return { count, firstLacking, obstacle: ReplayBlocker.hole }
      size = Math.max(size, position + bytes.length)
      const buffer = Buffer.allocUnsafe(bytes.length)
      const found = buffer.subarray(0, readFully(this.#disk, this.#file, buffer, position))
      if (found.equals(bytes)) continue
      // Scan for a conflicting batch only if a nonzero byte differs. Zeros are the usual result of a power loss.
      const differsAt: number = isScanned
        ? -1
        : found.findIndex((byte, at) => byte !== 0 && byte !== bytes[at])
      isScanned ||= differsAt >= 0
      const isReplaced = differsAt >= 0 && this.#hasConflictingBatchAt(position + differsAt, entry)
      if (isReplaced || offsetRangeOf([entry]).endOffset > nextBase)
        return { count, firstLacking, obstacle: ReplayBlocker.newer }
      firstLacking ??= count
    }
    return { count: entries.length, firstLacking, obstacle: null }
  }

  /**
   * Whether the segment has an intact batch that lies before the journal entry's file position, but already
   * reaches the entry's base offset.
   */
  hasOffsetAtEarlierPosition({ position, bytes }: JournalEntry): boolean {
    const { baseOffset } = new RecordBatchView(bytes)
    const start = this.#scan(0, position, Infinity, ({ lastOffset }) =>
      lastOffset >= baseOffset ? 'found' : null,
    )
    return this.#scan(start, position, 0, () => null) > start
  }

  /**
   * Whether the first journal entry is the successor of the segment's batch that ends at the entry's file position. Used when the
   * ticket file (see `journal-user.ts`) of the entries is missing.
   */
  isContinuedBy(entries: readonly JournalEntry[]): boolean {
    const { position, bytes, topicId } = entries[0]!
    const next = new RecordBatchView(bytes)
    // Entries without a topic id may come from a deleted topic of the same name, so check their sequence or timestamps.
    const isSameTopic = (last: RecordBatchView): boolean =>
      topicId !== null ||
      isNextInSequence(last, next) ||
      entries.flatMap(batchesOf).some(({ maxTimestamp }) => maxTimestamp >= last.maxTimestamp)
    let isContinued = false
    this.#scan(0, position, Infinity, (last, at) => {
      isContinued =
        at + last.sizeInBytes === position &&
        last.lastOffset + 1 === next.baseOffset &&
        last.partitionLeaderEpoch <= next.partitionLeaderEpoch &&
        isSameTopic(last)
      return null
    })
    return isContinued
  }

  /** Whether the segment has an intact batch at position `byte` that differs from the journal entry's batch there. */
  #hasConflictingBatchAt(byte: number, entry: JournalEntry): boolean {
    const start = this.#scan(0, this.#size, Infinity, (batch, at) =>
      at + batch.sizeInBytes > byte ? 'found' : null,
    )
    let isOther = false
    this.#scan(start, this.#size, 0, ({ crc, partitionLeaderEpoch }) => {
      const own = batchesOf(entry).find(({ position }) => entry.position + position === start)
      isOther = own?.crc !== crc || own.partitionLeaderEpoch !== partitionLeaderEpoch
      return 'compared'
    })
    return isOther
  }

  /** @returns the position at which the scan ended */
  #scan(from: number, to: number, verifyFrom: number, visit: BatchVisitor<string>): number {
    return scanBatches({ disk: this.#disk, file: this.#file, pool: this.#pool, from, to, verifyFrom }, visit)
      .end
  }
}

function isNextInSequence(last: RecordBatchView, next: RecordBatchView): boolean {
  return (
    next.producerId >= 0 &&
    next.producerId === last.producerId &&
    next.producerEpoch === last.producerEpoch &&
    next.baseSequence === last.baseSequence + last.lastOffsetDelta + 1
  )
}
