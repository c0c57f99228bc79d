/** Followers fetch while they flush. Only what they have flushed counts. */
import { assert } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { batchesOf } from '../invariant/replica-files.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { type ScriptedScenario, WITHOUT_DEMOTION } from './scripted-cluster.ts'

const MIB = 1024 * 1024
/** Three times `replica.lag.time.max.ms`. */
const HANG_MS = 30_000
/** What a follower leaves unflushed, and one more answer. */
const UNFLUSHED_BYTES_MAX = 12 * MIB

function bytesOn({ machine }: ClusterNode): number {
  return [...batchesOf(machine.disk, 'data-0', 0).values()].reduce((sum, { length }) => sum + length, 0)
}

const hangingDisk: ScriptedScenario = {
  id: 'follower-disk-hangs',
  title:
    'a follower with a hanging disk fetches on within a limit, leaves the ISR, and returns with its disk',
  shape: { controllers: 1, brokers: 3, ...WITHOUT_DEMOTION },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 3, { 'min.insync.replicas': '2' })
    const kept = new Map<number, string>()
    keep(kept, client, ['first'])
    const follower = cluster.brokers.find((broker) => broker !== leaderOf(cluster))!
    follower.machine.disk.setExtraLatency(HANG_MS, HANG_MS)
    keep(kept, client, ['waits for the ISR to shrink'])
    assert(!partitionOf(cluster).isr.includes(follower.id), 'a record was acknowledged that is not flushed')
    for (let i = 0; i < 20; i += 1) keep(kept, client, [String(i).padEnd(0.75 * MIB, '.')])
    cluster.world.runFor(1000)
    const bytes = bytesOn(follower)
    assert(bytes > 4 * MIB, `the follower waits for its disk after ${bytes} bytes`)
    assert(bytes <= UNFLUSHED_BYTES_MAX, `the follower has fetched ${bytes} bytes that it can't flush`)
    assert(!partitionOf(cluster).isr.includes(follower.id), 'the follower is in sync without its disk')
    follower.machine.disk.setExtraLatency(0)
    requireAllInSync(cluster)
    requireRead(client, kept)
  },
}

const promptReport: ScriptedScenario = {
  id: 'flush-report-at-once',
  title:
    'a record is acknowledged as soon as the followers have flushed it, although their next fetch is parked',
  shape: { controllers: 1, brokers: 3, syncStallMs: 4 },
  script(cluster) {
    const { world } = cluster
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 3, { 'min.insync.replicas': '2' })
    client.produce('data', ['first'])
    world.runUntil(() => partitionOf(cluster).isr.length === 3, CHANGE_MS, 'all in sync')
    for (let round = 0; round < 5; round += 1) {
      world.runFor(1000)
      const sentAtMs = world.nowMs
      // Followers fetch ahead after a large answer, and not after a rare small one.
      client.produce('data', [String(round).padEnd(round % 2 === 0 ? 70_000 : 1, '.')])
      const tookMs = world.nowMs - sentAtMs
      assert(tookMs < 20, `an acknowledgement took ${tookMs} ms, with flushes of 4 ms`)
    }
  },
}

const lingeringLeader: ScriptedScenario = {
  id: 'linger-and-handover',
  title: 'a leader hands over while records linger, and every acknowledged record stays',
  shape: { controllers: 1, brokers: 3, lingerMs: 100 },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 3, { 'min.insync.replicas': '2' })
    const kept = new Map<number, string>()
    for (let round = 0; round < 3; round += 1) {
      const leader = leaderOf(cluster)!
      keep(kept, client, [`ends a round ${round}`])
      const offsets = client.produceSoon('data', [`lingers ${round}`])
      cluster.world.runFor(10)
      let isStopped = false
      leader.stop(() => (isStopped = true))
      kept.set(offsets()[0]!, `lingers ${round}`)
      cluster.world.runUntil(() => isStopped, CHANGE_MS, 'the stop')
      leader.start()
      requireAllInSync(cluster)
    }
    requireRead(client, kept)
  },
}

export const followerFlushScenarios: readonly ScriptedScenario[] = [
  hangingDisk,
  promptReport,
  lingeringLeader,
]
