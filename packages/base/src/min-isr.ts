/** How many replicas of a partition must be in sync to commit records. Leaders and the controller must agree on it (KIP-966). */

interface ReplicaAssignment {
  readonly replicas: readonly unknown[]
  readonly addingReplicas?: readonly unknown[]
}

/** The default of `min.insync.replicas`: two, as long as that leaves a replica to spare. */
export function defaultMinIsr(replicationFactor: number): number {
  return replicationFactor >= 3 ? 2 : 1
}

/** Leaves out the replicas that a reassignment is still adding. */
export function settledReplicaCount({ replicas, addingReplicas }: ReplicaAssignment): number {
  return replicas.length - (addingReplicas?.length ?? 0)
}

/**
 * As in Kafka, the minimum is capped at the number of replicas, and new replicas count only once their reassignment is complete.
 * So writes continue while they catch up.
 * @param configured `min.insync.replicas`; null if nothing sets it
 */
export function minIsrOf(configured: number | null, assignment: ReplicaAssignment): number {
  const count = settledReplicaCount(assignment)
  return configured === null ? defaultMinIsr(count) : Math.min(configured, count)
}
