/**
 * Every configuration key that a topic may have, with Kafka's names, meanings and defaults, two of
 * Confluent's, and our own `flush.policy`. If a key has no effect, its description says so.
 */
import {
  booleanKey,
  type ConfigKeys,
  type ConfigValues,
  doubleKey,
  enumKey,
  intKey,
  listKey,
  longKey,
  NO_LIMIT,
} from '@millrace/base'
import { ConfigTable } from './config-table.ts'
import { throttledReplicasKey } from './replication-throttle.ts'

const DAY_MS = 24 * 60 * 60 * 1000
const JAVA_ARRAY_LENGTH_MAX = 2 ** 31 - 9
export const NO_EFFECT = { isIgnored: true, text: 'Accepted for compatibility; has no effect.' } as const

export const topicConfigKeys = {
  'cleanup.policy': listKey({
    default: ['delete'],
    values: ['compact', 'delete'],
    text: 'What happens to old records. delete: segments past retention.ms or retention.bytes are removed. compact: the last record of each key stays; records without keys are rejected, and existing ones are removed. With both, retention also applies to the compacted log.',
  }),
  'compression.gzip.level': intKey({ default: -1, min: -1, max: 9, ...NO_EFFECT }),
  'compression.lz4.level': intKey({ default: 9, min: 1, max: 17, ...NO_EFFECT }),
  'compression.type': enumKey({
    default: 'producer',
    values: ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'],
    isIgnored: true,
    text: "The broker always keeps batches as their producer compressed them, which is what 'producer' means. Other values are accepted, but have no effect.",
  }),
  'compression.zstd.level': intKey({ default: 3, min: -131_072, max: 22, ...NO_EFFECT }),
  'confluent.key.schema.validation': booleanKey({
    default: false,
    text: "Broker-side schema validation: whether a record is rejected unless its key is null or has a schema id of the subject TOPIC-key in this cluster's registry. Only the id is checked. A deleted schema is accepted for up to 5 more seconds. Apache Kafka does not have this key.",
  }),
  'confluent.value.schema.validation': booleanKey({
    default: false,
    text: "Broker-side schema validation: whether a record is rejected unless its value is null or has a schema id of the subject TOPIC-value in this cluster's registry. Only the id is checked. A deleted schema is accepted for up to 5 more seconds. Apache Kafka does not have this key.",
  }),
  'delete.retention.ms': longKey({
    default: 30 * DAY_MS,
    min: 0,
    unit: 'ms',
    text: 'How long a tombstone stays readable in a compacted topic after the records that it deletes are gone. A tombstone is a record without a value; it deletes its key. A tombstone stays longer while a replica is out of sync. The default equals that of offsets.retention.minutes. In Kafka, and in __consumer_offsets and __transaction_state, it is one day.',
  }),
  'errors.deadletterqueue.group.enable': booleanKey({
    default: false,
    text: 'Whether the broker may write the dead letters of share groups to this topic. On a cluster without ACLs, `dlq.GROUP` takes those of its own group unless this is set to false.',
  }),
  'file.delete.delay.ms': longKey({
    default: 60_000,
    min: 0,
    unit: 'ms',
    text: 'How long the file of a removed segment stays on disk, so that readers can finish.',
  }),
  'flush.messages': longKey({
    default: NO_LIMIT,
    min: 1,
    unit: 'count',
    text: 'A partition is flushed in the background once this many of its records are unflushed. The value 1 acts as flush.policy=commit.',
  }),
  'flush.ms': longKey({
    default: NO_LIMIT,
    min: 0,
    unit: 'ms',
    text: 'Longest time that appended records stay unflushed. If no limit is set, 1000 ms applies with flush.policy=interval.',
  }),
  'flush.policy': enumKey({
    default: 'commit',
    values: ['commit', 'interval', 'os'],
    text: 'When a record counts as stored. commit: acks=all is acknowledged once the record is on disk. interval: disks are flushed in the background. os: the operating system decides, as in Kafka. Kafka does not have this key.',
  }),
  'follower.replication.throttled.replicas': throttledReplicasKey(
    'follower',
    'Replicas that fetch no faster than follower.replication.throttled.rate of their broker while they are not in sync: each as PARTITION:BROKER with the id of the broker that follows, or * for all.',
  ),
  'index.interval.bytes': intKey({
    default: 4096,
    min: 0,
    unit: 'bytes',
    text: 'Bytes of log between two entries of the offset index.',
  }),
  'leader.replication.throttled.replicas': throttledReplicasKey(
    'leader',
    'Replicas that, as leaders, send to out-of-sync followers no faster than leader.replication.throttled.rate of their broker: each as PARTITION:BROKER with the id of the broker that leads, or * for all.',
  ),
  'local.retention.bytes': longKey({
    default: -2,
    min: -2,
    unit: 'bytes',
    text: 'With remote.storage.enable: size of a partition on disk above which its oldest uploaded segments are removed from there; -1: no limit; -2: as retention.bytes.',
  }),
  'local.retention.ms': longKey({
    default: -2,
    min: -2,
    unit: 'ms',
    text: 'With remote.storage.enable: age above which uploaded segments are removed from disk; -1: no limit; -2: as retention.ms.',
  }),
  'max.compaction.lag.ms': longKey({
    default: NO_LIMIT,
    min: 1,
    unit: 'ms',
    text: 'Longest time before a record is compacted, even if the log has few new records.',
  }),
  'max.decompressed.message.bytes': intKey({
    default: JAVA_ARRAY_LENGTH_MAX,
    min: 1,
    max: JAVA_ARRAY_LENGTH_MAX,
    unit: 'bytes',
    text: 'Largest record accepted in a compressed batch, after decompression. Records that are already stored are not affected.',
  }),
  'max.message.bytes': intKey({
    default: 1_048_588,
    min: 0,
    unit: 'bytes',
    text: 'Largest record batch accepted, as compressed by its producer.',
  }),
  'message.timestamp.after.max.ms': longKey({
    default: 3_600_000,
    min: 0,
    unit: 'ms',
    text: "How far a record's timestamp may lie after the broker's clock, when message.timestamp.type=CreateTime.",
  }),
  'message.timestamp.before.max.ms': longKey({
    default: NO_LIMIT,
    min: 0,
    unit: 'ms',
    text: "How far a record's timestamp may lie before the broker's clock, when message.timestamp.type=CreateTime.",
  }),
  'message.timestamp.type': enumKey({
    default: 'CreateTime',
    values: ['CreateTime', 'LogAppendTime'],
    text: 'Whether a record keeps the timestamp that its producer set, or gets the time at which the broker appends it.',
  }),
  'min.cleanable.dirty.ratio': doubleKey({
    default: 0.5,
    min: 0,
    max: 1,
    unit: 'ratio',
    text: 'A log is compacted again once this share of its bytes was written since the last compaction.',
  }),
  'min.compaction.lag.ms': longKey({
    default: 0,
    min: 0,
    unit: 'ms',
    text: 'Shortest time before a record may be compacted.',
  }),
  'min.insync.replicas': intKey({
    default: 2,
    min: 1,
    unit: 'count',
    text: 'How many replicas must be in sync for a request with acks=all to be accepted. The response waits for all in-sync replicas. A partition with fewer than three replicas has the default 1. If the key is set, a partition with fewer replicas than its value needs all of them.',
  }),
  preallocate: booleanKey({ default: false, ...NO_EFFECT }),
  'remote.copy.lag.bytes': longKey({ default: -1, min: -1, unit: 'bytes', ...NO_EFFECT }),
  'remote.copy.lag.ms': longKey({ default: 0, min: -1, unit: 'ms', ...NO_EFFECT }),
  'remote.log.copy.disable': booleanKey({
    default: false,
    text: 'With remote.storage.enable: whether uploads stop, so that new records stay on disk. Records in remote storage stay readable. A cluster with backups still uploads.',
  }),
  'remote.log.delete.on.disable': booleanKey({
    default: false,
    text: 'Must be true to turn remote.storage.enable off. The records that are only in remote storage are then deleted.',
  }),
  'remote.storage.enable': booleanKey({
    default: false,
    text: 'Enables tiered storage: old records may be removed from disk, and are then read from remote storage. retention.ms and retention.bytes cover both tiers. Not supported for compacted topics.',
  }),
  'retention.bytes': longKey({
    default: -1,
    min: -1,
    unit: 'bytes',
    text: 'Size of a partition above which its oldest segments are removed; -1: no limit.',
  }),
  'retention.ms': longKey({
    default: 7 * DAY_MS,
    min: -1,
    unit: 'ms',
    text: 'Age above which segments are removed; -1: no limit. The age counts from the newest timestamp, or from the arrival of the records if that is later. Unless a value is set, the jobs that a share group has not finished stay.',
  }),
  'segment.bytes': intKey({
    default: 1024 ** 3,
    min: 1024 ** 2,
    unit: 'bytes',
    text: 'Size of a segment file. Retention removes whole segments, so larger ones mean coarser retention.',
  }),
  'segment.index.bytes': intKey({
    default: 10 * 1024 ** 2,
    min: 4,
    unit: 'bytes',
    text: "Largest size of a segment's index; a segment with a full index is closed.",
  }),
  'segment.jitter.ms': longKey({ default: 0, min: 0, unit: 'ms', ...NO_EFFECT }),
  'segment.ms': longKey({
    default: 7 * DAY_MS,
    min: 1,
    unit: 'ms',
    text: 'Age after which a segment is closed even if it is not full, so that retention can remove it.',
  }),
  'unclean.leader.election.enable': booleanKey({
    default: false,
    text: 'Whether a replica that is not in sync may become leader when no in-sync replica is left. Such an election loses records. It also lets a replica serve without the objects that remote storage has lost. Otherwise the key has no effect on topics with one replica.',
  }),
} as const satisfies ConfigKeys

export type TopicConfig = Omit<ConfigValues<typeof topicConfigKeys>, 'min.insync.replicas'> & {
  /** Null if nothing sets it, because the default depends on the partition (`minIsrOf`). */
  readonly 'min.insync.replicas': number | null
}

export const topicConfigTable = new ConfigTable(topicConfigKeys)

/** @returns a message that says why a topic can't have this configuration; null if it can */
export function validateTopicConfig(entries: ReadonlyMap<string, string>): string | null {
  if (entries.size === 0) return null
  for (const [name, text] of entries) {
    const invalid = topicConfigTable.validateEntry(name, text)
    if (invalid !== null) return invalid
  }
  const config = topicConfigTable.resolve(entries)
  if (config['min.compaction.lag.ms'] > config['max.compaction.lag.ms']) {
    return `min.compaction.lag.ms (${config['min.compaction.lag.ms']}) must not exceed max.compaction.lag.ms (${config['max.compaction.lag.ms']})`
  }
  return null
}
