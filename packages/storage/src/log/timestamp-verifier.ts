/**
 * Verifies a segment's largest timestamp before retention deletes the segment by it. Recovery takes that timestamp from the
 * time index, which has no checksum, and from batch headers that it does not verify. A truncated or stale index would hide
 * newer records, and so would a corrupt header.
 *
 * Cost: it reads from the batch with the largest timestamp to the segment's end, which is usually one batch. Small segments
 * are read whole. Segments that this process has begun are not read.
 */
import { BufferPool, type Disk, type Offset } from '@millrace/base'
import { scanBatches } from '../segment/batch-scan.ts'
import type { Segment } from '../segment/segment.ts'

/** One call of `youngestMs` reads about this much. */
const STEP_BYTES = 2 ** 20
const PAUSED = 'paused'

interface Progress {
  position: number
  youngestMs: number
}

export class TimestampVerifier {
  readonly #disk: Disk
  readonly #recoveredEndOffset: Offset
  readonly #progress = new WeakMap<Segment, Progress>()
  #hasPaused = false

  constructor(disk: Disk, recoveredEndOffset: Offset) {
    this.#disk = disk
    this.#recoveredEndOffset = recoveredEndOffset
  }

  /** Whether a verification has paused since the last call. */
  takePause(): boolean {
    const hasPaused = this.#hasPaused
    this.#hasPaused = false
    return hasPaused
  }

  /** @returns the time of the segment's youngest record; Infinity if it takes more calls to tell. @throws DiskError */
  youngestMs(segment: Segment): number {
    if (segment.baseOffset >= this.#recoveredEndOffset || segment.maxTimestamp < 0) return segment.maxTimestamp
    const to = segment.writtenBytes
    const progress = this.#progress.get(segment) ?? {
      position: to <= STEP_BYTES ? 0 : segment.indexedPosition(segment.maxTimestampOffset),
      youngestMs: segment.maxTimestamp,
    }
    this.#progress.set(segment, progress)
    const from = progress.position
    const pool = new BufferPool({ maxPooledBytes: 0 })
    const options = { disk: this.#disk, file: segment.file, pool, from, to, verifyFrom: -Infinity }
    const { end, problem } = scanBatches(options, (batch, position) => {
      progress.youngestMs = Math.max(progress.youngestMs, batch.maxTimestamp)
      return position - from >= STEP_BYTES ? PAUSED : null
    })
    progress.position = end
    if (problem === null) return progress.youngestMs
    // A corrupt batch has no reliable time, but it was not written after the file's last change.
    if (problem !== PAUSED) return Math.max(progress.youngestMs, segment.modifiedMs())
    this.#hasPaused = true
    return Infinity
  }
}
