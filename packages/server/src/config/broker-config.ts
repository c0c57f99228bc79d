/** From keys as people write them to the typed configuration of the broker's parts. */
import { availableParallelism } from 'node:os'
import { resolve } from 'node:path'
import { getHeapStatistics } from 'node:v8'
import { nodeId } from '@millrace/base'
import type { BrokerConfig } from '@millrace/broker'
import type { ServerLimits } from '@millrace/net'
import { invalidConfig, type LoadedConfig } from './load-config.ts'
import type { BrokerListeners } from './node-listeners.ts'
import { configTable } from './server-config.ts'
import { defaultShardHeapBytes } from './shard-heap.ts'

const MINUTE_MS = 60_000
const SHARD_HEAP_BYTES_MIN = 64 * 1024 * 1024

/**
 * @param clusterId the cluster id stored in the data folder
 * @throws StartupError CONFIG_INVALID if values that are valid alone conflict with each other
 */
export function brokerConfig(
  loaded: LoadedConfig,
  clusterId: string,
  { listener, clientListeners }: BrokerListeners,
): BrokerConfig {
  const { values } = loaded
  return {
    nodeId: nodeId(values['node.id']),
    clusterId,
    rack: values['broker.rack'],
    dataDirectory: dataDirectory(loaded),
    listener,
    clientListeners,
    shards: shardCount(values.shards),
    shardHeapBytes: shardHeapBytes(loaded),
    autoCreateTopics: values['auto.create.topics.enable'],
    autoCreateWaitMs: values['auto.create.timeout.ms'],
    groups: groupsConfig(loaded),
    limits: serverLimits(loaded),
    fetchResponseBytesMax: values['fetch.max.bytes'],
    inlineValidationBytesMax: values['codec.inline.max.bytes'],
    measuresRequests: values['http.listeners'].length > 0,
    bufferPoolBytesMax: values['buffer.pool.max.bytes'],
    replicaLagTimeMaxMs: values['replica.lag.time.max.ms'],
    producerIdExpirationMs: values['producer.id.expiration.ms'],
    // All checkpoints are written in one pass.
    checkpointIntervalMs: Math.min(
      values['log.flush.offset.checkpoint.interval.ms'],
      values['replica.high.watermark.checkpoint.interval.ms'],
    ),
    retentionCheckIntervalMs: values['log.retention.check.interval.ms'],
    cleaner: {
      intervalMs: values['log.cleaner.backoff.ms'],
      keyMapBytesMax: values['log.cleaner.dedupe.buffer.size'],
      bytesPerSecondMax: values['log.cleaner.io.max.bytes.per.second'],
    },
    drainTimeoutMs: values['shutdown.drain.timeout.ms'],
    shardRestartBackoffMs: {
      first: values['shard.restart.backoff.ms'],
      max: values['shard.restart.backoff.max.ms'],
    },
    jobThreads: { codec: values['codec.threads'], maintenance: values['num.recovery.threads.per.data.dir'] },
    staticEntries: loaded.explicit,
    brokerKeys: configTable,
    heartbeatIntervalMs: values['broker.heartbeat.interval.ms'],
    sessionTimeoutMs: values['broker.session.timeout.ms'],
    controlledShutdownTimeoutMs: values['controlled.shutdown.timeout.ms'],
    controllerRequestTimeoutMs: values['request.timeout.ms'],
    controllerWaitMs: values['controller.wait.timeout.ms'],
    controllerRetryBackoffMs: {
      first: values['controller.retry.backoff.ms'],
      max: values['controller.retry.backoff.max.ms'],
    },
  }
}

function groupsConfig({ values }: LoadedConfig): BrokerConfig['groups'] {
  return {
    coordinator: {
      minSessionTimeoutMs: values['group.min.session.timeout.ms'],
      maxSessionTimeoutMs: values['group.max.session.timeout.ms'],
      initialRebalanceDelayMs: values['group.initial.rebalance.delay.ms'],
      reconnectTimeoutMs: values['group.reconnect.timeout.ms'],
      groupMaxSize: values['group.max.size'],
      offsetMetadataMaxBytes: values['offset.metadata.max.bytes'],
      offsetsRetentionMs: values['offsets.retention.minutes'] * MINUTE_MS,
      offsetsRetentionCheckIntervalMs: values['offsets.retention.check.interval.ms'],
      stateBytesMax: values['group.state.max.bytes'],
    },
    commitTimeoutMs: values['offsets.commit.timeout.ms'],
    topic: {
      partitions: values['offsets.topic.num.partitions'],
      replicationFactor: values['offsets.topic.replication.factor'],
      segmentBytes: values['offsets.topic.segment.bytes'],
    },
  }
}

/** The limits that a listener applies to its connections. */
export function serverLimits({ values }: LoadedConfig): Partial<ServerLimits> {
  return {
    connectionsMax: values['max.connections'],
    connectionsPerIpMax: values['max.connections.per.ip'],
    frameBytesMax: values['socket.request.max.bytes'],
    requestMemoryBytesMax: values['queued.max.request.bytes'],
    inFlightRequestsMax: values['connection.requests.max'],
    produceBytesMax: values['connection.produce.max.bytes'],
    outputBytesMax: values['connection.output.max.bytes'],
    handshakeTimeoutMs: values['connection.handshake.timeout.ms'],
    frameTimeoutMs: values['request.receive.timeout.ms'],
    idleTimeoutMs: values['connections.max.idle.ms'],
  }
}

/** Absolute path. @throws StartupError CONFIG_INVALID unless exactly one folder is named */
export function dataDirectory({ values, origins }: LoadedConfig): string {
  const [folder, ...more] = values['log.dirs']
  if (folder === undefined || folder === '' || more.length > 0) {
    throw invalidConfig([`${origins.get('log.dirs') ?? 'default'}: log.dirs must name exactly one folder`])
  }
  return resolve(folder)
}

function shardHeapBytes({ values }: LoadedConfig): number {
  // A shard on the main thread has the heap that Node was started with.
  if (values.shards === 0) return getHeapStatistics().heap_size_limit
  const configured = values['shard.heap.max.bytes']
  return configured > 0 ? Math.max(configured, SHARD_HEAP_BYTES_MIN) : defaultShardHeapBytes(values.shards)
}

function shardCount(configured: number): number {
  return configured >= 0 ? configured : Math.max(1, availableParallelism() - 1)
}
