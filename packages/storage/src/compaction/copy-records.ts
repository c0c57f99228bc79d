/**
 * Second pass of a compaction: what is left of some neighbouring segments, as one segment beside them (`.cleaned`).
 *
 * Must not know: the open log, when the files take their places.
 * Invariants: the offsets of the new segment are those of the old ones, without a gap: where whole batches go, an empty one
 * says so, for every leader epoch its own. So a cleaned log is read, recovered and replicated like any other.
 */
import { BufferPool } from '@millrace/base'
import type { Disk, LeaderEpoch, Offset, TimestampMs } from '@millrace/base'
import { cleanBatch, emptiedBatch, emptyBatch, isBatchError, RecordBatchView } from '@millrace/record'
import { FileSuffix } from '../files/file-name.ts'
import { writeFully } from '../files/transfer.ts'
import { Segment, type SegmentState } from '../segment/segment.ts'
import { DamagedSourceError } from './cleaning-error.ts'
import { KeyMap } from './key-map.ts'
import { DECOMPRESSED_BYTES_MAX, type MappedKeys } from './map-keys.ts'
import { eachBatch, type SourceSegment } from './segment-source.ts'
import { TransactionOutcomes } from './transaction-ends.ts'

export interface CopyRecordsTask {
  readonly kind: 'copy-records'
  readonly directory: string
  /** Neighbours, whose remains fit into one segment. */
  readonly segments: readonly SourceSegment[]
  /** Memory of the filled `KeyMap`. */
  readonly memory: SharedArrayBuffer
  readonly mapped: MappedKeys
  /** What is below was cleaned before: no aborted record is left there. */
  readonly cleanedEndOffset: Offset
  /** Last offset of each known producer's last batch: its header stays, for the next batch to be compared with. */
  readonly lastOffsets: ReadonlySet<Offset>
  readonly nowWallMs: number
  /** `delete.retention.ms` */
  readonly deleteRetentionMs: number
  /** Tombstones from here on stay, however old: a replica may not have them. */
  readonly tombstonesEndOffset: Offset
  /**
   * The last committed record stays, even as an old tombstone or without a key. Readers learn from it that they have reached the
   * end of the log.
   */
  readonly lastCommittedOffset: Offset
  readonly indexIntervalBytes: number
}

export interface CopiedRecords {
  readonly segment: SegmentState
  /** False: the old segment is as good as the new one. */
  readonly isChanged: boolean
  /** When the first of the tombstones that are left may go, the last committed record aside; null: there is none. */
  readonly nextHorizonMs: number | null
  /** When the last committed record may go once another follows it; null: it is no tombstone of these segments. */
  readonly lastRecordHorizonMs: number | null
  /** Tombstones that were left out lie below; 0: there were none. */
  readonly droppedTombstonesEnd: Offset
}

const POOLED_BYTES_MAX = 8 * 2 ** 20
/** `delete.retention.ms` may mean "for ever". Timestamps are stored relative to the horizon, and the difference must stay exact. */
const HORIZON_MS_MAX = 2 ** 51
const BUFFER_BYTES = 2 ** 20

/** @throws DiskError, DamagedSourceError */
export function* copyRecords(disk: Disk, task: CopyRecordsTask): Generator<number, CopiedRecords> {
  const { directory, segments } = task
  const pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })
  const copy = new RecordCopy(disk, task)
  try {
    for (const segment of segments)
      yield* eachBatch({ disk, pool, directory, segment }, (batch) => copy.add(batch))
    return copy.end()
  } finally {
    copy.close()
  }
}

class RecordCopy {
  readonly #task: CopyRecordsTask
  readonly #disk: Disk
  readonly #map: KeyMap
  readonly #outcomes: TransactionOutcomes
  readonly #segment: Segment
  readonly #buffer = Buffer.allocUnsafe(BUFFER_BYTES)
  #buffered = 0
  /** To the file. */
  #writtenBytes = 0
  readonly #view = new RecordBatchView(this.#buffer)
  /** Leader epoch of the batches that went since the last one that stayed, or of that one. */
  #epoch: LeaderEpoch | null = null
  #isChanged: boolean
  #nextHorizonMs: number | null = null
  #lastRecordHorizonMs: number | null = null
  #droppedTombstonesEnd = 0 as Offset

  constructor(disk: Disk, task: CopyRecordsTask) {
    this.#disk = disk
    this.#task = task
    this.#map = new KeyMap(task.memory)
    this.#outcomes = new TransactionOutcomes(task.mapped.transactions ?? [])
    this.#segment = Segment.create(disk, task.directory, task.segments[0]!.baseOffset, FileSuffix.cleaned)
    this.#isChanged = task.segments.length > 1
  }

  add(batch: RecordBatchView): void {
    const cleaned = this.#clean(batch)
    if (cleaned === 'emptied' && !this.#task.lastOffsets.has(batch.lastOffset)) return this.#drop(batch)
    this.#fillTo(batch.baseOffset, batch.partitionLeaderEpoch)
    this.#epoch = batch.partitionLeaderEpoch
    if (cleaned === 'kept' || batch.recordCount === 0)
      return this.#write(batch.bytes, batch.position, batch.end)
    this.#isChanged = true
    const bytes = cleaned === 'emptied' ? emptiedBatch(batch) : cleaned
    this.#write(bytes, 0, bytes.length)
  }

  end(): CopiedRecords {
    const { segments } = this.#task
    this.#fillTo(segments.at(-1)!.endOffset, this.#epoch!)
    this.#flush()
    this.#segment.persistIndexes()
    const sizeBefore = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    const isChanged = this.#isChanged || this.#segment.sizeBytes !== sizeBefore
    return {
      segment: this.#segment.state,
      isChanged,
      nextHorizonMs: this.#nextHorizonMs,
      lastRecordHorizonMs: this.#lastRecordHorizonMs,
      droppedTombstonesEnd: this.#droppedTombstonesEnd,
    }
  }

  close(): void {
    this.#segment.close()
  }

  #clean(batch: RecordBatchView): Buffer | 'kept' | 'emptied' {
    const { mapped, cleanedEndOffset, nowWallMs, deleteRetentionMs, tombstonesEndOffset } = this.#task
    const { baseOffset } = batch
    if (batch.isControl || baseOffset >= mapped.endOffset) return 'kept'
    if (batch.recordCount === 0) return 'emptied'
    const isDecided = !batch.isTransactional || baseOffset < cleanedEndOffset
    const outcome = isDecided ? 'committed' : this.#outcomes.of(batch)
    if (outcome !== 'committed') return outcome === 'aborted' ? 'emptied' : 'kept'
    const map = this.#map
    const isPastHorizon = batch.hasDeleteHorizon && batch.baseTimestamp < nowWallMs
    const deleteHorizonMs = Math.min(nowWallMs + deleteRetentionMs, HORIZON_MS_MAX) as TimestampMs
    const horizonMs = batch.hasDeleteHorizon ? batch.baseTimestamp : deleteHorizonMs
    let hasTombstone = false
    const cleaned = cleanBatch(batch, {
      maxDecompressedBytes: DECOMPRESSED_BYTES_MAX,
      deleteHorizonMs,
      isKept: (record) => {
        const offset = baseOffset + record.offsetDelta
        if (offset === this.#task.lastCommittedOffset) {
          if (record.valueLength < 0) this.#lastRecordHorizonMs = horizonMs
          return true
        }
        // Records without a key date from before the topic was compacted. Kafka drops them, too.
        if (record.keyLength < 0) return false
        if (map.isReplaced(record.bytes, record.keyStart, record.keyLength, offset)) return false
        if (record.valueLength >= 0) return true
        // A tombstone that is not in the map has not deleted its key's older records yet.
        if (isPastHorizon && offset < tombstonesEndOffset && offset < mapped.endOffset) {
          this.#droppedTombstonesEnd = (offset + 1) as Offset
          return false
        }
        hasTombstone = true
        return true
      },
    })
    if (typeof cleaned === 'object' && isBatchError(cleaned))
      throw new DamagedSourceError(`offset ${baseOffset}: ${cleaned.message}`)
    if (hasTombstone) this.#noteHorizon(horizonMs)
    return cleaned
  }

  #noteHorizon(horizonMs: number): void {
    this.#nextHorizonMs = Math.min(this.#nextHorizonMs ?? Infinity, horizonMs)
  }

  #drop({ baseOffset, partitionLeaderEpoch }: RecordBatchView): void {
    // What went before belongs to another epoch, which has to begin and end where it did.
    if (this.#epoch !== partitionLeaderEpoch) this.#fillTo(baseOffset, partitionLeaderEpoch)
    this.#epoch = partitionLeaderEpoch
  }

  /** @param epoch where nothing was before */
  #fillTo(offset: Offset, epoch: LeaderEpoch): void {
    const from = this.#segment.endOffset
    if (offset <= from) return
    const filler = emptyBatch(from, (offset - 1) as Offset, this.#epoch ?? epoch)
    this.#write(filler, 0, filler.length)
  }

  #write(bytes: Buffer, start: number, end: number): void {
    const length = end - start
    if (this.#buffered + length > BUFFER_BYTES) this.#flush()
    if (length > BUFFER_BYTES) {
      this.#append(bytes.subarray(start, end))
      this.#add(this.#view.at(bytes, start))
      return
    }
    bytes.copy(this.#buffer, this.#buffered, start, end)
    this.#add(this.#view.at(this.#buffer, this.#buffered))
    this.#buffered += length
  }

  #add(batch: RecordBatchView): void {
    this.#segment.add(batch, this.#task.indexIntervalBytes)
  }

  #flush(): void {
    this.#append(this.#buffer.subarray(0, this.#buffered))
    this.#buffered = 0
  }

  /** Behind what is in the file. */
  #append(bytes: Buffer): void {
    const segment = this.#segment
    writeFully(this.#disk, segment.file, segment.logPath, bytes, this.#writtenBytes)
    this.#writtenBytes += bytes.length
  }
}
