import { type BucketWarning, ObjectStoreError } from '@millrace/base'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { BackupError } from '../../src/core/backup-error.ts'
import { runSettingsCheckLoop } from '../../src/verify/bucket-settings-check.ts'

const CERTAIN = { message: 'certain', isCertain: true }
const POSSIBLE = { message: 'possible', isCertain: false }
const INTERVAL_MS = 5 * 60_000

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function start(checksBucketSettings = true) {
  const logged: string[] = []
  const remoteStore = { backupKey: '' }
  const checkSettings = vi.fn<() => Promise<BucketWarning[]>>().mockResolvedValue([CERTAIN, POSSIBLE])
  const setTaskProblem = vi.fn<(task: string, problem: string | null) => Promise<void>>().mockResolvedValue()
  const isResponsible = vi.fn<() => boolean>().mockReturnValue(true)
  const context = {
    env: {
      clock: { monoMs: () => Date.now() },
      log: { warn: (_: object, line: string) => logged.push(line) },
    },
    deadlines: { after: (ms: number, callback: () => void) => setTimeout(callback, ms) },
    config: { remote: { checksBucketSettings } },
    cluster: { image: { remoteStore } },
  }
  void runSettingsCheckLoop({
    context,
    store: { checkSettings },
    state: { setTaskProblem },
    isResponsible,
  } as never)
  const problem = (): string | null | undefined => setTaskProblem.mock.lastCall?.[1]
  return { logged, remoteStore, checkSettings, setTaskProblem, isResponsible, problem }
}

test('each warning is logged once, and a certain one is published until it is fixed', async () => {
  const { logged, remoteStore, checkSettings, problem } = start()
  await vi.advanceTimersByTimeAsync(10_000)
  remoteStore.backupKey = 'first'
  await vi.advanceTimersByTimeAsync(10_000)
  expect([logged, problem(), checkSettings.mock.calls.length]).toEqual([
    ['certain', 'possible'],
    'certain',
    2,
  ])
  checkSettings.mockResolvedValue([POSSIBLE])
  await vi.advanceTimersByTimeAsync(INTERVAL_MS)
  expect([problem(), checkSettings.mock.calls.length]).toEqual([null, 3])
})

test('an outage neither clears a problem nor ends the checks', async () => {
  const { checkSettings, setTaskProblem, problem } = start()
  checkSettings.mockRejectedValueOnce(new ObjectStoreError('unavailable', 'down'))
  await vi.advanceTimersByTimeAsync(10_000)
  expect(problem()).toBeUndefined()
  setTaskProblem.mockRejectedValueOnce(new BackupError('no controller responds'))
  await vi.advanceTimersByTimeAsync(INTERVAL_MS)
  expect(problem()).toBe('certain')
  expect(setTaskProblem.mock.calls.length).toBeGreaterThan(1)
})

test('turning the check off clears its problem', async () => {
  const { checkSettings, problem } = start(false)
  await vi.advanceTimersByTimeAsync(10_000)
  expect([problem(), checkSettings.mock.calls]).toEqual([null, []])
})

test('only the responsible broker checks, and it never publishes the result of an earlier turn', async () => {
  const { checkSettings, setTaskProblem, isResponsible, problem } = start()
  await vi.advanceTimersByTimeAsync(10_000)
  isResponsible.mockReturnValue(false)
  setTaskProblem.mockClear()
  checkSettings.mockClear().mockRejectedValue(new ObjectStoreError('unavailable', 'down'))
  await vi.advanceTimersByTimeAsync(INTERVAL_MS)
  expect(checkSettings).not.toHaveBeenCalled()
  isResponsible.mockReturnValue(true)
  await vi.advanceTimersByTimeAsync(10_000)
  expect([problem(), checkSettings.mock.calls.length]).toEqual([undefined, 1])
})
