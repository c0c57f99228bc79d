import { offset } from '@millrace/base'
import { expect, test } from 'vitest'
import { LeaderLease } from '../../src/lifecycle/leader-lease.ts'

function leaseAt(appliedOffset: number): { lease: LeaderLease; ends: number[] } {
  const ends: number[] = []
  const lease = new LeaderLease({ sessionTimeoutMs: 2000, heartbeatIntervalMs: 400 }, (ms) => ends.push(ms))
  lease.onApplied(offset(appliedOffset))
  return { lease, ends }
}

test('a lease begins when the heartbeat was sent, however late its answer is read', () => {
  const { lease, ends } = leaseAt(5)
  lease.onHeartbeat(100, 1500, { decidedOffset: offset(5) })
  expect(ends).toEqual([2100])
})

test('a lease waits for the metadata, and a broker that always lags a little still gets each one', () => {
  const { lease, ends } = leaseAt(5)
  lease.onHeartbeat(0, 1, { decidedOffset: offset(6) })
  lease.onHeartbeat(400, 401, { decidedOffset: offset(8) })
  expect(ends).toEqual([])
  lease.onApplied(offset(7))
  expect(ends).toEqual([2000])
  lease.onApplied(offset(8))
  expect(ends).toEqual([2000, 2400])
})

test('after a gap, only the next regular heartbeat gives a lease', () => {
  const { lease, ends } = leaseAt(5)
  for (const sentAtMs of [0, 9000, 9002, 9402])
    lease.onHeartbeat(sentAtMs, sentAtMs + 1, { decidedOffset: offset(5) })
  expect(ends).toEqual([2000, 11_402])
})

test("a lease is no longer than the controller's session", () => {
  const { lease, ends } = leaseAt(5)
  lease.onHeartbeat(0, 1, { decidedOffset: offset(5), sessionTimeoutMs: 1000 })
  lease.onHeartbeat(400, 401, { decidedOffset: offset(5), sessionTimeoutMs: 9000 })
  expect(ends).toEqual([1000, 2400])
})
