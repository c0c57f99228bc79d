/** Reads closed segments batch by batch and verifies checksums. It yields after each slice, so the caller can pause. */
import type { BufferPool, Disk, FileId, Offset } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import { FileSuffix, segmentFileName } from '../files/file-name.ts'
import { scanBatches } from '../segment/batch-scan.ts'
import { DamagedSourceError } from './cleaning-error.ts'

/** A closed segment. Its bytes do not change. */
export interface SourceSegment {
  readonly baseOffset: Offset
  readonly endOffset: Offset
  readonly sizeBytes: number
}

export interface SegmentSource {
  readonly disk: Disk
  readonly pool: BufferPool
  readonly directory: string
  readonly segment: SourceSegment
}

/** The work that a compaction pass has done since it last yielded. */
export interface CleaningProgress {
  readonly readBytes: number
  /** The cleaned segment file that is being written, and its size so far. */
  readonly copy?: { readonly file: FileId; readonly bytes: number }
}

/** The scan pauses each time that it has read this many bytes. */
const SLICE_BYTES = 256 * 1024

/** `visit` must not keep the batch view, and returns true to stop the scan. @throws DiskError, DamagedSourceError */
export function* scanSegmentBatches(
  { disk, pool, directory, segment }: SegmentSource,
  visit: (batch: RecordBatchView) => boolean | void,
): Generator<CleaningProgress, void> {
  const path = `${directory}/${segmentFileName(segment.baseOffset, FileSuffix.log)}`
  const file = disk.open(path, 'read')
  let expected: number = segment.baseOffset
  try {
    for (let from = 0; from < segment.sizeBytes;) {
      let left = SLICE_BYTES
      const scan = { disk, file, pool, from, to: segment.sizeBytes, verifyFrom: 0, windowBytes: SLICE_BYTES }
      const { end, problem, stop } = scanBatches(scan, (batch) => {
        if (left <= 0) return 'pause'
        const { baseOffset, lastOffset } = batch
        // Check the offsets separately, because the checksum does not cover the base offset.
        if (baseOffset < expected || lastOffset >= segment.endOffset)
          return { kind: 'wrong-offset', reason: `offset ${baseOffset} is out of order` }
        expected = lastOffset + 1
        left -= batch.sizeInBytes
        return visit(batch) === true ? 'done' : null
      })
      if (problem !== null) throw new DamagedSourceError(`${problem.reason} at byte ${end} of ${path}`)
      yield { readBytes: end - from }
      if (stop === 'done') return
      from = end
    }
  } finally {
    disk.close(file)
  }
}
