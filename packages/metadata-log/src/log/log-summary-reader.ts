/** Reads what the core needs from a recovered log: epochs, start and end, voter sets. */
import { BufferPool } from '@millrace/base'
import type { LogSummary, VoterSetEntry } from '@millrace/raft'
import { isBatchError, readRecords, RecordBatchView } from '@millrace/record'
import type { Log } from '@millrace/storage'
import { readControlRecords, votersIn } from './control-batch.ts'
import { readMetadataBytes, unreadable } from './metadata-log-reader.ts'
import type { SnapshotContent } from '../snapshot/snapshot-reader.ts'

const POOLED_BYTES_MAX = 1024 * 1024

/**
 * Reads every batch header and all control batches. Everything in the log must be flushed.
 * @throws MetadataLogError if the log is damaged
 */
export function readLogSummary(log: Log, snapshot: SnapshotContent | null): LogSummary {
  const voterSets = [...voterSetsInLog(log)]
  // Add the snapshot's voter set only if the log has no voter set below the snapshot's end.
  if (snapshot !== null && snapshot.voters !== null) {
    const { endOffset } = snapshot.snapshotId
    const isInLog = voterSets.some(({ offset }) => offset < endOffset)
    if (!isInLog) voterSets.unshift({ offset: endOffset, voters: snapshot.voters })
  }
  return {
    logStartOffset: log.logStartOffset,
    logEndOffset: log.logEndOffset,
    epochs: log.leaderEpochs.map(({ epoch, startOffset }) => ({ epoch, startOffset })),
    snapshot: snapshot?.snapshotId ?? null,
    voterSets,
  }
}

/** The time of the log's first batch from an active controller; null if it has none. */
export function firstMetadataMs(log: Log): number | null {
  for (const { view } of batchesOf(log)) if (!view.isControl) return view.maxTimestamp
  return null
}

function* voterSetsInLog(log: Log): Generator<VoterSetEntry> {
  for (const { view, bytes, position } of batchesOf(log)) {
    if (!view.isControl) continue
    const reader = readRecords(bytes, { position, maxDecompressedBytes: 0 })
    if (isBatchError(reader)) throw unreadable(log, view.baseOffset, reader.message)
    const control = readControlRecords(reader)
    if ('kind' in control) throw unreadable(log, view.baseOffset, control.reason)
    const voters = votersIn(control)
    if (voters !== null) yield { offset: view.baseOffset, voters }
  }
}

function* batchesOf(log: Log): Generator<{ view: RecordBatchView; bytes: Buffer; position: number }> {
  const pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })
  for (const bytes of readMetadataBytes(log, log.logStartOffset, log.logEndOffset, pool)) {
    const view = new RecordBatchView(bytes)
    for (let position = 0; position < bytes.length; position = view.end)
      yield { view: view.at(bytes, position), bytes, position }
  }
}
