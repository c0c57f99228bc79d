import { seededRng } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { SimDisk } from '@millrace/sim'
import { expect, test } from 'vitest'
import { FlushMonitor } from '../../src/flush/flush-monitor.ts'
import { withSpaceReserve } from '../../src/space/reserved-disk.ts'

function monitored() {
  const disk = new SimDisk({ rng: seededRng(1) })
  disk.mkdir('/data')
  const clock = { nowMs: 0, monoMs: () => clock.nowMs, wallMs: () => 0 }
  const monitor = new FlushMonitor({ clock, disk: withSpaceReserve(disk, '/data'), log: silentLog }, '/data')
  return { disk, clock, monitor }
}

test('a queue of syncs that advances is slow, but not stalled', () => {
  const { disk, clock, monitor } = monitored()
  for (let i = 0; i < 2; i++) monitor.disk.syncDir('/data', () => {})
  clock.nowMs = 900
  expect(monitor.sample().stalledMs).toBe(900)
  disk.completeNext()
  clock.nowMs = 1000
  expect(monitor.sample()).toEqual({ latencyMs: 900, stalledMs: 100, idleMs: 0 })
})

test('the sync of a large write is not measured', () => {
  const { clock, monitor } = monitored()
  const file = monitor.disk.open('/data/segment', 'create')
  monitor.disk.pwritev(file, [new Uint8Array(33 * 2 ** 20)], 0)
  monitor.disk.sync(file, () => {})
  clock.nowMs = 9000
  expect(monitor.sample().stalledMs).toBe(0)
})

test('the sync of a large write counts as progress for as long as a slow disk would need, and no longer', () => {
  const { disk, clock, monitor } = monitored()
  const bytes = new Uint8Array(48 * 2 ** 20)
  for (const name of ['first', 'second']) {
    const file = monitor.disk.open(`/data/${name}`, 'create')
    monitor.disk.pwritev(file, [bytes], 0)
    monitor.disk.sync(file, () => {})
  }
  const secondsWithProgress = (): number =>
    Array.from({ length: 10 }).filter(() => {
      const before = monitor.progress
      clock.nowMs += 1000
      return monitor.progress !== before
    }).length
  const counts = [secondsWithProgress()]
  while (disk.completeNext()) counts.push(secondsWithProgress())
  expect(counts).toEqual([3, 3, 0])
})

test('probes run one at a time, leave no file, and survive a full disk', () => {
  const { disk, monitor } = monitored()
  monitor.maybeProbe(0)
  monitor.maybeProbe(0)
  expect([disk.completeNext(), disk.completeNext()]).toEqual([true, false])
  disk.setCapacity(0)
  monitor.maybeProbe(0)
  expect(disk.files()).toEqual([])
})

test('the latency is the mean of the syncs that end within half a second', () => {
  const { disk, clock, monitor } = monitored()
  expect(monitor.sample()).toEqual({ latencyMs: 0, stalledMs: 0, idleMs: Infinity })
  const file = monitor.disk.open('/data/segment', 'create')
  const latencies: number[] = []
  for (const ms of [100, 500, 1]) {
    monitor.disk.sync(file, () => latencies.push(monitor.sample().latencyMs))
    clock.nowMs += ms
    expect(monitor.sample().stalledMs).toBe(ms)
    disk.settle()
    clock.nowMs += ms === 500 ? 7 : 0
  }
  expect(latencies).toEqual([100, 300, 1])
  clock.nowMs += 40
  monitor.maybeProbe(41)
  expect(monitor.sample().idleMs).toBe(40)
  monitor.maybeProbe(40)
  expect(monitor.sample().idleMs).toBe(0)
})
