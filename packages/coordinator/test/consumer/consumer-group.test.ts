/** Time, faults and limits in groups of the consumer protocol. test/oracle compares the plain answers with Kafka's. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { DAY_MS, GroupDriver, topicsNamed } from '../group-driver.ts'
import { commit, committed, txnCommit } from '../members.ts'
import { described, Member, memberIds, settle } from './consumers.ts'

const REFUSED = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }

function pair(fieldsOfA = {}) {
  const driver = new GroupDriver()
  const [a, b] = settle(new Member(driver, 'a', fieldsOfA), new Member(driver, 'b'))
  return { driver, a, b }
}

/** Member a has been told to give up two partitions, and b waits for them. */
function handover() {
  const driver = new GroupDriver()
  const [a, b] = [new Member(driver, 'a'), new Member(driver, 'b')]
  a.beat()
  b.beat()
  a.send()
  return { driver, a, b }
}

function changeTopics(driver, topics) {
  driver.topics = topics
  driver.step({ kind: 'metadata', topics })
}

describe('a handover', () => {
  it('removes an owner that has not let go at its rebalance timeout', () => {
    const { driver } = handover()
    const memberIds = () => [...driver.core.store.get('g')!.consumer!.members.keys()]
    driver.advance(19_999)
    expect(memberIds()).toEqual(['a', 'b'])
    driver.advance(1)
    expect(memberIds()).toEqual(['b'])
  })

  it('repeats a lost assignment once on a new connection, even for a heartbeat without fields', () => {
    const { driver, a, b } = handover()
    const told = ({ memberId, epoch }: Member, connectionId: number) =>
      driver.ask('ConsumerGroupHeartbeat', { groupId: 'g', memberId, memberEpoch: epoch }, 1, {
        connectionId,
      }).assignment?.topicPartitions[0].partitions
    expect([told(a, 7), told(a, 7)]).toEqual([[0, 1], undefined])
    settle(a)
    b.send()
    expect([told(b, 8), told(b, 8)]).toEqual([[2, 3], undefined])
  })

  it('waits until the owner has let go, and says so', () => {
    const { driver, a, b } = handover()
    driver.advance(700)
    a.beat()
    b.beat()
    expect(b.owned).toEqual([])
    const { groupState, members } = described(driver)
    expect([groupState, members.map(({ memberEpoch }) => memberEpoch)]).toEqual(['Reconciling', [1, 2]])
    a.beat()
    b.beat()
    expect([...a.owned, ...b.owned].toSorted((x, y) => x - y)).toEqual([0, 1, 2, 3])
    expect(described(driver).groupState).toBe('Stable')
  })

  it.for([false, true])('removes an owner that never lets go (after a failover: %s)', (failsOver) => {
    const { driver, a, b } = handover()
    if (failsOver) driver.failOver()
    driver.advance(19_999)
    expect(a.send().errorCode).toBe(0)
    driver.advance(1)
    b.beat()
    expect([memberIds(driver), b.owned]).toEqual([['b'], [0, 1, 2, 3]])
  })

  it('is told only once it is committed', () => {
    const { driver, a } = pair()
    driver.commitUpTo(driver.log.length)
    expect(new Member(driver, 'c').send()).toBeNull()
    expect(a.send()).toBeNull()
  })

  it('survives several lost answers in a row', () => {
    const { driver, a } = pair()
    for (const id of ['c', 'd', 'e']) {
      new Member(driver, id, { subscribedTopicNames: ['u'] }).beat()
      expect(a.send().memberEpoch).toBeGreaterThan(a.epoch)
    }
  })

  it('ends well wherever a crash cuts the log', () => {
    const { driver, b } = pair()
    settle(new Member(driver, 'c'), b)
    b.beat({ memberEpoch: -1 })
    for (let length = 0; length <= driver.log.length; length++) {
      const next = new GroupDriver()
      next.log.push(...driver.log.slice(0, length))
      next.failOver()
      const members = settle(...['a', 'b', 'c'].map((id) => new Member(next, id)))
      expect(
        members.flatMap(({ owned }) => owned).toSorted((x, y) => x - y),
        `${length} records`,
      ).toEqual([0, 1, 2, 3])
    }
  })
})

describe('the heartbeat interval', () => {
  it('is shortest for a waiting member, and returns to the configured one', () => {
    const { driver, a, b } = handover()
    expect(b.beat().heartbeatIntervalMs).toBeLessThan(a.beat().heartbeatIntervalMs)
    settle(a, b)
    expect(b.beat().heartbeatIntervalMs).toBeLessThan(1000)
    driver.advance(30_000)
    expect(b.beat().heartbeatIntervalMs).toBe(2000)
  })

  it('fits into the session three times', () => {
    const driver = new GroupDriver({ consumerSessionTimeoutMs: 600 })
    expect(new Member(driver, 'a').beat().heartbeatIntervalMs).toBe(200)
  })
})

describe('a closed connection', () => {
  it('excuses the previous epoch in a heartbeat without fields', () => {
    const { driver, a, b } = pair()
    b.send({ memberEpoch: -1 })
    a.send()
    const ask = (memberEpoch: number, from) =>
      driver.ask('ConsumerGroupHeartbeat', { groupId: 'g', memberId: 'a', memberEpoch }, 1, from)
    expect(ask(a.epoch, a.from).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH)
    expect(ask(a.epoch - 1, { connectionId: 7 }).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH)
    expect(ask(a.epoch, { connectionId: 7 })).toMatchObject({ errorCode: 0, memberEpoch: a.epoch + 1 })
  })

  it('ends a member within four seconds, unless it comes back', () => {
    const { driver, a, b } = pair()
    driver.advance(30_000)
    for (const member of settle(a, b)) driver.close(member.from.connectionId)
    driver.advance(3999)
    expect(b.beat().errorCode).toBe(0)
    driver.advance(1)
    expect(memberIds(driver)).toEqual(['b'])
  })

  it('lets a static member restart at once, without a rebalance', () => {
    const { driver, a } = pair({ instanceId: 'i' })
    const next = new Member(driver, 'next', { instanceId: 'i' })
    expect(next.beat().errorCode).toBe(ErrorCode.UNRELEASED_INSTANCE_ID)
    driver.close(a.from.connectionId)
    driver.advance(20_000)
    next.beat()
    expect([next.epoch, next.owned]).toEqual([a.epoch, a.owned])
    expect(a.beat().errorCode).toBe(ErrorCode.FENCED_INSTANCE_ID)
  })
})

describe('a member that takes the interval as its timeout', () => {
  function hasty() {
    const driver = new GroupDriver()
    const [a, b] = ['a', 'b'].map((id) => new Member(driver, id, {}, { intervalIsTimeout: true }))
    return { driver, a, b }
  }

  it('never gets a short one, and gets a longer one after a timeout', () => {
    const { a, b } = hasty()
    expect([a, b].map((member) => member.beat().heartbeatIntervalMs)).toEqual([2000, 2000])
    Object.assign(b.from, { connectionId: 7 })
    expect(b.beat().heartbeatIntervalMs).toBe(5000)
  })

  it.for([
    { silentMs: 2000, unansweredMs: 0, left: [] },
    { silentMs: 2000, unansweredMs: 200, left: ['a'] },
    { silentMs: 4000, unansweredMs: 0, left: ['a'] },
  ])('keeps its session if it closes after a sign of a timeout: %o', ({ silentMs, unansweredMs, left }) => {
    const { driver, a } = hasty()
    a.beat()
    driver.advance(silentMs)
    a.send()
    driver.close(a.from.connectionId, unansweredMs)
    driver.advance(44_000)
    expect(memberIds(driver)).toEqual(left)
  })
})

it('a refused write changes nothing, and a removal is tried again', () => {
  const { driver } = pair()
  const { bytes } = driver.core
  driver.appendError = REFUSED
  expect(new Member(driver, 'c').beat().errorCode).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  driver.advance(50_000)
  expect([memberIds(driver), driver.core.bytes]).toEqual([['a', 'b'], bytes])
  driver.appendError = null
  driver.advance(1000)
  expect(described(driver).groupState).toBe('Empty')
})

it('a write that is too large names the remedy', () => {
  const driver = new GroupDriver()
  driver.appendError = { errorCode: ErrorCode.MESSAGE_TOO_LARGE, isRefused: true }
  expect(new Member(driver, 'a').beat().errorMessage).toMatch(/max.message.bytes/)
})

it('the wait for a static member counts from when it left', () => {
  const { driver, a } = pair({ instanceId: 'i' })
  driver.advance(20_000)
  a.beat({ memberEpoch: -2 })
  expect(driver.core.live.getNonEmptyGroup('g').stateSinceMonoMs).toBe(driver.monoMs)
})

describe('offsets', () => {
  it('can be committed with an older epoch only for a partition that was held ever since', () => {
    const { driver, a, b } = pair()
    const [kept, gained] = [a.owned[0], b.owned[0]].map((partitionIndex) => ({
      memberId: 'a',
      generationId: 1,
      partitionIndex,
    }))
    b.beat({ memberEpoch: -1 })
    a.beat()
    expect([commit(driver, 5, kept), txnCommit(driver, 6, kept)]).toEqual([0, 0])
    expect(commit(driver, 5, gained)).toBe(ErrorCode.STALE_MEMBER_EPOCH)
    expect(txnCommit(driver, 5, gained)).toBe(ErrorCode.ILLEGAL_GENERATION)
  })

  it('that were set after the last member left get their whole retention', () => {
    const driver = new GroupDriver({ offsetsRetentionMs: DAY_MS })
    const [a] = settle(new Member(driver, 'a'))
    commit(driver, 5, { memberId: 'a', generationId: a.epoch })
    a.beat({ memberEpoch: -1 })
    driver.advance(0.9 * DAY_MS)
    commit(driver, 6)
    driver.advance(0.9 * DAY_MS)
    expect(committed(driver)).toBe(6)
  })

  it('are kept for the retention after the last member has left, and then nothing remains', () => {
    const driver = new GroupDriver({ consumerSessionTimeoutMs: 20 * DAY_MS, offsetsRetentionMs: DAY_MS })
    const [a] = settle(new Member(driver, 'a', { subscribedTopicNames: [], subscribedTopicRegex: 't.*' }))
    commit(driver, 5, { memberId: 'a', generationId: a.epoch })
    driver.advance(3 * DAY_MS)
    a.beat({ memberEpoch: -1 })
    expect([driver.core.live.bytes, driver.core.live.deadlines.size]).toEqual([0, 0])
    driver.failOver()
    driver.advance(0.9 * DAY_MS)
    expect(committed(driver)).toBe(5)
    driver.advance(0.2 * DAY_MS)
    expect([committed(driver), driver.core.bytes]).toEqual([-1, 0])
  })
})

describe('topics', () => {
  it('that grew while no coordinator ran are assigned', () => {
    const { driver, a, b } = pair()
    driver.topics = topicsNamed(['t'], 0, 6)
    driver.failOver()
    expect(settle(a, b).map(({ owned }) => owned.length)).toEqual([3, 3])
  })

  it('that nobody subscribes to cause no write', () => {
    const { driver, a } = pair()
    const { length } = driver.log
    changeTopics(driver, topicsNamed(['t', 'v']))
    a.beat()
    expect(driver.log).toHaveLength(length)
  })

  it('that a new member names come one heartbeat before those of a new pattern', () => {
    const driver = new GroupDriver({}, topicsNamed(['t', 'u']))
    const a = new Member(driver, 'a', { subscribedTopicRegex: 'u' })
    const first = a.beat()
    expect([first.assignment.topicPartitions.length, first.heartbeatIntervalMs]).toEqual([1, 50])
    expect(a.beat().assignment.topicPartitions).toHaveLength(2)
    // A member that changes its pattern keeps what still matches.
    const changed = a.beat({ subscribedTopicNames: ['t'], subscribedTopicRegex: 'u+', rebalanceTimeoutMs: 1 })
    expect(changed.assignment.topicPartitions).toHaveLength(2)
  })

  it('that match a pattern go only to the members that may describe them', () => {
    const driver = new GroupDriver({}, topicsNamed(['u']))
    const fields = { subscribedTopicNames: [], subscribedTopicRegex: 't' }
    const topicAccess = { key: 'denied', mayDescribe: () => topicAccess.key === 'allowed' }
    const [a, b] = settle(new Member(driver, 'a', fields), new Member(driver, 'b', fields, { topicAccess }))
    changeTopics(driver, topicsNamed(['t', 'u']))
    a.beat()
    expect(b.beat().assignment.topicPartitions).toEqual([])
    expect(settle(a, b).map(({ owned }) => owned.length)).toEqual([4, 0])
    topicAccess.key = 'allowed'
    expect(settle(a, b).map(({ owned }) => owned.length)).toEqual([2, 2])
  })
})

describe('limits', () => {
  it('refuse new groups first, then new members, and let a running group take up new partitions', () => {
    const { driver, a, b } = pair()
    driver.budgetFill = 1
    expect(new Member(driver, 'x', { groupId: 'new' }).beat().errorCode).toBe(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
    )
    const [c] = settle(new Member(driver, 'c'))
    driver.budgetFill = 1.25
    expect(new Member(driver, 'd').beat().errorMessage).toMatch(/no memory left/)
    changeTopics(driver, topicsNamed(['t'], 0, 6))
    expect(settle(a, b, c).map(({ owned }) => owned.length)).toEqual([2, 2, 2])
  })

  it('put a target off for five seconds at most', () => {
    const driver = new GroupDriver({}, topicsNamed(['t'], 0, 1000))
    for (let i = 0; i <= 50; i++) {
      expect(new Member(driver, `m${i}`).beat().memberEpoch).toBe(i < 50 ? 1 : 51)
      driver.advance(100)
    }
  })

  it('keep the records of a large group in proportion to its members', () => {
    const driver = new GroupDriver({}, topicsNamed(['t'], 0, 2000))
    const members = Array.from({ length: 200 }, (_, i) => new Member(driver, `m${i}`))
    for (const member of members) {
      member.beat()
      driver.advance(20)
    }
    driver.advance(1000)
    expect(new Set(settle(...members).map(({ owned }) => owned.length))).toEqual(new Set([10]))
    expect(driver.log.length).toBeLessThan(7 * members.length)
  })
})
