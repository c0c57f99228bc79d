import { expect, it } from 'vitest'
import { ConnectionTimeouts } from '../src/connection-timeouts.ts'

const LIMITS = { handshakeTimeoutMs: 100, frameTimeoutMs: 200, idleTimeoutMs: 300 }

function arriving(timeouts: ConnectionTimeouts): void {
  timeouts.requestSeen = true
  timeouts.onProcessed(10, true, false)
}

it.each<[string, number, (timeouts: ConnectionTimeouts) => unknown]>([
  ['a silent peer', 300, () => {}],
  ['a first request, from its first byte,', 110, (timeouts) => [10, 50].map((ms) => timeouts.onData(ms, 1))],
  ['a later request', 210, arriving],
  [
    'a request that has sent 640 more bytes',
    220,
    (timeouts) => (arriving(timeouts), timeouts.onData(50, 640)),
  ],
  ['a request that has sent very much', 250, (timeouts) => (arriving(timeouts), timeouts.onData(50, 1e6))],
  [
    'a request that follows another',
    250,
    (timeouts) => (arriving(timeouts), timeouts.onProcessed(50, true, true)),
  ],
])('%s has time until %i ms, and no longer', (_, dueMs, act) => {
  const timeouts = new ConnectionTimeouts(LIMITS, 0)
  act(timeouts)
  expect([dueMs, dueMs + 1].map((ms) => timeouts.findExpiredTimeout(ms, 0, true) !== null)).toEqual([
    false,
    true,
  ])
})

it('a peer that slowly reads a long response is neither idle nor stalled', () => {
  const timeouts = new ConnectionTimeouts(LIMITS, 0)
  expect([timeouts.findExpiredTimeout(400, 9, true), timeouts.findExpiredTimeout(800, 8, true)]).toEqual([
    null,
    null,
  ])
  expect([7, 8].map((pendingBytes) => timeouts.stalledMs(900, pendingBytes))).toEqual([0, 100])
})

it('a peer whose request has arrived is idle only from its last byte on', () => {
  const timeouts = new ConnectionTimeouts(LIMITS, 0)
  arriving(timeouts)
  timeouts.onData(100, 1)
  timeouts.onProcessed(100, false, true)
  expect([timeouts.findExpiredTimeout(400, 0, true), timeouts.findExpiredTimeout(401, 0, true)]).toEqual([
    null,
    { cause: 'idle', reason: 'idle for 300 ms' },
  ])
})

it('a peer that does not read its responses is at fault, not idle', () => {
  const timeouts = new ConnectionTimeouts(LIMITS, 0)
  expect([100, 401].map((ms) => timeouts.findExpiredTimeout(ms, 9, true)?.cause)).toEqual([
    undefined,
    'fault',
  ])
})
