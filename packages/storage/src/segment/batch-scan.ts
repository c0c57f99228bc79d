/**
 * One pass over the batches of a file, starting at a batch boundary. It reads headers, and verifies checksums from a
 * given offset on.
 *
 * Must not know: segments, indexes, what the caller does about a bad batch.
 * Cost: reads of 1 MiB, or of one large batch. An unverified body that extends past the current read is skipped.
 */
import type { BufferPool, Disk, FileId } from '@millrace/base'
import { checkBatch, RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { readFully } from '../files/transfer.ts'

const WINDOW_BYTES = 2 ** 20
/** Batches above this size are read without read-ahead, which would fetch part of the next batch only to read it again. */
const SMALL_BATCH_BYTES = 32 * 1024
/** A batch whose header declares a larger size is corrupt. */
const BATCH_BYTES_MAX = 2 ** 30

export interface BatchProblem {
  /** `cut-off`: the batch extends beyond the end of the scanned range. `short-read`: the file ends before that range does. */
  readonly kind: 'cut-off' | 'short-read' | 'bad-header' | 'bad-checksum' | 'wrong-offset' | 'wrong-epoch'
  /** For messages only. */
  readonly reason: string
}

export interface BatchScanOptions {
  readonly disk: Pick<Disk, 'pread'>
  readonly file: FileId
  readonly pool: BufferPool
  /** The file position at which the scan starts. It must be a batch boundary. */
  readonly from: number
  /** The file position at which the scan ends, exclusive. */
  readonly to: number
  /** Batches that end at or above this offset are read whole and their checksums compared. */
  readonly verifyFrom: number
  /** Control batches are read whole and verified at any offset. Default false. */
  readonly readsControl?: boolean
  /** Size of a read. Default 1 MiB. */
  readonly windowBytes?: number
  /** The position at which `stopsBefore` will probably end the scan. Nothing is read ahead across it. */
  readonly expectedEnd?: number
  /** Called with each batch's header before its body is read. Return true to end the scan before that batch. */
  readonly stopsBefore?: (header: RecordBatchView, position: number) => boolean
}

/**
 * Returns null to continue, a problem if the batch is not acceptable, or a tag of the caller's to stop before an acceptable
 * batch. The view is valid only during the call.
 */
export type BatchVisitor<Stop extends string> = (
  batch: RecordBatchView,
  position: number,
) => BatchProblem | Stop | null

export interface BatchScanResult<Stop extends string> {
  /** The file position at which the scan ended. All batches before it were visited and accepted. */
  readonly end: number
  /** What is wrong with the batch at `end`. */
  readonly problem: BatchProblem | null
  /** The tag with which the visitor stopped the scan. */
  readonly stop: Stop | null
}

export function scanBatches<Stop extends string = never>(
  options: BatchScanOptions,
  visit: BatchVisitor<Stop>,
): BatchScanResult<Stop> {
  // Fast path: most partitions of a large cluster are empty, and opening them dominates the start time.
  if (options.from >= options.to) return { end: options.from, problem: null, stop: null }
  const window = new FileWindow(options)
  const view = new RecordBatchView(window.bytes)
  let position = options.from
  try {
    while (position < options.to) {
      if (!window.ensureLoaded(position, RECORD_BATCH_HEADER_BYTES))
        return failAt(position, 'cut-off', 'cut off in a header')
      const problem = checkBatchHeader(view.at(window.bytes, position - window.start))
      if (problem !== null) return failAt(position, 'bad-header', problem)
      if (options.stopsBefore?.(view, position) === true) break
      const size = view.sizeInBytes
      if (position + size > options.to)
        return failAt(position, 'cut-off', `cut off in a batch of ${size} bytes`)
      if (view.lastOffset >= options.verifyFrom || (options.readsControl === true && view.isControl)) {
        if (!window.ensureLoaded(position, size))
          return failAt(position, 'short-read', 'the file ended while it was read')
        view.at(window.bytes, position - window.start)
        const error = checkBatch(view.bytes, view.position, view.position + size)
        if (error !== null) return failAt(position, 'bad-checksum', error.message)
      }
      const outcome = visit(view, position)
      if (typeof outcome === 'string') return { end: position, problem: null, stop: outcome }
      if (outcome !== null) return { end: position, problem: outcome, stop: null }
      position += size
    }
    return { end: position, problem: null, stop: null }
  } finally {
    window.release()
  }
}

function failAt(end: number, kind: BatchProblem['kind'], reason: string): BatchScanResult<never> {
  return { end, problem: { kind, reason }, stop: null }
}

export function checkBatchHeader(batch: RecordBatchView): string | null {
  if (batch.magic !== 2) return `no record batch: the magic byte is ${batch.magic}`
  const size = batch.sizeInBytes
  if (size < RECORD_BATCH_HEADER_BYTES || size > BATCH_BYTES_MAX) return `impossible batch size ${size}`
  return batch.lastOffsetDelta < 0 ? `impossible offset range of ${batch.lastOffsetDelta}` : null
}

/** A range of the file in memory, moved forward as needed. */
class FileWindow {
  bytes: Buffer
  /** File position of `bytes[0]`. */
  start = 0
  #length = 0
  readonly #options: BatchScanOptions

  constructor(options: BatchScanOptions) {
    this.#options = options
    this.bytes = options.pool.take(Math.min(options.windowBytes ?? WINDOW_BYTES, options.to - options.from))
  }

  /** Loads `bytes` bytes at `position` into the window. @returns false if the file is too short */
  ensureLoaded(position: number, bytes: number): boolean {
    if (position >= this.start && position + bytes <= this.start + this.#length) return true
    const { disk, file, to, pool } = this.#options
    if (position + bytes > to) return false
    const needed = bytes + RECORD_BATCH_HEADER_BYTES
    const wanted = Math.min(
      bytes > SMALL_BATCH_BYTES ? needed : Math.max(needed, this.#readAheadBytes(position)),
      to - position,
    )
    if (wanted > this.bytes.length) {
      pool.give(this.bytes)
      this.bytes = pool.take(wanted)
    }
    this.start = position
    this.#length = readFully(disk, file, this.bytes.subarray(0, wanted), position)
    return this.#length >= bytes
  }

  release(): void {
    this.#options.pool.give(this.bytes)
  }

  #readAheadBytes(position: number): number {
    const { from, windowBytes = WINDOW_BYTES, expectedEnd = 0 } = this.#options
    if (position >= expectedEnd) return windowBytes
    // Keep the first read small, because the first batch may be large and would then be read twice.
    return Math.min(position === from ? SMALL_BATCH_BYTES / 2 : windowBytes, expectedEnd - position)
  }
}
