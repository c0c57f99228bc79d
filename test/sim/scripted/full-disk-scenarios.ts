/** One node's disk is full: the others go on without it, and it comes back by itself (`docs/internals/traps.md`, 34). */
import { assert, nodeId } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { ClusterShape } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { requireActive, requireServing, restart, type ScriptedScenario } from './scripted-cluster.ts'
import { SteadyWriter } from './steady-writer.ts'

const RESERVE_BYTES = 256 * 1024
const HANDOVER_MS = 5000
/** Longer than `replica.lag.time.max.ms`. */
const FULL_MS = 12_000
const LARGE = 'x'.repeat(100_000)

function fill({ machine: { disk } }: ClusterNode): void {
  disk.setCapacity(disk.usedBytes())
}

function free({ machine: { disk } }: ClusterNode): void {
  disk.setCapacity(null)
}

/** The invariant: a few seconds after its disk is full, a broker neither leads nor holds up replicas that have room. */
function requireOutOfTheWay(cluster: SimCluster, full: ClusterNode): void {
  cluster.world.runFor(HANDOVER_MS)
  for (let waitedMs = HANDOVER_MS; waitedMs < FULL_MS; waitedMs += 100) {
    const { isr } = partitionOf(cluster)
    assert(
      !isr.includes(nodeId(full.id)),
      `broker ${full.id} is in the ISR after ${waitedMs} ms of a full disk`,
    )
    cluster.world.runFor(100)
  }
}

const fullBroker: ScriptedScenario = {
  id: 'full-broker',
  title:
    'writes go on within 5 s of a full disk, be it the leader’s or a follower’s, and the broker returns by itself',
  shape: { controllers: 1, brokers: 3, reserveBytes: RESERVE_BYTES },
  script(cluster) {
    new ScriptedClient(cluster).createTopic('data', 1, 3, { 'min.insync.replicas': '2' })
    const writer = new SteadyWriter(cluster, 'data')
    for (const leads of [true, false]) {
      writer.waitForNext()
      writer.takeLongestSilenceMs()
      const full = cluster.brokers.find((broker) => (broker === leaderOf(cluster)) === leads)!
      fill(full)
      requireOutOfTheWay(cluster, full)
      free(full)
      requireAllInSync(cluster)
      const pauseMs = writer.takeLongestSilenceMs()
      assert(pauseMs < HANDOVER_MS, `writes paused for ${pauseMs} ms`)
    }
    assert(writer.errors.length === 0, `the writer was told: ${writer.errors[0]}`)
  },
}

const fullPlacement: ScriptedScenario = {
  id: 'create-beside-full-broker',
  title: 'new partitions avoid a broker while its disk is full',
  shape: { controllers: 1, brokers: 3, reserveBytes: RESERVE_BYTES },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const full = cluster.brokers[0]!
    const getsReplicas = (topic: string): boolean => {
      cluster.world.runFor(HANDOVER_MS)
      client.createTopic(topic, 3, 2)
      const { partitions } = requireActive(cluster, HANDOVER_MS).quorum!.image.topics.byName(topic)!
      return partitions.some(({ replicas }) => replicas.includes(nodeId(full.id)))
    }
    fill(full)
    assert(!getsReplicas('first'), 'the full broker got new replicas')
    free(full)
    assert(getsReplicas('second'), 'the broker gets no replicas although it has room again')
  },
}

const fullIdleLeader: ScriptedScenario = {
  id: 'full-idle-leader',
  title:
    'a full leader hands over although nothing is written, and the last replica in sync leads on for readers',
  shape: { controllers: 1, brokers: 2, reserveBytes: RESERVE_BYTES },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const kept = new Map<number, string>()
    client.createTopic('data', 1, 2, { 'min.insync.replicas': '1' })
    keep(kept, client, ['value'])
    const first = leaderOf(cluster)!
    fill(first)
    requireOutOfTheWay(cluster, first)
    const last = leaderOf(cluster)!
    fill(last)
    cluster.world.runFor(FULL_MS)
    assert(leaderOf(cluster) === last, 'full brokers pass the leadership around')
    requireRead(client, kept)
  },
}

const fullStart: ScriptedScenario = {
  id: 'start-on-full-disk',
  title: 'a node starts on a full disk, serves reads, and makes room as soon as a topic is deleted',
  shape: { controllers: 1, isCombined: true, reserveBytes: RESERVE_BYTES },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const kept = new Map<number, string>()
    const node = cluster.brokers[0]!
    client.createTopic('data')
    client.createTopic('large')
    keep(kept, client, ['value'])
    for (let i = 0; i < 10; i += 1) client.produce('large', [LARGE])
    fill(node)
    restart(cluster, node)
    fill(node)
    node.kill()
    node.start()
    requireServing(cluster)
    requireRead(client, kept)
    client.deleteTopic('large')
    cluster.world.runFor(HANDOVER_MS)
    keep(kept, client, [LARGE])
    requireRead(client, kept)
  },
}

const fullController: ScriptedScenario = {
  id: 'full-active-controller',
  title:
    'an active controller with a full disk and no reserve makes way for another, and catches up when there is room',
  shape: { snapshotBytes: 500, segmentBytes: 1500 },
  script(cluster) {
    const { world } = cluster
    const client = new ScriptedClient(cluster)
    const full = requireActive(cluster, HANDOVER_MS)
    const { startCount: lives } = full.machine
    fill(full)
    for (let i = 0; i < 30; i += 1) client.createTopic(`topic-${i}`)
    assert(requireActive(cluster, HANDOVER_MS) !== full, 'the full controller still leads')
    world.runFor(FULL_MS)
    free(full)
    // It needs a snapshot by now, and some file systems refuse one only at its sync.
    full.machine.disk.injectFault({
      operation: 'sync',
      path: /\.checkpoint\.part$/,
      code: 'ENOSPC',
      times: 2,
    })
    world.runUntil(() => full.quorum?.image.partition('topic-29', 0) !== undefined, FULL_MS, 'its return')
    assert(full.machine.startCount === lives, 'its process has ended')
  },
}

/** The steps of "When a disk is full" in `docs/operate/operations.md`. */
const REMEDIES: Readonly<Record<string, (client: ScriptedClient) => void>> = {
  'retention.ms': (client) => setConfig(client, 'retention.ms', '1000'),
  'retention.bytes': (client) => setConfig(client, 'retention.bytes', '0'),
  DeleteRecords: (client) => client.deleteBefore('data', client.end('data')),
  DeleteTopics: (client) => client.deleteTopic('data'),
}

function setConfig(client: ScriptedClient, key: string, value: string): void {
  client.alterConfigs([{ type: 'topic', name: 'data', set: { [key]: value } }])
}

const isFull = ({ view }: ClusterNode): boolean => view!.diskUsage().isFull

/** @param countFull how many of the brokers have a full disk */
function runbook(id: string, shape: Partial<ClusterShape>, countFull: number): ScriptedScenario {
  return {
    id: `runbook-${id}`,
    title: `each step of the runbook frees a full disk within 10 s, if a partition has only its active segment (${id})`,
    shape: { controllers: 1, reserveBytes: RESERVE_BYTES, ...shape },
    script(cluster) {
      const { world, brokers } = cluster
      const client = new ScriptedClient(cluster)
      const full = brokers.slice(0, countFull)
      client.createTopic('data', 1, brokers.length, { 'min.insync.replicas': '1' })
      for (const [name, remedy] of Object.entries(REMEDIES)) {
        for (let i = 0; i < 8; i += 1) client.produce('data', [LARGE])
        for (const node of full) fill(node)
        world.runFor(HANDOVER_MS)
        assert(full.every(isFull), `no disk is full before ${name}`)
        remedy(client)
        world.runUntil(() => !full.some(isFull), 10_000, `space after ${name}`)
        for (const node of full) free(node)
        if (name === 'DeleteTopics') break
        client.alterConfigs([{ type: 'topic', name: 'data', remove: ['retention.ms', 'retention.bytes'] }])
        requireAllInSync(cluster)
      }
    },
  }
}

const filledByOnePartition: ScriptedScenario = {
  id: 'filled-by-one-partition',
  title: 'retention.bytes frees a disk that is smaller than a segment, and keeps the newest records',
  shape: { controllers: 1, isCombined: true, reserveBytes: RESERVE_BYTES },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const node = cluster.brokers[0]!
    client.createTopic('data')
    node.machine.disk.setCapacity(node.machine.disk.usedBytes() + 40.5 * LARGE.length)
    for (let i = 0; i < 40; i += 1) client.produce('data', [LARGE])
    fill(node)
    cluster.world.runUntil(() => isFull(node), HANDOVER_MS, 'a full disk')
    setConfig(client, 'retention.bytes', String(5 * LARGE.length))
    cluster.world.runUntil(() => !isFull(node), 10_000, 'space')
    assert(client.read('data').size >= 5, 'retention has deleted too much')
  },
}

export const fullDiskScenarios: readonly ScriptedScenario[] = [
  fullBroker,
  fullPlacement,
  fullIdleLeader,
  fullStart,
  fullController,
  runbook('beside-controller', { isCombined: true }, 1),
  runbook('follower', { brokers: 2, shards: [2] }, 1),
  runbook('all-replicas', { brokers: 2, shards: [7] }, 2),
  filledByOnePartition,
]
