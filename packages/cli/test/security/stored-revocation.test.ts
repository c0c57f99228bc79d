import { BrokerError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { expect, test, vi } from 'vitest'
import { runAllSteps } from '../../src/security/stored-revocation.ts'

test.each([
  ['node 2 is out of contact with the controller', 1],
  ['the outcome is not known', 0],
])('a command goes on only after a step that is stored, and fails in the end: %s', async (detail, calls) => {
  const error = new BrokerError(ErrorCode.REQUEST_TIMED_OUT, 'create ACLs', detail)
  const next = vi.fn(async () => {})
  await expect(runAllSteps([() => Promise.reject(error), next])).rejects.toBe(error)
  expect(next).toHaveBeenCalledTimes(calls)
})
