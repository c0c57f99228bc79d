/** Refusals that a real broker gives only with ACLs, or in a race. The client is a stand-in. */
import { BrokerError, PartialFailureError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { alterPartitionReassignments } from '../../src/admin/reassignment-methods.ts'
import { deleteTopics, fetchTopicMetadata } from '../../src/admin/topic-methods.ts'
import { deleteTopicRecords, fetchTopicOffsets } from '../../src/admin/topic-offset-methods.ts'

const refusal = (code) => new BrokerError(ErrorCode[code], 'ask')
const FORBIDDEN = 'TOPIC_AUTHORIZATION_FAILED'
const MOVE = { topic: 'a', partitionAssignment: [{ partition: 0, replicas: [0] }] }

test.each([
  [deleteTopics, { topics: ['a'] }, FORBIDDEN],
  [fetchTopicMetadata, {}, FORBIDDEN],
  [fetchTopicOffsets, 'a', FORBIDDEN],
  [deleteTopicRecords, { topic: 'a', partitions: [{ partition: 0, offset: '0' }] }, FORBIDDEN],
  [alterPartitionReassignments, { topics: [MOVE] }, 'CLUSTER_AUTHORIZATION_FAILED'],
])(
  '%o passes on a missing permission, and does not take it for a missing topic',
  async (method, given, code) => {
    const refuse = () => Promise.reject(refusal(code))
    const client = {
      listTopics: async () => [{ name: 'a' }],
      describeTopics: refuse,
      deleteTopics: refuse,
      alterPartitionReassignments: refuse,
    }
    const error = await method({ client }, given).catch((thrown) => thrown)
    expect(error.type ?? error.code).toBe(code)
  },
)

test('fetchTopicMetadata leaves out a topic that is deleted during the call', async () => {
  const failures = new Map([['gone', refusal('UNKNOWN_TOPIC_OR_PARTITION')]])
  const client = {
    listTopics: async () => [{ name: 'gone' }, { name: 'kept' }],
    async describeTopics(names) {
      if (names.includes('gone')) throw new PartialFailureError('describe topics', failures, 2)
      return names.map((name) => ({ name, partitions: [] }))
    },
  }
  expect(await fetchTopicMetadata({ client })).toEqual({ topics: [{ name: 'kept', partitions: [] }] })
})
