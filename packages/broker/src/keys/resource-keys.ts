/** Config keys for a broker's job threads and buffers, and for restarting and stopping its shards. */
import { configArea, INT_MAX, intKey, longKey } from '@millrace/base'

const DAY_MS = 86_400_000

export const resourceArea = configArea(
  {
    'codec.threads': intKey({
      default: 1,
      min: 0,
      max: 1024,
      text: 'The maximum number of threads that validate large compressed batches; started when needed. With 0, the shards validate all batches themselves. (ours)',
    }),
    'num.recovery.threads.per.data.dir': intKey({
      default: 2,
      min: 0,
      max: 1024,
      text: 'The maximum number of threads that scan logs after a crash. With 0, the shards scan the logs themselves.',
    }),
    'codec.inline.max.bytes': intKey({
      default: 65_536,
      min: 0,
      max: INT_MAX,
      unit: 'bytes',
      text: 'Compressed batches up to this size are validated by the shard itself. Larger ones go to a codec thread. (ours)',
    }),
    'buffer.pool.max.bytes': longKey({
      default: 33_554_432,
      min: 1_048_576,
      unit: 'bytes',
      text: 'Memory that a shard keeps pooled for responses. It may keep as much again for the batches that it forwards to other shards. (ours)',
    }),
    'max.incremental.fetch.session.cache.slots': intKey({
      default: INT_MAX,
      min: 0,
      max: INT_MAX,
      text: 'The maximum number of fetch sessions on a broker. A session that has been unused for two minutes gives up its place. The heap of each shard limits them too. With 0, every fetch lists and reads all its partitions.',
    }),
    'group.share.max.share.sessions': intKey({
      default: 2000,
      min: 1,
      max: INT_MAX,
      text: "The maximum number of share sessions on a broker. Each member of a share group has one on every broker that it fetches from. The shards' heaps limit them too.",
    }),
    'log.flush.journal.bytes': intKey({
      default: 33_554_432,
      min: 0,
      max: 1_073_741_824,
      unit: 'bytes',
      text: "The largest size of a shard's flush journal, which lets small writes to many partitions share one flush. Sizes below 16 KiB count as 16 KiB. With 0, each partition is flushed on its own. (ours)",
    }),
    'log.flush.journal.min.partitions': intKey({
      default: 2,
      min: 1,
      max: INT_MAX,
      text: 'A shard creates its flush journal once this many partitions flush small writes at the same time. (ours)',
    }),
    'replica.linger.ms': intKey({
      default: -1,
      min: -1,
      max: 100,
      unit: 'ms',
      text: 'How long a leader may hold small batches with `acks=all`, so that several share one round of replication and one flush. This trades latency for CPU. With -1, a shard waits up to 8 ms, but only while it is busy and its producers keep their rate. With 0, it never waits. (ours)',
    }),
    'replica.page.cache.bytes': longKey({
      default: 33_554_432,
      min: -1,
      unit: 'bytes',
      text: 'Page cache that a broker keeps for the newest records of followers without consumers. It applies while they receive more than this in two seconds. Dropping older bytes saves CPU and leaves the cache to the leaders. After a failover they are read from disk. Compacted topics are not affected. With -1, nothing is dropped. (ours)',
    }),
    'shard.restart.backoff.ms': longKey({
      default: 100,
      min: 1,
      max: DAY_MS,
      unit: 'ms',
      text: 'Backoff before a crashed shard is restarted; doubles with each consecutive crash. (ours)',
    }),
    'shard.restart.backoff.max.ms': longKey({
      default: 10_000,
      min: 1,
      max: DAY_MS,
      unit: 'ms',
      text: 'Longest backoff before a crashed shard is restarted. (ours)',
    }),
    'shutdown.drain.timeout.ms': longKey({
      default: 5000,
      min: 0,
      max: INT_MAX,
      unit: 'ms',
      text: 'How long a stopping broker waits for running requests to finish before it closes their connections. (ours)',
    }),
  },
  (values) => ({
    /** The thread count of each job pool. With 0 threads, jobs run through `env.jobs` instead. */
    jobThreads: { codec: values['codec.threads'], maintenance: values['num.recovery.threads.per.data.dir'] },
    inlineValidationBytesMax: values['codec.inline.max.bytes'],
    bufferPoolBytesMax: values['buffer.pool.max.bytes'],
    fetchSessionsMax: values['max.incremental.fetch.session.cache.slots'],
    shareSessionsMax: values['group.share.max.share.sessions'],
    /** A size of 0 disables the flush journal. */
    journal: {
      bytes: values['log.flush.journal.bytes'],
      logsMin: values['log.flush.journal.min.partitions'],
    },
    /** −1 adapts the linger time to the load. */
    replicaLingerMs: values['replica.linger.ms'],
    /** −1: no limit. */
    followerCacheBytes: values['replica.page.cache.bytes'],
    shardRestartBackoffMs: {
      first: values['shard.restart.backoff.ms'],
      max: values['shard.restart.backoff.max.ms'],
    },
    drainTimeoutMs: values['shutdown.drain.timeout.ms'],
  }),
)
