/** Reads the offsets that groups have committed from the logs of a stopped broker. */
import { getOrInsert, type Offset } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { decodeCoordinatorRecord } from '@millrace/protocol'
import { partitionName } from '@millrace/storage'
import type { Log } from '@millrace/storage'
import { readStoredRecords } from './stored-records.ts'

/** The last committed offset, by partition directory name and then by group. Includes expired offsets, and commits of aborted transactions. */
export type StoredCommits = Map<string, Map<string, Offset>>

/** Adds the commits of one partition of `__consumer_offsets`, as far as it can be read. @throws DiskError */
export function readCommits(log: Log, { topics }: MetadataImage, commits: StoredCommits): void {
  const expired: StoredCommits = new Map()
  readStoredRecords(log, (key, value) => {
    const record = decodeCoordinatorRecord(key, value)
    if ('kind' in record || (record.type !== 'OffsetCommit' && record.type !== 'FormerOffset')) return
    const { group, topic, partition } = record.key
    const dirName = partitionName({ topic, partition })
    const isExpired = record.type === 'FormerOffset'
    const groups = getOrInsert(isExpired ? expired : commits, dirName, () => new Map<string, Offset>())
    // An expired offset outlives its topic.
    if (record.value === null || (isExpired && record.value.topicId !== topics.byName(topic)?.id))
      groups.delete(group)
    else groups.set(group, record.value.offset)
  })
  for (const [dirName, offsets] of expired) {
    const groups = getOrInsert(commits, dirName, () => new Map<string, Offset>())
    for (const [group, offset] of offsets) if (!groups.has(group)) groups.set(group, offset)
  }
}
