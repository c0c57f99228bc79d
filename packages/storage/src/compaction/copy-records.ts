/**
 * Second pass of a compaction: copies the surviving records of adjacent segments into one new `.cleaned` segment.
 *
 * Must not know: the open log, when the files are swapped in.
 * Invariants: the new segment covers the same offsets as the old ones, without gaps. Removed batches are replaced by an empty
 * batch, one for each leader epoch. So a cleaned log is read, recovered and replicated like any other.
 *
 * Aborted records are removed. A transaction marker stays while any batch of its transaction does. After that it is dropped under
 * the same conditions as a tombstone, because a replica that missed the marker would keep the transaction open for ever.
 */
import { BufferPool, sumField } from '@millrace/base'
import type { Disk, LeaderEpoch, Offset, ProducerId, TimestampMs } from '@millrace/base'
import { cleanBatch, stripRecords, buildEmptyBatch, isBatchError, RecordBatchView } from '@millrace/record'
import { FileSuffix } from '../files/file-name.ts'
import { writeFully } from '../files/transfer.ts'
import { Segment, type SegmentState } from '../segment/segment.ts'
import type { AbortedTransaction } from '../transaction/txn-index.ts'
import { AbortedBatches } from './aborted-batches.ts'
import { DamagedSourceError } from './cleaning-error.ts'
import { KeyMap } from './key-map.ts'
import { DECOMPRESSED_BYTES_MAX, type MapKeysResult } from './map-keys.ts'
import { scanSegmentBatches, type CleaningProgress, type SourceSegment } from './segment-source.ts'

export interface CopyRecordsTask {
  readonly kind: 'copy-records'
  readonly directory: string
  /** Adjacent segments that fit into one segment after cleaning. */
  readonly segments: readonly SourceSegment[]
  /** Memory of the filled `KeyMap`. */
  readonly memory: SharedArrayBuffer
  readonly mapped: MapKeysResult
  /** The aborted transactions with records or a marker in `segments`. Any transaction not listed is committed. */
  readonly aborted: readonly AbortedTransaction[]
  /** Producers with retained transactional batches in earlier segments, whose marker has not been reached yet. */
  readonly awaitingMarker: ReadonlySet<ProducerId>
  /** Last offset of each producer's latest batch. That batch's header is kept, to validate the producer's next batch. */
  readonly lastOffsets: ReadonlySet<Offset>
  readonly nowWallMs: number
  readonly deleteRetentionMs: number
  /** Tombstones from this offset on are kept at any age, because a replica may not have them yet. */
  readonly tombstonesEndOffset: Offset
  /**
   * Offset of the last committed record. That record is kept even if it is an expired tombstone or has no key, because
   * readers need it to see that they have reached the end of the log.
   */
  readonly lastCommittedOffset: Offset
  readonly indexIntervalBytes: number
}

export interface CopyRecordsResult {
  readonly segment: SegmentState
  /** False if nothing changed, so the old segment can stay. */
  readonly isChanged: boolean
  /**
   * The earliest time at which one of the remaining tombstones may be dropped; null if there are none. A tombstone that is the
   * log's last committed record is not included: see `lastRecordHorizonMs`.
   */
  readonly nextHorizonMs: number | null
  /**
   * If the log's last committed record is a tombstone in these segments, this is its delete horizon; otherwise null. Compaction
   * keeps that tombstone, even past its delete horizon, until a later record is committed.
   */
  readonly lastRecordHorizonMs: number | null
  /** All dropped tombstones and markers lie below this offset; 0 if none was dropped. */
  readonly droppedTombstonesEnd: Offset
  /** The same for tombstones alone. */
  readonly deletedKeysEnd: Offset
  /** Producers with retained transactional batches whose commit or abort marker lies in a later segment. */
  readonly awaitingMarker: ReadonlySet<ProducerId>
}

const POOLED_BYTES_MAX = 8 * 2 ** 20
/**
 * Cap on the delete horizon, because `delete.retention.ms` may mean "for ever". Timestamps are stored as differences
 * from the horizon, and those must stay safe integers.
 */
const HORIZON_MS_MAX = 2 ** 51
const BUFFER_BYTES = 256 * 1024

/** @throws DiskError, DamagedSourceError */
export function* copyRecords(
  disk: Disk,
  task: CopyRecordsTask,
): Generator<CleaningProgress, CopyRecordsResult> {
  const { directory, segments } = task
  const pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })
  const copy = new CleanedSegmentWriter(disk, task)
  try {
    for (const segment of segments) {
      for (const slice of scanSegmentBatches({ disk, pool, directory, segment }, (batch) => copy.add(batch)))
        yield { ...slice, copy: copy.writeProgress }
    }
    return copy.finish()
  } finally {
    copy.close()
  }
}

class CleanedSegmentWriter {
  readonly #task: CopyRecordsTask
  readonly #disk: Disk
  readonly #map: KeyMap
  readonly #aborted: AbortedBatches
  readonly #awaitingMarker: Set<ProducerId>
  readonly #segment: Segment
  readonly #buffer = Buffer.allocUnsafe(BUFFER_BYTES)
  #buffered = 0
  #writtenBytes = 0
  readonly #view = new RecordBatchView(this.#buffer)
  /** Leader epoch of the latest source batch, kept or dropped. */
  #epoch: LeaderEpoch | null = null
  #isChanged: boolean
  #nextHorizonMs: number | null = null
  #lastRecordHorizonMs: number | null = null
  #droppedTombstonesEnd = 0 as Offset
  #deletedKeysEnd = 0 as Offset

  constructor(disk: Disk, task: CopyRecordsTask) {
    this.#disk = disk
    this.#task = task
    this.#map = new KeyMap(task.memory)
    this.#aborted = new AbortedBatches(task.aborted)
    this.#awaitingMarker = new Set(task.awaitingMarker)
    this.#segment = Segment.create(disk, task.directory, task.segments[0]!.baseOffset, FileSuffix.cleaned)
    this.#isChanged = task.segments.length > 1
  }

  get writeProgress(): NonNullable<CleaningProgress['copy']> {
    return { file: this.#segment.file, bytes: this.#writtenBytes }
  }

  add(batch: RecordBatchView): void {
    const cleaned = this.#cleanBatch(batch)
    if (cleaned === 'emptied' && !this.#task.lastOffsets.has(batch.lastOffset)) return this.#dropBatch(batch)
    if (batch.isTransactional && !batch.isControl) this.#awaitingMarker.add(batch.producerId)
    this.#fillGapTo(batch.baseOffset, batch.partitionLeaderEpoch)
    this.#epoch = batch.partitionLeaderEpoch
    if (cleaned === 'kept' || batch.recordCount === 0)
      return this.#writeBatch(batch.bytes, batch.position, batch.end)
    this.#isChanged = true
    const bytes = cleaned === 'emptied' ? stripRecords(batch) : cleaned
    this.#writeBatch(bytes, 0, bytes.length)
  }

  finish(): CopyRecordsResult {
    const { segments } = this.#task
    this.#fillGapTo(segments.at(-1)!.endOffset, this.#epoch!)
    this.#flush()
    this.#segment.finalizeIndexes()
    const sizeBefore = sumField(segments, 'sizeBytes')
    const isChanged = this.#isChanged || this.#segment.sizeBytes !== sizeBefore
    return {
      segment: this.#segment.state,
      isChanged,
      nextHorizonMs: this.#nextHorizonMs,
      lastRecordHorizonMs: this.#lastRecordHorizonMs,
      droppedTombstonesEnd: this.#droppedTombstonesEnd,
      deletedKeysEnd: this.#deletedKeysEnd,
      awaitingMarker: this.#awaitingMarker,
    }
  }

  close(): void {
    this.#segment.close()
  }

  #cleanBatch(batch: RecordBatchView): Buffer | 'kept' | 'emptied' {
    const { mapped, nowWallMs, deleteRetentionMs, tombstonesEndOffset } = this.#task
    const { baseOffset, isControl } = batch
    if (baseOffset >= mapped.endOffset) return 'kept'
    if (isControl && (!batch.isTransactional || this.#awaitingMarker.delete(batch.producerId))) return 'kept'
    if (batch.recordCount === 0) return 'emptied'
    const isAborted = this.#aborted.has(batch)
    if (isAborted && !isControl) return 'emptied'
    // Remove the abort marker's `.txnindex` entry now, but keep the marker until a later compaction. That way a crash can't leave
    // an index entry without its marker.
    if (isAborted) this.#isChanged = true
    const map = this.#map
    const isPastHorizon = !isAborted && batch.hasDeleteHorizon && batch.baseTimestamp < nowWallMs
    const deleteHorizonMs = Math.min(nowWallMs + deleteRetentionMs, HORIZON_MS_MAX) as TimestampMs
    const horizonMs = batch.hasDeleteHorizon ? batch.baseTimestamp : deleteHorizonMs
    let hasTombstone = false
    const cleaned = cleanBatch(batch, {
      maxDecompressedBytes: DECOMPRESSED_BYTES_MAX,
      deleteHorizonMs,
      isKept: (record) => {
        const offset = baseOffset + record.offsetDelta
        if (offset === this.#task.lastCommittedOffset) {
          if (isControl || record.valueLength < 0) this.#lastRecordHorizonMs = horizonMs
          return true
        }
        if (!isControl) {
          // Records without a key date from before the topic was compacted. Kafka drops them, too.
          if (record.keyLength < 0) return false
          if (map.isReplaced(record.bytes, record.keyStart, record.keyLength, offset)) return false
          if (record.valueLength >= 0) return true
        }
        // Drop a tombstone only if the key map covers its offset. Otherwise the older records of its key are still in
        // the log.
        if (isPastHorizon && offset < tombstonesEndOffset && offset < mapped.endOffset) {
          this.#droppedTombstonesEnd = (offset + 1) as Offset
          if (!isControl) this.#deletedKeysEnd = this.#droppedTombstonesEnd
          return false
        }
        hasTombstone = true
        return true
      },
    })
    if (typeof cleaned === 'object' && isBatchError(cleaned))
      throw new DamagedSourceError(`offset ${baseOffset}: ${cleaned.message}`)
    if (hasTombstone) this.#trackDeleteHorizon(horizonMs)
    return cleaned
  }

  #trackDeleteHorizon(horizonMs: number): void {
    this.#nextHorizonMs = Math.min(this.#nextHorizonMs ?? Infinity, horizonMs)
  }

  #dropBatch({ baseOffset, partitionLeaderEpoch }: RecordBatchView): void {
    // The batches dropped so far belong to another epoch. Fill their offsets with an empty batch of that epoch, so that
    // epoch boundaries don't move.
    if (this.#epoch !== partitionLeaderEpoch) this.#fillGapTo(baseOffset, partitionLeaderEpoch)
    this.#epoch = partitionLeaderEpoch
  }

  /**
   * Fills the gap up to `offset` with an empty batch, which gets the leader epoch of the previous source batch.
   * @param epoch the leader epoch to use if there was no previous batch
   */
  #fillGapTo(offset: Offset, epoch: LeaderEpoch): void {
    const from = this.#segment.endOffset
    if (offset <= from) return
    const filler = buildEmptyBatch(from, (offset - 1) as Offset, this.#epoch ?? epoch)
    this.#writeBatch(filler, 0, filler.length)
  }

  #writeBatch(bytes: Buffer, start: number, end: number): void {
    const length = end - start
    if (this.#buffered + length > BUFFER_BYTES) this.#flush()
    if (length > BUFFER_BYTES) {
      this.#appendToFile(bytes.subarray(start, end))
      this.#indexBatch(this.#view.at(bytes, start))
      return
    }
    bytes.copy(this.#buffer, this.#buffered, start, end)
    this.#indexBatch(this.#view.at(this.#buffer, this.#buffered))
    this.#buffered += length
  }

  #indexBatch(batch: RecordBatchView): void {
    this.#segment.addBatch(batch, this.#task.indexIntervalBytes)
  }

  #flush(): void {
    this.#appendToFile(this.#buffer.subarray(0, this.#buffered))
    this.#buffered = 0
  }

  #appendToFile(bytes: Buffer): void {
    const segment = this.#segment
    writeFully(this.#disk, segment.file, segment.logPath, bytes, this.#writtenBytes)
    this.#writtenBytes += bytes.length
  }
}
