/** ListGroups, DescribeGroups, DeleteGroups. */
import { encodeCoordinatorRecord, ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { normalizeListFilters } from '../src/index.ts'
import { GroupDriver } from './group-driver.ts'
import { commit, committed, describeGroup, join, joinWithId, stableGroup, sync } from './members.ts'

describe('ListGroups', () => {
  it('names every group with its state, whether it has members, only offsets, or joins for the first time', () => {
    const driver = new GroupDriver()
    stableGroup(driver, 1)
    commit(driver, 1, { groupId: 'simple' })
    joinWithId(driver, { groupId: 'new' })
    const list = (filter = {}) => driver.ask('ListGroups', filter).groups
    expect(list()).toEqual([
      { groupId: 'g', protocolType: 'consumer', groupState: 'Stable', groupType: 'classic' },
      { groupId: 'simple', protocolType: '', groupState: 'Empty', groupType: 'classic' },
      { groupId: 'new', protocolType: 'consumer', groupState: 'CompletingRebalance', groupType: 'classic' },
    ])
    expect(list({ statesFilter: ['stable', 'Dead'] }).map(({ groupId }) => groupId)).toEqual(['g'])
    expect(list({ typesFilter: ['consumer'] })).toEqual([])
    expect(list({ typesFilter: ['classic'] })).toHaveLength(3)
    expect(driver.ask('ListGroups', {}, 0).groups).toHaveLength(3)
  })

  it('leaves out a group of which a client has only asked for a member id', () => {
    const driver = new GroupDriver()
    join(driver)
    expect(driver.ask('ListGroups', {}).groups).toEqual([])
    expect(describeGroup(driver).groupState).toBe('Dead')
  })

  it('sends each partition only a few words of a long filter, and never an empty filter in its place', () => {
    const request = { statesFilter: ['Stable', 'STABLE', 'a', 'b'], typesFilter: ['streams'] }
    expect(normalizeListFilters(request)).toEqual({
      statesFilter: ['stable', 'unknown'],
      typesFilter: ['unknown'],
    })
  })
})

describe('DescribeGroups', () => {
  it('calls an unknown group dead, and from version 6 on not found', () => {
    const driver = new GroupDriver()
    const describeBy = (version: number) => driver.ask('DescribeGroups', { groups: ['x'] }, version).groups[0]
    expect(describeBy(5)).toMatchObject({ errorCode: 0, groupState: 'Dead' })
    expect(describeBy(6)).toMatchObject({ errorCode: ErrorCode.GROUP_ID_NOT_FOUND, groupState: 'Dead' })
  })

  it('says whom a rebalance waits for, some of them by name', () => {
    const driver = new GroupDriver()
    const { memberIds } = stableGroup(driver, 12)
    join(driver, { memberId: memberIds[0]! })
    const all = describeGroup(driver).errorMessage!
    expect(all).toBe(`waiting for ${memberIds.slice(1, 11).join(', ')} and 1 others to join`)
    for (const [i, memberId] of memberIds.entries())
      if (i > 1) join(driver, { memberId, connectionId: i + 1 })
    expect(describeGroup(driver).errorMessage).toBe(`waiting for ${memberIds[1]} to join`)
  })

  it('says what each state waits for, and shows protocol and subscriptions only when the group is stable', () => {
    const driver = new GroupDriver({ initialRebalanceDelayMs: 500 })
    const { memberId } = joinWithId(driver)
    const described = () => {
      const { errorMessage, protocolData, members } = describeGroup(driver)
      return [errorMessage, protocolData, members[0]!.memberMetadata.length > 0]
    }
    expect(described()).toEqual([null, '', false])
    driver.advance(500)
    expect(described()).toEqual([`waiting for the assignment by ${memberId}`, '', false])
    sync(driver, memberId, 1)
    expect(described()).toEqual([null, 'range', true])
  })

  it('waits until what it tells is committed', () => {
    const driver = new GroupDriver()
    stableGroup(driver, 1)
    commit(driver, 1, { groupId: 'other' })
    expect(driver.send('DescribeGroups', { groups: ['g'] }).committedOffset).toBe(driver.log.length - 1)
  })
})

describe('names as long as the protocol has them', () => {
  it('fit every answer and every record', () => {
    const driver = new GroupDriver()
    const long = 'g'.repeat(32_767)
    expect(describeGroup(driver, long).errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND)
    const { memberIds } = stableGroup(driver, 1, { groupId: long })
    expect(commit(driver, 1, { groupId: long })).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    expect(memberIds).toHaveLength(1)
    const from = { clientId: long, groupInstanceId: long }
    expect(join(driver, { clientId: long }).response!.errorCode).toBe(ErrorCode.MEMBER_ID_REQUIRED)
    expect(join(driver, from).response!.errorCode).toBe(0)
    for (const { record } of driver.log) expect(() => encodeCoordinatorRecord(record)).not.toThrow()
  })
})

describe('DeleteGroups', () => {
  it('deletes what has no members, offsets included', () => {
    const driver = new GroupDriver()
    commit(driver, 1, { groupId: 'simple' })
    const { memberIds } = stableGroup(driver, 1)
    const remove = (...groupsNames: string[]) =>
      driver.ask('DeleteGroups', { groupsNames }).results.map(({ errorCode }) => errorCode)
    expect(remove('g', 'simple', 'x')).toEqual([ErrorCode.NON_EMPTY_GROUP, 0, ErrorCode.GROUP_ID_NOT_FOUND])
    expect(committed(driver, 'simple')).toBe(-1)
    driver.ask('LeaveGroup', { groupId: 'g', members: [{ memberId: memberIds[0]! }] })
    expect(remove('g')).toEqual([0])
    expect(describeGroup(driver).errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND)
    expect(driver.core.store.bytes).toBe(0)
  })

  it('deletes nothing when the log takes no writes', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    const { results } = driver.ask('DeleteGroups', { groupsNames: ['g', 'x'] })
    expect(results.map(({ errorCode }) => errorCode)).toEqual([
      ErrorCode.COORDINATOR_NOT_AVAILABLE,
      ErrorCode.GROUP_ID_NOT_FOUND,
    ])
    expect(committed(driver)).toBe(1)
  })
})

it('a DeleteGroups that deletes nothing writes nothing, and is answered', () => {
  const driver = new GroupDriver()
  const { results } = driver.ask('DeleteGroups', { groupsNames: ['x'] })
  expect([results[0]!.errorCode, driver.log]).toEqual([ErrorCode.GROUP_ID_NOT_FOUND, []])
})
