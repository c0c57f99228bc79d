/** Decides which partitions the checks must exempt, because faults may have destroyed their acknowledged records. */
import { defaultMinIsr, NO_NODE } from '@millrace/base'
import type { TopicPartition } from '@millrace/client'
import { isInternalTopic, type MetadataImage, SCHEMAS_TOPIC } from '@millrace/metadata'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { MINIMUM_KEY, minInsyncReplicas } from '../workload/operation.ts'

/** Time for a replica that has lost data to recover, and to rejoin the ISR. */
const RECOVERY_MS = 20_000
const LOOK_MS = 500

/** The current and former replicas of the partition. */
export function holdersOf(cluster: SimCluster, { topic, partition }: TopicPartition): ClusterNode[] {
  const holders = cluster.checks.facts.named(topic).at(-1)?.holders.get(partition) ?? []
  return [...holders].map((id) => cluster.node(id))
}

/** When a fault may first have removed acknowledged records from a replica of the partition; Infinity if none has. */
export function firstLossMs(cluster: SimCluster, place: TopicPartition): number {
  return Math.min(...holdersOf(cluster, place).map((node) => node.firstLossMs(place.topic)))
}

/**
 * Whether acknowledged records must still be there. They may be gone only if a current or former replica has lost
 * data, and at least `min.insync.replicas` of these replicas are suspect. Then every replica with the records may
 * look as if it had lost them.
 */
export function isKept(cluster: SimCluster, place: TopicPartition): boolean {
  const { checks } = cluster
  const { topic, partition } = place
  const replicas = checks.image.latest?.partition(topic, partition)?.replicas
  if (replicas === undefined) return false
  if (firstLossMs(cluster, place) === Infinity) return true
  const suspects = holdersOf(cluster, place).filter((node) => node.isSuspect(topic))
  // It may have been acknowledged under any minimum that the topic has had. Clients reassign their topics to fewer replicas.
  const isInternal = isInternalTopic(topic) || topic === SCHEMAS_TOPIC
  const unset = defaultMinIsr(isInternal ? replicas.length : checks.facts.named(topic).at(-1)!.replicasMin)
  return suspects.length < Math.min(checks.facts.smallestConfig(topic, MINIMUM_KEY, unset), replicas.length)
}

/**
 * Whether the partition has a running leader, and enough in-sync replicas for a known high watermark. A dead leader
 * remains if a late heartbeat has extended its session.
 */
export function isServedIn(
  cluster: SimCluster,
  image: MetadataImage,
  { topic, partition }: TopicPartition,
): boolean {
  const found = image.partition(topic, partition)
  if (found === undefined || found.leader === NO_NODE) return false
  const minimum = minInsyncReplicas(image, topic, found)
  return cluster.node(found.leader).running !== null && found.isr.length >= minimum
}

/** Whether the partition must work while all nodes run. After a replica has lost data, it may wait for an operator. */
export function mustWork(cluster: SimCluster, place: TopicPartition): boolean {
  return firstLossMs(cluster, place) === Infinity || isServedIn(cluster, cluster.checks.image.latest!, place)
}

/** Whether the partition must have all of its records, and must work while all nodes run. */
export function isWhole(cluster: SimCluster, place: TopicPartition): boolean {
  return isKept(cluster, place) && mustWork(cluster, place)
}

/** Waits a while for the partitions that have their records, because `awaitRest` does not if a replica has lost data. */
export function awaitRecovery(cluster: SimCluster): void {
  const { world, checks } = cluster
  const isRecovering = (): boolean =>
    [...checks.image.latest!.topics.values()]
      .flatMap(({ name: topic, partitions }) => partitions.map((_, partition) => ({ topic, partition })))
      .some((place) => isKept(cluster, place) && !mustWork(cluster, place))
  for (const endMs = world.nowMs + RECOVERY_MS; world.nowMs < endMs && isRecovering();) world.runFor(LOOK_MS)
}

/**
 * A run counts as checked unless most of its records are exempt.
 * @param checked for each record, whether it was checked. @returns null if the run has no records
 */
export function isMostlyChecked(checked: readonly boolean[]): boolean | null {
  return checked.length === 0 ? null : 2 * checked.filter(Boolean).length >= checked.length
}
