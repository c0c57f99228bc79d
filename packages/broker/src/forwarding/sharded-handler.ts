/**
 * Handlers for requests that may name partitions of other shards. A request for this shard alone is answered here at once.
 * Any other is split into slices, one per shard, and the responses are merged.
 *
 * - A slice for a dead shard gets NOT_LEADER_OR_FOLLOWER, which makes clients refresh their metadata and retry.
 * - Once one slice of a fetch is ready, or the client is gone, the other slices stop waiting.
 */
import type { BufferPool } from '@millrace/base'
import type { RequestContext } from '@millrace/net'
import { ErrorCode, NO_RESPONSE, refuse } from '@millrace/protocol'
import type { Handler, RequestOf, ResponseInputOf } from '@millrace/protocol'
import { ReplicaServing } from '../handlers/replica-fetch/replica-serving.ts'
import type { LocalHandlers } from '../handlers/index.ts'
import type { TopicTable } from '../view/topic-table.ts'
import { split } from './partitioned-api.ts'
import type { PartitionedApi } from './partitioned-api.ts'
import {
  mergedLogDirs,
  partitionedDeleteRecords,
  partitionedFetch,
  partitionedListOffsets,
  partitionedOffsetForLeaderEpoch,
  partitionedProduce,
} from './partitioned-apis.ts'
import { SliceContext } from './slice-context.ts'
import { fetchedPartitions } from './slice-records.ts'
import { promised } from './shard-peers.ts'
import type { SlicedApi, ShardPeers } from './shard-peers.ts'

interface Dependencies {
  readonly topics: TopicTable
  readonly peers: ShardPeers
  readonly pool: BufferPool
}

/** Extends the handlers of partitioned APIs to the partitions of other shards. */
export function shardedHandlers(local: LocalHandlers, dependencies: Dependencies): LocalHandlers {
  return {
    ...local,
    Produce: shardedProduce(local.Produce, dependencies),
    Fetch: shardedFetch(local.Fetch, dependencies),
    ListOffsets: sharded(partitionedListOffsets, local.ListOffsets, dependencies),
    DeleteRecords: sharded(partitionedDeleteRecords, local.DeleteRecords, dependencies),
    OffsetForLeaderEpoch: sharded(partitionedOffsetForLeaderEpoch, local.OffsetForLeaderEpoch, dependencies),
    DescribeLogDirs: everywhere(local.DescribeLogDirs, dependencies),
  }
}

function sharded<N extends SlicedApi, T, P>(
  api: PartitionedApi<N, T, P>,
  local: Handler<N, RequestContext>,
  { topics, peers }: Dependencies,
): Handler<N, RequestContext> {
  return (request, context) => {
    const slices = split(api, request, topics)
    if (slices === null) return local(request, context)
    return answerSlices(api, slices, local, topics.ownShard, peers, context)
  }
}

/** Asks all shards, because they share the data folder. The partitions of a dead shard are left out. */
function everywhere(
  local: Handler<'DescribeLogDirs', RequestContext>,
  { peers }: Dependencies,
): Handler<'DescribeLogDirs', RequestContext> {
  return async (request, context) => {
    const remote = peers.shards().map((shard) => peers.ask(shard, 'DescribeLogDirs', request, context).answer)
    const own = promised<'DescribeLogDirs'>(local(request, context))
    const answers = await Promise.all([own, ...remote])
    return mergedLogDirs(answers.filter((answer) => answer !== null))
  }
}

/** A produce request with acks=0 gets no response. An error closes the connection. */
function shardedProduce(
  local: Handler<'Produce', RequestContext>,
  dependencies: Dependencies,
): Handler<'Produce', RequestContext> {
  const handler = sharded(partitionedProduce, local, dependencies)
  return (request, context) => {
    const answer = handler(request, context)
    if (request.acks !== 0 || !(answer instanceof Promise)) return answer
    return answer.then((response) => {
      if (response !== NO_RESPONSE && hasError(response)) {
        context.connection?.close('a produce request with acks=0 failed')
      }
      return NO_RESPONSE
    })
  }
}

/** This shard owns the memory of records that came from other shards, and pools it once they are sent. */
function shardedFetch(
  local: Handler<'Fetch', RequestContext>,
  dependencies: Dependencies,
): Handler<'Fetch', RequestContext> {
  const handler = sharded(partitionedFetch, local, dependencies)
  return (request, context) => {
    // Followers' fetches are not forwarded. The response names the port of the shard that has the partition.
    if (ReplicaServing.isReplicas(request, context)) return local(request, context)
    const answer = handler(request, context)
    if (!(answer instanceof Promise)) return answer
    return answer.then((response) => {
      if (response !== NO_RESPONSE) context.afterWritten(() => adoptRecords(response, dependencies.pool))
      return response
    })
  }
}

/** Records from another thread are a plain `Uint8Array`. Those read here are a `Buffer`, and are released elsewhere. */
function adoptRecords(response: ResponseInputOf<'Fetch'>, pool: BufferPool): void {
  for (const { records } of fetchedPartitions(response)) {
    if (records === null || records.length === 0 || Buffer.isBuffer(records)) continue
    pool.give(Buffer.from(records.buffer as ArrayBuffer))
  }
}

async function answerSlices<N extends SlicedApi, T, P>(
  api: PartitionedApi<N, T, P>,
  slices: ReadonlyMap<number, RequestOf<N>>,
  local: Handler<N, RequestContext>,
  ownShard: number,
  peers: ShardPeers,
  context: RequestContext,
): Promise<ResponseInputOf<N>> {
  const hurries: (() => void)[] = []
  const hurryAll = (): void => {
    for (const hurry of hurries) hurry()
  }
  const answers = [...slices].map(async ([shard, slice]) => {
    if (shard === ownShard) {
      const own = new SliceContext(context, context.connection)
      hurries.push(() => own.hurry())
      context.afterWritten(() => own.release())
      return promised<N>(local(slice, own))
    }
    const remote = peers.ask(shard, api.name, slice, context)
    hurries.push(remote.hurry)
    return (await remote.answer) ?? refuse(api.name, slice, { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER })
  })
  if (api.parks) {
    context.onClosed(hurryAll)
    await Promise.race(answers)
    hurryAll()
  }
  return api.merge(await Promise.all(answers))
}

function hasError(response: ResponseInputOf<'Produce'>): boolean {
  return response.responses.some(({ partitionResponses }) =>
    partitionResponses.some(({ errorCode }) => errorCode !== ErrorCode.NONE),
  )
}
