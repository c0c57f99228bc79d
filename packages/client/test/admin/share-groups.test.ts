import { ZERO_UUID } from '@millrace/base'
import { Admin } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseInputOf } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { FakeCluster } from '../fake/fake-cluster.ts'

type Partitions = NonNullable<
  ResponseInputOf<'DescribeShareGroupOffsets'>['groups'][number]['topics']
>[number]['partitions']

const NOT_FOUND = ErrorCode.GROUP_ID_NOT_FOUND
const JOBS = { topicName: 'jobs', topicId: ZERO_UUID }
const at = (partition: number) => ({ topic: 'jobs', partition })

/** A broker that treats `g` as Apache Kafka treats a share group. */
async function startShareGroup(partitions: Partitions, changeError: number = ErrorCode.NONE) {
  const fake = await FakeCluster.start(1)
  const admin = new Admin({ bootstrap: fake.bootstrap, env: fake.env })
  const [host, port] = String(fake.bootstrap).split(':')
  const changes: unknown[] = []
  fake.intercept('FindCoordinator', () => ({
    coordinators: [{ key: 'g', errorCode: 0, nodeId: 1 as never, host: host!, port: Number(port) }],
  }))
  const missing = { errorCode: NOT_FOUND, groupId: 'g', groupState: 'Dead', members: [] }
  fake.intercept('DescribeGroups', () => ({ groups: [{ ...missing, protocolType: '', protocolData: '' }] }))
  fake.intercept('ConsumerGroupDescribe', () => ({ groups: [missing] }))
  const member = { memberId: 'm', memberEpoch: 2, clientId: 'worker', clientHost: '/host' }
  const assignment = { topicPartitions: [{ ...JOBS, partitions: [0, 1] }] }
  const members = [{ ...member, subscribedTopicNames: ['jobs'], assignment }]
  fake.intercept('ShareGroupDescribe', () => ({
    groups: [{ errorCode: 0, groupId: 'g', groupState: 'Stable', assignorName: 'simple', members }],
  }))
  fake.intercept('OffsetFetch', () => ({ groups: [{ groupId: 'g', errorCode: 0, topics: [] }] }))
  fake.intercept('OffsetCommit', ({ topics }) => ({
    topics: topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: NOT_FOUND })),
    })),
  }))
  fake.intercept('OffsetDelete', () => ({ errorCode: NOT_FOUND, topics: [] }))
  fake.intercept('DescribeShareGroupOffsets', () => ({
    groups: [{ groupId: 'g', topics: [{ ...JOBS, partitions }] }],
  }))
  fake.intercept('AlterShareGroupOffsets', ({ topics }) => {
    changes.push(...topics)
    return { errorCode: changeError, responses: topics.map((topic) => ({ ...JOBS, ...topic })) }
  })
  fake.intercept('DeleteShareGroupOffsets', ({ topics }) => {
    changes.push(...topics)
    return { errorCode: changeError, responses: [JOBS] }
  })
  return { fake, admin, changes }
}

const started = (partitionIndex: number, startOffset: number, fields = {}) => ({
  partitionIndex,
  startOffset: startOffset as never,
  ...fields,
})

test('describeGroups describes a share group like any other', async () => {
  const { fake, admin } = await startShareGroup([])
  expect(await fake.until(admin.describeGroups(['g']))).toMatchObject([
    {
      type: 'share',
      state: 'Stable',
      members: [{ host: 'host', topics: ['jobs'], partitions: [at(0), at(1)] }],
    },
  ])
})

test('counts that the broker does not report are null, not 0', async () => {
  const { fake, admin } = await startShareGroup([
    started(1, 7, { lag: 3 }),
    started(0, 5, { lag: 4, acquiredCount: 0, discardedCount: 2 }),
    started(2, -1),
  ])
  expect(await fake.until(admin.listGroupOffsets('g'))).toEqual([
    { ...at(0), offset: 5, metadata: '', share: { lag: 4, acquiredCount: 0, discardedCount: 2 } },
    { ...at(1), offset: 7, metadata: '', share: { lag: 3, acquiredCount: null, discardedCount: null } },
  ])
  expect(await fake.until(admin.listGroupOffsets('g', { type: 'classic' }))).toEqual([])
})

test('a partition with an error fails the listing, or is unknown with includeNegative', async () => {
  const { fake, admin } = await startShareGroup([
    started(0, 0, { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }),
  ])
  await expect(fake.until(admin.listGroupOffsets('g'))).rejects.toMatchObject({
    code: 'UNKNOWN_SERVER_ERROR',
  })
  expect(await fake.until(admin.listGroupOffsets('g', { includeNegative: true }))).toMatchObject([
    { offset: -1, share: { lag: null } },
  ])
})

test('alterGroupOffsets sets the start offsets of a share group, once it is empty', async () => {
  const { fake, admin, changes } = await startShareGroup([])
  await fake.until(admin.alterGroupOffsets('g', [{ ...at(0), offset: 3 }]))
  expect(changes).toMatchObject([{ topicName: 'jobs', partitions: [{ partitionIndex: 0, startOffset: 3 }] }])
  const busy = await startShareGroup([], ErrorCode.NON_EMPTY_GROUP)
  await expect(
    busy.fake.until(busy.admin.alterGroupOffsets('g', [{ ...at(0), offset: 3 }], { type: 'share' })),
  ).rejects.toThrow('stop them first')
})

test('deleteGroupOffsets never deletes the offset of a partition that was not named', async () => {
  const { fake, admin, changes } = await startShareGroup([started(0, 5), started(1, 7)])
  await expect(fake.until(admin.deleteGroupOffsets('g', [at(0)]))).rejects.toThrow('lacks jobs-1')
  expect(changes).toEqual([])
  await fake.until(admin.deleteGroupOffsets('g', [at(0), at(1)]))
  expect(changes).toMatchObject([{ topicName: 'jobs' }])
})
