/**
 * Settings of Millrace and Apache Kafka for tests that use groups or transactions. By default each new group waits 3 s
 * for more members, and each of the two internal topics has 50 partitions.
 */
export const QUICK_COORDINATORS = {
  'group.initial.rebalance.delay.ms': 0,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 3,
} as const

/** In the consumer protocol (KIP-848), the brokers set a member's session and heartbeats. */
export const QUICK_CONSUMER_GROUPS = {
  'group.consumer.min.session.timeout.ms': 6000,
  'group.consumer.session.timeout.ms': 6000,
  'group.consumer.min.heartbeat.interval.ms': 200,
  'group.consumer.heartbeat.interval.ms': 200,
} as const
