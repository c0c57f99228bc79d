/** What OffsetCommit and TxnOffsetCommit accept, up to the exact limit. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { DAY_MS, GroupDriver, topicsNamed } from '../group-driver.ts'
import { commit, committed, describeGroup, join, stableGroup, txnCommit } from '../members.ts'

const { INVALID_COMMIT_OFFSET_SIZE: NO_ROOM, UNKNOWN_TOPIC_OR_PARTITION: UNKNOWN } = ErrorCode
const text = (length: number) => ({ metadata: 'm'.repeat(length) })

describe.each([
  ['a plain commit', commit],
  ['a commit in a transaction', txnCommit],
])('%s', (_, send) => {
  it('is written as one batch, so a crash keeps all of it or nothing', () => {
    const driver = new GroupDriver()
    send(driver, 1)
    expect(driver.wasAtomic).toBe(true)
    driver.ask('DeleteGroups', { groupsNames: ['g'] })
    expect(driver.wasAtomic, 'tombstones may exceed a batch').toBe(false)
  })

  it('is taken for each partition that exists, with metadata up to offset.metadata.max.bytes', () => {
    const driver = new GroupDriver({ offsetMetadataMaxBytes: 3 })
    const options = [{ partitionIndex: -1 }, { partitionIndex: 3 }, text(3), text(4)]
    expect(options.map((each) => send(driver, 1, each))).toEqual([
      UNKNOWN,
      0,
      0,
      ErrorCode.OFFSET_METADATA_TOO_LARGE,
    ])
  })

  it('may keep the length of its metadata, or have 64 characters, when memory is full', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    commit(driver, 1, { partitionIndex: 1, ...text(100) })
    driver.budgetFill = 1
    expect([65, 64].map((length) => send(driver, 2, text(length)))).toEqual([NO_ROOM, 0])
    expect([101, 100].map((length) => send(driver, 2, { partitionIndex: 1, ...text(length) }))).toEqual([
      NO_ROOM,
      0,
    ])
  })

  it('is refused for a new partition as soon as group.state.max.bytes is reached', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    driver.step({ kind: 'config', config: { ...driver.config, stateBytesMax: driver.core.bytes } })
    expect(send(driver, 1, { partitionIndex: 1 })).toBe(NO_ROOM)
  })

  it('with a generation needs a member, even in a group that has only offsets', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    expect(send(driver, 2, { generationId: 0 })).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
  })

  it('without a generation is taken until the first member has joined', () => {
    const driver = new GroupDriver()
    const { memberId } = join(driver).response!
    expect(send(driver, 1, { memberId })).toBe(0)
    join(driver, { memberId })
    expect(send(driver, 1, { memberId })).toBe(ErrorCode.ILLEGAL_GENERATION)
  })

  it('protects the other offsets of its group for an hour', () => {
    const driver = new GroupDriver()
    commit(driver, 1, { topic: 'u' })
    driver.advance(30 * DAY_MS - 600_000)
    send(driver, 2)
    driver.endTransaction(1, true)
    driver.advance(3_599_999)
    expect(committed(driver, 'g', 'u')).toBe(1)
    driver.advance(1)
    expect([committed(driver), committed(driver, 'g', 'u')]).toEqual([2, -1])
  })
})

it('the last tenth of the memory is for groups with up to 1,000 committed and pending offsets, and short metadata', () => {
  const driver = new GroupDriver({}, topicsNamed(['t'], 0, 2000))
  const partitions = Array.from({ length: 998 }, (_, i) => ({
    partitionIndex: i,
    committedOffset: 1 as never,
  }))
  driver.ask('OffsetCommit', {
    groupId: 'g',
    topics: [{ name: 't', partitions: partitions.map((each) => ({ ...each, committedMetadata: '' })) }],
  })
  txnCommit(driver, 1, { partitionIndex: 998 })
  driver.budgetFill = 0.9
  expect([65, 64].map((length) => commit(driver, 1, { partitionIndex: 999, ...text(length) }))).toEqual([
    NO_ROOM,
    0,
  ])
  expect(commit(driver, 1, { partitionIndex: 1000 })).toBe(NO_ROOM)
})

it('while memory is short, only three transactions may have an offset pending for one partition', () => {
  const driver = new GroupDriver()
  commit(driver, 1)
  driver.budgetFill = 0.9
  expect([1, 2, 3, 4, 1].map((producerId) => txnCommit(driver, 2, { producerId }))).toEqual([
    0,
    0,
    0,
    NO_ROOM,
    0,
  ])
})

it("a member's commit counts as a heartbeat", () => {
  const driver = new GroupDriver()
  const { memberIds, generationId } = stableGroup(driver, 1)
  driver.advance(20_000)
  commit(driver, 1, { memberId: memberIds[0]!, generationId })
  driver.advance(29_999)
  expect(describeGroup(driver).members).toHaveLength(1)
})

describe('a commit of the same offset', () => {
  const retained = { version: 4, retentionTimeMs: 0 }

  it.each([
    ['other metadata', {}, text(1)],
    ['a retention time', {}, retained],
    ['no retention time any more', retained, {}],
  ])('is written if it has %s', (_, first, second) => {
    const driver = new GroupDriver()
    commit(driver, 1, first)
    commit(driver, 1, second)
    expect(driver.log).toHaveLength(2)
  })

  it('is acknowledged only when the earlier one is committed', () => {
    const driver = new GroupDriver()
    commit(driver, 1)
    const partitions = [{ partitionIndex: 0, committedOffset: 1 as never, committedMetadata: '' }]
    expect(
      driver.send('OffsetCommit', { groupId: 'g', topics: [{ name: 't', partitions }] }).committedOffset,
    ).toBe(1)
  })
})
