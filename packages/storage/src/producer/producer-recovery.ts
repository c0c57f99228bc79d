/**
 * Recovers a log's producers and transactions after a stop. It deletes the snapshots that don't match the log, and replays the batches
 * after the latest remaining snapshot. It also rewrites missing snapshots at segment starts. Once the earlier segments
 * are deleted, such a snapshot is the only record of their producers.
 */
import type { BufferPool, Disk, Offset } from '@millrace/base'
import type { Corruption } from '../files/corruption.ts'
import { FileSuffix, parseSegmentFileName } from '../files/file-name.ts'
import { NO_TRANSACTIONS, type TransactionState } from '../transaction/transaction-table.ts'
import { type RecoveredTxnIndex, TxnIndexRecovery } from '../transaction/txn-index-recovery.ts'
import type { ProducerEntry } from './producer-entry.ts'
import { replayProducers } from './producer-replay.ts'
import type { ReplayedSegment } from './producer-replay.ts'
import type { ProducerSnapshot } from './producer-snapshot.ts'
import { snapshotPath, writeSnapshot } from './snapshot-file.ts'

export interface ProducerRecoveryInput {
  readonly disk: Disk
  readonly directory: string
  readonly names: ReadonlySet<string>
  readonly pool: BufferPool
  readonly segments: readonly ReplayedSegment[]
  readonly logEndOffset: Offset
  readonly cleanShutdown: boolean
  readonly recoveryPoint: Offset
  readonly droppedTombstonesEnd: Offset
  readonly endedProducersMax?: number | undefined
  /** Whether to verify the checksum of every replayed batch. */
  readonly verifiesAll: boolean
  /**
   * Known corruption. Transactions are recovered up to it, because that part is still readable. Other producer state is recovered
   * later, when the corruption is truncated.
   */
  readonly corruption: Corruption | null
}

/** The result of producer state recovery. It is plain data, so that a worker thread can return it. */
export interface RecoveredProducers {
  readonly entries: readonly ProducerEntry[]
  readonly transactions: TransactionState
  readonly txnIndexes: readonly RecoveredTxnIndex[]
  /** Whether a `.txnindex` file was lost, damaged or outdated by a compaction. */
  readonly hasRebuiltTxnIndexes: boolean
  /** Corruption that was known before the replay, or found by it. */
  readonly corruption: Corruption | null
  /** An upper bound for the offsets of batches that have a producer id. */
  readonly endOffset: Offset
  /** The offsets of the remaining snapshots, in ascending order. */
  readonly snapshots: readonly Offset[]
  /** Offsets of the snapshots that were removed. The removal is not synced yet. */
  readonly removedSnapshots: readonly Offset[]
  /** Offsets of the snapshots that were rewritten. They are not synced yet. */
  readonly writtenSnapshots: readonly Offset[]
  readonly scannedBytes: number
}

export const NO_PRODUCERS: RecoveredProducers = {
  entries: [],
  transactions: NO_TRANSACTIONS,
  txnIndexes: [],
  hasRebuiltTxnIndexes: false,
  corruption: null,
  endOffset: 0 as Offset,
  snapshots: [],
  removedSnapshots: [],
  writtenSnapshots: [],
  scannedBytes: 0,
}

/** So large that any truncation falls below it, and therefore rebuilds the producer state. */
const UNKNOWN_END_OFFSET = Number.MAX_SAFE_INTEGER as Offset

/** @throws DiskError */
export function recoverProducers(input: ProducerRecoveryInput): RecoveredProducers {
  const { disk, directory, names } = input
  const intactEnd = input.corruption?.offset ?? Infinity
  const segments = input.segments.filter(({ baseOffset }) => baseOffset <= intactEnd)
  const found = listSnapshotOffsets(names)
  const usable = found.filter((offset) => isSnapshotUsable(offset, input))
  const missing: { readonly offset: Offset; readonly snapshot: ProducerSnapshot }[] = []
  const txnIndexes = new TxnIndexRecovery({ disk, directory, names, segments })
  const replayed = replayProducers({
    ...input,
    segments,
    snapshots: usable.filter((offset) => offset <= intactEnd),
    txnIndexes,
    onSegment: (offset, snapshot) => {
      if (snapshot.entries.length > 0 || snapshot.txnIndexes.length > 0) missing.push({ offset, snapshot })
    },
  })
  const { entries, transactions, endOffset, damagedSnapshots, scannedBytes } = replayed
  const corruption =
    replayed.corruption !== null && replayed.corruption.offset < intactEnd
      ? replayed.corruption
      : input.corruption
  const isCorrupt = corruption !== null
  const kept = isCorrupt ? usable : usable.filter((offset) => !damagedSnapshots.includes(offset))
  const removedSnapshots = found.filter((offset) => !kept.includes(offset))
  for (const offset of removedSnapshots) disk.unlink(snapshotPath(directory, offset))
  if (!isCorrupt) for (const path of txnIndexes.listObsoleteFiles()) disk.unlink(path)
  const written = isCorrupt
    ? []
    : missing.filter(({ offset, snapshot }) => writeSnapshot(disk, directory, offset, snapshot))
  const writtenSnapshots = written.map(({ offset }) => offset)
  return {
    entries: isCorrupt ? entries.filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0) : entries,
    transactions,
    txnIndexes: txnIndexes.listRecoveredIndexes(),
    hasRebuiltTxnIndexes: txnIndexes.isRebuilding,
    corruption,
    endOffset: isCorrupt ? UNKNOWN_END_OFFSET : endOffset,
    snapshots: [...kept, ...writtenSnapshots].toSorted((a, b) => a - b),
    removedSnapshots,
    writtenSnapshots,
    scannedBytes,
  }
}

/**
 * An unclean shutdown may bring back a snapshot that a truncation had deleted, so snapshots above the recovery point are then not
 * trusted. The exception is the snapshot at the first segment, which was flushed before earlier segments were deleted.
 */
function isSnapshotUsable(offset: Offset, input: ProducerRecoveryInput): boolean {
  const { segments, logEndOffset, cleanShutdown, recoveryPoint } = input
  const first = segments[0]?.baseOffset
  if (first === undefined || offset < first || offset > logEndOffset) return false
  return cleanShutdown || offset <= recoveryPoint || offset === first
}

function listSnapshotOffsets(names: ReadonlySet<string>): Offset[] {
  const found: Offset[] = []
  for (const name of names) {
    const parsed = parseSegmentFileName(name)
    if (parsed?.suffix === FileSuffix.producerSnapshot && parsed.stage === '') found.push(parsed.baseOffset)
  }
  return found.toSorted((a, b) => a - b)
}
