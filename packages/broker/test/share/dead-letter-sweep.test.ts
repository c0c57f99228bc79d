import { expect, it, vi } from 'vitest'
import { DeadLetterSweep } from '../../src/share/dead-letter-sweep.ts'

it('a request that fails is logged, and ends neither this sweep nor the later ones', async () => {
  const due = []
  const send = vi.fn().mockResolvedValue({ groups: [] }).mockRejectedValueOnce(new Error('no'))
  const warn = vi.fn()
  new DeadLetterSweep({
    nodeId: 1,
    deadlines: { after: (_, run) => due.push(run) },
    brokers: { send },
    logger: { warn },
    archivingGroups: () => Array.from({ length: 51 }, (_, at) => `g${at}`),
  }).start()
  due.pop()()
  await new Promise(setImmediate)
  expect([send.mock.calls.length, warn.mock.calls.length, due.length]).toEqual([2, 1, 1])
})
