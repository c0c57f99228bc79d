/** Closes a replica's log, and lists the offsets from which it can be opened again. */
import type { CheckpointedReplica } from '@millrace/partition'
import type { Log } from '@millrace/storage'
import type { PartitionCheckpoint } from '../context/supervisor-calls.ts'
import type { RecoveryCheckpoint } from '../context/shard-start.ts'

/** The offsets of a replica that recovery and replication start from. */
export function checkpointOf(replica: CheckpointedReplica): PartitionCheckpoint {
  const { topic, index: partition, log, highWatermark, owedEndOffset } = replica
  const { recoveryPoint, logStartOffset, canCheckpointStart } = log
  return {
    topic,
    partition,
    recoveryPoint,
    ...(canCheckpointStart && { logStartOffset }),
    highWatermark,
    owedEndOffset,
  }
}

export function closedLogCheckpoint(
  replica: CheckpointedReplica,
  cleanShutdown: boolean,
): RecoveryCheckpoint {
  const { topic, index: partition, log, highWatermark, owedEndOffset } = replica
  const { isClaimed, recoveryPoint, logStartOffset } = log
  const { cleanedEndOffset } = log.compaction
  const offsets = { recoveryPoint, logStartOffset, cleanedEndOffset, highWatermark, owedEndOffset }
  return { topic, partition, isClaimed, cleanShutdown, ...offsets }
}

/** @returns whether the log was closed cleanly */
export function closeLog(log: Log): Promise<boolean> {
  if (log.closeIfUnmodified()) return Promise.resolve(true)
  // Recovery stops when it finds corruption, so it may not have checked the end of the log for a torn write. In that case this
  // close must not count as clean.
  const isChecked = log.corruption === null || log.integrity.wasClosedCleanly
  return new Promise((resolve) => log.close((error) => resolve(error === null && isChecked)))
}
