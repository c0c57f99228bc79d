/**
 * AlterPartition: a leader reports which replicas are in sync (KIP-497, KIP-704), or resigns its leadership. The request must
 * come from the leader of the current leader epoch and name the current partition epoch. A replica can't join the ISR if its
 * broker is fenced or shutting down (KIP-841), or has restarted since the leader last saw it (KIP-903).
 *
 * A request that leaves the ISR unchanged still bumps the partition epoch. A leader sends such a request when its ISR expansion
 * got no response. The bump ensures that the expansion is rejected if it arrives later.
 *
 * A leader may also ask for a new leader epoch, which brings certain consumers back from a dead follower.
 *
 * A reassignment is completed here, when its last target replica joins the ISR (KIP-455).
 */
import type { NodeId } from '@millrace/base'
import {
  isAvailable,
  type LocatedPartition,
  type MetadataImage,
  type PartitionImage,
  type TopicImage,
} from '@millrace/metadata'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { Decision, DecisionContext } from './decision.ts'
import { isrWithout } from './partition-change.ts'
import { PartitionChanges } from './partition-changes.ts'

type Request = RequestOf<'AlterPartition'>
type PartitionRequest = Request['topics'][number]['partitions'][number]
type Response = ResponseInputOf<'AlterPartition'>
type PartitionResponse = NonNullable<Response['topics']>[number]['partitions'][number]

/** `leadershipRefusal` code: the replica is intact, but the leader epoch belongs to an earlier run of its broker. */
const EPOCH_OF_ANOTHER_PROCESS = 3
/** `leadershipRefusal` code: the replica is intact, but its disk is full. */
const DISK_FULL = 5

/**
 * Errors: STALE_BROKER_EPOCH; per partition UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, FENCED_LEADER_EPOCH (there is
 * a newer leader), NOT_CONTROLLER (the leader has newer metadata than this controller), INVALID_UPDATE_VERSION,
 * INVALID_REQUEST, INELIGIBLE_REPLICA, NEW_LEADER_ELECTED (the change was made, and it ended the request's leader
 * epoch).
 */
export function handleAlterPartition(request: Request, context: DecisionContext): Decision<Response> {
  const { image } = context
  if (image.brokers.get(request.brokerId)?.epoch !== request.brokerEpoch) {
    return { records: [], response: { errorCode: ErrorCode.STALE_BROKER_EPOCH } }
  }
  const changes = new PartitionChanges(context)
  const topics = request.topics.map(({ topicId, partitions }) => {
    const topic = image.topics.byId(topicId)
    return {
      topicId,
      partitions: partitions.map((requested) =>
        alterPartition(request.brokerId, topic, requested, image, changes),
      ),
    }
  })
  const { records, uncleanElections } = changes
  return { records, response: { topics }, uncleanElections }
}

function alterPartition(
  brokerId: NodeId,
  topic: TopicImage | undefined,
  requested: PartitionRequest,
  image: MetadataImage,
  changes: PartitionChanges,
): PartitionResponse {
  if (topic === undefined) return errorResponse(requested, ErrorCode.UNKNOWN_TOPIC_ID)
  const located = changes.find(topic, requested.partitionIndex)
  if (located === undefined) return errorResponse(requested, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  const { partition } = located
  if (requested.leaderEpoch > partition.leaderEpoch) return errorResponse(requested, ErrorCode.NOT_CONTROLLER)
  if (requested.leaderEpoch < partition.leaderEpoch || partition.leader !== brokerId) {
    return errorResponse(requested, ErrorCode.FENCED_LEADER_EPOCH)
  }
  if (requested.leadershipRefusal === DISK_FULL) return handleFullDisk(located, requested, changes)
  if (requested.leadershipRefusal !== 0) return handleResignation(brokerId, located, requested, changes)
  if (requested.bumpsLeaderEpoch) {
    changes.change(located, { bumpsLeaderEpoch: true })
    return errorResponse(requested, ErrorCode.NEW_LEADER_ELECTED)
  }
  if (requested.partitionEpoch > partition.partitionEpoch)
    return errorResponse(requested, ErrorCode.NOT_CONTROLLER)
  if (requested.partitionEpoch < partition.partitionEpoch)
    return errorResponse(requested, ErrorCode.INVALID_UPDATE_VERSION)
  const problem = validateProposedIsr(brokerId, requested, partition, image)
  if (problem !== ErrorCode.NONE) return errorResponse(requested, problem)
  return applyIsrChange(located, requested, changes)
}

function validateProposedIsr(
  leader: NodeId,
  requested: PartitionRequest,
  { replicas, isr, leaderRecoveryState }: PartitionImage,
  image: MetadataImage,
): ErrorCode {
  const members = requested.newIsrWithEpochs
  const ids = members.map(({ brokerId }) => brokerId)
  const isWellFormed =
    ids.includes(leader) &&
    new Set(ids).size === ids.length &&
    ids.every((id) => replicas.includes(id)) &&
    // A request may keep or clear `leaderRecoveryState`, but never set it.
    (requested.leaderRecoveryState === 0 ||
      (requested.leaderRecoveryState === 1 && leaderRecoveryState === 1))
  if (!isWellFormed) return ErrorCode.INVALID_REQUEST
  const joining = members.filter(({ brokerId }) => !isr.includes(brokerId))
  return joining.every((member) => canJoinIsr(member, image)) ? ErrorCode.NONE : ErrorCode.INELIGIBLE_REPLICA
}

/** A member's broker epoch is −1 if it has not fetched from the leader. */
function canJoinIsr(
  { brokerId, brokerEpoch }: PartitionRequest['newIsrWithEpochs'][number],
  { brokers }: MetadataImage,
): boolean {
  const broker = brokers.get(brokerId)
  return broker !== undefined && isAvailable(broker) && brokerEpoch === broker.epoch
}

function applyIsrChange(
  located: LocatedPartition,
  requested: PartitionRequest,
  changes: PartitionChanges,
): PartitionResponse {
  const { partitionIndex, leaderRecoveryState } = requested
  const isr = requested.newIsrWithEpochs.map(({ brokerId }) => brokerId)
  const after = changes.change(located, { isr, leaderRecoveryState, isRecordedAnyway: true })
  // The change completed a reassignment, which may have removed the leader. The broker learns more from the metadata log.
  if (after.leaderEpoch !== requested.leaderEpoch)
    return errorResponse(requested, ErrorCode.NEW_LEADER_ELECTED)
  const { leader: leaderId, leaderEpoch, partitionEpoch } = after
  return { partitionIndex, leaderId, leaderEpoch, isr: after.isr, leaderRecoveryState, partitionEpoch }
}

/**
 * Handles a leader that resigns. The replica leaves the ISR, unless it is the last one that may have every record.
 *
 * The same replica is re-elected only if no other replica can lead and it resigned with `EPOCH_OF_ANOTHER_PROCESS`. Re-election
 * solves that problem, because it starts a new leader epoch.
 */
function handleResignation(
  brokerId: NodeId,
  located: LocatedPartition,
  requested: PartitionRequest,
  changes: PartitionChanges,
): PartitionResponse {
  if (requested.isBehind) {
    // Keep the leader in the ISR until a comparison of the replicas' logs shows whether it lacks committed records.
    changes.change(located, { election: 'compare' })
    return errorResponse(requested, ErrorCode.NEW_LEADER_ELECTED)
  }
  changes.change(located, {
    isr: isrWithout(located.partition.isr, brokerId),
    distrusted: brokerId,
    refuser: { id: brokerId, isLastResort: requested.leadershipRefusal === EPOCH_OF_ANOTHER_PROCESS },
  })
  return errorResponse(requested, ErrorCode.NEW_LEADER_ELECTED)
}

/**
 * Handles a leader with a full disk. As in a controlled shutdown, it steps down only if another in-sync replica can
 * take over. Its records are intact, so it is not marked as `distrusted`.
 */
function handleFullDisk(
  located: LocatedPartition,
  requested: PartitionRequest,
  changes: PartitionChanges,
): PartitionResponse {
  const { leader, isr } = located.partition
  const rules = changes.rulesFor(located.topic)
  if (!isr.some((id) => id !== leader && rules.mayLead(id)))
    return errorResponse(requested, ErrorCode.INELIGIBLE_REPLICA)
  changes.change(located, { isr: isrWithout(isr, leader) })
  return errorResponse(requested, ErrorCode.NEW_LEADER_ELECTED)
}

function errorResponse({ partitionIndex }: PartitionRequest, errorCode: number): PartitionResponse {
  return { partitionIndex, errorCode }
}
