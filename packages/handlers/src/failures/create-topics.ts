/** Creates the retry, dead-letter and state topics that don't exist yet. They are at least as durable as the topics that they serve. */
import { messageOf, retryRetentionMs } from '@millrace/base'
import {
  BrokerError,
  createWithReplicationFloor,
  isRetriable,
  MillraceError,
  PartialFailureError,
} from '@millrace/client'
import type {
  Admin,
  CallOptions,
  ConfigDescription,
  ConfigEntry,
  NewTopic,
  TopicDescription,
} from '@millrace/client'
import { hasErrorCause } from '@millrace/protocol'

export interface FailureTopic {
  readonly name: string
  /** The delay of a retry topic; null for a dead-letter topic. */
  readonly delayMs: number | null
  /** The only topic whose records it gets. It keeps them for at least as long. */
  readonly source?: string
  /** These replace the values that are derived from the sources. */
  readonly partitions?: number
  readonly configs?: Readonly<Record<string, string>>
}

const PARTITIONS_MAX = 16
const OFFSETS_TOPIC = '__consumer_offsets'
const USUAL_REPLICATION_FACTOR = 3
/** Kafka's default for `max.message.bytes`. */
const MESSAGE_BYTES_DEFAULT = 1_048_588
/** Added to the source topic's `max.message.bytes`, to fit the headers that describe the failure. */
const FAILURE_HEADERS_BYTES = 16_384

/**
 * @param sources the topics that the messages come from; only those that exist
 * @param missing the topics to create
 * @throws MillraceError `CREATE_FAILED` with the remedy, or a retriable error
 */
export async function createFailureTopics(
  admin: Admin,
  sources: readonly string[],
  missing: readonly FailureTopic[],
  options: CallOptions,
): Promise<void> {
  if (missing.length === 0) return
  const { configs, ...shape } = await deriveTopicSettings(admin, sources, options)
  for (const { delayMs, source, configs: given, ...topic } of missing) {
    const leastMs = source === undefined ? 0 : await findRetentionMs(admin, sources, options)
    const own = retentionConfigs(Math.max(leastMs, retryRetentionMs(delayMs ?? Infinity)))
    const kind = delayMs === null ? 'dead-letter' : 'retry'
    await createTopic(admin, kind, { ...shape, ...topic, configs: { ...configs, ...own, ...given } }, options)
  }
}

/**
 * Creates the topic that records the progress of redrives. It has one partition, and is as durable as the dead-letter topic.
 * @throws MillraceError `CREATE_FAILED` with the remedy, or a retriable error
 */
export async function createRedriveProgressTopic(
  admin: Admin,
  deadLetterTopic: string,
  name: string,
  options: CallOptions,
): Promise<void> {
  const { configs, replicationFactor } = await deriveTopicSettings(admin, [deadLetterTopic], options)
  const own = { ...retentionConfigs(Infinity), 'max.message.bytes': String(MESSAGE_BYTES_DEFAULT) }
  await createTopic(
    admin,
    'progress',
    { name, partitions: 1, replicationFactor, configs: { ...configs, ...own } },
    options,
  )
}

/** Creates a run's state topics. @throws MillraceError `CREATE_FAILED` with the remedy, or a retriable error */
export async function createStateTopics(
  admin: Admin,
  inputs: readonly string[],
  missing: readonly Pick<NewTopic, 'name' | 'partitions' | 'configs'>[],
  options: CallOptions,
): Promise<void> {
  if (missing.length === 0) return
  const { configs, replicationFactor } = await deriveTopicSettings(admin, inputs, options)
  for (const { name, partitions, configs: own } of missing)
    await createTopic(
      admin,
      'state',
      { name, partitions, replicationFactor, configs: { ...configs, ...own } },
      options,
    )
}

/** Returns the named configs of the topics, or an empty list if the client is not authorized to read them. */
export async function tryDescribeConfigs(
  admin: Admin,
  topics: readonly string[],
  names: readonly string[],
  options: CallOptions,
): Promise<ConfigDescription[]> {
  const resources = topics.map((name) => ({ type: 'topic' as const, name }))
  return topics.length === 0
    ? []
    : await emptyIfRejected(admin.describeConfigs(resources, { ...options, names }))
}

/** The longest retention of the topics; 0 if their configs are hidden. */
async function findRetentionMs(
  admin: Admin,
  topics: readonly string[],
  options: CallOptions,
): Promise<number> {
  const described = await tryDescribeConfigs(admin, topics, ['retention.ms'], options)
  const values = described.flatMap(({ configs }) => configs.map(({ value }) => Number(value)))
  return Math.max(0, ...values.map((value) => (value < 0 ? Infinity : value)))
}

function retentionConfigs(retentionMs: number): Record<string, string> {
  const text = Number.isSafeInteger(retentionMs) ? String(retentionMs) : '-1'
  return { 'cleanup.policy': 'delete', 'retention.ms': text, 'retention.bytes': '-1' }
}

async function createTopic(
  admin: Admin,
  kind: 'dead-letter' | 'retry' | 'progress' | 'state',
  topic: NewTopic,
  options: CallOptions,
): Promise<void> {
  try {
    await createWithReplicationFloor(topic, (each, validateOnly) =>
      admin.createTopics([each], { ...options, ifNotExists: true, validateOnly }),
    )
  } catch (error) {
    if (!(error instanceof BrokerError) || isRetriable(error)) throw error
    if (error.code === 'INVALID_REPLICATION_FACTOR') throw createTooFewBrokersError(kind, topic, error)
    const policy =
      topic.configs?.['cleanup.policy'] === 'compact' ? 'cleanup.policy=compact' : 'retention.ms=-1'
    const needs = { progress: ` with ${policy}`, state: ` with ${topic.partitions} partitions and ${policy}` }
    const yourself = `Create it yourself${kind === 'progress' || kind === 'state' ? needs[kind] : ''}`
    const remedy = `${yourself}, or allow this client to create it. It also needs to ${kind === 'dead-letter' ? 'write to' : 'read and write'} it`
    // The topic may exist after all, because brokers hide topics that the client is not authorized to describe.
    const hidden = error.code.endsWith('AUTHORIZATION_FAILED') ? ' or is hidden from this client' : ''
    const text = `the ${kind} topic ${topic.name} does not exist${hidden}, and can't be created: ${messageOf(error)}. ${remedy}`
    throw new MillraceError('CREATE_FAILED', text, false, error)
  }
}

/**
 * Creates the error for INVALID_REPLICATION_FACTOR. The error is retriable if brokers are only down, and permanent if the cluster
 * has too few.
 *
 * In the permanent case, the message of Kafka and Millrace says that too few brokers are registered. Other implementations count
 * only live brokers. If they reject a replication factor that a source topic already has, some brokers must be down.
 */
function createTooFewBrokersError(kind: string, topic: NewTopic, error: BrokerError): MillraceError {
  const isOutage =
    !hasErrorCause(error.message, 'tooFewBrokers') &&
    (topic.replicationFactor !== undefined || hasErrorCause(error.message, 'brokersDown'))
  const remedy = `${isOutage ? 'Start the brokers that are down' : 'Add brokers'}, or create it yourself with fewer replicas`
  const text = `the ${kind} topic ${topic.name} does not exist, and can't be created: ${messageOf(error)}. ${remedy}`
  return new MillraceError('CREATE_FAILED', text, isOutage, error)
}

/** Derives a new topic's partition count, replication factor and configs from its sources. Unknown values use the defaults. */
async function deriveTopicSettings(
  admin: Admin,
  sources: readonly string[],
  options: CallOptions,
): Promise<Omit<NewTopic, 'name'>> {
  const names = ['max.message.bytes', 'min.insync.replicas']
  const topics = sources.length === 0 ? [] : await emptyIfRejected(admin.describeTopics(sources, options))
  const described = await tryDescribeConfigs(admin, sources, names, options)
  const entries = described.flatMap(({ configs }) => configs)
  const named = (name: string): ConfigEntry[] => entries.filter((entry) => entry.name === name)
  const messageBytes = maxPositiveInteger(named('max.message.bytes').map(({ value }) => Number(value)))
  const ownMinimums = named('min.insync.replicas').filter(({ source }) => source === 'dynamic-topic')
  const inSync = maxPositiveInteger(ownMinimums.map(({ value }) => Number(value)))
  const bytesMax = Math.min(2 ** 31 - 1, (messageBytes ?? MESSAGE_BYTES_DEFAULT) + FAILURE_HEADERS_BYTES)
  const factors = topics.map(smallestReplicaCount)
  return {
    partitions: maxPositiveInteger(
      topics.map(({ partitions }) => Math.min(PARTITIONS_MAX, partitions.length)),
    ),
    replicationFactor: maxPositiveInteger(factors) ?? (await findClusterReplicationFactor(admin, options)),
    configs: {
      'max.message.bytes': String(bytesMax),
      ...(inSync === undefined ? {} : { 'min.insync.replicas': String(inSync) }),
    },
  }
}

/**
 * For a topic whose sources don't exist yet. In Kafka, `default.replication.factor` is 1 unless somebody has set it, even in a large cluster.
 * So this takes the factor of the topic that holds the group's own state.
 * @returns undefined to leave it to the cluster's default
 */
async function findClusterReplicationFactor(admin: Admin, options: CallOptions): Promise<number | undefined> {
  // A lookup by name would make a broker with ACLs log a denial.
  const isVisible = (await admin.listTopics(options)).some(({ name }) => name === OFFSETS_TOPIC)
  const [offsets] = isVisible ? await emptyIfRejected(admin.describeTopics([OFFSETS_TOPIC], options)) : []
  const factor =
    offsets === undefined
      ? Math.min(USUAL_REPLICATION_FACTOR, (await admin.listBrokers(options)).length)
      : smallestReplicaCount(offsets)
  return factor > 1 ? factor : undefined
}

/** A reassignment adds replicas temporarily. */
function smallestReplicaCount({ partitions }: TopicDescription): number {
  return partitions.reduce((least, { replicas }) => Math.min(least, replicas.length), Infinity)
}

/** Returns an empty list if the broker rejects the request, as it does for a missing ACL or a just-deleted topic. */
async function emptyIfRejected<Item>(request: Promise<Item[]>): Promise<Item[]> {
  try {
    return await request
  } catch (error) {
    // Rethrow transient errors. With an empty list, the caller would create its topic with default settings, which the topic
    // would keep for ever.
    if (error instanceof BrokerError && isRetriable(error) && error.code !== 'UNKNOWN_TOPIC_OR_PARTITION')
      throw error
    if (error instanceof BrokerError || error instanceof PartialFailureError) return []
    throw error
  }
}

function maxPositiveInteger(numbers: readonly number[]): number | undefined {
  const valid = numbers.filter((number) => Number.isSafeInteger(number) && number > 0)
  return valid.length === 0 ? undefined : valid.reduce((one, other) => Math.max(one, other))
}
