/** Which part of a node serves an API, and how a request is divided if several parts must handle it. */

/** The part of a node that handles an API, for each kind of listener. A listener that is left out does not serve it. */
export interface ServedBy {
  readonly broker?:
    /** The shard that received the request. Its handler may ask other shards, as that of Fetch does. */
    | 'any-shard'
    /** The shards that own the named partitions. Needs `route.partitions` or `route.splitByShard`, and `route.merge`. */
    | 'partition-shard'
    /** Every shard handles the request for the state that it owns. Needs `route.merge`. */
    | 'every-shard'
    /**
     * The request goes to the group coordinators that `route.key` or `route.split` selects. If the API declares neither, it goes
     * to every group coordinator on this broker.
     */
    | 'group-coordinator'
    /** The transaction coordinators, selected by transactional id in the same way as group coordinators. */
    | 'transaction-coordinator'
    /** The broker forwards the request unchanged. */
    | 'active-controller'
  readonly controller?:
    /** The controller that received the request. */
    | 'any-controller'
    /** The controller's replica of the metadata log. */
    | 'quorum'
    /** The active controller, which has the newest metadata. Other controllers return NOT_CONTROLLER. */
    | 'active-controller'
}

/** Kinds of ports: brokers serve clients and each other, controllers serve the quorum and the brokers. */
export type ListenerType = keyof ServedBy

/** The names of the request fields that list topics and partitions. The topic id field is always called `topicId`. */
export interface PartitionFields {
  readonly topics: string
  readonly name: string
  readonly partitions: string
  readonly index: string
}

type Element<List> = List extends readonly (infer E)[] ? E : never

/** Restricts `PartitionFields` to the field names that `Request` really has. */
export type PartitionFieldsOf<Request> = {
  [T in keyof Request]: {
    [P in keyof Element<Request[T]>]: {
      readonly topics: T
      readonly name: keyof Element<Request[T]>
      readonly partitions: P
      readonly index: keyof Element<Element<Request[T]>[P]>
    }
  }[keyof Element<Request[T]>]
}[keyof Request]

type ShardLookup = (topic: string, partition: number) => number

export interface Route<Request, Response, Partitions = PartitionFields> {
  readonly partitions?: Partitions
  /** Splits a request into one sub-request per shard. For requests whose layout `partitions` can't describe. */
  readonly splitByShard?: (request: Request, shardOf: ShardLookup) => Map<number, Request>
  /** Adjusts the sub-request (slice) for one shard. */
  readonly slice?: (slice: Request) => Request
  /** Returns the coordinator key, such as the group id. Null if this version has several keys and needs `split`. */
  readonly key?: (request: Request, version: number) => string | null
  /**
   * Splits a request with several coordinator keys into sub-requests, by partition of the coordinator's topic. Null sends it to every
   * coordinator on this broker.
   */
  readonly split?: (
    request: Request,
    partitionOf: (key: string) => number,
  ) => Iterable<readonly [number, Request]> | null
  readonly merge?: (responses: readonly Response[]) => Response
}

/** Copies the request once for each partition, with only that partition's entries in `list`. */
export function splitRequestList<
  List extends string,
  Request extends Readonly<Record<List, readonly unknown[]>>,
>(request: Request, list: List, partitionOf: (entry: Request[List][number]) => number): Map<number, Request> {
  const groups = [...Map.groupBy(request[list], partitionOf)]
  return new Map(groups.map(([partition, entries]) => [partition, { ...request, [list]: entries }]))
}

interface TopicIndexes {
  readonly name: string
  readonly partitionIndexes: number[]
}

/** Divides topics that list their partitions as plain indexes, so that each shard gets only its own partitions. */
export function splitTopicsByShard(
  topics: readonly TopicIndexes[],
  shardOf: ShardLookup,
): Map<number, TopicIndexes[]> {
  const slices = new Map<number, TopicIndexes[]>()
  for (const { name, partitionIndexes: all } of topics) {
    for (const [shard, partitionIndexes] of Map.groupBy(all, (index) => shardOf(name, index))) {
      if (!slices.has(shard)) slices.set(shard, [])
      slices.get(shard)!.push({ name, partitionIndexes })
    }
  }
  return slices
}

/**
 * Joins the entries that several shards returned for one topic, because clients let a second entry overwrite the first.
 * Takes linear time even if a request names one topic a hundred thousand times.
 */
export function mergeTopics<List extends string, Topic extends Readonly<Record<List, readonly unknown[]>>>(
  topics: readonly Topic[],
  list: List,
  key: (topic: Topic) => string,
): Topic[] {
  return [...Map.groupBy(topics, key).values()].map((parts) => ({
    ...parts[0]!,
    [list]: parts.flatMap((part) => part[list]),
  }))
}

export function mergeEndpoints<Node extends { readonly nodeId: number }>(
  responses: readonly { readonly nodeEndpoints?: readonly Node[] | undefined }[],
): Node[] {
  const nodes = responses.flatMap(({ nodeEndpoints }) => nodeEndpoints ?? [])
  return [...new Map(nodes.map((node) => [node.nodeId, node])).values()]
}
