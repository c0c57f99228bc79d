/** What the broker tells a coordinator about the members of the consumer protocol, on their own shard and on another. */
import { randomUuid, type Uuid } from '@millrace/base'
import { nodeEntropy } from '@millrace/base/node'
import { ANONYMOUS, permissionArea } from '@millrace/net'
import { AclOperationCode, AclResourceCode, metadataRecord } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { ErrorCode, TestConnection } from '../support/shard-fixture.ts'
import { TwoShards } from '../support/two-shards.ts'

const JOIN = { memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [] }
const PATIENT = { timeout: WAIT_MS, interval: 1 }
const [LITERAL, DENY] = [3, 2]

async function open(): Promise<TwoShards> {
  const permissions = { ...permissionArea.defaults, hasAuthorizer: true, allowsEveryoneWithoutAcl: true }
  const two = await TwoShards.open('os', { permissions })
  const { metadata } = two.broker
  metadata.createTopic('__consumer_offsets', 2)
  metadata.createTopic('taboo')
  return two
}

/** @returns the ACL's id */
function hide({ broker }: TwoShards, resourceName: string): Uuid {
  const id = randomUuid(nodeEntropy)
  const resource = { resourceType: AclResourceCode.topic, resourceName, patternType: LITERAL }
  const denial = {
    principal: ANONYMOUS,
    host: '*',
    operation: AclOperationCode.Describe,
    permissionType: DENY,
  }
  broker.metadata.commit([metadataRecord('AccessControlEntryRecord', { id, ...resource, ...denial })])
  return id
}

// The two groups have their coordinators on different shards.
describe.for(['a', 'b'])('a member of group %s', (groupId) => {
  it('gets the matching topics that it may describe, also when the ACLs change', async () => {
    await using two = await open()
    const { metadata, time } = two.broker
    const request = {
      ...JOIN,
      groupId,
      subscribedTopicRegex: 't.*',
      topicPartitions: [] as { topicId: Uuid; partitions: number[] }[],
    }
    const topicsAfterHeartbeat = async (): Promise<string[]> => {
      time.advance(100)
      const { errorCode, memberEpoch, assignment } = await two.first.send('ConsumerGroupHeartbeat', request)
      expect(errorCode).toBe(ErrorCode.NONE)
      Object.assign(request, { memberEpoch, subscribedTopicRegex: null }, assignment)
      return request.topicPartitions
        .map(({ topicId }) => metadata.image.topics.byId(topicId)!.name)
        .toSorted()
    }
    const id = hide(two, 'taboo')
    await expect.poll(topicsAfterHeartbeat, PATIENT).toEqual(['t'])
    metadata.commit([metadataRecord('RemoveAccessControlEntryRecord', { id })])
    await expect.poll(topicsAfterHeartbeat, PATIENT).toEqual(['t', 'taboo'])
    hide(two, 't')
    await expect.poll(topicsAfterHeartbeat, PATIENT).toEqual(['taboo'])
  })

  it.for([
    ['librdkafka', 0],
    ['platformatic-kafka', 1],
  ] as const)(
    'of %s closes its connection: %i members are left after half a session',
    async ([clientSoftwareName, left]) => {
      await using two = await open()
      const connection = Object.defineProperty(new TestConnection(), 'clientSoftwareName', {
        value: clientSoftwareName,
      })
      // In version 0, the broker makes up the member's id.
      const request = { ...JOIN, groupId, memberId: '', subscribedTopicNames: ['t'] }
      const { memberId } = await two.first.send('ConsumerGroupHeartbeat', request, { connection, version: 0 })
      expect(memberId).toMatch(/.{22}/)
      const members = async () =>
        (await two.first.send('ConsumerGroupDescribe', { groupIds: [groupId] })).groups[0]!.members
      connection.close('reset by peer')
      expect(await members()).toMatchObject([{ memberId }])
      for (let step = 0; step < 45; step++) two.broker.time.advance(500)
      expect(await members()).toHaveLength(left)
    },
  )
})
