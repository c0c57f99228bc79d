/** Corrupt batches in partitions, met by each kind of reader. The scrubber is off unless a scenario needs it. */
import { assert } from '@millrace/base'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import {
  COMPACTED,
  CorruptedTopic,
  FIELDS,
  flip,
  segmentsOf,
  SETTLED_MS,
  settledTopic,
  storedBatches,
  TOMBSTONES_GONE_MS,
} from '../corruption/corrupted-topic.ts'
import { SHAPE as WITH_REMOTE_STORAGE } from './bucket-topic.ts'
import { CHANGE_MS, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { attempt } from './scripted-client.ts'
import { requireServing, type ScriptedScenario } from './scripted-cluster.ts'

const THREE = { controllers: 1, brokers: 3 }

function followersOf(cluster: SimCluster): SimCluster['brokers'] {
  return cluster.brokers.filter((node) => node !== leaderOf(cluster))
}

const everyField: ScriptedScenario = {
  id: 'corrupt-every-field',
  title: "a consumer's fetch has a flipped bit in any field repaired, and the leader keeps leading",
  shape: THREE,
  script(cluster) {
    const topic = settledTopic(cluster)
    const { leaderEpoch } = partitionOf(cluster)
    for (const [at, field] of (Object.keys(FIELDS) as (keyof typeof FIELDS)[]).entries()) {
      flip(leaderOf(cluster)!, 3 * at + 1, field)
      topic.requireRecords()
      topic.requireRepaired()
    }
    assert(partitionOf(cluster).leaderEpoch === leaderEpoch, 'the leader has changed')
  },
}

const everyReplica: ScriptedScenario = {
  id: 'corrupt-every-replica',
  title:
    'three replicas with different corrupt batches above their recovery points repair each other after a crash',
  shape: { ...THREE, journalBytes: 0 },
  script(cluster) {
    const topic = new CorruptedTopic(cluster)
    topic.writeMany(20)
    for (const [at, node] of cluster.brokers.entries()) {
      node.kill()
      flip(node, 3 + 5 * at, 'records')
    }
    for (const node of cluster.brokers) node.start()
    topic.requireRepaired()
  },
}

const epochInTail: ScriptedScenario = {
  id: 'corrupt-epoch-in-tail',
  title:
    "a follower that can't repair a wrong leader epoch above its recovery point cuts that batch, and catches up",
  shape: { ...THREE, journalBytes: 0 },
  script(cluster) {
    const topic = new CorruptedTopic(cluster)
    topic.writeMany(20)
    const node = followersOf(cluster)[0]!
    node.kill()
    // The next batch now begins far beyond the leader's log end, so no copy can fill the range before it.
    const { path, position } = storedBatches(node).at(-1)!
    flip(node, 18, 'epoch')
    node.machine.disk.flipBit(path, position + FIELDS.baseOffset - 1, 2)
    node.start()
    topic.requireRepaired()
  },
}

const newLog: ScriptedScenario = {
  id: 'corrupt-new-log',
  title: 'a leader gets its first segment back, although it crashed before any checkpoint had the partition',
  shape: { ...THREE, journalBytes: 0 },
  script(cluster) {
    const topic = new CorruptedTopic(cluster, { 'segment.ms': '1' })
    for (let i = 0; i < 3; i++) {
      topic.write()
      cluster.world.runFor(10)
    }
    const { disk } = leaderOf(cluster)!.machine
    for (const node of cluster.brokers) node.kill()
    const [first, second] = segmentsOf(disk)
    const starts = `${DATA_FOLDER}/log-start-offset-checkpoint`
    assert(second !== undefined, 'the log has not rolled')
    assert(!disk.exists(starts) || !disk.contentOf(starts).includes('data 0'), 'the start is checkpointed')
    for (const path of disk.files()) if (path.startsWith(first!.slice(0, -3))) disk.deleteAtRest(path)
    for (const node of cluster.brokers) node.start()
    topic.requireRepaired()
  },
}

const lastCopy: ScriptedScenario = {
  id: 'corrupt-keeps-the-rest',
  title: 'a follower keeps the batches behind a corrupt one while its leader lacks that batch too',
  shape: THREE,
  script(cluster) {
    const topic = settledTopic(cluster)
    const [follower, absent] = followersOf(cluster)
    const requireIntact = topic.watchIntact(follower!, 18)
    topic.stopAll([follower!, absent!])
    for (const node of [follower!, leaderOf(cluster)!]) flip(node, 18, 'magic')
    follower!.start()
    cluster.world.runFor(SETTLED_MS)
    requireIntact()
    absent!.start()
    topic.requireRepaired()
  },
}

const forFollower: ScriptedScenario = {
  id: 'corrupt-for-follower',
  title:
    "a follower's fetch has the leader repaired, and one that nobody has copied costs only the leadership",
  shape: THREE,
  script(cluster) {
    const { world } = cluster
    const topic = new CorruptedTopic(cluster)
    const [late, other] = followersOf(cluster)
    const leader = leaderOf(cluster)!
    late!.kill()
    topic.writeMany(10)
    flip(leader, 4, 'records')
    late!.start()
    requireAllInSync(cluster)
    for (const node of [late!, other!]) node.kill()
    const sent = topic.client.produceSoon('data', [''])
    world.runFor(20)
    flip(leader, 10, 'records')
    world.runFor(3000)
    for (const node of [late!, other!]) node.start()
    sent()
    topic.requireRepaired()
  },
}

const forCoordinator: ScriptedScenario = {
  id: 'corrupt-offsets',
  title: 'a new coordinator has a corrupt batch of its offsets repaired, and loads them',
  shape: THREE,
  script(cluster) {
    const { client } = new CorruptedTopic(cluster)
    for (let offset = 0; offset < 3; offset++) client.commit('group', 'data', offset)
    cluster.world.runFor(SETTLED_MS)
    const { disk } = cluster.brokers[0]!.machine
    const index = [0, 1].find(
      (each) => disk.contentOf(segmentsOf(disk, `__consumer_offsets-${each}`)[0]!).length > 0,
    )!
    const { leader } = cluster.active!.quorum!.image.partition('__consumer_offsets', index)!
    for (const [at, node] of cluster.brokers.entries()) {
      if (node.id === leader) node.kill()
      else flip(node, at, 'records', `__consumer_offsets-${index}`)
    }
    assert(client.committed('group') === 2, 'the last commit is lost')
  },
}

const deletedKey: ScriptedScenario = {
  id: 'corrupt-deleted-key',
  title: 'a repair from a replica that is less compacted brings no deleted key back',
  shape: { controllers: 1, brokers: 2, cleanerMs: 500 },
  script(cluster) {
    const topic = new CorruptedTopic(cluster, COMPACTED)
    const leader = leaderOf(cluster)!
    followersOf(cluster)[0]!.machine.disk.injectFault({
      operation: 'open',
      path: /cleaned$/,
      code: 'ENOSPC',
      times: Infinity,
    })
    topic.write('deleted')
    topic.writeMany(3)
    topic.delete('deleted')
    for (let i = 0; i < 2; i++) {
      topic.write()
      cluster.world.runFor(TOMBSTONES_GONE_MS)
    }
    flip(leader, 0, 'producerId')
    topic.requireRecords()
    topic.requireRepaired()
    topic.client.reassignSoon('data', [leader.id])()
    cluster.world.runUntil(() => leaderOf(cluster) === leader, CHANGE_MS, 'its return')
    topic.requireRecords()
  },
}

const forCompaction: ScriptedScenario = {
  id: 'corrupt-for-compaction',
  title: "compaction has a follower's corrupt batch repaired, and goes on",
  shape: { ...THREE, cleanerMs: 500 },
  script(cluster) {
    const topic = settledTopic(cluster, COMPACTED)
    const follower = followersOf(cluster)[0]!
    flip(follower, 5, 'records')
    topic.write('key-5')
    topic.write('key-6')
    topic.requireRepaired()
    cluster.world.runFor(SETTLED_MS)
    const { disk } = follower.machine
    assert(
      !segmentsOf(disk).some((path) => disk.contentOf(path).includes('key-6=6.')),
      'compaction has stopped',
    )
  },
}

const fromRemote: ScriptedScenario = {
  id: 'corrupt-only-replica',
  title: 'the only replica is repaired from remote storage, running or at its start',
  shape: WITH_REMOTE_STORAGE,
  script(cluster) {
    const topic = settledTopic(cluster, { 'remote.storage.enable': 'true' })
    const broker = cluster.brokers[0]!
    cluster.world.runUntil(() => partitionOf(cluster).head?.endOffset === 20, CHANGE_MS, 'the upload')
    flip(broker, 7, 'records')
    topic.requireRecords()
    topic.stopAll()
    broker.machine.disk.replaceAtRest(segmentsOf(broker.machine.disk)[0]!, (bytes) => bytes.subarray(0, 5000))
    broker.start()
    requireServing(cluster)
    topic.requireRepaired()
  },
}

const noCopy: ScriptedScenario = {
  id: 'corrupt-without-copy',
  title: 'without another copy, a header is restored, corrupt records are never served, and writes go on',
  shape: { controllers: 1, brokers: 1 },
  script(cluster) {
    const topic = settledTopic(cluster)
    for (const field of ['baseOffset', 'length', 'epoch', 'magic'] as const) {
      flip(cluster.brokers[0]!, 7, field)
      topic.requireRecords()
    }
    flip(cluster.brokers[0]!, 7, 'records')
    assert(attempt(() => topic.client.read('data')) === null, 'a corrupt batch was served or skipped')
    topic.write()
    topic.client.deleteBefore('data', 8)
    assert(topic.client.read('data').size === 13, 'the records behind the corrupt batch are lost')
  },
}

export const corruptionScenarios: readonly ScriptedScenario[] = [
  everyField,
  everyReplica,
  epochInTail,
  newLog,
  lastCopy,
  forFollower,
  forCoordinator,
  deletedKey,
  forCompaction,
  fromRemote,
  noCopy,
]
