import { BrokerFault } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { FaultDetector } from '../src/fault-detector.ts'
import { node } from './cluster.ts'
import { ReplicatedCluster } from './replicated-cluster.ts'

type Reports = Record<number, { flushMs?: number; localFault?: number; failsToReach?: number[] }>

const SLOW = { flushMs: 800 }
const HUNG = { flushMs: 6000, localFault: BrokerFault.hungDisk }
const UNKNOWN = { flushMs: -1 }
const CUT = { failsToReach: [1] }

/** @returns a function that lets brokers 1 to 4 send heartbeats for some time, and returns the demotions */
function heartbeats(assignments?: number[][]) {
  const { image } = new ReplicatedCluster(assignments)
  const detector = new FaultDetector({ faultTimeoutMs: 5000, slowFlushMs: 250 })
  let nowMs = 0
  return (durationMs: number, reports: Reports = {}, intervalMs = 500) => {
    for (const endMs = nowMs + durationMs; nowMs < endMs;) {
      nowMs += intervalMs
      for (const { id: brokerId, epoch: brokerEpoch } of image.brokers.values()) {
        const { flushMs = 5, localFault = 0, failsToReach = [] } = reports[brokerId] ?? {}
        const health = { flushMs, localFault, unreachableBrokers: failsToReach.map(node), demotedBrokers: [] }
        detector.onHeartbeat({ brokerId, brokerEpoch, ...health }, image, nowMs)
      }
    }
    return Object.fromEntries(detector.demoted)
  }
}

test.each<[string, Reports, object]>([
  ['a slow disk is demoted', { 1: SLOW }, { 1: BrokerFault.slowDisk }],
  [
    'two hung disks of four are demoted',
    { 1: HUNG, 2: HUNG },
    { 1: BrokerFault.hungDisk, 2: BrokerFault.hungDisk },
  ],
  ['a leader that both followers miss is demoted', { 2: CUT, 3: CUT }, { 1: BrokerFault.unreachable }],
  ['a disk below broker.slow.flush.ms stays', { 1: { flushMs: 249 } }, {}],
  ['busy replicas stay beside idle brokers', { 1: SLOW, 2: { flushMs: 200 } }, {}],
  ['hung disks stay if most hang', { 1: HUNG, 2: HUNG, 3: HUNG }, {}],
  ['brokers that report no flush time are no evidence', { 1: HUNG, 2: UNKNOWN, 3: UNKNOWN, 4: UNKNOWN }, {}],
  ['one follower alone demotes no leader', { 2: CUT }, {}],
  ['followers that also miss each other demote no leader', { 2: CUT, 3: { failsToReach: [1, 2] } }, {}],
])('%s', (_, reports, demoted) => {
  expect(heartbeats()(6000, reports)).toEqual(demoted)
})

test('followers of different partitions demote a leader together', () => {
  const run = heartbeats([
    [1, 2],
    [1, 3],
  ])
  expect(run(3000, { 2: CUT, 3: CUT })).toEqual({ 1: BrokerFault.unreachable })
})

test('neither short stalls nor the first report after a pause demote a broker', () => {
  const run = heartbeats()
  for (let i = 0; i < 3; i++) expect([run(4000, { 1: SLOW }), run(4000)]).toEqual([{}, {}])
  expect(run(60_000, { 1: HUNG }, 60_000)).toEqual({})
})

test('each relapse doubles the time to recover, until the broker has been healthy for long', () => {
  const run = heartbeats()
  for (const holdMs of [10_000, 20_000, 40_000]) {
    run(6000, { 1: SLOW })
    expect([run(holdMs - 500), run(500)]).toEqual([{ 1: BrokerFault.slowDisk }, {}])
  }
  run(600_000)
  run(6000, { 1: SLOW })
  expect(run(10_000)).toEqual({})
})

test('a disk just below the limit stays demoted, until the others are as slow', () => {
  const run = heartbeats()
  run(6000, { 1: SLOW })
  expect(run(30_000, { 1: { flushMs: 200 } })).toEqual({ 1: BrokerFault.slowDisk })
  expect(run(11_000, { 1: SLOW, 2: SLOW, 3: SLOW, 4: SLOW })).toEqual({})
})
