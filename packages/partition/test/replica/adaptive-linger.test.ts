import { seededRng } from '@millrace/base'
import { describe, expect, it } from 'vitest'
import { AdaptiveLinger } from '../../src/replica/adaptive-linger.ts'

/** A minute of batches. `pauseMs` gets the linger of the last batch, and the time. */
function minuteOf(busyShare: number, pauseMs: (lingerMs: number, nowMs: number) => number) {
  let nowMs = 0
  const linger = new AdaptiveLinger({
    monoMs: () => nowMs,
    wallMs: () => nowMs,
    idleMs: () => nowMs * (1 - busyShare),
  })
  const lingeredAtMs: number[] = []
  let batches = 0
  for (; nowMs < 60_000; batches++) {
    const lingerMs = linger.lingerMsFor(1)
    if (lingerMs > 0) lingeredAtMs.push(nowMs)
    nowMs += pauseMs(lingerMs, nowMs)
  }
  return { batches, lingeredAtMs, share: lingeredAtMs.length / batches }
}

describe('an adaptive linger', () => {
  it('holds a steady stream on a busy thread', () => {
    expect(minuteOf(0.8, () => 3).share).toBeGreaterThan(0.9)
  })

  it('holds most of a stream that arrives at random', () => {
    const rng = seededRng(1)
    expect(minuteOf(0.8, () => -2 * Math.log((1 + rng.below(10_000)) / 10_000)).share).toBeGreaterThan(0.7)
  })

  it('holds nothing if the thread has time, or if batches are rare', () => {
    expect(minuteOf(0.7, () => 1).share).toBe(0)
    expect(minuteOf(1, () => 5).share).toBe(0)
  })

  it.each([1, 2, 8])(
    'costs %i producers that await each answer less than 3 %% of their rate',
    (producers) => {
      for (const roundMs of [0.5, 2, 3.5]) {
        const { batches } = minuteOf(1, (lingerMs) => Math.max(roundMs, lingerMs) / producers)
        expect(batches).toBeGreaterThan((0.97 * 60_000 * producers) / roundMs)
      }
    },
  )

  it('ends within a second after the load', () => {
    const { lingeredAtMs } = minuteOf(0.8, (_, nowMs) => (nowMs < 2000 ? 1 : 50))
    expect(lingeredAtMs.at(-1)).toBeGreaterThan(1900)
    expect(lingeredAtMs.at(-1)).toBeLessThan(3000)
  })
})
