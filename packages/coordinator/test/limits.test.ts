import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { DAY_MS, GroupDriver, topicsNamed } from './group-driver.ts'
import { commit, committed, join, stableGroup } from './members.ts'

describe("when the shard's budget is used up", () => {
  it('new state is refused and old state is served', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    driver.budgetFill = 1
    expect(commit(driver, 2)).toBe(0)
    for (const options of [{ partitionIndex: 1 }, { groupId: 'new' }, { metadata: 'm'.repeat(100) }])
      expect(commit(driver, 3, options)).toBe(ErrorCode.INVALID_COMMIT_OFFSET_SIZE)
    expect(committed(driver)).toBe(2)
    expect(join(driver, { groupId: 'new' }).response!.errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED)
    const { memberIds } = stableGroup(driver, 1)
    driver.budgetFill = 1.25
    expect(join(driver).response!.errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED)
    expect(join(driver, { memberId: memberIds[0]! }).response!.errorCode).toBe(0)
  })
})

it('the offsets of large groups leave the last tenth of the budget to new and small groups', () => {
  const driver = new GroupDriver()
  for (const groupId of ['small', 'large']) commit(driver, 1, { groupId })
  const offsets = driver.core.store.get('large')!.offsets.get('t') as Map<number, unknown>
  for (let partition = 1000; partition < 2000; partition++) offsets.set(partition, offsets.get(0))
  driver.budgetFill = 0.9
  expect(commit(driver, 2, { groupId: 'large' })).toBe(0)
  for (const options of [{ groupId: 'large' }, { groupId: 'small', metadata: 'm'.repeat(100) }])
    expect(commit(driver, 2, { ...options, partitionIndex: 1 })).toBe(ErrorCode.INVALID_COMMIT_OFFSET_SIZE)
  for (const groupId of ['small', 'new']) expect(commit(driver, 2, { groupId, partitionIndex: 1 })).toBe(0)
  expect(join(driver, { groupId: 'joining' }).response!.errorCode).toBe(ErrorCode.MEMBER_ID_REQUIRED)
})

describe('unused member ids', () => {
  it('lock out only the connection that asked for them', () => {
    const driver = new GroupDriver()
    for (let i = 0; i < 11_000; i++) join(driver, { connectionId: i % 11 })
    expect(driver.core.live!.pendingMemberCount).toBe(10_000)
    for (let i = 0; i < 1000; i++) join(driver)
    expect(join(driver).response!.errorCode).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    expect(join(driver, { groupId: 'other', connectionId: 99 }).response!.errorCode).toBe(
      ErrorCode.MEMBER_ID_REQUIRED,
    )
  })
})

describe('a request that repeats itself', () => {
  it('gets what is large only once', () => {
    const driver = new GroupDriver()
    commit(driver, 1, { metadata: 'm'.repeat(4000) })
    const times = <T>(item: T, length = 100): T[] => Array.from({ length }, () => item)
    expect(driver.ask('DescribeGroups', { groups: times('g', 15_000) }).groups).toHaveLength(1)
    expect(driver.ask('OffsetFetch', { groups: times({ groupId: 'g', topics: null }) }).groups).toHaveLength(
      1,
    )
    const { groups } = driver.ask('OffsetFetch', {
      groups: [{ groupId: 'g', topics: [{ name: 't', partitionIndexes: times(0) }] }],
    })
    expect(groups[0]!.topics[0]!.partitions).toHaveLength(1)
    driver.ask('OffsetDelete', {
      groupId: 'g',
      topics: [{ name: 't', partitions: times({ partitionIndex: 0 }) }],
    })
    expect(driver.longestAppend).toBe(1)
    const protocols = times({ name: 'range', metadata: new Uint8Array(0) }, 101)
    expect(join(driver, { protocols }).response!.errorCode).toBe(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
  })
})

describe('tombstones that are too many for one turn', () => {
  const groupId = 'g'.repeat(30_000)
  const names = Array.from({ length: 50 }, (_, i) => `t${i}`)

  /** Commits 200 offsets; their tombstones take 6 MB. */
  function filled(): GroupDriver {
    const driver = new GroupDriver({}, topicsNamed(names))
    for (const topic of names)
      for (let partitionIndex = 0; partitionIndex < 4; partitionIndex++)
        commit(driver, 1, { groupId, topic, partitionIndex })
    return driver
  }

  it('are written in slices when offsets expire', () => {
    const driver = filled()
    driver.advance(31 * DAY_MS)
    expect(driver.core.store.size).toBe(0)
    expect(driver.longestAppend).toBeLessThan(200)
  })

  it('are written in slices when topics are replaced, and spare newer commits', () => {
    const driver = filled()
    driver.step({ kind: 'metadata', topics: topicsNamed(names, 1) })
    commit(driver, 7, { groupId, topic: 't49' })
    driver.advance(100)
    const offsets = [...driver.core.store.records()].filter(({ type }) => type === 'OffsetCommit')
    expect(offsets).toMatchObject([{ value: { offset: 7 } }])
    expect(driver.longestAppend).toBeLessThan(200)
  })

  it('are written by the retries of DeleteGroups', () => {
    const driver = filled()
    const remove = () => driver.ask('DeleteGroups', { groupsNames: [groupId] }).results[0]!.errorCode
    expect([remove(), remove()]).toEqual([ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 0])
    expect(driver.core.store.size).toBe(0)
  })
})
