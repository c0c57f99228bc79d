/** Builds a broker's config from its own keys, the node's keys, and values that depend on this machine. */
import { availableParallelism } from 'node:os'
import { resolve } from 'node:path'
import { nodeId } from '@millrace/base'
import { brokerArea, type BrokerConfig } from '@millrace/broker'
import { invalidConfig, type LoadedConfig } from './load-config.ts'
import type { BrokerListeners } from './node-listeners.ts'
import { configTable } from './server-config.ts'
import { defaultShardHeapBytes, mainHeapBytes } from './shard-heap.ts'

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
    ...brokerArea.read(values),
    nodeId: nodeId(values['node.id']),
    clusterId,
    rack: values['broker.rack'],
    dataDirectory: dataDirectory(loaded),
    listener,
    clientListeners,
    shards: shardCount(values.shards),
    shardHeapBytes: shardHeapBytes(loaded),
    measuresRequests: values['http.listeners'].length > 0,
    staticEntries: loaded.explicit,
    brokerKeys: configTable,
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
  if (values.shards === 0) return mainHeapBytes()
  const configured = values['shard.heap.max.bytes']
  return configured > 0 ? Math.max(configured, SHARD_HEAP_BYTES_MIN) : defaultShardHeapBytes(values.shards)
}

function shardCount(configured: number): number {
  return configured >= 0 ? configured : Math.max(1, availableParallelism() - 1)
}
