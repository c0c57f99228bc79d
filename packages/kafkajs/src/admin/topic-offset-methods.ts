import { delay, partitionName } from '@millrace/client'
import type { Admin as Client, OffsetSpec } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import {
  KafkaJSBrokerNotFound,
  KafkaJSDeleteTopicRecordsError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSTopicMetadataNotLoaded,
} from '../errors/error-classes.ts'
import { createProtocolError } from '../errors/protocol-error.ts'
import { retryTimeMs } from '../retry.ts'
import type { Admin, SeekEntry } from '../types/admin.ts'
import type { KafkaJSDeleteTopicRecordsErrorPartition as RefusedPartition } from '../types/errors.ts'
import type { AdminContext } from './admin-session.ts'
import { checkArgument, checkName, isString, parseOffsets } from './arguments.ts'
import { collectBrokerErrors, hasCode } from './failures.ts'

/** The sentinel values, used as offsets or timestamps, for the end and the start of a partition. */
export const LATEST = -1
export const EARLIEST = -2

export async function fetchPartitionIds(client: Client, topic: string): Promise<number[]> {
  const [described] = await client.describeTopics([topic])
  return described!.partitions.map(({ partition }) => partition)
}

/** @returns the offsets, in the order of `partitions` */
export async function listOffsetsAt(
  client: Client,
  topic: string,
  partitions: readonly number[],
  at: OffsetSpec,
): Promise<number[]> {
  const found = await client.listOffsets(partitions.map((partition) => ({ topic, partition, at })))
  return found.map(({ offset }) => offset)
}

/** Retries while the topic is unknown, as the `retry` option allows, because another client may be creating it. */
async function waitForPartitionIds({ client, env, retry }: AdminContext, topic: string): Promise<number[]> {
  checkName('topic', topic)
  for (let retryCount = 0; ; retryCount++) {
    try {
      return await fetchPartitionIds(client, topic)
    } catch (error) {
      if (!hasCode(error, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)) throw error
      const retryTime = retryTimeMs(retry, retryCount, env.rng.u32())
      if (retryCount >= retry.retries)
        throw new KafkaJSNumberOfRetriesExceeded(createProtocolError(error.errorCode, error), {
          retryCount,
          retryTime,
        })
      await delay(env.timers, retryTime, undefined)
    }
  }
}

export async function fetchTopicOffsets(
  call: AdminContext,
  topic: string,
): ReturnType<Admin['fetchTopicOffsets']> {
  const partitions = await waitForPartitionIds(call, topic)
  // Look up `low` first, so that it is never above `high` even if records are deleted meanwhile.
  const lows = await listOffsetsAt(call.client, topic, partitions, 'earliest')
  const highs = await listOffsetsAt(call.client, topic, partitions, 'latest')
  return partitions.map((partition, index) => {
    const high = String(highs[index])
    return { partition, offset: high, high, low: String(lows[index]) }
  })
}

export async function fetchTopicOffsetsByTimestamp(
  call: AdminContext,
  topic: string,
  timestamp?: number,
): Promise<SeekEntry[]> {
  const partitions = await waitForPartitionIds(call, topic)
  // The end offset is the fallback if no record matches. Fetch it first: if fetched after the timestamp lookup, it could lie
  // beyond a matching record that was produced in between.
  const ends = await listOffsetsAt(call.client, topic, partitions, 'latest')
  const time = Number(timestamp ?? LATEST)
  const at = time === EARLIEST ? 'earliest' : { timestamp: time }
  const found = time === LATEST ? ends : await listOffsetsAt(call.client, topic, partitions, at)
  return partitions.map((partition, index) => ({
    partition,
    offset: String(found[index]! < 0 ? ends[index] : found[index]),
  }))
}

export async function deleteTopicRecords(
  { client }: AdminContext,
  { topic, partitions }: { topic: string; partitions: SeekEntry[] },
): Promise<void> {
  checkArgument(isString(topic) && topic !== '', `Invalid topic "${topic}"`)
  const asked = parseOffsets(partitions)
  await requirePartitionsExist(client, topic, partitions)
  const targets = asked
    .filter(({ offset }) => offset >= LATEST)
    .map(({ partition, offset }) => ({
      topic,
      partition,
      before: offset === LATEST ? ('end' as const) : offset,
    }))
  const failures = await collectBrokerErrors(client.deleteRecords(targets), targets.map(partitionName))
  const rejected = asked.flatMap(({ partition, offset }): RefusedPartition[] => {
    const failure = failures.get(partitionName({ topic, partition }))
    const errorCode = offset < LATEST ? ErrorCode.OFFSET_OUT_OF_RANGE : failure?.errorCode
    return errorCode === undefined
      ? []
      : [{ partition, offset: String(offset), error: createProtocolError(errorCode, failure) }]
  })
  if (rejected.length === 0) return
  const cause = new KafkaJSDeleteTopicRecordsError({ topic, partitions: rejected })
  throw new KafkaJSNonRetriableError(cause, { cause })
}

async function requirePartitionsExist(
  client: Client,
  topic: string,
  asked: readonly SeekEntry[],
): Promise<void> {
  const known = await fetchPartitionIds(client, topic).catch((error: unknown) => {
    if (!hasCode(error, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)) throw error
    throw Object.assign(new KafkaJSTopicMetadataNotLoaded('Topic metadata not loaded', { topic }), {
      cause: error,
    })
  })
  const unknown = asked.filter(({ partition }) => !known.includes(partition))
  if (unknown.length === 0) return
  const error = Object.assign(new KafkaJSBrokerNotFound('Could not find the leader for the partition'), {
    retriable: false,
  })
  throw new KafkaJSDeleteTopicRecordsError({
    topic,
    partitions: unknown.map((entry) => ({ ...entry, error })),
  })
}
