/**
 * ShareGroupHeartbeat: a member joins a share group, stays in it, learns its partitions, or leaves (KIP-932). In both
 * directions, a null field means "the same as in the last heartbeat".
 */
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, string, struct, uuid } from '../schema/field.ts'
import { groupActions, topicAction } from '../schema/resource.ts'

export const shareGroupHeartbeat = defineApi({
  key: 76,
  name: 'ShareGroupHeartbeat',
  servedBy: { broker: 'group-coordinator' },
  versions: '1',
  flexible: '0+',
  served: '1',
  request: {
    groupId: string(),
    /** The member generates its own id. */
    memberId: string(),
    /** 0 joins, also after the member was fenced, and −1 leaves. */
    memberEpoch: int32(),
    rackId: string({ nullable: '0+', default: null }),
    subscribedTopicNames: array(string(), { nullable: '0+', default: null }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string({ nullable: '0+', default: null }),
    memberId: string({ nullable: '0+', default: null }),
    memberEpoch: int32({ default: 0 }),
    heartbeatIntervalMs: int32({ default: 0 }),
    /** The partitions that the member should fetch from. It applies at once, because nothing is revoked. */
    assignment: struct(
      { topicPartitions: array(struct({ topicId: uuid(), partitions: array(int32()) })) },
      { nullable: '0+', default: null },
    ),
  },
  route: { key: ({ groupId }) => groupId },
  resources: ({ groupId, subscribedTopicNames }) => [
    ...groupActions('Read', [groupId]),
    ...(subscribedTopicNames ?? []).map((name) => topicAction('Describe', { name })),
  ],
  refuse: (_request, { errorCode, errorMessage }) => ({ errorCode, errorMessage }),
})
