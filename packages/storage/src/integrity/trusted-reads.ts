/**
 * Saves a log's large reads from verifying batches on the shard's thread. It remembers what was verified, for the next reader,
 * and has another thread verify what the same reader will ask for next. No read waits for that thread, which may be stuck
 * behind fsyncs: a read that finds nothing here verifies its batches itself.
 *
 * Owns: the log's one pending verification. Must not know: corrupt ranges, readers.
 * Invariant: a range is trusted for as long as a new batch is, and only while it is in the page cache and no other program is known to
 * have written to its file.
 * A read returns the same batches as without this class.
 */
import type { BatchBoundary, Offset, PageCache } from '@millrace/base'
import { RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { catchDiskError } from '../files/disk-step.ts'
import type { LogComponents } from '../log/log-components.ts'
import type { ReadLimits, VerifiedRange } from '../log/log-reader.ts'
import type { Segment } from '../segment/segment.ts'
import type { IntactRange, VerificationStamp, VerifiedRanges } from './verified-ranges.ts'

/**
 * Reads don't verify batches that were appended or verified this recently. Don't lengthen it: some changes can't be noticed, such as a
 * write through a memory mapping, or an evicted page that the kernel's read-ahead brings back from a corrupt disk.
 */
export const RECENTLY_VERIFIED_MS = 2000
/** A smaller range is cheaper to verify again than to remember. */
export const RANGE_BYTES_MIN = 64 * 1024
const RANGE_BYTES_MAX = 2 * 1024 * 1024
/** A reader that has used a remembered range gets this many more at once, when at most `RANGES_LEFT_MIN` are left. */
const RANGES_AHEAD = 4
const RANGES_LEFT_MIN = 2

const header = new RecordBatchView(Buffer.alloc(RECORD_BATCH_HEADER_BYTES))

export class TrustedReads {
  readonly #parts: LogComponents
  readonly #pages: PageCache
  readonly #ranges: VerifiedRanges
  readonly #isRecentlyAppended: (offset: Offset) => boolean
  #distrustCount = 0
  #isVerifying = false
  #activeReadAtMs = -Infinity
  /** The versions of a segment's file around a run of our own appends. */
  #appended: { readonly baseOffset: Offset; readonly before: number; readonly after: number } | null = null

  constructor(
    parts: LogComponents,
    pages: PageCache,
    ranges: VerifiedRanges,
    isRecentlyAppended: (offset: Offset) => boolean,
  ) {
    this.#parts = parts
    this.#pages = pages
    this.#ranges = ranges
    this.#isRecentlyAppended = isRecentlyAppended
  }

  /** Call this before `find`, and before the verification that `onVerified` reports. @throws DiskError */
  stampOf(segment: Segment): VerificationStamp {
    const { options, flusher, segments } = this.#parts
    const atMs = options.clock.monoMs()
    if (segment === segments.active) this.#activeReadAtMs = atMs
    return {
      atMs,
      fileVersion: this.#versionOf(segment),
      generation: flusher.generation + this.#distrustCount,
    }
  }

  /** Runs `write`, and keeps it from ending the trust in the active segment's ranges. An error merely ends that trust. */
  aroundAppend(active: Segment, write: () => void): void {
    const isWatched = this.#parts.options.clock.monoMs() - this.#activeReadAtMs < RECENTLY_VERIFIED_MS
    let before = NaN
    if (isWatched) catchDiskError(() => (before = this.#versionOf(active)))
    write()
    if (Number.isNaN(before)) return
    const { baseOffset, file } = active
    catchDiskError(() => (this.#appended = { baseOffset, before, after: this.#pages.versionOf(file) }))
  }

  /** @returns null unless all batches that fit into the read are trusted. @throws DiskError */
  find(segment: Segment, limits: ReadLimits, now: VerificationStamp): VerifiedRange | null {
    const { offset, endOffset, maxBytes } = limits
    const first = this.#trustedRange(segment, offset, now)
    if (first === null) return null
    const { start } = first
    const position =
      offset === start.offset ? start.position : this.#parts.reader.cachedPosition(segment, offset)
    // If the read's position is unknown, assume the latest one.
    const limit = (position < 0 ? first.end.position : position) + maxBytes
    let { end } = first
    while (end.position < limit && this.#hasBatchWithin(segment, end, limit, endOffset)) {
      const next = this.#trustedRange(segment, end.offset, now)
      if (next === null) return null
      ;({ end } = next)
    }
    if (!this.#pages.has(segment.file, start.position, end.position - start.position)) {
      this.forgetFrom(segment, start.position)
      return null
    }
    this.#verifyAhead(segment, end, maxBytes, now, RANGES_AHEAD)
    // This is the usual case, because ranges have the size of a read. It saves reading the batches' headers.
    if (offset === start.offset && end.position <= limit && end.offset <= endOffset)
      return { position, endOffset: end.offset, endPosition: end.position }
    return { position: null, endOffset: Math.min(endOffset, end.offset) as Offset, endPosition: null }
  }

  /** Call this after a read has verified a range itself. @throws DiskError */
  onVerified(segment: Segment, range: IntactRange, maxBytes: number): void {
    if (range.end.position - range.start.position < RANGE_BYTES_MIN) return
    this.#ranges.add(segment, range)
    this.#verifyAhead(segment, range.end, maxBytes, range.stamp, 1)
  }

  /** Call this before bytes are read from the disk. The kernel reads ahead, and so may bring back later pages that were evicted. */
  forgetFrom(segment: Segment, position: number): void {
    this.#ranges.forgetFrom(segment, position)
  }

  /** Call this when corruption is suspected anywhere in the log. */
  distrustAll(): void {
    this.#distrustCount++
  }

  /** Whether the batch at the boundary belongs into a read. If its length is corrupt, the read merely ends before it. */
  #hasBatchWithin(segment: Segment, at: BatchBoundary, endPosition: number, endOffset: Offset): boolean {
    if (at.offset >= endOffset || at.position >= segment.writtenBytes) return false
    segment.read(header.bytes, at.position)
    return at.position + header.sizeInBytes <= endPosition
  }

  #trustedRange(segment: Segment, offset: Offset, now: VerificationStamp): IntactRange | null {
    const range = this.#ranges.find(segment, offset)
    if (range === null || range.stamp.generation !== now.generation) return null
    if (now.fileVersion !== range.stamp.fileVersion) return null
    return now.atMs - range.stamp.atMs < RECENTLY_VERIFIED_MS ? range : null
  }

  /** Changes with each write to the file, except with those that `aroundAppend` has watched. @throws DiskError */
  #versionOf(segment: Segment): number {
    const [version, appended] = [this.#pages.versionOf(segment.file), this.#appended]
    return appended?.baseOffset === segment.baseOffset && appended.after === version
      ? appended.before
      : version
  }

  /** Verifies ranges of the size of this read, which ends at `readEnd`, unless enough of them are trusted already. */
  #verifyAhead(
    segment: Segment,
    readEnd: BatchBoundary,
    maxBytes: number,
    stamp: VerificationStamp,
    reads: number,
  ): void {
    if (this.#isVerifying) return
    const rangeBytes = Math.min(maxBytes, RANGE_BYTES_MAX)
    let from = readEnd
    for (let next; (next = this.#trustedRange(segment, from.offset, stamp)) !== null; from = next.end)
      if (next.end.position - readEnd.position > RANGES_LEFT_MIN * maxBytes) return
    const rangesMax = Math.min(16, reads * Math.ceil(maxBytes / rangeBytes))
    const { file, writtenBytes: endPosition, writtenEndOffset } = segment
    const length = Math.min(endPosition - from.position, rangesMax * rangeBytes)
    if (length < RANGE_BYTES_MIN || this.#isRecentlyAppended(from.offset)) return
    const isCached = this.#pages.has(file, from.position, length)
    if (!isCached) this.forgetFrom(segment, from.position)
    const { epochs } = this.#parts
    const leaderEpoch = epochs.epochAt(from.offset)
    this.#isVerifying = true
    this.#pages.verify(file, { from, endPosition, leaderEpoch, rangeBytes, rangesMax, isCached }, (ends) => {
      this.#isVerifying = false
      let start = from
      for (const end of ends) {
        if (end.offset > writtenEndOffset || epochs.epochAt((end.offset - 1) as Offset) !== leaderEpoch)
          return
        this.#ranges.add(segment, { start, end, stamp })
        start = end
      }
    })
  }
}
