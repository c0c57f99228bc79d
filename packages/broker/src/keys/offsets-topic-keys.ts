/** Config keys for `__consumer_offsets`, the topic that stores groups and their offsets. */
import { configArea, intKey } from '@millrace/base'

export const offsetsTopicArea = configArea(
  {
    'offsets.commit.timeout.ms': intKey({
      default: 5000,
      min: 1,
      unit: 'ms',
      text: "How long the coordinator waits for a group's records to be replicated before it responds.",
    }),
    'offsets.topic.num.partitions': intKey({
      default: 50,
      min: 1,
      text: "Partitions of `__consumer_offsets`, which keeps groups and their committed offsets. The value is used once, when the cluster's first consumer causes that topic to be created.",
    }),
    'offsets.topic.replication.factor': intKey({
      default: 3,
      min: 1,
      max: 32_767,
      text: 'Replicas of `__consumer_offsets`. If the cluster has fewer brokers than this, the topic starts with one replica on each, and gains the others as brokers join.',
    }),
    'offsets.topic.segment.bytes': intKey({
      default: 104_857_600,
      min: 1024 * 1024,
      unit: 'bytes',
      text: 'Size of a segment of `__consumer_offsets`. The value is used when that topic is created.',
    }),
  },
  (values) => ({
    commitTimeoutMs: values['offsets.commit.timeout.ms'],
    topic: {
      partitions: values['offsets.topic.num.partitions'],
      replicationFactor: values['offsets.topic.replication.factor'],
      segmentBytes: values['offsets.topic.segment.bytes'],
    },
  }),
)
