/** Offsets that are committed in transactions. */
import { seededRng } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { GroupCoordinator } from '../src/group-coordinator.ts'
import { DAY_MS, GroupDriver, topicsNamed } from './group-driver.ts'
import { commit, committed, describeGroup, join, joinWithId, stableGroup, txnCommit } from './members.ts'
import { checkCore } from './random/check-core.ts'
import { legalRemainder } from './random/legal-remainder.ts'

function stable(driver: GroupDriver, groupId = 'g', partitionIndex = 0): number | 'unstable' {
  const topics = [{ name: 't', partitionIndexes: [partitionIndex] }]
  const { groups } = driver.ask('OffsetFetch', { groups: [{ groupId, topics }], requireStable: true })
  const { errorCode, committedOffset } = groups[0]!.topics[0]!.partitions[0]!
  return errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT ? 'unstable' : committedOffset
}

function deleteOffset(driver: GroupDriver, groupId = 'g', partitionIndex = 0): void {
  driver.ask('OffsetDelete', { groupId, topics: [{ name: 't', partitions: [{ partitionIndex }] }] })
}

describe('an offset in a transaction', () => {
  it.for([0, 1, 2, 3, 4, 5, 6])('takes effect with the commit marker (version %i)', (version) => {
    const driver = new GroupDriver()
    commit(driver, 3)
    expect(txnCommit(driver, 7, { version })).toBe(ErrorCode.NONE)
    expect([committed(driver), stable(driver), stable(driver, 'g', 1)]).toEqual([3, 'unstable', -1])
    expect(driver.endTransaction(1, true).response).toEqual({ errorCode: ErrorCode.NONE })
    expect([committed(driver), stable(driver)]).toEqual([7, 7])
  })

  it('is rejected in version 6 if it has the id of an earlier topic of that name', () => {
    const driver = new GroupDriver()
    const topicId = topicsNamed(['t'], 1).byName('t')!.id
    expect(txnCommit(driver, 7, { version: 6, topicId })).toBe(ErrorCode.UNKNOWN_TOPIC_ID)
    expect(stable(driver)).toBe(-1)
  })

  it.for([
    [5, ErrorCode.ILLEGAL_GENERATION],
    [6, ErrorCode.GROUP_ID_NOT_FOUND],
  ])('of a member is rejected if its group does not exist (version %i)', ([version, errorCode]) => {
    expect(txnCommit(new GroupDriver(), 7, { version, memberId: 'm', generationId: 1 })).toBe(errorCode)
  })

  it('leaves nothing behind after an abort', () => {
    const driver = new GroupDriver()
    txnCommit(driver, 7)
    expect(describeGroup(driver).groupState).toBe('Empty')
    driver.endTransaction(1, false)
    const { store } = driver.core
    expect([stable(driver), store.size, store.bytes]).toEqual([-1, 0, 0])
  })

  it('is unstable in a request for all offsets, in the old and the new form', () => {
    const driver = new GroupDriver()
    commit(driver, 3)
    commit(driver, 4, { partitionIndex: 1 })
    txnCommit(driver, 7)
    const old = driver.ask('OffsetFetch', { groupId: 'g', topics: null, requireStable: true }, 7).topics
    const { groups } = driver.ask('OffsetFetch', {
      groups: [{ groupId: 'g', topics: null }],
      requireStable: true,
    })
    for (const topics of [old, groups[0]!.topics]) {
      expect(topics[0]!.partitions).toMatchObject([
        { committedOffset: -1, errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT },
        { committedOffset: 4, errorCode: ErrorCode.NONE },
      ])
    }
  })

  it('and its marker are acknowledged only when they are committed', () => {
    const driver = new GroupDriver()
    driver.commitUpTo(0)
    expect(txnCommit(driver, 7)).toBeUndefined()
    const marker = driver.endTransaction(1, true)
    driver.commitUpTo(1)
    expect(driver.waiting).toEqual([marker])
    driver.commitUpTo(2)
    expect(marker.response).toEqual({ errorCode: ErrorCode.NONE })
  })

  it('stays pending if its marker is refused', () => {
    const driver = new GroupDriver()
    txnCommit(driver, 7)
    driver.appendError = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    expect(driver.endTransaction(1, true).response).toEqual({ errorCode: ErrorCode.NOT_ENOUGH_REPLICAS })
    expect(txnCommit(driver, 8)).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    driver.appendError = null
    driver.endTransaction(1, true)
    expect(stable(driver)).toBe(7)
  })

  it('loses against a later plain commit, even one that repeats the committed offset', () => {
    const driver = new GroupDriver()
    commit(driver, 3)
    txnCommit(driver, 7)
    commit(driver, 3)
    driver.endTransaction(1, true)
    expect(stable(driver)).toBe(3)
  })
})

describe('TxnOffsetCommit', () => {
  it('fences unknown members, other generations and replaced static members', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 1)
    const member = { memberId: memberIds[0]!, generationId }
    expect(txnCommit(driver, 1, { ...member, memberId: 'gone' })).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    expect(txnCommit(driver, 1, { generationId })).toBe(ErrorCode.UNKNOWN_MEMBER_ID)
    expect(txnCommit(driver, 1, { ...member, generationId: generationId + 1 })).toBe(
      ErrorCode.ILLEGAL_GENERATION,
    )
    expect(txnCommit(driver, 1, { ...member, generationId: -1 })).toBe(ErrorCode.ILLEGAL_GENERATION)
    expect(txnCommit(driver, 1, { ...member, groupId: 'unknown' })).toBe(ErrorCode.ILLEGAL_GENERATION)
    expect(txnCommit(driver, 1, { groupId: '' })).toBe(ErrorCode.INVALID_GROUP_ID)
    const instance = { groupId: 's', groupInstanceId: 'i' }
    join(driver, instance)
    expect(txnCommit(driver, 1, { ...member, ...instance })).toBe(ErrorCode.FENCED_INSTANCE_ID)
    expect([...driver.core.store.pending.all()]).toEqual([])
    expect([txnCommit(driver, 1, member), txnCommit(driver, 1)]).toEqual([ErrorCode.NONE, ErrorCode.NONE])
  })

  it('passes while the group waits for its assignment', () => {
    const driver = new GroupDriver()
    const { memberId, sent } = joinWithId(driver)
    expect(describeGroup(driver).groupState).toBe('CompletingRebalance')
    expect(txnCommit(driver, 1, { memberId, generationId: sent.response!.generationId })).toBe(ErrorCode.NONE)
  })

  it('refuses unknown partitions and long metadata', () => {
    const driver = new GroupDriver()
    expect(txnCommit(driver, 1, { topic: 'unknown' })).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(txnCommit(driver, 1, { partitionIndex: 4 })).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(txnCommit(driver, 1, { metadata: 'm'.repeat(4097) })).toBe(ErrorCode.OFFSET_METADATA_TOO_LARGE)
    expect(driver.log).toEqual([])
  })

  it('tells producers before version 2 that a loading coordinator is not available', () => {
    const driver = new GroupDriver()
    driver.core = new GroupCoordinator({ config: driver.config, topics: driver.topics })
    expect(txnCommit(driver, 1, { version: 1 })).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    expect(txnCommit(driver, 1, { version: 2 })).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
  })

  it('goes on for known offsets when the budget is used up, but within a margin', () => {
    const driver = new GroupDriver({ stateBytesMax: 10_000 })
    commit(driver, 1)
    const committedBytes = driver.core.bytes
    let producerId = 0
    while (producerId < 100 && txnCommit(driver, 2, { producerId }) === ErrorCode.NONE) producerId++
    // Transactions that pile up on one partition get none of the margin.
    expect(driver.core.bytes).toBeGreaterThanOrEqual(10_000)
    expect(driver.core.bytes).toBeLessThan(11_000)
    while (producerId > 0) driver.endTransaction(--producerId, false)
    expect(driver.core.bytes).toBe(committedBytes)
    driver.budgetFill = 1.15
    expect(txnCommit(driver, 2, { partitionIndex: 1 })).toBe(ErrorCode.INVALID_COMMIT_OFFSET_SIZE)
    expect(txnCommit(driver, 2)).toBe(ErrorCode.NONE)
    driver.budgetFill = 1.2
    expect(txnCommit(driver, 2)).toBe(ErrorCode.INVALID_COMMIT_OFFSET_SIZE)
  })
})

describe('an open transaction', () => {
  it('keeps its partition and its group from expiring', () => {
    const driver = new GroupDriver()
    const { memberIds, generationId } = stableGroup(driver, 1)
    for (const partitionIndex of [0, 1])
      commit(driver, 3, { memberId: memberIds[0]!, generationId, partitionIndex })
    txnCommit(driver, 7)
    driver.advance(31 * DAY_MS)
    expect([committed(driver), stable(driver), stable(driver, 'g', 1)]).toEqual([3, 'unstable', -1])
    expect(driver.core.store.get('g')!.metadata).not.toBeNull()
    driver.endTransaction(1, true)
    expect(stable(driver)).toBe(7)
    driver.advance(DAY_MS)
    expect(driver.core.store.size).toBe(0)
  })

  it('does not bring back the offsets of a deleted topic', () => {
    const driver = new GroupDriver()
    txnCommit(driver, 7)
    txnCommit(driver, 8, { producerId: 2 })
    driver.step({ kind: 'metadata', topics: topicsNamed([]) })
    expect(driver.log).toHaveLength(4)
    driver.endTransaction(1, true)
    expect(driver.core.store.size).toBe(0)
  })

  it('keeps its offset for a new topic while the offsets of the former topic are deleted', () => {
    const driver = new GroupDriver()
    // Long ids make more tombstones than one turn takes.
    const groupIds = Array.from({ length: 150 }, (_, i) => String(i).padEnd(30_000, 'g'))
    for (const groupId of groupIds) commit(driver, 3, { groupId })
    driver.step({ kind: 'metadata', topics: topicsNamed(['t'], 1) })
    const groupId = groupIds.at(-1)!
    expect(driver.core.store.get(groupId)).toBeDefined()
    txnCommit(driver, 7, { groupId })
    driver.advance(1000)
    driver.endTransaction(1, true)
    expect([stable(driver, groupId), driver.core.store.size]).toEqual([7, 1])
  })
})

/** Keeps every write for ever, and searches them all for each answer. */
class NaiveOffsets {
  readonly #writes: { place: string; offset: number | null; producerId?: number; state: string }[] = []

  write(place: string, offset: number | null, producerId?: number): void {
    this.#writes.push({ place, offset, producerId, state: producerId === undefined ? 'committed' : 'open' })
  }

  end(producerId: number, isCommit: boolean): void {
    for (const write of this.#writes)
      if (write.producerId === producerId && write.state === 'open')
        write.state = isCommit ? 'committed' : 'aborted'
  }

  /** The answers without and with `requireStable`. */
  answers(place: string): (number | 'unstable')[] {
    const all = this.#writes.filter((write) => write.place === place)
    const writes = all.slice(all.findLastIndex(({ offset }) => offset === null) + 1)
    const offset = writes.findLast(({ state }) => state === 'committed')?.offset ?? -1
    return [offset, writes.some(({ state }) => state === 'open') ? 'unstable' : offset]
  }
}

const GROUPS = ['a', 'b']
const PARTITIONS = [0, 1]
const KINDS = [
  'plain',
  'txn',
  'txn',
  'txn',
  'commit',
  'commit',
  'abort',
  'delete-offset',
  'delete-group',
  'fail-over',
]

const operation = fc.record({
  kind: fc.constantFrom(...KINDS),
  groupId: fc.constantFrom(...GROUPS),
  partitionIndex: fc.constantFrom(...PARTITIONS),
  producerId: fc.nat(2),
  // Few values, so that commits often repeat the committed offset.
  offset: fc.nat(2),
})

it('answers like a naive model, also after loading whatever compaction may leave', () => {
  fc.assert(
    fc.property(fc.array(operation, { minLength: 15, maxLength: 40 }), fc.nat(), (operations, seed) => {
      const [driver, model, rng] = [new GroupDriver(), new NaiveOffsets(), seededRng(seed)]
      for (const { kind, groupId, partitionIndex, producerId, offset } of operations) {
        const place = `${groupId} ${partitionIndex}`
        if (kind === 'plain') {
          commit(driver, offset, { groupId, partitionIndex })
          model.write(place, offset)
        } else if (kind === 'txn') {
          txnCommit(driver, offset, { groupId, partitionIndex, producerId })
          model.write(place, offset, producerId)
        } else if (kind === 'delete-offset') {
          deleteOffset(driver, groupId, partitionIndex)
          model.write(place, null)
        } else if (kind === 'delete-group') {
          driver.ask('DeleteGroups', { groupsNames: [groupId] })
          for (const partition of PARTITIONS) model.write(`${groupId} ${partition}`, null)
        } else if (kind === 'fail-over') {
          driver.failOver(legalRemainder(driver.log, rng))
          checkCore(driver.core, driver.log)
        } else {
          driver.endTransaction(producerId, kind === 'commit')
          model.end(producerId, kind === 'commit')
        }
        const answers = [
          committed(driver, groupId, 't', partitionIndex),
          stable(driver, groupId, partitionIndex),
        ]
        expect(answers).toEqual(model.answers(place))
      }
      for (const producerId of [2, 0, 1]) {
        driver.endTransaction(producerId, true)
        model.end(producerId, true)
      }
      checkCore(driver.core, legalRemainder(driver.log, rng))
      for (const groupId of GROUPS) {
        for (const partition of PARTITIONS)
          expect(stable(driver, groupId, partition)).toBe(model.answers(`${groupId} ${partition}`)[1])
      }
      driver.ask('DeleteGroups', { groupsNames: GROUPS })
      expect([driver.core.store.size, driver.core.bytes]).toEqual([0, 0])
    }),
    { numRuns: 150 },
  )
})
