/** Retention counts from when records arrived, whatever their timestamps are and whatever rewrites their file. */
import { expect, test } from 'vitest'
import { batch, close, DIRECTORY, epoch, offset, openLog, simDisk, TestClock, write } from '../rig.ts'

const DAY_MS = 86_400_000
const WEEK_MS = 7 * DAY_MS
const START_MS = 1_700_000_000_000

/** A log with the default retention. The machine's clock, which dates the files, is `skewMs` ahead of the cluster's. */
function rigOf(skewMs = 0) {
  const clock = Object.assign(new TestClock(), {
    wallNow: START_MS,
    skewMs,
    machineMs: () => clock.wallNow + clock.skewMs,
  })
  const disk = simDisk({ wallMs: clock.machineMs })
  const rig = {
    clock,
    disk,
    log: openLog(disk, { clock }),
    restart() {
      const recoveryPoint = rig.log.logEndOffset
      close(rig.log, disk)
      rig.log = openLog(disk, { clock, cleanShutdown: true, recoveryPoint })
    },
    startAfter(ms: number) {
      clock.wallNow = START_MS + ms
      return rig.log.startAfterRetention(clock.wallNow, rig.log.logEndOffset)
    },
  }
  return rig
}

test.each([
  [1000, 0],
  [-1, 0],
  [1000, 365 * DAY_MS],
  [1000, -365 * DAY_MS],
])(
  'a record of time %i stays one retention, across a restart that corrects a skew of %i',
  (timestamp, skewMs) => {
    const rig = rigOf(skewMs)
    write(rig.log, batch({ timestamp }))
    expect(rig.startAfter(DAY_MS)).toBe(0)
    rig.clock.skewMs = 0
    rig.restart()
    expect([rig.startAfter(WEEK_MS), rig.startAfter(WEEK_MS + 1)]).toEqual([0, 1])
  },
)

test('a file that was written while the clock was behind keeps its records', () => {
  const rig = rigOf(-365 * DAY_MS)
  write(rig.log)
  const file = rig.disk.open(`${DIRECTORY}/${'0'.repeat(20)}.log`, 'write')
  rig.disk.setModifiedMs(file, rig.clock.machineMs())
  rig.disk.close(file)
  rig.restart()
  expect([rig.startAfter(WEEK_MS), rig.startAfter(WEEK_MS + 1)]).toEqual([0, 1])
})

test('segments that arrived while the cluster time was ahead expire together, despite restarts', () => {
  const rig = rigOf()
  rig.clock.wallNow += 365 * DAY_MS
  for (let count = 0; count < 3; count++) write(rig.log, batch({ valueBytes: 3000 }))
  expect([rig.log.segmentCount, rig.startAfter(0)]).toEqual([3, 0])
  rig.clock.wallNow += DAY_MS
  rig.restart()
  expect([rig.startAfter(WEEK_MS), rig.startAfter(WEEK_MS + 1)]).toEqual([0, 3])
})

test("a follower that catches up keeps the leader's arrival time", () => {
  const [leader, follower] = [rigOf(), rigOf()]
  const records = batch()
  leader.log.append(records, epoch(0))
  leader.log.writeStaged()
  for (const { clock } of [leader, follower]) clock.wallNow += 6 * DAY_MS
  follower.log.appendAsFollower(records, false, leader.log.arrivedMs(offset(0)))
  follower.log.writeStaged()
  follower.restart()
  expect([follower.startAfter(WEEK_MS), follower.startAfter(WEEK_MS + 1)]).toEqual([0, 1])
})

test.each([false, true])(
  'a producer whose clock stands still does not stop retention (restarts: %s)',
  (restarts) => {
    const rig = rigOf()
    for (let day = 0; day <= 14; day++) {
      rig.clock.wallNow = START_MS + day * DAY_MS
      write(rig.log)
      if (restarts) rig.restart()
    }
    expect(rig.startAfter(14 * DAY_MS + 1)).toBe(8)
  },
)

test('a corrupt timestamp in a header deletes nothing early', () => {
  const rig = rigOf()
  write(rig.log, batch({ timestamp: START_MS }))
  const recoveryPoint = rig.log.logEndOffset
  close(rig.log, rig.disk)
  const segment = `${DIRECTORY}/${'0'.repeat(20)}`
  rig.disk.deleteAtRest(`${segment}.timeindex`)
  // The batch's largest timestamp begins at byte 35.
  rig.disk.replaceAtRest(`${segment}.log`, (bytes) => Buffer.from(bytes.with(37, 0)))
  rig.log = openLog(rig.disk, { clock: rig.clock, cleanShutdown: true, recoveryPoint })
  expect(rig.startAfter(WEEK_MS)).toBe(0)
  expect(rig.startAfter(WEEK_MS + 1)).toBe(1)
})
