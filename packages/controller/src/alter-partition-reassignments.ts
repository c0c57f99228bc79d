/**
 * AlterPartitionReassignments: moves partitions to other replicas, or cancels a move (KIP-455). New replicas are added
 * at once and catch up. AlterPartition completes the move when the whole target is in sync, and only then are the old
 * replicas removed.
 */
import type { NodeId } from '@millrace/base'
import {
  type LocatedPartition,
  type MetadataImage,
  type PartitionImage,
  pendingReplicationFactor,
  pendingReplicationFactorRecord,
} from '@millrace/metadata'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { checkNotCordoned } from './cordon.ts'
import {
  type Decision,
  type DecisionContext,
  type Rejection,
  createRejection,
  UNKNOWN_PARTITION,
} from './decision.ts'
import type { DesiredPartitionState } from './partition-change.ts'
import { PartitionChanges } from './partition-changes.ts'
import { ReplicaCapacity } from './replica-capacity.ts'

type Request = RequestOf<'AlterPartitionReassignments'>
type PartitionRequest = Request['topics'][number]['partitions'][number]
type Response = ResponseInputOf<'AlterPartitionReassignments'>
type Context = Pick<DecisionContext, 'image' | 'config'>

/** A partition's replica sets right after a reassignment is started or cancelled. */
type ReassignmentPlan = Required<
  Pick<DesiredPartitionState, 'replicas' | 'addingReplicas' | 'removingReplicas' | 'isr'>
>

/**
 * A new reassignment replaces one in progress; null instead of replicas cancels it.
 * Errors by partition: UNKNOWN_TOPIC_OR_PARTITION, INVALID_REPLICA_ASSIGNMENT (no replicas, a duplicate, an
 * unregistered broker, a new replica on a cordoned one, or no in-sync replica would be left),
 * INVALID_REPLICATION_FACTOR (changed although the request forbids it), NO_REASSIGNMENT_IN_PROGRESS, POLICY_VIOLATION (a
 * full broker).
 *
 * A topic stops gaining replicas by itself once an operator has chosen another replication factor for it.
 */
export function handleAlterPartitionReassignments(request: Request, context: Context): Decision<Response> {
  const { image } = context
  const decision = reassignPartitions(request, context)
  const resized = request.topics.filter(({ name, partitions }, at) => {
    if (pendingReplicationFactor(image, name) === null) return false
    const outcomes = decision.response.responses[at]!.partitions
    return partitions.some(
      ({ partitionIndex, replicas }, index) =>
        replicas !== null &&
        outcomes[index]!.errorCode === ErrorCode.NONE &&
        replicas.length !== targetReplicaCount(image.partition(name, partitionIndex)!),
    )
  })
  const ended = resized.map(({ name }) => pendingReplicationFactorRecord(name, null))
  return { ...decision, records: [...decision.records, ...ended] }
}

export function reassignPartitions(request: Request, context: Context): Decision<Response> {
  const { image } = context
  const changes = new PartitionChanges(context)
  const capacity = new ReplicaCapacity(image, null)
  const responses = request.topics.map(({ name, partitions }) => {
    const topic = image.topics.byName(name)
    return {
      name,
      partitions: partitions.map((requested) => {
        const located = topic && changes.find(topic, requested.partitionIndex)
        const outcome =
          located === undefined
            ? UNKNOWN_PARTITION
            : reassign(located, requested, image, request, { changes, capacity })
        return { partitionIndex: requested.partitionIndex, ...outcome }
      }),
    }
  })
  const { records, uncleanElections } = changes
  const { allowReplicationFactorChange } = request
  return { records, response: { allowReplicationFactorChange, responses }, uncleanElections }
}

const DONE = { errorCode: ErrorCode.NONE, errorMessage: null }

function reassign(
  located: LocatedPartition,
  { replicas }: PartitionRequest,
  image: MetadataImage,
  { allowReplicationFactorChange }: Request,
  { changes, capacity }: { readonly changes: PartitionChanges; readonly capacity: ReplicaCapacity },
): Rejection | typeof DONE {
  const { partition } = located
  const problem =
    replicas === null
      ? validateCancellation(partition)
      : (validateTargetReplicas(replicas, partition, image) ??
        (allowReplicationFactorChange ? null : checkSameReplicaCount(replicas, partition)))
  if (problem !== null) return problem
  const plan = replicas === null ? planCancellation(partition) : planReassignment(partition, replicas)
  if (!keepsCompleteReplica(partition, plan)) {
    return createRejection(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `None of the replicas ${plan.replicas.join(', ')} is in sync: it would take an unclean leader election.`,
    )
  }
  const added = plan.replicas.filter((id) => !partition.replicas.includes(id))
  const full = capacity.reserve(located.topic.name, added)
  if (full !== null) return full
  changes.change(located, plan)
  return DONE
}

function validateCancellation(partition: PartitionImage): Rejection | null {
  return isBeingReassigned(partition)
    ? null
    : createRejection(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, 'The partition is not being reassigned.')
}

function validateTargetReplicas(
  replicas: readonly NodeId[],
  partition: PartitionImage,
  image: MetadataImage,
): Rejection | null {
  const invalid = (reason: string): Rejection => createRejection(ErrorCode.INVALID_REPLICA_ASSIGNMENT, reason)
  if (replicas.length === 0) return invalid('The manual partition assignment includes an empty replica list.')
  if (new Set(replicas).size !== replicas.length) {
    return invalid(
      `The manual partition assignment includes a broker more than once: ${replicas.join(', ')}.`,
    )
  }
  const added = replicas.filter((id) => !partition.replicas.includes(id))
  const cordon = checkNotCordoned(image, added)
  if (cordon !== null) return invalid(cordon)
  const unregistered = replicas.find((id) => !image.brokers.has(id))
  return unregistered === undefined
    ? null
    : invalid(
        `The manual partition assignment includes broker ${unregistered}, but no such broker is registered.`,
      )
}

function checkSameReplicaCount(target: readonly NodeId[], partition: PartitionImage): Rejection | null {
  const factor = targetReplicaCount(partition)
  return target.length === factor
    ? null
    : createRejection(
        ErrorCode.INVALID_REPLICATION_FACTOR,
        `The replication factor is changed from ${factor} to ${target.length}`,
      )
}

function targetReplicaCount({ replicas, removingReplicas }: PartitionImage): number {
  return replicas.length - removingReplicas.length
}

/** Whether the plan keeps a replica that has every acknowledged record. */
function keepsCompleteReplica(
  { eligibleLeaderReplicas }: PartitionImage,
  { replicas, isr }: ReassignmentPlan,
): boolean {
  return isr.length > 0 || eligibleLeaderReplicas.some((id) => replicas.includes(id))
}

export function isBeingReassigned({ addingReplicas, removingReplicas }: PartitionImage): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0
}

/** Replicas that an earlier reassignment was still adding are removed at once, unless `target` includes them. */
function planReassignment(partition: PartitionImage, target: readonly NodeId[]): ReassignmentPlan {
  const before = originalReplicas(partition)
  const removingReplicas = before.filter((id) => !target.includes(id))
  const replicas = [...target, ...removingReplicas]
  return {
    replicas,
    addingReplicas: target.filter((id) => !before.includes(id)),
    removingReplicas,
    isr: partition.isr.filter((id) => replicas.includes(id)),
  }
}

/** Restores the original replicas, though not their order. */
function planCancellation(partition: PartitionImage): ReassignmentPlan {
  const replicas = originalReplicas(partition)
  const isr = partition.isr.filter((id) => replicas.includes(id))
  return { replicas, addingReplicas: [], removingReplicas: [], isr }
}

function originalReplicas({ replicas, addingReplicas }: PartitionImage): readonly NodeId[] {
  return replicas.filter((id) => !addingReplicas.includes(id))
}
