/** ShareGroupDescribe: state, members and assignments of share groups (KIP-932). Other groups get GROUP_ID_NOT_FOUND. */
import { ErrorCode } from '../error-code.ts'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, string, struct, uuid } from '../schema/field.ts'
import { groupActions, topicAction, topicActions } from '../schema/resource.ts'
import { splitRequestList } from '../schema/route.ts'

const HAS_HIDDEN_TOPICS = {
  errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  errorMessage: 'The group reads a topic that you may not describe.',
}

export const shareGroupDescribe = defineApi({
  key: 77,
  name: 'ShareGroupDescribe',
  servedBy: { broker: 'group-coordinator' },
  versions: '1',
  flexible: '0+',
  served: '1',
  request: {
    groupIds: array(string()),
    includeAuthorizedOperations: bool({ default: false }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    groups: array(
      struct({
        errorCode: int16(),
        errorMessage: string({ nullable: '0+', default: null }),
        groupId: string(),
        groupState: string({ default: '' }),
        groupEpoch: int32({ default: 0 }),
        /** The group epoch for which the assignment was computed. */
        assignmentEpoch: int32({ default: 0 }),
        assignorName: string({ default: '' }),
        members: array(
          struct({
            memberId: string(),
            rackId: string({ nullable: '0+', default: null }),
            memberEpoch: int32(),
            clientId: string(),
            clientHost: string(),
            subscribedTopicNames: array(string()),
            assignment: struct({
              topicPartitions: array(
                struct({ topicId: uuid(), topicName: string(), partitions: array(int32()) }),
              ),
            }),
          }),
          { default: [] },
        ),
        /** A bit field of the authorized operations; −2³¹ if not requested. */
        authorizedOperations: int32({ default: -0x80000000 }),
      }),
    ),
  },
  route: {
    split: (request, partitionOf) => splitRequestList(request, 'groupIds', partitionOf),
    merge: (responses) => ({ groups: responses.flatMap(({ groups }) => groups) }),
  },
  resources: ({ groupIds }) => [...groupActions('Describe', groupIds), ...topicActions('Describe', null)],
  permissions: {
    parts: { lists: ['groupIds'], results: 'groups' },
    visible: (response, permit) => ({
      ...response,
      groups: response.groups.map((group) => {
        const names = (group.members ?? []).flatMap(({ assignment }) =>
          assignment.topicPartitions.map(({ topicName }) => topicName),
        )
        const isVisible = [...new Set(names)].every((name) =>
          permit.allows(topicAction('Describe', { name })),
        )
        return isVisible ? group : { groupId: group.groupId, ...HAS_HIDDEN_TOPICS }
      }),
    }),
  },
  refuse: ({ groupIds }, rejection) => ({ groups: groupIds.map((groupId) => ({ groupId, ...rejection })) }),
})
