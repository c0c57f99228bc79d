/**
 * ReadShareState: a partition's leader loads a share-partition from the group's coordinator. The coordinator stores the leader
 * epoch before it responds, and rejects lower ones from then on. Kafka has a separate share coordinator with other APIs.
 */
import { NO_LEADER_EPOCH } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, leaderEpoch, string, struct, uuid } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { shareStateFields } from './share-state-fields.ts'

export const readShareState = defineApi({
  key: 1008,
  name: 'ReadShareState',
  servedBy: { broker: 'group-coordinator' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    groupId: string(),
    partitions: array(struct({ topicId: uuid(), partition: int32(), leaderEpoch: leaderEpoch() })),
  },
  response: {
    /** In the order of the request. */
    partitions: array(
      struct({
        errorCode: int16({ default: 0 }),
        ...shareStateFields,
        /** The partition's leader epoch when the offsets were stored, or −1. Offsets beyond that epoch's end mean lost records. */
        writtenLeaderEpoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
      }),
    ),
  },
  route: { key: ({ groupId }) => groupId },
  resources: () => clusterActions('ClusterAction'),
  refuse: ({ partitions }, { errorCode }) => ({ partitions: partitions.map(() => ({ errorCode })) }),
})
