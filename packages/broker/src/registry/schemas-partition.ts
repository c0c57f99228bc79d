/** A shard's part of the registry: it reads `_schemas` from its leader, and appends to it as the leader. */
import { messageOf, NO_OFFSET, type Offset } from '@millrace/base'
import { SCHEMAS_TOPIC } from '@millrace/metadata'
import { ErrorCode, errorInfo, type RequestOf, withDefaults } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import type { BrokerRequests } from '../context/broker-requests.ts'
import { leaderPartitionOrError, type TopicTable } from '../view/topic-table.ts'
import type { FormerSchemasLeaders } from './former-schemas-leaders.ts'
import type {
  AppendOutcome,
  SchemasAppendRequest,
  SchemasPosition,
  SchemasReadResult,
} from '../context/registry-calls.ts'

/** Bytes per fetch. Small enough for the main thread to replay in a few milliseconds. */
const READ_BYTES = 512 * 1024
const READ_TIMEOUT_MS = 3000

export async function readSchemas(
  requests: BrokerRequests,
  position: SchemasPosition,
): Promise<SchemasReadResult> {
  let response
  try {
    response = await requests.send(position.leader, 'Fetch', buildFetchRequest(position), READ_TIMEOUT_MS)
  } catch (error) {
    // The leader can't be reached. The registry tries again, and reports the last reason.
    return { kind: 'failed', reason: messageOf(error) }
  }
  const partitionResponse = response.responses[0]?.partitions[0]
  const errorCode = partitionResponse?.errorCode ?? response.errorCode ?? ErrorCode.NONE
  if (
    errorCode === ErrorCode.OFFSET_OUT_OF_RANGE ||
    (partitionResponse?.divergingEpoch?.endOffset ?? NO_OFFSET) >= 0
  )
    return { kind: 'diverged', logStartOffset: Math.max(0, partitionResponse?.logStartOffset ?? 0) as Offset }
  if (partitionResponse === undefined || errorCode !== ErrorCode.NONE)
    return { kind: 'failed', reason: `broker ${position.leader} responds with ${errorInfo(errorCode).name}` }
  // The cast is safe: records are file ranges only in responses that are written to a socket.
  const batches = (partitionResponse.records as Uint8Array | null | undefined) ?? new Uint8Array()
  return { kind: 'records', batches, highWatermark: partitionResponse.highWatermark }
}

/**
 * Appends only if the log still ends at `position`. This ensures that no other writer, and no earlier write with an unknown
 * outcome, has assigned the same schema id.
 * @returns null if this shard does not lead the partition in that epoch
 */
export async function appendSchemas(
  topics: TopicTable,
  formerLeaders: FormerSchemasLeaders,
  { position, records }: SchemasAppendRequest,
  nowWallMs: number,
): Promise<AppendOutcome | null> {
  const topic = topics.find(SCHEMAS_TOPIC, position.topicId)
  const partition = leaderPartitionOrError(topic, 0, position.leaderEpoch)
  if (typeof partition === 'number' || topic?.id !== position.topicId) return null
  if (formerLeaders.mayServeStaleReads(partition))
    return { kind: 'refused', reason: 'its former leader may not know of the change yet' }
  partition.writeStaged()
  if (partition.log.logEndOffset !== position.endOffset)
    return { kind: 'refused', reason: 'earlier records are not committed yet' }
  const builder = new RecordBatchBuilder({ maxBytes: partition.maxBatchBytes })
  if (!records.every(({ key, value }) => builder.tryAppend(nowWallMs, key, value)))
    return toAppendFailure(ErrorCode.MESSAGE_TOO_LARGE, true)
  const { promise, resolve } = Promise.withResolvers<AppendOutcome>()
  const failure = partition.own.append(builder.build(), () => [
    {
      succeed: () => resolve({ kind: 'committed', reason: '' }),
      fail: (errorCode) => resolve(toAppendFailure(errorCode, false)),
    },
  ])
  return failure === null ? await promise : toAppendFailure(failure.errorCode, failure.isRefused)
}

function toAppendFailure(errorCode: ErrorCode, isRefused: boolean): AppendOutcome {
  const reason = errorInfo(errorCode).name
  if (errorCode === ErrorCode.MESSAGE_TOO_LARGE) return { kind: 'too-large', reason }
  return { kind: isRefused ? 'refused' : 'unknown', reason }
}

function buildFetchRequest({
  topicId,
  leaderEpoch,
  endOffset,
  lastEpoch,
}: SchemasPosition): RequestOf<'Fetch'> {
  const partition = {
    partition: 0,
    currentLeaderEpoch: leaderEpoch,
    fetchOffset: endOffset,
    lastFetchedEpoch: lastEpoch,
    partitionMaxBytes: READ_BYTES,
  }
  return withDefaults('Fetch', { maxWaitMs: 0, minBytes: 0, topics: [{ topicId, partitions: [partition] }] })
}
