import { describe, expect, it } from 'vitest'
import { ReplicaClock } from '../../src/replica/replica-clock.ts'
import type { TickedReplica } from '../../src/replica/replica-dependencies.ts'
import { VirtualTime } from '../support/virtual-time.ts'

class Replica implements TickedReplica {
  tickNeed: TickedReplica['tickNeed'] = 'none'
  hasUnsentHighWatermark = false
  ticks = 0
  told = 0
  onTick: () => void = () => {}
  onTold: () => void = () => {}

  tick(): void {
    this.ticks += 1
    this.onTick()
  }

  sendHighWatermark(): void {
    this.told += 1
    this.onTold()
  }
}

function rig() {
  const time = new VirtualTime()
  return { time, clock: new ReplicaClock(time, time), replica: new Replica() }
}

/** @returns a replica that has just committed a record */
function commit(clock: ReplicaClock): Replica {
  const replica = new Replica()
  replica.onTold = () => {
    replica.hasUnsentHighWatermark = false
    clock.reschedule(replica)
  }
  replica.hasUnsentHighWatermark = true
  clock.reschedule(replica)
  return replica
}

describe('the clock of replicas', () => {
  it('first wakes a replica that waits for a flush or its followers after 100 ms, and then every 20 ms', () => {
    const { time, clock, replica } = rig()
    replica.tickNeed = 'routine'
    clock.reschedule(replica)
    time.advance(99)
    expect(replica.ticks).toBe(0)
    time.advance(41)
    expect(replica.ticks).toBe(3)
  })

  it('retries a failed fetch at the next multiple of 20 ms, although a later tick is scheduled', () => {
    const { time, clock, replica } = rig()
    commit(clock)
    time.advance(10)
    replica.tickNeed = 'prompt'
    clock.reschedule(replica)
    time.advance(10)
    expect([replica.ticks, time.pendingTimers]).toEqual([1, 1])
  })

  it('sends the high watermarks of a steady load together, each within 500 ms', () => {
    const { time, clock } = rig()
    const replicas: Replica[] = []
    const rounds = new Set<number>()
    for (let record = 0; record < 100; record++) {
      const replica = commit(clock)
      const { onTold } = replica
      replica.onTold = () => {
        rounds.add(time.monoMs())
        onTold()
      }
      replicas.push(replica)
      time.advance(50)
      if (record >= 9) expect(replicas[record - 9]!.told).toBe(1)
    }
    expect(rounds.size).toBeLessThanOrEqual(12)
  })

  it('adds only 64 younger high watermarks to those that are due', () => {
    const { time, clock } = rig()
    const oldest = commit(clock)
    const younger: Replica[] = []
    for (let record = 0; record < 400; record++) {
      time.advance(1)
      younger.push(commit(clock))
    }
    expect([oldest.told, younger.filter(({ told }) => told > 0).length]).toEqual([1, 64])
  })

  it('wakes a replica every 20 ms for as long as it wants to be woken', () => {
    const { time, clock, replica } = rig()
    replica.tickNeed = 'prompt'
    clock.reschedule(replica)
    time.advance(100)
    expect(replica.ticks).toBe(5)
    replica.onTick = () => {
      replica.tickNeed = 'none'
      clock.reschedule(replica)
    }
    time.advance(100)
    expect(replica.ticks).toBe(6)
    expect(replica.told).toBe(0)
  })

  it('has followers told of the high watermark after 100 ms, if nothing else is committed', () => {
    const { time, clock, replica } = rig()
    replica.hasUnsentHighWatermark = true
    clock.reschedule(replica)
    time.advance(99)
    expect(replica.told).toBe(0)
    time.advance(1)
    expect(replica.told).toBe(1)
    expect(replica.ticks).toBe(0)
  })

  it('sends no high watermark alone while records come every 50 ms', () => {
    const { time, clock, replica } = rig()
    for (let round = 0; round < 10; round++) {
      for (const isUntold of [false, true]) {
        replica.hasUnsentHighWatermark = isUntold
        clock.reschedule(replica)
      }
      time.advance(50)
    }
    expect(replica.told).toBe(0)
  })

  it('stands still while nobody is to be woken', () => {
    const { time, clock, replica } = rig()
    clock.reschedule(replica)
    expect(time.pendingTimers).toBe(0)
    replica.tickNeed = 'prompt'
    clock.reschedule(replica)
    expect(time.pendingTimers).toBe(1)
    replica.tickNeed = 'none'
    clock.reschedule(replica)
    time.advance(1000)
    expect([replica.ticks, time.pendingTimers]).toEqual([0, 0])
  })

  it('wakes all who want it in one turn, also one that comes or goes meanwhile', () => {
    const { time, clock, replica } = rig()
    const other = new Replica()
    const late = new Replica()
    for (const one of [replica, other, late]) one.tickNeed = 'prompt'
    replica.onTick = () => {
      clock.forget(replica)
      clock.reschedule(late)
    }
    clock.reschedule(replica)
    clock.reschedule(other)
    time.advance(20)
    expect([replica.ticks, other.ticks, late.ticks]).toEqual([1, 1, 0])
    time.advance(20)
    expect([replica.ticks, other.ticks, late.ticks]).toEqual([1, 2, 1])
    expect(time.pendingTimers).toBe(1)
  })

  it('wakes nobody that has gone, and nobody at all once it is closed', () => {
    const { time, clock, replica } = rig()
    replica.tickNeed = 'prompt'
    replica.hasUnsentHighWatermark = true
    clock.reschedule(replica)
    clock.forget(replica)
    time.advance(200)
    expect([replica.ticks, replica.told]).toEqual([0, 0])
    clock.reschedule(replica)
    clock.close()
    time.advance(200)
    expect([replica.ticks, replica.told, time.pendingTimers]).toEqual([0, 0, 0])
  })
})
