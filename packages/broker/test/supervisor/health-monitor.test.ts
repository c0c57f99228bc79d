import { nodeId, type Offset } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { BrokerFault } from '@millrace/protocol'
import { expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { HealthMonitor } from '../../src/supervisor/health-monitor.ts'
import type { LaunchedShard } from '../../src/supervisor/shard-launcher.ts'
import { ShardSlot } from '../../src/supervisor/shard-slot.ts'

test('a blocked shard is reported until it responds, and does not hold monitoring up', async () => {
  const { promise, resolve } = Promise.withResolvers()
  const slot = new ShardSlot(0)
  slot.attach({ checkHealth: () => promise } as unknown as LaunchedShard)
  slot.isServing = true
  let nowMs = 0
  const env = { clock: { monoMs: () => nowMs, wallMs: () => 0 }, log: silentLog }
  const config = { nodeId: nodeId(1), faultTimeoutMs: 5000, heartbeatIntervalMs: 400 }
  const monitor = new HealthMonitor({ env, config }, [slot])
  expect(monitor.nextHeartbeat()).toMatchObject({ flushMs: -1, localFault: BrokerFault.none })
  const scrape = monitor.awaitUnlessBlocked(promise)

  nowMs = 5000
  expect(monitor.nextHeartbeat()).toMatchObject({ flushMs: 5000, localFault: BrokerFault.blockedShard })
  expect(monitor.stallReason).toMatch(/does not respond/)
  expect([await scrape, monitor.responsiveSlots]).toEqual([null, []])

  resolve({ unreachable: [] })
  await vi.waitFor(() => expect(monitor.stallReason).toBeNull(), WAIT_MS)
})

function monitorOfMetadata() {
  const state = { nowMs: 0, received: 0, sent: 0, createdCount: 0, committed: 0 as number | null }
  const slot = new ShardSlot(0)
  slot.attach({
    checkHealth: async () => ({ unreachable: [], createdCount: state.createdCount }),
    publish: () => new Promise(() => {}),
  } as unknown as LaunchedShard)
  slot.isServing = true
  const env = { clock: { monoMs: () => state.nowMs, wallMs: () => 0 }, log: silentLog }
  const config = { nodeId: nodeId(1), faultTimeoutMs: 5000, heartbeatIntervalMs: 500 }
  const monitor = new HealthMonitor({ env, config }, [slot])
  monitor.metadata = {
    receivedOffset: () => state.received as Offset,
    sentOffset: () => state.sent as Offset,
  }
  /** @returns the faults that the heartbeats of six seconds report */
  const run = async (step = (): unknown => null): Promise<number[]> => {
    const faults = new Set<number>()
    for (let count = 0; count < 12; count++) {
      state.nowMs += 500
      step()
      faults.add(monitor.nextHeartbeat().localFault)
      if (state.committed !== null) monitor.onResponse({ committedOffset: state.committed as Offset })
      await new Promise((resolve) => setImmediate(resolve))
    }
    return [...faults]
  }
  return { state, slot, monitor, run }
}

const { none, stalledMetadata } = BrokerFault

test.each(['received', 'committed'] as const)(
  'metadata that is %s but not applied is a fault until it is',
  async (stage) => {
    const { state, monitor, run } = monitorOfMetadata()
    state[stage] = 5
    expect(await run()).toEqual([none, stalledMetadata])
    expect(monitor.stallReason).toMatch(/applying metadata/)
    state.sent = 5
    expect(await run()).toEqual([none])
  },
)

test('a broker that is always behind, but advances, has no fault', async () => {
  const { state, run } = monitorOfMetadata()
  state.committed = 1000
  expect(await run(() => state.sent++)).toEqual([none])
})

test('a broker is not blamed for missing the last commit of a controller that has gone', async () => {
  const { state, monitor, run } = monitorOfMetadata()
  monitor.onResponse({ committedOffset: 5 as Offset })
  state.committed = null
  expect(await run()).toEqual([none])
})

test('one long update is no fault while its shard creates partitions', async () => {
  const { state, slot, run } = monitorOfMetadata()
  void slot.publish({} as never)
  expect(await run(() => (state.createdCount += 25))).toEqual([none])
  expect(await run()).toEqual([none, stalledMetadata])
})

test('a restarted shard that creates thousands of partitions before it listens is no fault', async () => {
  const { state, slot, run } = monitorOfMetadata()
  slot.isServing = false
  void slot.publish({} as never)
  expect(await run(() => (state.createdCount += 25))).toEqual([none])
  expect(await run()).toEqual([none, stalledMetadata])
})
