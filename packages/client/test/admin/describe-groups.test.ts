import { ZERO_UUID } from '@millrace/base'
import { Admin } from '@millrace/client'
import { decodeConsumerAssignment, decodeConsumerSubscription, ErrorCode } from '@millrace/protocol'
import type { ResponseInputOf } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { FakeCluster } from '../fake/fake-cluster.ts'

type Group = ResponseInputOf<'ConsumerGroupDescribe'>['groups'][number]
type Member = Group['members'][number]

const share = (...partitions: number[]) => ({
  topicPartitions: [{ topicId: ZERO_UUID, topicName: 'orders', partitions }],
})

const member = (clientId: string, fields: Partial<Member>): Member => ({
  memberId: `id-${clientId}`,
  memberEpoch: 5,
  clientId,
  clientHost: '/host',
  subscribedTopicNames: ['orders'],
  assignment: share(),
  targetAssignment: share(),
  revoking: share(),
  ...fields,
})

/** @param classicStates the answers of DescribeGroups, in order; `Dead` after them */
async function described(group: Partial<Group>, classicStates: string[] = []) {
  const fake = await FakeCluster.start(1)
  fake.nativeWire = 1
  const admin = new Admin({ bootstrap: fake.bootstrap, env: fake.env })
  const [host, port] = String(fake.bootstrap).split(':')
  fake.intercept('FindCoordinator', () => ({
    coordinators: [{ key: 'g', errorCode: 0, nodeId: 1 as never, host: host!, port: Number(port) }],
  }))
  const head = { errorCode: 0, groupId: 'g', members: [] }
  fake.intercept('DescribeGroups', () => ({
    groups: [{ ...head, groupState: classicStates.shift() ?? 'Dead', protocolType: '', protocolData: '' }],
  }))
  fake.intercept('ShareGroupDescribe', () => ({
    groups: [{ ...head, errorCode: ErrorCode.GROUP_ID_NOT_FOUND }],
  }))
  fake.intercept('ConsumerGroupDescribe', () => ({
    groups: [
      {
        ...head,
        groupState: 'Reconciling',
        groupEpoch: 5,
        assignmentEpoch: 5,
        assignorName: 'uniform',
        ...group,
      },
    ],
  }))
  return (await fake.until(admin.describeGroups(['g'], { includeRaw: true })))[0]!
}

test('a member owns a partition until it has given it up, and the longest wait is named first', async () => {
  const { members, waitingFor } = await described({
    members: [
      member('late', { memberEpoch: 4, waitedForMs: 1000 }),
      member('slow', {
        targetAssignment: share(0),
        memberEpoch: 4,
        assignment: share(0),
        revoking: share(1, 2, 3, 4),
        waitedForMs: 7900,
      }),
      member('new', { targetAssignment: share(1, 2, 3, 4) }),
    ],
  })
  expect(waitingFor).toBe(
    'waiting for slow at host to give up orders-1, orders-2, orders-3 and 1 more (7 s so far); for late at host to confirm its new assignment (1 s so far)',
  )
  const { assignment, metadata } = members[1]!.raw!
  expect(decodeConsumerAssignment(assignment).assignedPartitions).toEqual([
    { topic: 'orders', partitions: [0, 1, 2, 3, 4] },
  ])
  expect(decodeConsumerSubscription(metadata).topics).toEqual(['orders'])
})

test("without Millrace's own fields, the epochs show which members the rebalance waits for", async () => {
  const { waitingFor } = await described({
    members: [
      member('a', { memberEpoch: 4, assignment: share(0, 1), targetAssignment: share(0) }),
      member('b', { memberEpoch: -2, instanceId: 'pod-1' }),
      ...['c', 'd', 'e'].map((name) => member(name, { memberEpoch: 4 })),
    ],
  })
  expect(waitingFor).toBe(
    'waiting for a at host to give up orders-1; for pod-1 at host to come back; for c at host to confirm its new assignment; for 2 more',
  )
})

test('a group that becomes classic between the requests is found', async () => {
  const group = await described({ errorCode: ErrorCode.GROUP_ID_NOT_FOUND }, ['Dead', 'PreparingRebalance'])
  expect(group).toMatchObject({ type: 'classic', state: 'PreparingRebalance' })
})

test.each([
  ['GROUP_ID_NOT_FOUND', 'GROUP_ID_NOT_FOUND'],
  ['UNSUPPORTED_VERSION', 'GROUP_ID_NOT_FOUND'],
  ['TOPIC_AUTHORIZATION_FAILED', 'TOPIC_AUTHORIZATION_FAILED'],
] as const)('the answer %s is reported as %s', async (answer, code) => {
  await expect(described({ errorCode: ErrorCode[answer] })).rejects.toMatchObject({ code })
})
