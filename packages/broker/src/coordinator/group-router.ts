/**
 * Routes group requests to the shard that coordinates the group. Requests for several groups are split by partition of
 * `__consumer_offsets`, and the responses are merged.
 *
 * Owns: the ids by which coordinators know connections. Must not know: groups.
 * Invariant: coordinators on every shard are notified when a connection closes, after its last request.
 */
import { type Entropy, ownedCopy } from '@millrace/base'
import {
  type GroupApiName,
  type GroupRequest,
  type GroupResponse,
  type Requester,
} from '@millrace/coordinator'
import type { MetadataImage } from '@millrace/metadata'
import type { Connection, RequestContext } from '@millrace/net'
import { type Handler, LateAnswer, type RequestOf, type ResponseInputOf, routeOf } from '@millrace/protocol'
import type { TopicTable } from '../view/topic-table.ts'
import { heartbeatsInBackground } from './background-heartbeats.ts'
import { type GroupCoordinators, type GroupSlice, notCoordinator } from './group-coordinators.ts'
import { groupPartition, GROUPS_TOPIC } from './group-partition.ts'

/** The other shards of this broker. */
export interface GroupPeers {
  shards(): number[]
  /** Null: that shard died. */
  askGroups(shard: number, slice: GroupSlice): Promise<GroupResponse | null>
  /** The partitions that have an active coordinator on that shard. */
  groupPartitions(shard: number): Promise<readonly number[]>
  connectionClosed(connectionId: number): void
}

export interface GroupRouterOptions {
  readonly topics: TopicTable
  readonly coordinators: GroupCoordinators
  readonly peers: GroupPeers
  readonly entropy: Entropy
  /** The broker's number of shards, at least 1. */
  readonly shardCount: number
  readonly image: () => MetadataImage
}

type Answer = LateAnswer<GroupResponse> | Promise<GroupResponse>
type AnswerOf<N extends GroupApiName> = ReturnType<Handler<N, RequestContext>>

export class GroupRouter {
  readonly #options: GroupRouterOptions
  /** Connections that already have a close listener. */
  readonly #watched = new WeakSet<Connection>()

  constructor(options: GroupRouterOptions) {
    this.#options = options
  }

  handler<N extends GroupApiName>(api: N): Handler<N, RequestContext> {
    const route = routeOf(api)
    return (request, context) => {
      const groupId = route.key?.(request, context.requester.apiVersion) ?? null
      if (groupId === null) return this.#askEach(api, request, context)
      return this.#askOne(api, request, this.#partitionOf(groupId), context)
    }
  }

  /** @returns −1 if the topic does not exist yet */
  #partitionOf(groupId: string): number {
    const partitions = this.#options.image().topics.byName(GROUPS_TOPIC)?.partitions.length
    return partitions === undefined ? -1 : groupPartition(groupId, partitions)
  }

  async #partitionsHere(): Promise<number[]> {
    const { coordinators, peers } = this.#options
    const elsewhere = await Promise.all(peers.shards().map((shard) => peers.groupPartitions(shard)))
    return [...coordinators.activePartitions(), ...elsewhere.flat()]
  }

  async #askEach<N extends GroupApiName>(
    api: N,
    request: RequestOf<N>,
    context: RequestContext,
  ): Promise<ResponseInputOf<N>> {
    const { split, merge } = routeOf(api)
    const slices =
      split?.(request, (groupId) => this.#partitionOf(groupId)) ??
      new Map((await this.#partitionsHere()).map((partition) => [partition, request]))
    const answers = [...slices].map(([partition, body]) =>
      given(this.#askOne(api, body, partition, context) as LateAnswer<ResponseInputOf<N>>),
    )
    return merge!(await Promise.all(answers))
  }

  #askOne<N extends GroupApiName>(
    api: N,
    body: RequestOf<N>,
    partition: number,
    context: RequestContext,
  ): AnswerOf<N> {
    // The API matches its body and its response, but the compiler can't see that through the generics.
    const request = { api, version: context.requester.apiVersion, body } as unknown as GroupRequest
    return this.#ask(partition, request, context) as unknown as AnswerOf<N>
  }

  #ask(partition: number, request: GroupRequest, context: RequestContext): Answer {
    const { topics, coordinators, peers, entropy } = this.#options
    const shard = topics.shardOf(topics.byName(GROUPS_TOPIC), partition)
    if (shard < 0) return notCoordinator(request)
    const requester = this.#requesterOf(context)
    const memberUuid = request.api === 'JoinGroup' ? javaUuid(entropy) : ''
    const slice = { partition, request, requester, memberUuid }
    if (shard === topics.ownShard) return coordinators.ask(slice)
    return peers
      .askGroups(shard, {
        ...slice,
        request: { ...request, body: withOwnBytes(request.body) } as GroupRequest,
      })
      .then((answer) => answer ?? given(notCoordinator(request)))
  }

  #requesterOf({ requester, connection }: RequestContext): Requester {
    const { clientId, remote } = requester
    // A request without a connection comes from the broker itself, not from a member.
    const connectionId = connection === null ? -1 : this.#connectionId(connection)
    return {
      clientId,
      clientHost: `/${remote.host.replace(/^::ffff:/, '')}`,
      connectionId,
      heartbeatsInBackground: heartbeatsInBackground(connection?.clientSoftwareName),
    }
  }

  #connectionId(connection: Connection): number {
    const { shardCount, topics, coordinators, peers } = this.#options
    const connectionId = connection.id * shardCount + topics.ownShard
    if (this.#watched.has(connection)) return connectionId
    this.#watched.add(connection)
    connection.whenClosed(() => {
      coordinators.onConnectionClosed(connectionId)
      peers.connectionClosed(connectionId)
    })
    return connectionId
  }
}

function given<T>(answer: LateAnswer<T> | Promise<T>): Promise<T> {
  return answer instanceof LateAnswer ? new Promise((resolve) => answer.whenGiven(resolve)) : answer
}

/** Copies all byte fields, because the connection reuses its memory before the request leaves for another thread. */
function withOwnBytes<T>(value: T): T {
  if (value instanceof Uint8Array) return ownedCopy(value) as unknown as T
  if (Array.isArray(value)) return value.map(withOwnBytes) as T
  if (value === null || typeof value !== 'object') return value
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, withOwnBytes(inner)])) as T
}

/** A random UUID in Java's format, which people know from Kafka's member ids. */
function javaUuid(entropy: Entropy): string {
  const bytes = entropy.bytes(16)
  bytes[6] = (bytes[6]! & 0x0f) | 0x40
  bytes[8] = (bytes[8]! & 0x3f) | 0x80
  return Buffer.from(bytes)
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
