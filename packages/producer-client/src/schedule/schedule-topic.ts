/** Creates a schedule topic, checks that it can't lose a call, and finds the limits that a scheduled message must keep. */
import { SCHEDULE_PARTITIONS, scheduleTopicOf } from '@millrace/base'
import {
  BrokerError,
  ConfigError,
  createTopics,
  createWithReplicationFloor,
  describeConfigs,
  isRetriable,
} from '@millrace/client'
import type { CallScope, Cluster } from '@millrace/client'

export interface TopicLimits {
  readonly name: string
  readonly topicId: string
  readonly messageBytesMax: number
  readonly isCompacted: boolean
  /** Why the topic can't serve as a schedule topic, with the remedy; null if it can, or if its configs are hidden. */
  readonly retentionProblem: string | null
  /** Set if the topic has its own `min.insync.replicas`. */
  readonly inSyncMin: string | null
}

/** Kafka's default for `max.message.bytes`. */
const MESSAGE_BYTES_DEFAULT = 1_048_588
const CALL_HEADERS_BYTES = 4096
/** The scheduler deletes the calls that it has read. Retention would delete those that wait during an outage. */
const RETENTION = { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' }
/** Segments are kept small, because only whole segments are deleted. */
const SEGMENT_BYTES = 32 * 1024 * 1024

/** @throws ConfigError if the topic has too few partitions; BrokerError, for example for a missing ACL */
export async function ensureScheduleTopic(
  cluster: Cluster,
  target: string,
  scope: CallScope,
): Promise<TopicLimits> {
  const name = scheduleTopicOf(target)
  await cluster.retrying(`look up topic ${name}`, scope, () => cluster.refresh([name]))
  if (cluster.metadata.topic(name) === undefined) await createScheduleTopic(cluster, target, scope)
  const { partitions } = await cluster.topic(name, scope)
  if (partitions.length < SCHEDULE_PARTITIONS)
    throw new ConfigError(
      `the schedule topic ${name} needs ${SCHEDULE_PARTITIONS} partitions, and has ${partitions.length}: add partitions`,
    )
  return await describeLimits(cluster, name, scope)
}

/** Assumes the defaults if this client may not describe the topic's configs. */
export async function describeLimits(cluster: Cluster, name: string, scope: CallScope): Promise<TopicLimits> {
  const { topicId } = await cluster.topic(name, scope)
  const names = ['max.message.bytes', 'min.insync.replicas', ...Object.keys(RETENTION)]
  const described = await describeConfigs(cluster, [{ type: 'topic', name }], { names }, scope).catch(
    (error: unknown) => {
      if (error instanceof BrokerError && !isRetriable(error)) return []
      throw error
    },
  )
  const configs = new Map(described[0]?.configs.map((entry) => [entry.name, entry]))
  const wrong = Object.entries(RETENTION).filter(
    ([key, value]) => (configs.get(key)?.value ?? value) !== value,
  )
  const remedy = wrong.map(([key, value]) => `${key}=${value}`).join(', ')
  const inSync = configs.get('min.insync.replicas')
  return {
    name,
    topicId,
    messageBytesMax: Number(configs.get('max.message.bytes')?.value ?? MESSAGE_BYTES_DEFAULT),
    isCompacted: configs.get('cleanup.policy')?.value?.includes('compact') === true,
    retentionProblem:
      wrong.length === 0
        ? null
        : `the schedule topic ${name} could lose messages in an outage: set ${remedy}`,
    inSyncMin: inSync?.source === 'dynamic-topic' ? inSync.value : null,
  }
}

/** The new topic is at least as durable as its target, and has room for the target's largest message. */
async function createScheduleTopic(cluster: Cluster, target: string, scope: CallScope): Promise<void> {
  const { partitions } = await cluster.topic(target, scope)
  const { messageBytesMax, inSyncMin } = await describeLimits(cluster, target, scope)
  const bytesMax = Math.max(messageBytesMax, MESSAGE_BYTES_DEFAULT) + CALL_HEADERS_BYTES
  const topic = {
    name: scheduleTopicOf(target),
    partitions: SCHEDULE_PARTITIONS,
    // Take the smallest count, because a reassignment adds replicas temporarily.
    replicationFactor: partitions.reduce((least, { replicas }) => Math.min(least, replicas.length), Infinity),
    configs: {
      ...RETENTION,
      'segment.bytes': String(SEGMENT_BYTES),
      'message.timestamp.type': 'LogAppendTime',
      'max.message.bytes': String(Math.min(2 ** 31 - 1, bytesMax)),
      ...(inSyncMin !== null && { 'min.insync.replicas': inSyncMin }),
    },
  }
  await createWithReplicationFloor(topic, (each, validateOnly) =>
    createTopics(cluster, [each], { ifNotExists: true, validateOnly }, scope),
  ).catch((error: unknown) => {
    if (!(error instanceof BrokerError && error.code === 'TOPIC_AUTHORIZATION_FAILED')) throw error
    // The broker's error names only the first of several missing ACLs.
    const detail = `this client may not use or create it. Allow that with \`millrace acl add USER --producer --schedule --topic ${target}\`, or with --scheduler for a worker`
    throw new BrokerError(error.errorCode, `topic ${topic.name}`, detail)
  })
}
