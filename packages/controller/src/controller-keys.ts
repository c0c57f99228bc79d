/** The config keys that the controller's decisions depend on. */
import { configArea, INT_MAX, intKey } from '@millrace/base'
import { cordonKeys } from './cordon.ts'

export const controllerArea = configArea(
  {
    'num.partitions': intKey({
      default: 1,
      min: 1,
      max: INT_MAX,
      text: "Default number of partitions of a new topic. Normally the value on the active controller applies. For a topic that a broker creates automatically, that broker's value applies if it is set.",
    }),
    'default.replication.factor': intKey({
      default: 3,
      min: 1,
      max: 32_767,
      text: 'Default number of replicas of a new topic. If it is not set, a topic on fewer than three brokers gets a replica on each, and gains the others as brokers join. If it is set, too few brokers are an error. As with `num.partitions`, the value on the active controller normally applies.',
    }),
    'max.partitions.per.request': intKey({
      default: 10_000,
      min: 1,
      max: 1_000_000,
      text: 'The maximum number of partitions, and thereby topics, that one request may create. (ours)',
    }),
    ...cordonKeys,
  },
  (values) => ({
    defaultPartitions: values['num.partitions'],
    defaultReplicationFactor: values['default.replication.factor'],
    /** Bounds the size of one append to the metadata log, and of the response. */
    partitionsPerRequestMax: values['max.partitions.per.request'],
  }),
)
