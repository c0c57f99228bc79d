import { describe, expect, it } from 'vitest'
import { seededRng } from '@millrace/base'
import { BatchRing, RingMemory } from '../../src/forwarding/batch-ring.ts'

describe('BatchRing', () => {
  it('never overwrites a lent region, in whatever order regions are released', () => {
    const rng = seededRng(1)
    const ring = new BatchRing(1000)
    const borrower = new RingMemory(ring.memory.shared)
    const lent: { region: number; content: Buffer }[] = []
    let reserved = 0
    for (let step = 0; step < 1000; step++) {
      const content = Buffer.alloc(rng.below(4) === 0 ? 0 : rng.below(200), step)
      const region = ring.tryReserve(content.length)
      if (region !== null) {
        ring.memory.bytes.set(content, region)
        lent.push({ region, content })
        reserved++
      }
      expect(lent).not.toHaveLength(0)
      for (const one of lent.splice(rng.below(lent.length), region === null ? 3 : rng.below(2))) {
        expect(one.content.equals(borrower.bytes.subarray(one.region, one.region + one.content.length))).toBe(
          true,
        )
        borrower.release(one.region)
      }
    }
    expect(reserved).toBeGreaterThan(500)
  })

  it('wraps around, and starts over when it is empty', () => {
    const ring = new BatchRing(3 * 104)
    const reserve = () => ring.tryReserve(96)
    expect([reserve(), reserve(), reserve(), reserve()]).toEqual([8, 112, 216, null])
    ring.memory.release(112)
    expect(reserve()).toBeNull()
    ring.memory.release(8)
    expect([reserve(), reserve(), reserve()]).toEqual([8, 112, null])
    for (const region of [216, 8, 112]) ring.memory.release(region)
    expect([ring.tryReserve(305), ring.tryReserve(304)]).toEqual([null, 8])
  })

  it('leaves its memory to a lost borrower that may still read it', () => {
    const ring = new BatchRing(1000)
    const { memory } = ring
    memory.release(ring.tryReserve(900)!)
    ring.onBorrowerLost()
    expect(ring.memory).toBe(memory)
    ring.tryReserve(900)
    ring.onBorrowerLost()
    expect(ring.tryReserve(900)).not.toBeNull()
    expect(ring.memory.shared).not.toBe(memory.shared)
  })
})
