/** The broker's config keys for replication. The core and its driver both get these settings. */
import { configArea, type ConfigOf, INT_MAX, longKey } from '@millrace/base'

export const replicationArea = configArea(
  {
    'replica.lag.time.max.ms': longKey({
      default: 10_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'A follower leaves the ISR if it lacks a record that the leader has had for this long, or as soon as its broker is fenced.',
    }),
  },
  (values) => ({
    replicaLagTimeMaxMs: values['replica.lag.time.max.ms'],
  }),
)

export type ReplicationSettings = ConfigOf<typeof replicationArea>
