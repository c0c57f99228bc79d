/** A log that moves to another thread goes on with its timers. */
import { expect, test } from 'vitest'
import type { Log, LogConfig } from '../../src/index.ts'
import { batch, close, DIRECTORY, flush, offset, openLog, simDisk, TestClock, write } from '../rig.ts'

const TIMEOUT_MS = 10_000

class MovedLog {
  readonly disk = simDisk({ wallMs: () => 0 })
  readonly clock = new TestClock()
  log: Log
  readonly #options

  constructor(config: Partial<LogConfig> = {}) {
    this.#options = { clock: this.clock, config, producerIdExpirationMs: TIMEOUT_MS }
    this.log = openLog(this.disk, this.#options)
  }

  /** Only the monotonic clock advances, so nothing can be derived from the wall times in the files. */
  moveAfter(durationMs: number): void {
    this.clock.monoNow += durationMs
    const carried = structuredClone(this.log.memory.carry())
    close(this.log, this.disk)
    const { recoveryPoint, logStartOffset } = this.log
    const point = { recoveryPoint, logStartOffset, cleanShutdown: true, keepsDeletedFiles: true }
    this.log = openLog(this.disk, { ...this.#options, ...point })
    this.log.memory.resume(carried)
  }
}

test('a producer expires in time, and the next move does not bring it back', () => {
  const moved = new MovedLog()
  write(moved.log, batch({ producerId: 7, producerEpoch: 0, baseSequence: 0 }))
  const counts = [TIMEOUT_MS - 1, 1, 0].map((durationMs) => {
    moved.moveAfter(durationMs)
    if (durationMs > 0) moved.log.applyRetention(0, offset(0))
    return moved.log.producers.length
  })
  expect(counts).toEqual([1, 0, 0])
})

test('a segment without timestamps rolls after segment.ms', () => {
  const moved = new MovedLog({ segmentMs: TIMEOUT_MS })
  const counts = [0, TIMEOUT_MS, 1].map((durationMs) => {
    moved.moveAfter(durationMs)
    write(moved.log, batch({ timestamp: -1 }))
    return moved.log.segmentCount
  })
  expect(counts).toEqual([1, 1, 2])
})

test("a segment without timestamps is retained from its last append, whatever its file's time is", () => {
  const moved = new MovedLog({ retentionMs: TIMEOUT_MS })
  write(moved.log, batch({ timestamp: -1 }))
  moved.moveAfter(0)
  const starts = [TIMEOUT_MS, TIMEOUT_MS + 1].map((ageMs) =>
    moved.log.startAfterRetention(moved.clock.wallNow + ageMs, offset(1)),
  )
  expect(starts).toEqual([0, 1])
})

test("a deleted segment's files stay for file.delete.delay.ms", () => {
  const moved = new MovedLog({ segmentBytes: 300, fileDeleteDelayMs: TIMEOUT_MS })
  for (let count = 0; count < 2; count++) write(moved.log, batch({ valueBytes: 200 }))
  moved.log.advanceLogStart(offset(1))
  flush(moved.log, moved.disk)
  const areLeft = [TIMEOUT_MS - 1, 1].map((durationMs) => {
    moved.moveAfter(durationMs)
    moved.log.applyRetention(0, offset(0))
    return moved.disk.list(DIRECTORY).some(({ name }) => name.endsWith('.deleted'))
  })
  expect(areLeft).toEqual([true, false])
})
