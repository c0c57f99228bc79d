/**
 * Gives a merged response the entries and the order that one shard's handler would have given it. Merging lists the partitions
 * shard by shard, joins the entries of a topic that a request names twice, and omits a topic without partitions.
 */
import { getOrInsert } from '@millrace/base'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { SlicedApi } from './shard-peers.ts'

type Order<N extends SlicedApi> = (merged: ResponseInputOf<N>, request: RequestOf<N>) => ResponseInputOf<N>

/** Null for the APIs that only nodes call. */
const ORDERS: { readonly [N in SlicedApi]: Order<N> | null } = {
  Produce: (merged, { topicData }) => {
    const results = new Results(
      merged.responses.map((topic) => [`${topic.name} ${topic.topicId}`, topic.partitionResponses]),
      ({ index }) => index,
    )
    const responses = topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.flatMap(({ index }) => results.take(`${name} ${topicId}`, index)),
    }))
    return { ...merged, responses }
  },
  OffsetForLeaderEpoch: (merged, request) => {
    const results = new Results(
      merged.topics.map(({ topic, partitions }) => [topic, partitions]),
      ({ partition }) => partition,
    )
    const topics = request.topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.flatMap(({ partition }) => results.take(topic, partition)),
    }))
    return { topics }
  },
  ListOffsets: ({ topics }, request) => ({ topics: eachTopicOnce(topics, request.topics.map(toIndexes)) }),
  DeleteRecords: ({ topics }, request) => ({ topics: eachTopicOnce(topics, request.topics.map(toIndexes)) }),
  DescribeProducers: ({ topics }, request) => ({ topics: eachTopicOnce(topics, request.topics) }),
  WriteTxnMarkers: (merged, request) => {
    const results = new Results(
      merged.markers.flatMap(({ producerId, topics }) =>
        topics.map(({ name, partitions }) => [`${producerId} ${name}`, partitions] as const),
      ),
      ({ partitionIndex }) => partitionIndex,
    )
    const markers = request.markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: [...new Set(partitionIndexes)].flatMap((index) =>
          results.take(`${producerId} ${name}`, index),
        ),
      })),
    }))
    return { markers }
  },
  DescribeLogDirs: sortLogDirs,
  DescribeSharePartitions: null,
  ReadReplica: null,
  CutBackup: null,
  RestorePartitions: null,
}

export function inRequestOrder<N extends SlicedApi>(
  api: N,
  merged: ResponseInputOf<N>,
  request: RequestOf<N>,
): ResponseInputOf<N> {
  return ORDERS[api]?.(merged, request) ?? merged
}

/** A request for all replicas has no order, so they are sorted by topic and index. */
export function sortLogDirs({
  results,
}: ResponseInputOf<'DescribeLogDirs'>): ResponseInputOf<'DescribeLogDirs'> {
  return {
    results: results.map((directory) => ({
      ...directory,
      topics: directory.topics
        .map(({ name, partitions }) => ({
          name,
          partitions: partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex),
        }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    })),
  }
}

/** The results of a response, by topic and partition. Those of a repeated partition are taken in their order. */
class Results<Result> {
  readonly #topics = new Map<string, Map<number, Result[]>>()

  constructor(
    topics: readonly (readonly [string, readonly Result[]])[],
    indexOf: (result: Result) => number,
  ) {
    for (const [topic, results] of topics.toReversed()) {
      const byIndex = getOrInsert(this.#topics, topic, () => new Map<number, Result[]>())
      for (const result of results.toReversed()) getOrInsert(byIndex, indexOf(result), () => []).push(result)
    }
  }

  /** @returns an empty list if the handler has answered a repeated partition only once */
  take(topic: string, index: number): Result[] {
    return this.#topics.get(topic)?.get(index)?.splice(-1) ?? []
  }
}

interface Indexed {
  readonly partitionIndex: number
}

interface Topic<Partition> {
  readonly name: string
  readonly partitions: readonly Partition[]
}

interface TopicIndexes {
  readonly name: string
  readonly partitionIndexes: readonly number[]
}

function toIndexes({ name, partitions }: Topic<Indexed>): TopicIndexes {
  return { name, partitionIndexes: partitions.map(({ partitionIndex }) => partitionIndex) }
}

/** Lists each topic and partition where the request first names it. */
function eachTopicOnce<Result extends Indexed>(
  merged: readonly Topic<Result>[],
  requested: readonly TopicIndexes[],
): { name: string; partitions: Result[] }[] {
  const results = new Results(
    merged.map(({ name, partitions }) => [name, partitions]),
    ({ partitionIndex }) => partitionIndex,
  )
  return [...Map.groupBy(requested, ({ name }) => name)].map(([name, entries]) => ({
    name,
    partitions: entries.flatMap(({ partitionIndexes }) =>
      partitionIndexes.flatMap((index) => results.take(name, index)),
    ),
  }))
}
