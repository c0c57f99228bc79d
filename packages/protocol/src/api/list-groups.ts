/** ListGroups: lists the groups that the receiving broker coordinates, filtered by state (KIP-518) and type (KIP-848). */
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, offset, string, struct, uuid } from '../schema/field.ts'
import { clusterAction, clusterActions, groupActions } from '../schema/resource.ts'

export const listGroups = defineApi({
  key: 16,
  name: 'ListGroups',
  servedBy: { broker: 'group-coordinator' },
  versions: '0-5',
  flexible: '3+',
  served: '0-5',
  clientThrottlesFrom: 2,
  request: {
    /** Empty means all. */
    statesFilter: array(string(), { versions: '4+', default: [] }),
    /** Empty means all. */
    typesFilter: array(string(), { versions: '5+', default: [] }),
    /** A partition's leader asks for `shareStarts` before it applies the default retention. Not part of Kafka's schema. */
    shareQuery: struct(
      {
        /** The partitions of `__consumer_offsets` that must respond. The request fails unless this broker has loaded them all. */
        coordinators: array(int32()),
        topics: array(struct({ name: string(), topicId: uuid(), partitions: array(int32()) })),
      },
      { versions: '5+', tag: 10_000, nullable: '5+', default: null, ignorable: true },
    ),
    /** Also list the groups that have only expired offsets, in the state `Expired`. Not part of Kafka's schema. */
    includeExpired: bool({ versions: '5+', tag: 10_001, default: false, ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ versions: '1+', default: 0, ignorable: true }),
    errorCode: int16(),
    groups: array(
      struct({
        groupId: string(),
        protocolType: string(),
        groupState: string({ versions: '4+', default: '', ignorable: true }),
        groupType: string({ versions: '5+', default: '', ignorable: true }),
      }),
    ),
    /**
     * For each coordinator, the lowest start offset that its share groups have in each partition of `shareQuery`. Null if the request
     * has no query, or the broker doesn't know that field. Not part of Kafka's schema.
     */
    shareStarts: array(struct({ topicId: uuid(), partition: int32(), groupId: string(), offset: offset() }), {
      versions: '5+',
      tag: 10_000,
      nullable: '5+',
      default: null,
      ignorable: true,
    }),
  },
  route: {
    split: (request) =>
      request.shareQuery && new Map(request.shareQuery.coordinators.map((at) => [at, request])),
    merge: (responses) => ({
      errorCode: responses.find(({ errorCode }) => errorCode !== 0)?.errorCode ?? 0,
      groups: responses.flatMap(({ groups }) => groups),
      ...(responses.some(({ shareStarts }) => shareStarts) && {
        shareStarts: responses.flatMap(({ shareStarts }) => shareStarts ?? []),
      }),
    }),
  },
  resources: ({ shareQuery }) =>
    shareQuery ? clusterActions('ClusterAction') : groupActions('Describe', null),
  permissions: {
    visible: (response, permit) => ({
      ...response,
      groups: response.groups.filter(({ groupId: name }) =>
        permit.allows({ operation: 'Describe', type: 'group', name, orElse: clusterAction('Describe') }),
      ),
    }),
  },
  refuse: (_request, { errorCode }) => ({ errorCode, groups: [] }),
})
