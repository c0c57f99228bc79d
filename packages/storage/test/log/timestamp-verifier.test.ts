import { expect, test } from 'vitest'
import { batch, close, DIRECTORY, offset, openLog, simDisk, write } from '../rig.ts'

const SEGMENT = `${DIRECTORY}/${'0'.repeat(20)}`
const config = { retentionMs: 1000, segmentBytes: 2 ** 30, indexIntervalBytes: 300 }
const YOUNG = 2 ** 16 + 50
const MAX_TIMESTAMP_AT = 35

function closedLog(timestamps: readonly number[], valueBytes: number, writtenMs = YOUNG) {
  const disk = simDisk({ wallMs: () => writtenMs })
  const log = openLog(disk, { config })
  for (const timestamp of timestamps) write(log, batch({ timestamp, valueBytes }))
  close(log, disk)
  const end = offset(timestamps.length)
  const retain = (nowMs: number) => {
    const again = openLog(disk, { config, cleanShutdown: true, recoveryPoint: end })
    let steps = 0
    for (; steps === 0 || again.takeRetentionPause(); steps++) again.applyRetention(nowMs, end)
    return { start: again.logStartOffset, steps }
  }
  return { disk, retain }
}

test.each([
  [400, 1],
  [600_000, 3],
])('a truncated time index deletes no young record among batches of %d bytes', (valueBytes, steps) => {
  const { disk, retain } = closedLog([10, 11, 12, YOUNG, 13, 14], valueBytes, 2 * YOUNG)
  disk.replaceAtRest(`${SEGMENT}.timeindex`, (bytes) => bytes.subarray(0, 12))
  expect(retain(YOUNG + 1000)).toEqual({ start: 0, steps })
  expect(retain(YOUNG + 1001)).toEqual({ start: 6, steps })
})

test("a segment with a corrupt timestamp in a header expires by its file's time", () => {
  const { disk, retain } = closedLog([YOUNG], 400)
  disk.deleteAtRest(`${SEGMENT}.timeindex`)
  disk.replaceAtRest(`${SEGMENT}.log`, (bytes) => Buffer.from(bytes.with(MAX_TIMESTAMP_AT + 5, 0)))
  expect(retain(YOUNG + 1000).start).toBe(0)
  expect(retain(YOUNG + 1001).start).toBe(1)
})

test('records without timestamps outlive a file time from a clock that is behind', () => {
  const disk = simDisk({ wallMs: () => 5 })
  const clock = { monoMs: () => 0, wallMs: () => YOUNG }
  const log = openLog(disk, { config, clock })
  write(log, batch({ timestamp: -1 }))
  expect(log.applyRetention(YOUNG, offset(1))).toBe(0)
  close(log, disk)
  const again = openLog(disk, { config, clock: { ...clock, machineMs: () => 5 } })
  expect(again.applyRetention(YOUNG, offset(1))).toBe(0)
})
