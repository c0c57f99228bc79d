import { Cluster } from '@millrace/client'
import { expect, it, vi } from 'vitest'
import { PortionMember } from '../../../src/consumer/portions/portion-member.ts'
import { inSimulation, range } from '../../../../handlers/test/run/run-rig.ts'

const config = { 'offsets.topic.num.partitions': 1, 'group.initial.rebalance.delay.ms': 0 }
const EVENTS = ['onRebalance', 'onJoined', 'onHeartbeat', 'onStart', 'onRevoked', 'onDrop', 'onReady']
const any = () => true
const spanOf = ({ firstOffset, endOffset }) => [firstOffset, endOffset]

/** Each partition has six batches of one record, and a portion holds two. */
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
      const member = new PortionMember(new Cluster({ bootstrap: sim.bootstrap, kind: 'consumer' }), {
        consumer: {
          group: 'billing',
          partitionMaxBytes: 2500,
          heartbeatIntervalMs: 200,
          maxWaitMs: 100,
          assignors: ['range'],
        },
        topics: new Map([['orders', 'beginning']]),
        rebalanceTimeoutMs: 10_000,
        listener,
      })
      await member.join()
      const reading = member.read()
      const take = async () => {
        // Asking in vain makes the member read on.
        member.take(() => false)
        await sim.sleep(300)
        return member.take(any)
      }
      const finish = (portion, nextOffset = portion.endOffset) =>
        member.putDown(Object.assign(portion, { nextOffset }))
      await test({
        ...rig,
        member,
        listener,
        take,
        finish,
        shelf: member.shelfOf({ topic: 'orders', partition: 0 }),
      })
      await member.close()
      await reading
      expect([...member.shelves]).toEqual([])
    },
    { partitions, config },
  )
}

it('hands out one bounded portion of a partition at a time, and commits only what it is given', () =>
  withMember(async ({ member, shelf, take, finish, listener, committed, sim, admin }) => {
    expect(shelf).toMatchObject({ storedOffset: -1, startsAtEnd: false })
    for (const offset of [0, 2, 4]) {
      expect(member.isCaughtUp).toBe(false)
      const portion = await take()
      expect(portion).toMatchObject({ firstOffset: offset, endOffset: offset + 2, highWatermark: 6 })
      expect([await take(), shelf.finishedOffset, member.isCaughtUp]).toEqual([null, offset, false])
      finish(portion)
    }
    expect([member.isCaughtUp, shelf.startOffset, shelf.finishedOffset]).toEqual([true, 0, 6])
    expect(listener.onReady).toHaveBeenCalled()
    expect(await committed()).toBeUndefined()
    await sim.createTopic('other')
    await member.commit(
      ['orders', 'other'].map((topic) => ({ topic, partition: 0, offset: 3, metadata: null })),
    )
    expect(await admin.listGroupOffsets('billing')).toMatchObject([{ offset: 3 }, { offset: 3 }])
  }))

it('goes on where a portion was left, unless a seek has made it stale', () =>
  withMember(async ({ shelf, take, finish }) => {
    finish(await take(), 1)
    const again = await take()
    finish(again, 4)
    const ahead = await take()
    shelf.seek({ offset: 0 })
    expect([shelf.finishedOffset, shelf.startOffset]).toEqual([0, -1])
    finish(ahead, 5)
    expect([again, ahead, await take()].map(spanOf)).toEqual([
      [1, 3],
      [4, 6],
      [0, 2],
    ])
  }))

it('work that finishes late moves the position forward, and never back', () =>
  withMember(async ({ shelf, take, finish }) => {
    finish(await take())
    shelf.finishLate(3)
    shelf.finishLate(1)
    const portion = await take()
    shelf.finishLate(4)
    expect([portion.firstOffset, portion.nextOffset]).toEqual([3, 4])
  }))

it('a full shelf is not fetched, and a paused one holds nothing and loses nothing', () =>
  withMember(async ({ member, shelf, take, finish, listener }) => {
    const portion = await take()
    await take()
    listener.onFetch.mockClear()
    await take()
    expect(listener.onFetch).not.toHaveBeenCalled()
    shelf.setPaused(true)
    finish(portion)
    expect([await take(), shelf.isEmpty, member.isCaughtUp]).toEqual([null, true, true])
    shelf.setPaused(false)
    finish(await take())
    shelf.setPaused(true)
    expect([shelf.isEmpty, shelf.finishedOffset]).toEqual([true, 4])
  }))

it('partitions take turns', () =>
  withMember(async ({ take, finish }) => {
    let order = ''
    for (let portion = await take(); portion !== null; portion = await take()) {
      order += portion.shelf.partition
      finish(portion)
    }
    expect(['010101', '101010']).toContain(order)
  }, 2))

it("a partition that nobody takes does not keep another's records away", () =>
  withMember(async ({ sim, member, finish }) => {
    const wanted = member.shelfOf({ topic: 'orders', partition: 1 })
    for (let round = 0; round < 10; round++) {
      await sim.sleep(200)
      const portion = member.take((shelf) => shelf === wanted)
      if (portion !== null) finish(portion)
    }
    expect(wanted.finishedOffset).toBe(6)
  }, 2))

it('is busy since the last sign of life of a portion in hand', () =>
  withMember(async ({ sim, member, take, finish }) => {
    const portion = await take()
    for (const move of [() => portion.beats++, () => portion.nextOffset++, () => finish(portion, 1)]) {
      await sim.sleep(500)
      expect(member.busyMs).toBeCloseTo(500, -2)
      move()
      expect(member.busyMs).toBe(0)
    }
  }))

it('keeps a partition in a rebalance until its portion is put down', () =>
  withMember(async ({ sim, member, shelf, take, finish, listener, consumer }) => {
    const portion = await take()
    expect(member.isHandingOver(shelf)).toBe(false)
    const joining = consumer({ assignors: ['range'] })
      .subscribe('orders')
      .connect()
    await sim.sleep(1000)
    expect([member.isHandingOver(shelf), listener.onRevoked.mock.calls]).toEqual([true, []])
    finish(portion)
    await sim.sleep(1)
    expect(listener.onRevoked).toHaveBeenCalledOnce()
    await joining
    expect(listener.onStart.mock.calls[0][0]).toBe(listener.onDrop.mock.calls[0][0])
    shelf.seek({ offset: 0 })
    expect(shelf).toMatchObject({ isDropped: true, isEmpty: true, era: portion.era + 1 })
  }))
