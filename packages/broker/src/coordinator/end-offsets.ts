/** Asks partitions' leaders for their end offsets, at which a share group with `share.auto.offset.reset=latest` starts. */
import { type Logger, NO_NODE, type NodeId, type Offset, type TimestampMs, type Uuid } from '@millrace/base'
import type { EndOffsetsListed, EndOffsetsTask } from '@millrace/coordinator'
import type { MetadataImage, PartitionImage } from '@millrace/metadata'
import { ErrorCode, withDefaults } from '@millrace/protocol'
import type { BrokerRequests } from '../context/broker-requests.ts'

export interface EndOffsetDependencies {
  readonly brokers: () => Pick<BrokerRequests, 'send'>
  readonly image: () => MetadataImage
  readonly logger: Pick<Logger, 'debug'>
}

interface LedPartition extends Pick<PartitionImage, 'leader' | 'leaderEpoch'> {
  readonly name: string
  readonly topicId: Uuid
  readonly partition: number
}

const LATEST = -1 as TimestampMs
const TIMEOUT_MS = 2000

/**
 * Leaves out the partitions whose leaders fail to respond.
 * @param isReadCommitted asks for the last stable offset, so that the records of open transactions are not skipped
 */
export async function listEndOffsets(
  dependencies: EndOffsetDependencies,
  partitions: EndOffsetsTask['partitions'],
  isReadCommitted: boolean,
): Promise<EndOffsetsListed['partitions']> {
  const { topics } = dependencies.image()
  const led = partitions.flatMap(({ topicId, partition }): LedPartition[] => {
    const topic = topics.byId(topicId)
    const state = topic?.partitions[partition]
    if (state === undefined || state.leader === NO_NODE) return []
    return [{ name: topic!.name, topicId, partition, leader: state.leader, leaderEpoch: state.leaderEpoch }]
  })
  const byLeader = [...Map.groupBy(led, ({ leader }) => leader)]
  const listed = byLeader.map(([leader, own]) => askLeader(dependencies, leader, own, isReadCommitted))
  return (await Promise.all(listed)).flat()
}

async function askLeader(
  { brokers, logger }: EndOffsetDependencies,
  leader: NodeId,
  partitions: readonly LedPartition[],
  isReadCommitted: boolean,
): Promise<EndOffsetsListed['partitions']> {
  const request = withDefaults('ListOffsets', {
    replicaId: NO_NODE,
    isolationLevel: isReadCommitted ? 1 : 0,
    timeoutMs: TIMEOUT_MS,
    topics: [...Map.groupBy(partitions, ({ name }) => name)].map(([name, ofTopic]) => ({
      name,
      partitions: ofTopic.map(({ partition, leaderEpoch }) => ({
        partitionIndex: partition,
        currentLeaderEpoch: leaderEpoch,
        timestamp: LATEST,
      })),
    })),
  })
  const offsets = new Map<string, Offset>()
  try {
    const response = await brokers().send(leader, 'ListOffsets', request, TIMEOUT_MS)
    for (const { name, partitions: results } of response.topics)
      for (const { partitionIndex, errorCode, offset = -1 } of results)
        if (errorCode === ErrorCode.NONE && offset >= 0)
          offsets.set(`${name} ${partitionIndex}`, offset as Offset)
  } catch (error) {
    // The leader may be down. The coordinator asks again at the group's next heartbeat.
    logger.debug({ broker: leader, error }, 'no end offsets for a share group')
  }
  return partitions.flatMap(({ name, topicId, partition, leaderEpoch }) => {
    const offset = offsets.get(`${name} ${partition}`)
    return offset === undefined ? [] : { topicId, partition, offset, leaderEpoch }
  })
}
