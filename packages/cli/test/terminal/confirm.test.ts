import { PassThrough } from 'node:stream'
import { afterEach, expect, test, vi } from 'vitest'
import { usageError } from '../../src/program/cli-error.ts'
import { confirm } from '../../src/terminal/confirm.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

test.each([
  ['Ctrl-D', '\u0004'],
  ['Ctrl-C', '\u0003'],
  ['another answer', 'no\r'],
])('%s to a question is a no', async (_what, keys) => {
  const terminal = (): PassThrough => Object.assign(new PassThrough(), { isTTY: true, columns: 80 })
  const input = terminal()
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never)
  vi.spyOn(process, 'stderr', 'get').mockReturnValue(terminal() as never)
  const refused = usageError('nothing was deleted')
  const answer = confirm('Delete?', refused, new AbortController().signal)
  input.write(keys)
  await expect(answer).rejects.toBe(refused)
})
