/** A segment whose records have no timestamps gets its age from the log's clocks. */
import { expect, test } from 'vitest'
import { batch, offset, openLog, simDisk, TestClock, write } from '../rig.ts'

const TIMEOUT_MS = 10_000

test('a segment without timestamps rolls after segment.ms', () => {
  const clock = new TestClock()
  const log = openLog(simDisk(), { clock, config: { segmentMs: TIMEOUT_MS } })
  const counts = [0, TIMEOUT_MS, 1].map((durationMs) => {
    clock.monoNow += durationMs
    write(log, batch({ timestamp: -1 }))
    return log.segmentCount
  })
  expect(counts).toEqual([1, 1, 2])
})

test("a segment without timestamps is retained from its last append, whatever its file's time is", () => {
  const clock = new TestClock()
  const log = openLog(simDisk({ wallMs: () => 0 }), { clock, config: { retentionMs: TIMEOUT_MS } })
  write(log, batch({ timestamp: -1 }))
  const starts = [TIMEOUT_MS, TIMEOUT_MS + 1].map((ageMs) =>
    log.startAfterRetention(clock.wallNow + ageMs, offset(1)),
  )
  expect(starts).toEqual([0, 1])
})
