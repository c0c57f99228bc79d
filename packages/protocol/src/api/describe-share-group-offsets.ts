/** DescribeShareGroupOffsets: the start offset of each share-partition (KIP-932), and from version 1 its lag (KIP-1226). */
import { type LeaderEpoch, NO_LEADER_EPOCH, NO_OFFSET, ZERO_UUID } from '@millrace/base'
import { ErrorCode } from '../error-code.ts'
import { defineApi } from '../schema/define-api.ts'
import {
  array,
  bool,
  int16,
  int32,
  int64,
  leaderEpoch,
  offset,
  string,
  struct,
  uuid,
} from '../schema/field.ts'
import { groupActions, topicAction, topicActions } from '../schema/resource.ts'
import { splitRequestList } from '../schema/route.ts'
import { inFlightFields, inFlightQueryFields } from './in-flight-fields.ts'

export const describeShareGroupOffsets = defineApi({
  key: 90,
  name: 'DescribeShareGroupOffsets',
  servedBy: { broker: 'group-coordinator' },
  versions: '0-1',
  flexible: '0+',
  served: '0-1',
  request: {
    groups: array(
      struct({
        groupId: string(),
        /** Null stands for all topics of the group. */
        topics: array(struct({ topicName: string(), partitions: array(int32()) }), { nullable: '0+' }),
        ...inFlightQueryFields,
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
                /** −1 until the group's start in the partition is chosen. */
                startOffset: offset({ default: NO_OFFSET }),
                /** That of the last leader that has loaded the state. As in Kafka, it is 0 if none has. */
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
                ...inFlightFields,
                /** The records of the lag that wait for their dead letter. Not part of Kafka's schema. */
                archivingCount: int64({ tag: 10_006, default: 0, ignorable: true }),
                /** Set if no leader has loaded the state since the last reset. Not part of Kafka's schema. */
                isUnfetched: bool({ tag: 10_007, default: false, ignorable: true }),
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
  resources: ({ groups }) => [
    ...groupActions(
      'Describe',
      groups.map(({ groupId }) => groupId),
    ),
    ...topicActions('Describe', null),
  ],
  permissions: {
    parts: { lists: ['groups'], results: 'groups' },
    // A topic that the caller may not describe is left out. If the request named it, its partitions get an error instead.
    visible: (response, permit, request) => {
      const mayDescribe = ({ topicName }: { readonly topicName: string }): boolean =>
        permit.allows(topicAction('Describe', { name: topicName }))
      const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
      const requested = Map.groupBy(request.groups, ({ groupId }) => groupId)
      const groups = response.groups.map((group) => {
        if (group.errorCode) return group
        const named = (requested.get(group.groupId) ?? []).flatMap(({ topics }) => topics ?? [])
        requested.delete(group.groupId)
        const rejected = named
          .filter((topic) => !mayDescribe(topic))
          .map(({ topicName, partitions }) => ({
            topicName,
            topicId: ZERO_UUID,
            partitions: partitions.map((partitionIndex) => ({
              partitionIndex,
              leaderEpoch: 0 as LeaderEpoch,
              errorCode,
            })),
          }))
        return { ...group, topics: [...(group.topics ?? []).filter(mayDescribe), ...rejected] }
      })
      return { ...response, groups }
    },
  },
  refuse: ({ groups }, rejection) => ({ groups: groups.map(({ groupId }) => ({ groupId, ...rejection })) }),
})
