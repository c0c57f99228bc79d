/** DeleteShareGroupOffsets: removes the state that an empty share group has for some topics (KIP-932). */
import { ZERO_UUID } from '@millrace/base'
import { ErrorCode } from '../error-code.ts'
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, string, struct, uuid } from '../schema/field.ts'
import { groupActions, topicAction } from '../schema/resource.ts'

export const deleteShareGroupOffsets = defineApi({
  key: 92,
  name: 'DeleteShareGroupOffsets',
  servedBy: { broker: 'group-coordinator' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: { groupId: string(), topics: array(struct({ topicName: string() })) },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string({ nullable: '0+', default: null }),
    responses: array(
      struct({
        topicName: string(),
        topicId: uuid(),
        errorCode: int16({ default: 0 }),
        errorMessage: string({ nullable: '0+', default: null }),
      }),
      { default: [] },
    ),
  },
  route: { key: ({ groupId }) => groupId },
  resources: ({ groupId, topics }) => [
    ...groupActions('Delete', [groupId]),
    ...topics.map(({ topicName }) => topicAction('Read', { name: topicName })),
  ],
  permissions: { parts: { lists: ['topics'], results: 'responses' } },
  refuse: ({ topics }, { errorCode, errorMessage }) =>
    errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED
      ? {
          responses: topics.map(({ topicName }) => ({
            topicName,
            topicId: ZERO_UUID,
            errorCode,
            errorMessage,
          })),
        }
      : { errorCode, errorMessage },
})
