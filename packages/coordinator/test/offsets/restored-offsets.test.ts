import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { DAY_MS, GroupDriver } from '../group-driver.ts'
import { commit, committed } from '../members.ts'

/** The group is at 50 in three partitions. In the backup, they end at 30, at 70, and where the group's offsets were cut. */
function restored(): GroupDriver {
  const driver = new GroupDriver()
  for (const partitionIndex of [0, 1, 2]) commit(driver, 50, { partitionIndex })
  const heads = [30, 70, -1].map((staleEndOffset) => ({ head: { staleEndOffset } }))
  Object.assign(driver.topics.byName('t')!.partitions, heads)
  driver.isRestored = true
  return driver
}

const offsetsOf = (driver: GroupDriver): number[] =>
  [0, 1, 2].map((index) => committed(driver, 'g', 't', index))

test('a restore rewinds a group to the end of a stale partition, and only once', () => {
  const driver = restored()
  driver.failOver()
  driver.isRestored = false
  driver.failOver()
  expect(offsetsOf(driver)).toEqual([30, 50, 50])
  commit(driver, 40)
  driver.failOver()
  expect(offsetsOf(driver)).toEqual([40, 50, 50])
})

test('no offset is served or committed until the rewind is written', () => {
  const driver = restored()
  driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
  driver.failOver()
  driver.advance(1000)
  expect(commit(driver, 60)).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
  driver.appendError = null
  driver.advance(1000)
  expect(offsetsOf(driver)).toEqual([30, 50, 50])
})

test('the offsets of an old backup get a whole retention after its restore', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  const [{ record }] = driver.log
  driver.checksRecords = false
  for (let at = 1; at <= 10_000; at++)
    driver.log.push({ offset: at, record: { ...record, key: { ...record.key, group: `g${at}` } } })
  driver.wallMs = driver.settledMs += 100 * DAY_MS
  driver.isRestored = true
  driver.failOver()
  driver.advance(60_000)
  expect([committed(driver), committed(driver, 'g10000'), driver.core.store.size]).toEqual([1, 1, 10_001])
})
