/**
 * Batches appended in this turn and not yet written. One vectored write appends them all to their segment.
 *
 * Owns: views of the callers' bytes, until `write` returns or throws. Must not know: offsets, rolling, durability.
 * Invariants: all chunks belong to one segment and follow its `writtenBytes`. A failed write leaves the file unchanged,
 * or throws `DirtyTailError`.
 */
import { DiskError } from '@millrace/base'
import type { Disk } from '@millrace/base'
import { isOutOfDescriptors, isOutOfSpace } from '../files/out-of-space.ts'
import type { RecentWrites } from '../segment/recent-writes.ts'
import type { Segment } from '../segment/segment.ts'

/** Size limit of one write call. Larger writes block for unpredictable times. */
const WRITE_BYTES_MAX = 2 ** 20
/** Linux' limit of chunks for one call (IOV_MAX). */
const WRITE_CHUNKS_MAX = 1024

/** The bytes of a failed write could not be truncated away, so the end of the file is unknown. */
class DirtyTailError extends DiskError {}

/** Whether a write failed for lack of space or descriptors and left the file unchanged, so that it can be retried. */
export function isCausedByFullDisk(error: DiskError): boolean {
  return isOutOfSpace(error) && !(error instanceof DirtyTailError)
}

export class StagedBatches {
  readonly #disk: Disk
  readonly #recentWrites: RecentWrites | undefined
  readonly #chunks: Uint8Array[] = []
  #bytes = 0

  constructor(disk: Disk, recentWrites?: RecentWrites) {
    this.#recentWrites = recentWrites
    this.#disk = disk
  }

  get isEmpty(): boolean {
    return this.#bytes === 0
  }

  add(chunk: Uint8Array): void {
    this.#chunks.push(chunk)
    this.#bytes += chunk.length
  }

  clear(): void {
    this.#chunks.length = 0
    this.#bytes = 0
  }

  /**
   * Writes the staged batches. Nothing is staged afterwards, even if the write fails.
   * @throws DiskError after the file was truncated back to its old size; DirtyTailError if that truncation failed too
   */
  write(segment: Segment): void {
    const position = segment.writtenBytes
    const copy = this.#recentWrites?.cacheWrite(this.#chunks, this.#bytes, position)
    try {
      const small = this.#bytes <= WRITE_BYTES_MAX && this.#chunks.length <= WRITE_CHUNKS_MAX
      const written = small ? this.#disk.pwritev(segment.file, this.#chunks, position) : 0
      if (written < this.#bytes) this.#writeRest(segment, position, written)
    } catch (error) {
      if (error instanceof DiskError) this.#undoPartialWrite(segment, position, error)
      throw error
    } finally {
      this.clear()
    }
    segment.onWritten(copy)
  }

  /** Writes the rest in calls of bounded size, and continues after short writes. */
  #writeRest(segment: Segment, position: number, written: number): void {
    const chunks = this.#chunks
    let done = written
    let first = skipBytes(chunks, 0, written)
    while (first < chunks.length) {
      const count = this.#disk.pwritev(segment.file, sliceNextWrite(chunks, first), position + done)
      if (count === 0) throw new DiskError('EIO', segment.logPath, 'write nothing to')
      done += count
      first = skipBytes(chunks, first, count)
    }
  }

  #undoPartialWrite(segment: Segment, position: number, cause: DiskError): void {
    try {
      this.#disk.truncate(segment.file, position)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      // Nothing was written, because a file keeps its descriptor between two consecutive calls.
      if (isOutOfDescriptors(cause) && isOutOfDescriptors(error)) return
      throw new DirtyTailError(cause.code, segment.logPath, `write, then (${error.code}) truncate`)
    }
  }
}

/** Advances past `bytes` written bytes, trimming a partly written chunk. @returns the first unwritten chunk's index */
function skipBytes(chunks: Uint8Array[], first: number, bytes: number): number {
  let left = bytes
  let index = first
  while (index < chunks.length && chunks[index]!.length <= left) left -= chunks[index++]!.length
  if (left > 0) chunks[index] = chunks[index]!.subarray(left)
  return index
}

/** Returns as much data, starting at chunk `first`, as fits into one `pwritev` call. */
function sliceNextWrite(chunks: readonly Uint8Array[], first: number): Uint8Array[] {
  const taken: Uint8Array[] = []
  let left = WRITE_BYTES_MAX
  for (const chunk of chunks.slice(first, first + WRITE_CHUNKS_MAX)) {
    if (left === 0) break
    taken.push(chunk.subarray(0, left))
    left -= Math.min(left, chunk.length)
  }
  return taken
}
