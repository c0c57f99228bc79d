/** Repairs that meet other programs, deleted records and failing disks. */
import { assert } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import {
  COMPACTED,
  CorruptedTopic,
  flip,
  segmentsOf,
  SETTLED_MS,
  settledTopic,
  TOMBSTONES_GONE_MS,
} from '../corruption/corrupted-topic.ts'
import { leaderOf } from './replicated-topic.ts'
import { attempt } from './scripted-client.ts'
import { requireServing, restart, type ScriptedScenario } from './scripted-cluster.ts'

const ONE = { controllers: 1, brokers: 1 }
const THREE = { controllers: 1, brokers: 3 }
/** Longer than the pause between two attempts to repair a lost range. */
const RETRIED_MS = 35_000

function hasText({ machine: { disk } }: ClusterNode, text: string): boolean {
  return segmentsOf(disk).some((path) => disk.contentOf(path).includes(text))
}

/** Copies the node's first segment. @returns a function that renames the copy into place, as rsync does */
function backUp({ machine: { disk } }: ClusterNode): () => void {
  const path = segmentsOf(disk)[0]!
  const bytes = disk.contentOf(path)
  return () => {
    const file = disk.open(`${path}~`, 'create')
    disk.pwritev(file, [bytes], 0)
    disk.close(file)
    // Windows renames nothing onto an open file.
    if (disk.exists(path)) disk.unlink(path)
    disk.rename(`${path}~`, path)
  }
}

function olderSegment(version: 'shorter' | 'larger', state: 'stopped' | 'running'): ScriptedScenario {
  return {
    id: `repair-${version}-segment-${state}`,
    title: `an older, ${version} version of a compacted segment brings no deleted key back on a ${state} broker`,
    shape: { ...THREE, cleanerMs: 500, ...(state === 'running' && { scrubMs: 1000 }) },
    script(cluster) {
      const topic = new CorruptedTopic(cluster, COMPACTED)
      const node = leaderOf(cluster)!
      topic.write('deleted')
      if (version === 'larger') topic.delete('deleted')
      topic.writeMany(3)
      const restore = backUp(node)
      if (version === 'shorter') {
        topic.delete('deleted')
        topic.writeMany(3)
      }
      cluster.world.runFor(2 * TOMBSTONES_GONE_MS)
      assert(!hasText(node, 'deleted'), 'the tombstone was not dropped')
      if (state === 'stopped') topic.stopAll([node])
      restore()
      node.start()
      cluster.world.runFor(SETTLED_MS)
      topic.requireRepaired()
      assert(!hasText(node, 'deleted'), 'the deleted key is back')
    },
  }
}

const olderEverywhere: ScriptedScenario = {
  id: 'repair-older-everywhere',
  title: 'an older version of a compacted segment is served if no replica has a newer one',
  shape: { ...THREE, cleanerMs: 500 },
  script(cluster) {
    const topic = new CorruptedTopic(cluster, COMPACTED)
    topic.write('deleted')
    topic.delete('deleted')
    topic.writeMany(3)
    const restores = cluster.brokers.map(backUp)
    cluster.world.runFor(2 * TOMBSTONES_GONE_MS)
    topic.stopAll()
    for (const restore of restores) restore()
    for (const node of cluster.brokers) node.start()
    topic.requireRepaired()
  },
}

const restoredFile: ScriptedScenario = {
  id: 'repair-restored-file',
  title: 'a running broker serves a file that an operator has renamed over a corrupt one',
  shape: ONE,
  script(cluster) {
    const topic = settledTopic(cluster)
    const broker = cluster.brokers[0]!
    for (const laterBatches of [0, 3]) {
      const restore = backUp(broker)
      topic.writeMany(laterBatches)
      flip(broker, 7, 'records')
      assert(attempt(() => topic.client.read('data')) === null, 'a corrupt batch was served or skipped')
      restore()
      cluster.world.runFor(RETRIED_MS)
      topic.requireRecords()
    }
  },
}

const removedFile: ScriptedScenario = {
  id: 'repair-removed-file',
  title: 'the only replica writes a segment again that was removed or replaced while it was open',
  shape: { ...ONE, scrubMs: 1000 },
  script(cluster) {
    const topic = settledTopic(cluster)
    const broker = cluster.brokers[0]!
    const { disk } = broker.machine
    for (const change of [backUp(broker), () => disk.deleteAtRest(segmentsOf(disk).at(-1)!)]) {
      topic.write()
      change()
      topic.write()
      cluster.world.runFor(SETTLED_MS)
      restart(cluster, broker)
      topic.requireRecords()
    }
  },
}

/** Corrupts one batch on all replicas, and deletes the records up to it. */
function loseAndDelete(cluster: SimCluster, topic: CorruptedTopic, offset: number): void {
  for (const node of cluster.brokers) flip(node, offset, 'records')
  topic.client.deleteBefore('data', offset + 1)
  cluster.world.runFor(SETTLED_MS)
}

const deletedAtStart: ScriptedScenario = {
  id: 'repair-deleted-at-start',
  title: 'a lost batch below the log start offset keeps no replica from starting',
  shape: THREE,
  script(cluster) {
    const topic = settledTopic(cluster)
    loseAndDelete(cluster, topic, 17)
    for (const node of cluster.brokers) node.kill()
    for (const node of cluster.brokers) node.start()
    requireServing(cluster)
    topic.write()
    assert([...topic.client.read('data').keys()].join() === '18,19,20', 'the later records are lost')
  },
}

const deletedForCompaction: ScriptedScenario = {
  id: 'repair-deleted-for-compaction',
  title: 'a lost batch below the log start offset does not stop compaction',
  shape: { ...THREE, cleanerMs: 500 },
  script(cluster) {
    const topic = settledTopic(cluster, { ...COMPACTED, 'cleanup.policy': 'compact,delete' })
    loseAndDelete(cluster, topic, 3)
    topic.write('key-6')
    cluster.world.runFor(RETRIED_MS)
    assert(!cluster.brokers.some((node) => hasText(node, 'key-6=6.')), 'compaction has stopped')
    assert(topic.client.read('data').size === 16, 'the later records are lost')
  },
}

const paddedSegment: ScriptedScenario = {
  id: 'repair-padded-segment',
  title: 'zeros behind the last batch of a closed segment need no other copy',
  shape: THREE,
  script(cluster) {
    const topic = settledTopic(cluster, { 'segment.ms': '1000' })
    topic.write()
    topic.stopAll()
    for (const node of cluster.brokers) {
      const { disk } = node.machine
      disk.replaceAtRest(segmentsOf(disk)[0]!, (bytes) => Buffer.concat([bytes, Buffer.alloc(512)]))
      node.start()
    }
    topic.requireRepaired()
  },
}

function failingDisk(code: 'ENOSPC' | 'EIO', path: RegExp): ScriptedScenario {
  return {
    id: `repair-fails-with-${code.toLowerCase()}`,
    title: `a leader hands over if its repair keeps failing with ${code}`,
    shape: THREE,
    script(cluster) {
      const topic = settledTopic(cluster, { 'segment.ms': '1000' })
      topic.write()
      const { disk } = leaderOf(cluster)!.machine
      disk.replaceAtRest(segmentsOf(disk)[0]!, (bytes) => Buffer.concat([Buffer.alloc(100), bytes]))
      disk.injectFault({ operation: 'open', path, code, times: Infinity })
      topic.requireRecords()
      disk.clearFaults()
      topic.requireRepaired()
    },
  }
}

const readOnly: ScriptedScenario = {
  id: 'repair-read-only',
  title: 'an idle leader hands over if its repair finds the disk read-only',
  shape: THREE,
  script(cluster) {
    const topic = settledTopic(cluster)
    const leader = leaderOf(cluster)!
    flip(leader, 3, 'records')
    leader.machine.disk.injectFault({
      operation: 'pwritev',
      path: /\/data-0\//,
      code: 'EROFS',
      times: Infinity,
    })
    topic.requireRecords()
  },
}

export const repairScenarios: readonly ScriptedScenario[] = [
  olderSegment('shorter', 'stopped'),
  olderSegment('shorter', 'running'),
  olderSegment('larger', 'stopped'),
  olderEverywhere,
  restoredFile,
  removedFile,
  deletedAtStart,
  deletedForCompaction,
  paddedSegment,
  readOnly,
  failingDisk('ENOSPC', /\/repair\./),
  failingDisk('EIO', /\/data-0\/0+\.log$/),
]
