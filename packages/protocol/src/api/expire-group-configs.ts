/**
 * ExpireGroupConfigs: a group coordinator reports which of the groups with a config are missing, and which are in use again.
 * Kafka has no such API.
 */
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, int64, string, struct } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'

export const expireGroupConfigs = defineApi({
  key: 1020,
  name: 'ExpireGroupConfigs',
  servedBy: { controller: 'active-controller' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    /** The sender's `group.config.retention.ms`. */
    retentionMs: int64(),
    /** The groups that exist, or that a client tries to create. */
    usedGroups: array(string()),
    /** The groups that have been missing for another step of the retention. */
    missingGroups: array(
      struct({
        groupId: string(),
        /** Of the group's partition of `__consumer_offsets`; −1 if that topic does not exist. */
        coordinatorEpoch: int32(),
        /** This and the next field are what the metadata showed throughout that step. */
        missingMs: int64(),
        isExpired: bool(),
      }),
    ),
    /** The missing groups whose next step begins, at the sender's wall time. */
    startedSteps: array(struct({ groupId: string(), startMs: int64() }), { tag: 0, default: [] }),
  },
  response: {
    errorCode: int16({ default: 0 }),
    /** How many configs were removed. */
    removedCount: int32({ default: 0 }),
  },
  resources: () => clusterActions('ClusterAction'),
  refuse: (_request, { errorCode }) => ({ errorCode }),
})
