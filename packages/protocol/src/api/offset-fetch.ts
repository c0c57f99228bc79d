/** OffsetFetch: reads committed offsets, of one group up to version 7 and of several from version 8 on (KIP-709). */
import { NO_LEADER_EPOCH, NO_OFFSET, type Uuid, ZERO_UUID } from '@millrace/base'
import { ErrorCode } from '../error-code.ts'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, leaderEpoch, offset, string, struct, uuid } from '../schema/field.ts'
import {
  filterDescribable,
  groupActions,
  topicActions,
  type RequestAuthorizer,
  topicAction,
} from '../schema/resource.ts'
import { splitRequestList } from '../schema/route.ts'

interface RequestedTopic {
  readonly name: string
  readonly topicId?: Uuid
  readonly partitionIndexes: readonly number[]
}

function createTopicError({ partitionIndexes, ...topic }: RequestedTopic, errorCode: number) {
  const rejected = { committedOffset: NO_OFFSET, metadata: '', errorCode }
  return { ...topic, partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...rejected })) }
}

/** Hides the topics that the caller may not describe. A hidden topic that the request named gets an error instead. */
function filterAuthorizedTopics<Topic extends { readonly name?: string | undefined }>(
  {
    errorCode = ErrorCode.NONE,
    topics = [],
  }: { readonly errorCode?: number | undefined; readonly topics?: readonly Topic[] | undefined },
  requested: readonly RequestedTopic[],
  permit: RequestAuthorizer,
) {
  // If the whole group has an error, there is nothing to hide, because the response then lists only topics that the request
  // named.
  if (errorCode !== ErrorCode.NONE) return topics
  const rejected = requested.flatMap((topic) => {
    const error = permit.errorFor(topicAction('Describe', topic))
    return error === ErrorCode.NONE ? [] : [createTopicError(topic, error)]
  })
  return [...filterDescribable(topics, permit), ...rejected]
}

export const offsetFetch = defineApi({
  key: 9,
  name: 'OffsetFetch',
  servedBy: { broker: 'group-coordinator' },
  versions: '0-10',
  flexible: '6+',
  served: '1-10',
  clientThrottlesFrom: 4,
  // A higher entry limit: the default would reject a request for many topics with short names and one partition each.
  entries: { max: 150_000, share: 5 / 4 },
  request: {
    groupId: string({ versions: '0-7', default: '', ignorable: true }),
    /** Null means all partitions with a committed offset. */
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
        /** Null means all partitions with a committed offset. */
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
    /** Don't return an offset while an open transaction has a pending commit for it. */
    requireStable: bool({ versions: '7+', default: false, ignorable: true }),
    /**
     * If a group that has read a topic has no offset in one of its partitions, return where the group must continue. Not part of
     * Kafka's schema.
     */
    includeUncommitted: bool({ versions: '8+', tag: 10_000, default: false, ignorable: true }),
    /** Return only the expired offsets among those of `includeUncommitted`. Not part of Kafka's schema. */
    includeExpired: bool({ versions: '8+', tag: 10_001, default: false, ignorable: true }),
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
                /** The offset is returned only because of `includeUncommitted` or `includeExpired`. Not part of Kafka's schema. */
                isUncommitted: bool({ versions: '8+', tag: 10_000, default: false, ignorable: true }),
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
    split: (request, partitionOf) =>
      splitRequestList(request, 'groups', ({ groupId }) => partitionOf(groupId)),
    merge: (responses) => ({ groups: responses.flatMap(({ groups }) => groups ?? []) }),
  },
  resources: (request, { version }) => [
    ...groupActions(
      'Describe',
      (version < 8 ? [request] : request.groups).map(({ groupId }) => groupId),
    ),
    ...topicActions('Describe', null),
  ],
  permissions: {
    parts: { lists: ['groups'], results: 'groups' },
    visible: (response, permit, request, version) => {
      if (version < 8)
        return { ...response, topics: filterAuthorizedTopics(response, request.topics ?? [], permit) }
      const requested = Map.groupBy(request.groups, ({ groupId }) => groupId)
      const groups = (response.groups ?? []).map((group) => {
        const topics = (requested.get(group.groupId) ?? []).flatMap((entry) => entry.topics ?? [])
        // If the request names a group more than once, report the unauthorized topics only in the first result for that group.
        requested.delete(group.groupId)
        return { ...group, topics: filterAuthorizedTopics(group, topics, permit) }
      })
      return { ...response, groups }
    },
  },
  refuse: ({ topics, groups }, { errorCode }) => ({
    errorCode,
    topics: (topics ?? []).map((topic) => createTopicError(topic, errorCode)),
    groups: groups.map(({ groupId }) => ({ groupId, topics: [], errorCode })),
  }),
})
