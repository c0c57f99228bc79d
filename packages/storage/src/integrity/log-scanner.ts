/**
 * Verifies a log's files in short steps, and locates its corrupt ranges. It is used to scrub this log, to repair it, and to read
 * intact batches for another replica that is repairing its own log. It can also scan past the corruption at which recovery
 * stopped (`Log.corruption`).
 *
 * The scanner opens each file by name instead of using the log's open descriptor. So it sees what the next startup would see,
 * even if the file was removed or replaced.
 *
 * Must not know: other replicas, when to scan. It changes no file.
 */
import type { BatchBoundary, FileId, Offset } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import { FileSuffix, segmentFileName } from '../files/file-name.ts'
import type { LogComponents } from '../log/log-components.ts'
import type { Log } from '../log/log.ts'
import type { Segment } from '../segment/segment.ts'
import { IndexVerifier } from './index-verifier.ts'
import { type CorruptRange, type LogIntegrity, STALE_SEGMENT_REASON } from './log-integrity.ts'
import {
  skipCorruptBatch,
  findNextIntactBatch,
  tolerateBadBlocks,
  verifyBatches,
} from './segment-verifier.ts'
import type { FileToVerify } from './segment-verifier.ts'

/** The log was closed or truncated, or a segment was replaced or dropped, so what was read before is outdated. */
export class LogChangedError extends Error {
  override readonly name = 'LogChangedError'
}

export interface ScanStep {
  readonly bytes: number
  /** The offset at which to continue the scan; null at the end of the log. */
  readonly nextOffset: Offset | null
  /** The corrupt range that ended the step; `nextOffset` lies after it. */
  readonly range: CorruptRange | null
}

interface ScanStepOptions {
  readonly endOffset?: Offset
  /** Reads from the disk instead of the page cache, and adds no pages to the cache. */
  readonly bypassesCache?: boolean
  /** Called for each intact batch. The batch view is valid only during the call. */
  readonly visit?: (batch: RecordBatchView, position: number, segment: Segment) => void
}

interface OpenSegment extends FileToVerify {
  readonly segment: Segment
  /** Throws `LogChangedError` if the segment may have changed since it was opened. */
  readonly check: () => void
}

const STEP_BYTES = 2 ** 20
const UNKNOWN_END_OFFSET = Infinity as Offset

export class LogScanner {
  readonly #log: Log
  readonly #integrity: LogIntegrity
  readonly #components: LogComponents
  readonly #pause: () => Promise<void>
  #indexVerifier: IndexVerifier | null = null

  /** @param pause lets the thread's other work run */
  constructor(log: Log, pause: () => Promise<void>) {
    this.#log = log
    this.#integrity = log.integrity
    this.#components = log.integrity.parts
    this.#pause = pause
  }

  /** @returns a function that throws `LogChangedError` if the segment's bytes may have changed since this call */
  createChangeGuard(segment: Segment | null): () => void {
    const { flusher, segments, isClosed } = this.#components
    const { generation } = flusher
    const check = (): void => {
      const isBusy = isClosed() || flusher.isPaused || this.#log.compaction.isSwapping
      if (
        isBusy ||
        flusher.generation !== generation ||
        (segment !== null && !segments.all.includes(segment))
      )
        throw new LogChangedError(`${this.#log.directory} has changed`)
    }
    check()
    return check
  }

  /** Like `scanStep`, but bypasses the page cache and also checks the indexes. @throws DiskError, LogChangedError */
  async scrub(from: Offset): Promise<ScanStep & { readonly wrongIndexes: Segment | null }> {
    const { segments } = this.#components
    const visit: ScanStepOptions['visit'] = (batch, position, segment) => {
      if (segment === segments.active || this.#log.corruption !== null) return
      if (this.#indexVerifier?.segment !== segment || this.#indexVerifier.nextOffset !== batch.baseOffset)
        this.#indexVerifier = new IndexVerifier(segment, batch.baseOffset)
      this.#indexVerifier.onBatch(batch, position)
    }
    const step = await this.scanStep(from, { bypassesCache: true, visit })
    const wrongIndexes = this.#indexVerifier?.hasFailed === true ? this.#indexVerifier.segment : null
    if (wrongIndexes !== null) this.#indexVerifier = null
    return { ...step, wrongIndexes }
  }

  /**
   * The first run of intact batches in `[from, endOffset)`, up to about a megabyte. It begins after `from` if this log
   * lacks that offset. @throws DiskError, LogChangedError
   */
  async readIntactBatches(from: Offset, endOffset: Offset): Promise<Buffer> {
    const batches: Buffer[] = []
    const visit = ({ bytes, position, end }: RecordBatchView): void =>
      void batches.push(Buffer.from(bytes.subarray(position, end)))
    for (let next: Offset | null = from; next !== null && next < endOffset && batches.length === 0;) {
      const step: ScanStep = await this.scanStep(next, { endOffset, visit })
      if (step.range !== null) this.#integrity.reportCorruption(step.range.offset)
      next = step.nextOffset
    }
    return Buffer.concat(batches)
  }

  /** Verifies the batch at `from`, and those after it, up to about a megabyte. @throws DiskError, LogChangedError */
  async scanStep(from: Offset, options: ScanStepOptions = {}): Promise<ScanStep> {
    await this.#pause()
    const { segments, epochs } = this.#components
    const { disk } = this.#components.options
    const { corruption, directory } = this.#log
    const segment = segments.all[segments.floorIndex(from)]!
    const check = this.createChangeGuard(segment)
    const { baseOffset, logPath } = segment
    if (corruption !== null && Math.max(from, corruption.offset) < baseOffset) {
      const path = `${directory}/${segmentFileName(corruption.offset, FileSuffix.log)}`
      const range = { ...corruption, path, segment: null, endPosition: Infinity, endOffset: baseOffset }
      this.#integrity.addCorruptRange(range)
      return { bytes: 0, nextOffset: baseOffset, range }
    }
    if (corruption === null && Math.max(from, baseOffset) >= segment.writtenEndOffset)
      return { bytes: 0, nextOffset: this.#nextSegmentBaseOffset(segment), range: null }
    if (!disk.exists(logPath)) return this.#markFileCorrupt(segment, 'the file is missing')
    if (this.#integrity.isStaleSegment(segment)) return this.#markFileCorrupt(segment, STALE_SEGMENT_REASON)
    const file = disk.open(logPath, 'read')
    try {
      // A file that is larger than expected may be an old version from before a compaction. Its batches would pass verification,
      // but would include records that have since been deleted.
      if (corruption === null && segment !== segments.active && disk.size(file) > segment.writtenBytes)
        return this.#markFileCorrupt(segment, 'the file is larger than it was written')
      const end = this.#segmentEnd(segment, file)
      const source = { disk: tolerateBadBlocks(disk), file, epochs, baseOffset, end, segment, check }
      return await this.#verify(source, from, options)
    } finally {
      disk.close(file)
    }
  }

  async #verify(source: OpenSegment, from: Offset, options: ScanStepOptions): Promise<ScanStep> {
    const { segment } = source
    const visit = (batch: RecordBatchView, position: number): void => {
      if (batch.lastOffset >= from) options.visit?.(batch, position, segment)
    }
    const limits = { endOffset: options.endOffset ?? Infinity, maxBytes: STEP_BYTES, visit }
    const start = this.#integrity.findBatchBoundary(source, segment, from)
    for (let at = start; ; await this.#pause()) {
      const unload = await this.#prefetchPages(source, at.position, options.bypassesCache === true)
      const { end, problem } = verifyBatches(source, at, limits)
      unload()
      this.#integrity.onVerified(segment, at.offset, end)
      const isShort = end.position >= source.end.position && end.offset < this.#log.logEndOffset
      const reason =
        problem ??
        (isShort && source.end.offset === UNKNOWN_END_OFFSET ? 'the end of the log is missing' : null)
      const range = reason === null ? null : await this.#locateCorruptRange(source, end, reason)
      at = range === null ? end : { position: range.endPosition, offset: range.endOffset }
      const bytes = Math.max(0, Math.min(at.position, source.end.position) - start.position)
      if (at.position >= source.end.position)
        return { bytes, nextOffset: this.#nextScanOffset(source), range }
      if (at.offset > from || at.offset >= limits.endOffset) return { bytes, nextOffset: at.offset, range }
    }
  }

  async #locateCorruptRange(
    source: OpenSegment,
    start: BatchBoundary,
    reason: string,
  ): Promise<CorruptRange> {
    const known = this.#integrity.ranges.find(({ offset }) => offset === start.offset)
    if (known !== undefined) return known
    let end = skipCorruptBatch(source, start)
    for (let at = start.position; end === null && at < source.end.position; at += STEP_BYTES) {
      await this.#pause()
      await this.#prefetchPages(source, at, false)
      end = findNextIntactBatch(source, at, Math.min(STEP_BYTES, source.end.position - at), start)
    }
    end ??= source.end
    const isSizeUnknown = end === source.end && this.#log.corruption !== null
    return this.#addCorruptRange(
      source.segment,
      start,
      isSizeUnknown ? { ...end, position: Infinity } : end,
      reason,
    )
  }

  #markFileCorrupt(segment: Segment, reason: string): ScanStep {
    const start = { position: 0, offset: segment.baseOffset }
    const end = {
      position: Infinity,
      offset: this.#nextSegmentBaseOffset(segment) ?? segment.writtenEndOffset,
    }
    return {
      bytes: 0,
      nextOffset: this.#nextSegmentBaseOffset(segment),
      range: this.#addCorruptRange(segment, start, end, reason),
    }
  }

  #addCorruptRange(segment: Segment, start: BatchBoundary, end: BatchBoundary, reason: string): CorruptRange {
    const { position: endPosition, offset: endOffset } = end
    const range = { ...start, endPosition, endOffset, segment, path: segment.logPath, reason }
    this.#integrity.addCorruptRange(range)
    return range
  }

  /** Loads the next bytes to scan into the page cache, off-thread. @returns a cleanup function to call after reading them */
  async #prefetchPages(
    { file, end, check }: OpenSegment,
    position: number,
    bypassesCache: boolean,
  ): Promise<() => void> {
    const { pages } = this.#components.options.disk
    const length = Math.min(STEP_BYTES, end.position - position)
    check()
    if (pages === undefined || length <= 0) return () => {}
    const wasCached = pages.has(file, position, length)
    if (bypassesCache) pages.drop(file, position, length)
    if (bypassesCache || !wasCached)
      await new Promise<void>((done) => pages.load(file, position, length, done))
    check()
    return () => {
      if (bypassesCache && !wasCached) pages.drop(file, position, length)
    }
  }

  /** If recovery found corruption, uses the file size, because the segment's in-memory size stops at the corrupt batch. */
  #segmentEnd(segment: Segment, file: FileId): BatchBoundary {
    if (this.#log.corruption === null)
      return { position: segment.writtenBytes, offset: segment.writtenEndOffset }
    return {
      position: this.#components.options.disk.size(file),
      offset: this.#nextSegmentBaseOffset(segment) ?? UNKNOWN_END_OFFSET,
    }
  }

  /** Continues in the same segment if it has grown during the scan step, and otherwise in the next segment. */
  #nextScanOffset({ segment, end }: OpenSegment): Offset | null {
    return end.offset < segment.writtenEndOffset ? end.offset : this.#nextSegmentBaseOffset(segment)
  }

  #nextSegmentBaseOffset({ baseOffset }: Segment): Offset | null {
    const { segments } = this.#components
    return segments.all[segments.floorIndex(baseOffset) + 1]?.baseOffset ?? null
  }
}
