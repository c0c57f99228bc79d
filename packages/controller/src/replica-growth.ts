/**
 * Adds replicas to topics as brokers join. A client of a starting cluster may create a topic while there is only one broker, and
 * an operator is unlikely to check its replication later.
 *
 * Invariant: only the cluster's own topics grow, and those with a pending replication factor (`pending-factor.ts`).
 */
import { type NodeId, settledReplicaCount } from '@millrace/base'
import {
  type BrokerImage,
  isCordoned,
  type MetadataImage,
  type MetadataRecord,
  type PartitionImage,
  pendingReplicationFactor,
  pendingReplicationFactorRecord,
  type TopicImage,
  TRANSACTIONS_TOPIC,
} from '@millrace/metadata'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import { reassignPartitions } from './alter-partition-reassignments.ts'
import type { Decision, DecisionContext } from './decision.ts'
import { isClusterTopic } from './internal-topic-rules.ts'
import { availableBrokers, placeReplicas, type PlacementSpec } from './replica-placement.ts'

type ReassignedTopic = RequestOf<'AlterPartitionReassignments'>['topics'][number]

type ClusterContext = Pick<DecisionContext, 'image' | 'config'>

export interface AddReplicasResult {
  /** How many partitions get more replicas. */
  readonly partitions: number
}

/** Raises each partition to its topic's wanted replication factor, as far as available, uncordoned brokers allow. */
export function addMissingReplicas(context: ClusterContext): Decision<AddReplicasResult> {
  const { image } = context
  const open = availableBrokers(image.brokers).filter(({ id }) => !isCordoned(image, id))
  if (open.length < 2) return { records: [], response: { partitions: 0 } }
  const topics: ReassignedTopic[] = []
  const finished: MetadataRecord[] = []
  let start = 0
  for (const topic of image.topics.values()) {
    const wanted = wantedReplicationFactor(topic, context)
    if (wanted === null) continue
    const { name, partitions } = topic
    if (!isClusterTopic(name) && partitions.every((partition) => settledReplicaCount(partition) >= wanted))
      finished.push(pendingReplicationFactorRecord(name, null))
    const placement = {
      partitions: partitions.length,
      replicationFactor: Math.min(wanted, open.length),
      start,
    }
    const plan = planAddedReplicas(topic, open, placement, image)
    if (plan !== null) topics.push(plan)
    start += partitions.length
  }
  const request = { topics, timeoutMs: 0, allowReplicationFactorChange: true }
  const { response, records, ...changes } = reassignPartitions(request, context)
  const partitions = response.responses.flatMap((topic) => topic.partitions)
  return {
    ...changes,
    records: [...records, ...finished],
    response: { partitions: partitions.filter(({ errorCode }) => errorCode === ErrorCode.NONE).length },
  }
}

/** Whether `addMissingReplicas`, which visits every topic, may have something to do after this record. */
export function mayAllowMoreReplicas(record: MetadataRecord): boolean {
  if (record.type !== 'PartitionChangeRecord')
    return record.type !== 'RemoteLogRecord' && record.type !== 'ProducerIdsRecord'
  return record.replicas !== null || record.addingReplicas !== null
}

function wantedReplicationFactor({ name }: TopicImage, { image, config }: ClusterContext): number | null {
  if (name === TRANSACTIONS_TOPIC) return config.transactionsReplicationFactor
  return isClusterTopic(name) ? config.internalReplicationFactor : pendingReplicationFactor(image, name)
}

/** Existing replicas are kept, and racks without one come first. The new order spreads the preferred leaders over all brokers. */
function planAddedReplicas(
  { name, partitions }: TopicImage,
  open: readonly BrokerImage[],
  placement: PlacementSpec,
  { brokers }: MetadataImage,
): ReassignedTopic | null {
  const { replicationFactor } = placement
  const rackOf = (id: NodeId): string | null => brokers.get(id)?.rack ?? null
  let placed: NodeId[][] | undefined
  const planned = partitions.flatMap((partition, partitionIndex) => {
    const present = keptReplicas(partition, open)
    if (present.length >= replicationFactor || partition.removingReplicas.length > 0) return []
    const wanted = (placed ??= placeReplicas(open, [], placement))[partitionIndex]!
    const sharesRack = (id: NodeId): number => Number(present.some((other) => rackOf(other) === rackOf(id)))
    const added = wanted
      .filter((id) => !present.includes(id))
      .toSorted((a, b) => sharesRack(a) - sharesRack(b))
      .slice(0, replicationFactor - present.length)
    const replicas = [...wanted, ...present].filter((id) => present.includes(id) || added.includes(id))
    return [{ partitionIndex, replicas: [...new Set(replicas)] }]
  })
  return planned.length === 0 ? null : { name, partitions: planned }
}

/** Leaves out a new replica whose broker has gone before it caught up, so that another broker can take its place. */
function keptReplicas(
  { replicas, addingReplicas, isr, eligibleLeaderReplicas }: PartitionImage,
  open: readonly BrokerImage[],
): readonly NodeId[] {
  const hasRecords = (id: NodeId): boolean =>
    !addingReplicas.includes(id) || isr.includes(id) || eligibleLeaderReplicas.includes(id)
  return replicas.filter((id) => hasRecords(id) || open.some((broker) => broker.id === id))
}
