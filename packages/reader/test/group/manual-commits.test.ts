/** What commits by hand and seeks store, with loops over messages and over batches. */
import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { FIRST, looping, values, watched } from '../watched-rig.ts'

/** A member with one batch of five messages, and the loop that has taken this batch. */
function withBatch(options, test) {
  return watched(async (rig) => {
    rig.put(values(5))
    const reader = rig.consumer().subscribe('flights', { commit: 'manual', ...options })
    const loop = reader.batches()
    const { value: batch } = await rig.until(loop.next())
    const commit = (upTo) => rig.until(reader.commit(upTo)).then(() => rig.group.committed())
    await test({ ...rig, reader, loop, batch, commit })
    await loop.return()
  })
}

it('`commit()` covers a batch in hand that was not begun, and a begun one up to its last message taken', async () => {
  await withBatch({}, async ({ commit }) => expect(await commit()).toBe(5))
  await withBatch({}, async ({ batch, commit }) => {
    const messages = batch[Symbol.iterator]()
    for (const offset of [1, 2]) expect([messages.next().done, await commit()]).toEqual([false, offset])
  })
})

it('`commit()` after the loop has exited covers nothing of a batch that was not begun', () =>
  withBatch({}, async ({ loop, commit, reader }) => {
    await loop.return()
    expect([(await commit()) ?? 0, reader.position(FIRST)]).toEqual([0, 0])
  }))

it("with unfinished: 'again', a batch comes again from its first message that was not committed", () =>
  withBatch({ unfinished: 'again' }, async ({ batch, loop, commit, reader, advance }) => {
    const [first, second] = batch
    expect([await commit(second), await commit(first)]).toEqual([2, 2])
    await loop.return()
    expect(reader.position(FIRST)).toBe(2)
    const seen = looping(reader)
    await advance(0)
    expect(seen).toEqual([2, 3, 4])
  }))

it('a seek drops what a loop has left, in the position, the next commit and the next loop', () =>
  withBatch({ unfinished: 'again' }, async ({ loop, commit, reader, advance }) => {
    await loop.return()
    reader.seek(FIRST, { offset: 4 })
    expect([reader.position(FIRST), await commit()]).toEqual([4, 4])
    const seen = looping(reader)
    await advance(600)
    expect(seen).toEqual([4])
  }))

it.each([1, 4])(
  'after an inner loop has exited at offset %i, the outer one goes on only if that is committed',
  (last) =>
    withBatch({}, async ({ batch, loop, reader, put, until }) => {
      let left
      for (left of batch) if (left.offset === last) break
      put(['next'])
      await expect(loop.next()).rejects.toThrow(`left at offset ${last} of flights-0`)
      await until(reader.commit(left))
      const next = reader.batches()
      expect((await until(next.next())).value.firstOffset).toBe(last + 1)
      await next.return()
    }),
)

it('an inner loop that goes on after a `break`, or takes nothing, leaves nothing to come again', () =>
  withBatch({ unfinished: 'again' }, async ({ batch, loop, put, until }) => {
    const [first] = batch
    expect([first, ...batch]).toHaveLength(5)
    for (const count of [5, 6]) {
      put(['next'])
      const { value: next } = await until(loop.next())
      expect(next.firstOffset).toBe(count)
      expect(next[Symbol.iterator]().return().done).toBe(true)
    }
  }))

it('a commit that times out names the last refusal, and leaves the member its partition', () =>
  watched(async ({ consumer, put, until, advance, group, warnings }) => {
    put(values(1))
    const reader = consumer({ apiTimeoutMs: 500 }).subscribe('flights', { commit: 'manual' })
    looping(reader)
    await advance(100)
    const partitions = [{ partitionIndex: 0, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }]
    group.intercept('OffsetCommit', ({ topics }) => ({ topics: [{ ...topics[0], partitions }] }))
    await expect(until(reader.commit())).rejects.toMatchObject({
      code: 'TIMEOUT',
      message: expect.stringContaining('COORDINATOR_LOAD_IN_PROGRESS'),
    })
    group.intercept('OffsetCommit', () => undefined)
    await until(reader.commit())
    expect(group.committed()).toBe(1)
    warnings.length = 0
  }))

it('a callback sees the partitions that it is told of, and can commit and seek them', () =>
  watched(async ({ consumer, put, until, advance, group }) => {
    put(values(5))
    const reader = consumer().subscribe('flights', {
      commit: 'manual',
      onAssigned: () => reader.seek(reader.partitions[0], { offset: 3 }),
      onRevoked: () => reader.commit(),
    })
    const seen = looping(reader)
    await advance(100)
    await until(reader.close())
    expect([seen, group.committed()]).toEqual([[3, 4], 5])
  }))

it('a member that has stalled beyond its session delivers nothing before it has joined again', () =>
  watched(async ({ consumer, stall, group, put, advance, warnings }) => {
    const seen = looping(consumer({ sessionTimeoutMs: 3000 }).subscribe('flights'))
    await advance(100)
    for (const api of ['Heartbeat', 'JoinGroup']) group.intercept(api, () => 'drop')
    stall(4000)
    put(values(1))
    await advance(0)
    expect(seen).toEqual([])
    warnings.length = 0
  }))

it('what comes again holds back the position and the commit of its own partition only', () =>
  watched(
    async ({ consumer, put, until, group }) => {
      put(values(5), { partition: 1 })
      const reader = consumer().subscribe('flights', { commit: 'manual', unfinished: 'again' })
      const loop = reader.batches()
      await until(loop.next())
      put(values(3))
      await until(loop.next())
      await loop.return()
      const again = reader.messages()
      expect((await until(again.next())).value).toMatchObject({ ...FIRST, offset: 0 })
      await until(reader.commit())
      expect([group.committed(0), group.committed(1), reader.lag()]).toEqual([1, 5, 2])
      await again.return()
    },
    { partitions: 2 },
  ))

it.each([
  ['nothing was delivered', 0, false, 'stored'],
  ['all was committed', 2, true, 'stored'],
  ['messages are uncommitted', 2, false, 'PARTITION_LOST'],
])('after a close, `commit()` tells the truth if %s', (_, count, isCommitted, outcome) =>
  watched(async ({ consumer, put, until, advance }) => {
    if (count > 0) put(values(count))
    const reader = consumer().subscribe('flights', { commit: 'manual' })
    looping(reader)
    await advance(100)
    if (isCommitted) await until(reader.commit())
    await until(reader.close())
    const result = reader.commit().then(
      () => 'stored',
      (error) => error.code,
    )
    expect(await until(result)).toBe(outcome)
  }),
)

it('what was processed before a seek is committed while its target is still looked up', () =>
  watched(async ({ consumer, cluster, group, put, advance }) => {
    const reader = consumer({ commitIntervalMs: 500, retryBackoffMs: 100 }).subscribe('flights')
    looping(reader)
    await advance(300)
    put(values(3))
    await advance(0)
    cluster.intercept('ListOffsets', () => 'drop')
    reader.seek(FIRST, 'latest')
    await advance(600)
    expect([reader.position(FIRST), group.committed()]).toEqual([null, 3])
    cluster.intercept('ListOffsets', () => undefined)
  }))

it('a member that has lost its only partition neither commits the message in hand nor gives its offset', () =>
  withBatch({}, async ({ reader, batch, group, until, advance, warnings }) => {
    group.intercept('Heartbeat', () => ({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID }))
    await advance(1100)
    expect([reader.partitions, batch.signal.aborted]).toEqual([[], true])
    expect(() => reader.offsets()).toThrow('no longer has flights-0')
    await expect(until(reader.commit())).rejects.toMatchObject({ code: 'PARTITION_LOST', retriable: false })
    warnings.length = 0
  }))
