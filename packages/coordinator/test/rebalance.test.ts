/** Rebalances, and which members they wait for. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { GroupDriver } from './group-driver.ts'
import { commit, describeGroup, heartbeat, join, joinWithId, stableGroup, sync } from './members.ts'

describe('SyncGroup', () => {
  it('gives each member what the leader assigned, when the log has it', () => {
    const driver = new GroupDriver()
    const { memberId: leader } = joinWithId(driver)
    const { memberId: follower, sent: joined } = joinWithId(driver, { connectionId: 2 })
    join(driver, { memberId: leader })
    expect(joined.response!.generationId).toBe(2)
    const waits = sync(driver, follower, 2, {}, { connectionId: 2 })
    expect(waits.response).toBeNull()
    const leads = sync(driver, leader, 2, { [leader]: 'a', [follower]: 'b' })
    expect(leads.response).toMatchObject({
      protocolType: 'consumer',
      protocolName: 'range',
      assignment: Buffer.from('a'),
    })
    expect(waits.response!.assignment).toEqual(Buffer.from('b'))
    expect([waits.committedOffset, leads.committedOffset]).toEqual([driver.log.length, driver.log.length])
    const again = sync(driver, follower, 2, {}, { connectionId: 2 })
    expect(again).toMatchObject({
      response: { assignment: Buffer.from('b') },
      committedOffset: driver.log.length,
    })
  })

  it('gives an empty assignment to a member that the leader left out', () => {
    const driver = new GroupDriver()
    const { memberId } = joinWithId(driver)
    expect(sync(driver, memberId, 1).response).toMatchObject({ errorCode: 0, assignment: Buffer.alloc(0) })
  })

  it('is refused by who does not belong to the generation', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 2)
    const errorOf = (...args: [string, number]) => sync(driver, ...args).response!.errorCode
    expect(errorOf('stranger', generationId)).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    expect(errorOf(memberIds[0]!, generationId + 1)).toBe(ErrorCode.ILLEGAL_GENERATION)
    const wrongProtocol = {
      groupId: 'g',
      generationId,
      memberId: memberIds[0]!,
      protocolName: 'x',
      assignments: [],
    }
    expect(driver.ask('SyncGroup', wrongProtocol).errorCode).toBe(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
    join(driver, { memberId: memberIds[0]! })
    expect(errorOf(memberIds[1]!, generationId)).toBe(ErrorCode.REBALANCE_IN_PROGRESS)
  })

  it('of the leader fails when the log takes no writes, and the next try succeeds', () => {
    const driver = new GroupDriver()
    const { memberId } = joinWithId(driver)
    driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    expect(sync(driver, memberId, 1).response!.errorCode).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    expect(describeGroup(driver).groupState).toBe('CompletingRebalance')
    driver.appendError = null
    expect(sync(driver, memberId, 1).response!.errorCode).toBe(0)
    expect(describeGroup(driver).groupState).toBe('Stable')
  })

  it('hears at once that another rebalance began', () => {
    const driver = new GroupDriver()
    const { memberId: leader } = joinWithId(driver)
    const { memberId } = joinWithId(driver, { connectionId: 2 })
    join(driver, { memberId: leader })
    const waits = sync(driver, memberId, 2, {}, { connectionId: 2 })
    joinWithId(driver, { connectionId: 3 })
    expect(waits.response!.errorCode).toBe(ErrorCode.REBALANCE_IN_PROGRESS)
  })
})

describe('a heartbeat', () => {
  it('tells a member to join again while the others join, and not before', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 2)
    const [leader, follower] = memberIds as [string, string]
    expect(heartbeat(driver, follower, generationId)).toBe(0)
    join(driver, { memberId: leader })
    expect(heartbeat(driver, follower, generationId)).toBe(ErrorCode.REBALANCE_IN_PROGRESS)
    join(driver, { memberId: follower, connectionId: 2 })
    expect(heartbeat(driver, follower, generationId + 1), 'while the leader assigns').toBe(0)
    expect(heartbeat(driver, follower, generationId)).toBe(ErrorCode.ILLEGAL_GENERATION)
    expect(heartbeat(driver, 'stranger', generationId)).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  })

  it('finds no member in an empty or unknown group', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    expect(heartbeat(driver, 'm', -1)).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    expect(heartbeat(driver, 'm', -1, { groupId: 'x' })).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  })
})

describe('a member that is gone', () => {
  it('is removed when its session ends, and the others rebalance', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 2)
    driver.advance(20_000)
    heartbeat(driver, memberIds[0]!, generationId)
    driver.advance(9999)
    expect(describeGroup(driver).members).toHaveLength(2)
    driver.advance(1)
    expect(describeGroup(driver)).toMatchObject({
      groupState: 'PreparingRebalance',
      members: [{ memberId: memberIds[0] }],
    })
    expect(join(driver, { memberId: memberIds[0]! }).response).toMatchObject({
      generationId: generationId + 1,
    })
  })

  it('is removed two seconds after its next heartbeat when its connection closed', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 2)
    const beat = (intervalMs: number) => {
      driver.advance(intervalMs)
      for (const [i, memberId] of memberIds.entries())
        heartbeat(driver, memberId, generationId, { connectionId: i + 1 })
    }
    beat(0)
    beat(2000)
    driver.close(2)
    driver.advance(3999)
    expect(describeGroup(driver).members).toHaveLength(2)
    driver.advance(1)
    expect(describeGroup(driver).members).toHaveLength(1)
  })

  it('keeps its place when it comes back over another connection', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 2)
    driver.close(2)
    driver.advance(2000)
    expect(heartbeat(driver, memberIds[1]!, generationId, { connectionId: 9 })).toBe(0)
    driver.advance(20_000)
    expect(describeGroup(driver).members).toHaveLength(2)
  })

  it('does not hold up a rebalance for the rebalance timeout', () => {
    const driver = new GroupDriver()
    const { memberIds } = stableGroup(driver, 2, { rebalanceTimeoutMs: 300_000 })
    const waits = join(driver, { memberId: memberIds[0]!, rebalanceTimeoutMs: 300_000 })
    driver.close(2)
    driver.advance(12_000)
    expect(waits.response).toMatchObject({ errorCode: 0, members: [{ memberId: memberIds[0] }] })
  })

  it('is not kept by the JoinGroup that it waited with', () => {
    const driver = new GroupDriver()
    const { memberIds } = stableGroup(driver, 3)
    join(driver, { memberId: memberIds[0]! })
    join(driver, { memberId: memberIds[1]!, connectionId: 2 })
    driver.close(2)
    const last = join(driver, { memberId: memberIds[2]!, connectionId: 3 })
    expect(last.response).toBeNull()
    driver.advance(12_000)
    expect(last.response!.errorCode).toBe(0)
    expect(describeGroup(driver).members).toHaveLength(2)
  })

  it('is removed at once if it never heard its member id', () => {
    const driver = new GroupDriver()
    const { memberIds } = stableGroup(driver, 1)
    join(driver, { version: 3, connectionId: 2 })
    driver.close(2)
    expect(join(driver, { memberId: memberIds[0]! }).response).toMatchObject({ errorCode: 0, members: [{}] })
  })

  it('is removed when it does not join in time, or does not ask for its assignment', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 3)
    const [leader, follower, idler] = memberIds as [string, string, string]
    const pass = (ms: number, beating: readonly string[], generation: number) => {
      for (let passed = 0; passed < ms; passed += 5000) {
        driver.advance(5000)
        for (const memberId of beating) heartbeat(driver, memberId, generation)
      }
    }
    join(driver, { memberId: leader })
    join(driver, { memberId: follower, connectionId: 2 })
    expect(describeGroup(driver).errorMessage).toBe(`waiting for ${idler} to join`)
    pass(60_000, [idler], generationId)
    expect(describeGroup(driver).members).toHaveLength(2)
    sync(driver, leader, generationId + 1)
    pass(60_000, [leader, follower], generationId + 1)
    expect(describeGroup(driver).members).toMatchObject([{ memberId: leader }])
  })
})

describe('LeaveGroup', () => {
  const leave = (
    driver: GroupDriver,
    version: number,
    ...members: { memberId: string; groupInstanceId?: string }[]
  ) =>
    driver.ask(
      'LeaveGroup',
      version < 3 ? { groupId: 'g', memberId: members[0]!.memberId } : { groupId: 'g', members },
      version,
    )

  it.for([0, 1, 2, 3, 4, 5])('lets the others rebalance at once, version %i', (version) => {
    const driver = new GroupDriver()
    const { memberIds } = stableGroup(driver, 2)
    expect(leave(driver, version, { memberId: memberIds[0]! }).errorCode).toBe(0)
    expect(describeGroup(driver)).toMatchObject({
      groupState: 'PreparingRebalance',
      members: [{ memberId: memberIds[1] }],
    })
    const again = leave(driver, version, { memberId: memberIds[0]! })
    expect(version < 3 ? again.errorCode : again.members[0]!.errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  })

  it('answers the JoinGroup of a member that an administrator removes', () => {
    const driver = new GroupDriver()
    const { memberIds } = stableGroup(driver, 2)
    const waits = join(driver, { memberId: memberIds[0]! })
    leave(driver, 5, { memberId: memberIds[0]! })
    expect(waits.response).toMatchObject({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID, memberId: '' })
  })

  it('of the last member is in the log, when it takes writes again', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 1)
    driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    leave(driver, 5, { memberId: memberIds[0]! })
    driver.advance(5000)
    driver.appendError = null
    driver.advance(1000)
    driver.failOver()
    expect(describeGroup(driver)).toMatchObject({ groupState: 'Empty', protocolType: 'consumer' })
    expect(joinWithId(driver).sent.response!.generationId).toBe(generationId + 2)
  })
})
