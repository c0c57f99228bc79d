import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { DAY_MS, GroupDriver, topicsNamed } from './group-driver.ts'
import { checkCore } from './random/check-core.ts'
import {
  commit,
  committed,
  describeGroup,
  heartbeat,
  join,
  joinWithId,
  stableGroup,
  txnCommit,
} from './members.ts'

/** A consumer that commits and leaves. */
function abandonedGroup(driver: GroupDriver): void {
  const { memberIds, generationId } = stableGroup(driver, 1)
  commit(driver, 5, { memberId: memberIds[0]!, generationId })
  driver.ask('LeaveGroup', { groupId: 'g', members: [{ memberId: memberIds[0]! }] })
}

describe('a committed offset expires', () => {
  it('when the retention has passed since the last member left, and its group with it', () => {
    const driver = new GroupDriver()
    abandonedGroup(driver)
    driver.advance(30 * DAY_MS - 600_000)
    expect(committed(driver)).toBe(5)
    driver.advance(1_200_000)
    expect(committed(driver)).toBe(-1)
    expect(describeGroup(driver).errorCode).toBe(ErrorCode.GROUP_ID_NOT_FOUND)
    expect(driver.core.store.bytes).toBe(0)
    driver.ask('DeleteGroups', { groupsNames: ['g'] })
    expect(driver.timerAtMonoMs).toBeNull()
  })

  it('counted over failovers', () => {
    const driver = new GroupDriver()
    abandonedGroup(driver)
    for (let day = 0; day < 29; day++) {
      driver.advance(DAY_MS)
      driver.failOver()
    }
    expect(committed(driver)).toBe(5)
    driver.advance(DAY_MS + 600_000)
    expect(committed(driver)).toBe(-1)
  })

  it('although no coordinator lasts for a check interval, and no sooner', () => {
    const driver = new GroupDriver({ offsetsRetentionMs: 7_200_000 })
    abandonedGroup(driver)
    const afterMinutes = (minutes: number): number => {
      for (let minute = 0; minute < minutes; minute++) {
        driver.failOver()
        driver.advance(60_000)
      }
      return committed(driver)
    }
    expect([afterMinutes(120), afterMinutes(1), driver.core.store.bytes]).toEqual([5, -1, 0])
  })

  it('since its commit, in a group that never had members', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    driver.advance(20 * DAY_MS)
    commit(driver, 2, { partitionIndex: 1 })
    driver.advance(10 * DAY_MS + 600_000)
    expect([committed(driver), committed(driver, 'g', 't', 1)]).toEqual([-1, 2])
  })

  it('at its own time if the client gave one (OffsetCommit 2 to 4)', () => {
    const driver = new GroupDriver()
    commit(driver, 1, { version: 4, retentionTimeMs: 2 * DAY_MS })
    commit(driver, 2, { partitionIndex: 1 })
    checkCore(driver.core, driver.log)
    driver.failOver()
    driver.advance(2 * DAY_MS + 600_000)
    expect([committed(driver), committed(driver, 'g', 't', 1)]).toEqual([-1, 2])
  })

  it('never if the client asked for the longest time that there is', () => {
    const driver = new GroupDriver()
    commit(driver, 1, { version: 4, retentionTimeMs: Number.MAX_SAFE_INTEGER })
    driver.advance(1000 * DAY_MS)
    expect(committed(driver)).toBe(1)
  })

  it('in a group with members only for topics that none of them subscribes to', () => {
    const driver = new GroupDriver({ offsetsRetentionMs: DAY_MS })
    commit(driver, 1, { topic: 'u' })
    const { memberIds, generationId } = stableGroup(driver, 1, { sessionTimeoutMs: 1_800_000 })
    commit(driver, 2, { memberId: memberIds[0]!, generationId })
    for (let passed = 0; passed < 2 * DAY_MS; passed += 600_000) {
      driver.advance(600_000)
      heartbeat(driver, memberIds[0]!, generationId)
    }
    expect([committed(driver), committed(driver, 'g', 'u')]).toEqual([2, -1])
  })
})

describe('no offset expires', () => {
  it('by a jump of the clock that is set right within an hour', () => {
    const driver = new GroupDriver()
    abandonedGroup(driver)
    driver.wallMs += 1000 * DAY_MS
    driver.failOver()
    driver.advance(3_500_000)
    driver.wallMs -= 1000 * DAY_MS
    driver.advance(DAY_MS)
    expect(committed(driver)).toBe(5)
  })

  it('when the last member of a long stable group times out at the moment of a check', () => {
    const driver = new GroupDriver({ offsetsRetentionMs: 60_000 })
    const { memberIds, generationId } = stableGroup(driver, 1, { sessionTimeoutMs: 600_000 })
    commit(driver, 5, { memberId: memberIds[0]!, generationId })
    driver.advance(600_000)
    expect([describeGroup(driver).groupState, committed(driver)]).toEqual(['Empty', 5])
  })

  it('while the group rebalances', () => {
    const driver = new GroupDriver({ offsetsRetentionMs: 600_000, offsetsRetentionCheckIntervalMs: 60_000 })
    const options = { sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 1_800_000 }
    const { memberIds, generationId } = stableGroup(driver, 2, options)
    commit(driver, 5, { memberId: memberIds[0]!, generationId })
    driver.ask('LeaveGroup', { groupId: 'g', members: [{ memberId: memberIds[0]! }] })
    driver.advance(1_700_000)
    expect(describeGroup(driver).groupState).toBe('PreparingRebalance')
    expect(committed(driver)).toBe(5)
  })
})

describe('with a retention of ten seconds, checked each second,', () => {
  const brief = () => new GroupDriver({ offsetsRetentionMs: 10_000, offsetsRetentionCheckIntervalMs: 1000 })

  function expectToStayFor(driver: GroupDriver, ms: number, topic = 't'): void {
    driver.advance(ms - 1)
    expect(committed(driver, 'g', topic)).not.toBe(-1)
    driver.advance(1)
    expect(committed(driver, 'g', topic)).toBe(-1)
  }

  it('an old offset stays that long after the last member has left, even if the clock jumps', () => {
    const driver = brief()
    commit(driver, 1)
    stableGroup(driver, 1)
    driver.advance(30_000)
    driver.wallMs += DAY_MS
    expectToStayFor(driver, 10_000)
  })

  it('a client that only asks for a member id keeps the group, but not its offsets', () => {
    const driver = brief()
    abandonedGroup(driver)
    join(driver)
    expectToStayFor(driver, 10_000)
    expect(describeGroup(driver).groupState).toBe('Empty')
  })

  it.each([false, true])(
    'an unsubscribed offset stays that long in a stable group (failover: %s)',
    (failsOver) => {
      const driver = brief()
      commit(driver, 1, { topic: 'u' })
      driver.advance(5000)
      stableGroup(driver, 1)
      if (failsOver) driver.failOver()
      expectToStayFor(driver, 10_000, 'u')
    },
  )

  it.each([
    ['is no consumer', { protocolType: 'connect' }],
    ['has an unreadable subscription', { protocols: [{ name: 'range', metadata: Buffer.from('?') }] }],
  ])('no offset expires while a member %s', (_, options) => {
    const driver = brief()
    commit(driver, 1, { topic: 'u' })
    const { memberId } = join(driver, { ...options, version: 3 }).response!
    driver.ask('SyncGroup', { groupId: 'g', generationId: 1, memberId, assignments: [] }, 3)
    driver.advance(29_000)
    expect([describeGroup(driver).groupState, committed(driver, 'g', 'u')]).toEqual(['Stable', 1])
  })

  it('a group keeps its record as long as it has an offset', () => {
    const driver = brief()
    abandonedGroup(driver)
    commit(driver, 1, { topic: 'u', version: 4, retentionTimeMs: 20_000 })
    expectToStayFor(driver, 10_000)
    expect(describeGroup(driver).protocolType).toBe('consumer')
    expectToStayFor(driver, 10_000, 'u')
  })

  it('an open transaction does not save the offsets of other partitions', () => {
    const driver = brief()
    commit(driver, 1)
    txnCommit(driver, 1, { partitionIndex: 1 })
    expectToStayFor(driver, 10_000)
  })

  it('an expiry that the log refuses is repeated at the next check, and no earlier', () => {
    const driver = brief()
    commit(driver, 1)
    driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    driver.advance(10_000)
    driver.appendError = null
    driver.step({ kind: 'timer' })
    expectToStayFor(driver, 1000)
  })

  it('a check lets other work run after 10,000 offsets', () => {
    const driver = new GroupDriver(brief().config, topicsNamed(['t']))
    commit(driver, 1, { groupId: 'large', version: 4, retentionTimeMs: DAY_MS })
    const offsets = driver.core.store.get('large')!.offsets.get('t') as Map<number, unknown>
    commit(driver, 1)
    driver.advance(9000)
    for (let partition = 1; partition < 9999; partition++) offsets.set(partition, offsets.get(0))
    expectToStayFor(driver, 1010)
  })
})

it('an offset that is committed after the last member has left gets a whole retention', () => {
  const driver = new GroupDriver({ offsetsRetentionMs: DAY_MS })
  abandonedGroup(driver)
  driver.advance(DAY_MS / 2)
  commit(driver, 6)
  driver.advance(DAY_MS - 1)
  expect(committed(driver)).toBe(6)
  driver.advance(1)
  expect(committed(driver)).toBe(-1)
})

it('not even an unsubscribed offset expires during a long rebalance', () => {
  const driver = new GroupDriver({ offsetsRetentionMs: 10_000, offsetsRetentionCheckIntervalMs: 1000 })
  commit(driver, 1, { topic: 'u' })
  joinWithId(driver)
  driver.advance(29_000)
  expect(committed(driver, 'g', 'u')).toBe(1)
})
