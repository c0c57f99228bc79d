/** A replica's initial state: its log as recovery found it, plus its checkpoint. */
import type { LeaderEpoch } from '@millrace/base'
import type { LogSummary } from '@millrace/replication'
import type { Log } from '@millrace/storage'
import type { ReplicaCheckpoint } from './replica-dependencies.ts'

/**
 * @param hasPeers whether other replicas exist. Without them, lost records can't be fetched again, so the summary
 *   reports no damage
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
    // If damage has destroyed all epochs along with their batches, assume epoch 0.
    epochs: isUnknown ? [{ epoch: 0 as LeaderEpoch, startOffset: logStartOffset }] : found,
    highWatermark,
    owedEndOffset: hasPeers ? owedEndOffset : null,
    damagedFrom: hasPeers ? (corruption?.offset ?? null) : null,
  }
}
