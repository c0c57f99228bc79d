import { expiryMs, nodeId, seededRng, settledMs } from '@millrace/base'
import { SimDisk } from '@millrace/sim'
import { describe, expect, test } from 'vitest'
import { ClockMonitor } from '../../src/clock/clock-monitor.ts'
import { createClusterClock } from '../../src/clock/cluster-clock.ts'

const START_MS = 1_800_000_000_000
const HOUR = 3_600_000
const YEAR = 365 * 24 * HOUR
const CONFIG = { skewMsMax: 5000, jumpDelayMs: HOUR }

/** Broker 1. All times in the tests are differences from the true time. */
function broker(skewMs = 0, disk = new SimDisk({ rng: seededRng(1) })) {
  const state = { monoMs: 0, skewMs }
  const trueMs = () => START_MS + state.monoMs
  const machine = { monoMs: () => state.monoMs, wallMs: () => trueMs() + state.skewMs }
  const warnings: string[] = []
  const log = { info() {}, warn: (_: object, message: string) => warnings.push(message) }
  disk.mkdir('/data')
  const options = {
    env: { clock: machine, disk, log },
    config: { nodeId: 1, clock: CONFIG },
    directory: { path: '/data' },
  }
  const monitor = new ClockMonitor(options as never, () => {})
  monitor.onImage({ brokers: new Map() } as never)
  const clock = createClusterClock(machine, CONFIG, () => monitor.time)
  /** The time for deleting, and the time for timestamps. */
  const times = () => [expiryMs(clock) - trueMs(), clock.wallMs() - trueMs()]
  /** @param peers null for a node that reports no clock */
  const hear = (peers: readonly (number | null)[], delayMs = 0) => {
    const clocks = [state.skewMs, ...peers].map((ms, at) => ({
      nodeId: nodeId(at + 1),
      wallMs: ms === null ? -1 : trueMs() + ms,
    }))
    state.monoMs += delayMs
    monitor.onHeartbeat(state.monoMs - delayMs, { clocks })
    disk.settle()
    return times()
  }
  const settled = () => settledMs(clock) - trueMs()
  return { settled, state, monitor, disk, warnings, times, hear }
}

describe.each([YEAR, -YEAR])('a clock that is off by %d ms', (wrong) => {
  const doubt = [Math.min(0, wrong), Math.max(0, wrong)]

  test('is outvoted from the start, reported, and logged once', () => {
    const { hear, monitor, warnings } = broker(wrong)
    hear([0, 0])
    expect(hear([0, 0])).toEqual([0, 0])
    expect(Object.fromEntries(monitor.skewsMs())).toEqual({ 1: wrong, 2: 0, 3: 0 })
    expect(warnings).toEqual([expect.stringContaining("differs from the cluster's time")])
    expect(broker().hear([wrong, 0])).toEqual([0, 0])
  })

  test('loses a tie if it has jumped, and has no effect before the next heartbeat', () => {
    const { hear, state, times } = broker()
    hear([0])
    state.skewMs = wrong
    expect(times()).toEqual([0, 0])
    state.monoMs += YEAR
    expect(hear([0])).toEqual([0, 0])
  })

  test('only keeps data longer in a tie from the start, even if it was trusted before the peer came', () => {
    const { hear } = broker(wrong)
    hear([])
    expect(hear([0])).toEqual(doubt)
  })

  test('does not win with a second node on its machine, while a new controller knows no others', () => {
    const { hear, state } = broker()
    hear([0, 0, 0])
    state.skewMs = wrong
    expect(hear([wrong, null, null])).toEqual([0, 0])
  })

  test('counts on a single node once it has lasted, and a further jump waits for its own turn', () => {
    const { hear, state } = broker()
    hear([])
    state.skewMs = wrong
    hear([])
    state.monoMs += HOUR - 1
    expect(hear([])).toEqual(doubt)
    state.skewMs = 2 * wrong
    state.monoMs += 1
    expect(hear([])).toEqual(doubt.map((ms) => ms + wrong))
  })
})

test('a late response does not set the time back', () => {
  const { hear } = broker()
  hear([0, 0])
  expect(hear([0, 0], HOUR)).toEqual([0, 0])
})

test('nothing expires before the first heartbeat, or at first if no peer reports its clock', () => {
  const { hear, times } = broker()
  expect([times(), hear([null, null])]).toEqual([
    [-START_MS, 0],
    [-START_MS, 0],
  ])
})

test('a single node trusts its clock after an ordinary restart, but not with a corrupt checkpoint', () => {
  const { hear, disk } = broker()
  hear([])
  expect(broker(60_000, disk).hear([])).toEqual([60_000, 60_000])
  disk.replaceAtRest('/data/clock-checkpoint', (bytes) => Buffer.from(String(bytes).replace(' 18', ' 19')))
  expect(broker(YEAR, disk).hear([])).toEqual([-START_MS, YEAR])
})

describe('the settled time', () => {
  const MINUTE = 60_000

  test('follows a jump of all clocks after an hour of uptime, however often the broker crashes', () => {
    const { hear, disk } = broker()
    hear([0, 0])
    const hasFollowed = Array.from({ length: 61 }, (_, minute) => {
      const skewMs = YEAR + minute * MINUTE
      const restarted = broker(skewMs, disk)
      restarted.hear([skewMs, skewMs])
      restarted.state.monoMs += MINUTE
      expect(restarted.hear([skewMs, skewMs])).toEqual([skewMs, skewMs])
      return restarted.settled() === skewMs
    })
    expect(hasFollowed.indexOf(true)).toBe(59)
  })

  test('is known before the first heartbeat after an ordinary restart, but not with a clock that has jumped', () => {
    const { hear, disk } = broker()
    hear([0, 0])
    expect([broker(MINUTE, disk).settled(), broker(YEAR, disk).settled()]).toEqual([MINUTE, 0])
  })

  test('follows a jump back at once, and its correction only after an hour', () => {
    const { hear, state, settled } = broker()
    const setClocks = (skewMs: number): number => {
      state.skewMs = skewMs
      hear([skewMs, skewMs])
      return settled()
    }
    expect([0, -YEAR, 0].map(setClocks)).toEqual([0, -YEAR, -YEAR])
    state.monoMs += HOUR
    expect(setClocks(0)).toBe(0)
  })
})
