/**
 * Brings a partition's directory to a state that can be appended to, after a clean or unclean stop.
 *
 * `survey.ts` finds damage, the table in `core/decide.ts` says what to do about it, and `apply.ts` changes the files. They take
 * one segment at a time, so that only one segment's indexes are in memory. The first corruption is reported, and from then on no
 * segment is truncated or removed.
 *
 * Must not know: open logs, replicas. Runs inline or in the maintenance pool (`recover-segments.job.ts`).
 */
import { BufferPool } from '@millrace/base'
import type { Disk, Offset } from '@millrace/base'
import { COMPACTION_FILES, NEVER_COMPACTED, readCompactionState } from '../compaction/compaction-history.ts'
import type { Corruption } from '../files/corruption.ts'
import { LEADER_EPOCH_CHECKPOINT } from '../files/file-name.ts'
import { START_MARKER } from '../files/start-marker.ts'
import { NO_PRODUCERS, type RecoveredProducers, recoverProducers } from '../producer/producer-recovery.ts'
import { Segment, type SegmentState } from '../segment/segment.ts'
import { LogChanges } from './apply.ts'
import { decide } from './core/decide.ts'
import { type CleanupResult, cleanUpLeftoverFiles } from './leftover-file.ts'
import type { RecoveryInput } from './recovery-input.ts'
import type { RecoveryReport } from './recovery-report.ts'
import { type Damage, LogSurvey, SEGMENT_ZERO_INDEXES } from './survey.ts'

/** The most memory that a recovery keeps between reads. */
const POOLED_BYTES_MAX = 4 * 2 ** 20

/** Throws a `DiskError` naming the file when the disk fails. */
export function recoverLog(disk: Disk, input: RecoveryInput): RecoveryReport {
  return new LogRecovery(disk, input.repair === undefined ? input : { ...input, gapsAllowed: false }).run()
}

class LogRecovery {
  readonly #disk: Disk
  readonly #input: RecoveryInput
  readonly #pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })
  readonly #files: CleanupResult
  readonly #survey: LogSurvey
  readonly #changes: LogChanges
  readonly #segments: SegmentState[] = []
  #corruption: Corruption | null = null

  constructor(disk: Disk, input: RecoveryInput) {
    this.#disk = disk
    this.#input = input
    // Keep segment 0's indexes until the log start offset is checkpointed. In a log without a marker, they show that it began at 0.
    const kept = input.repair !== undefined && input.logStartOffset === null ? SEGMENT_ZERO_INDEXES : []
    this.#files = cleanUpLeftoverFiles(disk, input.directory, this.#pool, kept)
    this.#survey = new LogSurvey(disk, input, this.#pool, this.#files)
    this.#changes = new LogChanges(disk, input)
  }

  run(): RecoveryReport {
    if (this.#files.isInDoubt) this.#changes.rewriteAfterFailedSync()
    const hasOutdatedMarker = (this.#input.logStartOffset ?? 0) > 0 && this.#files.names.has(START_MARKER)
    if (hasOutdatedMarker) this.#changes.removeIfPresent(START_MARKER)
    this.#changes.removeExpired(this.#survey.expiredBases)
    this.#recoverSegments()
    const logStartOffset = this.#survey.logStartOffset ?? this.#segments[0]?.baseOffset ?? (0 as Offset)
    const last = this.#segments.at(-1)
    this.#judge(this.#survey.checkEnd(last, logStartOffset))
    const foundEnd = last?.endOffset ?? 0
    const isCorrupt = this.#corruption !== null
    // If all segments end below the log start offset, the log is empty. The segments can be removed without writing a
    // checkpoint first.
    if (foundEnd < logStartOffset && !isCorrupt)
      this.#changes.removeExpired(this.#segments.splice(0).map(({ baseOffset }) => baseOffset))
    const logEndOffset = Math.max(
      foundEnd,
      logStartOffset,
      isCorrupt ? this.#input.recoveryPoint : 0,
    ) as Offset
    return this.#buildReport(logStartOffset, logEndOffset)
  }

  #recoverSegments(): void {
    const { bases } = this.#survey
    const atStart = this.#judge(this.#survey.checkStart())
    if (atStart !== null) {
      this.#changes.cutSegments(bases, atStart.reason)
      for (const name of SEGMENT_ZERO_INDEXES) this.#changes.removeIfPresent(name)
      return
    }
    for (const [index, baseOffset] of bases.entries()) {
      const previous = this.#segments.at(-1)
      const before =
        previous === undefined ? null : this.#judge(this.#survey.checkBoundary(previous, baseOffset))
      if (before !== null) return this.#changes.cutSegments(bases.slice(index), before.reason)
      const inside = this.#recoverSegment(baseOffset, bases[index + 1] ?? null)
      if (inside !== null) return this.#changes.cutSegments(bases.slice(index + 1), inside.reason)
    }
  }

  /** @returns the damage at which the segment was truncated, if it was */
  #recoverSegment(baseOffset: Offset, nextBase: Offset | null): Damage | null {
    const segment = Segment.open(this.#disk, this.#input.directory, baseOffset, { names: this.#files.names })
    try {
      const torn = this.#judge(this.#survey.checkSegment(segment, nextBase))
      if (torn !== null) this.#changes.cutTail(segment, torn.reason)
      this.#changes.writeIndexes(segment)
      this.#segments.push(segment.state)
      return torn
    } finally {
      segment.close()
    }
  }

  /** Records the damage if it is the log's first corruption. @returns the damage if the log must be truncated there */
  #judge(damage: Damage | null): Damage | null {
    if (damage === null || this.#corruption !== null) return null
    const { facts, ...corruption } = damage
    const verdict = decide(facts)
    if (verdict === 'corrupt') this.#corruption = corruption
    if (verdict === 'wait-for-peers') this.#corruption = { ...corruption, mayBeTorn: true }
    return verdict === 'truncate' ? damage : null
  }

  #buildReport(logStartOffset: Offset, logEndOffset: Offset): RecoveryReport {
    const { names, aside, cleared } = this.#files
    const { epochs, scannedBytes, rebuiltIndexes } = this.#survey
    const { wasInDoubt, cutBytes, cutReason, asideFiles, removedFiles, writtenIndexes } = this.#changes
    epochs.finish(logStartOffset, logEndOffset, this.#corruption)
    const compactions = COMPACTION_FILES.some((name) => names.has(name))
      ? readCompactionState(this.#disk, this.#input.directory)
      : NEVER_COMPACTED
    const producers = this.#recoverProducers(logEndOffset, compactions.droppedTombstonesEnd)
    return {
      segments: this.#segments,
      logStartOffset,
      logEndOffset,
      epochs: epochs.entries,
      epochsSaved: !wasInDoubt && epochs.areSaved(logEndOffset),
      hasRebuiltEpochs: epochs.isRebuilding && names.has(LEADER_EPOCH_CHECKPOINT),
      wasInDoubt,
      producers,
      compactions,
      corruption: producers.corruption ?? this.#corruption,
      scannedBytes: scannedBytes + producers.scannedBytes,
      cutBytes,
      cutReason,
      asideFiles: [...aside, ...asideFiles],
      clearedFiles: cleared,
      removedFiles,
      rebuiltIndexes,
      writtenIndexes,
    }
  }

  #recoverProducers(logEndOffset: Offset, droppedTombstonesEnd: Offset): RecoveredProducers {
    const { directory, cleanShutdown, recoveryPoint, tracksProducers = true } = this.#input
    if (!tracksProducers) return NO_PRODUCERS
    return recoverProducers({
      disk: this.#disk,
      directory,
      names: this.#files.names,
      pool: this.#pool,
      segments: this.#segments,
      logEndOffset,
      cleanShutdown,
      recoveryPoint,
      droppedTombstonesEnd,
      endedProducersMax: this.#input.endedProducersMax,
      verifiesAll: this.#input.repair !== undefined,
      corruption: this.#corruption,
    })
  }
}
