/**
 * The second phase of a run. Faults have stopped and a core of the cluster is healthy; the other nodes may stay dead.
 * The cluster must come to rest within a bounded time, and keep working.
 */
import { NO_NODE, nodeId } from '@millrace/base'
import { BrokerError } from '@millrace/client'
import type { MetadataImage } from '@millrace/metadata'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { History } from '../workload/history.ts'
import { PROBE_TOPIC } from '../workload/names.ts'
import type { SimClient } from '../workload/sim-client.ts'

const LIVENESS_MS = 120_000
/** A broker is fenced at most this long after a fault has held up its heartbeats. */
const SESSION_MS = 2000

/** Why the cluster is not at rest yet; null if it is. */
function restlessness(cluster: SimCluster, history: Pick<History, 'pending'>): string | null {
  const { active } = cluster
  if (active === null || active.quorum === null) return 'no active controller'
  const { endOffset } = active.quorum.current()
  // What is not committed yet counts, too: the next decision builds on it.
  const image = active.quorum.latestImage
  if (history.pending.length > 0) return `pending: ${JSON.stringify(history.pending[0])}`
  if (cluster.world.nowMs < cluster.shardRestartAtMs) return 'a shard waits for its restart'
  for (const node of cluster.nodes) {
    const broker = node.plan.isBroker ? image.brokers.get(nodeId(node.id)) : undefined
    if (!node.isUp) {
      if (broker?.fenced === false) return `dead broker ${node.id} is not fenced`
      continue
    }
    if (node.isStopping) return `node ${node.id} is stopping`
    if (node.running === null && node.isDiskTouched) continue
    if (node.running === null) return `node ${node.id} is starting`
    if (node.quorum?.leader.id !== active.id)
      return `node ${node.id} follows ${node.quorum?.leader.id ?? NO_NODE}`
    const own = node.quorum.current().endOffset
    if (own !== endOffset) return `node ${node.id} is at ${own} of ${endOffset}`
    if (!node.plan.isBroker) continue
    if (broker === undefined || broker.fenced) return `broker ${node.id} is fenced`
  }
  return unsynced(cluster, image)
}

/** Describes a replica that could be in sync but is not; null if there is none. */
function unsynced(cluster: SimCluster, image: MetadataImage): string | null {
  for (const { name, partitions } of image.topics.values()) {
    for (const [index, { leader, replicas, isr }] of partitions.entries()) {
      // After a disk has lost data, a replica stops rather than drop committed records, and a partition waits for an
      // operator rather than elect an empty replica.
      if (replicas.some((id) => cluster.node(id).mayHaveLost(name))) continue
      if (leader === NO_NODE) {
        if (replicas.every((id) => cluster.node(id).isUp)) return `${name}-${index} has no leader`
        continue
      }
      for (const id of replicas) {
        const node = cluster.node(id)
        if (!isr.includes(id) && node.isUp) {
          return `${name}-${index}: replica ${id} of ${replicas.join()} is not in sync with ${leader}`
        }
      }
    }
  }
  return null
}

/** @throws Violation when something does not come to rest */
export function awaitRest(cluster: SimCluster, history: Pick<History, 'pending'>): void {
  const { world } = cluster
  const endMs = world.nowMs + LIVENESS_MS
  // The cluster may not have noticed the last fault yet.
  world.runFor(SESSION_MS)
  let reason: string | null = 'nothing happened'
  while ((reason = restlessness(cluster, history)) !== null) {
    if (!world.scheduler.step(endMs)) {
      throw world.reportViolation('stuck', `[liveness] not at rest after ${LIVENESS_MS} ms: ${reason}`)
    }
  }
}

/** @throws Violation when something does not come to rest, or the cluster does not work */
export function requireLiveness(cluster: SimCluster, history: History, client: SimClient): void {
  const { world } = cluster
  awaitRest(cluster, history)
  world.perform(client.machine, () => probe(cluster, client), LIVENESS_MS)
  // The new topic's records are on their way.
  world.runUntil(() => restlessness(cluster, history) === null, LIVENESS_MS, 'rest after the probe')
}

/**
 * Picks a healthy broker for the probe's topic. The controller might pick a dead one: a delayed heartbeat can unfence
 * it for another session. Null if all brokers have halted because of their disks.
 */
function healthyBroker({ brokers }: SimCluster): number | null {
  const running = brokers.filter((node) => node.running !== null)
  return (running.find((node) => !node.isDiskTouched) ?? running[0])?.id ?? null
}

async function probe(cluster: SimCluster, { admin, producer }: SimClient): Promise<void> {
  const { checks } = cluster
  const broker = healthyBroker(cluster)
  if (broker === null) return
  const assignments = [[broker]]
  try {
    await admin.createTopics([{ name: PROBE_TOPIC, assignments }]).catch((error) => {
      // The first attempt succeeded, but its response was lost on a broken connection.
      if (!(error instanceof BrokerError && error.code === 'TOPIC_ALREADY_EXISTS')) throw error
    })
    const { offset } = await producer.send(PROBE_TOPIC, { value: 'alive' })
    if (offset !== 0) checks.violate('liveness', `the first record is at ${offset}`)
  } catch (error) {
    // All faults have ended, so any error is a violation.
    checks.violate('liveness', `a healthy cluster refuses: ${String(error)}`)
  }
}

/**
 * Chooses the nodes that run in the second phase: a majority of every voter set that may be in force, and a broker.
 * With `all`, every node.
 */
export function chooseCore(cluster: SimCluster, order: readonly number[], all: boolean): ReadonlySet<number> {
  const core = new Set<number>()
  // The first election needs all voters.
  if (all || cluster.checks.quorum.isGenesis) return new Set(cluster.nodes.map(({ id }) => id))
  const nodes = order.map((id) => cluster.node(id))
  const sets = cluster.checks.quorum.voterSets.map((voters) => voters.map(({ id }) => id))
  const hasMajority = (ids: readonly number[]): boolean =>
    ids.filter((id) => core.has(id) && !cluster.node(id).isDiskTouched).length > ids.length / 2
  const add = (node: ClusterNode): void => void core.add(node.id)
  for (const node of nodes) {
    const isNeeded = sets.some((ids) => ids.includes(node.id) && !hasMajority(ids))
    if (node.plan.isController && isNeeded && !node.isDiskTouched) add(node)
  }
  // If the undamaged voters are no majority, add all controllers. One that lost its disk may have rejoined.
  if (!sets.every(hasMajority)) for (const node of nodes) if (node.plan.isController) add(node)
  if (!nodes.some(({ id, plan, isDiskTouched }) => plan.isBroker && !isDiskTouched && core.has(id))) {
    const broker = nodes.find(({ plan, isDiskTouched }) => plan.isBroker && !isDiskTouched)
    if (broker !== undefined) add(broker)
  }
  return core
}
