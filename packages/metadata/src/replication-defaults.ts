/** What the metadata stores so that topics are as safe as their cluster allows, if no setting says otherwise. */
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import type { BrokerFeature } from './image/brokers-image.ts'
import { ConfigHistoryType } from './image/configs-image.ts'
import type { MetadataImage } from './image/metadata-image.ts'

export const MIN_ISR_KEY = 'min.insync.replicas'

/**
 * A broker registers this feature if it falls back on `defaultMinIsr`. A broker of 0.6.0 doesn't, and neither does one whose static
 * configuration sets `min.insync.replicas`.
 */
export const DEFAULT_MIN_ISR_FEATURE: BrokerFeature = {
  name: 'millrace.default.min.isr',
  minSupportedVersion: 0,
  maxSupportedVersion: 1,
}

/** An entry of the topic's config history, which every release keeps in its snapshots and removes with the topic. */
const PENDING_FACTOR_KEY = 'pending.replication.factor'

/** The replication factor that a topic is to reach as brokers join; null if it keeps its replicas. */
export function pendingReplicationFactor({ configs }: MetadataImage, topic: string): number | null {
  const value = configs.forResource(ConfigHistoryType.TOPIC, topic).get(PENDING_FACTOR_KEY)
  return value === undefined ? null : Number(value)
}

export function pendingReplicationFactorRecord(topic: string, factor: number | null): MetadataRecord {
  return metadataRecord('ConfigRecord', {
    resourceType: ConfigHistoryType.TOPIC,
    resourceName: topic,
    name: PENDING_FACTOR_KEY,
    value: factor === null ? null : String(factor),
  })
}
