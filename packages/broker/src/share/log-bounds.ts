/** Compares a loaded share-partition with its log: where a new group starts, and which offsets the log has lost. */
import { type Clock, type NodeId, NO_NODE, NO_OFFSET, type TimestampMs } from '@millrace/base'
import type { ShareGroupSettings } from '@millrace/metadata'
import type { Partition } from '@millrace/partition'
import { ErrorCode, withDefaults } from '@millrace/protocol'
import type { BrokerRequests } from '../context/broker-requests.ts'
import type { LogBounds } from './core/share-partition.ts'
import type { LoadedState } from './share-state-client.ts'

export interface LogBoundsDependencies {
  readonly nodeId: NodeId
  readonly clock: Clock
  readonly brokers: Pick<BrokerRequests, 'send'>
}

/** @returns an error code if the log can't tell yet */
export async function findLogBounds(
  partition: Partition,
  stored: LoadedState,
  offsetReset: ShareGroupSettings['offsetReset'],
  { nodeId, clock, brokers }: LogBoundsDependencies,
): Promise<LogBounds | number> {
  if (stored.startOffset >= 0) {
    const validEndOffset = findValidEndOffset(partition, stored)
    return validEndOffset === null
      ? ErrorCode.OFFSET_NOT_AVAILABLE
      : { initialOffset: NO_OFFSET, validEndOffset }
  }
  // A new leader's high watermark may be too low. That only adds records, so there is no need to wait.
  const { highWatermark, logStartOffset, topic: name, index: partitionIndex } = partition
  if (offsetReset.kind !== 'by-duration') {
    const initialOffset = offsetReset.kind === 'earliest' ? logStartOffset : highWatermark
    return { initialOffset, validEndOffset: Infinity }
  }
  const timestamp = Math.max(0, Math.floor(clock.wallMs() - offsetReset.durationMs)) as TimestampMs
  const request = withDefaults('ListOffsets', {
    replicaId: NO_NODE,
    topics: [{ name, partitions: [{ partitionIndex, timestamp }] }],
  })
  const { topics } = await brokers.send(nodeId, 'ListOffsets', request, 0)
  const { errorCode, offset = NO_OFFSET } = topics[0]!.partitions[0]!
  if (errorCode !== ErrorCode.NONE) return ErrorCode.OFFSET_NOT_AVAILABLE
  return { initialOffset: offset < 0 ? highWatermark : offset, validEndOffset: Infinity }
}

/**
 * After an unclean election or a restore, the log gives the offsets of its lost records to new ones, and may have grown past the
 * start offset already. The state can only be about records of the leader epoch in which it was written, or of earlier ones.
 */
function findValidEndOffset(partition: Partition, { writtenLeaderEpoch }: LoadedState): number | null {
  const { log, remote, leaderEpoch } = partition
  if (writtenLeaderEpoch < 0 || writtenLeaderEpoch >= leaderEpoch) return log.logEndOffset
  const end = remote?.epochs?.endOffsetFor(writtenLeaderEpoch) ?? log.endOffsetForEpoch(writtenLeaderEpoch)
  if (typeof end === 'string') return null
  return end.endOffset === NO_OFFSET ? log.logEndOffset : Math.min(end.endOffset, log.logEndOffset)
}
