/** Record batches as they are stored in the files of the metadata log. */
import { checkBatch, RecordBatchView } from '@millrace/record'

export interface LoggedBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly epoch: number
  readonly crc: number
  readonly isControl: boolean
  /** Byte position in its file. */
  readonly position: number
  readonly endPosition: number
  /** The file's state, and which of its changes wrote this batch. */
  file: unknown
  change: number
}

const HEADER_BYTES = 61
const LENGTH_AT = 8
const LAST_OFFSET_DELTA_AT = 23
const OVERHEAD_BYTES = 12
/**
 * Also matches the temporary name during a renewal, which the next start completes (`storage/src/recovery/renewal.ts`).
 */
const SEGMENT = /^\d{20}\.log(\.renamed)?$/
const SNAPSHOT = /^(\d{20})-\d{10}\.checkpoint(\.renamed)?$/

export function isSegment(name: string): boolean {
  return SEGMENT.test(name)
}

/** @returns the end offset of the snapshot with this name; null for other files */
export function snapshotEndOf(name: string): number | null {
  const match = SNAPSHOT.exec(name)
  return match === null ? null : Number(match[1])
}

/** Reads the header directly, because any field may be corrupt. */
function isCovered(bytes: Buffer, at: number, snapshotEnd: number): boolean {
  return Number(bytes.readBigUInt64BE(at)) + bytes.readUInt32BE(at + LAST_OFFSET_DELTA_AT) < snapshotEnd
}

/**
 * @param filePosition the position of `bytes` in the file
 * @param mustBeSound stop at a batch that a recovery would not keep
 * @param snapshotEnd a recovery does not read the batches below this offset, so they may be corrupt
 */
export function readBatches(
  bytes: Buffer,
  filePosition: number,
  mustBeSound: boolean,
  snapshotEnd = -Infinity,
): { readonly batches: LoggedBatch[]; readonly end: number } {
  const batches: LoggedBatch[] = []
  const view = new RecordBatchView(bytes)
  let at = 0
  while (at + HEADER_BYTES <= bytes.length) {
    const end = at + OVERHEAD_BYTES + bytes.readInt32BE(at + LENGTH_AT)
    if (end <= at + OVERHEAD_BYTES || end > bytes.length) break
    const isCorrupt = mustBeSound && checkBatch(bytes, at, bytes.length) !== null
    if (isCorrupt && !isCovered(bytes, at, snapshotEnd)) break
    const { baseOffset, lastOffset, partitionLeaderEpoch: epoch, crc, isControl } = view.at(bytes, at)
    const position = filePosition + at
    batches.push({
      baseOffset,
      lastOffset,
      epoch,
      crc,
      isControl,
      position,
      endPosition: filePosition + end,
      file: null,
      change: 0,
    })
    at = end
  }
  return { batches, end: at }
}
