/** What `retention.ms` does to the topics of a backup once they are restored. Pure. */
import {
  brokerConfigSources,
  ConfigResourceType,
  type MetadataImage,
  resolveTopicConfig,
} from '@millrace/metadata'
import { type MetadataRecord, metadataRecord } from '@millrace/protocol'
import { topicSettings } from '@millrace/partition'
import type { ShardContext } from '../shard/shard-context.ts'

/** @returns the `retention.ms` of each topic that this cluster would delete records of by their age */
export function restoredRetentions(
  backup: MetadataImage,
  cluster: MetadataImage,
  { nodeId, staticEntries }: ShardContext['config'],
): Map<string, number> {
  const own = brokerConfigSources(cluster, nodeId, staticEntries)
  // A restore brings back the defaults that the new cluster has not set.
  const sources = { ...own, allBrokers: new Map([...backup.configs.forAllBrokers(), ...own.allBrokers]) }
  const retentions = new Map<string, number>()
  for (const { name } of backup.topics.values()) {
    const config = resolveTopicConfig(backup.configs.forTopic(name), sources)
    const { cleanupPolicy, retentionMs } = topicSettings(config, nodeId).logConfig
    if (cleanupPolicy.includes('delete') && retentionMs >= 0) retentions.set(name, retentionMs)
  }
  return retentions
}

export function endlessRetentionRecord(topic: string): MetadataRecord {
  return metadataRecord('ConfigRecord', {
    resourceType: ConfigResourceType.TOPIC,
    resourceName: topic,
    name: 'retention.ms',
    value: '-1',
  })
}
