/** The APIs that are split into slices, and where their messages keep topics and partitions. */
import { ZERO_UUID } from '@millrace/base'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { PartitionedApi } from './partitioned-api.ts'

type ProduceTopic = RequestOf<'Produce'>['topicData'][number]
type FetchTopic = RequestOf<'Fetch'>['topics'][number]
type ListOffsetsTopic = RequestOf<'ListOffsets'>['topics'][number]
type DeleteRecordsTopic = RequestOf<'DeleteRecords'>['topics'][number]
type EpochTopic = RequestOf<'OffsetForLeaderEpoch'>['topics'][number]

export const partitionedProduce: PartitionedApi<
  'Produce',
  ProduceTopic,
  ProduceTopic['partitionData'][number]
> = {
  name: 'Produce',
  parks: false,
  topics: (request) => request.topicData,
  topicName: (topic) => topic.name,
  topicId: (topic) => topic.topicId,
  partitions: (topic) => topic.partitionData,
  index: (partition) => partition.index,
  withPartitions: (topic, partitionData) => ({ ...topic, partitionData }),
  // With acks=0 an error closes the connection. Only the connection's shard can do that, so it needs a response.
  withTopics: (request, topicData) => ({
    ...request,
    topicData,
    acks: request.acks === 0 ? 1 : request.acks,
  }),
  merge: (answers) => ({
    responses: joined(
      answers.flatMap(({ responses }) => responses),
      ({ name, topicId }) => `${name} ${topicId}`,
      (parts) => ({
        ...parts[0]!,
        partitionResponses: parts.flatMap(({ partitionResponses }) => partitionResponses),
      }),
    ),
    nodeEndpoints: distinctNodes(answers.flatMap(({ nodeEndpoints }) => nodeEndpoints ?? [])),
  }),
}

export const partitionedFetch: PartitionedApi<'Fetch', FetchTopic, FetchTopic['partitions'][number]> = {
  name: 'Fetch',
  parks: true,
  topics: (request) => request.topics,
  topicName: (topic) => topic.topic,
  topicId: (topic) => topic.topicId,
  partitions: (topic) => topic.partitions,
  index: (partition) => partition.partition,
  withPartitions: (topic, partitions) => ({ ...topic, partitions }),
  withTopics: (request, topics, sliceCount) => ({
    ...request,
    topics,
    maxBytes: Math.ceil(request.maxBytes / sliceCount),
    // If all slices together have `minBytes`, at least one has its part of it. So a response may be early, but never late.
    minBytes: Math.ceil(request.minBytes / sliceCount),
  }),
  merge: (answers) => ({
    errorCode: answers.find(({ errorCode = 0 }) => errorCode !== 0)?.errorCode,
    responses: joined(
      answers.flatMap(({ responses }) => responses),
      ({ topic, topicId }) => `${topic} ${topicId}`,
      joinPartitions,
    ),
    nodeEndpoints: distinctNodes(answers.flatMap(({ nodeEndpoints }) => nodeEndpoints ?? [])),
  }),
}

export const partitionedListOffsets: PartitionedApi<
  'ListOffsets',
  ListOffsetsTopic,
  ListOffsetsTopic['partitions'][number]
> = {
  name: 'ListOffsets',
  parks: false,
  topics: (request) => request.topics,
  topicName: (topic) => topic.name,
  topicId: () => ZERO_UUID,
  partitions: (topic) => topic.partitions,
  index: (partition) => partition.partitionIndex,
  withPartitions: (topic, partitions) => ({ ...topic, partitions }),
  withTopics: (request, topics) => ({ ...request, topics }),
  merge: (answers) => ({
    topics: joined(
      answers.flatMap(({ topics }) => topics),
      ({ name }) => name,
      joinPartitions,
    ),
  }),
}

export const partitionedDeleteRecords: PartitionedApi<
  'DeleteRecords',
  DeleteRecordsTopic,
  DeleteRecordsTopic['partitions'][number]
> = {
  name: 'DeleteRecords',
  parks: false,
  topics: (request) => request.topics,
  topicName: (topic) => topic.name,
  topicId: () => ZERO_UUID,
  partitions: (topic) => topic.partitions,
  index: (partition) => partition.partitionIndex,
  withPartitions: (topic, partitions) => ({ ...topic, partitions }),
  withTopics: (request, topics) => ({ ...request, topics }),
  merge: (answers) => ({
    topics: joined(
      answers.flatMap(({ topics }) => topics),
      ({ name }) => name,
      joinPartitions,
    ),
  }),
}

export const partitionedOffsetForLeaderEpoch: PartitionedApi<
  'OffsetForLeaderEpoch',
  EpochTopic,
  EpochTopic['partitions'][number]
> = {
  name: 'OffsetForLeaderEpoch',
  parks: false,
  topics: (request) => request.topics,
  topicName: (topic) => topic.topic,
  topicId: () => ZERO_UUID,
  partitions: (topic) => topic.partitions,
  index: (partition) => partition.partition,
  withPartitions: (topic, partitions) => ({ ...topic, partitions }),
  withTopics: (request, topics) => ({ ...request, topics }),
  merge: (answers) => ({
    topics: joined(
      answers.flatMap(({ topics }) => topics),
      ({ topic }) => topic,
      joinPartitions,
    ),
  }),
}

/** Merges the shards' reports about the broker's one data folder. */
export function mergedLogDirs(
  answers: readonly ResponseInputOf<'DescribeLogDirs'>[],
): ResponseInputOf<'DescribeLogDirs'> {
  const results = joined(
    answers.flatMap((answer) => answer.results),
    ({ logDir }) => logDir,
    (parts) => ({ ...parts[0]!, topics: parts.flatMap(({ topics }) => topics) }),
  )
  return {
    results: results.map((directory) => ({
      ...directory,
      topics: joined(directory.topics, ({ name }) => name, joinPartitions),
    })),
  }
}

/**
 * Merges the entries that several shards returned for one topic. Clients would let a second entry overwrite the first.
 * @param join gets all entries at once, because a request may name a topic a hundred thousand times
 */
function joined<T>(topics: readonly T[], key: (topic: T) => string, join: (parts: readonly T[]) => T): T[] {
  const byKey = new Map<string, T[]>()
  for (const topic of topics) {
    const parts = byKey.get(key(topic))
    if (parts === undefined) byKey.set(key(topic), [topic])
    else parts.push(topic)
  }
  return [...byKey.values()].map(join)
}

function distinctNodes<T extends { readonly nodeId: number }>(nodes: readonly T[]): T[] {
  return [...new Map(nodes.map((node) => [node.nodeId, node])).values()]
}

function joinPartitions<P, T extends { readonly partitions: readonly P[] }>(parts: readonly T[]): T {
  return { ...parts[0]!, partitions: parts.flatMap(({ partitions }) => partitions) }
}
