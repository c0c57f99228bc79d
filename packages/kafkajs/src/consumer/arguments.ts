/** Argument validation for the consumer's methods. Error messages match kafkajs's, because applications compare them. */
import { isRegExp } from 'node:util/types'
import type { Position } from '@millrace/reader'
import { KafkaJSNonRetriableError } from '../errors/error-classes.ts'
import type { TopicPartition, TopicPartitionOffsetAndMetadata } from '../types/client.ts'
import type { ConsumerSubscribeTopic, ConsumerSubscribeTopics } from '../types/consumer.ts'

export interface OffsetToCommit extends TopicPartition {
  readonly offset: number
  readonly metadata: string | null
}

export interface TopicSelection {
  readonly topic: string
  /** Undefined means all partitions. */
  readonly partitions?: number[]
}

const SYMBOLIC_OFFSETS = new Map<number, Position>([
  [-2, 'earliest'],
  [-1, 'latest'],
])
const NEGATIVE_OFFSET_MESSAGE = 'Offset must not be a negative number'

function rejectArgument(message: string): never {
  throw new KafkaJSNonRetriableError(message)
}

export function parseSubscription(
  given: ConsumerSubscribeTopic | ConsumerSubscribeTopics,
): (string | RegExp)[] {
  const { topic, topics } = given as { topic?: unknown; topics?: unknown }
  if (!topic && !topics) rejectArgument('Missing required argument "topics"')
  const list = topics ?? [topic]
  if (!Array.isArray(list)) rejectArgument('Argument "topics" must be an array')
  return list.map((each: unknown) =>
    typeof each === 'string' || isRegExp(each)
      ? each
      : rejectArgument(
          `Invalid topic ${String(each)} (${typeof each}), the topic name has to be a String or a RegExp`,
        ),
  )
}

/** Takes a string, a number, a bigint, or an object such as a `Long` that prints as a number. */
export function parseOffset(given: unknown): number {
  const text = String(given)
  const offset = /^\s*-?\d+\s*$/.test(text) ? Number(text) : NaN
  return Number.isSafeInteger(offset)
    ? offset
    : rejectArgument(`Invalid offset, expected a long received ${text}`)
}

/** Accepts a partition number as a string, because kafkajs itself returns some partition numbers as strings. */
export function parseTopicPartition({
  topic,
  partition,
}: {
  topic: string
  partition: unknown
}): TopicPartition {
  if (!topic) rejectArgument(`Invalid topic ${topic}`)
  if (!Number.isInteger(Number(partition)))
    rejectArgument(`Invalid partition, expected a number received ${String(partition)}`)
  return { topic, partition: Number(partition) }
}

export function parseSeekPosition(given: unknown): Position {
  const offset = parseOffset(given)
  return offset >= 0 ? { offset } : (SYMBOLIC_OFFSETS.get(offset) ?? rejectArgument(NEGATIVE_OFFSET_MESSAGE))
}

export function parseOffsetToCommit(given: TopicPartitionOffsetAndMetadata): OffsetToCommit {
  const topicPartition = parseTopicPartition(given)
  const offset = parseOffset(given.offset)
  const metadata: unknown = given.metadata ?? null
  if (offset < 0) rejectArgument(NEGATIVE_OFFSET_MESSAGE)
  if (metadata !== null && typeof metadata !== 'string')
    rejectArgument(`Invalid offset metadata, expected string or null, received ${String(given.metadata)}`)
  return { ...topicPartition, offset, metadata }
}

export function validateSelections(verb: 'pause' | 'resume', selections: readonly TopicSelection[]): void {
  for (const selection of selections as readonly (TopicSelection | undefined)[]) {
    if (!selection?.topic) rejectArgument(`Invalid topic ${String(selection as unknown)}`)
    const { partitions = [] } = selection
    if (!Array.isArray(partitions) || partitions.some((each: unknown) => Number.isNaN(Number(each))))
      rejectArgument(
        `Array of valid partitions required to ${verb} specific partitions instead of ${String(partitions)}`,
      )
  }
}
