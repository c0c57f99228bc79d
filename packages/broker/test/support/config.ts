import { ConfigTable, topicDefaultKeys } from '@millrace/metadata'
import type { BrokerConfig } from '../../src/config.ts'
import { brokerArea } from '../../src/keys/broker-areas.ts'
import { NODE } from './local-metadata.ts'

/** One shard on the test's thread, no pools, a port that the system chooses. */
export function testConfig(dataDirectory: string, changes: Partial<BrokerConfig> = {}): BrokerConfig {
  const { defaults } = brokerArea
  return {
    ...defaults,
    nodeId: NODE,
    clusterId: 'test-cluster',
    rack: null,
    dataDirectory,
    listener: {
      name: 'PLAINTEXT',
      host: '127.0.0.1',
      port: 0,
      advertisedHost: null,
      advertisedPort: null,
      reachableHost: '127.0.0.1',
    },
    clientListeners: [],
    shards: 0,
    autoCreateWaitMs: 1000,
    groups: {
      ...defaults.groups,
      coordinator: {
        ...defaults.groups.coordinator,
        initialRebalanceDelayMs: 0,
        groupMaxSize: 1000,
        offsetsRetentionMs: 7 * 86_400_000,
        stateBytesMax: 16 * 1024 * 1024,
      },
      topic: { partitions: 4, replicationFactor: 3, segmentBytes: 100 * 1024 * 1024 },
    },
    inlineValidationBytesMax: 32 * 1024,
    fetchSessionsMax: Infinity,
    bufferPoolBytesMax: 16 * 1024 * 1024,
    checkpointIntervalMs: 60_000,
    cleaner: { isEnabled: true, intervalMs: 15_000, keyMapBytesMax: 2 ** 20, bytesPerSecondMax: Infinity },
    drainTimeoutMs: 1000,
    shardRestartBackoffMs: { first: 20, max: 1000 },
    jobThreads: { codec: 0, maintenance: 0 },
    staticEntries: new Map(),
    brokerKeys: new ConfigTable(topicDefaultKeys),
    controllerRequestTimeoutMs: 15_000,
    controllerRetryBackoffMs: { first: 20, max: 1000 },
    ...changes,
  }
}
