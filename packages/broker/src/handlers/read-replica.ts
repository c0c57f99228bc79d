/** ReadReplica v0: intact batches of this broker's replica, for another replica's repair. */
import { DiskError, ownedCopy } from '@millrace/base'
import type { RequestContext } from '@millrace/net'
import { ErrorCode, type Handler } from '@millrace/protocol'
import { LogChangedError } from '@millrace/storage'
import { appendedPartition, type TopicTable } from '../view/topic-table.ts'

export function readReplicaHandler({
  topics,
}: {
  readonly topics: TopicTable
}): Handler<'ReadReplica', RequestContext> {
  return async ({ topicId, partition: index, offset, endOffset }) => {
    const partition = appendedPartition(topics.byId(topicId), index)
    if (typeof partition === 'number') return { errorCode: partition }
    try {
      const batches = await partition.repair.readIntact(offset, endOffset)
      return { ...batches, records: ownedCopy(batches.records) }
    } catch (error) {
      // The other replica logs the error code, and asks again.
      if (!(error instanceof DiskError || error instanceof LogChangedError)) throw error
      return {
        errorCode:
          error instanceof DiskError ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.REPLICA_NOT_AVAILABLE,
      }
    }
  }
}
