import { expect, it } from 'vitest'
import { ReferenceClock } from '../../src/core/reference-clock.ts'

/** The worker's clock says 50,000 at the monotonic time 100, and the first sample has begun. */
function started() {
  const clock = new ReferenceClock()
  clock.onTick(50_000, 100)
  expect(clock.beginSample()).toBe(true)
  return clock
}

const pass = (clock, ms, jumpMs = 0) => clock.onTick(clock.workerMs + ms + jumpMs, clock.monoMs + ms)

it("tells no time before the broker's is known", () => {
  expect(started()).toMatchObject({ nowMs: null, latestMs: 50_000, requestCount: 0 })
})

it.each([
  { brokerMs: 20_000, recordMs: null, nowMs: 20_000 },
  { brokerMs: 80_000, recordMs: null, nowMs: 50_000 },
  { brokerMs: 20_000, recordMs: 10_000, nowMs: 20_000 },
  { brokerMs: 20_000, recordMs: 30_000, nowMs: 20_000 },
  { brokerMs: 20_000, recordMs: 30_001, nowMs: 50_000 },
  { brokerMs: 80_000, recordMs: 80_500, nowMs: 80_000 },
  { brokerMs: 80_000, recordMs: 80_501, nowMs: 50_000 },
  { brokerMs: null, recordMs: 99_000, nowMs: 50_000 },
  { brokerMs: null, recordMs: 10_000, nowMs: 50_000 },
])('follows the earlier clock, unless a record proves it slow: %j', ({ brokerMs, recordMs, nowMs }) => {
  const clock = started()
  clock.onSample(brokerMs, 100)
  if (recordMs !== null) for (const timestampMs of [recordMs, 0]) clock.onRecord(timestampMs)
  pass(clock, 7)
  expect([clock.nowMs, clock.latestMs]).toEqual([nowMs + 7, Math.max(50_000, brokerMs ?? 0) + 7])
})

it.each([
  [49_959, 1],
  [49_960, 0],
  [50_000, 0],
  [50_001, -1],
  [null, 0],
])("reports only the skew that a request of 40 ms can't explain (broker: %s)", (brokerMs, skewMs) => {
  expect(started().onSample(brokerMs, 60)).toBe(skewMs)
})

it('samples once a minute', () => {
  const clock = started()
  pass(clock, 59_999)
  expect(clock.beginSample()).toBe(false)
  pass(clock, 1)
  expect([clock.beginSample(), clock.beginSample()]).toEqual([true, false])
})

it.each([
  [500, 0],
  [501, 1],
  [-500, 0],
  [-501, 1],
])("requests a sample if the worker's clock jumps by more than the tolerance (%i ms)", (jumpMs, count) => {
  const clock = started()
  pass(clock, 10, jumpMs)
  pass(clock, 10)
  expect([clock.requestCount, clock.beginSample()]).toEqual([count, count === 1])
})

it('uses a sample that overlaps a jump, but reports no skew from it', () => {
  const clock = started()
  pass(clock, 10, 9000)
  expect([clock.onSample(50_010, 110), clock.nowMs]).toEqual([0, 50_010])
  pass(clock, 1)
  expect(clock.onSample(50_011, 111)).toBe(9000)
})

it('retries a failed sample once, after a second, if fewer than three have failed in a row', () => {
  const clock = started()
  for (let round = 0; round < 4; round++) {
    clock.onSampleFailed()
    pass(clock, 999)
    expect([clock.requestCount, clock.beginSample()]).toEqual([round, false])
    pass(clock, 1)
    expect(clock.beginSample()).toBe(true)
    pass(clock, 1)
    clock.onSample(clock.workerMs, clock.monoMs)
  }
})

it("falls back to the worker's clock after three failures, unless it has a sample", () => {
  const clock = started()
  const failThrice = () =>
    Array.from({ length: 3 }, () => {
      clock.onSampleFailed()
      return clock.nowMs
    })
  expect(failThrice()).toEqual([null, null, 50_000])
  clock.onSample(20_000, 100)
  expect(failThrice()).toEqual([20_000, 20_000, 20_000])
})

it.each([
  [null, 50_000],
  [650_000, 50_000],
  [650_001.5, 650_001],
  [-550_001, -550_001],
])(
  "stamps records with the broker's time (%s) only if the worker's is over ten minutes off",
  (brokerMs, timestampMs) => {
    const clock = started()
    clock.onSample(brokerMs, 100)
    expect(clock.timestampMs).toBe(timestampMs)
  },
)

it("samples each second for a while after a jump that the broker's clock has not made yet", () => {
  const clock = started()
  pass(clock, 10, 9000)
  const skews = []
  for (; clock.beginSample(); pass(clock, 1000))
    skews.push(clock.onSample(clock.workerMs - 9000, clock.monoMs))
  expect(skews).toEqual([0, 9000, 9000, 9000, 9000, 9000])
})
