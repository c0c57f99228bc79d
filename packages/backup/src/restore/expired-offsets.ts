/** Predicts how many of a backup's records `retention.ms` would delete after a restore. */
import { type ObjectStore, type ObjectStoreError, Semaphore, type TimestampMs } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { Catalog, findRemoteTimestamp, isLostObjectError } from '@millrace/tiering'
import type { Checkpoint } from '../store/checkpoint.ts'

export interface ExpiryOptions {
  /** The `retention.ms` of the topics that have one. */
  readonly retentions: ReadonlyMap<string, number>
  readonly nowWallMs: number
  /** Called for a partition that is not counted, because it has lost an object. */
  onLost(topic: string, error: ObjectStoreError): void
}

/** Limit on concurrent timestamp searches in object storage. Each search downloads one block. */
const SEARCHES_MAX = 8

/**
 * Counts the expired offsets of each topic in the backup: those before each partition's first unexpired record. Retention may
 * delete fewer offsets at first, because it deletes only whole segments and objects.
 * @throws ObjectStoreError if the bucket fails
 */
export async function countExpiredOffsets(
  store: ObjectStore,
  { name: { atMs }, image }: Checkpoint,
  options: ExpiryOptions,
): Promise<Map<string, number>> {
  const catalog = new Catalog(store, 0)
  const searches = new Semaphore(SEARCHES_MAX)
  const countExpiredInPartition = async (
    topic: string,
    head: RemoteHead,
    oldestMs: TimestampMs,
  ): Promise<number> => {
    const { startOffset, endOffset, maxTimestamp } = head
    if (startOffset >= endOffset) return 0
    if (maxTimestamp < 0) return atMs < oldestMs ? endOffset - startOffset : 0
    try {
      const kept = await searches.run(() => findRemoteTimestamp(catalog, head, oldestMs, endOffset))
      return (kept?.offset ?? endOffset) - startOffset
    } catch (error) {
      // A lost object must not keep the other records from being restored.
      if (!isLostObjectError(error)) throw error
      options.onLost(topic, error)
      return 0
    }
  }
  const counting = [...options.retentions].map(async ([topic, retentionMs]): Promise<[string, number]> => {
    const oldestMs = Math.max(0, options.nowWallMs - retentionMs) as TimestampMs
    const { partitions } = image.topics.byName(topic)!
    const counts = await Promise.all(
      partitions.map(({ head }) => countExpiredInPartition(topic, head!, oldestMs)),
    )
    return [topic, counts.reduce((sum, count) => sum + count, 0)]
  })
  return new Map(await Promise.all(counting))
}
