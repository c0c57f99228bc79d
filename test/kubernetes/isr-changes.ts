/** Every ISR that a cluster has had, from the metadata log in a controller's volume. Polling would miss the short ones. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeMetadataBatches } from '../../packages/metadata-log/src/log/metadata-batch.ts'

export interface IsrChange {
  /** The base offset of its batch. */
  readonly offset: number
  readonly timeMs: number
  readonly partition: string
  readonly isr: readonly number[]
}

/** The log must be short enough to have only its first segment. */
export function isrChanges(volume: string, highWatermark: number): IsrChange[] {
  const topics = new Map<string, string>()
  const changes: IsrChange[] = []
  const segment = readFileSync(join(volume, '__cluster_metadata-0', `${'0'.repeat(20)}.log`))
  for (const batch of decodeMetadataBatches(segment)) {
    if ('kind' in batch) assert.fail(batch.reason)
    for (const record of batch.records) {
      if (record.type === 'TopicRecord') topics.set(record.topicId, record.name)
      if (record.type !== 'PartitionRecord' && record.type !== 'PartitionChangeRecord') continue
      if (record.isr === null) continue
      const partition = `${topics.get(record.topicId)}-${record.partitionId}`
      changes.push({ offset: batch.baseOffset, timeMs: batch.timestampMs, partition, isr: record.isr })
    }
    if (batch.lastOffset + 1 >= highWatermark) return changes
  }
  return assert.fail(`the metadata log in ${volume} ends before offset ${highWatermark}`)
}
