/** Deletions that are too large for one turn. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { Tombstones } from '../../src/offsets/tombstones.ts'
import { DAY_MS, GroupDriver, topicsNamed } from '../group-driver.ts'
import { commit, committed, txnCommit } from '../members.ts'

const RETRY = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
const groupId = 'g'.repeat(32_000)
/** With this group id, one turn takes 131 tombstones. */
const COUNT = 134
const partitions = Array.from({ length: COUNT }, (_, partitionIndex) => ({
  partitionIndex,
  committedOffset: 1 as never,
  committedMetadata: '',
}))
const topics = [{ name: 't', partitions }]
const REPLACED = topicsNamed(['t'], 1, COUNT)

function filled(api: 'OffsetCommit' | 'TxnOffsetCommit', fields = {}): GroupDriver {
  const driver = new GroupDriver({}, topicsNamed(['t'], 0, COUNT))
  driver.checksRecords = false
  driver.ask(
    api,
    { transactionalId: 'x', producerId: 1, producerEpoch: 0, groupId, topics, ...fields } as never,
    4,
  )
  driver.longestAppend = 0
  return driver
}

describe.each(['OffsetCommit', 'TxnOffsetCommit'] as const)('the offsets of %s are all deleted', (api) => {
  it('when OffsetDelete succeeds, and not before', () => {
    const driver = filled(api)
    const erase = () => [driver.ask('OffsetDelete', { groupId, topics }).errorCode, driver.core.store.size]
    expect([...erase(), ...erase()]).toEqual([RETRY, 1, 0, 0])
  })

  it('when DeleteGroups succeeds, and so are the groups that had to wait', () => {
    const driver = filled(api)
    commit(driver, 1)
    const remove = () =>
      driver.ask('DeleteGroups', { groupsNames: [groupId, 'g'] }).results.map(({ errorCode }) => errorCode)
    expect([...remove(), ...remove()]).toEqual([RETRY, RETRY, 0, 0])
    expect(driver.core.bytes).toBe(0)
  })

  it('soon after their topic, with a pause for other work', () => {
    const driver = filled(api)
    driver.step({ kind: 'metadata', topics: topicsNamed([]) })
    driver.step({ kind: 'timer' })
    driver.advance(9)
    expect(driver.core.store.size).toBe(1)
    driver.advance(1)
    expect(driver.core.bytes).toBe(0)
  })
})

it('offsets without a topic id go with their topic, unless they were committed after its deletion', () => {
  const retained = { retentionTimeMs: DAY_MS }
  const driver = filled('OffsetCommit', retained)
  driver.advance(1)
  driver.step({ kind: 'metadata', topics: REPLACED })
  commit(driver, 7, { version: 4, ...retained })
  driver.advance(100)
  expect([...driver.core.store.records()]).toMatchObject([{ type: 'FormerOffset' }, { value: { offset: 7 } }])
})

it('a deletion that the log refuses is left to the next check of the retention', () => {
  const driver = filled('OffsetCommit')
  driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
  driver.step({ kind: 'metadata', topics: REPLACED })
  driver.appendError = null
  driver.advance(3_599_999)
  expect([driver.core.store.size, committed(driver, groupId)]).toEqual([1, -1])
  driver.advance(11)
  expect(driver.core.store.size).toBe(0)
})

it('a change of other topics deletes no offset, not even one without a topic id', () => {
  const driver = new GroupDriver()
  commit(driver, 1, { version: 4, retentionTimeMs: DAY_MS })
  txnCommit(driver, 2, { partitionIndex: 1 })
  commit(driver, 1, { topic: 'u' })
  txnCommit(driver, 2, { topic: 'u' })
  driver.step({ kind: 'metadata', topics: topicsNamed(['t']) })
  expect(driver.log.slice(4)).toMatchObject([
    { record: { type: 'FormerOffset', key: { topic: 'u' } } },
    { record: { key: { topic: 'u' }, value: null } },
  ])
})

it('a new leader deletes the offsets of a former topic as soon as it hears of the new one', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  driver.topics = topicsNamed([])
  driver.failOver()
  driver.step({ kind: 'metadata', topics: REPLACED })
  expect(driver.core.store.size).toBe(0)
})

it('DeleteGroups writes one tombstone for a partition with a committed and a pending offset', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  txnCommit(driver, 2)
  driver.ask('DeleteGroups', { groupsNames: ['g'] })
  expect([driver.log.length, driver.core.bytes]).toEqual([3, 0])
})

it.each([
  ['topic', (all: Tombstones, name: string) => all.addOffset('', name, 0)],
  [
    'group',
    (all: Tombstones, name: string) =>
      all.addGroup({ groupId: name, metadata: {}, offsets: [] } as never, { keysOf: () => [] } as never),
  ],
])('one turn takes 4 MiB of tombstones with a long %s name', (_, add) => {
  const tombstones = new Tombstones()
  const name = 'n'.repeat(2 ** 20 - 100)
  expect(Array.from({ length: 5 }, () => add(tombstones, name))).toEqual([true, true, true, true, false])
  expect(tombstones.records).toHaveLength(4)
})
