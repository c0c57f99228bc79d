/** The group coordinator's config keys and settings. */
import { configArea, type ConfigOf, enumKey, INT_MAX, intKey, listKey, longKey } from '@millrace/base'
import { shareGroupArea } from './share/share-config.ts'

export { transactionCoordinatorArea } from './transactions/transaction-config.ts'

const MINUTE_MS = 60_000

const ASSIGNOR_NAMES: ReadonlyMap<string, 'uniform' | 'range'> = new Map([
  ['uniform', 'uniform'],
  ['range', 'range'],
  ['org.apache.kafka.coordinator.group.assignor.UniformAssignor', 'uniform'],
  ['org.apache.kafka.coordinator.group.assignor.RangeAssignor', 'range'],
])

const OFFSETS_RETENTION_MINUTES = 43_200

export const groupCoordinatorArea = configArea(
  {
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
    'group.max.size': intKey({ default: INT_MAX, min: 1, text: 'The maximum number of members of a group.' }),
    'group.consumer.session.timeout.ms': intKey({
      default: 45_000,
      min: 1,
      unit: 'ms',
      text: 'A member that uses `group.protocol=consumer` is removed if it sends no heartbeat for this long.',
    }),
    'group.consumer.min.session.timeout.ms': intKey({
      default: 6000,
      min: 1,
      unit: 'ms',
      text: "Lowest `consumer.session.timeout.ms` of a group. Kafka's default is 45 s.",
    }),
    'group.consumer.max.session.timeout.ms': intKey({
      default: 1_800_000,
      min: 1,
      unit: 'ms',
      text: "Highest `consumer.session.timeout.ms` of a group. Kafka's default is 60 s.",
    }),
    'group.consumer.heartbeat.interval.ms': intKey({
      default: 2000,
      min: 1,
      unit: 'ms',
      text: "Time between the heartbeats of a member that uses `group.protocol=consumer`; at most a third of its session. It is shorter while the group changes. Kafka's default is 5 s.",
    }),
    'group.consumer.min.heartbeat.interval.ms': intKey({
      default: 100,
      min: 1,
      unit: 'ms',
      text: "Lowest `consumer.heartbeat.interval.ms` of a group. Kafka's default is 5 s.",
    }),
    'group.consumer.max.heartbeat.interval.ms': intKey({
      default: 15_000,
      min: 1,
      unit: 'ms',
      text: 'Highest `consumer.heartbeat.interval.ms` of a group.',
    }),
    'group.consumer.assignment.interval.ms': intKey({
      default: 0,
      min: 0,
      unit: 'ms',
      text: "Shortest time between two assignments of a group that uses `group.protocol=consumer`. A large group also waits while members keep joining. Kafka's default is 1 s.",
    }),
    'group.consumer.min.assignment.interval.ms': intKey({
      default: 0,
      min: 0,
      unit: 'ms',
      text: 'Lowest `consumer.assignment.interval.ms` of a group.',
    }),
    'group.consumer.max.assignment.interval.ms': intKey({
      default: 15_000,
      min: 0,
      unit: 'ms',
      text: 'Highest `consumer.assignment.interval.ms` of a group.',
    }),
    'group.consumer.max.size': intKey({
      default: INT_MAX,
      min: 1,
      text: 'The maximum number of members of a group that uses `group.protocol=consumer`.',
    }),
    'group.consumer.assignors': listKey({
      default: ['uniform', 'range'],
      text: 'The assignors that members may name in `group.remote.assignor`. The first is the default. Millrace has `uniform` and `range`, also under their class names in Kafka. Other entries are ignored with a warning.',
    }),
    'group.consumer.migration.policy': enumKey({
      values: ['bidirectional', 'upgrade', 'downgrade', 'disabled'],
      default: 'bidirectional',
      ignoresCase: true,
      text: 'Whether a group with members may change from the classic protocol to the consumer protocol (`upgrade`), and back (`downgrade`).',
    }),
    ...shareGroupArea.keys,
    'offset.metadata.max.bytes': intKey({
      default: 4096,
      min: 0,
      unit: 'bytes',
      text: 'Maximum size of the commit metadata that is stored with an offset.',
    }),
    'offsets.retention.minutes': intKey({
      default: OFFSETS_RETENTION_MINUTES,
      min: 1,
      text: "How long committed offsets are kept, in minutes. The time counts from when the group lost its last member, or from the commit for consumers outside a group. Kafka's default is a week. With the default value, Millrace's consumers still continue at an expired offset.",
    }),
    'offsets.retention.check.interval.ms': longKey({
      default: 600_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'How often committed offsets are checked against their retention.',
    }),
    'group.config.retention.ms': longKey({
      default: 30 * 24 * 60 * MINUTE_MS,
      min: 1000,
      unit: 'ms',
      text: "How long the config of a group that doesn't exist is kept. An outage counts as at most 1/30 of it. A config with keys of share groups is kept 12 times as long, unless the same user has configured over 100 missing groups. (ours)",
    }),
    'group.state.max.bytes': longKey({
      default: 134_217_728,
      min: 1_048_576,
      unit: 'bytes',
      text: 'Memory that the groups in one partition of `__consumer_offsets` may take. Beyond it, new groups are rejected. So are commits for partitions in which the group has no offset yet. Principals that hold little have a reserve beyond it. (ours)',
    }),
  },
  (values) => ({
    minSessionTimeoutMs: values['group.min.session.timeout.ms'],
    maxSessionTimeoutMs: values['group.max.session.timeout.ms'],
    initialRebalanceDelayMs: values['group.initial.rebalance.delay.ms'],
    reconnectTimeoutMs: values['group.reconnect.timeout.ms'],
    groupMaxSize: values['group.max.size'],
    consumerSessionTimeoutMs: values['group.consumer.session.timeout.ms'],
    consumerMinSessionTimeoutMs: values['group.consumer.min.session.timeout.ms'],
    consumerMaxSessionTimeoutMs: values['group.consumer.max.session.timeout.ms'],
    consumerHeartbeatIntervalMs: values['group.consumer.heartbeat.interval.ms'],
    consumerMinHeartbeatIntervalMs: values['group.consumer.min.heartbeat.interval.ms'],
    consumerMaxHeartbeatIntervalMs: values['group.consumer.max.heartbeat.interval.ms'],
    consumerAssignmentIntervalMs: values['group.consumer.assignment.interval.ms'],
    consumerMaxSize: values['group.consumer.max.size'],
    consumerAssignors: values['group.consumer.assignors'].flatMap((name) => ASSIGNOR_NAMES.get(name) ?? []),
    unknownAssignors: values['group.consumer.assignors'].filter((name) => !ASSIGNOR_NAMES.has(name)),
    consumerMigrationPolicy: values['group.consumer.migration.policy'],
    share: shareGroupArea.read(values),
    configRetentionMs: values['group.config.retention.ms'],
    offsetMetadataMaxBytes: values['offset.metadata.max.bytes'],
    offsetsRetentionMs: values['offsets.retention.minutes'] * MINUTE_MS,
    /** An operator who changes the retention decides when groups start afresh. */
    keepsExpiredOffsets: values['offsets.retention.minutes'] === OFFSETS_RETENTION_MINUTES,
    offsetsRetentionCheckIntervalMs: values['offsets.retention.check.interval.ms'],
    /**
     * Limit on the stored state. Past it, new groups get GROUP_MAX_SIZE_REACHED and commits of new offsets
     * get INVALID_COMMIT_OFFSET_SIZE. `group-memory.ts` has the margins for other growth.
     */
    stateBytesMax: values['group.state.max.bytes'],
  }),
)

export type GroupCoordinatorConfig = ConfigOf<typeof groupCoordinatorArea>

/** How soon after loading its log a coordinator looks for what has expired. It may not last for a whole check interval. */
export const FIRST_EXPIRY_CHECK_MS = 5000
