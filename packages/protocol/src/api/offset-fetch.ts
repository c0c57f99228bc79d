/**
 * OffsetFetch: the offsets that consumer groups have committed. One group up to version 7; a list of them from version 8 on
 * (KIP-709).
 */
import { NO_LEADER_EPOCH, NO_OFFSET, ZERO_UUID } from '@millrace/base'
import { defineApi, type RequestBody, type ResponseBody } from '../schema/define-api.ts'
import { array, bool, int16, int32, leaderEpoch, offset, string, struct, uuid } from '../schema/field.ts'
import { onGroups, onTopics } from '../schema/resource.ts'
import { splitList } from '../schema/route.ts'

export const offsetFetch = defineApi({
  key: 9,
  name: 'OffsetFetch',
  servedBy: { broker: 'group-coordinator' },
  versions: '0-10',
  flexible: '6+',
  served: '1-10',
  clientThrottlesFrom: 4,
  // A higher entry limit: the default would refuse a request for many topics with short names and one partition each.
  entries: { max: 150_000, share: 5 / 4 },
  request: {
    groupId: string({ versions: '0-7', default: '', ignorable: true }),
    /** Null: all partitions with a committed offset. */
    topics: array(struct({ name: string(), partitionIndexes: array(int32()) }), {
      versions: '0-7',
      nullable: '2-7',
      default: [],
      ignorable: true,
    }),
    groups: array(
      struct({
        groupId: string(),
        memberId: string({ versions: '9+', nullable: '9+', default: null, ignorable: true }),
        memberEpoch: int32({ versions: '9+', default: -1, ignorable: true }),
        /** Null: all partitions with a committed offset. */
        topics: array(
          struct({
            name: string({ versions: '8-9', default: '', ignorable: true }),
            topicId: uuid({ versions: '10+', default: ZERO_UUID, ignorable: true }),
            partitionIndexes: array(int32()),
          }),
          { nullable: '8+' },
        ),
      }),
      { versions: '8+', default: [], ignorable: true },
    ),
    /** Refuse to return an offset while an open transaction has a pending commit for it. */
    requireStable: bool({ versions: '7+', default: false, ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ versions: '3+', default: 0, ignorable: true }),
    topics: array(
      struct({
        name: string(),
        partitions: array(
          struct({
            partitionIndex: int32(),
            /** −1 if the group has no committed offset for the partition. */
            committedOffset: offset(),
            committedLeaderEpoch: leaderEpoch({
              versions: '5-7',
              default: NO_LEADER_EPOCH,
              ignorable: true,
            }),
            metadata: string({ nullable: '0-7' }),
            errorCode: int16(),
          }),
        ),
      }),
      { versions: '0-7', default: [], ignorable: true },
    ),
    errorCode: int16({ versions: '2-7', default: 0, ignorable: true }),
    groups: array(
      struct({
        groupId: string(),
        topics: array(
          struct({
            name: string({ versions: '8-9', default: '', ignorable: true }),
            topicId: uuid({ versions: '10+', default: ZERO_UUID, ignorable: true }),
            partitions: array(
              struct({
                partitionIndex: int32(),
                /** −1 if the group has no committed offset for the partition. */
                committedOffset: offset(),
                committedLeaderEpoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
                metadata: string({ nullable: '8+' }),
                errorCode: int16(),
              }),
            ),
          }),
        ),
        errorCode: int16({ default: 0 }),
      }),
      { versions: '8+', default: [], ignorable: true },
    ),
  },
  route: {
    key: ({ groupId }, version) => (version < 8 ? groupId : null),
    split: (request, partitionOf) => splitList(request, 'groups', ({ groupId }) => partitionOf(groupId)),
    merge: (answers) => ({ groups: answers.flatMap(({ groups }) => groups ?? []) }),
  },
  resources: (request, { version }) =>
    (version < 8 ? [request] : request.groups).flatMap(({ groupId, topics }) => [
      ...onGroups('Describe', [groupId]),
      ...onTopics('Describe', topics),
    ]),
  refuse: ({ topics, groups }, { errorCode }) => ({
    errorCode,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        committedOffset: NO_OFFSET,
        metadata: '',
        errorCode,
      })),
    })),
    groups: groups.map(({ groupId }) => ({ groupId, topics: [], errorCode })),
  }),
})

export type OffsetFetchRequest = RequestBody<typeof offsetFetch>
export type OffsetFetchResponse = ResponseBody<typeof offsetFetch>
