/** CreateTopics. From version 5 on the response includes the resulting partitions, replicas and configs (KIP-525). */
import { ZERO_UUID } from '@millrace/base'
import { ErrorCode } from '../error-code.ts'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, int8, nodeId, string, struct, uuid } from '../schema/field.ts'
import { clusterAction, topicAction } from '../schema/resource.ts'

export const createTopics = defineApi({
  key: 19,
  name: 'CreateTopics',
  servedBy: { broker: 'active-controller', controller: 'active-controller' },
  versions: '0-7',
  flexible: '5+',
  served: '2-7',
  clientThrottlesFrom: 3,
  // A lower entry limit: brokers forward the request, so each entry and its error message are encoded twice.
  entries: { share: 3 / 4 },
  request: {
    topics: array(
      struct({
        name: string(),
        /** −1 means the broker's default, or the number of partitions in `assignments`. */
        numPartitions: int32({ default: -1 }),
        /** −1 means the broker's default, or the number of replicas in `assignments`. */
        replicationFactor: int16({ default: -1 }),
        assignments: array(struct({ partitionIndex: int32(), brokerIds: array(nodeId()) }), { default: [] }),
        configs: array(struct({ name: string(), value: string({ nullable: '0+' }) }), { default: [] }),
      }),
    ),
    timeoutMs: int32({ default: 60_000 }),
    validateOnly: bool({ versions: '1+', default: false }),
    /** The principal against whose limits the topics count, if not the sender. Only a node may name one. Not part of Kafka's schema. */
    owner: string({ nullable: '0+', default: null, nativeOnly: true }),
  },
  response: {
    throttleTimeMs: int32({ versions: '2+', default: 0, ignorable: true }),
    topics: array(
      struct({
        name: string(),
        topicId: uuid({ versions: '7+', default: ZERO_UUID, ignorable: true }),
        errorCode: int16(),
        errorMessage: string({ versions: '1+', nullable: '0+', default: null, ignorable: true }),
        /** If the topic was created but `configs` is left out, this code says why. */
        topicConfigErrorCode: int16({ versions: '5+', tag: 0, default: 0, ignorable: true }),
        numPartitions: int32({ versions: '5+', default: -1, ignorable: true }),
        replicationFactor: int16({ versions: '5+', default: -1, ignorable: true }),
        /** Defaults to an empty list, because Java clients fail if this field is null. */
        configs: array(
          struct({
            name: string(),
            value: string({ nullable: '0+' }),
            readOnly: bool(),
            configSource: int8({ default: -1 }),
            isSensitive: bool(),
          }),
          { versions: '5+', nullable: '5+', default: [], ignorable: true },
        ),
      }),
    ),
  },
  resources: ({ topics, owner }) => [
    ...(typeof owner === 'string' ? [clusterAction('ClusterAction')] : []),
    ...topics.map((topic) => ({ ...topicAction('Create', topic), orElse: clusterAction('Create') })),
  ],
  permissions: {
    parts: { lists: ['topics'], results: 'topics' },
    visible: (response, permit) => ({
      ...response,
      topics: response.topics.map((topic) => {
        const { name, topicId, errorCode } = topic
        if (errorCode !== ErrorCode.NONE || permit.allows(topicAction('DescribeConfigs', { name })))
          return topic
        return { name, topicId, errorCode, topicConfigErrorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED }
      }),
    }),
  },
  refuse: ({ topics }, rejection) => ({
    // `configs` is an empty list, because Java's admin client fails on null.
    topics: topics.map(({ name }) => ({ name, ...rejection, configs: [] })),
  }),
})
