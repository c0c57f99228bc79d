/** A replica's initial state: its log as recovery found it, plus its checkpoint. */
import type { LeaderEpoch } from '@millrace/base'
import type { LogSummary } from '@millrace/replication'
import type { Log } from '@millrace/storage'
import type { ReplicaCheckpoint } from './replica-dependencies.ts'

/**
 * @param hasPeers without peers, lost records can't be fetched again, so the intact part of a damaged log is all there is
 */
export function summaryOf(log: Log, checkpoint: ReplicaCheckpoint, hasPeers: boolean): LogSummary {
  const { logStartOffset, logEndOffset, recoveryPoint, corruption } = log
  const { highWatermark, owedEndOffset } = checkpoint
  const found = log.leaderEpochs.map(({ epoch, startOffset }) => ({ epoch, startOffset }))
  const isUnknown = found.length === 0 && logEndOffset > logStartOffset
  return {
    logStartOffset,
    logEndOffset,
    flushedEndOffset: recoveryPoint,
    // Damage may have destroyed the epochs along with their batches.
    epochs: isUnknown ? [{ epoch: 0 as LeaderEpoch, startOffset: logStartOffset }] : found,
    highWatermark,
    owedEndOffset: hasPeers ? owedEndOffset : null,
    damagedFrom: hasPeers ? (corruption?.offset ?? null) : null,
  }
}
