import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { COMMIT_TIMEOUT_MS, SharePartition, STATE_LEASE_MS } from '../../../src/share/core/share-partition.ts'

const STORED = { stateEpoch: 7, sequence: 3, startOffset: 10, stateBatches: [], discardedCount: 0 }

/** Loads at time 0. */
function loaded({ leaderEpoch = 0, startOffset = 10, validEndOffset = 100 } = {}) {
  const core = new SharePartition<string>(leaderEpoch)
  const ticket = core.newTicket()
  expect(core.takeRequest(0)).toEqual({ kind: 'load' })
  core.onLoaded({ ...STORED, startOffset }, { initialOffset: 50, validEndOffset }, 0)
  /** Finishes the first record, and waits for the commit under its offset. */
  const finishOne = (nowMs = 0): void => {
    const { startOffset: offset } = core.records!
    core.records!.archiveAvailable(offset, offset + 1)
    core.awaitCommit(String(offset), nowMs)
  }
  const outcomes = () => core.takeOutcomes().map(([name, error]) => `${name} ${error?.errorCode ?? 'stored'}`)
  return { core, ticket, finishOne, outcomes }
}

describe('a share-partition', () => {
  it('confirms a change only with a write that contains it, and later changes share the next write', () => {
    const { core, finishOne, outcomes } = loaded()
    finishOne()
    expect(core.takeRequest(0)).toMatchObject({ state: { stateEpoch: 7, sequence: 4, startOffset: 11 } })
    core.awaitCommit('repeated', 0)
    finishOne()
    finishOne()
    expect([core.takeRequest(0), outcomes()]).toEqual([null, []])
    core.onWritten()
    expect(outcomes()).toEqual(['10 stored', 'repeated stored'])
    expect(core.takeRequest(0)).toMatchObject({ state: { sequence: 5, startOffset: 13 } })
    core.onWritten()
    expect([outcomes(), core.isStored, core.requestDueMs]).toEqual([
      ['11 stored', '12 stored'],
      true,
      Infinity,
    ])
  })

  it.each([
    [ErrorCode.COORDINATOR_NOT_AVAILABLE, 11],
    [ErrorCode.THROTTLING_QUOTA_EXCEEDED, 12],
  ])(
    'repeats a write after error %i, with the same sequence and start offset %i',
    (errorCode, startOffset) => {
      const { core, finishOne, outcomes } = loaded()
      finishOne()
      core.takeRequest(0)
      finishOne()
      core.onFailed(errorCode, 0)
      expect([core.takeRequest(1), outcomes()]).toEqual([null, []])
      expect(core.takeRequest(core.requestDueMs)).toMatchObject({ state: { sequence: 4, startOffset } })
    },
  )

  it('fails an acknowledgement that has waited too long, and still stores it', () => {
    const { core, finishOne, outcomes } = loaded()
    finishOne()
    finishOne(1)
    core.expireWaits(core.waitDueMs)
    expect(outcomes()).toEqual([`10 ${ErrorCode.REQUEST_TIMED_OUT}`])
    expect(core.takeRequest(COMMIT_TIMEOUT_MS)).toMatchObject({ state: { startOffset: 12 } })
  })

  it.each([
    [ErrorCode.FENCED_LEADER_EPOCH, ErrorCode.NOT_LEADER_OR_FOLLOWER],
    [ErrorCode.FENCED_STATE_EPOCH, ErrorCode.INVALID_RECORD_STATE],
  ])('drops its state after error %i, and fails its acknowledgements with %i', (errorCode, failure) => {
    const { core, ticket, finishOne, outcomes } = loaded()
    finishOne()
    core.takeRequest(0)
    core.onFailed(errorCode, 0)
    expect([outcomes(), core.isReadyFor(ticket, 0)]).toEqual([[`10 ${failure}`], false])
    expect(core.takeRequest(core.requestDueMs)).toEqual({ kind: 'load' })
  })

  it.each([
    [{ startOffset: -1 }, 50],
    [{ validEndOffset: 5 }, 5],
  ])('with %j delivers nothing until the start offset %i is stored', (changes, startOffset) => {
    const { core, ticket } = loaded(changes)
    expect(core.takeRequest(0)).toMatchObject({ state: { startOffset } })
    expect(core.isReadyFor(ticket, 0)).toBe(false)
    core.onWritten()
    expect(core.isReadyFor(ticket, 0)).toBe(true)
  })

  it('delivers after its lease only to fetches that began before a successful request', () => {
    const { core, ticket } = loaded()
    expect(core.mayDeliver(ticket, 1, STATE_LEASE_MS - 1)).toBe(true)
    expect(core.mayDeliver(ticket, 1, STATE_LEASE_MS)).toBe(false)
    expect(core.takeRequest(STATE_LEASE_MS)).toEqual({ kind: 'validate' })
    core.onValidated(STORED, 1000)
    expect([core.mayDeliver(ticket, 1, 1000), core.mayDeliver(ticket, 2, 1000)]).toEqual([true, false])
  })

  it("writes nothing while a predecessor's lease may last", () => {
    const { core, finishOne } = loaded({ leaderEpoch: 1 })
    finishOne()
    expect(core.requestDueMs).toBe(STATE_LEASE_MS)
    core.newTicket()
    expect(core.takeRequest(1)).toEqual({ kind: 'validate' })
  })

  it('makes only a new session wait for a check of the state epoch', () => {
    const { core, ticket } = loaded()
    const joined = core.newTicket()
    expect([core.isReadyFor(ticket, 0), core.isReadyFor(joined, 0)]).toEqual([true, false])
    core.takeRequest(0)
    core.onValidated({ ...STORED, stateEpoch: 8 }, 0)
    expect(core.records).toBeNull()
  })
})
