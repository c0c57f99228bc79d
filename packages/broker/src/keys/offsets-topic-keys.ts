/** Config keys for `__consumer_offsets`, the topic that stores groups and their offsets. */
import { configArea, intKey } from '@millrace/base'

export const offsetsTopicArea = configArea(
  {
    'offsets.commit.timeout.ms': intKey({
      default: 5000,
      min: 1,
      unit: 'ms',
      text: "How long an answer to a group's member waits for the group's records to be replicated.",
    }),
    'offsets.topic.num.partitions': intKey({
      default: 50,
      min: 1,
      text: 'Partitions of `__consumer_offsets`, which keeps groups and their committed offsets. Applies when the topic is created, for the first consumer of a cluster.',
    }),
    'offsets.topic.replication.factor': intKey({
      default: 3,
      min: 1,
      max: 32_767,
      text: 'Replicas of `__consumer_offsets`. A cluster with fewer brokers begins with as many as it has.',
    }),
    'offsets.topic.segment.bytes': intKey({
      default: 104_857_600,
      min: 1024 * 1024,
      unit: 'bytes',
      text: 'Size of a segment of `__consumer_offsets` when that is created.',
    }),
  },
  (values) => ({
    commitTimeoutMs: values['offsets.commit.timeout.ms'],
    /** The settings with which the topic is created. */
    topic: {
      partitions: values['offsets.topic.num.partitions'],
      replicationFactor: values['offsets.topic.replication.factor'],
      segmentBytes: values['offsets.topic.segment.bytes'],
    },
  }),
)
