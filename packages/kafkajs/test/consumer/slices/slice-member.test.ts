import { Cluster } from '@millrace/client'
import { expect, it, vi } from 'vitest'
import { SliceMember } from '../../../src/consumer/slices/slice-member.ts'
import { inSimulation, range } from '../../../../handlers/test/run/run-rig.ts'

const config = { 'offsets.topic.num.partitions': 1, 'group.initial.rebalance.delay.ms': 0 }
const EVENTS = ['onRebalance', 'onJoined', 'onHeartbeat', 'onStart', 'onRevoked', 'onDrop', 'onReady']
const any = () => true
const spanOf = ({ firstOffset, endOffset }) => [firstOffset, endOffset]

/** Each partition has six batches of one record, and a slice holds two. */
function withMember(test, partitions = 1) {
  return inSimulation(
    async (rig) => {
      const { sim, producer } = rig
      for (const index of range(6 * partitions))
        await producer.send('orders', { value: 'x'.repeat(1000), partition: index % partitions })
      const listener = {
        ...Object.fromEntries(EVENTS.map((name) => [name, vi.fn(async () => {})])),
        onFetch: vi.fn(() => () => {}),
      }
      const member = new SliceMember(new Cluster({ bootstrap: sim.bootstrap, kind: 'consumer' }), {
        consumer: {
          group: 'billing',
          partitionMaxBytes: 2500,
          heartbeatIntervalMs: 200,
          maxWaitMs: 100,
          assignors: ['range'],
        },
        topics: new Map([['orders', 'earliest']]),
        rebalanceTimeoutMs: 10_000,
        listener,
      })
      await member.join()
      const reading = member.runFetchLoop()
      const take = async () => {
        // Asking in vain makes the member read on.
        member.takeSlice(() => false)
        await sim.sleep(300)
        return member.takeSlice(any)
      }
      const finish = (slice, nextOffset = slice.endOffset) =>
        member.completeSlice(Object.assign(slice, { nextOffset }))
      await test({
        ...rig,
        member,
        listener,
        take,
        finish,
        buffer: member.bufferOf({ topic: 'orders', partition: 0 }),
      })
      await member.close()
      await reading
      expect([...member.buffers]).toEqual([])
    },
    { partitions, config },
  )
}

it('hands out one bounded slice of a partition at a time, and commits only what it is given', () =>
  withMember(async ({ member, buffer, take, finish, listener, committed, sim, admin }) => {
    expect(buffer).toMatchObject({ storedOffset: -1, startsAtEnd: false })
    for (const offset of [0, 2, 4]) {
      expect(member.isCaughtUp).toBe(false)
      const slice = await take()
      expect(slice).toMatchObject({ firstOffset: offset, endOffset: offset + 2, highWatermark: 6 })
      expect([await take(), buffer.finishedOffset, member.isCaughtUp]).toEqual([null, offset, false])
      finish(slice)
    }
    expect([member.isCaughtUp, buffer.startOffset, buffer.finishedOffset]).toEqual([true, 0, 6])
    expect(listener.onReady).toHaveBeenCalled()
    expect(await committed()).toBeUndefined()
    await sim.createTopic('other')
    await member.commit(
      ['orders', 'other'].map((topic) => ({ topic, partition: 0, offset: 3, metadata: null })),
    )
    expect(await admin.listGroupOffsets('billing')).toMatchObject([{ offset: 3 }, { offset: 3 }])
  }))

it('goes on where a slice was left, unless a seek has made it stale', () =>
  withMember(async ({ buffer, take, finish }) => {
    finish(await take(), 1)
    const again = await take()
    finish(again, 4)
    const ahead = await take()
    buffer.seek({ offset: 0 })
    expect([buffer.finishedOffset, buffer.startOffset]).toEqual([0, -1])
    finish(ahead, 5)
    expect([again, ahead, await take()].map(spanOf)).toEqual([
      [1, 3],
      [4, 6],
      [0, 2],
    ])
  }))

it('work that finishes late moves the position forward, and never back', () =>
  withMember(async ({ buffer, take, finish }) => {
    finish(await take())
    buffer.finishLate(3)
    buffer.finishLate(1)
    const slice = await take()
    buffer.finishLate(4)
    expect([slice.firstOffset, slice.nextOffset]).toEqual([3, 4])
  }))

it('a full buffer is not fetched, and a paused one holds nothing and loses nothing', () =>
  withMember(async ({ member, buffer, take, finish, listener }) => {
    const slice = await take()
    await take()
    listener.onFetch.mockClear()
    await take()
    expect(listener.onFetch).not.toHaveBeenCalled()
    buffer.setPaused(true)
    finish(slice)
    expect([await take(), buffer.isEmpty, member.isCaughtUp]).toEqual([null, true, true])
    buffer.setPaused(false)
    finish(await take())
    buffer.setPaused(true)
    expect([buffer.isEmpty, buffer.finishedOffset]).toEqual([true, 4])
  }))

it('partitions take turns', () =>
  withMember(async ({ take, finish }) => {
    let order = ''
    for (let slice = await take(); slice !== null; slice = await take()) {
      order += slice.buffer.partition
      finish(slice)
    }
    expect(['010101', '101010']).toContain(order)
  }, 2))

it("a partition that nobody takes does not keep another's records away", () =>
  withMember(async ({ sim, member, finish }) => {
    const wanted = member.bufferOf({ topic: 'orders', partition: 1 })
    for (let round = 0; round < 10; round++) {
      await sim.sleep(200)
      const slice = member.takeSlice((buffer) => buffer === wanted)
      if (slice !== null) finish(slice)
    }
    expect(wanted.finishedOffset).toBe(6)
  }, 2))

it('is busy since the last sign of life of a slice in progress', () =>
  withMember(async ({ sim, member, take, finish }) => {
    const slice = await take()
    for (const move of [() => slice.heartbeatCount++, () => slice.nextOffset++, () => finish(slice, 1)]) {
      await sim.sleep(500)
      expect(member.busyMs).toBeCloseTo(500, -2)
      move()
      expect(member.busyMs).toBe(0)
    }
  }))

it('keeps a partition in a rebalance until its slice is completed', () =>
  withMember(async ({ sim, member, buffer, take, finish, listener, consumer }) => {
    const slice = await take()
    expect(member.isRevoking(buffer)).toBe(false)
    const joining = consumer({ assignors: ['range'] })
      .subscribe('orders')
      .connect()
    await sim.sleep(1000)
    expect([member.isRevoking(buffer), listener.onRevoked.mock.calls]).toEqual([true, []])
    finish(slice)
    await sim.sleep(1)
    expect(listener.onRevoked).toHaveBeenCalledOnce()
    await joining
    expect(listener.onStart.mock.calls[0][0]).toBe(listener.onDrop.mock.calls[0][0])
    buffer.seek({ offset: 0 })
    expect(buffer).toMatchObject({ isDropped: true, isEmpty: true, seekGeneration: slice.seekGeneration + 1 })
  }))
