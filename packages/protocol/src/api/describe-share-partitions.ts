/**
 * DescribeSharePartitions: a group's coordinator asks partitions' leaders for what only they know, to complete a
 * DescribeShareGroupOffsets response. Not part of Kafka's protocol.
 */
import { NO_OFFSET } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, offset, string, struct, uuid } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { inFlightFields, inFlightQueryFields } from './in-flight-fields.ts'

export const describeSharePartitions = defineApi({
  key: 1010,
  name: 'DescribeSharePartitions',
  servedBy: { broker: 'partition-shard' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    topics: array(
      struct({
        name: string(),
        topicId: uuid(),
        /** `id` is the caller's number for the share-partition. */
        partitions: array(
          struct({
            id: int32(),
            partitionIndex: int32(),
            groupId: string(),
            ...inFlightQueryFields,
            /** Set if the stored state has records that wait for their dead letters. The leader then loads it, and writes them. */
            isArchiving: bool({ tag: 10_002, default: false, ignorable: true }),
          }),
        ),
      }),
    ),
  },
  response: {
    /** In any order. */
    partitions: array(
      struct({
        id: int32(),
        errorCode: int16({ default: 0 }),
        logStartOffset: offset({ default: NO_OFFSET }),
        highWatermark: offset({ default: NO_OFFSET }),
        acquiredCount: int32({ default: 0 }),
        ...inFlightFields,
      }),
    ),
  },
  route: {
    partitions: { topics: 'topics', name: 'name', partitions: 'partitions', index: 'partitionIndex' },
    merge: (responses) => ({ partitions: responses.flatMap(({ partitions }) => partitions) }),
  },
  resources: () => clusterActions('ClusterAction'),
  refuse: ({ topics }, { errorCode }) => ({
    partitions: topics.flatMap(({ partitions }) => partitions.map(({ id }) => ({ id, errorCode }))),
  }),
})
