/** The memory limits hold only if everything that a client can enlarge is counted. */
import { describe, expect, it } from 'vitest'
import { GroupDriver, topicsNamed } from './group-driver.ts'
import { commit, join, joinWithId, stableGroup, sync, txnCommit } from './members.ts'

const TOPICS = topicsNamed(['t', 'u', 't'.repeat(101)])

/** @returns the bytes of the stored state, and those of the members */
function counted(act: (driver: GroupDriver) => unknown): number[] {
  const driver = new GroupDriver({}, TOPICS)
  act(driver)
  expect(driver.core.bytes).toBe(driver.core.store.bytes + driver.core.live!.bytes)
  return [driver.core.store.bytes, driver.core.live!.bytes]
}

function assigned(driver: GroupDriver, options: object, assignment = ''): void {
  const first = join(driver, { ...options, version: 'groupInstanceId' in options ? 5 : 3 }).response!
  sync(driver, first.memberId, 1, { [first.memberId]: assignment }, { version: 3 })
}

const protocol = (name: string, metadata = '') => ({ protocols: [{ name, metadata: Buffer.from(metadata) }] })

describe('each copy of a text counts two bytes for a character, and binary data counts its length:', () => {
  it.each<[string, (driver: GroupDriver, text: string) => unknown, number[]]>([
    ['a group id', (driver, groupId) => commit(driver, 1, { groupId }), [2, 0]],
    ['a topic', (driver, topic) => commit(driver, 1, { topic }), [2, 0]],
    ["an offset's metadata", (driver, metadata) => commit(driver, 1, { metadata }), [2, 0]],
    ['a group id in a transaction', (driver, groupId) => txnCommit(driver, 1, { groupId }), [4, 0]],
    ['a topic in a transaction', (driver, topic) => txnCommit(driver, 1, { topic }), [4, 0]],
    ['metadata in a transaction', (driver, metadata) => txnCommit(driver, 1, { metadata }), [2, 0]],
    ['an unused member id', (driver, clientId) => join(driver, { clientId }), [0, 2]],
    ['a client id', (driver, clientId) => assigned(driver, { clientId }), [4, 4]],
    ['an instance id', (driver, groupInstanceId) => assigned(driver, { groupInstanceId }), [4, 4]],
    ['a protocol type', (driver, protocolType) => assigned(driver, { protocolType }), [2, 0]],
    ["a protocol's name", (driver, name) => assigned(driver, protocol(name)), [2, 2]],
    ['a subscription', (driver, bytes) => assigned(driver, protocol('range', bytes)), [1, 1]],
    ['an assignment', (driver, bytes) => assigned(driver, {}, bytes), [1, 0]],
  ])('%s', (_, act, expected) => {
    const [short, long] = [1, 101].map((length) => counted((driver) => act(driver, 't'.repeat(length))))
    expect(long!.map((bytes, i) => (bytes - short![i]!) / 100)).toEqual(expected)
  })
})

describe('however short its names are, at least 200 bytes count for', () => {
  const protocols = (count: number) =>
    Array.from({ length: count }, (_, i) => ({ name: `${i}`, metadata: Buffer.alloc(0) }))
  const offset = (driver: GroupDriver) => commit(driver, 1)
  const member = (driver: GroupDriver) => joinWithId(driver, { protocols: protocols(1) })

  it.each<[string, (driver: GroupDriver) => unknown, (driver: GroupDriver) => unknown, number]>([
    ['an offset', offset, (driver) => commit(driver, 1, { partitionIndex: 1 }), 1],
    ['a topic and its offset', offset, (driver) => commit(driver, 1, { topic: 'u' }), 2],
    ['a group, its topic and its offset', () => {}, offset, 3],
    ['a pending offset and its key', offset, (driver) => txnCommit(driver, 1), 2],
    ['an unused member id', join, join, 1],
    ['a member, its session and its protocol', member, member, 3],
  ])('%s', (_, before, act, count) => {
    const driver = new GroupDriver()
    before(driver)
    const { bytes } = driver.core
    act(driver)
    expect(driver.core.bytes - bytes).toBeGreaterThanOrEqual(count * 200)
  })
})

it('a stored member counts more than its texts', () => {
  const [one, two] = [1, 2].map((count) => counted((driver) => stableGroup(driver, count))[0]!)
  expect(two! - one!).toBeGreaterThan(180)
})
