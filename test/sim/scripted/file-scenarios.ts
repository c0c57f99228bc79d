/** Damages each file of the only broker that has all records. The broker must lead with all records, or not at all. */
import { assert } from '@millrace/base'
import type { SimDisk } from '@millrace/sim'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { attempt, requireRead, ScriptedClient } from './scripted-client.ts'
import { requireServing, type ScriptedScenario } from './scripted-cluster.ts'

/** Three make a segment. */
const LARGE = 'x'.repeat(350_000)

const DAMAGES = {
  empty: (disk: SimDisk, path: string) => disk.replaceAtRest(path, () => Buffer.alloc(0)),
  cut: (disk: SimDisk, path: string) =>
    disk.replaceAtRest(path, (bytes) => Buffer.from(bytes.subarray(0, bytes.length >> 1))),
  'full of NULs': (disk: SimDisk, path: string) =>
    disk.replaceAtRest(path, (bytes) => Buffer.alloc(bytes.length)),
  missing: (disk: SimDisk, path: string) => disk.deleteAtRest(path),
} as const
type Damage = keyof typeof DAMAGES

/** One scenario per kind of damage, because the many restarts are slow. */
function lostFiles(damage: Damage): ScriptedScenario {
  return {
    id: `file-${damage.replaceAll(' ', '-').toLowerCase()}`,
    title: `a broker that alone has all records, and a file that is ${damage}, leads with all of them or not at all (trap 32)`,
    shape: { controllers: 1, brokers: 3 },
    script(cluster) {
      const client = new ScriptedClient(cluster)
      const kept = new Map<number, string>()
      client.createTopic('data', 1, 3, { 'min.insync.replicas': '1' })
      for (let round = 0; ; round += 1) {
        requireAllInSync(cluster)
        keep(kept, client, [`${round} to all`])
        const last = requireLast(cluster, client, kept, round)
        const { disk } = last.machine
        const path = disk.files().filter((file) => file.startsWith(DATA_FOLDER))[round]
        if (path === undefined) return start(cluster)
        const content = disk.contentOf(path)
        DAMAGES[damage](disk, path)
        start(cluster)
        // If the broker or the partition refuses to serve, restore the file, as its error message advises.
        const read = attempt(() => client.read('data'))
        if (read === null) {
          last.kill()
          putBack(disk, path, content)
          start(cluster)
        }
        requireServing(cluster)
        requireRead(client, kept)
      }
    },
  }
}

/** Kills the followers, writes a last record, and stops the leader cleanly. @returns the leader */
function requireLast(
  cluster: SimCluster,
  client: ScriptedClient,
  kept: Map<number, string>,
  round: number,
): ClusterNode {
  const { world } = cluster
  const last = leaderOf(cluster)
  assert(last !== undefined, 'nobody leads')
  for (const broker of cluster.brokers) if (broker !== last) broker.kill()
  world.runUntil(() => partitionOf(cluster).isr.length === 1, CHANGE_MS, 'a smaller ISR')
  keep(kept, client, [`${round} to one`])
  last.stop(() => {})
  world.runUntil(() => !last.isUp, CHANGE_MS, 'the end')
  last.isDiskTouched = true
  return last
}

function start(cluster: SimCluster): void {
  for (const broker of cluster.brokers) broker.start()
  cluster.world.runFor(5000)
}

function putBack(disk: SimDisk, path: string, content: Buffer): void {
  const file = disk.open(path, 'create')
  disk.truncate(file, 0)
  for (let written = 0; written < content.length;)
    written += disk.pwritev(file, [content.subarray(written)], written)
  disk.close(file)
}

const tooManyOpen: ScriptedScenario = {
  id: 'too-many-open-files',
  title: 'a process that may open no more files for a while ends no log, and goes on when it may (trap 34)',
  shape: { controllers: 1 },
  script(cluster) {
    const { world } = cluster
    const client = new ScriptedClient(cluster)
    const kept = new Map<number, string>()
    client.createTopic('data', 1, 1, { 'segment.bytes': String(2 ** 20) })
    const lives = cluster.nodes.map(({ machine }) => machine.startCount)
    for (let round = 0; round < 30; round += 1) {
      for (const { machine } of cluster.nodes)
        machine.disk.injectFault({
          operation: 'open',
          code: 'EMFILE',
          after: round % 10,
          times: 1 + (round % 4),
        })
      attempt(() => client.createTopic(`topic-${round}`))
      attempt(() => client.produce('data', [`${round} ${LARGE}`]))
      if (round % 5 === 4) attempt(() => client.deleteTopic(`topic-${round - 1}`))
      world.runFor(1000)
      for (const { machine } of cluster.nodes) machine.disk.clearFaults()
      world.runFor(2000)
      keep(kept, client, [`${round} after it`])
    }
    requireRead(client, kept)
    const now = cluster.nodes.map(({ machine }) => machine.startCount)
    assert(now.join() === lives.join(), `lives were ${lives.join()} and are ${now.join()}`)
  },
}

export const fileScenarios: readonly ScriptedScenario[] = [
  ...(Object.keys(DAMAGES) as Damage[]).map(lostFiles),
  tooManyOpen,
]
