/**
 * WriteShareState: a partition's leader replaces the whole stored state of a share-partition. The coordinator responds once the
 * record is committed. Kafka has a separate share coordinator with other APIs.
 */
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, leaderEpoch, string, struct, uuid } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { shareStateFields } from './share-state-fields.ts'

export const writeShareState = defineApi({
  key: 1009,
  name: 'WriteShareState',
  servedBy: { broker: 'group-coordinator' },
  versions: '0',
  flexible: '0+',
  served: '0',
  entries: { max: 200_000 },
  request: {
    groupId: string(),
    partitions: array(
      struct({ topicId: uuid(), partition: int32(), leaderEpoch: leaderEpoch(), ...shareStateFields }),
    ),
  },
  response: {
    /** In the order of the request. */
    partitions: array(struct({ errorCode: int16({ default: 0 }) })),
  },
  route: { key: ({ groupId }) => groupId },
  resources: () => clusterActions('ClusterAction'),
  refuse: ({ partitions }, { errorCode }) => ({ partitions: partitions.map(() => ({ errorCode })) }),
})
