/** Config keys for joining and leaving a cluster, and for the timers of the active controller. */
import { booleanKey, configArea, INT_MAX, intKey, longKey } from '@millrace/base'
import { DEFAULT_SHUTDOWN_STALL_MS } from '@millrace/broker'

const DAY_MS = 86_400_000

export const clusterWaitsArea = configArea(
  {
    'initial.broker.registration.timeout.ms': intKey({
      default: 60_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'How long a starting broker waits for the active controller to accept its registration. After this time the broker gives up.',
    }),
    'shutdown.stall.timeout.ms': intKey({
      default: DEFAULT_SHUTDOWN_STALL_MS,
      min: 1000,
      max: DAY_MS,
      unit: 'ms',
      text: 'A stopping node gives up a step that has made no progress for this long, as when a disk hangs. Its next start is then like one after a crash. Raise it if a single fsync can take longer. (ours)',
    }),
    'metadata.propagation.timeout.ms': intKey({
      default: 5000,
      min: 0,
      max: INT_MAX,
      unit: 'ms',
      text: 'Longest time that the controller waits for every broker to apply a change of configuration before it responds. Requests that create or delete topics carry their own timeout. (ours)',
    }),
  },
  (values) => ({
    registrationTimeoutMs: values['initial.broker.registration.timeout.ms'],
    shutdownStallTimeoutMs: values['shutdown.stall.timeout.ms'],
    /** Applies to requests that carry no timeout of their own. */
    propagationTimeoutMs: values['metadata.propagation.timeout.ms'],
  }),
)

export const leaderBalanceArea = configArea(
  {
    'auto.leader.rebalance.enable': booleanKey({
      default: true,
      text: "Whether the preferred replica automatically becomes the leader again once it is back in sync. The preferred replica is the first in a partition's list of replicas.",
    }),
    'leader.imbalance.check.interval.seconds': longKey({
      default: 300,
      min: 1,
      max: DAY_MS / 1000,
      text: 'How often the controller checks for leaderships to give back, in seconds. A broker whose replicas are all back in sync does not wait for this check.',
    }),
    'leader.imbalance.per.broker.percentage': intKey({
      default: 0,
      min: 0,
      max: 100,
      text: "Percentage of a broker's preferred partitions that other brokers may lead. Above this percentage, the broker gets its leaderships back. With the default of 0 it always gets them back, as in Kafka 4, which no longer has this key.",
    }),
  },
  (values) => ({
    isEnabled: values['auto.leader.rebalance.enable'],
    intervalMs: values['leader.imbalance.check.interval.seconds'] * 1000,
    imbalancePercentage: values['leader.imbalance.per.broker.percentage'],
  }),
)
