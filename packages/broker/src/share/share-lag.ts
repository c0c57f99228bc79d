/**
 * Adds `lag` and `acquiredCount` to the coordinator's DescribeShareGroupOffsets response, by asking the partitions' leaders. Both
 * stay −1 for a partition whose leader fails to respond. Records that the log has deleted don't count as lag.
 *
 * If the request asks for the in-flight records, the leader's description replaces the coordinator's, which lacks the locks and
 * the latest acknowledgements. The leader also learns which share-partitions have dead letters to write.
 */
import { type Logger, NO_NODE, NO_OFFSET, type NodeId, type Offset, type Uuid } from '@millrace/base'
import { deadLetterSettings } from '@millrace/metadata'
import { ANONYMOUS, type RequestContext } from '@millrace/net'
import {
  ErrorCode,
  type Handler,
  type RequestOf,
  type ResponseInputOf,
  selectInFlight,
} from '@millrace/protocol'
import { toResponsePromise } from '../context/response-promise.ts'
import type { BrokerRequests } from '../context/broker-requests.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import { leaderPartitionOrError, type TopicTable } from '../view/topic-table.ts'
import type { SharePartitions } from './share-partitions.ts'

type Response = ResponseInputOf<'DescribeShareGroupOffsets'>
type Described = NonNullable<Response['groups'][number]['topics']>[number]['partitions'][number]
type InFlightQuery = Pick<
  RequestOf<'DescribeShareGroupOffsets'>['groups'][number],
  'rangesMax' | 'rangesFrom'
>
type LeaderReport = ResponseInputOf<'DescribeSharePartitions'>['partitions'][number]

export interface ShareLagDependencies {
  readonly brokers: Pick<BrokerRequests, 'send'>
  readonly cluster: Pick<ClusterView, 'image'>
  readonly logger: Logger
}

interface AskedPartition {
  readonly groupId: string
  readonly name: string
  readonly topicId: Uuid
  readonly leader: NodeId
  readonly described: Described
  readonly query: InFlightQuery
}

const NO_QUERY: InFlightQuery = { rangesMax: -1, rangesFrom: 0 }
const UNKNOWN_IN_FLIGHT = { inFlightEndOffset: NO_OFFSET, availableCount: 0, ranges: [] }
const TIMEOUT_MS = 2000
/** Keeps a request below its receiver's limits on list entries and on text. */
const PARTITIONS_MAX = 2000
const TEXT_LENGTH_MAX = 250_000

export function describeSharePartitionsHandler({
  topics,
  cluster,
  sharePartitions,
}: {
  readonly topics: TopicTable
  readonly cluster: ClusterView
  readonly sharePartitions: SharePartitions
}): Handler<'DescribeSharePartitions', RequestContext> {
  return (request) => ({
    partitions: request.topics.flatMap(({ topicId, partitions }) =>
      partitions.map(({ id, partitionIndex, groupId, rangesMax, rangesFrom, isArchiving }) => {
        const partition = leaderPartitionOrError(topics.byId(topicId), partitionIndex)
        if (typeof partition === 'number') return { id, errorCode: partition }
        if (!partition.isHighWatermarkCurrent || cluster.mayHaveNewLeader(partition))
          return { id, errorCode: ErrorCode.OFFSET_NOT_AVAILABLE }
        if (isArchiving) {
          const principal = deadLetterSettings(cluster.image, groupId)?.setters?.topic.principal ?? ANONYMOUS
          sharePartitions.resume(groupId, partition, principal)
        }
        const { logStartOffset, highWatermark } = partition
        const driver = sharePartitions.find(groupId, { topicId, partition: partitionIndex })
        const report = { id, logStartOffset, highWatermark, acquiredCount: driver?.acquiredCount ?? 0 }
        const records = driver?.inFlight ?? null
        if (rangesMax < 0 || records === null) return report
        const query = { rangesMax, rangesFrom: Math.max(rangesFrom, logStartOffset) }
        return {
          ...report,
          inFlightEndOffset: records.endOffset as Offset,
          ...selectInFlight(records.unfinished(), query),
        }
      }),
    ),
  })
}

export function withShareLag(
  describe: Handler<'DescribeShareGroupOffsets', RequestContext>,
  dependencies: ShareLagDependencies,
): Handler<'DescribeShareGroupOffsets', RequestContext> {
  return async (request, context) => {
    const response = await toResponsePromise<'DescribeShareGroupOffsets'>(describe(request, context))
    const reports = new Map<Described, LeaderReport>()
    const queries = new Map(
      request.groups.map(({ groupId, rangesMax, rangesFrom }) => [groupId, { rangesMax, rangesFrom }]),
    )
    const byLeader = Map.groupBy(listStarted(response, queries, dependencies), ({ leader }) => leader)
    await Promise.all([...byLeader.values()].map((asked) => askLeader(asked, reports, dependencies)))
    const groups = response.groups.map((group) => ({
      ...group,
      topics: (group.topics ?? []).map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((described) => addLag(described, reports.get(described))),
      })),
    }))
    return { ...response, groups }
  }
}

function listStarted(
  { groups }: Response,
  queries: ReadonlyMap<string, InFlightQuery>,
  { cluster }: ShareLagDependencies,
): AskedPartition[] {
  return groups.flatMap(({ groupId, topics = [] }) =>
    topics.flatMap(({ topicName: name, topicId, partitions }) =>
      partitions.flatMap((described) => {
        const leader =
          cluster.image.topics.byId(topicId)?.partitions[described.partitionIndex]?.leader ?? NO_NODE
        const isStarted = (described.startOffset ?? -1) >= 0
        const query = queries.get(groupId) ?? NO_QUERY
        return isStarted && leader !== NO_NODE ? { groupId, name, topicId, leader, described, query } : []
      }),
    ),
  )
}

async function askLeader(
  asked: readonly AskedPartition[],
  reports: Map<Described, LeaderReport>,
  { brokers, logger }: ShareLagDependencies,
): Promise<void> {
  const { leader } = asked[0]!
  try {
    for (let next = 0; next < asked.length;) {
      const entries: (AskedPartition & { readonly id: number })[] = []
      for (
        let text = 0;
        next < asked.length && entries.length < PARTITIONS_MAX && text < TEXT_LENGTH_MAX;
        next++
      ) {
        entries.push({ ...asked[next]!, id: next })
        text += asked[next]!.groupId.length + asked[next]!.name.length
      }
      const topics = [...Map.groupBy(entries, ({ topicId }) => topicId)].map(([topicId, ofTopic]) => ({
        name: ofTopic[0]!.name,
        topicId,
        partitions: ofTopic.map(({ id, groupId, described, query }) => ({
          ...query,
          id,
          groupId,
          partitionIndex: described.partitionIndex,
          isArchiving: (described.archivingCount ?? 0) > 0,
        })),
      }))
      const { partitions } = await brokers.send(leader, 'DescribeSharePartitions', { topics }, TIMEOUT_MS)
      for (const report of partitions) if (!report.errorCode) reports.set(asked[report.id]!.described, report)
    }
  } catch (error) {
    // The leader may be down. The response then says that the lag is unknown.
    logger.debug({ broker: leader, error }, 'no lag for a share group')
  }
}

function addLag(described: Described, report: LeaderReport | undefined): Described {
  if (report === undefined)
    return (described.startOffset ?? -1) < 0 ? described : { ...described, ...UNKNOWN_IN_FLIGHT }
  const { logStartOffset = 0, highWatermark = 0, acquiredCount = 0 } = report
  const unfinished =
    highWatermark - described.startOffset! - Math.max(0, described.deliveryCompleteCount ?? 0)
  const lag = Math.max(0, Math.min(unfinished, highWatermark - logStartOffset))
  return { ...described, lag, acquiredCount: Math.min(acquiredCount, lag), ...inFlightOf(report) }
}

function inFlightOf(report: LeaderReport): Partial<Described> {
  const { inFlightEndOffset = NO_OFFSET, availableCount = 0, ranges = [] } = report
  // Without locks, the coordinator's description is whole.
  return inFlightEndOffset < 0 ? {} : { inFlightEndOffset, availableCount, ranges }
}
