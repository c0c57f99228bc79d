/** The records that an active controller writes before any decision. */
import {
  ALL_BROKERS,
  ConfigResourceType,
  FEATURE_LEVEL_MIN,
  FEATURE_NAME,
  featureLevel,
  type MetadataImage,
  MIN_ISR_KEY,
} from '@millrace/metadata'
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import type { ControllerConfig } from './decision.ts'

/** Kafka's `metadata.version` 4.0-IV3, whose record versions this controller writes. */
const METADATA_VERSION = 25

/**
 * The first records of an empty log. They come first so that a reader knows at once whether it can read the rest. They
 * also make this controller's `min.insync.replicas` the cluster-wide value. Controllers and brokers must agree on that
 * value, because it decides which out-of-sync replicas may lead (KIP-966).
 *
 * A log that is not empty gets only the lowest feature level, if its own is lower. The brokers' registrations and holds don't
 * count then, because they may be those of processes that stopped before the upgrade.
 */
export function bootstrapRecords(
  image: Pick<MetadataImage, 'features'>,
  { staticEntries }: Pick<ControllerConfig, 'staticEntries'>,
): MetadataRecord[] {
  const level = metadataRecord('FeatureLevelRecord', { name: FEATURE_NAME, featureLevel: FEATURE_LEVEL_MIN })
  if (image.features.size > 0) return featureLevel(image) < FEATURE_LEVEL_MIN ? [level] : []
  const records: MetadataRecord[] = [
    metadataRecord('FeatureLevelRecord', { name: 'metadata.version', featureLevel: METADATA_VERSION }),
    level,
  ]
  const value = staticEntries.get(MIN_ISR_KEY)
  if (value === undefined) return records
  const resource = { resourceType: ConfigResourceType.BROKER, resourceName: ALL_BROKERS }
  return [...records, metadataRecord('ConfigRecord', { ...resource, name: MIN_ISR_KEY, value })]
}
