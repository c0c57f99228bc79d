/** Assigns replicas to new partitions and builds their metadata records, for CreateTopics and CreatePartitions. */
import { type LeaderEpoch, NO_NODE, type NodeId, type Uuid } from '@millrace/base'
import {
  type BrokerImage,
  type BrokersImage,
  isAvailable,
  isCordoned,
  isInternalTopic,
  type MetadataImage,
} from '@millrace/metadata'
import { ErrorCode, metadataRecord, type MetadataRecord } from '@millrace/protocol'
import { checkNotCordoned, uncordonedBrokers } from './cordon.ts'
import { type Rejection, createRejection } from './decision.ts'
import { directoryOf } from './log-directory.ts'
import type { ReplicaCapacity } from './replica-capacity.ts'
import {
  filterAvailableBrokers,
  availableBrokers,
  placeReplicas,
  type PlacementSpec,
  unavailableBrokers,
} from './replica-placement.ts'

/** The replicas of each new partition. */
export type Assignment = { readonly replicas: readonly (readonly NodeId[])[] }

/** @param capacity if given, placement tries to avoid brokers that are at their replica limit */
export function autoAssignReplicas(
  image: MetadataImage,
  topic: string,
  placement: PlacementSpec,
  capacity?: ReplicaCapacity,
): Assignment | Rejection {
  const { brokers } = image
  const available = availableBrokers(brokers)
  const { replicationFactor } = placement
  if (replicationFactor > brokers.size) {
    return createRejection(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      // Don't change the words "are registered". Released clients match on them to decide not to wait for more brokers.
      `Unable to replicate the partition ${replicationFactor} time(s): only ${brokers.size} broker(s) are registered. ` +
        'Start more brokers, or ask for a smaller replication factor.',
    )
  }
  if (available.length === 0) {
    return createRejection(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      // Keep the words "is live": released clients look for them, and then retry.
      `Unable to replicate the partition: none of ${brokers.size} registered broker(s) is live. Start the brokers that are down.`,
    )
  }
  return isInternalTopic(topic)
    ? placeInternalTopic(image, placement)
    : placeOnUncordoned(image, topic, placement, capacity)
}

function placeOnUncordoned(
  image: MetadataImage,
  topic: string,
  placement: PlacementSpec,
  capacity?: ReplicaCapacity,
): Assignment | Rejection {
  const uncordoned = uncordonedBrokers(image)
  const available = filterAvailableBrokers(uncordoned)
  if (available.length === 0 || placement.replicationFactor > uncordoned.length) {
    const ids = [...image.brokers.keys()]
    return createRejection(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      `Unable to replicate the partition ${placement.replicationFactor} time(s). ${checkNotCordoned(image, ids)}`,
    )
  }
  const reserve = uncordoned.filter((broker) => !available.includes(broker))
  const countRacks = (brokers: readonly BrokerImage[]): number =>
    Math.min(placement.replicationFactor, new Set(brokers.map(({ rack }) => rack)).size)
  let withinReserves: Assignment | undefined
  for (let candidates = available; ;) {
    const replicas = placeReplicas(candidates, reserve, placement)
    const overLimit = capacity?.findBrokersOverLimit(replicas.flat()) ?? []
    if (overLimit.length === 0) return { replicas }
    if (capacity?.findFullBroker(topic, replicas.flat()) === undefined) withinReserves ??= { replicas }
    const rest = candidates.filter(({ id }) => !overLimit.includes(id))
    const isAsSafe = rest.length >= placement.replicationFactor && countRacks(rest) === countRacks(available)
    if (rest.length === candidates.length || !isAsSafe) return withinReserves ?? { replicas }
    candidates = rest
  }
}

/**
 * An internal topic uses cordoned brokers if too few others are available. A rejection would stop all groups or
 * transactions, and fewer replicas would put their state at risk.
 */
function placeInternalTopic(image: MetadataImage, placement: PlacementSpec): Assignment {
  const available = availableBrokers(image.brokers)
  const uncordoned = available.filter(({ id }) => !isCordoned(image, id))
  if (uncordoned.length === 0 || placement.replicationFactor > available.length)
    return { replicas: placeReplicas(available, unavailableBrokers(image.brokers), placement) }
  const cordoned = available.filter((broker) => !uncordoned.includes(broker))
  return { replicas: placeReplicas(uncordoned, cordoned, placement) }
}

/**
 * Checks an assignment that the client made.
 * @param replicationFactor the existing partitions' replication factor; null: take it from the first new partition
 * @param firstPartition index of the first new partition, for messages
 */
export function validateManualAssignment(
  image: MetadataImage,
  replicas: readonly (readonly NodeId[])[],
  replicationFactor: number | null,
  firstPartition: number,
): Assignment | Rejection {
  const expected = replicationFactor ?? replicas[0]?.length ?? 0
  for (const [index, ids] of replicas.entries()) {
    const problem =
      validateReplicaList(image.brokers, ids, expected, firstPartition + index) ??
      checkNotCordoned(image, ids)
    if (problem !== null) return createRejection(ErrorCode.INVALID_REPLICA_ASSIGNMENT, problem)
  }
  return { replicas }
}

function validateReplicaList(
  brokers: BrokersImage,
  ids: readonly NodeId[],
  expected: number,
  partition: number,
): string | null {
  if (ids.length === 0) return 'The manual partition assignment includes an empty replica list.'
  if (new Set(ids).size !== ids.length) {
    return `The manual partition assignment of partition ${partition} includes a broker more than once: ${ids.join(', ')}.`
  }
  const unregistered = ids.find((id) => !brokers.has(id))
  if (unregistered !== undefined) {
    return `The manual partition assignment includes broker ${unregistered}, but no such broker is registered.`
  }
  if (ids.length !== expected) {
    return (
      `The manual partition assignment includes a partition with ${ids.length} replica(s), but this is not ` +
      `consistent with other partitions, which have ${expected} replica(s).`
    )
  }
  if (!ids.some((id) => isAvailable(brokers.get(id)!))) {
    return `All brokers specified in the manual partition assignment for partition ${partition} are fenced or in controlled shutdown.`
  }
  return null
}

export function partitionRecords(
  brokers: BrokersImage,
  topicId: Uuid,
  assignment: Assignment,
  firstPartition: number,
): MetadataRecord[] {
  return assignment.replicas.map((replicas, index) => {
    // A broker with a full disk can't create the log, so having it in the ISR would hold up the first writes.
    const isr = filterAvailableBrokers(replicas.map((id) => brokers.get(id)!)).map(({ id }) => id)
    return metadataRecord('PartitionRecord', {
      partitionId: firstPartition + index,
      topicId,
      replicas,
      isr,
      removingReplicas: [],
      addingReplicas: [],
      leader: isr[0] ?? NO_NODE,
      leaderEpoch: 0 as LeaderEpoch,
      partitionEpoch: 0,
      directories: replicas.map((id) => directoryOf(brokers, id)),
    })
  })
}
