/** The topics of a run with a bucket. */
import type { NewTopic } from '@millrace/client'
import { leastInSync, MINIMUM_KEY, RETENTION_KEY } from '../workload/operation.ts'

/** Tiered. Only the operator deletes its records. */
export const TIERED = 'tiered'
/** Tiered, with a total retention by time. */
const EXPIRING = 'expiring'
/** Tiered, with a total retention by size. */
export const BOUNDED = 'bounded'
/** Only backed up, until the operator turns tiering on. */
export const SWITCHING = 'switching'
/** Only backed up. */
const COMPACTED = 'compacted'
/** The operator creates and deletes topics with this prefix. */
export const PASSING = 'passing-'
export const OFFSETS_TOPIC = '__consumer_offsets'

export const LASTING_TOPICS = [TIERED, EXPIRING, BOUNDED, SWITCHING, COMPACTED]
export const TIERING_KEY = 'remote.storage.enable'

export interface TopicPlan {
  readonly replicationFactor: number
  readonly localRetentionMs: number
}

export const EAGER_COMPACTION = {
  'segment.ms': '400',
  'max.compaction.lag.ms': '400',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '300',
}

export function newTopic(name: string, { replicationFactor, localRetentionMs }: TopicPlan): NewTopic {
  const plain = { 'segment.ms': '400', 'local.retention.ms': String(localRetentionMs) }
  const tiered = { ...plain, [TIERING_KEY]: 'true' }
  const configs = new Map<string, Record<string, string>>([
    [EXPIRING, { ...tiered, [RETENTION_KEY]: '4000' }],
    // Most of its records are in both places, which shows if they count twice.
    [
      BOUNDED,
      { ...tiered, 'retention.bytes': '8000', 'local.retention.bytes': '6000', 'local.retention.ms': '-2' },
    ],
    [SWITCHING, plain],
    [COMPACTED, { ...EAGER_COMPACTION, 'cleanup.policy': 'compact' }],
  ])
  return {
    name,
    partitions: name === TIERED ? 2 : 1,
    replicationFactor,
    configs: {
      ...(configs.get(name) ?? tiered),
      'file.delete.delay.ms': '100',
      [MINIMUM_KEY]: String(leastInSync(replicationFactor)),
    },
  }
}
