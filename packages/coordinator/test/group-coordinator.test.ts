/** The life of a core: loading, writing, the end. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { GroupCoordinator } from '../src/group-coordinator.ts'
import { GroupDriver, topicsNamed } from './group-driver.ts'
import {
  commit,
  committed,
  describeGroup,
  heartbeat,
  join,
  joinWithId,
  stableGroup,
  sync,
  txnCommit,
} from './members.ts'

describe('while the log is loaded', () => {
  it('nobody hears that there is no offset, and heartbeats succeed', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    driver.core = new GroupCoordinator({ config: driver.config, topics: driver.topics })
    driver.step({ kind: 'loaded', records: driver.log, isLast: false })
    const topics = [{ name: 't', partitionIndexes: [0] }]
    const early = driver.ask('OffsetFetch', { groups: [{ groupId: 'g', topics }] })
    expect(early.groups[0]).toMatchObject({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, topics: [] })
    expect(join(driver).response!.errorCode).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    expect(heartbeat(driver, 'm', 1)).toBe(0)
    driver.step({ kind: 'loaded', records: [], isLast: true })
    expect(committed(driver)).toBe(1)
  })
})

describe('a new leader', () => {
  it('knows members, assignments and generations, and gives each a whole session', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 2)
    const before = describeGroup(driver)
    driver.advance(29_000)
    driver.failOver()
    expect(describeGroup(driver)).toEqual(before)
    driver.advance(29_000)
    expect(heartbeat(driver, memberIds[0]!, generationId)).toBe(0)
    driver.advance(1000)
    expect(describeGroup(driver).members).toMatchObject([{ memberId: memberIds[0] }])
  })
})

describe('a broker that stood still', () => {
  it('reads the heartbeats that came meanwhile before it gives up any member', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 2)
    driver.monoMs += 120_000
    driver.step({ kind: 'timer' })
    expect(heartbeat(driver, memberIds[0]!, generationId)).toBe(0)
    driver.advance(999)
    expect(describeGroup(driver).members).toHaveLength(2)
    driver.advance(1)
    expect(describeGroup(driver).members).toMatchObject([{ memberId: memberIds[0] }])
  })

  it('does not put it off again and again', () => {
    const driver = new GroupDriver()
    stableGroup(driver, 1)
    for (let i = 0; i < 2; i++) {
      driver.monoMs += 120_000
      driver.step({ kind: 'timer' })
    }
    expect(describeGroup(driver).groupState).toBe('Empty')
  })
})

describe('the end of a leadership', () => {
  it('answers everybody who waits', () => {
    const driver = new GroupDriver()
    const { memberIds } = stableGroup(driver, 2)
    const waits = join(driver, { memberId: memberIds[0]! })
    const { sent } = joinWithId(driver, { groupId: 'h' })
    expect(sent.response!.errorCode).toBe(0)
    joinWithId(driver, { groupId: 'h', connectionId: 2 })
    driver.step({ kind: 'resign' })
    expect(waits.response!.errorCode).toBe(ErrorCode.NOT_COORDINATOR)
    expect(driver.waiting).toEqual([])
    expect(driver.timerAtMonoMs).toBeNull()
  })
})

describe('a write of which nobody knows whether it happened', () => {
  it('ends the core, which asks to be loaded anew', () => {
    const driver = new GroupDriver()
    const { memberId } = joinWithId(driver)
    driver.appendError = { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, isRefused: false }
    expect(sync(driver, memberId, 1).response!.errorCode).toBe(ErrorCode.NOT_COORDINATOR)
    expect(driver.hasAskedForReload).toBe(true)
    expect(driver.waiting).toEqual([])
  })
})

describe('the driver', () => {
  it('must answer an append before anything else', () => {
    const core = new GroupCoordinator(new GroupDriver())
    const now = { monoMs: 0, wallMs: 0 }
    core.step(now, { kind: 'loaded', records: [], isLast: true })
    expect(() => core.step(now, { kind: 'appended', endOffset: 1 as never })).toThrow(
      /appended with 0 writes/,
    )
  })
})

it('a loading coordinator shows no groups, and keeps the settings and topics that change meanwhile', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  driver.core = new GroupCoordinator(driver)
  driver.load(driver.log, () => {
    driver.step({ kind: 'timer' })
    driver.close(1)
    driver.step({ kind: 'config', config: { ...driver.config, offsetMetadataMaxBytes: 0 } })
    driver.step({ kind: 'metadata', topics: topicsNamed(['new']) })
    expect([...driver.core.groups()]).toEqual([])
  })
  expect([...driver.core.groups()]).toMatchObject([{ groupId: 'g' }])
  expect(commit(driver, 1, { topic: 'new', metadata: 'm' })).toBe(ErrorCode.OFFSET_METADATA_TOO_LARGE)
})

it('a coordinator that has resigned sends all requests elsewhere, and does nothing more', () => {
  const driver = new GroupDriver()
  stableGroup(driver, 1)
  driver.step({ kind: 'resign' })
  driver.monoMs += 30_000
  expect(driver.core.step(driver.now, { kind: 'timer' })).toEqual([])
  expect(commit(driver, 1)).toBe(ErrorCode.NOT_COORDINATOR)
})

it.each([
  [1000, 0],
  [1001, 1],
])('a timer that is %i ms late leaves %i silent members', (lateMs, count) => {
  const driver = new GroupDriver()
  stableGroup(driver, 1)
  driver.advance(29_999)
  driver.monoMs += 1 + lateMs
  driver.step({ kind: 'timer' })
  expect(describeGroup(driver).members).toHaveLength(count)
})

it('an answer about a group waits for exactly the last record or marker that changed it', () => {
  const driver = new GroupDriver()
  const waitsFor = () => [
    driver.send('DescribeGroups', { groups: ['g'] }).committedOffset,
    driver.send('ListGroups', {}).committedOffset,
  ]
  txnCommit(driver, 1)
  commit(driver, 1, { groupId: 'other' })
  expect(waitsFor()).toEqual([1, 2])
  driver.endTransaction(1, true)
  expect(waitsFor()).toEqual([3, 3])
  stableGroup(driver, 1)
  expect(waitsFor()).toEqual([4, 4])
})

it('a coordinator that has asked for a reload answers nothing from its old state', () => {
  const driver = new GroupDriver()
  driver.appendError = { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, isRefused: false, isWritten: true }
  commit(driver, 1)
  expect(driver.ask('ListGroups', {}).errorCode).toBe(ErrorCode.NOT_COORDINATOR)
})

it('a timer that fires early is set again', () => {
  const driver = new GroupDriver()
  stableGroup(driver, 1)
  driver.advance(1)
  expect(driver.core.step(driver.now, { kind: 'timer' })).toEqual([
    { kind: 'timer', atMonoMs: driver.timerAtMonoMs },
  ])
})

it('an answer waits for the last record of a batch', () => {
  const driver = new GroupDriver()
  const partitions = [0, 1].map((partitionIndex) => ({
    partitionIndex,
    committedOffset: 1 as never,
    committedMetadata: '',
  }))
  driver.ask('OffsetCommit', { groupId: 'g', topics: [{ name: 't', partitions }] })
  expect(driver.send('ListGroups', {}).committedOffset).toBe(2)
})
