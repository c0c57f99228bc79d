/**
 * Recovers a log's producers after a stop. It deletes the snapshots that don't match the log, and replays the batches
 * after the latest remaining snapshot. It also rewrites missing snapshots at segment starts. Once the earlier segments
 * are deleted, such a snapshot is the only record of their producers.
 */
import type { BufferPool, Disk, Offset } from '@millrace/base'
import { FileSuffix, parseSegmentFileName } from '../files/file-name.ts'
import type { ProducerEntry } from './producer-entry.ts'
import { replayProducers } from './producer-replay.ts'
import type { ReplayedSegment } from './producer-replay.ts'
import { snapshotPath, writeSnapshot } from './snapshot-file.ts'

export interface ProducerRecoveryInput {
  readonly disk: Disk
  readonly directory: string
  /** Names of the files in `directory`. */
  readonly names: ReadonlySet<string>
  readonly pool: BufferPool
  readonly segments: readonly ReplayedSegment[]
  readonly logEndOffset: Offset
  readonly cleanShutdown: boolean
  readonly recoveryPoint: Offset
  /** The producers of a damaged log are recovered later, when the damage is cut off. */
  readonly isDamaged: boolean
}

/** Plain data, so that a recovery in another thread can hand it over. */
export interface RecoveredProducers {
  readonly entries: readonly ProducerEntry[]
  /** No producer appended at or after this offset, as far as known. */
  readonly endOffset: Offset
  /** Offsets of the snapshots that are left, rising. */
  readonly snapshots: readonly Offset[]
  /** Offsets of the snapshots that were removed. The removal is not synced yet. */
  readonly removedSnapshots: readonly Offset[]
  /** Offsets of the snapshots that were rewritten. They are not synced yet. */
  readonly writtenSnapshots: readonly Offset[]
  readonly scannedBytes: number
}

export const NO_PRODUCERS: RecoveredProducers = {
  entries: [],
  endOffset: 0 as Offset,
  snapshots: [],
  removedSnapshots: [],
  writtenSnapshots: [],
  scannedBytes: 0,
}

/** An end offset that makes every truncation replay the producers. */
const NOT_KNOWN = Number.MAX_SAFE_INTEGER as Offset

/** @throws DiskError */
export function recoverProducers(input: ProducerRecoveryInput): RecoveredProducers {
  const { disk, directory, names, segments, isDamaged } = input
  const found = snapshotsIn(names)
  const usable = found.filter((offset) => isUsable(offset, input))
  const missing: { readonly offset: Offset; readonly entries: readonly ProducerEntry[] }[] = []
  const replayed = replayProducers({
    ...input,
    segments: isDamaged ? [] : segments,
    snapshots: isDamaged ? [] : usable,
    nowMs: -1,
    onSegment: (offset, entries) => {
      if (entries.length > 0) missing.push({ offset, entries })
    },
  })
  const { entries, endOffset, damagedSnapshots, scannedBytes } = replayed
  const kept = usable.filter((offset) => !damagedSnapshots.includes(offset))
  const removedSnapshots = found.filter((offset) => !kept.includes(offset))
  for (const offset of removedSnapshots) disk.unlink(snapshotPath(directory, offset))
  const written = missing.filter(({ offset, entries }) => writeSnapshot(disk, directory, offset, entries))
  const writtenSnapshots = written.map(({ offset }) => offset)
  return {
    entries,
    endOffset: isDamaged ? NOT_KNOWN : endOffset,
    snapshots: [...kept, ...writtenSnapshots].toSorted((a, b) => a - b),
    removedSnapshots,
    writtenSnapshots,
    scannedBytes,
  }
}

/**
 * Whether the snapshot at `offset` matches the log. After an unclean stop, a snapshot that a truncation removed may be
 * back. So a snapshot is then not trusted if it lies above the recovery point, or if the log is empty.
 */
function isUsable(offset: Offset, input: ProducerRecoveryInput): boolean {
  const { segments, logEndOffset, cleanShutdown, recoveryPoint } = input
  const first = segments[0]?.baseOffset
  if (first === undefined || offset < first || offset > logEndOffset) return false
  return cleanShutdown || (offset <= recoveryPoint && logEndOffset > first)
}

function snapshotsIn(names: ReadonlySet<string>): Offset[] {
  const found: Offset[] = []
  for (const name of names) {
    const parsed = parseSegmentFileName(name)
    if (parsed?.suffix === FileSuffix.producerSnapshot && parsed.stage === '') found.push(parsed.baseOffset)
  }
  return found.toSorted((a, b) => a - b)
}
