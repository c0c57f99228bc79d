/** Directories that a broker finds after it was down: it deletes those of deleted topics, and keeps all others. */
import { assert } from '@millrace/base'
import { backUp, restore } from '../../../packages/metadata-log/test/disk-backup.ts'
import { retiredDirectoryPath } from '../../../packages/storage/src/index.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { ClusterShape } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { CHANGE_MS, keep, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { attempt, requireRead, ScriptedClient } from './scripted-client.ts'
import { cutPowerAtWrite, requireActive, requireServing, restart } from './scripted-cluster.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'

const SHAPE: Partial<ClusterShape> = { controllers: 1, brokers: 2, retentionCheckMs: 1000 }
const SECRET = 'to be erased'
const FENCING_MS = 3000

/** The segments that hold the record. */
function copies({ machine: { disk } }: ClusterNode): string[] {
  return disk.files().filter((path) => path.endsWith('.log') && disk.contentOf(path).includes(SECRET))
}

function requireErased(node: ClusterNode): void {
  assert(copies(node).length === 0, `the deleted record is still in ${copies(node).join()}`)
  const { count, bytes } = node.view!.diskUsage().strays!
  assert(count === 0 && bytes === 0, `${count} strays of ${bytes} bytes are reported`)
}

function requireStray(node: ClusterNode): void {
  const [copy = 'no file'] = copies(node)
  assert(copy.includes('-stray/'), `the record is in ${copy}`)
  const { count, bytes } = node.view!.diskUsage().strays!
  assert(count === 1 && bytes > SECRET.length, `${count} strays of ${bytes} bytes are reported`)
}

/** Writes the record to both brokers, and kills one. @returns that broker */
function writeAndKill(cluster: SimCluster, client: ScriptedClient): ClusterNode {
  const absent = cluster.brokers[1]!
  client.createTopic('data', 1, 2, { 'min.insync.replicas': '1' })
  client.produce('data', [SECRET])
  absent.powerCut('all')
  cluster.world.runFor(FENCING_MS)
  return absent
}

function bringBack(cluster: SimCluster, node: ClusterNode): void {
  node.start()
  requireServing(cluster)
}

function deletedWhileDown(id: string, shape: Partial<ClusterShape>, laterTopics: number): ScriptedScenario {
  return {
    id: `deleted-while-down-${id}`,
    title: `a broker deletes a topic that was deleted and created again while it was down (${id})`,
    shape: { ...SHAPE, ...shape },
    script(cluster) {
      const client = new ScriptedClient(cluster)
      const kept = new Map<number, string>()
      const absent = writeAndKill(cluster, client)
      client.deleteTopic('data')
      client.createTopic('data', 1, 1, { 'min.insync.replicas': '1' })
      keep(kept, client, ['new'])
      for (let i = 0; i < laterTopics; i += 1) client.createTopic(`later-${i}`)
      // The controller, too, then knows the deletion only from its snapshot.
      if (laterTopics > 0) for (const node of cluster.controllers) node.kill()
      for (const node of cluster.controllers) node.start()
      bringBack(cluster, absent)
      requireErased(absent)
      client.reassignSoon(
        'data',
        cluster.brokers.map((broker) => broker.id),
      )()
      requireAllInSync(cluster)
      requireRead(client, kept)
    },
  }
}

const crashDuringDeletion: ScriptedScenario = {
  id: 'deleted-before-power-cut',
  title: 'a deletion is finished after a power cut at any of its writes',
  shape: SHAPE,
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const node = cluster.brokers[1]!
    for (let changes = 0; changes < 24; changes += 4) {
      client.createTopic('data', 1, 2)
      client.produce('data', [SECRET])
      const { startCount } = node.machine
      cutPowerAtWrite(cluster, node, changes, 'none')
      // If the request went to the broker that loses power, its retry finds the topic deleted.
      attempt(() => client.deleteTopic('data'))
      cluster.world.runUntil(() => node.machine.startCount > startCount, 10 * CHANGE_MS, 'the power cut')
      requireServing(cluster)
      requireErased(node)
    }
  },
}

const earlierStray: ScriptedScenario = {
  id: 'stray-of-earlier-release',
  title:
    'a directory that an earlier release has set aside is deleted if the metadata log shows the deletion',
  shape: SHAPE,
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const absent = writeAndKill(cluster, client)
    const { id } = requireActive(cluster, CHANGE_MS).quorum!.image.topics.byName('data')!
    client.deleteTopic('data')
    absent.machine.disk.rename(
      '/data/data-0',
      retiredDirectoryPath('/data/data-0', id, 'stray', () => false),
    )
    bringBack(cluster, absent)
    requireErased(absent)
  },
}

const movedWhileDown: ScriptedScenario = {
  id: 'moved-while-down',
  title:
    'a replica that was moved while its broker was down is kept and reported, until its topic is deleted',
  shape: SHAPE,
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const absent = writeAndKill(cluster, client)
    client.reassignSoon('data', [cluster.brokers[0]!.id])()
    cluster.world.runUntil(() => partitionOf(cluster).replicas.length === 1, CHANGE_MS, 'the move')
    bringBack(cluster, absent)
    restart(cluster, absent)
    requireStray(absent)
    client.deleteTopic('data')
    cluster.world.runFor(2000)
    requireErased(absent)
  },
}

const foreignDirectory: ScriptedScenario = {
  id: 'directory-of-unknown-topic',
  title:
    'a directory whose topic id the metadata has never had is kept, although a topic of its name was deleted',
  shape: SHAPE,
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const absent = writeAndKill(cluster, client)
    const { disk } = absent.machine
    const files = new Map(backUp(disk))
    files.set(
      '/data/data-0/partition.metadata',
      Buffer.from('version: 0\ntopic_id: b3RoZXIgY2x1c3RlciBpZA\n'),
    )
    restore(disk, files)
    client.deleteTopic('data')
    bringBack(cluster, absent)
    restart(cluster, absent)
    cluster.world.runFor(2000)
    requireStray(absent)
  },
}

export const strayScenarios: readonly ScriptedScenario[] = [
  deletedWhileDown('log', {}, 0),
  deletedWhileDown('snapshot', { snapshotBytes: 500, segmentBytes: 1500 }, 20),
  crashDuringDeletion,
  earlierStray,
  movedWhileDown,
  foreignDirectory,
]
