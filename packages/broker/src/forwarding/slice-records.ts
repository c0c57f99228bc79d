/** Moves fetched records between shards. Responses hand over the memory itself, which then belongs to the shard that asked. */
import { isBytes } from '@millrace/base'
import type { ResponseInputOf } from '@millrace/protocol'
import { WithTransfer } from '../thread/rpc-channel.ts'

type FetchResponse = ResponseInputOf<'Fetch'>
type FetchedPartition = FetchResponse['responses'][number]['partitions'][number]

/** Wraps a response so that the pooled memory of its records is transferred to the shard that asked. */
export function wrapFetchForTransfer(response: FetchResponse): WithTransfer<FetchResponse> {
  const transfer: ArrayBuffer[] = []
  for (const { records } of fetchedPartitions(response)) {
    // The records of a forwarded fetch are never a `FileRange`, because only requests with a connection get file ranges.
    if (isBytes(records) && records.length > 0) transfer.push(records.buffer as ArrayBuffer)
  }
  return new WithTransfer(response, transfer)
}

export function* fetchedPartitions(response: FetchResponse): Generator<FetchedPartition> {
  for (const topic of response.responses) yield* topic.partitions
}

export function recordBytes(response: FetchResponse): number {
  let bytes = 0
  for (const { records } of fetchedPartitions(response)) bytes += records?.length ?? 0
  return bytes
}
