/**
 * Handlers for requests that may name partitions of other shards. A request for this shard alone is answered here at once.
 * Any other is split into slices, one per shard, and the responses are merged.
 * A slice for a dead shard gets NOT_LEADER_OR_FOLLOWER, which makes clients refresh their metadata and retry.
 */
import { ZERO_UUID } from '@millrace/base'
import { produceCloseCause, type RequestContext } from '@millrace/net'
import {
  ErrorCode,
  errorCodesIn,
  mapApisOn,
  NO_RESPONSE,
  createErrorResponse,
  routeOf,
} from '@millrace/protocol'
import type { Handler, HandlersOf, RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { ClusterView } from '../view/cluster-view.ts'
import type { TopicTable } from '../view/topic-table.ts'
import { type PartitionedApi, splitRequestByShard } from './partition-slices.ts'
import { inRequestOrder } from './response-order.ts'
import { SliceContext } from '../context/slice-context.ts'
import { toResponsePromise } from '../context/response-promise.ts'
import type { SlicedApi, ShardPeers } from './shard-peers.ts'

type SlicedHandlers = HandlersOf<SlicedApi, RequestContext>

export interface Shards {
  readonly topics: TopicTable
  readonly peers: ShardPeers
  readonly cluster: Pick<ClusterView, 'shardPort'>
}

/** Extends the handlers of partitioned APIs to the partitions of other shards. */
export function shardedHandlers(local: SlicedHandlers, shards: Shards): SlicedHandlers {
  return {
    ...mapApisOn('broker', 'partition-shard', (api) => shardedHandler(api, local[api] as never, shards)),
    ...mapApisOn('broker', 'every-shard', (api) => broadcastHandler(api, local[api], shards)),
    Produce: shardedProduce(local.Produce, shards),
  } as SlicedHandlers
}

function shardedHandler<N extends PartitionedApi>(
  api: N,
  local: Handler<N, RequestContext>,
  { topics, peers }: Shards,
): Handler<N, RequestContext> {
  return (request, context) => {
    const slices = splitRequestByShard(api, request, topics)
    if (slices === null) return local(request, context)
    return dispatchSlices(api, slices, local, topics.ownShard, peers, context).then((responses) =>
      responses.length === 1 ? responses[0]! : inRequestOrder(api, routeOf(api).merge!(responses), request),
    )
  }
}

/** Sends the request to all shards. A dead shard is left out of the merged response. */
function broadcastHandler<N extends SlicedApi>(
  api: N,
  local: Handler<N, RequestContext>,
  { peers }: Shards,
): Handler<N, RequestContext> {
  return async (request, context) => {
    const remote = peers.shards().map((shard) => peers.sendSlice(shard, api, request, context))
    const responses = await Promise.all([toResponsePromise<N>(local(request, context)), ...remote])
    return inRequestOrder(api, routeOf(api).merge!(responses.filter((answer) => answer !== null)), request)
  }
}

/** A produce request with acks=0 gets no response. An error closes the connection. */
function shardedProduce(
  local: Handler<'Produce', RequestContext>,
  shards: Shards,
): Handler<'Produce', RequestContext> {
  const handler = shardedHandler('Produce', local, shards)
  return (request, context) => {
    const answer = handler(request, context)
    if (!(answer instanceof Promise)) return answer
    if (request.acks !== 0)
      return context.requester.wire === 'native'
        ? answer.then((response) =>
            response === NO_RESPONSE ? response : withShardPorts(response, shards, context),
          )
        : answer
    return answer.then((response) => {
      const codes = response === NO_RESPONSE ? [] : errorCodesIn('Produce', response)
      if (codes.some((code) => code !== ErrorCode.NONE))
        context.connection?.close('a produce request with acks=0 failed', produceCloseCause(codes))
      return NO_RESPONSE
    })
  }
}

/** Tells our own clients which partitions they could write to without a forward between shards. */
function withShardPorts(
  response: ResponseInputOf<'Produce'>,
  { topics, cluster }: Shards,
  { requester }: RequestContext,
): ResponseInputOf<'Produce'> {
  const responses = response.responses.map((ofTopic) => {
    const topic = topics.find(ofTopic.name ?? '', ofTopic.topicId ?? ZERO_UUID)
    const partitionResponses = ofTopic.partitionResponses.map((partition) => {
      const shard = topics.shardOf(topic, partition.index)
      return shard === topics.ownShard
        ? partition
        : { ...partition, shardPort: cluster.shardPort(shard, requester) }
    })
    return { ...ofTopic, partitionResponses }
  })
  return { ...response, responses }
}

function dispatchSlices<N extends PartitionedApi>(
  api: N,
  slices: ReadonlyMap<number, RequestOf<N>>,
  local: Handler<N, RequestContext>,
  ownShard: number,
  peers: ShardPeers,
  context: RequestContext,
): Promise<ResponseInputOf<N>[]> {
  const responses = [...slices].map(async ([shard, slice]) => {
    if (shard === ownShard) {
      const own = new SliceContext(context, context.connection)
      context.afterWritten(() => own.release())
      return toResponsePromise<N>(local(slice, own))
    }
    return (
      (await peers.sendSlice(shard, api, slice, context)) ??
      createErrorResponse(api, slice, { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER })
    )
  })
  return Promise.all(responses)
}
