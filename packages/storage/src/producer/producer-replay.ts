/**
 * Rebuilds a log's producers and transactions from the latest usable snapshot, and the headers and markers after it. It
 * only reads.
 *
 * Must not know: open logs, which snapshots can be trusted (the caller passes those).
 */
import { type BufferPool, type Disk, NO_TIMESTAMP, type Offset } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import { asCorruption, type Corruption } from '../files/corruption.ts'
import { type BatchScanResult, scanBatches } from '../segment/batch-scan.ts'
import { FileSuffix, segmentFileName } from '../files/file-name.ts'
import { OffsetIndex } from '../segment/offset-index.ts'
import type { OffsetPosition } from '../segment/offset-index.ts'
import {
  NO_TRANSACTIONS,
  transactionChangeOf,
  type TransactionState,
  TransactionTable,
} from '../transaction/transaction-table.ts'
import type { TxnIndexRecovery } from '../transaction/txn-index-recovery.ts'
import { UNKNOWN_LAST_SEEN } from './last-seen.ts'
import { nextProducerEntry } from './producer-entry.ts'
import type { ProducerEntry } from './producer-entry.ts'
import { EndedProducers, type ProducerOwner } from '../transaction/ended-producers.ts'
import { evictExcessProducers } from './producer-limit.ts'
import type { ProducerSnapshot } from './producer-snapshot.ts'
import { readSnapshot } from './snapshot-file.ts'

export interface ProducerReplayOptions {
  readonly disk: Disk
  readonly directory: string
  readonly pool: BufferPool
  /** The segments in offset order. */
  readonly segments: readonly ReplayedSegment[]
  /** Offsets of the snapshots that match this log. Those below its first segment are ignored. */
  readonly snapshots: readonly Offset[]
  /** Compaction may have removed transaction markers below this offset. */
  readonly droppedTombstonesEnd: Offset
  /** The most producers with a completed transaction to keep, which bounds the replay's memory. Default: no limit. */
  readonly endedProducersMax?: number | undefined
  /** Collects aborted transactions to rebuild `.txnindex` files, and may reject a snapshot. Omit it if they need no rebuild. */
  readonly txnIndexes?: Pick<TxnIndexRecovery, 'tryStartAt' | 'addAborted' | 'digests'>
  /** Verifies the checksum of every batch, and stops at the first bad one. Default false. */
  readonly verifiesAll?: boolean
  /** Called with the state at the start of each segment after the snapshot that was used. */
  readonly onSegment?: (baseOffset: Offset, snapshot: ProducerSnapshot) => void
}

/** Only the batches in `[0, sizeBytes)` of the segment's file are replayed. */
export interface ReplayedSegment {
  readonly baseOffset: Offset
  readonly endOffset: Offset
  readonly sizeBytes: number
  /** Used to find the start position. If the segment is not open, its index is read from the directory. */
  readonly offsetIndex?: Pick<OffsetIndex, 'floor'>
}

export interface ReplayedProducers {
  readonly entries: readonly ProducerEntry[]
  readonly transactions: TransactionState
  /**
   * The first corrupt batch, which may hide transaction markers. Reported only if the log has transactions or `verifiesAll` is
   * set. Otherwise the replay skips the rest of the corrupt segment, which loses little.
   */
  readonly corruption: Corruption | null
  /** An upper bound for the offsets of batches that have a producer id. */
  readonly endOffset: Offset
  readonly damagedSnapshots: readonly Offset[]
  readonly scannedBytes: number
}

/** @throws DiskError */
export function replayProducers(options: ProducerReplayOptions): ReplayedProducers {
  const { segments, txnIndexes, onSegment, endedProducersMax = Infinity } = options
  const { start, loaded, damagedSnapshots } = loadSnapshot(options)
  const entries = new Map(loaded.entries.map((entry) => [entry.producerId, entry]))
  const ended = new EndedProducers({ countMax: () => endedProducersMax, onDropped: () => {} })
  const owner: ProducerOwner = { drop: (producerId) => void entries.delete(producerId) }
  const transactions = new TransactionTable(loaded.transactions)
  const state = () => ({ entries: [...entries.values()], transactions: transactions.state })
  let mustStopAtCorruption = options.verifiesAll === true || transactions.oldest !== null
  let corruption: Corruption | null = null
  let endOffset = start
  let scannedBytes = 0
  for (const segment of segments) {
    if (segment.baseOffset > start)
      onSegment?.(segment.baseOffset, { ...state(), txnIndexes: txnIndexes?.digests() ?? [] })
    if (segment.endOffset <= start) continue
    const scan = scanSegment(options, segment, start, (batch) => {
      const { baseOffset, producerId } = batch
      if (producerId < 0 || baseOffset < start) return
      const entry = entries.get(producerId)
      const next = nextProducerEntry(entry, batch, UNKNOWN_LAST_SEEN)
      entries.set(producerId, next)
      for (const gone of entry === undefined ? evictExcessProducers(entries) : [entry]) ended.remove(gone)
      if (batch.isControl && entries.has(producerId)) ended.add(next, owner)
      endOffset = (batch.lastOffset + 1) as Offset
      const change = transactionChangeOf(batch)
      if (change === null) return
      mustStopAtCorruption = true
      const aborted = transactions.apply(change, NO_TIMESTAMP)
      if (aborted !== null) txnIndexes?.addAborted(segment.baseOffset, aborted)
    })
    scannedBytes += scan.scannedBytes
    corruption ??= scan.corruption
    if (mustStopAtCorruption && corruption !== null) break
  }
  return {
    ...state(),
    corruption: mustStopAtCorruption ? corruption : null,
    endOffset,
    damagedSnapshots,
    scannedBytes,
  }
}

interface LoadedSnapshot {
  /** The snapshot's offset, or the log's first offset if there is no snapshot. */
  readonly start: Offset
  readonly loaded: ProducerSnapshot
  readonly damagedSnapshots: readonly Offset[]
}

const EMPTY_SNAPSHOT: ProducerSnapshot = { entries: [], transactions: NO_TRANSACTIONS, txnIndexes: [] }

function loadSnapshot(options: ProducerReplayOptions): LoadedSnapshot {
  const { disk, directory, segments, snapshots } = options
  const first = segments[0]?.baseOffset ?? (0 as Offset)
  const damagedSnapshots: Offset[] = []
  for (const offset of snapshots.filter((each) => each >= first).toSorted((a, b) => b - a)) {
    const loaded = readSnapshot(disk, directory, offset)
    if (loaded !== null && tryStartFromSnapshot(loaded, offset, options))
      return { start: offset, loaded, damagedSnapshots }
    damagedSnapshots.push(offset)
  }
  return { start: first, loaded: EMPTY_SNAPSHOT, damagedSnapshots }
}

function tryStartFromSnapshot(
  snapshot: ProducerSnapshot,
  offset: Offset,
  options: ProducerReplayOptions,
): boolean {
  // Reject the snapshot if it has an open transaction whose marker compaction may have removed. The replay would never see that
  // transaction end.
  if (snapshot.transactions.open.length > 0 && offset < options.droppedTombstonesEnd) return false
  return options.txnIndexes?.tryStartAt(offset, snapshot.txnIndexes) ?? true
}

interface SegmentScan {
  readonly scannedBytes: number
  /** The bad batch at which the scan ended. */
  readonly corruption: Corruption | null
}

/** @param start batches before this offset may be skipped */
function scanSegment(
  { disk, directory, pool, verifiesAll = false }: ProducerReplayOptions,
  segment: ReplayedSegment,
  start: Offset,
  visit: (batch: RecordBatchView) => void,
): SegmentScan {
  const { baseOffset, sizeBytes } = segment
  const entry = baseOffset < start ? findIndexEntry(disk, directory, segment, start) : null
  const path = `${directory}/${segmentFileName(baseOffset, FileSuffix.log)}`
  const file = disk.open(path, 'read')
  let nextOffset = baseOffset
  let isConfirmed = entry === null
  const scanFrom = (from: number): BatchScanResult<'wrong-index'> =>
    scanBatches<'wrong-index'>(
      {
        disk,
        pool,
        file,
        from,
        to: sizeBytes,
        verifyFrom: verifiesAll ? start : Infinity,
        readsControl: true,
      },
      (batch) => {
        isConfirmed ||= batch.lastOffset === entry!.offset
        if (!isConfirmed) return 'wrong-index'
        // If the scan starts at an index entry, the expected offset of its first batch is unknown, so any offset is accepted.
        const isInOrder = batch.baseOffset === nextOffset || (from > 0 && nextOffset === baseOffset)
        if (verifiesAll && !isInOrder)
          return { kind: 'wrong-offset', reason: `offset ${batch.baseOffset} instead of ${nextOffset}` }
        visit(batch)
        nextOffset = (batch.lastOffset + 1) as Offset
        return null
      },
    )
  try {
    let from = entry?.position ?? 0
    let scan = scanFrom(from)
    if (!isConfirmed) {
      isConfirmed = true
      from = 0
      scan = scanFrom(from)
    }
    const { end: position, problem } = scan
    const corruption =
      problem === null ? null : { path, position, offset: nextOffset, reason: problem.reason }
    return { scannedBytes: sizeBytes - from, corruption }
  } catch (error) {
    if (!verifiesAll) throw error
    return { scannedBytes: 0, corruption: asCorruption(error, path, 0, nextOffset) }
  } finally {
    disk.close(file)
  }
}

function findIndexEntry(
  disk: Disk,
  directory: string,
  { baseOffset, offsetIndex }: ReplayedSegment,
  start: Offset,
): OffsetPosition | null {
  if (offsetIndex !== undefined) return offsetIndex.floor(start)
  const path = `${directory}/${segmentFileName(baseOffset, FileSuffix.offsetIndex)}`
  return OffsetIndex.floorInFile(disk, path, baseOffset, start)
}
