import { expect, it } from 'vitest'
import { WriterClock } from '../../src/core/writer-clock.ts'

function withCommits(...commits) {
  const clock = new WriterClock('upstream', 7)
  for (const [watermarkMs, endOffset] of commits) clock.onCommitted(watermarkMs, endOffset, 0)
  return clock
}

function watermarksAt(clock, offsets) {
  return offsets.map((offset) => {
    clock.onRead(offset)
    return clock.watermarkMs
  })
}

it('applies a committed watermark only when its records have been read', () => {
  const clock = withCommits([100, 10], [200, 20], [300, 30])
  expect(clock.hasPending).toBe(true)
  expect(watermarksAt(clock, [9, 10, 19, 30])).toEqual([-Infinity, 100, 100, 300])
  expect(clock.hasPending).toBe(false)
})

it('lets a watermark replace the pending ones that are not lower', () => {
  const clock = withCommits([100, 10], [200, 15], [900, 20], [200, 30])
  expect(watermarksAt(clock, [29, 30])).toEqual([100, 200])
})

it('follows the headers of records, and falls only if the commits fall', () => {
  const clock = withCommits([100, 10])
  expect(clock).toMatchObject({ group: 'upstream', heardAtMs: 7 })
  clock.onRecord(500, 400, 8)
  clock.onRecord(400, 300, 9)
  expect(clock).toMatchObject({ watermarkMs: 400, heardAtMs: 9, epoch: 0 })
  expect(watermarksAt(clock, [10])).toEqual([400])
  clock.onCommitted(100, 11, 0)
  expect(watermarksAt(clock, [11])).toEqual([400])
  clock.onCommitted(99, 12, 0)
  expect(watermarksAt(clock, [12])).toEqual([99])
})

it('withdraws the watermark, and all commits fetched so far, if a source is behind it', () => {
  const clock = withCommits([500, 10], [600, 20])
  clock.onRead(10)
  clock.onRecord(499, 50, 8)
  clock.onCommitted(700, 30, 0)
  expect([clock.epoch, clock.isNews(600), clock.isNews(700)]).toEqual([1, true, true])
  expect(watermarksAt(clock, [30])).toEqual([50])
  clock.onCommitted(700, 30, 1)
  expect(watermarksAt(clock, [30])).toEqual([700])
})

it('treats any watermark that differs from the last as news', () => {
  const clock = withCommits([100, 10])
  expect([-Infinity, 99, 100, 101].map((ms) => clock.isNews(ms))).toEqual([true, true, false, true])
})

it('advances in larger steps beyond 64 pending watermarks with different offsets', () => {
  const commits = Array.from({ length: 64 }, (_, at) => [at, at])
  expect(watermarksAt(withCommits(...commits, [64, 63]), [1, 2, 3, 64])).toEqual([1, 2, 3, 64])
  expect(watermarksAt(withCommits(...commits, [64, 64]), [1, 2, 3, 64])).toEqual([0, 2, 2, 64])
})

it('asserts that a commit has a finite watermark and a known epoch', () => {
  expect(() => withCommits([Infinity, 1])).toThrow('invalid')
  expect(() => withCommits().onCommitted(1, 1, 1)).toThrow('invalid')
})

it.each([50, -Infinity])(
  'falls to a committed watermark of %d before its records have been read',
  (fallenMs) => {
    const clock = withCommits([100, 10], [200, 20])
    clock.onRead(10)
    clock.onCommitted(fallenMs, 30, 0)
    expect(watermarksAt(clock, [10, 20, 30])).toEqual([fallenMs, fallenMs, fallenMs])
  },
)
