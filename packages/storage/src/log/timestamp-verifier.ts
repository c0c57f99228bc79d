/**
 * Verifies a segment's largest timestamp before time-based retention deletes it. Recovery takes that timestamp from the time
 * index and from batch headers, both unverified, so a stale index or a corrupt header could hide newer records.
 *
 * Cost: usually none, because the file's modification time confirms its age. Otherwise the segment is read once, in steps.
 * Segments created by this process are never read.
 */
import { BufferPool, type Disk, getOrInsert, type Offset } from '@millrace/base'
import { scanBatches } from '../segment/batch-scan.ts'
import type { Segment } from '../segment/segment.ts'

/** One call of `confirmsExpiry` reads about this much. */
const STEP_BYTES = 2 ** 20

interface ScanProgress {
  position: number
  youngestMs: number
}

export class TimestampVerifier {
  readonly #disk: Disk
  readonly #recoveredEndOffset: Offset
  readonly #progress = new WeakMap<Segment, ScanProgress>()
  #hasPaused = false

  constructor(disk: Disk, recoveredEndOffset: Offset) {
    this.#disk = disk
    this.#recoveredEndOffset = recoveredEndOffset
  }

  /** Whether the last `confirmsExpiry` stopped partway through its segment. Clears that flag. */
  takePausedFlag(): boolean {
    const hasPaused = this.#hasPaused
    this.#hasPaused = false
    return hasPaused
  }

  /** Whether all records are older than `oldestMs`. False while the scan needs more calls to finish. @throws DiskError */
  confirmsExpiry(segment: Segment, oldestMs: number): boolean {
    if (segment.baseOffset >= this.#recoveredEndOffset || segment.modifiedMs() < oldestMs) return true
    const to = segment.writtenBytes
    const progress = getOrInsert(this.#progress, segment, () => ({ position: 0, youngestMs: -1 }))
    const from = progress.position
    const pool = new BufferPool({ maxPooledBytes: 0 })
    const options = { disk: this.#disk, file: segment.file, pool, from, to, verifyFrom: -Infinity }
    const { end, problem, stop } = scanBatches(options, (batch, position) => {
      progress.youngestMs = Math.max(progress.youngestMs, batch.maxTimestamp)
      return position - from >= STEP_BYTES ? 'pause' : null
    })
    progress.position = end
    this.#hasPaused = stop === 'pause'
    // A corrupt batch has no reliable time. Its segment stays until it is repaired, or until its file is old enough.
    return problem === null && stop === null && progress.youngestMs < oldestMs
  }
}
