/** A shard or a disk hangs while a broker serves or stops. The broker's other parts must go on. */
import { assert } from '@millrace/base'
import { type SimThread, stub } from '@millrace/sim'
import { Shard } from '../../../packages/broker/src/shard/shard.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { strikeGray } from '../invariant/majority-writes.ts'
import { RawClient } from './raw-client.ts'
import { CHANGE_MS, keep } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { requireServing, type ScriptedScenario } from './scripted-cluster.ts'

/** `broker.fault.timeout.ms`, and some heartbeats. */
const NOTICE_MS = 7000
const STOP_MS = 40_000

export function currentThread({ world }: SimCluster, { machine }: ClusterNode): SimThread | undefined {
  return machine.threads.find(({ incarnation }) => incarnation === world.scheduler.owner)
}

/** Runs until one of the broker's shards begins this step, and lets that thread hang as in a file call. */
function hangIn(step: 'drain' | 'close', cluster: SimCluster, broker: ClusterNode): void {
  const run = Shard.prototype[step]
  let hung: SimThread | undefined
  const unstub = stub(Shard.prototype, step, function (this: Shard) {
    hung ??= currentThread(cluster, broker)
    if (hung === currentThread(cluster, broker)) hung?.hang()
    return run.call(this)
  })
  try {
    cluster.world.runUntil(() => hung !== undefined, CHANGE_MS, step)
  } finally {
    unstub()
  }
}

export function readinessOf({ world }: SimCluster, { machine, view }: ClusterNode): string | null {
  return world.perform(machine, async () => view!.obstacle(), 1)
}

/** Creates `data` between other topics, so that every shard gets a partition. @returns a check that its record is still there */
function writeData(cluster: SimCluster): () => void {
  const topics = ['first', 'data', 'third'].map((name) => ({ name, partitions: 1 }))
  new RawClient(cluster, 'operator').perform(({ admin }) => admin.createTopics(topics))
  const client = new ScriptedClient(cluster)
  const kept = new Map<number, string>()
  keep(kept, client, ['before'])
  return () => {
    keep(kept, client, ['after'])
    requireRead(client, kept)
    for (const topic of ['first', 'third']) client.produce(topic, ['after'])
  }
}

/** Runs until each of the threads has got a metadata update. */
function requirePublish(cluster: SimCluster, threads: readonly SimThread[], cause: () => void): void {
  const run = Shard.prototype.publish
  const missing = new Set<SimThread | undefined>(threads)
  const unstub = stub(Shard.prototype, 'publish', function (this: Shard, argument: never) {
    missing.delete(currentThread(cluster, cluster.brokers[0]!))
    return run.call(this, argument)
  })
  try {
    cause()
    cluster.world.runUntil(() => missing.size === 0, NOTICE_MS, 'the update on the other shards')
  } finally {
    unstub()
  }
}

const unstoppable: ScriptedScenario = {
  id: 'stall-in-kill',
  title: "a broker is unready while a failed shard's thread can't end, and restarts the shard when it has",
  shape: {
    controllers: 1,
    brokers: 2,
    shards: [3],
    ownSettings: new Map([[101, { 'broker.fault.timeout.ms': 3_600_000 }]]),
  },
  script(cluster) {
    const [broker, other] = cluster.brokers as [ClusterNode, ClusterNode]
    const requireData = writeData(cluster)
    const [failing, ...others] = broker.machine.threads as [SimThread, ...SimThread[]]
    const { publish } = Shard.prototype
    const unstub = stub(Shard.prototype, 'publish', function (this: Shard, update: never) {
      return currentThread(cluster, broker) === failing
        ? Promise.reject(new Error('planned'))
        : publish.call(this, update)
    })
    const unstubEnd = stub(failing, 'terminate', () => {
      unstubEnd()
      failing.hang()
      failing.terminate()
    })
    other.kill()
    cluster.world.runFor(2 * NOTICE_MS)
    unstub()
    assert(readinessOf(cluster, broker)?.includes('does not respond') === true, 'the broker is ready')
    requirePublish(cluster, others, () => other.start())
    failing.resume()
    requireServing(cluster)
    requireData()
    assert(readinessOf(cluster, broker) === null, 'the broker stays unready')
  },
}

/** @param strike makes the shutdown hang or crawl. It calls `stop`, and returns a function that ends the fault */
function troubledStop(
  id: string,
  outcome: 'clean' | 'unclean',
  strike: (cluster: SimCluster, broker: ClusterNode, stop: () => void) => () => void,
): ScriptedScenario {
  return {
    id: `stall-stop-${id}`,
    title: `a broker stops in time, and its shutdown counts as ${outcome} (${id})`,
    shape: {
      controllers: 1,
      shards: [3],
      flushPolicy: 'os',
      ownSettings: new Map([[1, { 'shutdown.stall.timeout.ms': outcome === 'clean' ? 3000 : 15_000 }]]),
    },
    script(cluster) {
      const broker = cluster.brokers[0]!
      const requireData = writeData(cluster)
      const heal = strike(cluster, broker, () => broker.stop(() => {}))
      cluster.world.runUntil(() => !broker.isUp, STOP_MS, 'the end')
      const isClean = broker.machine.disk.files().some((path) => path.endsWith('cleanshutdown'))
      assert(isClean === (outcome === 'clean'), `the shutdown does not count as ${outcome}`)
      heal()
      broker.start()
      requireServing(cluster)
      requireData()
    },
  }
}

export const stallScenarios: readonly ScriptedScenario[] = [
  unstoppable,
  ...(['drain', 'close'] as const).map((step) =>
    troubledStop(`in-${step}`, 'unclean', (cluster, broker, stop) => {
      stop()
      hangIn(step, cluster, broker)
      return () => {}
    }),
  ),
  troubledStop('hung-disk', 'unclean', (cluster, broker, stop) => {
    const heal = strikeGray(cluster, 'hung-disk', broker)
    stop()
    return heal
  }),
  troubledStop('slow-disk', 'clean', (cluster, broker, stop) => {
    const heal = strikeGray(cluster, 'slow-disk', broker)
    stop()
    return heal
  }),
]
