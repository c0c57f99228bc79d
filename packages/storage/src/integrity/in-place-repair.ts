/**
 * Repairs a corrupt range in place, while the log stays in service.
 *
 * Must not know: where the replacement comes from.
 * Invariant: it writes only over bytes that hold no intact batch. So after a crash, each batch of the range is either
 * repaired or still fails its check, and no other batch has changed.
 */
import { type BatchBoundary, assert } from '@millrace/base'
import type { Offset } from '@millrace/base'
import { LOG_OVERHEAD, RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { readFully, writeFully } from '../files/transfer.ts'
import type { Log } from '../log/log.ts'
import type { CorruptRange } from './log-integrity.ts'
import { type ReplacementBatches, extractReplacement } from './replacement-batches.ts'
import { tolerateBadBlocks } from './segment-verifier.ts'

/** Indexes store positions as int32. */
export const SEGMENT_BYTES_MAX = 2 ** 31 - 1
const REBUILT_BATCH_BYTES_MAX = 64 * 2 ** 20
const LENGTH_POSITION = 8
const MAGIC_POSITION = 16

export class InPlaceRepair {
  readonly #log: Log
  readonly #range: CorruptRange
  /** The start of the part that is still corrupt. */
  #start: BatchBoundary
  #end: BatchBoundary

  constructor(log: Log, range: CorruptRange) {
    assert(range.segment !== null, 'a missing segment is patched')
    this.#log = log
    this.#range = range
    this.#start = range
    this.#end = { position: range.endPosition, offset: range.endOffset }
  }

  get offset(): Offset {
    return this.#start.offset
  }

  get endOffset(): Offset {
    return this.#end.offset
  }

  /**
   * Whether the replacement batches line up with the start or the end of the remaining corrupt range.
   * @param isCompacted if true, batches may differ between replicas, so a partial replacement must match the stored CRCs
   * @throws DiskError
   */
  canApply({ bytes, offset, endOffset }: ReplacementBatches, isCompacted: boolean): boolean {
    const room = this.#end.position - this.#start.position
    const [isFirst, isLast] = [offset === this.offset, endOffset === this.endOffset]
    if (room === Infinity)
      return isFirst && !isCompacted && this.#start.position + bytes.length <= SEGMENT_BYTES_MAX
    if (isFirst && isLast) return bytes.length === room
    if (!(isFirst || isLast) || bytes.length >= room) return false
    const position = isFirst ? this.#start.position : this.#end.position - bytes.length
    return !isCompacted || this.#storedCrcsMatch(bytes, position)
  }

  /** Overwrites corrupt bytes with the replacement. The log's next flush makes the write durable. @throws DiskError */
  write(replacement: ReplacementBatches): void {
    assert(this.canApply(replacement, false), 'a repair would overwrite intact batches')
    const { bytes, offset, endOffset } = replacement
    const { integrity } = this.#log
    const { options, flusher } = integrity.parts
    const segment = this.#range.segment!
    const position = offset === this.offset ? this.#start.position : this.#end.position - bytes.length
    const arrivedMs = segment.arrival.read(options.clock)
    writeFully(options.disk, segment.file, segment.logPath, bytes, position)
    segment.arrival.onWritten(arrivedMs, options.clock)
    flusher.markSegmentDirty(segment)
    integrity.removeCorruptRange(this.#range)
    if (offset === this.offset) this.#start = { position: position + bytes.length, offset: endOffset }
    else this.#end = { position, offset }
  }

  /**
   * Treats the corrupt range as one batch, and restores the header fields that the CRC doesn't cover. Needs no other replica.
   * @returns null if other bytes are corrupt too. @throws DiskError
   */
  rebuildBatchHeader(): ReplacementBatches | null {
    const { options, epochs } = this.#log.integrity.parts
    const { file } = this.#range.segment!
    const { position, offset } = this.#start
    const size = Math.min(this.#end.position, options.disk.size(file)) - position
    if (size < RECORD_BATCH_HEADER_BYTES || size > REBUILT_BATCH_BYTES_MAX) return null
    const bytes = Buffer.alloc(size)
    readFully(tolerateBadBlocks(options.disk), file, bytes, position)
    const batch = new RecordBatchView(bytes)
    batch.stampBaseOffset(offset)
    const epoch = epochs.epochAt(batch.lastOffset)
    if (epoch >= 0) batch.stampLeaderEpoch(epoch)
    bytes.writeInt32BE(size - LOG_OVERHEAD, LENGTH_POSITION)
    bytes[MAGIC_POSITION] = 2
    return extractReplacement(bytes, offset, this.endOffset, epochs)
  }

  /** Whether the CRC fields on disk at `position` equal those in `bytes`, which shows that they are the same batches. */
  #storedCrcsMatch(bytes: Buffer, position: number): boolean {
    const { disk } = this.#log.integrity.parts.options
    const stored = Buffer.alloc(bytes.length)
    readFully(tolerateBadBlocks(disk), this.#range.segment!.file, stored, position)
    const batch = new RecordBatchView(bytes)
    for (let at = 0; at < bytes.length; at = batch.at(bytes, at).end)
      if (batch.at(stored, at).crc !== batch.at(bytes, at).crc) return false
    return true
  }
}
