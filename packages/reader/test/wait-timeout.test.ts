import { TimeoutError } from '@millrace/client'
import { expect, it, vi } from 'vitest'
import { VirtualWorld } from '../../net/test/virtual/world.ts'
import { WaitTimeout } from '../src/wait-timeout.ts'

const { signal } = new AbortController()
const clusterOf = (env) => ({ env, waits: { warn() {}, findCause() {} }, scope() {} })

it('a patient reader outlasts timeouts, and shows what it waits for until the call succeeds', async () => {
  const [world, waitTimeout] = [new VirtualWorld(), new WaitTimeout(Infinity)]
  const first = Promise.withResolvers()
  const call = vi.fn(async () => waitTimeout.wait.message).mockReturnValueOnce(first.promise)
  const result = waitTimeout.runWithRetries(clusterOf(world), signal, call)
  await world.advance(5999)
  expect(waitTimeout.wait).toBeNull()
  await world.advance(1)
  expect(waitTimeout.wait).toEqual({ for: 'broker', sinceMs: 1000, message: 'no broker has responded' })
  first.reject(new TimeoutError('too late'))
  expect([await result, waitTimeout.wait]).toEqual(['too late', null])
})

it.each([
  ['another error', Infinity, signal, new Error('no')],
  ['a time limit', 1000, signal, new TimeoutError('late')],
  ['an abort', Infinity, AbortSignal.abort(), new TimeoutError('late')],
])('%s ends the wait, and leaves no timer', async (_, giveUpMs, given, error) => {
  const world = new VirtualWorld()
  await expect(
    new WaitTimeout(giveUpMs).runWithRetries(clusterOf(world), given, vi.fn().mockRejectedValueOnce(error)),
  ).rejects.toBe(error)
  expect(world.pendingTimers).toBe(0)
})
