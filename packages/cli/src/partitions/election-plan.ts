/** Requests a dry run of an unclean leader election, and shows each replica's log and the expected data loss. */
import { plural } from '@millrace/base'
import { BrokerError, type Cluster, partitionName, type TopicPartition } from '@millrace/client'
import { brokerList } from '@millrace/operations/phrases'
import { ElectionTypeCode, ErrorCode, ReplicaLogState, type ResponseOf } from '@millrace/protocol'
import { formatTable } from '../terminal/table.ts'

type PartitionElectionResult =
  ResponseOf<'ElectLeaders'>['replicaElectionResults'][number]['partitionResult'][number]

export interface ElectionPlan extends TopicPartition {
  /** −1 if no replica can lead. */
  readonly leader: number
  /** A lower bound on the end offset of the committed records; null if unknown. */
  readonly committedEndOffset: number | null
  /** The minimum number of committed offsets that the new leader would lack; null if unknown. */
  readonly lostOffsets: number | null
  readonly replicas: readonly PlannedReplica[]
}

interface PlannedReplica {
  readonly broker: number
  /** A name of `ReplicaLogState`, or `unknown` if the broker has not reported the log. */
  readonly state: string
  readonly startOffset: number | null
  readonly endOffset: number | null
  readonly lastEpoch: number | null
}

const OPERATION = 'plan the unclean election'
const COLUMNS = [
  { title: 'partition' },
  { title: 'broker', align: 'right' },
  { title: 'log' },
  { title: 'start', align: 'right' },
  { title: 'end', align: 'right' },
  { title: 'last epoch', align: 'right' },
] as const

/**
 * Plans an election for each leaderless partition among `partitions` (null: all). Returns null if the cluster does not support
 * dry runs, like Kafka.
 */
export async function planElections(
  cluster: Cluster,
  partitions: readonly TopicPartition[] | null,
): Promise<ElectionPlan[] | null> {
  const request = { electionType: ElectionTypeCode.uncleanDryRun, topicPartitions: null }
  const results = await cluster.retrying(OPERATION, cluster.scope({}), async (signal) => {
    const { errorCode, replicaElectionResults } = await cluster.requestController(
      'ElectLeaders',
      request,
      signal,
    )
    if (errorCode === ErrorCode.INVALID_REQUEST || errorCode === ErrorCode.UNKNOWN_SERVER_ERROR) return null
    if (errorCode !== ErrorCode.NONE)
      throw new BrokerError(errorCode, OPERATION, null, cluster.needs('alter'))
    return replicaElectionResults
  })
  if (results === null) return null
  const names = new Set(partitions?.map(partitionName))
  const plans = results.flatMap(({ topic, partitionResult }) =>
    partitionResult.map((one) => toElectionPlan(topic, one)),
  )
  return plans.filter((plan) => partitions === null || names.has(partitionName(plan)))
}

export function formatElectionPlans(plans: readonly ElectionPlan[] | null): string {
  if (plans === null) return "This cluster does not report its replicas' logs, so the loss is unknown."
  if (plans.length === 0) return 'Every selected partition has a leader.'
  const rows = plans.flatMap((plan) =>
    plan.replicas.map(({ broker, state, startOffset, endOffset, lastEpoch }) =>
      [partitionName(plan), broker, state, startOffset, endOffset, lastEpoch].map((cell) =>
        String(cell ?? '-'),
      ),
    ),
  )
  return [
    formatTable(COLUMNS, rows),
    '',
    ...plans.map((plan) => `${partitionName(plan)}: ${describeDataLoss(plan)}`),
  ].join('\n')
}

function toElectionPlan(topic: string, result: PartitionElectionResult): ElectionPlan {
  const plan = result.plan!
  const replicas = plan.replicas.map(({ id, log }) => {
    const readable = log?.state === ReplicaLogState.offline ? null : log
    return {
      broker: id,
      state: Object.entries(ReplicaLogState).find(([, code]) => code === log?.state)?.[0] ?? 'unknown',
      startOffset: readable?.startOffset ?? null,
      endOffset: readable?.end.endOffset ?? null,
      lastEpoch: readable?.end.epoch ?? null,
    }
  })
  return {
    topic,
    partition: result.partitionId,
    leader: plan.leader,
    committedEndOffset: plan.committed?.endOffset ?? null,
    lostOffsets: plan.lostOffsets < 0 ? null : plan.lostOffsets,
    replicas,
  }
}

function describeDataLoss({ leader, committedEndOffset, lostOffsets, replicas }: ElectionPlan): string {
  if (leader < 0) return 'no replica is live and has a usable log.'
  const ownEndOffset = replicas.find(({ broker }) => broker === leader)?.endOffset ?? -1
  const others = replicas.filter(
    ({ broker, endOffset }) => broker !== leader && (endOffset ?? Infinity) > ownEndOffset,
  )
  const caveat =
    others.length === 0 ? '' : ` More records may be on ${brokerList(others.map(({ broker }) => broker))}.`
  if (lostOffsets === null) return `broker ${leader} would lead. Its log is unknown.${caveat}`
  if (lostOffsets === 0)
    return `broker ${leader} would lead. It has every record that is known to be committed.${caveat}`
  return `broker ${leader} would lead, which loses at least ${plural(lostOffsets, 'committed offset')} below ${committedEndOffset}.${caveat}`
}
