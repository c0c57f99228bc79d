import { MillraceError } from '@millrace/client'
import { expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { warnOfUnwrittenDeadLetters } from '../../src/dead-letters/unwritten-dead-letters.ts'

const at = (offset: number, share: object) => [{ topic: 'jobs', partition: 0, offset, share }]
const WAITING = { archivingCount: 1 }

test.concurrent.for([
  ['still waits', at(5, WAITING), 1],
  ['has been written meanwhile', at(5, {}), 0],
  ['has been followed by another one', at(6, WAITING), 0],
  ["can't be looked up again", new MillraceError('TIMEOUT', 'no response'), 0],
] as const)('only a lasting wait causes a warning: a dead letter %s', async ([, second, warnings]) => {
  const listGroupOffsets = vi
    .fn(() => (second instanceof Error ? Promise.reject(second) : Promise.resolve(second)))
    .mockResolvedValueOnce(at(5, WAITING))
  const warn = vi.fn()
  const context = { options: { timeout: WAIT_MS }, output: { warn } }
  await warnOfUnwrittenDeadLetters({ listGroupOffsets } as never, context as never, ['g'])
  expect(warn).toHaveBeenCalledTimes(warnings)
})
