/** A broker sends heartbeats, but its disk hangs or is slow, a shard hangs, or its followers can't reach it. */
import { assert, nodeId } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import { stub } from '@millrace/sim'
import { Shard } from '../../../packages/broker/src/shard/shard.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { GrayFault } from '../fault/gray-fault.ts'
import { requireWrites, strikeGray } from '../invariant/majority-writes.ts'
import { sleep } from '../rude/stage.ts'
import { RawClient } from './raw-client.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { requireActive, restart, type ScriptedScenario } from './scripted-cluster.ts'
import { currentThread, readinessOf } from './stall-scenarios.ts'

const RESUME_MS = 10_000
/** Longer than the first hold of a demotion, and than `replica.lag.time.max.ms`. */
const OBSERVED_SECONDS = 15
const SHAPE = { controllers: 1, brokers: 3 } as const

/** The topic `data` on all brokers, with a client that remembers its acknowledged records. */
class Workload {
  readonly client: ScriptedClient
  readonly operator: RawClient
  readonly #cluster: SimCluster
  readonly #kept = new Map<number, string>()

  constructor(cluster: SimCluster, leader: ClusterNode, minimum = 2) {
    this.#cluster = cluster
    this.client = new ScriptedClient(cluster)
    this.operator = new RawClient(cluster, 'operator')
    this.create('data', [leader, ...cluster.brokers.filter((other) => other !== leader)], minimum)
    this.write()
  }

  readonly write = (): void => keep(this.#kept, this.client, [`record ${this.#kept.size}`])

  create(name: string, replicas: readonly ClusterNode[], minimum: number): void {
    const topic = {
      name,
      assignments: [replicas.map(({ id }) => id)],
      configs: { 'min.insync.replicas': String(minimum) },
    }
    this.operator.perform(({ admin }) => admin.createTopics([topic]))
  }

  /** Writes now and then, so that even a slow follower catches up. Neither the leader nor the ISR may change. */
  requireStable(): void {
    const before = partitionOf(this.#cluster)
    for (let second = 0; second < OBSERVED_SECONDS; second += 3) {
      this.write()
      this.#cluster.world.runFor(3000)
    }
    const { leaderEpoch, leader, isr } = partitionOf(this.#cluster)
    // Every change of the ISR makes a new array, even if a later one undoes it.
    assert(
      leaderEpoch === before.leaderEpoch && isr === before.isr,
      `the partition changed: leader ${leader}, ISR ${isr.join()}`,
    )
  }

  requireReturnOf(preferred: ClusterNode): void {
    const cluster = this.#cluster
    requireAllInSync(cluster)
    cluster.world.runUntil(() => leaderOf(cluster) === preferred, CHANGE_MS, 'the preferred leader')
    this.write()
    requireRead(this.client, this.#kept)
  }
}

interface Variant {
  readonly shape?: ScriptedScenario['shape']
  readonly minimum?: number
  readonly victim?: (cluster: SimCluster) => ClusterNode
}

function faultyLeader(
  id: string,
  fault: GrayFault,
  { shape, minimum, victim }: Variant = {},
): ScriptedScenario {
  return {
    id: `demoted-${id}`,
    title: `writes and reads resume within 10 s (${id}), and the leader returns only when it has recovered`,
    shape: { ...SHAPE, ...shape },
    script(cluster) {
      const faulty = victim?.(cluster) ?? cluster.node(1)
      const load = new Workload(cluster, faulty, minimum)
      const followed = load.client.follow('data')
      cluster.world.runFor(500)
      const heal = strikeGray(cluster, fault, faulty)
      requireWrites(cluster, RESUME_MS, load.write)
      assert(leaderOf(cluster) !== faulty, 'the faulty broker still leads')
      cluster.world.runUntil(() => followed.length >= 5, 3000, 'the consumer at the new leader')
      load.requireStable()
      assert(shape?.isCombined === true || faulty.view!.health().demotedFor > 0, 'the demotion ended early')
      if (shape?.isCombined !== true) {
        const listed = load.client.demotedBrokers().join()
        assert(listed === String(faulty.id), `clients see [${listed}] as demoted`)
      }
      heal()
      load.requireReturnOf(faulty)
    },
  }
}

const hungShard: ScriptedScenario = {
  id: 'demoted-shard-hangs',
  title: 'writes resume if a shard hangs, and nothing is lost',
  shape: { ...SHAPE, shards: [3] },
  script(cluster) {
    const faulty = cluster.node(1)
    const load = new Workload(cluster, faulty)
    const hung = faulty.machine.threads[0]!
    hung.hang()
    cluster.world.runUntil(() => leaderOf(cluster) !== faulty, RESUME_MS, 'the demotion')
    requireWrites(cluster, RESUME_MS, load.write)
    hung.resume()
    load.requireReturnOf(faulty)
  },
}

const stalledMetadata: ScriptedScenario = {
  id: 'demoted-stalled-metadata',
  title: 'a broker whose shards respond but apply no metadata is unready and demoted, and recovers by itself',
  shape: { ...SHAPE, shards: [2] },
  script(cluster) {
    const faulty = cluster.node(1)
    const load = new Workload(cluster, faulty)
    const { publish } = Shard.prototype
    let isStalled = true
    const unstub = stub(Shard.prototype, 'publish', async function (this: Shard, update: never) {
      const thread = currentThread(cluster, faulty)
      const mustWait = (): boolean => isStalled && thread !== undefined
      while (mustWait()) await sleep(thread!.env, 100)
      return publish.call(this, update)
    })
    try {
      restart(cluster, cluster.active!)
      cluster.world.runUntil(() => leaderOf(cluster) !== faulty, RESUME_MS, 'the demotion')
      assert(readinessOf(cluster, faulty)?.includes('applying metadata') === true, 'the broker is ready')
      requireWrites(cluster, RESUME_MS, load.write)
    } finally {
      isStalled = false
      unstub()
    }
    load.requireReturnOf(faulty)
    assert(readinessOf(cluster, faulty) === null, 'the broker stays unready')
  },
}

const busyShard: ScriptedScenario = {
  id: 'demoted-not-for-busy-shard',
  title: "a healthy disk is not blamed for the long turns of a shard's event loop",
  shape: { ...SHAPE, shards: [1] },
  script(cluster) {
    const busy = cluster.node(1)
    const load = new Workload(cluster, busy)
    const thread = busy.machine.threads[0]!
    busy.machine.disk.setExtraLatency(20, 10)
    for (let turn = 0; turn < 2 * OBSERVED_SECONDS; turn++) {
      load.client.produceSoon('data', ['busy'])
      thread.pause()
      cluster.world.runFor(1200)
      thread.resume()
      cluster.world.runFor(5)
      assert(busy.view!.health().demotedFor === 0, 'the broker was demoted')
    }
  },
}

const slowFollower: ScriptedScenario = {
  id: 'demoted-slow-follower',
  title:
    'a slow follower stays out of the ISR, also under a new controller, until min.insync.replicas needs it',
  shape: SHAPE,
  script(cluster) {
    const load = new Workload(cluster, cluster.node(1))
    strikeGray(cluster, 'slow-disk', cluster.node(2))
    requireWrites(cluster, RESUME_MS, load.write)
    load.requireStable()
    restart(cluster, cluster.active!)
    load.requireStable()
    assert(!partitionOf(cluster).isr.includes(nodeId(2)), 'the slow follower came back')
    cluster.node(3).kill()
    load.write()
    assert(partitionOf(cluster).isr.includes(nodeId(2)), 'a write was committed without the slow follower')
  },
}

const neededInSync: ScriptedScenario = {
  id: 'demoted-but-in-sync',
  title: 'leader balancing passes over a slow broker that has to stay in the ISR, until it recovers',
  shape: { ...SHAPE, ownSettings: new Map([[101, { 'leader.imbalance.check.interval.seconds': 2 }]]) },
  script(cluster) {
    const slow = cluster.node(1)
    const load = new Workload(cluster, slow, 3)
    const heal = strikeGray(cluster, 'slow-disk', slow)
    load.write()
    cluster.world.runUntil(() => leaderOf(cluster) !== slow, RESUME_MS, 'the step-down')
    load.requireStable()
    heal()
    load.requireReturnOf(slow)
  },
}

const equallySlow: ScriptedScenario = {
  id: 'demoted-nobody',
  title: 'nobody steps down while all disks are slow or hang, even if only one broker has load',
  shape: SHAPE,
  script(cluster) {
    const load = new Workload(cluster, cluster.node(1))
    const before = partitionOf(cluster)
    load.create('single', [cluster.node(1)], 1)
    for (const broker of cluster.brokers) strikeGray(cluster, 'slow-disk', broker)
    for (let i = 0; i < 10; i++) load.client.produce('single', ['slow'])
    load.requireStable()
    for (const broker of cluster.brokers) strikeGray(cluster, 'hung-disk', broker)
    load.client.produceSoon('single', ['hung'])
    cluster.world.runFor(OBSERVED_SECONDS * 1000)
    const { leaderEpoch, isr } = partitionOf(cluster)
    assert(leaderEpoch === 0 && isr === before.isr, 'the partition changed')
  },
}

const hungWithoutFlushes: ScriptedScenario = {
  id: 'demoted-keeps-single-replica',
  title:
    'under flush.policy=os, a hung broker is unready, serves its single replicas, and takes no acks=1 writes for others',
  shape: { ...SHAPE, flushPolicy: 'os' },
  script(cluster) {
    const { world, bootstrap } = cluster
    const hung = cluster.node(1)
    const load = new Workload(cluster, hung)
    load.create('single', [hung], 1)
    load.client.produce('single', ['before'])
    const machine = world.addNode('acks-1')
    let producer: Producer
    machine.start((env) => void (producer = new Producer({ bootstrap, env, acks: 1 })))
    world.runFor(1)
    const send = (value: string): unknown =>
      world.perform(machine, () => producer.send('data', { value }), RESUME_MS)
    const readiness = (): string | null => world.perform(hung.machine, async () => hung.view!.obstacle(), 1)
    const probe = (): string | null => world.perform(hung.machine, async () => hung.view!.syncObstacle(), 1)
    send('before')
    world.runFor(6000)
    const heal = strikeGray(cluster, 'hung-disk', hung)
    assert((readiness() ?? probe()) === null, 'the broker was unready before the hang')
    world.runFor(RESUME_MS)
    assert(readiness()?.includes('flushes hang') === true, 'the broker is ready')
    assert(probe()?.includes('flushes hang') === true, 'a rolling restart would count on the broker')
    assert(leaderOf(cluster) !== hung, 'the hung broker still leads')
    send('during')
    assert([...load.client.read('data').values()].includes('during'), 'the old leader took a write')
    load.client.produce('single', ['during'])
    assert(load.client.read('single').size === 2, 'the single replica lacks a record')
    heal()
    load.requireReturnOf(hung)
    assert((readiness() ?? probe()) === null, 'the broker stays unready')
  },
}

const hungCoordinator: ScriptedScenario = {
  id: 'demoted-coordinator',
  title: 'groups commit, and new topics take writes, while the disk of a coordinator hangs',
  shape: SHAPE,
  script(cluster) {
    const load = new Workload(cluster, cluster.node(1))
    let offset = 0
    // The two groups have different partitions.
    const commit = (): void => ['a', 'b'].forEach((group) => load.client.commit(group, 'data', ++offset))
    commit()
    const hung = cluster.node(cluster.active!.quorum!.image.partition('__consumer_offsets', 0)!.leader)
    load.create('single', [hung], 1)
    strikeGray(cluster, 'hung-disk', hung)
    requireWrites(cluster, RESUME_MS, commit)
    assert(hung.view!.health().demotedFor > 0, 'the commits did not need the hung broker')
    const startMs = cluster.world.nowMs
    load.create('new', [hung, ...cluster.brokers.filter((other) => other !== hung)], 2)
    requireWrites(cluster, startMs + RESUME_MS - cluster.world.nowMs, () => load.client.produce('new', ['x']))
  },
}

const COMBINED = { controllers: 3, isCombined: true } as const
const SHORT_LAG = { ownSettings: new Map([[1, { 'replica.lag.time.max.ms': 1000 }]]) }

export const demotionScenarios: readonly ScriptedScenario[] = [
  faultyLeader('hung-disk', 'hung-disk'),
  faultyLeader('slow-disk', 'slow-disk', { minimum: 1 }),
  faultyLeader('isolated', 'isolated'),
  faultyLeader('inbound-cut', 'inbound-cut', { minimum: 1 }),
  faultyLeader('outbound-cut', 'outbound-cut'),
  faultyLeader('last-in-sync', 'isolated', { shape: SHORT_LAG }),
  faultyLeader('hung-voter', 'hung-disk', {
    shape: COMBINED,
    victim: ({ brokers, active }) => brokers.find((node) => node !== active)!,
  }),
  faultyLeader('hung-controller', 'hung-disk', {
    shape: COMBINED,
    victim: (cluster) => requireActive(cluster, CHANGE_MS),
  }),
  faultyLeader('slow-controller', 'slow-disk', {
    shape: COMBINED,
    victim: (cluster) => requireActive(cluster, CHANGE_MS),
  }),
  hungShard,
  stalledMetadata,
  busyShard,
  slowFollower,
  neededInSync,
  equallySlow,
  hungWithoutFlushes,
  hungCoordinator,
]
