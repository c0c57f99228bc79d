import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { GroupDriver } from '../group-driver.ts'
import { commit, committed, join, joinWithId, txnCommit } from '../members.ts'

function erase(driver: GroupDriver, name: string, ...indexes: number[]) {
  const partitions = indexes.map((partitionIndex) => ({ partitionIndex }))
  const { response, committedOffset } = driver.send('OffsetDelete', {
    groupId: 'g',
    topics: [{ name, partitions }],
  })
  const errors = response!.topics[0]?.partitions.map(({ errorCode }) => errorCode) ?? response!.errorCode
  return { errors, committedOffset }
}

it('names the partitions that do not exist, and deletes the others', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  expect([erase(driver, 'x', 0).errors, erase(driver, 't', -1, 0, 3, 4).errors]).toEqual([[3], [3, 0, 0, 3]])
  expect(driver.core.bytes).toBe(0)
})

it('deletes nothing while a member has a subscription that cannot be read', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  joinWithId(driver, { protocols: [{ name: 'range', metadata: Buffer.from('?') }] })
  expect([erase(driver, 't', 0).errors, committed(driver)]).toEqual([
    [ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC],
    1,
  ])
})

it('is not held up by a client that has only asked for a member id', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  join(driver)
  expect([erase(driver, 't', 0).errors, committed(driver)]).toEqual([[0], -1])
})

it('is acknowledged, also to a retry, only when the tombstone is committed', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  txnCommit(driver, 1, { partitionIndex: 1 })
  expect([erase(driver, 't', 0), erase(driver, 't', 0)]).toEqual(
    Array(2).fill({ errors: [0], committedOffset: 3 }),
  )
})

it('deletes nothing when the log takes no writes', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
  expect([erase(driver, 't', 0).errors, committed(driver)]).toEqual([ErrorCode.COORDINATOR_NOT_AVAILABLE, 1])
})
