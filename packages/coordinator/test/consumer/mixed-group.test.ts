/** A running group changes its protocol. */
import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { GroupDriver, topicsNamed } from '../group-driver.ts'
import { commit, committed, describeGroup, join, joinWithId, sync } from '../members.ts'
import { ClassicMember, described, Member, memberIds, settle } from './consumers.ts'

function mixed(config = {}) {
  const driver = new GroupDriver(config)
  const [classic, modern] = settle(new ClassicMember(driver), new Member(driver, 'modern'))
  return { driver, classic, modern }
}

it('a classic member keeps what it is still revoking when the group changes', () => {
  const driver = new GroupDriver()
  const classic = new ClassicMember(driver)
  classic.join()
  classic.sync([0, 1])
  const [modern] = settle(new Member(driver, 'modern'))
  expect(modern.owned).toEqual([])
  expect(settle(classic, modern).map(({ owned }) => owned)).toEqual([
    [0, 1],
    [2, 3],
  ])
})

it('a parked join is answered when the group changes', () => {
  const driver = new GroupDriver()
  const classic = new ClassicMember(driver)
  const protocols = driver.core.live.getClassic('g').members.get(classic.memberId).protocols
  const { sent, memberId } = joinWithId(driver, { protocols })
  new Member(driver, 'modern').beat()
  expect(sent.response.errorCode).toBe(ErrorCode.NOT_COORDINATOR)
  expect(join(driver, { memberId, protocols }).response.errorCode).toBe(0)
})

it('a dead classic member is noticed by its connection, across both changes', () => {
  const driver = new GroupDriver()
  const classic = new ClassicMember(driver)
  settle(new Member(driver, 'modern'))[0].beat({ memberEpoch: -1 })
  driver.close(classic.from.connectionId)
  driver.advance(5000)
  expect([describeGroup(driver).groupState, driver.core.live.bytes]).toEqual(['Empty', 0])
})

it('a removed classic member joins as a new one, and gets no partition that another member has', () => {
  const { driver, classic, modern } = mixed()
  driver.advance(30_000)
  expect(memberIds(driver)).toEqual(['modern'])
  expect(settle(modern)[0].owned).toHaveLength(4)
  expect(classic.join().errorCode).toBe(0)
  classic.sync()
  expect(classic.owned).toEqual([])
  expect(settle(classic, modern).map(({ owned }) => owned.length)).toEqual([2, 2])
})

it('a removed classic member gets an error if that makes it drop its partitions', () => {
  const { driver, classic } = mixed()
  classic.from = { ...classic.from, dropsPartitionsIfUnknown: true }
  driver.advance(30_000)
  expect(classic.join().errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  classic.owned = []
  expect(classic.join().errorCode).toBe(0)
})

it('a member that drops a topic during a handover is told so at once, and keeps it until it lets go', () => {
  const driver = new GroupDriver()
  const [first] = settle(new Member(driver, 'first'))
  const second = new Member(driver, 'second')
  second.beat()
  first.send()
  expect(first.send({ subscribedTopicNames: ['u'] }).assignment.topicPartitions).toEqual([])
  expect(settle(second)[0].owned).toEqual([])
  first.send({ subscribedTopicNames: ['u'], topicPartitions: [] })
  expect(settle(second)[0].owned).toEqual([0, 1, 2, 3])
})

it('the rebalance after the way back survives a failover', () => {
  const { driver, classic, modern } = mixed()
  modern.beat({ memberEpoch: -1 })
  driver.failOver()
  expect(commit(driver, 5, classic)).toBe(0)
  expect(classic.heartbeat()).toBe(ErrorCode.REBALANCE_IN_PROGRESS)
  expect(classic.join().leader).toBe(classic.memberId)
})

it('the way back waits until no member would lose its generation', () => {
  const { driver, classic, modern } = mixed()
  const late = new ClassicMember(driver)
  modern.beat({ memberEpoch: -1 })
  expect([described(driver).errorCode, commit(driver, 5, classic)]).toEqual([0, 0])
  settle(classic, late)
  driver.advance(0)
  expect(describeGroup(driver).groupState).toBe('PreparingRebalance')
  expect([commit(driver, 6, classic), commit(driver, 6, late)]).toEqual([0, 0])
})

it('a removed member can return to a group that has turned classic', () => {
  const { driver, modern } = mixed()
  driver.close(modern.from.connectionId)
  driver.advance(4000)
  expect(modern.beat().errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
})

it('classic members that may not go back still get new partitions', () => {
  const { driver, classic, modern } = mixed({ consumerMigrationPolicy: 'upgrade' })
  modern.beat({ memberEpoch: -1 })
  settle(classic)
  driver.step({ kind: 'metadata', topics: topicsNamed(['t'], 0, 6) })
  expect(settle(classic)[0].owned).toHaveLength(6)
})

it('classic members that may not go back get an assignment that had to wait for its interval', () => {
  const driver = new GroupDriver({ consumerMigrationPolicy: 'upgrade', consumerAssignmentIntervalMs: 1000 })
  const [classic, modern] = [new ClassicMember(driver), new Member(driver, 'modern')]
  modern.beat()
  driver.advance(1000)
  settle(classic, modern)
  modern.beat({ memberEpoch: -1 })
  expect(settle(classic)[0].owned).toHaveLength(4)
  const late = new ClassicMember(driver)
  const counts = () => settle(classic, late).map(({ owned }) => owned.length)
  expect(counts()).toEqual([4, 0])
  driver.advance(1000)
  expect(counts()).toEqual([2, 2])
})

it("a displaced static member's commit is fenced", () => {
  const driver = new GroupDriver()
  const { memberId } = join(driver, { groupInstanceId: 'i' }).response
  new Member(driver, 'modern', { instanceId: 'i' }).beat()
  const topics = [
    { name: 't', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] },
  ]
  const answer = driver.ask('OffsetCommit', {
    groupId: 'g',
    memberId,
    groupInstanceId: 'i',
    generationIdOrMemberEpoch: 1,
    topics,
  })
  expect(answer.topics[0].partitions[0].errorCode).toBe(ErrorCode.FENCED_INSTANCE_ID)
})

it('a static member is fenced if its successor has turned the group classic', () => {
  const driver = new GroupDriver()
  const [modern] = settle(new Member(driver, 'modern', { instanceId: 'i' }))
  const { memberId, generationId } = join(driver, { groupInstanceId: 'i' }).response
  sync(driver, memberId, generationId)
  driver.advance(0)
  expect(describeGroup(driver).groupState).toBe('PreparingRebalance')
  expect(modern.beat().errorCode).toBe(ErrorCode.FENCED_INSTANCE_ID)
})

it('the policy can forbid the change', () => {
  const { modern } = mixed({ consumerMigrationPolicy: 'disabled' })
  expect(modern.beat().errorMessage).toMatch(/migration.policy is disabled/)
  // Released clients match this code and this word.
  expect(modern.beat().errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND)
  expect(modern.beat().errorMessage).toContain('classic')
})

it.for([{ version: 3 }, { groupInstanceId: 'i' }])(
  'a classic member takes an empty group over: %o',
  (options) => {
    const driver = new GroupDriver()
    settle(new Member(driver, 'modern'))[0].beat({ memberEpoch: -1 })
    expect(join(driver, options).response).toMatchObject({ errorCode: 0, generationId: 1 })
    expect(driver.core.store.get('g').consumer).toBeNull()
  },
)

it.each([
  ['classic', (driver) => [new ClassicMember(driver)]],
  ['modern', (driver) => [new Member(driver, 'one'), new Member(driver, 'two')]],
  ['mixed', (driver) => [new ClassicMember(driver), new Member(driver, 'modern')]],
])('a %s group comes back from a backup with its offsets, and without members', (_, membersOf) => {
  const driver = new GroupDriver()
  const members = settle(...membersOf(driver)).map(({ memberId, epoch, generationId = epoch }) => ({
    memberId,
    generationId,
  }))
  expect(commit(driver, 5, members[0])).toBe(0)
  for (const isRestored of [true, false]) {
    driver.isRestored = isRestored
    driver.failOver()
    for (const member of members) expect(commit(driver, 9, member)).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    driver.advance(3_600_000)
    expect(committed(driver)).toBe(5)
  }
})
