/** A follower at the edges of its log, with odd responses, and with a disk in trouble. */
import { leaderEpoch, offset } from '@millrace/base'
import { describe, expect, it } from 'vitest'
import type { FetchedRecords, LogSummary } from '../../src/index.ts'
import { log } from '../single-replica.ts'
import { Following } from './following.ts'

const UNCLEAN = { leaderRecoveryState: 1, isr: [2] }
const ADDING = { addingReplicas: [1], isr: [2] }

/** The offsets 2 to 9 in epoch 3, committed up to 6. */
function stored(more: Partial<LogSummary> = {}): LogSummary {
  return log(9, [[3, 2]], { logStartOffset: offset(2), highWatermark: offset(6), ...more })
}

/** @param epochAt the epoch that begins at each offset */
function batches(base: number, end: number, epochAt: Record<number, number> = { [base]: 9 }): FetchedRecords {
  const epochs = Object.entries(epochAt).map(([start, epoch]) => ({
    epoch: leaderEpoch(epoch),
    startOffset: offset(Number(start)),
  }))
  return { data: null, sizeBytes: 100, baseOffset: offset(base), endOffset: offset(end), epochs }
}

function expectPause(one: Following): void {
  expect(one.effects).toEqual([])
  expect(one.replica.wantsTick).toBe(true)
  expect(one.tick()).toMatchObject([{ kind: 'fetch' }])
  expect(one.replica.wantsTick).toBe(false)
}

describe('a follower changes nothing, and fetches again at the next tick,', () => {
  const twiceAtNine = [4, 5].map((epoch) => ({ epoch: leaderEpoch(epoch), startOffset: offset(9) }))

  it.each([
    ['an older epoch', batches(9, 12, { 9: 2 })],
    ['falling epochs', batches(9, 12, { 9: 5, 10: 4 })],
    ['an empty last epoch', batches(9, 12, { 9: 4, 12: 5 })],
    ['an empty first epoch', { ...batches(9, 12), epochs: twiceAtNine }],
    ['no epoch at their start', batches(9, 12, { 10: 4 })],
    ['no epoch', batches(9, 12, {})],
    ['an overlap', batches(8, 12)],
  ])('after records with %s', (_, records) => {
    const one = new Following(stored())
    one.hear(9, 0, { records })
    expectPause(one)
  })

  it.each([
    ['OFFSET_OUT_OF_RANGE', 9],
    ['FENCED_LEADER_EPOCH', 20],
  ] as const)('after %s with the log start %i', (error, start) => {
    const one = new Following(stored())
    one.answer({ kind: 'error', error, logStartOffset: offset(start) })
    expectPause(one)
  })

  it('after a divergence at its end', () => {
    const one = new Following(stored())
    one.diverge(3, 9)
    expectPause(one)
  })
})

describe('a follower’s log', () => {
  it.each([
    [6, {}, [{ kind: 'truncate', offset: 6, reason: 'divergence' }]],
    [5, {}, [{ kind: 'fault' }, { kind: 'role', role: 'offline' }]],
    [
      2,
      UNCLEAN,
      [
        { kind: 'truncate', reason: 'unclean' },
        { kind: 'high-watermark', offset: 2 },
      ],
    ],
    [
      1,
      UNCLEAN,
      [
        { kind: 'restart-log', reason: 'unclean' },
        { kind: 'high-watermark', offset: 0 },
      ],
    ],
    [
      1,
      ADDING,
      [
        { kind: 'restart-log', reason: 'unclean' },
        { kind: 'high-watermark', offset: 0 },
      ],
    ],
  ])('that diverges at %i under %j loses no more than it must', (end, changes, effects) => {
    const one = new Following(stored(), {}, changes)
    one.diverge(3, end)
    expect(one.effects).toMatchObject(effects)
  })

  it('keeps its committed records once the recovery has ended', () => {
    const one = new Following(stored(), {}, UNCLEAN)
    one.metadata({ leader: 2, leaderEpoch: 9, partitionEpoch: 2 })
    one.diverge(3, 5)
    expect(one.kinds).toEqual(['fault', 'role'])
  })

  it.each([
    [5, UNCLEAN, 'unclean', null],
    [6, UNCLEAN, 'deletions-missed', 12],
    [5, ADDING, 'deletions-missed', 12],
  ])('restarts at %i under %j as %s, and then owes %s', (start, changes, reason, owed) => {
    const one = new Following(stored({ owedEndOffset: offset(12) }), {}, changes)
    one.answer({ kind: 'deletions-missed', logStartOffset: offset(start) })
    expect(one.the('restart-log').reason).toBe(reason)
    one.truncated()
    expect(one.replica.owedEndOffset).toBe(owed)
  })

  it.each([
    [6, 10, {}, [6]],
    [5, 10, {}, []],
    [0, 10, UNCLEAN, [0]],
    [6, 9, {}, []],
    [9, 10, {}, []],
  ])(
    'below the leader’s start, given the batch %i to %i under %j, restarts at %j',
    (base, end, changes, at) => {
      const one = new Following(stored(), {}, changes)
      one.hear(9, 9, { records: batches(base, end), hasComparedDeleted: true })
      expect(one.all('restart-log').map((restart) => restart.offset)).toEqual(at)
    },
  )

  it.each([
    [3, 9, {}, 12],
    [9, 9, {}, null],
    [9, 0, {}, null],
    [9, 10, {}, 12],
    [9, -1, {}, 12],
    [3, 10, UNCLEAN, 10],
    [3, -1, UNCLEAN, 12],
  ])(
    'of epoch %i that owed 12, told the high watermark %i under %j, owes %s',
    (epoch, told, changes, owed) => {
      const one = new Following(log(9, [[epoch, 0]], { owedEndOffset: offset(12) }), {}, changes)
      one.hear(told)
      expect(one.replica.owedEndOffset).toBe(owed)
    },
  )
})

describe('a follower’s log start', () => {
  it('replaces the pending fetch when it has moved and is on disk, once', () => {
    const one = new Following(stored())
    const flushed = { kind: 'log-start-flushed', logStartOffset: offset(4) } as const
    expect(one.deleteBelow(4)).toEqual([])
    expect(one.step(flushed)).toMatchObject([{ kind: 'cancel-fetch' }, { fetch: { logStartOffset: 4 } }])
    expect(one.step(flushed)).toEqual([])
  })

  it('acknowledges no DeleteRecords', () => {
    expect(new Following(stored()).deleteBelow(4, true)).toEqual([
      { kind: 'fail', waits: [{ endOffset: 4 }], error: 'NOT_LEADER_OR_FOLLOWER' },
    ])
  })

  it.each([
    ['commit', {}, 0],
    ['os', UNCLEAN, 0],
    ['os', {}, 1],
  ] as const)('that is not on disk, under %s and %j, allows %i fetches', (flushPolicy, changes, count) => {
    const one = new Following(stored({ isStartFlushed: false }), { flushPolicy }, changes)
    expect(one.all('fetch')).toHaveLength(count)
  })

  it('stays under a tiered leader, whose start counts as committed', () => {
    const one = new Following(stored())
    expect(one.replica.droppedByLeader).toBeNull()
    one.hear(-1, 8, { isTiered: true })
    expect(one.replica).toMatchObject({ logStartOffset: 2, highWatermark: 8 })
    one.hear(-1, 7, { isTiered: true })
    expect(one.replica.droppedByLeader).toEqual({ from: 8, endOffset: 8 })
  })
})

describe('a follower', () => {
  it('repeats its high watermark after a failed fetch', () => {
    const one = new Following(stored())
    one.answer(null)
    expect(one.tick()).toMatchObject([{ fetch: { highWatermark: 6, fetchId: 2 } }])
  })

  it('tells its leader at once when its disk fills up or has space again', () => {
    const one = new Following(stored())
    expect(one.configure({})).toEqual([])
    expect(one.configure({ isDiskFull: true })).toMatchObject([{ fetch: { isDiskFull: true } }])
    expect(one.configure({})).toEqual([])
    expect(one.configure({ isDiskFull: false })).toMatchObject([{ fetch: { isDiskFull: undefined } }])
  })

  it('does not fetch ahead of a full disk', () => {
    const one = new Following(stored(), { isDiskFull: true })
    one.receive(10)
    expect(one.kinds).toEqual(['append-fetched', 'flush'])
  })

  it('does not count truncated bytes against fetching ahead', () => {
    const one = new Following(stored())
    one.receive(12, { sizeBytes: 2 ** 23 })
    one.step({ kind: 'damaged', offset: offset(9) })
    one.truncated()
    one.receive(10)
    expect(one.the('fetch').fetch.writtenEndOffset).toBe(10)
  })

  it('neither truncates nor acknowledges a log that awaits repair', () => {
    const one = new Following(stored(), { awaitsRepair: true })
    one.receive(12, { highWatermark: 12 })
    expect(one.step({ kind: 'damaged', offset: offset(10) })).toEqual([{ kind: 'cancel-fetch' }])
    expect(one.flushed()).toEqual([])
    expect(one.configure({ awaitsRepair: false })).toMatchObject([{ kind: 'truncate', offset: 10 }])
  })

  it.each([
    [1, 2],
    [10, 9],
  ])('truncates damage at %i within its log, at %i', (damage, end) => {
    expect(new Following(stored({ damagedFrom: offset(damage) })).the('truncate').offset).toBe(end)
  })

  it('goes offline when its log fails, and says so in each epoch', () => {
    const one = new Following()
    expect(one.step({ kind: 'log-failed' })).toMatchObject([{ kind: 'cancel-fetch' }, { role: 'offline' }])
    expect(one.metadata({ leader: 3, leaderEpoch: 10, partitionEpoch: 2 })).toEqual([
      { kind: 'role', role: 'offline', leaderEpoch: 10, leaderId: 3 },
    ])
  })

  it.each([
    [{}, true, true],
    [{ isr: [2] }, false, true],
    [UNCLEAN, false, false],
    [{ ...UNCLEAN, isr: [1, 2] }, true, true],
    [{ leader: 1 }, false, false],
  ])(
    'under %j serves consumers: %s, and may drop records: %s',
    (changes, isReadableFollower, mayDropAsFollower) => {
      expect(new Following(stored(), {}, changes).replica).toMatchObject({
        isReadableFollower,
        mayDropAsFollower,
      })
    },
  )

  it.each([true, false])(
    'neither serves nor drops records of a damaged log (awaits repair: %s)',
    (awaitsRepair) => {
      const { replica } = new Following(stored({ damagedFrom: offset(7) }), { awaitsRepair })
      expect(replica).toMatchObject({ isReadableFollower: false, mayDropAsFollower: false })
    },
  )

  it('serves no consumers once its leader has committed without it', () => {
    const one = new Following(stored())
    one.hear(9)
    expect(one.replica.isReadableFollower).toBe(true)
    one.hear(10)
    expect(one.replica.isReadableFollower).toBe(false)
  })

  it.each([
    [8, 2, true],
    [9, 2, false],
    [10, 2, true],
    [8, 3, false],
  ])(
    'with 9 records, the high watermark %i and 2 of %i needed replicas awaits a commit: %s',
    (committed, minInsyncReplicas, awaits) => {
      const one = new Following(
        stored({ highWatermark: offset(committed) }),
        { minInsyncReplicas },
        { isr: [1, 2] },
      )
      expect(one.replica.awaitsHighWatermark).toBe(awaits)
    },
  )
})
