import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { GroupDriver, topicsNamed } from '../group-driver.ts'
import {
  acknowledgedBatches,
  alter,
  changeTopics,
  joined,
  read,
  sendWrite,
  startOffsets,
  write,
} from './workers.ts'

/** The group is empty, and its leader of epoch 0 has loaded partition 0. */
function loaded() {
  const driver = new GroupDriver()
  alter(driver, 10)
  const { stateEpoch } = read(driver)
  return { driver, stateEpoch, first: { stateEpoch, sequence: 1, startOffset: 20 } }
}

test('the next leader reads what was written, also after a failover of the coordinator', () => {
  const { driver, first } = loaded()
  const stateBatches = [
    { firstOffset: 20, lastOffset: 20, deliveryState: 0, deliveryCount: 32_767 },
    { firstOffset: 21, lastOffset: 300, deliveryState: 2, deliveryCount: 1 },
    { firstOffset: 2 ** 50, lastOffset: 2 ** 50 + 1, deliveryState: 4, deliveryCount: 0 },
  ]
  const state = { ...first, sequence: 2 ** 40, stateBatches, discardedCount: 3 }
  expect(write(driver, state)).toBe(ErrorCode.NONE)
  driver.failOver()
  expect(read(driver, 1)).toEqual({ errorCode: ErrorCode.NONE, ...state, writtenLeaderEpoch: 0 })
  const groups = [{ groupId: 'g', topics: [{ topicName: 't', partitions: [0, 1] }] }]
  expect(driver.ask('DescribeShareGroupOffsets', { groups }).groups[0]!.topics[0]!.partitions).toMatchObject([
    { startOffset: 20, leaderEpoch: 1, deliveryCompleteCount: 282, discardedCount: 3 },
    { startOffset: -1, leaderEpoch: 0, errorCode: ErrorCode.NONE },
  ])
  alter(driver, 5)
  expect(
    driver.ask('DescribeShareGroupOffsets', { groups }).groups[0]!.topics[0]!.partitions[0],
  ).toMatchObject({ startOffset: 5, leaderEpoch: 0, isUnfetched: true })
})

test('a write and its retry succeed only once it is committed, and heartbeats do not wait for it', () => {
  const { driver, first } = loaded()
  const a = joined(driver)
  const { length } = driver.log
  driver.commitUpTo(length)
  const attempts = [sendWrite(driver, first), sendWrite(driver, first)]
  expect(a.heartbeat().errorCode).toBe(ErrorCode.NONE)
  expect(attempts.map(({ response }) => response)).toEqual([null, null])
  driver.commitUpTo(length + 1)
  expect(attempts.map(({ response }) => response?.partitions)).toEqual(Array(2).fill([{ errorCode: 0 }]))
})

test('a late write, or one from a former leader, overwrites nothing', () => {
  const { driver, first } = loaded()
  write(driver, { ...first, sequence: 2, startOffset: 30 })
  expect(write(driver, first)).toBe(ErrorCode.FENCED_STATE_EPOCH)
  expect(write(driver, { ...first, sequence: 2 })).toBe(ErrorCode.FENCED_STATE_EPOCH)
  read(driver, 1)
  driver.failOver()
  expect(write(driver, { ...first, sequence: 3 })).toBe(ErrorCode.FENCED_LEADER_EPOCH)
  expect(read(driver, 0).errorCode).toBe(ErrorCode.FENCED_LEADER_EPOCH)
  expect(startOffsets(driver)).toEqual({ t: [30] })
})

test('a leader is not fenced for ever by an epoch that the metadata has lost', () => {
  const { driver, first } = loaded()
  const setEpoch = (leaderEpoch: number) =>
    Object.assign(driver.topics.byName('t')!.partitions, [{ leaderEpoch }])
  setEpoch(8)
  expect(read(driver, 9).errorCode).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
  expect(read(driver, 7).errorCode).toBe(ErrorCode.FENCED_LEADER_EPOCH)
  write(driver, { ...first, leaderEpoch: 8 })
  setEpoch(3)
  const state = read(driver, 3)
  expect(state).toMatchObject({ errorCode: ErrorCode.NONE, startOffset: 20, writtenLeaderEpoch: 2 })
  expect(write(driver, { ...first, leaderEpoch: 8, sequence: 2 })).toBe(ErrorCode.FENCED_STATE_EPOCH)
  expect(write(driver, { ...state, leaderEpoch: 3, sequence: 2 })).toBe(ErrorCode.NONE)
})

test('a leader can neither undo a reset nor bring back deleted state', () => {
  const { driver, first } = loaded()
  alter(driver, 5)
  expect(write(driver, first)).toBe(ErrorCode.FENCED_STATE_EPOCH)
  const topics = [{ topicName: 't' }, { topicName: 'u' }]
  expect(driver.ask('DeleteShareGroupOffsets', { groupId: 'g', topics }).responses).toMatchObject([
    { errorCode: ErrorCode.NONE },
    { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
  ])
  expect(read(driver).errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  driver.ask('DeleteGroups', { groupsNames: ['g'] })
  expect([read(driver).errorCode, write(driver, first)]).toEqual(Array(2).fill(ErrorCode.GROUP_ID_NOT_FOUND))
  expect(driver.core.store.bytes).toBe(0)
  joined(driver)
  expect(write(driver, first)).toBe(ErrorCode.FENCED_STATE_EPOCH)
})

test('a group with members is neither reset nor deleted', () => {
  const { driver } = loaded()
  joined(driver)
  expect([
    alter(driver, 5).errorCode,
    driver.ask('DeleteShareGroupOffsets', { groupId: 'g', topics: [{ topicName: 't' }] }).errorCode,
    driver.ask('DeleteGroups', { groupsNames: ['g'] }).results[0]!.errorCode,
  ]).toEqual(Array(3).fill(ErrorCode.NON_EMPTY_GROUP))
})

test('a reset of a missing partition, or to a negative offset, creates no group', () => {
  const driver = new GroupDriver()
  const errors = [alter(driver, 0, 4), alter(driver, -2)].map(
    (one) => one.responses[0]!.partitions[0]!.errorCode,
  )
  expect(errors).toEqual([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.INVALID_REQUEST])
  expect(driver.log).toEqual([])
})

test('at the memory limit a state may shrink or stay small, and only its growth waits', () => {
  const { driver, stateEpoch } = loaded()
  let sequence = 0
  const writeBatches = (count: number) =>
    write(driver, {
      stateEpoch,
      sequence: ++sequence,
      startOffset: 20,
      stateBatches: acknowledgedBatches(21, count),
    })
  driver.budgetFill = 1.3
  const { bytes } = driver.core
  expect(writeBatches(1000)).toBe(ErrorCode.NONE)
  expect(driver.core.bytes - bytes).toBeGreaterThan(2500)
  expect(alter(driver, 0, 1).errorCode).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED)
  driver.budgetFill = 2
  expect([1001, 1000, 0, 40, 50].map(writeBatches)).toEqual(
    [false, true, true, true, false].map((fits) =>
      fits ? ErrorCode.NONE : ErrorCode.THROTTLING_QUOTA_EXCEEDED,
    ),
  )
})

test.for([
  ['below the start', acknowledgedBatches(19, 1)],
  ['out of order', acknowledgedBatches(21, 2).toReversed()],
  ['too many', acknowledgedBatches(21, 32_769)],
] as const)('state batches that are %s are rejected', ([, stateBatches]) => {
  const { driver, first } = loaded()
  expect(write(driver, { ...first, stateBatches })).toBe(ErrorCode.INVALID_REQUEST)
})

test('the state of a deleted topic is removed, also if the coordinator missed the deletion', () => {
  const driver = new GroupDriver()
  joined(driver, 'a', ['t', 'u']).leave()
  const topicCount = () =>
    [...driver.core.store.get('g')!.share!.topics.values()].filter(({ states }) => states.size > 0).length
  changeTopics(driver, ['t'])
  expect(topicCount()).toBe(1)
  driver.topics = topicsNamed(['t'], 1)
  driver.failOver()
  driver.advance(3_600_000)
  expect(topicCount()).toBe(1)
  driver.advance(driver.config.offsetsRetentionCheckIntervalMs)
  expect(topicCount()).toBe(0)
})

test.for([
  [15, 15, 0],
  [24, 20, 2],
  [-1, 20, 5],
])(
  'a restore forgets the records beyond a stale end at %i, and the members',
  ([staleEndOffset, startOffset, count]) => {
    const { driver, first } = loaded()
    joined(driver)
    write(driver, { ...first, stateBatches: acknowledgedBatches(21, 5) })
    Object.assign(driver.topics.byName('t')!.partitions, [{ head: { staleEndOffset } }])
    driver.isRestored = true
    driver.failOver()
    expect(read(driver, 100_000)).toMatchObject({ startOffset, stateBatches: acknowledgedBatches(21, count) })
    expect(driver.core.live!.shareGroups.size).toBe(0)
  },
)
