/** What one member asks for must not stall the others, or take memory and time without a limit. */
import { seededRng } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { GroupDriver, topicsNamed } from '../group-driver.ts'
import { described, Member, memberIds, settle } from './consumers.ts'

/** It takes several heartbeats to match `LONG_NAMES`, and grows meanwhile. */
const SLOW_PATTERN = '.*a.{20}c'
const random = seededRng(1)
const LONG_NAMES = topicsNamed(
  Array.from({ length: 100 }, () => Array.from({ length: 200 }, () => 'ab'[random.below(2)]).join('')),
)

describe('a pattern', () => {
  it.for([SLOW_PATTERN, 'x{1000}'])('does not grow once memory is used up: %s', (subscribedTopicRegex) => {
    const driver = new GroupDriver({}, LONG_NAMES)
    const first = subscribedTopicRegex === SLOW_PATTERN ? SLOW_PATTERN : 'x'.repeat(500)
    const a = new Member(driver, 'a', { subscribedTopicRegex: first })
    a.beat()
    const { bytes } = driver.core
    driver.budgetFill = 1.4
    a.beat({ subscribedTopicRegex })
    expect(driver.core.bytes).toBeLessThanOrEqual(bytes)
  })

  it('that has no memory to finish its search is an error', () => {
    const driver = new GroupDriver({}, LONG_NAMES)
    const a = new Member(driver, 'a', { subscribedTopicRegex: SLOW_PATTERN })
    a.beat()
    driver.budgetFill = 1.4
    expect(a.beat().errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED)
  })

  it('that is refused again and again does not keep the partitions of its member', () => {
    const driver = new GroupDriver()
    const [a, b] = settle(new Member(driver, 'a'), new Member(driver, 'b'))
    for (let round = 0; round < 5; round++) {
      a.beat({ subscribedTopicRegex: '(' })
      driver.advance(10_000)
      b.beat()
    }
    expect([memberIds(driver), b.owned]).toEqual([['b'], [0, 1, 2, 3]])
  })

  it('does not pass its permitted topics on to a member that takes over the instance id', () => {
    const driver = new GroupDriver()
    const fields = { subscribedTopicNames: [], subscribedTopicRegex: 't' }
    const topicAccess = { key: 'denied', mayDescribe: () => false }
    const [a, b] = settle(
      new Member(driver, 'a', { ...fields, instanceId: 'i' }),
      new Member(driver, 'b', fields, { topicAccess }),
    )
    a.beat({ memberEpoch: -2 })
    expect(b.beat({ memberEpoch: 0, instanceId: 'i' }).assignment.topicPartitions).toEqual([])
  })
})

it("the others take over a member's partitions even if memory is used up", () => {
  const driver = new GroupDriver()
  const [a, b] = settle(new Member(driver, 'a'), new Member(driver, 'b'))
  driver.budgetFill = 2
  b.beat({ memberEpoch: -1 })
  expect([a.beat().errorCode, a.owned]).toEqual([0, [0, 1, 2, 3]])
})

describe('the pause between two targets of a large group', () => {
  function paused() {
    const driver = new GroupDriver({}, topicsNamed(['t', 'u'], 0, 1000))
    const a = new Member(driver, 'a')
    a.beat()
    return { driver, a }
  }

  it('holds when a member adds a topic, but not when it drops one that it was to read', () => {
    const { driver, a } = paused()
    a.beat({ subscribedTopicNames: ['t', 'u'] })
    expect(described(driver).groupState).toBe('Assigning')
    a.beat({ subscribedTopicNames: ['u'] })
    expect(a.owned).toEqual([])
  })

  it('holds after a LeaveGroup that removes no member', () => {
    const { driver } = paused()
    driver.ask('LeaveGroup', { groupId: 'g', members: [{ memberId: 'stranger' }] })
    new Member(driver, 'b').beat()
    expect(described(driver).groupState).toBe('Assigning')
  })

  it('also counts the names of topics that do not exist', () => {
    const driver = new GroupDriver()
    const subscribedTopicNames = Array.from({ length: 2000 }, (_, i) => `missing-${i}`)
    for (const id of ['a', 'b']) new Member(driver, id, { subscribedTopicNames }).beat()
    expect(described(driver).groupState).toBe('Assigning')
  })
})
