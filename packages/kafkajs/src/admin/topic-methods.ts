import { NO_NODE } from '@millrace/base'
import { numberOr } from '../number-or.ts'
import type { Admin as Client, NewTopic, TopicDescription } from '@millrace/client'
import { PartialFailureError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import {
  KafkaJSAggregateError,
  KafkaJSCreateTopicError,
  KafkaJSNumberOfRetriesExceeded,
} from '../errors/error-classes.ts'
import { createProtocolError } from '../errors/protocol-error.ts'
import type { Admin, ITopicConfig, ITopicMetadata, ITopicPartitionConfig } from '../types/admin.ts'
import type { AdminContext } from './admin-session.ts'
import { checkArgument, checkList, checkName, checkTopicList, isString } from './arguments.ts'
import { collectBrokerErrors, hasCode } from './failures.ts'

export async function describeCluster({ client }: AdminContext): ReturnType<Admin['describeCluster']> {
  const { brokers, controllerId, clusterId } = await client.describeCluster()
  return {
    brokers: brokers.map(({ nodeId, host, port }) => ({ nodeId, host, port })),
    controller: controllerId === NO_NODE ? null : controllerId,
    clusterId,
  }
}

export async function listTopics({ client }: AdminContext): Promise<string[]> {
  return (await client.listTopics()).map(({ name }) => name)
}

export async function fetchTopicMetadata(
  call: AdminContext,
  { topics }: { topics?: string[] } = {},
): Promise<{ topics: ITopicMetadata[] }> {
  const names = [...new Set(topics ?? [])]
  for (const name of names) checkName('topic', name)
  const described = await (names.length > 0
    ? call.client.describeTopics(names)
    : describeExistingTopics(call.client, await listTopics(call)))
  return { topics: described.map(toTopicMetadata) }
}

/** Leaves out the topics that were deleted since they were listed. */
async function describeExistingTopics(client: Client, names: readonly string[]): Promise<TopicDescription[]> {
  try {
    return await client.describeTopics(names)
  } catch (error) {
    const errorOf = (name: string): unknown =>
      error instanceof PartialFailureError ? error.failures.get(name) : error
    const remaining = names.filter((name) => !hasCode(errorOf(name), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
    if (remaining.length === names.length) throw error
    return await describeExistingTopics(client, remaining)
  }
}

function toTopicMetadata({ name, partitions }: TopicDescription): ITopicMetadata {
  return {
    name,
    partitions: partitions.map(({ partition, leader, replicas, isr, offlineReplicas }) => ({
      partitionErrorCode: leader === NO_NODE ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE,
      partitionId: partition,
      leader,
      replicas: [...replicas],
      isr: [...isr],
      offlineReplicas: [...offlineReplicas],
    })),
  }
}

export async function createTopics(
  { client }: AdminContext,
  { topics, validateOnly }: { topics: ITopicConfig[]; validateOnly?: boolean },
): Promise<boolean> {
  checkTopicList('topics', topics)
  const wanted = topics.map(toNewTopic)
  const names = wanted.map(({ name }) => name)
  const failures = [
    ...(await collectBrokerErrors(
      client.createTopics(wanted, { validateOnly: Boolean(validateOnly) }),
      names,
    )),
  ]
  if (failures.length === 0) return true
  if (!failures.every(([, error]) => hasCode(error, ErrorCode.TOPIC_ALREADY_EXISTS)))
    throw toCreateTopicsError(
      failures.map(([name, error]) => [name, createProtocolError(error.errorCode, error)]),
    )
  // Some topics already existed, so the first call threw without waiting for the brokers to learn of the new topics. Repeat it
  // with `ifNotExists` to wait for that.
  if (!validateOnly) await client.createTopics(wanted, { ifNotExists: true })
  return false
}

function toCreateTopicsError(failures: readonly (readonly [string, Error])[]): Error {
  const errors = failures.map(([topic, reason]) =>
    Object.assign(new KafkaJSCreateTopicError(reason, topic), { cause: reason.cause }),
  )
  return new KafkaJSAggregateError('Topic creation errors', errors)
}

function toNewTopic(config: ITopicConfig): NewTopic {
  const { topic: name } = config
  const [partitions, replicationFactor] = [config.numPartitions, config.replicationFactor].map(
    parseOptionalInt,
  )
  const placed = (config.replicaAssignment ?? []).toSorted((one, other) => one.partition - other.partition)
  if (placed.some(({ partition }, index) => partition !== index)) {
    const cause = new Error('replicaAssignment must name each partition once, from 0 on')
    throw toCreateTopicsError([[name, createProtocolError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, cause)]])
  }
  const assignments = placed.map(({ replicas }) => replicas)
  return { name, partitions, replicationFactor, assignments, configs: parseConfigEntries(config) }
}

/** Reads an integer option. Undefined if it is not a number, so that the broker's default applies. */
function parseOptionalInt(given: unknown): number | undefined {
  const count = Math.trunc(numberOr(given, NaN))
  return Number.isNaN(count) ? undefined : count
}

function parseConfigEntries({ topic, configEntries }: ITopicConfig): Record<string, string> {
  const entries = configEntries ?? []
  const invalid = `Invalid configEntries for topic "${topic}"`
  checkArgument(Array.isArray(entries), `${invalid}, must be an array`)
  for (const [index, entry] of entries.entries()) {
    checkArgument(typeof entry === 'object' && entry !== null, `${invalid}. Entry ${index} must be an object`)
    for (const field of ['name', 'value'] as const)
      checkArgument(
        isString(entry[field]),
        `${invalid}. Entry ${index} must have a valid "${field}" property`,
      )
  }
  return Object.fromEntries(entries.map(({ name, value }) => [name, value]))
}

export async function deleteTopics(
  { client }: AdminContext,
  { topics }: { topics: string[] },
): Promise<void> {
  checkList('topics', topics)
  checkArgument(topics.every(isString), 'Invalid topics array, the names must be a valid string')
  const names = [...new Set(topics)]
  const [failure] = (await collectBrokerErrors(client.deleteTopics(names), names)).values()
  if (failure === undefined) return
  const error = createProtocolError(failure.errorCode, failure)
  if (failure.errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) throw error
  // kafkajs retries an unknown topic and then throws this error. Skip the retries: the controller knows every topic.
  throw new KafkaJSNumberOfRetriesExceeded(error, { retryCount: 0, retryTime: 0 })
}

export async function createPartitions(
  { client }: AdminContext,
  { topicPartitions, validateOnly }: { topicPartitions: ITopicPartitionConfig[]; validateOnly?: boolean },
): Promise<boolean> {
  checkTopicList('topic partitions', topicPartitions)
  checkArgument(topicPartitions.length > 0, 'Empty topic partitions array')
  const wanted = topicPartitions.map(({ topic, count, assignments }) => ({
    name: topic,
    totalPartitions: parseOptionalInt(count) ?? count,
    assignments: assignments?.length ? assignments : undefined,
  }))
  await client.createPartitions(wanted, { validateOnly: Boolean(validateOnly), force: true })
  return undefined as never
}
