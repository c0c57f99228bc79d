import { describe, expect, it } from 'vitest'
import { ProducerClock } from '../../src/core/producer-clock.ts'

/** Has trusted the time 1000, at the monotonic time 50. */
function started({ presumedMs = -Infinity, idleMs = 100, ...start } = {}) {
  return new ProducerClock(
    { producerMs: 1000, suspectMs: -Infinity, delayMs: 0, ...start },
    presumedMs,
    idleMs,
    50,
  )
}

function caughtUp(clock, nowMs, monoMs) {
  clock.onCaughtUp(nowMs, monoMs)
  return clock.watermarkMs
}

it('resumes from a commit, idle only if that presumed a later time', () => {
  expect(started({ presumedMs: 1000, delayMs: 30, suspectMs: 5000 })).toMatchObject({
    watermarkMs: 1000,
    trustedTimestampMs: 1030,
    suspectMs: 5000,
    isIdle: false,
    isHeld: false,
  })
  expect(started({ presumedMs: 1001, idleMs: Infinity })).toMatchObject({
    watermarkMs: 1001,
    trustedMs: 1000,
    isIdle: true,
    settleMs: 10_000,
  })
})

it.each([
  [1000, 0, 0, 'trusted'],
  [1001, 0, 0, 'suspect'],
  [1400, 900, 9000, 'trusted'],
  [1401, 900, 9000, 'suspect'],
  [1400, 9000, 900, 'trusted'],
  [1401, 9000, 900, 'suspect'],
  [1500, 9000, 9000, 'trusted'],
  [1501, 9000, 9000, 'jump'],
])(
  'judges the time %i with the timestamp %i, at the wall clock %i, as %s',
  (timeMs, timestampMs, wallMs, verdict) => {
    expect(started().judge(timeMs, timestampMs, wallMs)).toBe(verdict)
  },
)

it.each([
  [900, 1200, 1000],
  [1000, 1200, 1000],
  [1100, 900, 1000],
  [1100, 1500, 1500],
  [1100, 1501, 1000],
  [1500, 9000, 1000],
  [1501, 9000, 9000],
])('trusts only a checked timestamp: time %i, timestamp %i', (timeMs, timestampMs, trustedTimestampMs) => {
  const clock = started()
  clock.onTrusted(timeMs, timestampMs, 60)
  expect(clock).toMatchObject({ watermarkMs: Math.max(1000, timeMs), trustedTimestampMs })
})

it('asserts that a trusted record has a time', () => {
  expect(() => started().onTrusted(-Infinity, 0, 60)).toThrow('without an event time')
})

describe('a suspect time', () => {
  it('counts once the trusted time stands still, as far as the wall clock has passed it', () => {
    const clock = started()
    clock.onSuspect(5000, 60)
    clock.onSuspect(4000, 60)
    expect(caughtUp(clock, 3000, 149)).toBe(1000)
    expect([3000, 2000, 9000].map((nowMs) => caughtUp(clock, nowMs, 150))).toEqual([2900, 2900, 5000])
    expect(clock).toMatchObject({ trustedMs: 1000, isIdle: false })
  })

  it('stops counting when the trusted time rises', () => {
    const clock = started({ suspectMs: 5000 })
    clock.onCaughtUp(9000, 150)
    clock.onTrusted(1000, 1000, 200)
    expect(clock.watermarkMs).toBe(5000)
    clock.onTrusted(1001, 1001, 200)
    expect([299, 300].map((monoMs) => caughtUp(clock, 9000, monoMs))).toEqual([1001, 5000])
  })
})

describe('an idle partition', () => {
  it('follows the presumed time in both directions, but not below its records', () => {
    const clock = started()
    for (const timeMs of [5000, 4000, 900]) {
      clock.onIdle(timeMs)
      expect(clock).toMatchObject({ watermarkMs: Math.max(1000, timeMs), trustedMs: 1000, isIdle: true })
    }
  })

  it('carries on with a record of the presumed time', () => {
    const clock = started({ presumedMs: 5000 })
    clock.onTrusted(5000, 5000, 200)
    expect(clock).toMatchObject({ watermarkMs: 5000, isIdle: false, isHeld: false })
  })

  it.each([4999, 900])('returns to its last record for a while after a record of the time %i', (timeMs) => {
    const clock = started({ presumedMs: 5000 })
    clock.onTrusted(timeMs, timeMs, 200)
    clock.onTick(299)
    expect(clock).toMatchObject({ watermarkMs: 1000, isIdle: false, isHeld: true })
    clock.onTick(300)
    expect(clock).toMatchObject({ watermarkMs: Math.max(1000, timeMs), isHeld: false })
  })

  it('also takes its presumption back for a suspect record', () => {
    const clock = started({ presumedMs: 5000 })
    clock.onSuspect(3000, 200)
    clock.onCaughtUp(9000, 299)
    clock.onTick(300)
    expect(clock).toMatchObject({ watermarkMs: 1000, isIdle: false })
  })
})

describe('a rejected record', () => {
  it.each([
    [[3000], 3000, 1000],
    [[2000, 3000], 3000, 2000],
    [[3000, 2000, 1500], 3000, 2000],
    [[3000, 3000], 3000, 3000],
    [[2000, 3000], 2000, 3000],
  ])('leaves the highest other time: %j without %i', (times, rejectedMs, trustedMs) => {
    const clock = started({ suspectMs: 9000 })
    for (const timeMs of times) clock.onTrusted(timeMs, timeMs + 7, 60)
    clock.onRejected(rejectedMs)
    expect(clock).toMatchObject({ trustedMs, trustedTimestampMs: trustedMs + 7, suspectMs: 9000 })
  })

  it.each([
    [5000, -Infinity],
    [4000, 5000],
  ])('of the time %i does not return when a later record is rejected too', (rejectedMs, trustedMs) => {
    const clock = started()
    for (const timeMs of [4000, 5000, 6000]) clock.onTrusted(timeMs, timeMs, 60)
    for (const timeMs of [rejectedMs, 6000]) clock.onRejected(timeMs)
    expect(clock.trustedMs).toBe(trustedMs)
  })

  it('without a time leaves the check for jumps in force', () => {
    const clock = started({ producerMs: -Infinity })
    clock.onRejected(-Infinity)
    expect(clock.judge(5000, 5000, 5000)).toBe('jump')
  })

  it('never counts as a suspect time', () => {
    const clock = started({ suspectMs: 5000 })
    clock.onRejected(5000)
    expect(caughtUp(clock, 9000, 900)).toBe(1000)
  })
})
