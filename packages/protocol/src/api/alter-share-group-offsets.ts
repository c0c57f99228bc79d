/** AlterShareGroupOffsets: sets start offsets of an empty share group, and discards the state of their records (KIP-932). */
import { defineApi } from '../schema/define-api.ts'
import { array, int16, int32, offset, string, struct, uuid } from '../schema/field.ts'
import { groupActions } from '../schema/resource.ts'

export const alterShareGroupOffsets = defineApi({
  key: 91,
  name: 'AlterShareGroupOffsets',
  servedBy: {},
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
  resources: ({ groupId }) => groupActions('Read', [groupId]),
  refuse: (_request, { errorCode, errorMessage }) => ({ errorCode, errorMessage }),
})
