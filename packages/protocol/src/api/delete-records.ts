/** DeleteRecords: advances the log start offsets of partitions (KIP-107). */
import { NO_OFFSET } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, offset, string, struct } from '../schema/field.ts'
import { topicActions } from '../schema/resource.ts'
import { mergeTopics } from '../schema/route.ts'

export const deleteRecords = defineApi({
  key: 21,
  name: 'DeleteRecords',
  servedBy: { broker: 'partition-shard' },
  versions: '0-2',
  flexible: '2+',
  served: '0-2',
  clientThrottlesFrom: 1,
  // A higher entry limit: the default would reject a request for many topics with short names and one partition each.
  entries: { max: 100_000, share: 5 / 4 },
  request: {
    topics: array(
      struct({
        name: string(),
        partitions: array(
          struct({
            partitionIndex: int32(),
            /** −1 stands for the high watermark. */
            offset: offset(),
            /** Ignored. Released clients send it, so its tag and position stay reserved. */
            yieldsToBackups: bool({ versions: '2+', tag: 10_000, default: false, ignorable: true }),
          }),
        ),
      }),
    ),
    timeoutMs: int32(),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    topics: array(
      struct({
        name: string(),
        partitions: array(
          struct({
            partitionIndex: int32(),
            /** The log start offset afterwards. */
            lowWatermark: offset(),
            errorCode: int16(),
          }),
        ),
      }),
    ),
  },
  route: {
    partitions: { topics: 'topics', name: 'name', partitions: 'partitions', index: 'partitionIndex' },
    merge: (responses) => {
      const topics = responses.flatMap((response) => response.topics)
      return { topics: mergeTopics(topics, 'partitions', ({ name }) => name) }
    },
  },
  resources: ({ topics }) => topicActions('Delete', topics),
  permissions: { parts: { lists: ['topics'], results: 'topics' } },
  refuse: ({ topics }, { errorCode }) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode,
        lowWatermark: NO_OFFSET,
      })),
    })),
  }),
})
