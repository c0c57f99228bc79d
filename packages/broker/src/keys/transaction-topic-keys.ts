/** Config keys for `__transaction_state`, the topic that stores transactional ids and their transactions. */
import { configArea, intKey } from '@millrace/base'

export const transactionTopicArea = configArea(
  {
    'transaction.state.log.num.partitions': intKey({
      default: 50,
      min: 1,
      text: "Partitions of `__transaction_state`, which keeps transactional ids and their open transactions. The value is used once, when the cluster's first transactional producer causes that topic to be created.",
    }),
    'transaction.state.log.replication.factor': intKey({
      default: 3,
      min: 1,
      max: 32_767,
      text: 'Replicas of `__transaction_state`. If the cluster has fewer brokers than this, the topic starts with one replica on each, and gains the others as brokers join.',
    }),
    'transaction.state.log.min.isr': intKey({
      default: 2,
      min: 1,
      text: '`min.insync.replicas` of `__transaction_state`. The value is used when that topic is created. If it is not set, the topic takes `min.insync.replicas` as any other does.',
    }),
    'transaction.state.log.segment.bytes': intKey({
      default: 104_857_600,
      min: 1024 * 1024,
      unit: 'bytes',
      text: 'Size of a segment of `__transaction_state`. The value is used when that topic is created.',
    }),
  },
  (values) => ({
    topic: {
      partitions: values['transaction.state.log.num.partitions'],
      replicationFactor: values['transaction.state.log.replication.factor'],
      segmentBytes: values['transaction.state.log.segment.bytes'],
    },
  }),
)
