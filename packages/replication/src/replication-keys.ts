/** The broker's config keys for replication. The core and its driver both get these settings. */
import { configArea, type ConfigOf, INT_MAX, longKey } from '@millrace/base'

export const replicationArea = configArea(
  {
    'replica.lag.time.max.ms': longKey({
      default: 10_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'A follower leaves the ISR if it has not copied a record within this time after the leader got it. A follower on a fenced broker leaves the ISR at once.',
    }),
  },
  (values) => ({
    replicaLagTimeMaxMs: values['replica.lag.time.max.ms'],
  }),
)

export type ReplicationSettings = ConfigOf<typeof replicationArea>
