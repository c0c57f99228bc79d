/** DescribeShareGroupOffsets: the start offset of each share-partition (KIP-932), and from version 1 its lag (KIP-1226). */
import { NO_LEADER_EPOCH, NO_OFFSET } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, int64, leaderEpoch, offset, string, struct, uuid } from '../schema/field.ts'
import { groupActions } from '../schema/resource.ts'
import { splitRequestList } from '../schema/route.ts'

export const describeShareGroupOffsets = defineApi({
  key: 90,
  name: 'DescribeShareGroupOffsets',
  servedBy: {},
  versions: '0-1',
  flexible: '0+',
  served: '0-1',
  request: {
    groups: array(
      struct({
        groupId: string(),
        /** Null stands for all topics of the group. */
        topics: array(struct({ topicName: string(), partitions: array(int32()) }), { nullable: '0+' }),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    groups: array(
      struct({
        groupId: string(),
        topics: array(
          struct({
            topicName: string(),
            topicId: uuid(),
            partitions: array(
              struct({
                partitionIndex: int32(),
                /** −1 until the group first fetches from the partition. */
                startOffset: offset({ default: NO_OFFSET }),
                leaderEpoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
                /** The records from the start offset on whose delivery is not complete; −1 if unknown. */
                lag: int64({ versions: '1+', default: -1, ignorable: true }),
                errorCode: int16({ default: 0 }),
                errorMessage: string({ nullable: '0+', default: null }),
                /** The records of the lag that members have acquired; −1 if unknown. Not part of Kafka's schema. */
                acquiredCount: int32({ tag: 10_000, default: -1, ignorable: true }),
                /** The acknowledged or archived records above the start offset; −1 if unknown. Not part of Kafka's schema. */
                deliveryCompleteCount: int64({ tag: 10_001, default: -1, ignorable: true }),
                /** As `discardedCount` of WriteShareState; −1 if unknown. Not part of Kafka's schema. */
                discardedCount: int64({ tag: 10_002, default: -1, ignorable: true }),
              }),
            ),
          }),
          { default: [] },
        ),
        errorCode: int16({ default: 0 }),
        errorMessage: string({ nullable: '0+', default: null }),
      }),
    ),
  },
  route: {
    split: (request, partitionOf) =>
      splitRequestList(request, 'groups', ({ groupId }) => partitionOf(groupId)),
    merge: (responses) => ({ groups: responses.flatMap(({ groups }) => groups) }),
  },
  resources: ({ groups }) =>
    groupActions(
      'Describe',
      groups.map(({ groupId }) => groupId),
    ),
  refuse: ({ groups }, rejection) => ({ groups: groups.map(({ groupId }) => ({ groupId, ...rejection })) }),
})
