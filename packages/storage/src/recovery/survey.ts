/**
 * Reads a closed log, and describes the damage at its start, in and between its segments, and at its end.
 *
 * Checksums are verified only above the recovery point, unless other replicas can repair the log. Below that point, the survey
 * only confirms where each segment ends, by reading the headers after the last index entry, and its largest timestamp.
 *
 * Must not know: what is done about damage (`core/decide.ts`). It changes no file.
 */
import type { BufferPool, Disk, Offset } from '@millrace/base'
import { asCorruption, type Corruption } from '../files/corruption.ts'
import { FileSuffix, LEADER_EPOCH_CHECKPOINT, REPAIR_MARKER, segmentFileName } from '../files/file-name.ts'
import { START_MARKER } from '../files/start-marker.ts'
import type { BatchProblem } from '../segment/batch-scan.ts'
import { replaySegment } from '../segment/segment-replay.ts'
import type { Segment, SegmentState } from '../segment/segment.ts'
import type { DamageFacts, DamageKind } from './core/decide.ts'
import type { CleanupResult } from './leftover-file.ts'
import { RecoveredEpochs } from './recovered-epochs.ts'
import type { RecoveryInput } from './recovery-input.ts'
import { readSavedEpochs } from './saved-epochs.ts'
import { hasIntactBatch } from './set-aside.ts'

export interface Damage extends Corruption {
  readonly facts: DamageFacts
}

export const SEGMENT_ZERO_INDEXES: readonly string[] = [FileSuffix.offsetIndex, FileSuffix.timeIndex].map(
  (suffix) => segmentFileName(0, suffix),
)

export class LogSurvey {
  readonly epochs: RecoveredEpochs
  /** Base offsets of the segments that lie wholly below the log start offset. They were being deleted, so they aren't read. */
  readonly expiredBases: readonly Offset[]
  /** Base offsets of the other segments. */
  readonly bases: readonly Offset[]
  /** Null if nothing tells where the log starts. It then starts with its first segment. */
  readonly logStartOffset: Offset | null
  readonly rebuiltIndexes: Offset[] = []
  scannedBytes = 0
  readonly #disk: Disk
  readonly #input: RecoveryInput
  readonly #pool: BufferPool
  readonly #names: ReadonlySet<string>

  constructor(disk: Disk, input: RecoveryInput, pool: BufferPool, { names, segments }: CleanupResult) {
    this.#disk = disk
    this.#input = input
    this.#pool = pool
    this.#names = names
    this.epochs = new RecoveredEpochs(readSavedEpochs({ ...input, names, segments, disk, pool }), input)
    // The start is always checkpointed before a segment is deleted. So if there is no checkpoint, the marker shows that the
    // log starts at 0, even if that segment is lost. For a log of 0.5.0 or earlier, only an index of segment 0 can show that.
    const startsAtZero = [START_MARKER, ...SEGMENT_ZERO_INDEXES].some((name) => names.has(name))
    const start = input.logStartOffset ?? (startsAtZero ? (0 as Offset) : null)
    const first = Math.max(
      0,
      segments.findLastIndex((base) => base <= (start ?? 0)),
    )
    this.logStartOffset = start
    this.expiredBases = segments.slice(0, first)
    this.bases = segments.slice(first)
  }

  checkStart(): Damage | null {
    const firstBase = this.bases[0] ?? (0 as Offset)
    const start = this.logStartOffset ?? (this.#wasNeverFlushed ? (0 as Offset) : firstBase)
    if (firstBase <= start) return null
    const reason = `the segments from offset ${start} on are missing, the file ${logFileName(start)} or earlier ones`
    return this.#describe('missing-start', { baseOffset: firstBase, sizeBytes: 0 }, start, reason)
  }

  checkBoundary(previous: SegmentState, baseOffset: Offset): Damage | null {
    // A gap below the log's start is harmless.
    const expected = Math.max(previous.endOffset, this.#input.logStartOffset ?? 0) as Offset
    if (baseOffset === expected) return null
    if (baseOffset < expected)
      return this.#describe(
        'overlap',
        previous,
        expected,
        `the next segment goes back to offset ${baseOffset}`,
      )
    const reason = `offsets ${expected} to ${baseOffset - 1} are missing before the next segment: this segment's end or the file ${logFileName(expected)} is lost`
    return this.#describe('gap', previous, expected, reason)
  }

  /** Sets the segment's state, and its indexes in memory, to match the batches before the damage. @throws DiskError */
  checkSegment(segment: Segment, nextBase: Offset | null): Damage | null {
    const fileBytes = this.#disk.size(segment.file)
    try {
      const problem = this.#replay(segment, nextBase, fileBytes)
      if (problem === null) return null
      const { endOffset, logPath, sizeBytes } = segment
      const isPartialWrite =
        problem.kind === 'cut-off' &&
        nextBase === null &&
        !this.#wasFlushed(endOffset) &&
        !hasIntactBatch(this.#disk, logPath, sizeBytes)
      return this.#describe(
        isPartialWrite ? 'partial-write' : 'bad-batch',
        segment,
        endOffset,
        problem.reason,
      )
    } catch (error) {
      // Other replicas can replace what a bad sector held.
      if (this.#input.repair === undefined) throw error
      const corruption = asCorruption(error, segment.logPath, segment.sizeBytes, segment.endOffset)
      return { ...corruption, facts: this.#factsOf('read-error', corruption.offset) }
    }
  }

  checkEnd(last: SegmentState | undefined, logStartOffset: Offset): Damage | null {
    const { recoveryPoint } = this.#input
    const end = last?.endOffset ?? (0 as Offset)
    const place = last ?? { baseOffset: logStartOffset, sizeBytes: 0 }
    if (this.#names.has(REPAIR_MARKER))
      return this.#describe('interrupted-repair', place, end, 'its repair was interrupted')
    if (Math.max(end, logStartOffset) >= recoveryPoint) return null
    const reason = `it ends at offset ${end}, but everything below ${recoveryPoint} was durable: its end or the file ${logFileName(end)} is missing`
    return this.#describe('missing-end', place, end, reason)
  }

  #replay(segment: Segment, nextBase: Offset | null, fileBytes: number): BatchProblem | null {
    const { cleanShutdown, recoveryPoint, indexIntervalBytes, gapsAllowed, repair } = this.#input
    // This segment's indexes are certainly synced only if the recovery point lies beyond the start of the next segment.
    // A flush that ended exactly at the boundary may have begun while this segment was active, and would not have
    // synced them.
    const allDurable = cleanShutdown || (nextBase !== null && nextBase < recoveryPoint)
    const replay = replaySegment(segment, {
      disk: this.#disk,
      pool: this.#pool,
      indexIntervalBytes,
      gapsAllowed,
      fileBytes,
      indexes: this.epochs.isRebuilding ? 'rebuild' : allDurable ? 'trust' : 'distrust',
      indexesBelow: allDurable ? Infinity : recoveryPoint,
      // Also verify the last durable batch. If its length field were damaged, the rest of that batch would look like a
      // torn tail.
      verifyFrom: repair !== undefined ? 0 : cleanShutdown ? Infinity : recoveryPoint - 1,
      stopOffset: Infinity,
      onStart: this.epochs.createRewind(),
      onBatch: (batch) => this.epochs.checkAndAssign(batch),
    })
    this.scannedBytes += replay.scannedBytes
    if (replay.indexesRebuilt && fileBytes > indexIntervalBytes) this.rebuiltIndexes.push(segment.baseOffset)
    return replay.problem
  }

  #describe(
    kind: DamageKind,
    { baseOffset, sizeBytes }: Pick<SegmentState, 'baseOffset' | 'sizeBytes'>,
    offset: Offset,
    reason: string,
  ): Damage {
    const path = `${this.#input.directory}/${logFileName(baseOffset)}`
    return { path, position: sizeBytes, offset, reason, facts: this.#factsOf(kind, offset) }
  }

  #factsOf(kind: DamageKind, offset: Offset): DamageFacts {
    const { repair, logStartOffset } = this.#input
    // A log without a checkpointed start has never dropped segment 0, so its first flush has made that file's name durable.
    const hadDurableStart = kind === 'missing-start' && logStartOffset === null && !this.#wasNeverFlushed
    return {
      kind,
      wasFlushed: this.#wasFlushed(offset) || hadDurableStart,
      hasPeers: repair !== undefined,
      keepsTornTail: repair?.keepsTornTail === true,
      hasEpochChecksum: this.epochs.hasChecksum,
      isInRepair: this.#names.has(REPAIR_MARKER),
    }
  }

  #wasFlushed(offset: Offset): boolean {
    return this.#input.cleanShutdown || offset < this.#input.recoveryPoint
  }

  /**
   * Whether the log has never been flushed. Only such a log can have lost its first segment in a power loss. The first flush
   * writes the leader epoch checkpoint, so that file's existence proves a flush. The file's entries can't be used to find the log
   * start offset, because retention doesn't rewrite them.
   */
  get #wasNeverFlushed(): boolean {
    return !this.#wasFlushed(0 as Offset) && !this.#names.has(LEADER_EPOCH_CHECKPOINT)
  }
}

function logFileName(baseOffset: Offset): string {
  return segmentFileName(baseOffset, FileSuffix.log)
}
