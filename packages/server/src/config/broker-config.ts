/** Builds a broker's config from its own keys, the node's keys, and values that depend on this machine. */
import { nodeId } from '@millrace/base'
import { brokerArea, type BrokerConfig } from '@millrace/broker'
import { invalidConfigError, type LoadedConfig } from './load-config.ts'
import type { BrokerListeners } from './node-listeners.ts'
import { getMachineInfo } from './machine-info.ts'
import { configTable } from './server-config.ts'
import {
  defaultShardHeapBytes,
  scaleBufferBytes,
  scaleConnections,
  SHARD_HEAP_BYTES_MIN,
  shardCount,
  shardHeapLimitBytes,
} from './shard-sizes.ts'

const BUFFER_KEYS = ['fetch.max.bytes', 'queued.max.request.bytes', 'log.cleaner.dedupe.buffer.size'] as const
const CONNECTION_KEYS = ['max.connections', 'max.connections.per.ip'] as const

/** `clusterId` comes from the data directory. @throws StartupError CONFIG_INVALID if settings conflict */
export function brokerConfig(
  loaded: LoadedConfig,
  clusterId: string,
  { listener, clientListeners }: BrokerListeners,
): BrokerConfig {
  const { values } = loaded
  const { limits, oldGenerationBytes, openFilesMax } = getMachineInfo(loaded)
  const shards = shardCount(values.shards, values['shards.max'], limits)
  const heapBytes = shardHeapBytes(loaded, shards)
  return {
    ...brokerArea.read(scaleDefaultsToMemory(loaded, shards, heapBytes)),
    nodeId: nodeId(values['node.id']),
    clusterId,
    rack: values['broker.rack'],
    dataDirectory: dataDirectory(loaded),
    listener,
    clientListeners,
    shards,
    shardHeapBytes: heapBytes,
    shardHeapLimitBytes: shardHeapLimitBytes(shards, heapBytes, limits),
    // Clients can choose a shard's own port, so the default must also hold for each heap.
    ...(!loaded.explicit.has('max.connections') && {
      shardConnectionsMax: scaleConnections(values['max.connections'], 1, heapBytes, openFilesMax),
    }),
    mainHeapBytes: loaded.isSimulated && shards === 0 ? heapBytes : oldGenerationBytes,
    // The maintenance pool's jobs open real files, so simulated shards recover and compact their logs themselves.
    ...(loaded.isSimulated && { jobThreads: { codec: values['codec.threads'], maintenance: 0 } }),
    measuresRequests: values['http.listeners'].length > 0,
    staticEntries: loaded.explicit,
    brokerKeys: configTable,
  }
}

/** Absolute path. @throws StartupError CONFIG_INVALID unless exactly one directory is named */
export function dataDirectory(loaded: LoadedConfig): string {
  const { values, origins } = loaded
  const [dir, ...more] = values['log.dirs']
  if (dir === undefined || dir === '' || more.length > 0) {
    throw invalidConfigError([
      `${origins.get('log.dirs') ?? 'default'}: log.dirs must name exactly one directory`,
    ])
  }
  return getMachineInfo(loaded).absolutePath(dir)
}

function shardHeapBytes(loaded: LoadedConfig, shards: number): number {
  const { values } = loaded
  const { limits, mainHeapBytes } = getMachineInfo(loaded)
  const configured = values['shard.heap.max.bytes']
  // The main thread's heap is fixed when the process starts. A simulated node can have any.
  if (shards === 0 && !(loaded.isSimulated && configured > 0)) return mainHeapBytes
  return configured > 0 ? Math.max(configured, SHARD_HEAP_BYTES_MIN) : defaultShardHeapBytes(shards, limits)
}

function scaleDefaultsToMemory(
  loaded: LoadedConfig,
  shards: number,
  heapBytes: number,
): LoadedConfig['values'] {
  const { values, explicit } = loaded
  const { limits, openFilesMax } = getMachineInfo(loaded)
  const fitted = { ...values }
  for (const key of BUFFER_KEYS)
    if (!explicit.has(key)) fitted[key] = scaleBufferBytes(values[key], shards, limits)
  for (const key of CONNECTION_KEYS)
    if (!explicit.has(key)) fitted[key] = scaleConnections(values[key], shards, heapBytes, openFilesMax)
  return fitted
}
