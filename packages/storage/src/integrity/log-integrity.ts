/**
 * Tracks the corrupt ranges of an open log, and keeps reads out of them.
 *
 * A log with a corruption listener stays in service when a read finds corruption. Its offsets, producers and transactions are in
 * memory, so only the corrupt range is unreadable until it is repaired. A log without a listener is marked as corrupt as a whole
 * (`Log.corruption`).
 *
 * Owns: the known ranges. Must not know: how a range is located or repaired.
 * Invariant: if there is a listener, each batch that a read returns was just verified, was appended within the last two
 * seconds, or is trusted by `TrustedReads`.
 */
import { type BatchBoundary, DiskError, type Offset } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import type { Corruption } from '../files/corruption.ts'
import { withFile } from '../files/transfer.ts'
import type { LogComponents } from '../log/log-components.ts'
import type { VerifiedRange, ReadLimits } from '../log/log-reader.ts'
import { ReadHints } from '../log/read-hints.ts'
import type { Segment } from '../segment/segment.ts'
import { findIndexedBoundary, tolerateBadBlocks, verifyBatches } from './segment-verifier.ts'
import type { FileToVerify } from './segment-verifier.ts'
import { RANGE_BYTES_MIN, RECENTLY_VERIFIED_MS, TrustedReads } from './trusted-reads.ts'

/** A byte range of a segment file that has no intact batch, and the offsets that it should hold. */
export interface CorruptRange extends Corruption {
  /** The segment that contains the range. Null if the range stands for segment files that are missing at the start of the log. */
  readonly segment: Segment | null
  /** Infinity if it is unknown how long the file was. */
  readonly endPosition: number
  /** Infinity if it is unknown where the log ended. */
  readonly endOffset: Offset
}

/** The most corrupt ranges tracked per log. Any others are rediscovered after some have been repaired. */
const RANGES_MAX = 1000
const NO_APPEND = { atMs: -Infinity, offset: 0 }
const OPEN_FILE_READ_BYTES_MAX = 2 ** 20
export const STALE_SEGMENT_REASON = 'the file is larger than compaction left it'

export class LogIntegrity {
  readonly parts: LogComponents
  readonly #hints = new ReadHints()
  /** Created by the first large read, because most logs of a large broker are idle. */
  #trusted: TrustedReads | null = null
  #staleSegments: readonly Segment[] = []
  #onCorruption: ((offset: Offset) => void) | null = null
  #ranges: readonly CorruptRange[] = []
  /** The flusher's truncation counter as last seen. When it changes, the corrupt ranges and read hints are discarded. */
  #generation = 0
  /** The times and offsets of two sampled appends, used to tell which batches are younger than `RECENTLY_VERIFIED_MS`. */
  #olderAppend = NO_APPEND
  #newerAppend = NO_APPEND

  constructor(parts: LogComponents) {
    this.parts = parts
  }

  /** @param onCorruption called with the offset at which corruption is suspected */
  setCorruptionListener(onCorruption: (offset: Offset) => void): void {
    const { log, segments, compactions } = this.parts
    this.#onCorruption = onCorruption
    if (log.corruption !== null) return
    this.#staleSegments = segments.all.slice(0, -1).filter((segment) => compactions.hasGrown(segment))
    for (const { baseOffset } of this.#staleSegments) onCorruption(baseOffset)
  }

  /** Whether the segment file seems to predate its last compaction, so that it may contain keys deleted since. */
  isStaleSegment(segment: Segment | null): boolean {
    return (
      segment !== null && this.#staleSegments.includes(segment) && this.parts.compactions.hasGrown(segment)
    )
  }

  /** Stops treating a stale (pre-compaction) segment as corrupt, and serves it unrepaired. */
  acceptStaleSegment(range: CorruptRange): void {
    this.parts.compactions.onResized(range.segment!)
    this.removeCorruptRange(range)
  }

  /** Reads intact batches through the open descriptor, even if the file was deleted or replaced. @throws DiskError */
  readOpenFile(segment: Segment, offset: Offset, endOffset: Offset): Buffer {
    const batches: Buffer[] = []
    const visit = ({ bytes, position, end }: RecordBatchView): void =>
      void batches.push(Buffer.from(bytes.subarray(position, end)))
    const isAsWritten = segment.isOpen && this.parts.options.disk.size(segment.file) === segment.writtenBytes
    if (isAsWritten && !this.isStaleSegment(segment)) {
      const source = this.#fileToVerify(segment)
      const from = findIndexedBoundary(source, segment.offsetIndex, offset)
      verifyBatches(source, from, { offset, endOffset, maxBytes: OPEN_FILE_READ_BYTES_MAX, visit })
    }
    return Buffer.concat(batches)
  }

  /**
   * Detects that a corrupt file was replaced with an intact one while open. Call it after a scan, which opens the file by name,
   * has found `offset` intact. If a read through the open descriptor still fails, the file was replaced.
   * @returns null if the file was not replaced. `isShort` means that the new file lacks later appends. @throws DiskError
   */
  detectRestoredFile(offset: Offset): { readonly isShort: boolean; readonly endOffset: Offset } | null {
    const {
      segments,
      options: { disk },
    } = this.parts
    const segment = segments.all[segments.floorIndex(offset)]!
    const { writtenEndOffset: endOffset, writtenBytes, logPath } = segment
    if (offset >= endOffset || this.ranges.some((range) => range.segment === segment)) return null
    const read = this.verifyRead(segment, { offset, endOffset, maxBytes: 0 })
    if (read === null || !('reason' in read)) return null
    return { isShort: withFile(disk, logPath, 'read', (file) => disk.size(file)) < writtenBytes, endOffset }
  }

  /** @returns false if the log has no corruption listener */
  reportCorruption(offset: Offset): boolean {
    this.#trusted?.distrustAll()
    this.#onCorruption?.(offset)
    return this.#onCorruption !== null
  }

  /** Whether the log was opened after a clean shutdown, so that its recovery point is known to be its end. */
  get wasClosedCleanly(): boolean {
    return this.parts.options.cleanShutdown
  }

  /** The known corrupt ranges, in ascending order of offset. */
  get ranges(): readonly CorruptRange[] {
    const { flusher, segments } = this.parts
    if (this.#generation !== flusher.generation) {
      this.#generation = flusher.generation
      this.#hints.clear()
      this.#ranges = []
    }
    if (this.#ranges.length === 0) return this.#ranges
    return (this.#ranges = this.#ranges.filter(
      ({ segment }) => segment === null || segments.all[segments.floorIndex(segment.baseOffset)] === segment,
    ))
  }

  addCorruptRange(range: CorruptRange): void {
    this.#trusted?.distrustAll()
    const others = this.ranges.filter(({ offset }) => offset < range.offset || offset >= range.endOffset)
    this.#ranges = [...others.slice(0, RANGES_MAX - 1), range].toSorted((a, b) => a.offset - b.offset)
  }

  /** Records that the batches from offset `from` up to `end` are intact, and forgets the corrupt ranges among them. */
  onVerified(segment: Segment, from: Offset, end: BatchBoundary): void {
    this.#ranges = this.ranges.filter(({ offset }) => offset < from || offset >= end.offset)
    this.#hints.add(end.offset, segment, end.position)
  }

  /** Call this after a repair has changed the range's bytes. A later scan finds whatever is still corrupt. */
  removeCorruptRange(range: CorruptRange): void {
    this.#ranges = this.ranges.filter(({ offset }) => offset !== range.offset)
  }

  beforeAppend(): void {
    const { options, segments } = this.parts
    const atMs = options.clock.monoMs()
    if (atMs - this.#newerAppend.atMs < RECENTLY_VERIFIED_MS / 2) return
    this.#olderAppend = this.#newerAppend
    this.#newerAppend = { atMs, offset: segments.active.endOffset }
  }

  /** Runs `write`, which appends to the active segment's file. */
  aroundAppend(active: Segment, write: () => void): void {
    if (this.#trusted === null) write()
    else this.#trusted.aroundAppend(active, write)
  }

  /** A batch boundary at or before `offset`, with no known corrupt range in between. */
  findBatchBoundary(source: FileToVerify, segment: Segment, offset: Offset): BatchBoundary {
    const range = this.ranges.findLast((each) => each.segment === segment && each.offset <= offset)
    if (range !== undefined && offset < range.endOffset) return range
    const position = this.#hints.find(offset, segment)
    if (position >= 0) return { position, offset }
    const indexed = findIndexedBoundary(source, segment.offsetIndex, offset)
    if (range === undefined || indexed.offset >= range.endOffset) return indexed
    return { position: range.endPosition, offset: range.endOffset }
  }

  /** Verifies the batches that a read would return. @returns null if no verification is needed. @throws DiskError */
  verifyRead(segment: Segment, limits: ReadLimits): VerifiedRange | Corruption | null {
    const isLarge = limits.maxBytes >= RANGE_BYTES_MIN && segment.writtenBytes >= RANGE_BYTES_MIN
    return this.#verify(segment, limits, isLarge)
  }

  /** Call this before the segment's bytes from `position` on are loaded from the disk. */
  beforeLoad(segment: Segment, position: number): void {
    this.#trusted?.forgetFrom(segment, position)
  }

  #verify(segment: Segment, limits: ReadLimits, mayTrust: boolean): VerifiedRange | Corruption | null {
    const { offset, endOffset, maxBytes } = limits
    if (this.#onCorruption === null || this.#isRecentlyAppended(offset)) return null
    if (this.isStaleSegment(segment))
      return { path: segment.logPath, position: 0, offset: segment.baseOffset, reason: STALE_SEGMENT_REASON }
    const trusted = mayTrust && this.ranges.length === 0 ? this.#trustedReads() : null
    const stamp = trusted?.stampOf(segment)
    const known = trusted?.find(segment, limits, stamp!) ?? null
    if (known !== null) return known
    const source = this.#fileToVerify(segment)
    const from = this.findBatchBoundary(source, segment, offset)
    let hasEmpty = false
    let firstOffset: Offset | null = null
    const visit = ({ baseOffset, recordCount }: RecordBatchView): void => {
      firstOffset ??= baseOffset
      hasEmpty ||= recordCount === 0
    }
    const { position, end, problem } = verifyBatches(source, from, { offset, endOffset, maxBytes, visit })
    if (problem !== null) this.#trusted?.distrustAll()
    if (problem !== null && end.offset <= Math.max(offset, segment.baseOffset))
      return { ...end, path: segment.logPath, reason: problem }
    this.#hints.add(end.offset, segment, end.position)
    if (problem === null && !hasEmpty && firstOffset !== null)
      trusted?.onVerified(segment, { start: { position, offset: firstOffset }, end, stamp: stamp! }, maxBytes)
    const fits = !hasEmpty && end.offset <= endOffset && end.position - position <= maxBytes
    return {
      position,
      endOffset: Math.min(endOffset, end.offset) as Offset,
      endPosition: fits ? end.position : null,
    }
  }

  /** Null if the log has no memory for verified ranges, or the system can't tell what is in the page cache. */
  #trustedReads(): TrustedReads | null {
    const { disk, verifiedRanges } = this.parts.options
    if (disk.pages === undefined || verifiedRanges === undefined) return null
    return (this.#trusted ??= new TrustedReads(this.parts, disk.pages, verifiedRanges, (offset) =>
      this.#isRecentlyAppended(offset),
    ))
  }

  /** Verifies the batches that a timestamp search read, because corruption could hide the match. @throws DiskError */
  requireIntact(segment: Segment, offset: Offset, endOffset: Offset): void {
    const intact =
      offset < endOffset ? this.#verify(segment, { offset, endOffset, maxBytes: Infinity }, false) : null
    if (intact === null || ('endOffset' in intact && intact.endOffset >= endOffset)) return
    this.reportCorruption('reason' in intact ? intact.offset : intact.endOffset)
    throw new DiskError('EIO', segment.logPath, 'corrupt records in')
  }

  /**
   * Whether it is safe to truncate the log to `offset`. A truncation has to read some of the batches below `offset`. If one of
   * them were corrupt, the truncation would cut the log at that batch, and so remove committed records.
   * @throws DiskError
   */
  mayTruncateTo(offset: Offset): boolean {
    const { log, segments, producers } = this.parts
    const isPartial = offset > log.logStartOffset && offset < log.logEndOffset
    if (this.#onCorruption === null || !isPartial || log.corruption !== null) return true
    const last = (offset - 1) as Offset
    const segment = segments.all[segments.floorIndex(last)]!
    const source = this.#fileToVerify(segment)
    // Verify a closed segment from its start, because truncation rescans it instead of trusting its indexes.
    const readFrom = segment === segments.active ? Math.min(last, producers.replayStartOffset(offset)) : 0
    const from = findIndexedBoundary(source, segment.offsetIndex, readFrom as Offset)
    const { end, problem } = verifyBatches(source, from, { endOffset: offset, maxBytes: Infinity })
    if (problem === null || end.offset >= offset) return true
    this.reportCorruption(end.offset)
    return false
  }

  #isRecentlyAppended(offset: Offset): boolean {
    const { atMs } =
      offset >= this.#newerAppend.offset
        ? this.#newerAppend
        : offset >= this.#olderAppend.offset
          ? this.#olderAppend
          : NO_APPEND
    return this.#ranges.length === 0 && this.parts.options.clock.monoMs() - atMs < RECENTLY_VERIFIED_MS
  }

  #fileToVerify({ file, baseOffset, writtenBytes, writtenEndOffset }: Segment): FileToVerify {
    const { options, epochs } = this.parts
    const end = { position: writtenBytes, offset: writtenEndOffset }
    return { disk: tolerateBadBlocks(options.disk), file, epochs, baseOffset, end }
  }
}
