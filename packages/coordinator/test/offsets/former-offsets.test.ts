/** Where Millrace's members continue in a partition that has no committed offset. */
import { describe, expect, it } from 'vitest'
import { DAY_MS, GroupDriver, topicsNamed } from '../group-driver.ts'
import { commit, committed, txnCommit } from '../members.ts'
import { checkCore } from '../random/check-core.ts'

const EXPIRY_MS = 30 * DAY_MS + 600_000

function starts(driver: GroupDriver, groupId = 'g'): number[] {
  const topics = [{ name: 't', partitionIndexes: [0, 1, 4] }]
  const { groups } = driver.ask('OffsetFetch', { groups: [{ groupId, topics }], includeUncommitted: true })
  return groups[0]!.topics[0]!.partitions.map(({ committedOffset }) => committedOffset)
}

/** The topic has had four partitions, and has five now. */
function expired(config = {}): GroupDriver {
  const driver = new GroupDriver(config)
  commit(driver, 5)
  driver.step({ kind: 'metadata', topics: (driver.topics = topicsNamed(['t'], 0, 5)) })
  driver.advance(EXPIRY_MS)
  return driver
}

describe('an expired offset', () => {
  it('is hidden from other clients, and survives a failover', () => {
    const driver = expired()
    checkCore(driver.core, driver.log)
    driver.failOver()
    expect([committed(driver), starts(driver)]).toEqual([-1, [5, -1, 0]])
  })

  it('is listed if a member asks for all topics', () => {
    const request = { groups: [{ groupId: 'g', topics: null }], includeUncommitted: true }
    expect(expired().ask('OffsetFetch', request).groups[0]!.topics).toMatchObject([
      { name: 't', partitions: [{ committedOffset: 5, isUncommitted: true }] },
    ])
  })

  it('is listed for tools beside the commits of its topic, but not for a later topic', () => {
    const request = { groups: [{ groupId: 'g', topics: null }], includeExpired: true }
    const view = (driver: GroupDriver) => [
      driver.ask('ListGroups', { includeExpired: true }).groups.map(({ groupState }) => groupState),
      driver
        .ask('OffsetFetch', request)
        .groups[0]!.topics.map(({ partitions }) => partitions.map((each) => each.committedOffset)),
    ]
    const driver = expired()
    expect(view(driver)).toEqual([['Expired'], [[5]]])
    commit(driver, 2, { partitionIndex: 1 })
    expect(view(driver)).toEqual([['Empty'], [[2, 5]]])
    const recreated = expired()
    recreated.step({ kind: 'metadata', topics: topicsNamed(['t'], 1, 5) })
    expect(view(recreated)).toEqual([[], []])
  })

  it('gives way to a commit', () => {
    const driver = expired()
    commit(driver, 2)
    expect(starts(driver)).toEqual([2, -1, 0])
    driver.advance(600_000)
    expect(driver.core.store.former.bytes).toBe(0)
  })

  it.each([
    ['DeleteGroups', { groupsNames: ['g'] }],
    ['OffsetDelete', { groupId: 'g', topics: [{ name: 't', partitions: [{ partitionIndex: 0 }] }] }],
  ] as const)('is forgotten after %s', (api, request) => {
    const driver = expired()
    driver.ask(api, request)
    expect([starts(driver), driver.core.store.former.bytes]).toEqual([[-1, -1, -1], 0])
  })

  it('is forgotten if the operator has chosen the retention', () => {
    expect(starts(expired({ keepsExpiredOffsets: false }))).toEqual([-1, -1, -1])
  })

  it('does not apply to a later topic of the same name', () => {
    const driver = expired()
    driver.step({ kind: 'metadata', topics: topicsNamed(['t'], 1, 5) })
    expect(starts(driver)).toEqual([0, 0, 0])
  })

  it('is rewound to the end of a partition that a restored backup has in an earlier state', () => {
    const driver = expired()
    Object.assign(driver.topics.byName('t')!.partitions, [{ head: { staleEndOffset: 3 } }])
    driver.isRestored = true
    driver.failOver()
    expect([committed(driver), starts(driver)]).toEqual([-1, [3, -1, 0]])
  })

  it('makes room for those of later groups', () => {
    const driver = expired({ stateBytesMax: 160_000 })
    for (let group = 0; group < 50; group++) commit(driver, 1, { groupId: `throwaway-${group}` })
    driver.advance(EXPIRY_MS + 600_000)
    expect(driver.core.store.former.bytes).toBeLessThanOrEqual(10_000)
    expect([starts(driver)[0], starts(driver, 'throwaway-49')[0]]).toEqual([-1, 1])
  })
})

it('an added partition starts at 0, however the other partitions are committed later', () => {
  const driver = new GroupDriver()
  commit(driver, 5)
  driver.step({ kind: 'metadata', topics: topicsNamed(['t'], 0, 5) })
  commit(driver, 6)
  txnCommit(driver, 7, { partitionIndex: 2 })
  expect(starts(driver)).toEqual([6, -1, 0])
  expect(starts(driver, 'new')).toEqual([-1, -1, -1])
})

it('every partition of a recreated topic starts at 0, until it has its own commit', () => {
  const driver = new GroupDriver()
  commit(driver, 5, { partitionIndex: 1 })
  driver.step({ kind: 'metadata', topics: topicsNamed(['t'], 1, 5) })
  expect(starts(driver)).toEqual([0, 0, 0])
  commit(driver, 3)
  driver.advance(600_000)
  expect([starts(driver), driver.core.store.former.bytes]).toEqual([[3, 0, 0], 0])
})
