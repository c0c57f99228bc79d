/** Committing, fetching and deleting offsets. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { GroupDriver, topicsNamed } from './group-driver.ts'
import { commit, committed, join, joinWithId, stableGroup, subscription, sync } from './members.ts'

describe('a committed offset', () => {
  it('is fetched by any version, with its metadata, and as −1 without error where there is none', () => {
    const driver = new GroupDriver()
    expect(commit(driver, 42, { metadata: 'm' })).toBe(0)
    for (let version = 1; version <= 9; version++) {
      const topics = [{ name: 't', partitionIndexes: [0, 1] }]
      const request = version < 8 ? { groupId: 'g', topics } : { groups: [{ groupId: 'g', topics }] }
      const response = driver.ask('OffsetFetch', request, version)
      const group = version < 8 ? response : response.groups[0]!
      expect(group.topics[0]!.partitions, `version ${version}`).toMatchObject([
        { partitionIndex: 0, committedOffset: 42, metadata: 'm', errorCode: 0 },
        { partitionIndex: 1, committedOffset: -1, metadata: '', errorCode: 0 },
      ])
    }
    expect(committed(driver, 'unknown')).toBe(-1)
  })

  it('is among all of its group when no topic is named', () => {
    const driver = new GroupDriver()
    commit(driver, 1, { partitionIndex: 0 })
    commit(driver, 2, { partitionIndex: 3 })
    commit(driver, 3, { topic: 'u' })
    const { groups } = driver.ask('OffsetFetch', {
      groups: [
        { groupId: 'g', topics: null },
        { groupId: 'x', topics: null },
      ],
    })
    expect(groups).toMatchObject([
      {
        topics: [
          { name: 't', partitions: [{ committedOffset: 1 }, { partitionIndex: 3, committedOffset: 2 }] },
          { name: 'u', partitions: [{ committedOffset: 3 }] },
        ],
      },
      { topics: [] },
    ])
  })

  it('is the last one, in one record at most, when a commit names its partition many times', () => {
    const driver = new GroupDriver()
    const commitAll = (...offsets: number[]) => {
      const partitions = offsets.map((offset) => ({
        partitionIndex: 0,
        committedOffset: offset as never,
        committedMetadata: '',
      }))
      driver.ask('OffsetCommit', { groupId: 'g', topics: [{ name: 't', partitions }] })
      return [committed(driver), driver.log.length]
    }
    expect(commitAll(1, 2, 3)).toEqual([3, 1])
    expect(commitAll(9, 3)).toEqual([3, 1])
  })

  it('has empty metadata when the client committed null', () => {
    const driver = new GroupDriver()
    commit(driver, 1, { metadata: null })
    const topics = [{ name: 't', partitionIndexes: [0] }]
    expect(driver.ask('OffsetFetch', { groupId: 'g', topics }, 2).topics[0]!.partitions[0]!.metadata).toBe('')
  })

  it('is acknowledged when it is committed in the log, and fetched at once', () => {
    const driver = new GroupDriver()
    const topics = [
      { name: 't', partitions: [{ partitionIndex: 0, committedOffset: 7 as never, committedMetadata: '' }] },
    ]
    const sent = driver.send('OffsetCommit', { groupId: 'g', topics })
    expect(sent.committedOffset).toBe(driver.log.length)
    const fetched = driver.send('OffsetFetch', { groups: [{ groupId: 'g', topics: null }] })
    expect(fetched.committedOffset).toBe(0)
  })

  it('is written once a minute while it stays the same', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    for (let i = 0; i < 11; i++) {
      driver.advance(5000)
      expect(commit(driver, 1)).toBe(0)
    }
    expect(driver.log).toHaveLength(1)
    driver.advance(5000)
    commit(driver, 1)
    expect(driver.log).toHaveLength(2)
    commit(driver, 2)
    expect(driver.log).toHaveLength(3)
  })

  it('is gone with its topic, also when another one gets the name, and when that happened without a leader', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    commit(driver, 2, { topic: 'u' })
    driver.topics = topicsNamed(['t'])
    driver.step({ kind: 'metadata', topics: driver.topics })
    expect([committed(driver), committed(driver, 'g', 'u')]).toEqual([1, -1])
    driver.topics = topicsNamed(['t', 'u'], 1)
    driver.failOver()
    expect([committed(driver), committed(driver, 'g', 'u')]).toEqual([-1, -1])
    driver.advance(2 * 3_600_000)
    expect(driver.core.store.size).toBe(0)
  })

  it('is gone with its topic although it does not know its id', () => {
    const driver = new GroupDriver()
    commit(driver, 1, { version: 4, retentionTimeMs: 1_000_000 })
    driver.step({ kind: 'metadata', topics: topicsNamed(['t'], 1) })
    expect(committed(driver)).toBe(-1)
  })

  it('stays when a new leader has not heard of its topic yet', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    const { topics } = driver
    driver.topics = topicsNamed([])
    driver.failOver()
    driver.step({ kind: 'metadata', topics })
    expect(committed(driver)).toBe(1)
  })
})

describe('a commit is refused', () => {
  it('for what is unknown or too large, without harm to its neighbours', () => {
    const driver = new GroupDriver({ offsetMetadataMaxBytes: 3 })
    expect(commit(driver, 1, { topic: 'missing' })).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(commit(driver, 1, { partitionIndex: 4 })).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(commit(driver, 1, { metadata: 'long' })).toBe(ErrorCode.OFFSET_METADATA_TOO_LARGE)
    const partition = (partitionIndex: number) => ({
      partitionIndex,
      committedOffset: 5 as never,
      committedMetadata: '',
    })
    const topics = [{ name: 't', partitions: [partition(9), partition(1)] }]
    const { response } = driver.send('OffsetCommit', { groupId: 'g', topics })
    expect(response!.topics[0]!.partitions.map(({ errorCode }) => errorCode)).toEqual([3, 0])
    expect(committed(driver, 'g', 't', 1)).toBe(5)
  })

  it.for([
    [8, ErrorCode.ILLEGAL_GENERATION],
    [9, ErrorCode.GROUP_ID_NOT_FOUND],
  ] as const)(
    'when a generation comes for a group that does not exist, by version %i with %i',
    ([version, errorCode]) => {
      expect(commit(new GroupDriver(), 1, { memberId: 'm', generationId: 1, version })).toBe(errorCode)
    },
  )

  it('as the state of the group has it', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 2)
    const [leader, follower] = memberIds as [string, string]
    const byMember = (memberId = leader, generation = generationId) =>
      commit(driver, 1, { memberId, generationId: generation })
    expect(byMember()).toBe(0)
    expect(byMember(leader, generationId - 1)).toBe(ErrorCode.ILLEGAL_GENERATION)
    expect(byMember('stranger')).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    expect(commit(driver, 1), 'without member').toBe(ErrorCode.UNKNOWN_MEMBER_ID)

    join(driver, { memberId: leader })
    expect(byMember(), 'while all join').toBe(0)
    expect(commit(driver, 1)).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    join(driver, { memberId: follower, connectionId: 2 })
    expect(byMember(leader, generationId + 1), 'before the assignment').toBe(ErrorCode.REBALANCE_IN_PROGRESS)
    sync(driver, leader, generationId + 1)

    const leaving = memberIds.map((memberId) => ({ memberId }))
    driver.ask('LeaveGroup', { groupId: 'g', members: leaving })
    expect(byMember(leader, generationId + 2), 'by a member that left').toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    expect(commit(driver, 9)).toBe(0)
  })

  it('for new partitions when the coordinator has no more room, and for new groups', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    driver.step({ kind: 'config', config: { ...driver.config, stateBytesMax: 600 } })
    expect(commit(driver, 2)).toBe(0)
    expect(commit(driver, 2, { partitionIndex: 1 })).toBe(ErrorCode.INVALID_COMMIT_OFFSET_SIZE)
    expect(join(driver, { groupId: 'new' }).response!.errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED)
    expect(join(driver).response!.errorCode).toBe(ErrorCode.MEMBER_ID_REQUIRED)
  })

  it('when the log takes no writes: nothing has changed', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    expect(commit(driver, 2)).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    expect(committed(driver)).toBe(1)
    driver.appendError = null
    expect(commit(driver, 2)).toBe(0)
  })
})

describe('OffsetDelete', () => {
  const erase = (driver: GroupDriver, name: string, groupId = 'g') =>
    driver.ask('OffsetDelete', { groupId, topics: [{ name, partitions: [{ partitionIndex: 0 }] }] })

  it('deletes offsets of topics that nobody subscribes to', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    commit(driver, 2, { topic: 'u' })
    stableGroup(driver, 1)
    expect(erase(driver, 't').topics[0]!.partitions[0]!.errorCode).toBe(ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC)
    expect(erase(driver, 'u')).toMatchObject({ errorCode: 0, topics: [{ partitions: [{ errorCode: 0 }] }] })
    expect([committed(driver), committed(driver, 'g', 'u')]).toEqual([1, -1])
    expect(erase(driver, 'u').topics[0]!.partitions[0]!.errorCode, 'again').toBe(0)
  })

  it('refuses unknown groups, and those of other clients than consumers while they have members', () => {
    const driver = new GroupDriver()
    expect(erase(driver, 't').errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND)
    joinWithId(driver, { protocolType: 'connect', protocols: [{ name: 'p', metadata: subscription() }] })
    expect(erase(driver, 't').errorCode).toBe(ErrorCode.NON_EMPTY_GROUP)
  })
})
