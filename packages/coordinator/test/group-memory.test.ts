/** Whatever one principal makes its groups hold, the groups of the others keep working. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { Member } from './consumer/consumers.ts'
import { GroupDriver, topicsNamed } from './group-driver.ts'
import { commit, join, sync, txnCommit } from './members.ts'
import { checkCore } from './random/check-core.ts'
import { acknowledgedBatches, alter, changeTopics, read, Worker, write } from './share/workers.ts'

const LIMIT_BYTES = 200_000
const [BLOG, SHOP, NEWCOMER] = ['User:blog', 'User:shop', 'User:newcomer']
const LONG = 'x'.repeat(1000)
const PARTITIONS = 100

/** Repeats `take` until a limit has rejected the principal. */
function untilRejected(driver: GroupDriver, take: (i: number) => unknown): void {
  driver.rejected.clear()
  for (let i = 0; driver.rejected.size === 0; i++) {
    expect(i, 'requests without a limit').toBeLessThan(5000)
    take(i)
  }
}

function range(bytes: number) {
  return { protocols: [{ name: 'range', metadata: Buffer.alloc(bytes) }] }
}

/** A static member needs no second request, and has its group's assignment at once. */
function startStatic(driver: GroupDriver, groupId: string, options = {}, assignment = ''): number {
  const from = { groupId, groupInstanceId: 'one', sessionTimeoutMs: 600_000, ...range(0), ...options }
  const { errorCode, memberId, generationId } = join(driver, from).response!
  return (
    errorCode || sync(driver, memberId, generationId, { [memberId]: assignment }, from).response!.errorCode
  )
}

function fillOffsets(driver: GroupDriver, metadata = ''): void {
  const place = (i: number) => ({
    groupId: `blog-${Math.floor(i / PARTITIONS)}`,
    partitionIndex: i % PARTITIONS,
  })
  untilRejected(driver, (i) => commit(driver, 1, { ...place(i), metadata }))
}

const FILLS: Record<string, (driver: GroupDriver) => void> = {
  groups: (driver) => untilRejected(driver, (i) => commit(driver, 1, { groupId: `${driver.principal}${i}` })),
  'offsets with their own retention time': (driver) =>
    untilRejected(driver, (i) =>
      commit(driver, 1, { groupId: LONG + i, version: 4, retentionTimeMs: 2 ** 40 }),
    ),
  'commit metadata that grows': (driver) => {
    fillOffsets(driver)
    fillOffsets(driver, 'm'.repeat(64))
  },
  'pending offsets': (driver) =>
    untilRejected(driver, (i) => txnCommit(driver, 1, { groupId: LONG + i, producerId: 10 + i })),
  'unused member ids': (driver) =>
    untilRejected(driver, () => join(driver, { groupId: 'blog', clientId: LONG })),
  'classic members': (driver) => untilRejected(driver, (i) => startStatic(driver, `blog${i}`, range(2000))),
  'one huge member': (driver) => void startStatic(driver, 'blog', range(LIMIT_BYTES * 5)),
  'one huge assignment': (driver) => void startStatic(driver, 'blog', {}, 'a'.repeat(LIMIT_BYTES * 5)),
  'members that grow when they restart': (driver) => {
    untilRejected(driver, (i) => startStatic(driver, `blog${i}`))
    for (let i = 0; i < 100; i++)
      startStatic(driver, `blog${i}`, { ...range(3000), clientId: LONG.repeat(5) })
  },
  'groups that their members have left': (driver) =>
    untilRejected(driver, (i) => {
      const groupId = LONG + i
      const { memberId } = join(driver, { groupId, version: 3, protocolType: 'p'.repeat(128) }).response!
      join(driver, { groupId, protocolType: 'p'.repeat(128) })
      driver.ask('LeaveGroup', { groupId, members: [{ memberId }] })
    }),
  subscriptions: (driver) =>
    untilRejected(driver, (i) =>
      new Member(driver, `${i}`, { groupId: 'blog', subscribedTopicNames: [LONG] }).beat(),
    ),
  patterns: (driver) =>
    untilRejected(driver, (i) =>
      new Member(driver, `${i}`, {
        groupId: 'blog',
        subscribedTopicNames: [],
        subscribedTopicRegex: `a{100}${i}`,
      }).beat(),
    ),
  'share groups': (driver) =>
    untilRejected(driver, (i) => new Worker(driver, 'a').send({ groupId: `blog${i}` })),
  'assignments that follow the joins': (driver) => {
    const members: Member[] = []
    untilRejected(driver, (i) => {
      members.push(new Member(driver, `${i}`, { groupId: 'blog', subscribedTopicNames: ['t'] }))
      members[i]!.beat()
    })
    for (let round = 0; round < 3; round++) for (const member of members) member.beat()
  },
  'new partitions of its topic': (driver) => {
    const worker = new Worker(driver, 'a', ['u'])
    worker.heartbeat({ groupId: 'blog' })
    const { topics } = driver
    const grown = topics.byName('u')!.partitions as { length: number }
    untilRejected(driver, () => {
      grown.length += 5
      driver.step({ kind: 'metadata', topics: { ...topics } })
      worker.heartbeat({ groupId: 'blog' })
    })
  },
}

function limitedDriver(limit: 'partition' | 'shard'): GroupDriver {
  const topics = topicsNamed(['t', 'u', 'small'], 0, PARTITIONS)
  Object.assign(topics.byName('small')!.partitions, { length: 1 })
  const driver = new GroupDriver(limit === 'partition' ? { stateBytesMax: LIMIT_BYTES } : {}, topics)
  if (limit === 'shard') driver.budgetBytes = LIMIT_BYTES
  return driver
}

/** The shop has a tenth of the memory, in offsets and in a group of each type. */
function openShop(driver: GroupDriver): void {
  driver.principal = SHOP
  for (let partitionIndex = 0; partitionIndex < 50; partitionIndex++)
    commit(driver, 1, { groupId: 'shop', partitionIndex })
  expect(startGroups(driver, 'shop', 'first')).toEqual([0, 0, 0])
}

function startGroups(driver: GroupDriver, prefix: string, memberId: string): number[] {
  return [
    startStatic(driver, `${prefix}-classic`, { clientId: memberId }),
    new Member(driver, memberId, { groupId: `${prefix}-consumer`, subscribedTopicNames: ['small'] }).beat()
      .errorCode,
    new Worker(driver, memberId, ['small']).heartbeat({ groupId: `${prefix}-share` }).errorCode,
  ]
}

function expectOthersToWork(driver: GroupDriver): void {
  driver.rejected.clear()
  driver.principal = NEWCOMER
  expect([commit(driver, 1, { groupId: 'new' }), startStatic(driver, 'new-classic')]).toEqual([0, 0])
  driver.principal = SHOP
  expect(commit(driver, 2, { groupId: 'shop', metadata: 'm'.repeat(64) }), 'longer metadata').toBe(0)
  expect(commit(driver, 2, { groupId: 'shop', partitionIndex: 50 }), 'a new partition').toBe(0)
  expect(txnCommit(driver, 3, { groupId: 'shop' }), 'a transaction').toBe(0)
  expect(startGroups(driver, 'shop', 'second'), 'a deploy').toEqual([0, 0, 0])
  expect([...driver.rejected]).toEqual([])
  checkCore(driver.core, driver.log)
}

describe.each(['partition', 'shard'] as const)("a principal that fills the %s's memory", (limit) => {
  it.each(Object.keys(FILLS))('with %s stops nobody else, even if it goes on after a failover', (name) => {
    const driver = limitedDriver(limit)
    openShop(driver)
    driver.principal = BLOG
    for (const interrupt of [() => driver.failOver(), () => {}]) {
      FILLS[name]!(driver)
      expect([...driver.rejected]).toEqual([BLOG])
      driver.advance(0)
      interrupt()
    }
    expect(driver.core.bytes).toBeLessThan(1.41 * LIMIT_BYTES)
    expectOthersToWork(driver)
  })

  it('far beyond the limit, while it is alone, leaves the whole reserve to those who come later', () => {
    const driver = limitedDriver(limit)
    driver.principal = BLOG
    expect(join(driver, { version: 3, ...range(LIMIT_BYTES * 5) }).response!.errorCode).toBe(0)
    driver.principal = NEWCOMER
    expect(startGroups(driver, 'new', 'first')).toEqual([0, 0, 0])
  })

  it('and a second that does the same leave room for a third', () => {
    const driver = limitedDriver(limit)
    for (const principal of [BLOG, 'User:second']) {
      driver.principal = principal
      FILLS['groups']!(driver)
    }
    driver.principal = NEWCOMER
    expect(startGroups(driver, 'new', 'first')).toEqual([0, 0, 0])
  })

  it('gets exactly as much as a client without authentication', () => {
    const [anonymous, blog] = [limitedDriver(limit), Object.assign(limitedDriver(limit), { principal: BLOG })]
    for (const driver of [anonymous, blog]) fillOffsets(driver)
    expect(blog.core.bytes).toBe(anonymous.core.bytes)
    expect(blog.core.bytes).toBeGreaterThanOrEqual(LIMIT_BYTES)
    expect(blog.core.bytes).toBeLessThan(LIMIT_BYTES + 1000)
  })
})

describe("a group's owner", () => {
  const ownerRecords = ({ log }: GroupDriver) =>
    log.flatMap((entry) =>
      'record' in entry && entry.record.type === 'GroupOwner' ? [entry.record.value] : [],
    )

  function as(driver: GroupDriver, principal: string, act: () => unknown): string {
    driver.principal = principal
    act()
    driver.advance(0)
    return driver.core.store.owners.ownerOf('g')
  }

  it('is the last principal that made it grow, and has a record while the group exists', () => {
    const driver = new GroupDriver()
    expect([
      as(driver, 'User:ANONYMOUS', () => commit(driver, 1)),
      as(driver, SHOP, () => commit(driver, 2)),
      as(driver, SHOP, () => commit(driver, 1, { partitionIndex: 1 })),
      as(driver, SHOP, () => commit(driver, 1, { partitionIndex: 2 })),
      as(driver, BLOG, () => txnCommit(driver, 3)),
    ]).toEqual(['User:ANONYMOUS', 'User:ANONYMOUS', SHOP, SHOP, BLOG])
    as(driver, SHOP, () => driver.ask('DeleteGroups', { groupsNames: ['g'] }))
    expect(ownerRecords(driver)).toEqual([{ principal: SHOP }, { principal: BLOG }, null])
  })

  it('is not the broker that stores the state of a share-partition', () => {
    const driver = new GroupDriver()
    as(driver, SHOP, () => alter(driver, 0))
    const { stateEpoch } = read(driver)
    const state = { stateEpoch, sequence: 1, startOffset: 0, stateBatches: acknowledgedBatches(1, 500) }
    expect(as(driver, 'User:node', () => expect(write(driver, state)).toBe(0))).toBe(SHOP)
  })

  it('is written again if the write is rejected', () => {
    const driver = Object.assign(new GroupDriver(), { principal: SHOP })
    commit(driver, 1)
    driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    driver.advance(1500)
    driver.appendError = null
    driver.advance(500)
    expect(ownerRecords(driver)).toEqual([{ principal: SHOP }])
  })

  it('is deleted if an older release has deleted only the group, or if the group goes with its topic', () => {
    const removals = [
      (driver: GroupDriver) => driver.failOver(driver.log.slice(1)),
      (driver: GroupDriver) => changeTopics(driver, []),
    ]
    for (const remove of removals) {
      const driver = new GroupDriver()
      as(driver, SHOP, () => commit(driver, 1))
      as(driver, SHOP, () => remove(driver))
      expect([ownerRecords(driver).at(-1), driver.core.store.size]).toEqual([null, 0])
      driver.ask('DeleteGroups', { groupsNames: ['g'] })
      expect(driver.timerAtMonoMs).toBeNull()
    }
  })
})

it("a principal's unused member ids displace its own, and not another's", () => {
  const driver = Object.assign(new GroupDriver(), { principal: SHOP })
  const { memberId } = join(driver).response!
  driver.principal = BLOG
  for (let i = 0; i < 10_001; i++) join(driver, { groupId: 'blog', connectionId: 10 + (i % 11) })
  expect(driver.core.live!.pendingMemberCount).toBe(10_000)
  expect(join(driver, { memberId }).response!.errorCode).toBe(0)
})

it('a protocol type has at most 128 characters', () => {
  const errorOf = (length: number) =>
    join(new GroupDriver(), { protocolType: 'p'.repeat(length) }).response!.errorCode
  expect([128, 129].map(errorOf)).toEqual([
    ErrorCode.MEMBER_ID_REQUIRED,
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  ])
})
