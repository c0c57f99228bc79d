/**
 * Adds `lag` and `acquiredCount` to the coordinator's DescribeShareGroupOffsets response, by asking the partitions' leaders. Both
 * stay −1 for a partition whose leader fails to respond. Records that the log has deleted don't count as lag.
 */
import { type Logger, NO_NODE, type NodeId, type Uuid } from '@millrace/base'
import type { RequestContext } from '@millrace/net'
import { ErrorCode, type Handler, type ResponseInputOf } from '@millrace/protocol'
import { toResponsePromise } from '../forwarding/shard-peers.ts'
import type { BrokerRequests } from '../transactions/broker-requests.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import { leaderPartitionOrError, type TopicTable } from '../view/topic-table.ts'
import type { SharePartitions } from './share-partitions.ts'

type Response = ResponseInputOf<'DescribeShareGroupOffsets'>
type Described = NonNullable<Response['groups'][number]['topics']>[number]['partitions'][number]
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
}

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
      partitions.map(({ id, partitionIndex, groupId }) => {
        const partition = leaderPartitionOrError(topics.byId(topicId), partitionIndex)
        if (typeof partition === 'number') return { id, errorCode: partition }
        if (!partition.isHighWatermarkCurrent || cluster.mayHaveNewLeader(partition))
          return { id, errorCode: ErrorCode.OFFSET_NOT_AVAILABLE }
        const { logStartOffset, highWatermark } = partition
        const driver = sharePartitions.find(groupId, { topicId, partition: partitionIndex })
        return { id, logStartOffset, highWatermark, acquiredCount: driver?.acquiredCount ?? 0 }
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
    const byLeader = Map.groupBy(listStarted(response, dependencies), ({ leader }) => leader)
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

function listStarted({ groups }: Response, { cluster }: ShareLagDependencies): AskedPartition[] {
  return groups.flatMap(({ groupId, topics = [] }) =>
    topics.flatMap(({ topicName: name, topicId, partitions }) =>
      partitions.flatMap((described) => {
        const leader =
          cluster.image.topics.byId(topicId)?.partitions[described.partitionIndex]?.leader ?? NO_NODE
        const isStarted = (described.startOffset ?? -1) >= 0
        return isStarted && leader !== NO_NODE ? { groupId, name, topicId, leader, described } : []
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
        partitions: ofTopic.map(({ id, groupId, described }) => ({
          id,
          groupId,
          partitionIndex: described.partitionIndex,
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
  if (report === undefined) return described
  const { logStartOffset = 0, highWatermark = 0, acquiredCount = 0 } = report
  const unfinished =
    highWatermark - described.startOffset! - Math.max(0, described.deliveryCompleteCount ?? 0)
  const lag = Math.max(0, Math.min(unfinished, highWatermark - logStartOffset))
  return { ...described, lag, acquiredCount: Math.min(acquiredCount, lag) }
}
