/** Makes the head that a partial backup has for a partition that could not be brought up to date. */
import type { ObjectStore, Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import { ProducerTracker } from '@millrace/storage'
import { Catalog, recoveredEndOffset, retryIfObjectLost } from '@millrace/tiering'

/**
 * Lists the transactions that are open at the end of the remote log as aborted. After a restore, nothing else would end them.
 * @throws ObjectStoreError
 */
export async function abortOpenTransactions(store: ObjectStore, head: RemoteHead): Promise<RemoteHead> {
  // A restored head that ends with abort markers lists all its open transactions already.
  if (head.manifestKey === '' || recoveredEndOffset(head) > head.endOffset) return head
  const { producers, lastBatch } = await retryIfObjectLost(() => new Catalog(store, 0).readTail(head))
  const tracker = ProducerTracker.parse(producers)
  tracker.apply(new RecordBatchView(lastBatch))
  const aborted = tracker.entries
    .filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
    .map(({ producerId, producerEpoch, currentTxnFirstOffset: firstOffset }, at) => ({
      producerId,
      producerEpoch,
      firstOffset,
      markerOffset: (head.endOffset + at) as Offset,
    }))
  return { ...head, aborted: [...head.aborted, ...aborted] }
}

/** Marks the head as stale, so that a restore rewinds the groups that are beyond its end. */
export function toStaleHead(head: RemoteHead): RemoteHead {
  return { ...head, isRestored: true, staleEndOffset: recoveredEndOffset(head) }
}
