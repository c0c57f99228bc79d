import { expect, it } from 'vitest'
import { IdleDetector } from '../../src/core/idle-detector.ts'

it.each([
  ['is idle after idleMs without a record', [0, 60, 99, 100, 150], [null, null, null, 0, 50]],
  ['starts again after an outage', [0, 50, 111, 160, 210, 211], [null, null, null, null, null, 111]],
])('a partition %s', (_, responses, expected) => {
  const detector = new IdleDetector(100, 60)
  expect(responses.map((atMs) => detector.onCaughtUp(atMs))).toEqual(expected)
})

it('starts again after a record', () => {
  const detector = new IdleDetector(100, 1000)
  detector.onCaughtUp(0)
  detector.onBusy()
  expect([100, 199, 200].map((atMs) => detector.onCaughtUp(atMs))).toEqual([null, null, 100])
})
