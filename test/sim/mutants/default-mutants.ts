/** Unsafe defaults, most of them Apache Kafka's. The workload that sets no option must notice each. */
import type { Mutant } from './mutant.ts'

export const defaultMutants: readonly Mutant[] = [
  {
    id: 'one-replica-by-default',
    trap: 0,
    foundBy: 'defaults seed 18',
    title: 'A topic gets one replica, however many brokers there are',
    edits: [
      { file: 'packages/controller/src/controller-keys.ts', find: 'default: 3,', replace: 'default: 1,' },
    ],
  },
  {
    id: 'one-in-sync-by-default',
    trap: 0,
    foundBy: 'defaults seed 18',
    title: 'One of three replicas may acknowledge a write',
    edits: [{ file: 'packages/base/src/min-isr.ts', find: 'replicationFactor >= 3 ? 2 : 1', replace: '1' }],
  },
  {
    id: 'early-topic-stays-small',
    trap: 0,
    foundBy: 'defaults seed 18',
    title: 'A topic that was created on the first broker gains no replicas',
    edits: [
      {
        file: 'packages/controller/src/pending-factor.ts',
        find: 'placed >= wanted || isClusterTopic(topic)',
        replace: 'true',
      },
    ],
  },
  {
    id: 'imports-expire-at-once',
    trap: 0,
    foundBy: 'defaults seed 18',
    title: 'Retention goes by timestamps alone',
    edits: [
      {
        file: 'packages/storage/src/log/retention.ts',
        find: ' && isPastRetention(arrival.read(limits.clock), limits)',
        replace: '',
      },
    ],
  },
  {
    id: 'gap-skipped-by-default',
    trap: 0,
    foundBy: 'defaults seed 18',
    title: 'A group goes on after records that retention has deleted',
    edits: [
      {
        file: 'packages/reader/src/consumer-options.ts',
        find: "'error']), null)",
        replace: "'error']), 'earliest')",
      },
    ],
  },
  {
    id: 'tombstones-stay-one-day',
    trap: 0,
    foundBy: 'defaults seed 7',
    title: 'Tombstones expire long before the offsets of a stopped group',
    edits: [
      {
        file: 'packages/metadata/src/config/topic-config-keys.ts',
        find: 'default: 30 * DAY_MS',
        replace: 'default: DAY_MS',
      },
    ],
  },
  {
    id: 'expired-group-starts-afresh',
    trap: 0,
    foundBy: 'defaults seed 4',
    title: 'A group whose offsets have expired starts as a new one',
    edits: [
      {
        file: 'packages/coordinator/src/coordinator-config.ts',
        find: "values['offsets.retention.minutes'] === OFFSETS_RETENTION_MINUTES",
        replace: 'false',
      },
    ],
  },
  {
    id: 'waiting-jobs-expire',
    trap: 0,
    foundBy: 'defaults seed 15',
    title: 'The default retention deletes unfinished jobs',
    edits: [
      {
        file: 'packages/broker/src/shard/partition-host.ts',
        find: 'hasDefaultRetention(topic, own, sources)',
        replace: 'false',
      },
    ],
  },
  {
    id: 'no-dead-letters-by-default',
    trap: 0,
    foundBy: 'defaults seed 18',
    title: "Another client's share group drops a record at the delivery limit",
    edits: [
      {
        file: 'packages/metadata/src/config/share-group-config.ts',
        find: "named === undefined ? 'default'",
        replace: "named === undefined ? 'none'",
      },
    ],
  },
]
