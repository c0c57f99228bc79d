/** What a program's own assigner gets, and what it must return. */
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { toCustomAssignors } from '../../src/consumer/assigners.ts'
import { Connection } from '../../src/consumer/connection.ts'
import { AssignerProtocol } from '../../src/index.ts'
import { fakeContext } from '../fake-context.ts'

async function rig(assigner = {}) {
  const { cluster, context } = await fakeContext({}, { partitions: 4, brokers: 2 })
  const connection = new Connection(() => context.clientOptions(), true)
  let given
  const create = (config) => ((given = config.cluster), { name: 'Own', ...assigner })
  const assignors = toCustomAssignors([create], { groupId: 'g', connection })
  return { cluster, connection, given, assignors }
}

test("an assigner's cluster knows leaders, offline replicas and offsets", async () => {
  const { cluster, given } = await rig()
  cluster.moveLeader('orders', 1, 2)
  cluster.moveLeader('orders', 2, -1)
  cluster.partition('orders', 0).followers.push(9)
  expect(given.isConnected()).toBe(false)
  await cluster.until(given.addTargetTopic('orders'))
  expect(given.isConnected()).toBe(true)
  expect(given.findLeaderForPartitions('orders', [0, 1, 2])).toEqual({ 1: [0], 2: [1] })
  expect(given.findTopicPartitionMetadata('orders')[0].offlineReplicas).toEqual([9])
  expect([true, false].map((fromBeginning) => given.defaultOffset({ fromBeginning }))).toEqual([-2, -1])
  for (const start of [{ fromBeginning: true }, {}, { fromTimestamp: 5 }])
    await cluster.until(
      given.fetchTopicsOffset([{ topic: 'orders', partitions: [{ partition: 0 }], ...start }]),
    )
  const asked = cluster.requests('ListOffsets').map(({ topics }) => topics[0].partitions[0].timestamp)
  expect(asked).toEqual([-2, -1, 5])
})

test("an assigner's mistakes are named", async () => {
  const { assignors, connection } = await rig({
    protocol: () => ({ name: 'Own', metadata: {} }),
    assign: async () => [{ memberId: 'm', memberAssignment: {} }],
  })
  const assign = (name) => assignors.assign({ name, topics: [], members: [] })
  expect(() => assignors.offer([])).toThrow('protocol() of Own must be a Buffer')
  await expect(assign('Own')).rejects.toThrow('assign() of Own must be a Buffer')
  await expect(assign('Other')).rejects.toThrow('Unsupported partition assigner "Other"')
  expect(() => toCustomAssignors([], { connection })).toThrow('partitionAssigners is empty')
})

test('only an assignment without a version counts as none', () => {
  const { decode } = AssignerProtocol.MemberAssignment
  expect(decode(Buffer.alloc(1))).toBeNull()
  expect(() => decode(Buffer.alloc(2))).toThrow()
})

test.each([
  ['GROUP_ID_NOT_FOUND', { value: { state: 'Dead' } }],
  ['GROUP_AUTHORIZATION_FAILED', { reason: { type: 'GROUP_AUTHORIZATION_FAILED' } }],
])('describeGroup turns %s into %j', async (code, expected) => {
  const { cluster, connection } = await rig()
  const coordinator = { key: 'g', errorCode: 0, ...cluster.brokers[0] }
  cluster.intercept('FindCoordinator', () => ({ coordinators: [coordinator] }))
  const group = { groupId: 'g', groupState: '', protocolType: '', protocolData: '', members: [] }
  cluster.intercept('DescribeGroups', () => ({ groups: [{ ...group, errorCode: ErrorCode[code] }] }))
  const missing = {
    ...group,
    errorCode: ErrorCode.GROUP_ID_NOT_FOUND,
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
  }
  cluster.intercept('ConsumerGroupDescribe', () => ({ groups: [missing] }))
  cluster.intercept('ShareGroupDescribe', () => ({ groups: [missing] }))
  expect(await cluster.until(Promise.allSettled([connection.describeGroup('g')]))).toMatchObject([expected])
})
