/** AlterShareGroupOffsets: sets start offsets of an empty share group, and discards the state of their records (KIP-932). */
import { ZERO_UUID } from '@millrace/base'
import { ErrorCode } from '../error-code.ts'
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, offset, string, struct, uuid } from '../schema/field.ts'
import { groupActions, topicAction } from '../schema/resource.ts'

export const alterShareGroupOffsets = defineApi({
  key: 91,
  name: 'AlterShareGroupOffsets',
  servedBy: { broker: 'group-coordinator' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    groupId: string(),
    topics: array(
      struct({
        topicName: string(),
        partitions: array(struct({ partitionIndex: int32(), startOffset: offset() })),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string({ nullable: '0+', default: null }),
    responses: array(
      struct({
        topicName: string(),
        topicId: uuid(),
        partitions: array(
          struct({
            partitionIndex: int32(),
            errorCode: int16({ default: 0 }),
            errorMessage: string({ nullable: '0+', default: null }),
          }),
        ),
      }),
      { default: [] },
    ),
  },
  route: { key: ({ groupId }) => groupId },
  resources: ({ groupId, topics }) => [
    ...groupActions('Read', [groupId]),
    ...topics.map(({ topicName }) => topicAction('Read', { name: topicName })),
  ],
  permissions: { parts: { lists: ['topics'], results: 'responses' } },
  refuse: ({ topics }, { errorCode, errorMessage }) =>
    errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED
      ? {
          responses: topics.map(({ topicName, partitions }) => ({
            topicName,
            topicId: ZERO_UUID,
            partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, errorMessage })),
          })),
        }
      : { errorCode, errorMessage },
})
