import { expect, it } from 'vitest'
import { DueGate } from '../../src/core/due-gate.ts'

const due = (nowMs: number, monoMs = 0) => ({
  nowMs,
  monoMs,
  hasDue: true,
  isCaughtUp: false,
  isFastForwarded: false,
})

function clear(gate: DueGate, nowMs: number, monoMs: number): void {
  expect(gate.onTick(due(nowMs, monoMs))).toBe(true)
  gate.onLookup(0)
  expect(gate.onProcessed(0, monoMs)).toBe(true)
}

it('clears only the time before the lookup, and only once its offset is processed', () => {
  const gate = new DueGate()
  expect(gate.onTick({ ...due(900), hasDue: false })).toBe(false)
  expect([gate.onTick(due(1000)), gate.onTick(due(1100))]).toEqual([true, false])
  expect(gate.onProcessed(99, 0)).toBe(false)
  gate.onLookup(10)
  expect([gate.onTick(due(1200)), gate.onProcessed(9, 0), gate.clearedMs]).toEqual([false, false, -Infinity])
  expect([gate.onProcessed(10, 0), gate.clearedMs]).toEqual([true, 1000])
})

it('tries again after a failed lookup, and follows a log that was truncated', () => {
  const gate = new DueGate()
  gate.onTick(due(1000))
  gate.onLookup(null)
  expect(gate.onTick(due(1100))).toBe(true)
  gate.onLookup(10)
  expect(gate.onTick(due(7000, 5000))).toBe(true)
  gate.onLookup(8)
  expect([gate.onProcessed(8, 5000), gate.clearedMs]).toEqual([true, 1100])
})

it('withdraws what it has cleared when the clocks are set back', () => {
  const gate = new DueGate()
  clear(gate, 9000, 0)
  gate.onTick(due(9500))
  gate.onTick(due(2000))
  expect(gate.clearedMs).toBe(2000)
  gate.onLookup(0)
  gate.onProcessed(0, 0)
  expect(gate.clearedMs).toBe(2000)
})

it('sees a backlog only in what has been cleared for a second, however the wall clocks jump', () => {
  const gate = new DueGate()
  clear(gate, 1000, 0)
  clear(gate, 500_000, 100)
  expect(gate.backlogMs).toBe(-Infinity)
  clear(gate, 501_000, 1100)
  expect(gate.backlogMs).toBe(1000)
  gate.onTick(due(400, 1200))
  gate.onLookup(0)
  gate.onProcessed(0, 2200)
  expect(gate.backlogMs).toBe(400)
})

it('counts a jump of the clocks as an outage, which a lookup from before the jump does not end', () => {
  const gate = new DueGate()
  clear(gate, 1000, 0)
  gate.onTick(due(1100, 100))
  gate.onTick(due(9_000_000, 200))
  gate.onLookup(0)
  gate.onProcessed(0, 200)
  expect(gate.outageEndMs).toBe(1000)
  clear(gate, 9_000_100, 300)
  expect(gate.outageEndMs).toBe(9_000_100)
})

it("counts a start and a stall as outages, but neither an idle time nor a simulation's jump", () => {
  const gate = new DueGate()
  clear(gate, 1000, 0)
  gate.onTick({ ...due(9_000_000, 100), isFastForwarded: true })
  gate.onLookup(0)
  gate.onProcessed(0, 100)
  gate.onTick({ ...due(9_500_000, 500_000), hasDue: false, isCaughtUp: true })
  clear(gate, 9_500_100, 500_100)
  expect(gate.outageEndMs).toBe(1000)
  clear(gate, 9_600_000, 600_000)
  expect(gate.outageEndMs).toBe(9_600_000)
})
