/** Elections that compare logs: after a broker's disk was restored from a snapshot, and unclean ones. */
import { assert } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'

const SHAPE = { controllers: 1, brokers: 3 }

/** The topic `data` on three brokers. */
class Replicas {
  readonly client: ScriptedClient
  readonly kept = new Map<number, string>()
  /** In order of preference. */
  readonly nodes: readonly [ClusterNode, ClusterNode, ClusterNode]
  readonly #cluster: SimCluster
  #written = 0

  constructor(cluster: SimCluster, minimum: number, configs: Record<string, string> = {}) {
    this.#cluster = cluster
    this.client = new ScriptedClient(cluster)
    this.client.createTopic('data', 1, 3, { 'min.insync.replicas': String(minimum), ...configs })
    requireAllInSync(cluster)
    const [first, second, third] = partitionOf(cluster).replicas.map((id) => cluster.node(id))
    this.nodes = [first!, second!, third!]
    this.write()
  }

  write(): void {
    keep(
      this.kept,
      this.client,
      Array.from({ length: 3 }, () => `value ${this.#written++}`),
    )
  }

  /** Another producer writes these, because a producer fails once its acknowledged records are gone. */
  writeRecordsToLose(): void {
    new ScriptedClient(this.#cluster, 'other').produce('data', ['lost 1', 'lost 2'])
  }

  stop(...nodes: ClusterNode[]): void {
    for (const node of nodes) {
      node.stop(() => {})
      this.#cluster.world.runUntil(() => !node.isUp, CHANGE_MS, 'the stop')
    }
  }

  start(...nodes: ClusterNode[]): void {
    for (const node of nodes) {
      node.start()
      this.#cluster.world.runUntil(() => node.running !== null, CHANGE_MS, 'the start')
    }
  }

  /** All nodes die at once, and the controller returns. @returns the last member of the ISR, and the other brokers */
  killAll(): readonly [ClusterNode, ...ClusterNode[]] {
    const cluster = this.#cluster
    for (const node of cluster.nodes) node.kill()
    this.start(...cluster.controllers)
    cluster.world.runUntil(() => leaderOf(cluster) === undefined, CHANGE_MS, 'the fencing')
    const last = cluster.node(partitionOf(cluster).isr[0]!)
    return [last, ...this.nodes.filter((node) => node !== last)]
  }

  requireLeaderless(): void {
    const { leaderEpoch } = partitionOf(this.#cluster)
    this.#cluster.world.runFor(7000)
    assert(leaderOf(this.#cluster) === undefined, 'a replica leads without committed records')
    assert(partitionOf(this.#cluster).leaderEpoch === leaderEpoch, 'elections repeat')
  }

  /** Every replica must be in sync, and `node` must serve all records as leader. */
  requireHealed(node: ClusterNode): void {
    requireAllInSync(this.#cluster)
    requireRead(this.client, this.kept)
    this.write()
    this.client.reassignSoon('data', [node.id])()
    this.#cluster.world.runUntil(() => leaderOf(this.#cluster) === node, CHANGE_MS, 'the move')
    requireRead(this.client, this.kept)
  }
}

interface Restore {
  readonly id: string
  readonly minimum: number
  readonly isCold?: true
  readonly path?: string
  readonly startsLast?: true
}

const RESTORES: readonly Restore[] = [
  { id: 'snapshot-hot', minimum: 1 },
  { id: 'snapshot-cold', minimum: 1, isCold: true },
  { id: 'snapshot-eligible', minimum: 2 },
  { id: 'snapshot-starts-last', minimum: 1, startsLast: true },
  { id: 'snapshot-one-partition', minimum: 1, path: `${DATA_FOLDER}/data-0` },
]

const stoppedLast = RESTORES.map(({ id, minimum, isCold, path, startsLast }): ScriptedScenario => ({
  id,
  title: 'a restored broker that was stopped last does not lead, and the most complete replica does',
  shape: SHAPE,
  script(cluster) {
    const topic = new Replicas(cluster, minimum)
    const [restored, shorter, longer] = topic.nodes
    if (isCold === true) topic.stop(restored)
    const restore = restored.snapshot(path)
    topic.start(restored)
    requireAllInSync(cluster)
    topic.write()
    topic.stop(shorter)
    topic.write()
    topic.stop(longer, restored)
    restore()
    topic.start(shorter, startsLast === true ? longer : restored)
    topic.requireLeaderless()
    topic.start(longer, restored)
    topic.requireHealed(restored)
  },
}))

const wroteAlone: ScriptedScenario = {
  id: 'snapshot-wrote-alone',
  title: 'records that only the restored broker had are not given up, so its newer disk can bring them back',
  shape: SHAPE,
  script(cluster) {
    const topic = new Replicas(cluster, 1)
    const [restored, shorter, longer] = topic.nodes
    const restore = restored.snapshot()
    topic.stop(shorter)
    topic.write()
    topic.stop(longer)
    topic.write()
    cluster.world.runFor(1000)
    const putBack = restored.snapshot()
    restore()
    topic.start(restored, shorter, longer)
    topic.requireLeaderless()
    putBack()
    topic.start(restored)
    topic.requireHealed(longer)
  },
}

const powerCuts = [false, true].map((isCheckpointed): ScriptedScenario => ({
  id: isCheckpointed ? 'power-cut-below-checkpoint' : 'power-cut-unflushed',
  title:
    'under flush.policy=os, a power cut of all replicas needs an operator only if they had saved the lost high watermark',
  shape: { ...SHAPE, flushPolicy: 'os' },
  script(cluster) {
    const topic = new Replicas(cluster, 2)
    // Only the first write is flushed.
    cluster.world.runFor(12_000)
    topic.writeRecordsToLose()
    cluster.world.runFor(isCheckpointed ? 6000 : 600)
    for (const node of topic.nodes) node.powerCut('none')
    topic.start(...topic.nodes)
    if (isCheckpointed) {
      topic.requireLeaderless()
      topic.client.electUncleanly('data')
    }
    requireAllInSync(cluster)
    assert(topic.client.end('data') === topic.kept.size, 'the power cut has lost nothing')
    topic.requireHealed(topic.nodes[0])
  },
}))

interface Outage {
  readonly id: string
  readonly title: string
  /** The time between the last write and the outage. */
  readonly idleMs: number
  resume(topic: Replicas, restored: ClusterNode, others: ClusterNode[], cluster: SimCluster): void
}

const OUTAGES: readonly Outage[] = [
  {
    id: 'snapshot-outage-stored',
    title: 'a controller that has died with all brokers still knows what was committed',
    idleMs: 12_000,
    resume(topic, restored) {
      topic.start(restored)
      topic.requireLeaderless()
    },
  },
  {
    id: 'snapshot-outage-longer',
    title: 'a live replica with a longer log leads, even if no node knows that its records are committed',
    idleMs: 0,
    resume(topic, restored, others, cluster) {
      topic.start(...others, restored)
      assert(leaderOf(cluster) !== restored, 'the restored broker leads')
    },
  },
  {
    id: 'snapshot-outage-steps-down',
    title: 'a restored leader steps down for a follower that returns with more records',
    idleMs: 0,
    resume(topic, restored, _others, cluster) {
      topic.start(restored)
      assert(leaderOf(cluster) === restored, 'the last member of the ISR waits for brokers that are down')
    },
  },
]

const outages = OUTAGES.map(({ id, title, idleMs, resume }): ScriptedScenario => ({
  id,
  title,
  shape: SHAPE,
  script(cluster) {
    const topic = new Replicas(cluster, 1)
    const restores = new Map(topic.nodes.map((node) => [node, node.snapshot()]))
    topic.write()
    cluster.world.runFor(idleMs)
    const [restored, ...others] = topic.killAll()
    restores.get(restored)!()
    resume(topic, restored, others, cluster)
    topic.start(...others)
    topic.requireHealed(restored)
  },
}))

const unclean = [false, true].map((isAutomatic): ScriptedScenario => ({
  id: isAutomatic ? 'unclean-longest-automatic' : 'unclean-longest',
  title: 'an unclean election picks the most complete log',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Replicas(cluster, 1, { 'unclean.leader.election.enable': String(isAutomatic) })
    const [leader, shorter, longer] = topic.nodes
    topic.stop(shorter)
    topic.write()
    topic.stop(longer)
    topic.writeRecordsToLose()
    for (const { plan } of [shorter, longer]) world.network.cut(leader.plan.name, plan.name)
    topic.start(shorter, longer)
    // The better replica reports later than the other one.
    world.network.clog(longer.plan.name, cluster.controllers[0]!.plan.name, 700)
    leader.kill()
    world.runUntil(() => leaderOf(cluster) !== leader, CHANGE_MS, 'the fencing')
    if (!isAutomatic) topic.client.electUncleanly('data')
    requireRead(topic.client, topic.kept)
    world.network.healAll()
    topic.start(leader)
    topic.requireHealed(shorter)
  },
}))

export const snapshotScenarios: readonly ScriptedScenario[] = [
  ...stoppedLast,
  wroteAlone,
  ...powerCuts,
  ...outages,
  ...unclean,
]
