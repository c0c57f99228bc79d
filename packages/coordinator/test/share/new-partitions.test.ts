import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { GroupDriver, topicsNamed } from '../group-driver.ts'
import { alter, changeTopics, joined, listEndOffsets, startOffsets } from './workers.ts'

function underLatest(): GroupDriver {
  const driver = new GroupDriver({}, topicsNamed(['t'], 0, 2))
  driver.offsetReset = 'latest'
  return driver
}

test('a partition is assigned only once its end offset is committed as its start', () => {
  const driver = underLatest()
  const a = joined(driver)
  expect(a.heartbeat().heartbeatIntervalMs).toBe(50)
  expect([a.partitions, driver.tasks.length]).toEqual([[], 1])
  listEndOffsets(driver, [7, undefined])
  a.heartbeat()
  expect(a.partitions).toEqual(['t0'])
  driver.commitUpTo(driver.log.length)
  listEndOffsets(driver, [100, 9])
  const sent = a.send()
  expect(sent.response).toBeNull()
  driver.commitUpTo(Infinity)
  expect(sent.response!.assignment!.topicPartitions[0]!.partitions).toEqual([0, 1])
  expect([startOffsets(driver), driver.tasks]).toEqual([{ t: [7, 9] }, []])
})

test('partitions and topics that are created after the subscription start at their beginning', () => {
  const driver = underLatest()
  const a = joined(driver, 'a', ['t', 'u'])
  listEndOffsets(driver, [7, 9])
  driver.failOver()
  changeTopics(driver, ['t', 'u'], 0, 3)
  a.heartbeat()
  expect(startOffsets(driver)).toEqual({ t: [7, 9, 0], u: [0, 0, 0] })
  a.leave()
  changeTopics(driver, ['t', 'u'], 0, 4)
  a.heartbeat()
  expect(startOffsets(driver)).toEqual({ t: [7, 9, 0, 0], u: [0, 0, 0, 0] })
  changeTopics(driver, ['t'], 1, 1)
  a.heartbeat()
  expect(startOffsets(driver)).toEqual({ t: [0] })
})

test("a reset of one partition leaves the others to the group's config", () => {
  const driver = underLatest()
  alter(driver, 3)
  joined(driver)
  listEndOffsets(driver, [7, 9])
  expect(startOffsets(driver)).toEqual({ t: [3, 9] })
})

test('a late end offset creates nothing in a deleted group', () => {
  const driver = underLatest()
  joined(driver).leave()
  driver.ask('DeleteGroups', { groupsNames: ['g'] })
  listEndOffsets(driver, [7, 9])
  expect(driver.core.store.bytes).toBe(0)
})

test.for(['a member', 'the restore'])('%s gives the group its start in a restored topic', (who) => {
  const driver = underLatest()
  const topicId = driver.topics.byName('t')!.id
  driver.restoredShareOffsets = [
    { topicId, removesMembers: true, offsets: [{ partition: 0, offset: 5, metadata: '' }] },
  ]
  if (who === 'a member') joined(driver)
  const topics = [
    { topicId, partitions: [{ partitionIndex: 0, committedOffset: 5, committedMetadata: null }] },
  ]
  const response = driver.ask('OffsetCommit', { groupId: 'g', isRestore: true, topics }, 10)
  expect(response.topics[0]!.partitions[0]!.errorCode).toBe(ErrorCode.NONE)
  driver.restoredShareOffsets = []
  joined(driver)
  expect(startOffsets(driver)).toEqual({ t: [5, 0] })
})

test('a partition that is added while there is no memory for new members stops no member', () => {
  const driver = underLatest()
  const a = joined(driver)
  listEndOffsets(driver, [7, 9])
  driver.budgetFill = 1.3
  changeTopics(driver, ['t'], 0, 3)
  expect(a.heartbeat().errorCode).toBe(ErrorCode.NONE)
  expect(a.partitions).toEqual(['t0', 't1', 't2'])
})
