import { expect, it, vi } from 'vitest'
import { Progress } from './progress.ts'

function outputAfter(elapsedMs, isRedrawn) {
  vi.useFakeTimers()
  let text = ''
  const progress = new Progress({ columns: 20, write: (chunk) => (text += chunk) }, isRedrawn)
  progress.running.set('types', '').set('unit', '3 of 9 files')
  vi.advanceTimersByTime(elapsedMs)
  progress.print('done')
  progress.stop()
  return text
}

it('writes whole lines without control characters to a log', () => {
  expect(outputAfter(16_000, false)).toBe('  15 s, running types; unit: 3 of 9 files\ndone\n')
})

it('redraws one line that fits the terminal', () => {
  const lines = outputAfter(2000, true).split('\u001B[1G\u001B[2K')
  expect(lines).toEqual(['', '  1 s, running type', '  2 s, running type', 'done\n'])
})
