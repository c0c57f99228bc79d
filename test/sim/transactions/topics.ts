/** The topics of a transactional run. */
import type { NewTopic, TopicPartition } from '@millrace/client'
import { coordinatorPartitionFor } from '@millrace/protocol'
import { leastInSync, MINIMUM_KEY, RETENTION_KEY } from '../workload/operation.ts'

/** Keeps all records. The transform reads it. */
export const LEDGER = 'ledger'
export const COMPACTED = 'latest'
/** Its records expire, and the operator deletes them. */
export const EXPIRING = 'recent'
/** The transform copies each record to both partitions. */
export const COPIES = 'copies'
export const TRANSACTIONS_TOPIC = '__transaction_state'
export const COORDINATOR_TOPICS = ['__consumer_offsets', TRANSACTIONS_TOPIC]

const PARTITIONS = new Map([
  [LEDGER, 2],
  [COMPACTED, 1],
  [EXPIRING, 1],
  [COPIES, 2],
  ...COORDINATOR_TOPICS.map((topic) => [topic, 2] as const),
])

export const EAGER_COMPACTION = {
  'segment.ms': '700',
  'max.compaction.lag.ms': '700',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '1000',
}

export const WRITTEN = partitionsOf(LEDGER, COMPACTED, EXPIRING)
export const READ = [...WRITTEN, ...partitionsOf(COPIES)]
export const ALL = [...READ, ...partitionsOf(...COORDINATOR_TOPICS)]

export function partitionsOf(...topics: readonly string[]): TopicPartition[] {
  return topics.flatMap((topic) =>
    Array.from({ length: PARTITIONS.get(topic)! }, (_, partition) => ({ topic, partition })),
  )
}

/** The partition of a coordinators' topic that has the records of this group or transactional id. */
export function coordinatorOf(topic: string, key: string): TopicPartition {
  return { topic, partition: coordinatorPartitionFor(key, PARTITIONS.get(topic)!) }
}

export function newTopics(brokers: number): NewTopic[] {
  const replicationFactor = Math.min(3, brokers)
  const topic = (name: string, configs: Readonly<Record<string, string>>): NewTopic => ({
    name,
    partitions: PARTITIONS.get(name)!,
    replicationFactor,
    configs: { ...configs, [MINIMUM_KEY]: String(leastInSync(replicationFactor)) },
  })
  return [
    topic(LEDGER, { 'segment.ms': '4000' }),
    topic(COMPACTED, { ...EAGER_COMPACTION, 'cleanup.policy': 'compact' }),
    topic(EXPIRING, { 'segment.ms': '500', 'file.delete.delay.ms': '100', [RETENTION_KEY]: '2500' }),
    topic(COPIES, {}),
  ]
}
