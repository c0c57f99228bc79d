/** Keys for consumer groups and the topic that stores them. */
import { intKey, longKey } from '@millrace/metadata'

const INT_MAX = 2 ** 31 - 1

export const groupKeys = {
  'group.min.session.timeout.ms': intKey({
    default: 6000,
    min: 0,
    unit: 'ms',
    text: 'Shortest session timeout that members may ask for. A member that sends no heartbeat for a whole session is removed.',
  }),
  'group.max.session.timeout.ms': intKey({
    default: 1_800_000,
    min: 0,
    unit: 'ms',
    text: 'Longest session timeout that members may ask for.',
  }),
  'group.initial.rebalance.delay.ms': intKey({
    default: 3000,
    min: 0,
    unit: 'ms',
    text: 'Longest time that the first member of an empty group waits for others. The wait ends early once no member has joined for 500 ms.',
  }),
  'group.reconnect.timeout.ms': intKey({
    default: 2000,
    min: 0,
    unit: 'ms',
    text: "How late a member's next heartbeat may be after all its connections have closed. Applies only to clients that send heartbeats in the background, and never extends a session. Raise it if a proxy in front of the brokers takes longer to restart. (ours)",
  }),
  'group.max.size': intKey({ default: INT_MAX, min: 1, text: 'Most members of a group.' }),
  'offset.metadata.max.bytes': intKey({
    default: 4096,
    min: 0,
    unit: 'bytes',
    text: 'Longest text that a consumer may keep beside a committed offset.',
  }),
  'offsets.retention.minutes': intKey({
    default: 43_200,
    min: 1,
    text: "How long committed offsets are kept, in minutes. The time counts from when the group lost its last member, or from the commit for consumers outside a group. Kafka's default is a week.",
  }),
  'offsets.retention.check.interval.ms': longKey({
    default: 600_000,
    min: 1,
    max: INT_MAX,
    unit: 'ms',
    text: 'How often committed offsets are checked against their retention.',
  }),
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
  'group.state.max.bytes': longKey({
    default: 134_217_728,
    min: 1_048_576,
    unit: 'bytes',
    text: 'Memory that the groups in one partition of `__consumer_offsets` may take. Beyond it, new groups are refused, and so is the first commit for a partition. (ours)',
  }),
}
