import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { DAY_MS, GroupDriver, topicsNamed } from '../group-driver.ts'
import { commit } from '../members.ts'
import { changeTopics, joined, startOffsets, Worker } from './workers.ts'

const described = (driver: GroupDriver) => driver.ask('ShareGroupDescribe', { groupIds: ['g'] }).groups[0]!
const memberIds = (driver: GroupDriver) => described(driver).members.map(({ memberId }) => memberId)

test('partitions move at once when a member joins or leaves', () => {
  const driver = new GroupDriver()
  const a = joined(driver)
  expect(a.partitions).toEqual(['t0', 't1', 't2', 't3'])
  expect(a.heartbeat().assignment).toBeNull()
  const b = joined(driver, 'b')
  expect(b.partitions).toHaveLength(2)
  a.heartbeat()
  expect([...a.partitions, ...b.partitions].toSorted()).toEqual(['t0', 't1', 't2', 't3'])
  expect(described(driver)).toMatchObject({ groupState: 'Stable', groupEpoch: 2, assignorName: 'simple' })
  expect(a.leave()).toMatchObject({ errorCode: ErrorCode.NONE, memberEpoch: -1 })
  b.heartbeat()
  expect(b.partitions).toHaveLength(4)
})

test('a member that missed a response gets its assignment again, and any other epoch is fenced', () => {
  const driver = new GroupDriver()
  const a = joined(driver)
  joined(driver, 'b')
  a.send()
  a.heartbeat()
  expect(a.partitions).toHaveLength(2)
  expect(a.heartbeat({ memberEpoch: 3 }).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH)
  expect(a.heartbeat({ memberId: 'c' }).errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  expect(a.heartbeat({ groupId: 'h' }).errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND)
})

test.for([
  { groupId: ' ' },
  { groupId: 'g'.repeat(10_001) },
  { memberId: '' },
  { memberId: 'm'.repeat(37) },
  { rackId: '' },
  { memberEpoch: -2 },
  { subscribedTopicNames: [] },
  { groupId: 'g'.repeat(10_000), subscribedTopicNames: Array.from({ length: 500 }, String) },
])('an invalid heartbeat writes nothing (%#)', (fields) => {
  const driver = new GroupDriver()
  expect(new Worker(driver, 'a').heartbeat(fields).errorCode).toBe(ErrorCode.INVALID_REQUEST)
  expect(driver.log).toEqual([])
})

test('assignments follow subscriptions and topics, each time in a new epoch', () => {
  const driver = new GroupDriver({}, topicsNamed(['t', 'u'], 0, 1))
  const a = joined(driver)
  a.heartbeat({ subscribedTopicNames: ['u'] })
  expect(a).toMatchObject({ memberEpoch: 2, partitions: ['u0'] })
  changeTopics(driver, ['t', 'u'], 0, 2)
  a.heartbeat()
  expect(a).toMatchObject({ memberEpoch: 3, partitions: ['u0', 'u1'] })
  changeTopics(driver, ['t'], 0, 2)
  a.heartbeat()
  expect(a).toMatchObject({ memberEpoch: 4, partitions: [] })
})

test('a failover changes no epoch or assignment', () => {
  const driver = new GroupDriver()
  const workers = ['a', 'b', 'c', 'd', 'e'].map((memberId) => joined(driver, memberId))
  for (const worker of workers) worker.heartbeat()
  const { length } = driver.log
  driver.failOver()
  for (const worker of workers) expect(worker.heartbeat().errorCode).toBe(ErrorCode.NONE)
  expect(driver.log).toHaveLength(length)
})

test('a member is removed soon after its connection has closed, or else at the end of its session', () => {
  const driver = new GroupDriver()
  joined(driver)
  const { connectionId } = joined(driver, 'b')
  driver.close(connectionId)
  driver.advance(5000)
  expect(memberIds(driver)).toEqual(['a'])
  driver.advance(39_999)
  expect(memberIds(driver)).toEqual(['a'])
  driver.advance(1)
  expect(described(driver)).toMatchObject({ groupState: 'Empty', members: [] })
})

test('an empty share group never expires', () => {
  const driver = new GroupDriver({ offsetsRetentionCheckIntervalMs: DAY_MS })
  joined(driver).leave()
  driver.advance(100 * DAY_MS)
  expect(startOffsets(driver)).toEqual({ t: [-1, -1, -1, -1] })
})

test('a full group and a full memory reject new members, and keep serving the others', () => {
  const driver = new GroupDriver()
  driver.config.share = { ...driver.config.share, maxSize: 2 }
  const [a, b] = [joined(driver), joined(driver, 'b')]
  expect(new Worker(driver, 'c').heartbeat().errorMessage).toContain('group.share.max.size')
  expect(a.heartbeat({ memberEpoch: 0, subscribedTopicNames: ['t'] }).errorCode).toBe(ErrorCode.NONE)
  driver.budgetFill = 2
  b.leave()
  expect(b.heartbeat().errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED)
  expect(a.heartbeat({ subscribedTopicNames: ['t', 'u'] }).errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED)
  a.heartbeat()
  expect(a.partitions).toHaveLength(4)
})

test('200 members of 5,000 partitions write a few records each, and get equal parts', () => {
  const driver = new GroupDriver({}, topicsNamed(['t'], 0, 5000))
  driver.checksRecords = false
  const workers = Array.from({ length: 200 }, (_, i) => joined(driver, `m${i}`))
  driver.advance(5000)
  for (const worker of workers) worker.heartbeat()
  expect(new Set(workers.map(({ partitions }) => partitions.length))).toEqual(new Set([25]))
  expect(new Set(workers.flatMap(({ partitions }) => partitions)).size).toBe(5000)
  expect(driver.longestAppend).toBeLessThan(2000)
  expect(driver.log.length).toBeLessThan(5000 + 5 * 200)
})

test("other groups' requests never change a share group", () => {
  const driver = new GroupDriver()
  joined(driver).leave()
  const { length } = driver.log
  const groupId = 'g'
  const protocols = [{ name: 'range', metadata: new Uint8Array(0) }]
  const join = { groupId, memberId: '', sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 10_000 }
  expect(driver.ask('JoinGroup', { ...join, protocolType: 'consumer', protocols }).errorCode).toBe(
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  )
  const subscription = { memberId: 'c', memberEpoch: 0, subscribedTopicNames: ['t'], topicPartitions: [] }
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }]
  const producer = { transactionalId: 'x', producerId: 1, producerEpoch: 0 }
  expect([
    driver.ask('ConsumerGroupHeartbeat', { groupId, rebalanceTimeoutMs: 1, ...subscription }).errorCode,
    driver.ask('ConsumerGroupDescribe', { groupIds: [groupId] }).groups[0]!.errorCode,
    driver.ask('DescribeGroups', { groups: [groupId] }).groups[0]!.errorCode,
    driver.ask('OffsetDelete', { groupId, topics: [] }).errorCode,
    driver.ask('TxnOffsetCommit', { groupId, ...producer, topics: [{ name: 't', partitions }] }).topics[0]!
      .partitions[0]!.errorCode,
    commit(driver, 1),
  ]).toEqual(Array(6).fill(ErrorCode.GROUP_ID_NOT_FOUND))
  expect(driver.log).toHaveLength(length)
  expect(driver.ask('ListGroups', { typesFilter: ['Share'] }).groups).toEqual([
    { groupId, groupState: 'Empty', groupType: 'share', protocolType: 'share' },
  ])
})

test('a share group never takes over a group that has offsets', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  expect([
    new Worker(driver, 'a').heartbeat().errorCode,
    described(driver).errorCode,
    driver.ask('AlterShareGroupOffsets', { groupId: 'g', topics: [] }).errorCode,
    driver.ask('DeleteShareGroupOffsets', { groupId: 'g', topics: [] }).errorCode,
  ]).toEqual(Array(4).fill(ErrorCode.GROUP_ID_NOT_FOUND))
})

test('a new member waits for the assignment interval', () => {
  const driver = new GroupDriver()
  const { share } = driver.config
  driver.config.share = { ...share, defaults: { ...share.defaults, assignmentIntervalMs: 3000 } }
  expect(joined(driver).partitions).toHaveLength(4)
  const b = joined(driver, 'b')
  driver.advance(2999)
  b.heartbeat()
  expect(b.partitions).toEqual([])
  driver.advance(1)
  b.heartbeat()
  expect(b.partitions).toHaveLength(2)
})
