/** Splits a request into one sub-request (slice) per shard. The API's route says which fields list the partitions. */
import { type Uuid, ZERO_UUID } from '@millrace/base'
import { type ApiNameOn, type PartitionFields, type RequestOf, routeOf } from '@millrace/protocol'
import type { TopicEntry, TopicTable } from '../view/topic-table.ts'

export type PartitionedApi = ApiNameOn<'broker', 'partition-shard'>

/** A request, or one of its topics or partitions. The field names were checked where the API is declared. */
type Struct = Readonly<Record<string, unknown>>

/** @returns one sub-request per shard, which is the whole request if there is only one; null if this shard can handle the whole request */
export function splitRequestByShard<N extends PartitionedApi>(
  api: N,
  request: RequestOf<N>,
  table: TopicTable,
): Map<number, RequestOf<N>> | null {
  const route = routeOf(api)
  if (route.splitByShard !== undefined) {
    const slices = route.splitByShard(request, (topic, index) =>
      targetShard(table.byName(topic), index, table),
    )
    if (slices.size > 1) return slices
    const [shard = table.ownShard] = slices.keys()
    return shard === table.ownShard ? null : new Map([[shard, request]])
  }
  const fields = route.partitions!
  const topics = (request as Struct)[fields.topics] as Struct[]
  if (!involvesOtherShards(topics, fields, table)) return null
  const topicsByShard = new Map<number, Struct[]>()
  for (const topic of topics) {
    const entry = findTopic(topic, fields, table)
    const byShard = Map.groupBy(topic[fields.partitions] as Struct[], (partition) =>
      targetShard(entry, partition[fields.index] as number, table),
    )
    for (const [shard, partitions] of byShard) {
      if (!topicsByShard.has(shard)) topicsByShard.set(shard, [])
      topicsByShard.get(shard)!.push(withField(topic, fields.partitions, partitions))
    }
  }
  const slices = new Map<number, RequestOf<N>>()
  for (const [shard, own] of topicsByShard) {
    const slice =
      topicsByShard.size === 1 ? request : (withField(request as Struct, fields.topics, own) as RequestOf<N>)
    slices.set(shard, route.slice?.(slice) ?? slice)
  }
  return slices
}

/** An unknown partition stays in this shard's slice, because any shard can report that it is unknown. */
function targetShard(topic: TopicEntry | undefined, index: number, table: TopicTable): number {
  const shard = table.shardOf(topic, index)
  return shard < 0 ? table.ownShard : shard
}

function involvesOtherShards(topics: readonly Struct[], fields: PartitionFields, table: TopicTable): boolean {
  for (const topic of topics) {
    const entry = findTopic(topic, fields, table)
    if (entry === undefined) continue
    for (const partition of topic[fields.partitions] as Struct[]) {
      const shard = table.shardOf(entry, partition[fields.index] as number)
      if (shard >= 0 && shard !== table.ownShard) return true
    }
  }
  return false
}

function findTopic(
  topic: Struct,
  { name }: PartitionFields,
  table: TopicTable,
): ReturnType<TopicTable['find']> {
  return table.find(topic[name] as string, (topic['topicId'] as Uuid | undefined) ?? ZERO_UUID)
}

function withField(struct: Struct, name: string, value: unknown): Struct {
  const copy = { ...struct }
  copy[name] = value
  return copy
}
