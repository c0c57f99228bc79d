/**
 * Loads a snapshot (KIP-630) into an image, and verifies it on the way: checksums, offsets without gaps, the header
 * record at its start and the footer record at its end.
 *
 * Must not know: where snapshots come from, what is done about a damaged one.
 */
import { type Disk, type FileId, NO_OFFSET, type Offset } from '@millrace/base'
import { MetadataDelta, MetadataImage } from '@millrace/metadata'
import type { QuorumRecord, QuorumRecordOf } from '@millrace/protocol'
import type { SnapshotId, VoterSet } from '@millrace/raft'
import { batchSizeAt } from '@millrace/record'
import { readFully } from '@millrace/storage'
import { findLastVoterSet } from '../log/control-batch.ts'
import type { EpochHistory } from '../log/epoch-history.ts'
import { decodeMetadataBatches, type MetadataBatch } from '../log/metadata-batch.ts'

export interface SnapshotContent {
  readonly snapshotId: SnapshotId
  readonly image: MetadataImage
  /** The voter set at the snapshot's end; null if the quorum had none yet. */
  readonly voters: VoterSet | null
  readonly history: EpochHistory
}

/** A snapshot file is corrupt or incomplete. */
export class DamagedSnapshotError extends Error {
  override readonly name = 'DamagedSnapshotError'
}

const READ_BYTES = 256 * 1024

/** Yields the size of each chunk read, so that the caller can pause. @throws DamagedSnapshotError, DiskError */
export function* readSnapshot(
  disk: Disk,
  path: string,
  snapshotId: SnapshotId,
  empty: MetadataImage,
): Generator<number, SnapshotContent> {
  const file = disk.open(path, 'read')
  try {
    const loader = new SnapshotLoader(path, empty)
    for (const bytes of readBatchAlignedChunks(disk, file, path)) {
      for (const batch of decodeMetadataBatches(bytes)) {
        if ('kind' in batch) throw new DamagedSnapshotError(`${path}: ${batch.reason}`)
        loader.add(batch)
      }
      yield bytes.length
    }
    return loader.finish(snapshotId)
  } finally {
    disk.close(file)
  }
}

class SnapshotLoader {
  readonly #path: string
  readonly #delta: MetadataDelta
  #nextOffset = 0
  #header: QuorumRecordOf<'SnapshotHeaderRecord'> | null = null
  #voters: VoterSet | null = null
  #hasFooter = false

  constructor(path: string, empty: MetadataImage) {
    this.#path = path
    this.#delta = new MetadataDelta(empty)
  }

  add({ baseOffset, lastOffset, control, records }: MetadataBatch): void {
    if (baseOffset !== this.#nextOffset)
      throw this.#createCorruptionError(`offset ${baseOffset} after ${this.#nextOffset}`)
    if (this.#hasFooter) throw this.#createCorruptionError('records behind its footer')
    this.#nextOffset = lastOffset + 1
    this.#applyControlRecords(control)
    if (this.#header === null) throw this.#createCorruptionError('no header at its start')
    this.#delta.replayAll(records)
  }

  finish(snapshotId: SnapshotId): SnapshotContent {
    if (this.#header === null || !this.#hasFooter)
      throw this.#createCorruptionError('it ends before its footer')
    const { lastContainedLogTimestamp: timestampMs, endOffset, epochs } = this.#header
    if (endOffset !== NO_OFFSET && endOffset !== snapshotId.endOffset)
      throw this.#createCorruptionError(`it has the content of the snapshot at offset ${endOffset}`)
    const lastOffset = (snapshotId.endOffset - 1) as Offset
    const image = this.#delta.apply({ lastOffset, epoch: snapshotId.epoch, timestampMs })
    const undated = { epoch: snapshotId.epoch, startOffset: lastOffset, startedAtMs: 0, isForced: false }
    return { snapshotId, image, voters: this.#voters, history: epochs.length > 0 ? epochs : [undated] }
  }

  #applyControlRecords(control: readonly QuorumRecord[]): void {
    for (const record of control) {
      if (record.type === 'SnapshotHeaderRecord') this.#header = record
      if (record.type === 'SnapshotFooterRecord') this.#hasFooter = true
    }
    this.#voters = findLastVoterSet(control) ?? this.#voters
  }

  #createCorruptionError(reason: string): DamagedSnapshotError {
    return new DamagedSnapshotError(`${this.#path}: ${reason}`)
  }
}

/** Reads the file in chunks that each end on a batch boundary. @throws DamagedSnapshotError, DiskError */
function* readBatchAlignedChunks(disk: Disk, file: FileId, path: string): Generator<Buffer> {
  const fileBytes = disk.size(file)
  for (let position = 0, wanted = READ_BYTES; position < fileBytes;) {
    const buffer = Buffer.alloc(Math.min(wanted, fileBytes - position))
    const bytes = buffer.subarray(0, readFully(disk, file, buffer, position))
    const end = endOfCompleteBatches(bytes)
    if (end > 0) {
      yield bytes.subarray(0, end)
      position += end
      wanted = READ_BYTES
    } else if (position + bytes.length < fileBytes && bytes.length === wanted) {
      wanted *= 2
    } else {
      throw new DamagedSnapshotError(`${path}: no whole batch at byte ${position}`)
    }
  }
}

function endOfCompleteBatches(bytes: Buffer): number {
  let end = 0
  for (let size = batchSizeAt(bytes, end); size !== null && size > 0; size = batchSizeAt(bytes, end)) {
    end += size
  }
  return end
}
