/** Finds and lifts the `retention.ms` of a backup's topics, for `--retention off`. */
import {
  brokerConfigSources,
  ConfigResourceType,
  type MetadataImage,
  resolveTopicConfig,
} from '@millrace/metadata'
import { topicSettings } from '@millrace/partition'
import { type MetadataRecord, metadataRecord } from '@millrace/protocol'
import type { BackupContext } from '../backup-host.ts'

/** @returns the `retention.ms` of each topic to which this cluster would apply time-based retention */
export function restoredRetentions(
  backup: MetadataImage,
  cluster: MetadataImage,
  { nodeId, staticEntries }: BackupContext['config'],
): Map<string, number> {
  const own = brokerConfigSources(cluster, nodeId, staticEntries)
  // The backup's cluster-wide config defaults apply after the restore, unless the new cluster overrides them.
  const sources = { ...own, allBrokers: new Map([...backup.configs.forAllBrokers(), ...own.allBrokers]) }
  const retentions = new Map<string, number>()
  for (const { name } of backup.topics.values()) {
    const config = resolveTopicConfig(backup.configs.forTopic(name), sources)
    const { cleanupPolicy, retentionMs } = topicSettings(config, nodeId).logConfig
    if (cleanupPolicy.includes('delete') && retentionMs >= 0) retentions.set(name, retentionMs)
  }
  return retentions
}

export function infiniteRetentionRecord(topic: string): MetadataRecord {
  return metadataRecord('ConfigRecord', {
    resourceType: ConfigResourceType.TOPIC,
    resourceName: topic,
    name: 'retention.ms',
    value: '-1',
  })
}
