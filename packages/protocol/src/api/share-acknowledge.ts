/** ShareAcknowledge: a member of a share group acknowledges records or renews their locks, without acquiring more (KIP-932). */
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, string, struct, uuid } from '../schema/field.ts'
import { groupActions } from '../schema/resource.ts'
import { acknowledgementBatches, currentLeader, nodeEndpoints } from './share-fields.ts'

export const shareAcknowledge = defineApi({
  key: 79,
  name: 'ShareAcknowledge',
  servedBy: { broker: 'any-shard' },
  versions: '1-2',
  flexible: '0+',
  served: '1-2',
  isFrequent: true,
  entries: { max: 150_000 },
  request: {
    groupId: string({ nullable: '0+', default: null }),
    memberId: string({ nullable: '0+' }),
    shareSessionEpoch: int32(),
    /** Set if the request renews locks. */
    isRenewAck: bool({ versions: '2+', default: false }),
    topics: array(
      struct({
        topicId: uuid(),
        partitions: array(struct({ partitionIndex: int32(), acknowledgementBatches })),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string({ nullable: '0+', default: null }),
    acquisitionLockTimeoutMs: int32({ versions: '2+', default: 0, ignorable: true }),
    responses: array(
      struct({
        topicId: uuid(),
        partitions: array(
          struct({
            partitionIndex: int32(),
            errorCode: int16({ default: 0 }),
            errorMessage: string({ nullable: '0+', default: null }),
            currentLeader,
          }),
        ),
      }),
      { default: [] },
    ),
    nodeEndpoints,
  },
  // The handler authorizes the topics, because the request must advance its session even if they are denied.
  resources: ({ groupId }) => groupActions('Read', [groupId ?? '']),
  refuse: (_request, { errorCode, errorMessage }) => ({ errorCode, errorMessage }),
})
