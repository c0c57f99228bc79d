/**
 * Routes the requests of one kind of coordinator to the shard that has their key's partition. Requests with several keys
 * are split by partition, and the responses are merged, as the API's declaration says.
 *
 * Must not know: what the keys stand for.
 */
import type { Connection, RequestContext } from '@millrace/net'
import {
  type Handler,
  DeferredResponse,
  type RequestOf,
  type ResponseInputOf,
  routeOf,
} from '@millrace/protocol'
import { copyByteFields } from '../../context/byte-fields.ts'
import type { TopicTable } from '../../view/topic-table.ts'
import type { CoordinatorTypes } from './coordinator-kind.ts'
import type { CoordinatorRuntime } from './coordinator-runtime.ts'
import type { CoordinatorTopic } from './coordinator-topic.ts'
import { notCoordinatorResponse } from './partition-coordinator.ts'

/** A call for the coordinator of one partition, on its way to another shard. */
export interface ForwardedCoordinatorCall {
  readonly topic: string
  readonly partition: number
  readonly call: CoordinatorTypes['call']
}

export interface CoordinatorPeers {
  /** Sends a call to a coordinator on another shard. Resolves to null if that shard died. */
  askCoordinator(shard: number, slice: ForwardedCoordinatorCall): Promise<object | null>
  /** The partitions of `topic` that have an active coordinator on any other shard. */
  coordinatorPartitions(topic: string): Promise<readonly number[]>
  connectionClosed(connectionId: number): void
}

interface CoordinatorRouterOptions<T extends CoordinatorTypes> {
  readonly runtime: CoordinatorRuntime<T>
  readonly topic: CoordinatorTopic
  readonly topics: TopicTable
  peers(): CoordinatorPeers
  connectionId(connection: Connection): number
}

type ApiOf<T extends CoordinatorTypes> = T['call']['request']['api']
type PendingResponse<Response> = DeferredResponse<Response> | Promise<Response>

export class CoordinatorRouter<T extends CoordinatorTypes> {
  readonly runtime: CoordinatorRuntime<T>
  readonly topic: CoordinatorTopic
  readonly #options: CoordinatorRouterOptions<T>

  constructor(options: CoordinatorRouterOptions<T>) {
    this.runtime = options.runtime
    this.topic = options.topic
    this.#options = options
  }

  createHandler<N extends ApiOf<T>>(api: N): Handler<N, RequestContext> {
    const route = routeOf(api)
    return (request, context) => {
      const key = route.key?.(request, context.requester.apiVersion) ?? null
      return key === null ? this.fanOut(api, request, context) : this.routeByKey(api, request, key, context)
    }
  }

  routeByKey<N extends ApiOf<T>>(
    api: N,
    request: RequestOf<N>,
    key: string,
    context: RequestContext,
  ): PendingResponse<ResponseInputOf<N>> {
    return this.#sendToPartition(api, request, this.topic.partitionOf(key), context) as PendingResponse<
      ResponseInputOf<N>
    >
  }

  /** Sends the request to the coordinators of its keys; if the API has no keys, to all coordinators on this broker. */
  async fanOut<N extends ApiOf<T>>(
    api: N,
    request: RequestOf<N>,
    context: RequestContext,
  ): Promise<ResponseInputOf<N>> {
    const { split, merge } = routeOf(api)
    const slices =
      split?.(request, (key) => this.topic.partitionOf(key)) ??
      new Map((await this.#listActivePartitions()).map((partition) => [partition, request]))
    const responses = [...slices].map(([partition, body]) =>
      awaitResponse(this.#sendToPartition(api, body, partition, context)),
    )
    // Each response is of the request's API, but the compiler can't see that through the generics.
    return merge!((await Promise.all(responses)) as ResponseInputOf<N>[])
  }

  async #listActivePartitions(): Promise<number[]> {
    const { runtime, peers } = this.#options
    const onOtherShards = await peers().coordinatorPartitions(this.topic.name)
    return [...runtime.activePartitions(), ...onOtherShards].sort((a, b) => a - b)
  }

  #sendToPartition(
    api: ApiOf<T>,
    body: unknown,
    partition: number,
    context: RequestContext,
  ): PendingResponse<T['response']> {
    const { runtime, topics, peers, connectionId } = this.#options
    const { kind } = runtime
    const { name: topic } = this.topic
    const { requester, connection } = context
    const request = { api, version: requester.apiVersion, body }
    const shard = topics.shardOf(topics.byName(topic), partition)
    if (shard < 0) return notCoordinatorResponse(kind, request)
    // A request without a connection comes from the broker itself.
    const call = kind.createCall(request, context, connection === null ? -1 : connectionId(connection))
    if (shard === topics.ownShard) return runtime.handleCall(partition, call)
    return peers()
      .askCoordinator(shard, { topic, partition, call: copyByteFields(call) })
      .then((response) => response ?? awaitResponse(notCoordinatorResponse(kind, request)))
  }
}

export function awaitResponse<Response>(response: PendingResponse<Response>): Promise<Response> {
  return response instanceof DeferredResponse
    ? new Promise((resolve) => response.whenComplete(resolve))
    : response
}
